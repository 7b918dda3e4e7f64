//! The native methods of `io.tollgate.WindowedRate`.

use super::boundary::{
    JavaException, Unused, call_lazy_env, call_no_throw, drop_handle, into_handle, to_amount, to_clock_kind,
    to_jlong, to_time_ms, with_original_value,
};
use crate::rate::{Policy, WindowedRate};
use jni::EnvUnowned;
use jni::objects::JClass;
use jni::sys::{jboolean, jdouble, jint, jlong};

/// The constants of `WindowedRate.Policy`, in their order.
fn policy(ordinal: jint) -> Result<Policy, JavaException> {
    match ordinal {
        0 => Ok(Policy::Grid),
        1 => Ok(Policy::Overlap),
        2 => Ok(Policy::Sliding),
        other => Err(JavaException::Internal(format!("there is no policy {other}"))),
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_WindowedRate_make<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    ordinal: jint,
    samples: jint,
    sample_ms: jlong,
    is_event_time: jboolean,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        let given = [("samples", samples.into()), ("sample_ms", sample_ms)];
        // A negative number becomes 0, which is out of range for both. So it is refused, under its
        // own name.
        let (samples, sample_ms) =
            (u32::try_from(samples).unwrap_or(0), u64::try_from(sample_ms).unwrap_or(0));
        let rate = WindowedRate::new(policy(ordinal)?, samples, sample_ms);
        let rate = rate.map_err(|error| with_original_value(error, &given))?;
        Ok(into_handle(rate.clock_kind(to_clock_kind(is_event_time))))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_WindowedRate_free(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0, or from `make`, and Java calls this once, when no call can be under way.
    unsafe { drop_handle::<WindowedRate>(handle) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_WindowedRate_record(
    _: Unused,
    _: Unused,
    handle: jlong,
    events: jlong,
    now_ms: jlong,
) {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe {
        call_no_throw(handle, (), |rate: &WindowedRate| rate.record(to_amount(events), to_time_ms(now_ms)));
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_WindowedRate_perSecond(
    _: Unused,
    _: Unused,
    handle: jlong,
    now_ms: jlong,
) -> jdouble {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, f64::NAN, |rate: &WindowedRate| rate.per_second(to_time_ms(now_ms))) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_WindowedRate_windowMs(
    _: Unused,
    _: Unused,
    handle: jlong,
    now_ms: jlong,
) -> jlong {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, 0, |rate: &WindowedRate| to_jlong(rate.window_ms(to_time_ms(now_ms)))) }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_WindowedRate_throttleMs(
    _: Unused,
    _: Unused,
    handle: jlong,
    per_second_limit: jdouble,
    now_ms: jlong,
) -> jlong {
    let throttle = |rate: &WindowedRate| to_jlong(rate.throttle_ms(per_second_limit, to_time_ms(now_ms)));
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, 0, throttle) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ptr::null_mut;

    #[test]
    fn a_null_handle_has_no_rate_and_nobody_waits() {
        let none = null_mut();
        Java_io_tollgate_WindowedRate_record(none, none, 0, 1, 1);
        assert!(Java_io_tollgate_WindowedRate_perSecond(none, none, 0, 1).is_nan());
        assert_eq!(Java_io_tollgate_WindowedRate_windowMs(none, none, 0, 1), 0);
        assert_eq!(Java_io_tollgate_WindowedRate_throttleMs(none, none, 0, 1.0, 1), 0);
        Java_io_tollgate_WindowedRate_free(none, none, 0);
    }
}
