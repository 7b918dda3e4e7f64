//! Estimates how many entries to read for a consumer.

use super::boundary::{call_or, catch_panic, drop_raw, write_c_str, write_output};
use super::status::{attempt, tollgate_status};
use crate::rate::DispatchEstimator;
use std::ffi::c_char;
use std::ptr;

/// Estimates how many entries to read for one consumer, from what it was sent. Any number of
/// threads may use it at once.
pub struct tollgate_dispatch_estimator(DispatchEstimator);

/// Creates an estimator that knows nothing yet. If `precise` is false, it keeps the average
/// messages per entry, but the average does not decide how much is read. Free it with
/// tollgate_dispatch_estimator_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_dispatch_estimator_new(
    precise: bool,
    estimator: *mut *mut tollgate_dispatch_estimator,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        let make = || Ok(tollgate_dispatch_estimator(DispatchEstimator::new(precise)));
        // SAFETY: NULL or writable, by the caller's promise; nothing is refused.
        unsafe { tollgate_status::from_making(make, estimator, ptr::null_mut(), 0) }
    })
}

/// Creates an estimator like tollgate_dispatch_estimator_new, with an average to start from.
///
/// The average must be finite and at least 1. Otherwise returns TOLLGATE_STATUS_OUT_OF_RANGE, and
/// the error text names it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_dispatch_estimator_starting_at(
    precise: bool,
    messages_per_entry: f64,
    estimator: *mut *mut tollgate_dispatch_estimator,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        let make =
            || DispatchEstimator::starting_at(precise, messages_per_entry).map(tollgate_dispatch_estimator);
        // SAFETY: NULL or writable, by the caller's promise.
        unsafe { tollgate_status::from_making(make, estimator, error, error_capacity) }
    })
}

/// Frees an estimator. No other call on it may be under way or come later. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_dispatch_estimator_free(estimator: *mut tollgate_dispatch_estimator) {
    // SAFETY: the caller hands over what tollgate_dispatch_estimator_new or _starting_at gave.
    catch_panic((), || unsafe { drop_raw(estimator) });
}

/// Records that `entries` with `messages` in all were sent to the consumer.
///
/// The new average is nine tenths of the old one and a tenth of this push. Without messages or
/// entries, and for NULL, nothing changes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_dispatch_estimator_record_push(
    estimator: *const tollgate_dispatch_estimator,
    messages: u64,
    entries: u64,
) {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(estimator, (), |estimator| estimator.0.record_push(messages, entries)) }
}

/// Returns the average messages per entry, or NaN while it is unknown and for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_dispatch_estimator_average(
    estimator: *const tollgate_dispatch_estimator,
) -> f64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(estimator, f64::NAN, |estimator| estimator.0.average().unwrap_or(f64::NAN)) }
}

/// Returns true if the average decides how much is read, and false for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_dispatch_estimator_is_precise(
    estimator: *const tollgate_dispatch_estimator,
) -> bool {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(estimator, false, |estimator| estimator.0.is_precise()) }
}

/// Returns how many entries to read for `permits` messages, or 0 for NULL.
///
/// Without permits that is 0. Otherwise it is from 1 to `read_batch_size`, where 0 counts as 1.
/// If `precise` is false, each entry counts as one message. Otherwise one entry is read while the
/// average is unknown.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_dispatch_estimator_entries_to_read(
    estimator: *const tollgate_dispatch_estimator,
    permits: i64,
    read_batch_size: u32,
) -> u32 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(estimator, 0, |estimator| estimator.0.entries_to_read(permits, read_batch_size)) }
}

/// Writes the average as JSON into `json`, such as `{"avgMessagesPerEntry":12.5,"precise":true}`.
///
/// The average is null while it is unknown. The text is terminated, and cut if it doesn't fit; 80
/// bytes hold every one. The length of the whole text goes into `length`, which may be NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_dispatch_estimator_to_json(
    estimator: *const tollgate_dispatch_estimator,
    json: *mut c_char,
    capacity: usize,
    length: *mut usize,
) -> tollgate_status {
    let write = |estimator: &tollgate_dispatch_estimator| {
        let text = estimator.0.to_json();
        // SAFETY: NULL or writable, by the caller's promise. NULL leaves that output out.
        unsafe {
            write_c_str(json, capacity, &text);
            let _ = write_output(length, text.len());
        }
        tollgate_status::Ok
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(estimator, write) }
}
