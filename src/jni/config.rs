//! The native methods of `io.tollgate.NativeEngine` for the settings of an engine.

use super::boundary::{to_clock_kind, to_jlong, to_unsigned, with_env, with_original_value};
use super::handles::{Handle, into_handle};
use super::quota::key_limit;
use crate::{Config, Limiter, Quota};
use jni::objects::JLongArray;
use jni::sys::{jint, jlong};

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
const LIMITERS: [Limiter; 2] = [Limiter::TokenBucket, Limiter::Windowed];

native_methods! {
    class NativeEngine;

    fn createConfig(
        _, given: jint, window_ms: jlong, layers: jint, false_positive_rate: f64, default_per_hour: f64,
        default_burst: f64, default_key_limit: jlong, limiter: jint, max_throttle_ms: jint,
        max_principals: jint, max_memory_bytes: jlong, seed: u64,
    ) -> jlong {
        let is_given = |bit| given & bit != 0;
        let mut builder = Config::builder().seed(seed).clock_kind(to_clock_kind(is_given(given::EVENT_TIME)));
        if is_given(given::WINDOW_MS) {
            builder = builder.window_ms(to_unsigned(window_ms));
        }
        if is_given(given::LAYERS) {
            builder = builder.layers(to_unsigned(layers));
        }
        if is_given(given::FALSE_POSITIVE_RATE) {
            builder = builder.false_positive_rate(false_positive_rate);
        }
        if is_given(given::DEFAULT_QUOTA) {
            builder = builder.default_quota(Some(Quota::per_hour(default_per_hour, default_burst)?));
        }
        builder = builder.default_key_limit(key_limit(default_key_limit)?);
        if is_given(given::LIMITER) {
            builder = builder.limiter(LIMITERS[limiter as usize]);
        }
        if is_given(given::MAX_THROTTLE_MS) {
            builder = builder.max_throttle_ms(to_unsigned(max_throttle_ms));
        }
        if is_given(given::MAX_PRINCIPALS) {
            builder = builder.max_principals(to_unsigned(max_principals));
        }
        if is_given(given::MAX_MEMORY_BYTES) {
            builder = builder.max_memory_bytes(to_unsigned(max_memory_bytes));
        }
        let given = [
            ("window_ms", window_ms),
            ("layers", layers.into()),
            ("max_throttle_ms", max_throttle_ms.into()),
            ("max_principals", max_principals.into()),
            ("max_memory_bytes", max_memory_bytes),
        ];
        Ok(into_handle(builder.build().map_err(|error| with_original_value(error, &given))?))
    }

    /// Writes the whole numbers in the order of the components of `FilterSize`. Returns the
    /// false-positive rate.
    fn sizeOfFilter(env, config: Handle<Config>, keys: u64, counts: JLongArray) -> f64 {
        let size = config.get()?.size_of_filter(keys);
        let numbers = [size.layer_pids, size.layer_bits, size.layer_bytes, size.layers, size.bytes];
        with_env(env, |env| Ok(counts.set_region(env, 0, &numbers.map(to_jlong))?))?;
        Ok(size.false_positive_rate)
    }
}
