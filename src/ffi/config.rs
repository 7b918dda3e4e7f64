//! The settings of an engine: an opaque object with a setter for each. They are checked together
//! when the engine is created.

use super::boundary::{borrow_mut, catch_panic, drop_raw, into_raw};
use super::clock::kind_of;
use super::status::{refused, tollgate_status};
use crate::{Config, ConfigBuilder, ConfigError, Limiter, Quota};
use std::ffi::c_char;
use std::ptr;

/// Settings for a new engine. Only one thread at a time may use them.
pub struct tollgate_config(ConfigBuilder);

impl tollgate_config {
    pub(super) fn builder(&self) -> ConfigBuilder {
        self.0.clone()
    }
}

/// Changes one setting.
///
/// # Safety
/// `config` is NULL, or a live config that nobody else uses now.
unsafe fn set(
    config: *mut tollgate_config,
    step: impl FnOnce(ConfigBuilder) -> ConfigBuilder,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        // SAFETY: this function's own contract.
        let Some(config) = (unsafe { borrow_mut(config) }) else {
            return tollgate_status::NullPointer;
        };
        config.0 = step(config.0.clone());
        tollgate_status::Ok
    })
}

/// Creates settings with their defaults, which the setters name. Free them with
/// tollgate_config_free. Returns NULL only after an internal error.
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_config_new() -> *mut tollgate_config {
    catch_panic(ptr::null_mut(), || into_raw(tollgate_config(Config::builder())))
}

/// Frees settings. Engines that were created from them stay. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_free(config: *mut tollgate_config) {
    // SAFETY: the caller hands over what tollgate_config_new gave.
    catch_panic((), || unsafe { drop_raw(config) });
}

/// Sets how long an ID stays known after it last came, in milliseconds. Default: 3,600,000.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_window_ms(
    config: *mut tollgate_config,
    window_ms: u64,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.window_ms(window_ms)) }
}

/// Sets the number of layers into which the window is divided. Default: 4.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_layers(
    config: *mut tollgate_config,
    layers: u32,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.layers(layers)) }
}

/// Sets the share of never-seen IDs that may be called Known, over all layers together. Default:
/// 0.001.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_false_positive_rate(
    config: *mut tollgate_config,
    share: f64,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.false_positive_rate(share)) }
}

/// Sets the quota of principals that have none of their own. Default: no limit.
///
/// `per_hour` is the number of new IDs per hour, above 0. `burst` goes from 0 (evenly spaced) to 1
/// (a window's worth at once). If a value is out of range, nothing is set, and the error text says
/// why.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_default_quota(
    config: *mut tollgate_config,
    per_hour: f64,
    burst: f64,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || match Quota::per_hour(per_hour, burst) {
        // SAFETY: passed on from the caller.
        Ok(quota) => unsafe { set(config, |builder| builder.default_quota(Some(quota))) },
        // SAFETY: passed on from the caller.
        Err(refused) => unsafe { tollgate_status::OutOfRange.because(refused, error, error_capacity) },
    })
}

/// Sets how many keys a principal may have at a time, unless it has a limit of its own: see
/// tollgate_set_key_limit. Default: TOLLGATE_NO_KEY_LIMIT.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_default_key_limit(
    config: *mut tollgate_config,
    keys: u64,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.default_key_limit(Some(keys))) }
}

/// The kind of limiter that enforces the quotas of an engine. It decides what a burst means.
/// Numbers are never reused.
#[repr(u32)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_limiter {
    /// Tokens come at the quota's rate, up to the burst. After an idle time a burst passes, and
    /// then IDs at the rate.
    TokenBucket = 0,
    /// In any stretch of time that is long enough to refill the burst, at most one burst of IDs
    /// passes. With a burst of 1 that is at most a window's worth in any window.
    Windowed = 1,
}

fn limiter(number: u32) -> Result<Limiter, ConfigError> {
    match number {
        n if n == tollgate_limiter::TokenBucket as u32 => Ok(Limiter::TokenBucket),
        n if n == tollgate_limiter::Windowed as u32 => Ok(Limiter::Windowed),
        _ => Err(refused("limiter", number, "0 (token bucket) or 1 (windowed)")),
    }
}

/// Sets the limiter that enforces all quotas, a tollgate_limiter. Default:
/// TOLLGATE_LIMITER_TOKEN_BUCKET.
///
/// If the number is no tollgate_limiter, nothing is set, and the error text says why.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_limiter(
    config: *mut tollgate_config,
    limiter: u32,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || match self::limiter(limiter) {
        // SAFETY: passed on from the caller.
        Ok(limiter) => unsafe { set(config, |builder| builder.limiter(limiter)) },
        // SAFETY: passed on from the caller.
        Err(refused) => unsafe { tollgate_status::OutOfRange.because(refused, error, error_capacity) },
    })
}

/// Sets the longest time that a throttled caller is told to wait, in milliseconds. Default: 30,000.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_max_throttle_ms(
    config: *mut tollgate_config,
    max_throttle_ms: u32,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.max_throttle_ms(max_throttle_ms)) }
}

/// Sets how many principals the engine can hold. The keys of further names are refused.
/// Default: 10,000.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_max_principals(
    config: *mut tollgate_config,
    max_principals: u32,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.max_principals(max_principals)) }
}

/// Sets how many bytes of memory the engine may use. Default: no limit. When they are used up,
/// the oldest layers of the largest principals are dropped early.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_max_memory_bytes(
    config: *mut tollgate_config,
    max_memory_bytes: u64,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.max_memory_bytes(max_memory_bytes)) }
}

/// Says what the times of the calls are, a tollgate_clock_kind. Default: TOLLGATE_CLOCK_KIND_REAL.
///
/// If the number is no tollgate_clock_kind, nothing is set, and the error text says why.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_clock_kind(
    config: *mut tollgate_config,
    clock_kind: u32,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || match kind_of(clock_kind) {
        // SAFETY: passed on from the caller.
        Ok(kind) => unsafe { set(config, |builder| builder.clock_kind(kind)) },
        // SAFETY: passed on from the caller.
        Err(refused) => unsafe { tollgate_status::OutOfRange.because(refused, error, error_capacity) },
    })
}

/// Promises that time only goes forward, which is TOLLGATE_CLOCK_KIND_EVENT_TIME. Default: false.
/// Do not promise it for a clock that begins again at a restore.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_monotonic_clock(
    config: *mut tollgate_config,
    is_monotonic: bool,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.monotonic_clock(is_monotonic)) }
}

/// Sets the seed of the hash. Default: random. Set it only if a run must be repeatable: whoever
/// knows the seed can choose IDs that collide.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_set_seed(
    config: *mut tollgate_config,
    seed: u64,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.seed(seed)) }
}
