//! The native methods of `io.tollgate.NativeEngine` for the settings of an engine.
//!
//! `TollgateConfig.java` creates a native config for one call, and frees it after that call.

use super::boundary::{
    JavaException, Unused, call_lazy_env, call_with_env, drop_handle, into_handle, to_amount, to_clock_kind,
    to_jlong, try_borrow_handle, with_original_value,
};
use super::quota::key_limit;
use crate::{Config, Limiter, Quota};
use jni::EnvUnowned;
use jni::objects::{JClass, JLongArray};
use jni::sys::{jdouble, jint, jlong};

/// The bits of `TollgateConfig` that say which settings were given.
mod given {
    pub const WINDOW_MS: i32 = 1;
    pub const LAYERS: i32 = 1 << 1;
    pub const FALSE_POSITIVE_RATE: i32 = 1 << 2;
    pub const DEFAULT_QUOTA: i32 = 1 << 3;
    pub const MAX_THROTTLE_MS: i32 = 1 << 4;
    pub const MAX_PRINCIPALS: i32 = 1 << 5;
    pub const MAX_MEMORY_BYTES: i32 = 1 << 6;
    pub const LIMITER: i32 = 1 << 7;
    pub const EVENT_TIME: i32 = 1 << 8;
}

/// The constants of `io.tollgate.Limiter`, in their order.
fn limiter(ordinal: jint) -> Result<Limiter, JavaException> {
    match ordinal {
        0 => Ok(Limiter::TokenBucket),
        1 => Ok(Limiter::Windowed),
        other => Err(JavaException::Internal(format!("there is no limiter {other}"))),
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_createConfig<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    given: jint,
    window_ms: jlong,
    layers: jint,
    false_positive_rate: jdouble,
    default_per_hour: jdouble,
    default_burst: jdouble,
    default_key_limit: jlong,
    limiter_ordinal: jint,
    max_throttle_ms: jint,
    max_principals: jint,
    max_memory_bytes: jlong,
    seed: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        let is_given = |bit| given & bit != 0;
        let mut builder =
            Config::builder().seed(seed as u64).clock_kind(to_clock_kind(is_given(given::EVENT_TIME)));
        // A negative number becomes 0, which is out of range for each of these. So it is refused,
        // under its own name.
        if is_given(given::WINDOW_MS) {
            builder = builder.window_ms(u64::try_from(window_ms).unwrap_or(0));
        }
        if is_given(given::LAYERS) {
            builder = builder.layers(u32::try_from(layers).unwrap_or(0));
        }
        if is_given(given::FALSE_POSITIVE_RATE) {
            builder = builder.false_positive_rate(false_positive_rate);
        }
        if is_given(given::DEFAULT_QUOTA) {
            builder = builder.default_quota(Some(Quota::per_hour(default_per_hour, default_burst)?));
        }
        builder = builder.default_key_limit(key_limit(default_key_limit)?);
        if is_given(given::LIMITER) {
            builder = builder.limiter(limiter(limiter_ordinal)?);
        }
        if is_given(given::MAX_THROTTLE_MS) {
            builder = builder.max_throttle_ms(u32::try_from(max_throttle_ms).unwrap_or(0));
        }
        if is_given(given::MAX_PRINCIPALS) {
            builder = builder.max_principals(u32::try_from(max_principals).unwrap_or(0));
        }
        if is_given(given::MAX_MEMORY_BYTES) {
            builder = builder.max_memory_bytes(u64::try_from(max_memory_bytes).unwrap_or(0));
        }
        let given = [
            ("window_ms", window_ms),
            ("layers", layers.into()),
            ("max_throttle_ms", max_throttle_ms.into()),
            ("max_principals", max_principals.into()),
            ("max_memory_bytes", max_memory_bytes),
        ];
        let config = builder.build().map_err(|error| with_original_value(error, &given))?;
        Ok(into_handle(config))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_freeConfig(_: Unused, _: Unused, config: jlong) {
    // SAFETY: 0, or from `createConfig`, and its one call has ended.
    unsafe { drop_handle::<Config>(config) };
}

/// Writes the whole numbers in the order of the components of `FilterSize`. Returns the
/// false-positive rate.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_sizeOfFilter<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    config: jlong,
    keys: jlong,
    counts: JLongArray<'frame>,
) -> jdouble {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see the top of this file.
        let config: &Config = unsafe { try_borrow_handle(config) }?;
        let size = config.size_of_filter(to_amount(keys));
        let numbers = [size.layer_pids, size.layer_bits, size.layer_bytes, size.layers, size.bytes];
        counts.set_region(env, 0, &numbers.map(to_jlong))?;
        Ok(size.false_positive_rate)
    })
}
