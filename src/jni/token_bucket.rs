//! The native methods of `io.tollgate.TokenBucket`.

use super::boundary::{to_clock_kind, to_jlong, to_wait_ms};
use super::handles::{Handle, into_handle};
use crate::rate::TokenBucket;
use jni::sys::jlong;

native_methods! {
    class TokenBucket;

    fn make(_, per_second: f64, capacity: f64, now_ms: u64, is_event_time: bool) -> jlong {
        let bucket = TokenBucket::full(per_second, capacity, now_ms)?;
        Ok(into_handle(bucket.clock_kind(to_clock_kind(is_event_time))))
    }

    #[on_error(0)]
    fn charge(_, bucket: Handle<TokenBucket>, amount: f64, now_ms: u64) -> jlong {
        Ok(to_jlong(bucket.get()?.charge(amount, now_ms)))
    }

    #[on_error(0)]
    fn chargeStrict(_, bucket: Handle<TokenBucket>, amount: f64, now_ms: u64) -> jlong {
        Ok(to_wait_ms(bucket.get()?.charge_strict(amount, now_ms)))
    }

    #[on_error(f64::NAN)]
    fn tokens(_, bucket: Handle<TokenBucket>, now_ms: u64) -> f64 {
        Ok(bucket.get()?.tokens(now_ms))
    }
}
