//! The native methods of `io.tollgate.Gcra`.

use super::boundary::{to_clock_kind, to_wait_ms};
use super::handles::{Handle, into_handle};
use crate::rate::{Gcra, Refill};
use jni::sys::jlong;

native_methods! {
    class Gcra;

    fn make(_, per_hour: f64, capacity: f64, now_ms: u64, is_event_time: bool) -> jlong {
        let bucket = Gcra::full(Refill::per_hour(per_hour, capacity)?, now_ms);
        Ok(into_handle(bucket.clock_kind(to_clock_kind(is_event_time))))
    }

    #[on_error(0)]
    fn charge(_, bucket: Handle<Gcra>, now_ms: u64) -> jlong {
        Ok(to_wait_ms(bucket.get()?.charge(now_ms)))
    }

    #[on_error(f64::NAN)]
    fn tokens(_, bucket: Handle<Gcra>, now_ms: u64) -> f64 {
        Ok(bucket.get()?.tokens(now_ms))
    }
}
