//! Rates over sample windows.

use super::boundary::{call_or, catch_panic, drop_raw};
use super::clock::{REAL, kind_of};
use super::status::{refused, tollgate_status};
use crate::rate::{Policy, WindowedRate};
use std::ffi::c_char;

/// Measures events per second, over N samples of W milliseconds each. Any number of threads may use
/// it at once.
pub struct tollgate_windowed_rate(WindowedRate);

/// Which time a sample covers, and how it counts. Numbers are never reused.
#[repr(u32)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_policy {
    /// Samples follow one another without gaps, from the first event on.
    Grid = 0,
    /// A sample starts at its first event, and counts as long as its last event is in the window.
    /// Kafka does this.
    Overlap = 1,
    /// The window slides, and the oldest sample counts by the share of it that is still inside. So
    /// the rate never rises without an event.
    Sliding = 2,
}

fn policy(number: u32) -> Result<Policy, crate::ConfigError> {
    match number {
        n if n == tollgate_policy::Grid as u32 => Ok(Policy::Grid),
        n if n == tollgate_policy::Overlap as u32 => Ok(Policy::Overlap),
        n if n == tollgate_policy::Sliding as u32 => Ok(Policy::Sliding),
        _ => Err(refused("policy", number, "0 (grid), 1 (overlap) or 2 (sliding)")),
    }
}

/// Creates a rate over `samples` samples of `sample_ms` milliseconds each, by a tollgate_policy.
///
/// `samples` may be 1 to 1,000, and `sample_ms` 1 to 2,592,000,000, which is thirty days. If a
/// value is out of range, returns TOLLGATE_STATUS_OUT_OF_RANGE, and the error text names the value
/// and the range. Free the rate with tollgate_windowed_rate_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_windowed_rate_new(
    policy: u32,
    samples: u32,
    sample_ms: u64,
    rate: *mut *mut tollgate_windowed_rate,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe {
        tollgate_windowed_rate_new_with_clock_kind(
            policy,
            samples,
            sample_ms,
            REAL,
            rate,
            error,
            error_capacity,
        )
    }
}

/// Does the same as tollgate_windowed_rate_new, for times of a tollgate_clock_kind. That function
/// takes them for a real clock.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_windowed_rate_new_with_clock_kind(
    policy: u32,
    samples: u32,
    sample_ms: u64,
    clock_kind: u32,
    rate: *mut *mut tollgate_windowed_rate,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        let make = || {
            let empty = WindowedRate::new(self::policy(policy)?, samples, sample_ms)?;
            Ok(tollgate_windowed_rate(empty.clock_kind(kind_of(clock_kind)?)))
        };
        // SAFETY: NULL or writable, by the caller's promise.
        unsafe { tollgate_status::from_making(make, rate, error, error_capacity) }
    })
}

/// Frees a rate. No other call on it may be under way or come later. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_windowed_rate_free(rate: *mut tollgate_windowed_rate) {
    // SAFETY: the caller hands over what tollgate_windowed_rate_new gave.
    catch_panic((), || unsafe { drop_raw(rate) });
}

/// Counts `amount` events, bytes or whatever is measured. A sample holds at most 2^40 - 1. NULL
/// does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_windowed_rate_record(
    rate: *const tollgate_windowed_rate,
    amount: u64,
    now_ms: u64,
) {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(rate, (), |rate| rate.0.record(amount, now_ms)) }
}

/// Returns the rate per second, or NaN for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_windowed_rate_per_second(
    rate: *const tollgate_windowed_rate,
    now_ms: u64,
) -> f64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(rate, f64::NAN, |rate| rate.0.per_second(now_ms)) }
}

/// Returns the milliseconds over which tollgate_windowed_rate_per_second measures. That is at least
/// 1, and 0 for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_windowed_rate_window_ms(
    rate: *const tollgate_windowed_rate,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(rate, 0, |rate| rate.0.window_ms(now_ms)) }
}

/// Returns Kafka's throttle time in milliseconds, rounded, or 0 for NULL.
///
/// It is the excess over `per_second_limit`, as a share of the limit, times the window. At or below
/// the limit it is 0. Above a limit of 0 or less it is UINT64_MAX. Samples leave the window as a
/// whole, so the rate may still be above the limit after that time: ask again.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_windowed_rate_throttle_ms(
    rate: *const tollgate_windowed_rate,
    per_second_limit: f64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(rate, 0, |rate| rate.0.throttle_ms(per_second_limit, now_ms)) }
}
