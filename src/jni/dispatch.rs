//! The native methods of `io.tollgate.DispatchEstimator`.

use super::boundary::{
    Unused, call_lazy_env, call_no_throw, call_with_env, drop_handle, into_handle, to_amount,
    try_borrow_handle,
};
use crate::rate::DispatchEstimator;
use jni::EnvUnowned;
use jni::objects::{JClass, JString};
use jni::sys::{jboolean, jdouble, jint, jlong};

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_DispatchEstimator_make<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    precise: jboolean,
) -> jlong {
    call_lazy_env(&mut env, |_| Ok(into_handle(DispatchEstimator::new(precise))))
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_DispatchEstimator_makeStartingAt<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    precise: jboolean,
    messages_per_entry: jdouble,
) -> jlong {
    call_lazy_env(&mut env, |_| Ok(into_handle(DispatchEstimator::starting_at(precise, messages_per_entry)?)))
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_DispatchEstimator_free(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0, or from `make` or `makeStartingAt`, and Java calls this once, when no call can be
    // under way.
    unsafe { drop_handle::<DispatchEstimator>(handle) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_DispatchEstimator_recordPush(
    _: Unused,
    _: Unused,
    handle: jlong,
    messages: jlong,
    entries: jlong,
) {
    let push = |estimator: &DispatchEstimator| estimator.record_push(to_amount(messages), to_amount(entries));
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, (), push) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_DispatchEstimator_average(
    _: Unused,
    _: Unused,
    handle: jlong,
) -> jdouble {
    let average = |estimator: &DispatchEstimator| estimator.average().unwrap_or(f64::NAN);
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, f64::NAN, average) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_DispatchEstimator_isPrecise(
    _: Unused,
    _: Unused,
    handle: jlong,
) -> jboolean {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, false, DispatchEstimator::is_precise) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_DispatchEstimator_entriesToRead(
    _: Unused,
    _: Unused,
    handle: jlong,
    permits: jlong,
    read_batch_size: jint,
) -> jint {
    let batch = u32::try_from(read_batch_size).unwrap_or(0);
    // At most the read batch, which is a jint.
    let entries = |estimator: &DispatchEstimator| estimator.entries_to_read(permits, batch) as jint;
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, 0, entries) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_DispatchEstimator_toJson<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> JString<'frame> {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let estimator: &DispatchEstimator = unsafe { try_borrow_handle(handle) }?;
        Ok(JString::from_str(env, estimator.to_json())?)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ptr::null_mut;

    #[test]
    fn a_null_handle_is_unknown_and_reads_nothing() {
        let none = null_mut();
        Java_io_tollgate_DispatchEstimator_recordPush(none, none, 0, 1, 1);
        assert!(Java_io_tollgate_DispatchEstimator_average(none, none, 0).is_nan());
        assert!(!Java_io_tollgate_DispatchEstimator_isPrecise(none, none, 0));
        assert_eq!(Java_io_tollgate_DispatchEstimator_entriesToRead(none, none, 0, 5, 5), 0);
        Java_io_tollgate_DispatchEstimator_free(none, none, 0);
    }
}
