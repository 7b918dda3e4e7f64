//! A Bloom filter whose keys expire.

use super::boundary::{call_or, catch_panic, drop_raw};
use super::clock::{EVENT_TIME, kind_of, reader, tollgate_clock};
use super::key::tollgate_key;
use super::status::tollgate_status;
use crate::{LayeredBloomFilter, LayeredBloomFilterBuilder};
use std::ffi::{c_char, c_void};
use std::ptr;
use std::time::Duration;

/// A layered Bloom filter whose keys expire. Any number of threads may use it at once.
///
/// A key stays for at least the window after its last insert, and at most a third longer. If more
/// keys come than expected, the filter grows. It forgets its oldest keys early only at a
/// memory limit, or if the system refuses it memory.
pub struct tollgate_bloom_filter(pub(super) LayeredBloomFilter);

/// The settings of tollgate_bloom_filter_new_with.
///
/// # Safety
/// `read_clock` is NULL, or callable with `context` while the filter lives.
pub(super) unsafe fn builder(
    expected_keys: u64,
    window_ms: u64,
    false_positive_rate: f64,
    max_memory_bytes: u64,
    read_clock: tollgate_clock,
    context: *mut c_void,
) -> LayeredBloomFilterBuilder {
    let window = Duration::from_millis(window_ms);
    let mut builder = LayeredBloomFilter::builder(expected_keys, window, false_positive_rate);
    if max_memory_bytes != 0 {
        builder = builder.max_memory_bytes(max_memory_bytes);
    }
    // SAFETY: this function's own contract.
    if let Some(clock) = unsafe { reader(read_clock, context) } {
        builder = builder.clock(clock);
    }
    builder
}

/// Creates a filter for `expected_keys` different keys in each window.
///
/// It takes 1 to ten billion keys, a window of a second to 30 days, and a rate of 0.000001 to 0.5.
/// Otherwise, or if the keys do not fit into memory, returns TOLLGATE_STATUS_OUT_OF_RANGE, and the
/// error text names the value. Free the filter with tollgate_bloom_filter_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_new(
    expected_keys: u64,
    window_ms: u64,
    false_positive_rate: f64,
    filter: *mut *mut tollgate_bloom_filter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe {
        tollgate_bloom_filter_new_with(
            expected_keys,
            window_ms,
            false_positive_rate,
            0,
            None,
            ptr::null_mut(),
            filter,
            error,
            error_capacity,
        )
    }
}

/// Does the same as tollgate_bloom_filter_new, with a memory limit and a clock.
///
/// A limit of 0 is the default: no limit. A clock of NULL is the system's.
#[allow(clippy::too_many_arguments, reason = "C has no closures and no results: two of them take five")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_new_with(
    expected_keys: u64,
    window_ms: u64,
    false_positive_rate: f64,
    max_memory_bytes: u64,
    read_clock: tollgate_clock,
    context: *mut c_void,
    filter: *mut *mut tollgate_bloom_filter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe {
        tollgate_bloom_filter_new_with_clock_kind(
            expected_keys,
            window_ms,
            false_positive_rate,
            max_memory_bytes,
            read_clock,
            context,
            EVENT_TIME,
            filter,
            error,
            error_capacity,
        )
    }
}

/// Does the same as tollgate_bloom_filter_new_with, for a replaced clock of a
/// tollgate_clock_kind. That function takes its times for those of events.
#[allow(clippy::too_many_arguments, reason = "C has no closures and no results: two of them take five")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_new_with_clock_kind(
    expected_keys: u64,
    window_ms: u64,
    false_positive_rate: f64,
    max_memory_bytes: u64,
    read_clock: tollgate_clock,
    context: *mut c_void,
    clock_kind: u32,
    filter: *mut *mut tollgate_bloom_filter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        // SAFETY: NULL, or callable while the filter lives, by the caller's promise.
        let builder = unsafe {
            builder(expected_keys, window_ms, false_positive_rate, max_memory_bytes, read_clock, context)
        };
        let make = || builder.clock_kind(kind_of(clock_kind)?).build().map(tollgate_bloom_filter);
        // SAFETY: NULL or writable, by the caller's promise.
        unsafe { tollgate_status::from_making(make, filter, error, error_capacity) }
    })
}

/// Frees a filter. No other call on it may be under way or come later. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_free(filter: *mut tollgate_bloom_filter) {
    // SAFETY: the caller hands over what a _new or _restore function gave.
    catch_panic((), || unsafe { drop_raw(filter) });
}

/// Adds a key, or starts its window again. Returns true if the key was new.
///
/// If several threads bring a new key at once, only one gets true. A false positive gets false.
/// Returns true for NULL, so that a fault drops nothing as a duplicate.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_insert(
    filter: *const tollgate_bloom_filter,
    key: tollgate_key,
) -> bool {
    // SAFETY: NULL, live or readable, by the caller's promise.
    unsafe {
        call_or(filter, true, |filter| match key.read() {
            Some(key) => filter.0.insert(key),
            None => true,
        })
    }
}

/// Returns true if the key is in the filter or is a false positive, and false for NULL. This does
/// not start the key's window again.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_contains(
    filter: *const tollgate_bloom_filter,
    key: tollgate_key,
) -> bool {
    // SAFETY: NULL, live or readable, by the caller's promise.
    unsafe { call_or(filter, false, |filter| key.read().is_some_and(|key| filter.0.contains(key))) }
}

/// Returns about how many different keys the filter holds now, or 0 for NULL. False positives make
/// the count too low, by up to their rate.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_estimated_keys(filter: *const tollgate_bloom_filter) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(filter, 0, |filter| filter.0.estimated_keys()) }
}

/// Returns the bytes that the filter holds now, or 0 for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_memory_bytes(filter: *const tollgate_bloom_filter) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(filter, 0, |filter| filter.0.memory_bytes()) }
}

/// Returns about how many keys were forgotten early to stay within the memory limit, or 0 for NULL.
/// While this is 0, the filter has had no false negative. The count goes on after a restore.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_lost_keys(filter: *const tollgate_bloom_filter) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(filter, 0, |filter| filter.0.lost_keys()) }
}
