//! The settings of a limiter. They are checked together when the limiter is created.

use super::boundary::{borrow_mut, catch_panic, drop_raw, into_raw};
use super::clock::{kind_of, reader, tollgate_clock};
use super::status::tollgate_status;
use crate::{KeyLimiter, KeyLimiterBuilder, Quota};
use std::ffi::{c_char, c_void};
use std::ptr;
use std::time::Duration;

/// Settings for a new tollgate_key_limiter. Only one thread at a time may use them.
pub struct tollgate_key_limiter_config(KeyLimiterBuilder);

impl tollgate_key_limiter_config {
    pub(super) fn builder(&self) -> KeyLimiterBuilder {
        self.0.clone()
    }
}

/// Changes one setting.
///
/// # Safety
/// `config` is NULL, or a live config that nobody else uses now.
unsafe fn set(
    config: *mut tollgate_key_limiter_config,
    step: impl FnOnce(KeyLimiterBuilder) -> KeyLimiterBuilder,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        // SAFETY: this function's own contract.
        let Some(config) = (unsafe { borrow_mut(config) }) else {
            return tollgate_status::NullPointer;
        };
        config.0 = step(config.builder());
        tollgate_status::Ok
    })
}

/// Creates settings for a limiter. Give them a key limit, a quota or both, and free them with
/// tollgate_key_limiter_config_free. Returns NULL only after an internal error.
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_key_limiter_config_new() -> *mut tollgate_key_limiter_config {
    catch_panic(ptr::null_mut(), || into_raw(tollgate_key_limiter_config(KeyLimiter::builder())))
}

/// Frees settings. Limiters that were created from them stay. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_config_free(config: *mut tollgate_key_limiter_config) {
    // SAFETY: the caller hands over what tollgate_key_limiter_config_new gave.
    catch_panic((), || unsafe { drop_raw(config) });
}

/// Sets how many active keys each tenant may have.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_config_set_key_limit(
    config: *mut tollgate_key_limiter_config,
    keys: u64,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.key_limit(keys)) }
}

/// Sets how many new keys each tenant may bring.
///
/// `per_hour` is above 0. `burst` goes from 0 (evenly spaced) to 1 (a window's worth at once). If a
/// value is out of range, nothing is set, and the error text says why.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_config_set_quota(
    config: *mut tollgate_key_limiter_config,
    per_hour: f64,
    burst: f64,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || match Quota::per_hour(per_hour, burst) {
        // SAFETY: passed on from the caller.
        Ok(quota) => unsafe { set(config, |builder| builder.quota(quota)) },
        // SAFETY: passed on from the caller.
        Err(refused) => unsafe { tollgate_status::OutOfRange.because(refused, error, error_capacity) },
    })
}

/// Sets how long an unused key stays active at least: a second to 30 days. Default: 3,600,000.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_config_set_window_ms(
    config: *mut tollgate_key_limiter_config,
    window_ms: u64,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.window(Duration::from_millis(window_ms))) }
}

/// Sets how many tenants there may be at a time, up to a million. Default: 100,000, or as many as
/// the memory limit allows, which is one for each 4 KiB.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_config_set_max_tenants(
    config: *mut tollgate_key_limiter_config,
    max_tenants: u32,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.max_tenants(max_tenants)) }
}

/// Sets the limit up to which the memory grows. Default: 512 MiB, or 4 KiB for each of max_tenants
/// if that is more.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_config_set_max_memory_bytes(
    config: *mut tollgate_key_limiter_config,
    max_memory_bytes: u64,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { set(config, |builder| builder.max_memory_bytes(max_memory_bytes)) }
}

/// Replaces the system's monotonic clock. `context` may be NULL, but `read_clock` may not.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_config_set_clock(
    config: *mut tollgate_key_limiter_config,
    read_clock: tollgate_clock,
    context: *mut c_void,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        // SAFETY: NULL, or callable while its limiters live, by the caller's promise.
        let Some(clock) = (unsafe { reader(read_clock, context) }) else {
            return tollgate_status::NullPointer;
        };
        // SAFETY: passed on from the caller.
        unsafe { set(config, |builder| builder.clock(clock)) }
    })
}

/// Says what a replaced clock is, a tollgate_clock_kind. Default: TOLLGATE_CLOCK_KIND_EVENT_TIME.
/// Choose TOLLGATE_CLOCK_KIND_REAL for a date, or for the time since your program's start.
///
/// If the number is no tollgate_clock_kind, nothing is set, and the error text says why.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_config_set_clock_kind(
    config: *mut tollgate_key_limiter_config,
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
