//! Token buckets that take one token at a time and never owe.

use super::boundary::{call_or, catch_panic, drop_raw};
use super::clock::{REAL, kind_of};
use super::status::tollgate_status;
use super::token_bucket::wait_ms;
use crate::rate::{Gcra, Refill};
use std::ffi::c_char;

/// A strict token bucket: it gives one token at a time, and never goes below zero. The quotas of an
/// engine have the same arithmetic. Any number of threads may use it at once.
pub struct tollgate_gcra(Gcra);

/// Creates a bucket that is full at `now_ms`. It holds `capacity` tokens, and gets `per_hour` new
/// ones an hour.
///
/// Both must be finite and above 0. Otherwise returns TOLLGATE_STATUS_OUT_OF_RANGE, and the error
/// text names the value. A capacity below 1 counts as 1. Free the bucket with tollgate_gcra_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_gcra_new(
    per_hour: f64,
    capacity: f64,
    now_ms: u64,
    gcra: *mut *mut tollgate_gcra,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe {
        tollgate_gcra_new_with_clock_kind(per_hour, capacity, now_ms, REAL, gcra, error, error_capacity)
    }
}

/// Does the same as tollgate_gcra_new, for times of a tollgate_clock_kind. That function
/// takes them for a real clock.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_gcra_new_with_clock_kind(
    per_hour: f64,
    capacity: f64,
    now_ms: u64,
    clock_kind: u32,
    gcra: *mut *mut tollgate_gcra,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        let make = || {
            let full = Gcra::full(Refill::per_hour(per_hour, capacity)?, now_ms);
            Ok(tollgate_gcra(full.clock_kind(kind_of(clock_kind)?)))
        };
        // SAFETY: NULL or writable, by the caller's promise.
        unsafe { tollgate_status::from_making(make, gcra, error, error_capacity) }
    })
}

/// Frees a bucket. No other call on it may be under way or come later. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_gcra_free(gcra: *mut tollgate_gcra) {
    // SAFETY: the caller hands over what tollgate_gcra_new gave.
    catch_panic((), || unsafe { drop_raw(gcra) });
}

/// Takes one token and returns 0. If there is none, returns the milliseconds until there is one, at
/// least 1. Returns 0 for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_gcra_charge(gcra: *const tollgate_gcra, now_ms: u64) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(gcra, 0, |gcra| wait_ms(gcra.0.charge(now_ms))) }
}

/// Returns the tokens with fractions, from 0 to the capacity, or NaN for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_gcra_tokens(gcra: *const tollgate_gcra, now_ms: u64) -> f64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(gcra, f64::NAN, |gcra| gcra.0.tokens(now_ms)) }
}
