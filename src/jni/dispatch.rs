//! The native methods of `io.tollgate.DispatchEstimator`.

use super::boundary::with_env;
use super::handles::{Handle, into_handle};
use crate::rate::DispatchEstimator;
use jni::objects::JString;
use jni::sys::jlong;

native_methods! {
    class DispatchEstimator;

    fn make(_, precise: bool) -> jlong {
        Ok(into_handle(DispatchEstimator::new(precise)))
    }

    fn makeStartingAt(_, precise: bool, messages_per_entry: f64) -> jlong {
        Ok(into_handle(DispatchEstimator::starting_at(precise, messages_per_entry)?))
    }

    #[on_error(())]
    fn recordPush(_, estimator: Handle<DispatchEstimator>, messages: u64, entries: u64) {
        estimator.get().map(|estimator| estimator.record_push(messages, entries))
    }

    #[on_error(f64::NAN)]
    fn average(_, estimator: Handle<DispatchEstimator>) -> f64 {
        Ok(estimator.get()?.average().unwrap_or(f64::NAN))
    }

    #[on_error(false)]
    fn isPrecise(_, estimator: Handle<DispatchEstimator>) -> bool {
        Ok(estimator.get()?.is_precise())
    }

    /// The result is at most `read_batch_size`, so it fits into Java's `int`.
    #[on_error(0)]
    fn entriesToRead(_, estimator: Handle<DispatchEstimator>, permits: jlong, read_batch_size: u32) -> u32 {
        Ok(estimator.get()?.entries_to_read(permits, read_batch_size))
    }

    fn toJson(env, estimator: Handle<DispatchEstimator>) -> JString<'frame> {
        with_env(env, |env| Ok(JString::from_str(env, estimator.get()?.to_json())?))
    }
}
