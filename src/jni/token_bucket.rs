//! The native methods of `io.tollgate.TokenBucket`.

use super::boundary::{
    Unused, call_lazy_env, call_no_throw, drop_handle, into_handle, to_clock_kind, to_jlong, to_time_ms,
    to_wait_ms,
};
use crate::rate::TokenBucket;
use jni::EnvUnowned;
use jni::objects::JClass;
use jni::sys::{jboolean, jdouble, jlong};

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_TokenBucket_make<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    per_second: jdouble,
    capacity: jdouble,
    now_ms: jlong,
    is_event_time: jboolean,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        let bucket = TokenBucket::full(per_second, capacity, to_time_ms(now_ms))?;
        Ok(into_handle(bucket.clock_kind(to_clock_kind(is_event_time))))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_TokenBucket_free(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0, or from `make`, and Java calls this once, when no call can be under way.
    unsafe { drop_handle::<TokenBucket>(handle) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_TokenBucket_charge(
    _: Unused,
    _: Unused,
    handle: jlong,
    amount: jdouble,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        call_no_throw(handle, 0, |bucket: &TokenBucket| to_jlong(bucket.charge(amount, to_time_ms(now_ms))))
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_TokenBucket_chargeStrict(
    _: Unused,
    _: Unused,
    handle: jlong,
    amount: jdouble,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        call_no_throw(handle, 0, |bucket: &TokenBucket| {
            to_wait_ms(bucket.charge_strict(amount, to_time_ms(now_ms)))
        })
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_TokenBucket_tokens(
    _: Unused,
    _: Unused,
    handle: jlong,
    now_ms: jlong,
) -> jdouble {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, f64::NAN, |bucket: &TokenBucket| bucket.tokens(to_time_ms(now_ms))) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ptr::null_mut;

    #[test]
    fn a_null_handle_has_no_level_and_nobody_waits() {
        let none = null_mut();
        assert_eq!(Java_io_tollgate_TokenBucket_charge(none, none, 0, 1.0, 1), 0);
        assert_eq!(Java_io_tollgate_TokenBucket_chargeStrict(none, none, 0, 1.0, 1), 0);
        assert!(Java_io_tollgate_TokenBucket_tokens(none, none, 0, 1).is_nan());
        Java_io_tollgate_TokenBucket_free(none, none, 0);
    }
}
