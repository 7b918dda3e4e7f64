//! Token buckets that take amounts and may owe.

use super::boundary::{call_or, catch_panic, drop_raw};
use super::clock::{REAL, kind_of};
use super::status::tollgate_status;
use crate::rate::{Charge, TokenBucket};
use std::ffi::c_char;

/// A token bucket for amounts, whose level may go below zero (KIP-599). Any number of threads may
/// use it at once.
pub struct tollgate_token_bucket(TokenBucket);

/// Returns a strict charge as one number: 0, or the milliseconds to wait.
pub(super) fn wait_ms(charge: Charge) -> u64 {
    match charge {
        Charge::Taken => 0,
        Charge::Refused { wait_ms } => wait_ms,
    }
}

/// Creates a bucket that is full at `now_ms`. It holds `capacity` tokens, and gets `per_second` new
/// ones a second.
///
/// Both must be finite and above 0. Otherwise returns TOLLGATE_STATUS_OUT_OF_RANGE, and the error
/// text names the value. Free the bucket with tollgate_token_bucket_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_token_bucket_new(
    per_second: f64,
    capacity: f64,
    now_ms: u64,
    bucket: *mut *mut tollgate_token_bucket,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe {
        tollgate_token_bucket_new_with_clock_kind(
            per_second,
            capacity,
            now_ms,
            REAL,
            bucket,
            error,
            error_capacity,
        )
    }
}

/// Does the same as tollgate_token_bucket_new, for times of a tollgate_clock_kind. That function
/// takes them for a real clock.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_token_bucket_new_with_clock_kind(
    per_second: f64,
    capacity: f64,
    now_ms: u64,
    clock_kind: u32,
    bucket: *mut *mut tollgate_token_bucket,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        let make = || {
            let full = TokenBucket::full(per_second, capacity, now_ms)?;
            Ok(tollgate_token_bucket(full.clock_kind(kind_of(clock_kind)?)))
        };
        // SAFETY: NULL or writable, by the caller's promise.
        unsafe { tollgate_status::from_making(make, bucket, error, error_capacity) }
    })
}

/// Frees a bucket. No other call on it may be under way or come later. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_token_bucket_free(bucket: *mut tollgate_token_bucket) {
    // SAFETY: the caller hands over what tollgate_token_bucket_new gave.
    catch_panic((), || unsafe { drop_raw(bucket) });
}

/// Takes `amount`, whatever the level. Returns the milliseconds until the level is back at zero, or
/// 0 if it is not below.
///
/// An amount below zero gives tokens back. NaN counts as 0. Returns 0 for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_token_bucket_charge(
    bucket: *const tollgate_token_bucket,
    amount: f64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(bucket, 0, |bucket| bucket.0.charge(amount, now_ms)) }
}

/// Takes `amount` and returns 0, even if that brings the level below zero.
///
/// But if the level is below zero already, takes nothing and returns the milliseconds until it is
/// zero, at least 1. Returns 0 for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_token_bucket_charge_strict(
    bucket: *const tollgate_token_bucket,
    amount: f64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(bucket, 0, |bucket| wait_ms(bucket.0.charge_strict(amount, now_ms))) }
}

/// Returns the level in tokens, or NaN for NULL. The level is at most the capacity, and below zero
/// while the bucket owes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_token_bucket_tokens(
    bucket: *const tollgate_token_bucket,
    now_ms: u64,
) -> f64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(bucket, f64::NAN, |bucket| bucket.0.tokens(now_ms)) }
}
