//! Saves a filter to memory or a file, and restores it.

use super::bloom_filter::{builder, tollgate_bloom_filter};
use super::boundary::{borrow_slice, borrow_str, call_or, catch_panic};
use super::clock::{EVENT_TIME, kind_of, tollgate_clock};
use super::saved::{give_restored, save_to};
use super::snapshot::{give_snapshot, tollgate_snapshot};
use super::status::{attempt, tollgate_status};
use crate::LayeredBloomFilterBuilder;
use crate::settings::invalid_input;
use std::ffi::{c_char, c_void};
use std::io;
use std::ptr;

/// Takes a snapshot of a filter, which is about as large. Free it with tollgate_snapshot_free.
///
/// Calls may go on, and a key that comes meanwhile may be missing. The snapshot holds the hash
/// seed, so keep it secret. Returns NULL for NULL, if the system has no memory for it, or after an
/// internal error.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_snapshot_new(
    filter: *const tollgate_bloom_filter,
) -> *mut tollgate_snapshot {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(filter, ptr::null_mut(), |filter| give_snapshot(|| filter.0.snapshot())) }
}

/// Takes a snapshot and writes it into a file, like tollgate_snapshot_write. Of two saves to one
/// path, the later one wins. Returns TOLLGATE_STATUS_FULL if the system has no memory for it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_save(
    filter: *const tollgate_bloom_filter,
    path: *const c_char,
    path_length: usize,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe {
        attempt(filter, |filter| {
            save_to(|path| filter.0.save(path), path, path_length, error, error_capacity)
        })
    }
}

/// Does the same as tollgate_bloom_filter_new_with, but the filter knows what a snapshot holds.
///
/// The time since the snapshot counts, by the system's date or else by the replaced clock. Keys
/// that no longer fit count as lost. Returns TOLLGATE_STATUS_DAMAGED for damaged bytes or a
/// limiter's, and TOLLGATE_STATUS_FULL if the system has no memory.
#[allow(clippy::too_many_arguments, reason = "C has no closures, no slices and no results")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_restore(
    expected_keys: u64,
    window_ms: u64,
    false_positive_rate: f64,
    max_memory_bytes: u64,
    read_clock: tollgate_clock,
    context: *mut c_void,
    snapshot: *const u8,
    length: usize,
    filter: *mut *mut tollgate_bloom_filter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe {
        tollgate_bloom_filter_restore_with_clock_kind(
            expected_keys,
            window_ms,
            false_positive_rate,
            max_memory_bytes,
            read_clock,
            context,
            EVENT_TIME,
            snapshot,
            length,
            filter,
            error,
            error_capacity,
        )
    }
}

/// Does the same as tollgate_bloom_filter_restore, for a replaced clock of a
/// tollgate_clock_kind. That function takes its times for those of events.
#[allow(clippy::too_many_arguments, reason = "C has no closures, no slices and no results")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_restore_with_clock_kind(
    expected_keys: u64,
    window_ms: u64,
    false_positive_rate: f64,
    max_memory_bytes: u64,
    read_clock: tollgate_clock,
    context: *mut c_void,
    clock_kind: u32,
    snapshot: *const u8,
    length: usize,
    filter: *mut *mut tollgate_bloom_filter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: NULL, callable, readable or writable, by the caller's promise.
    catch_panic(tollgate_status::Fault, || unsafe {
        let builder =
            builder(expected_keys, window_ms, false_positive_rate, max_memory_bytes, read_clock, context);
        match borrow_slice(snapshot, length) {
            Ok(bytes) => {
                let restore = || with_kind(builder, clock_kind)?.restore(bytes).map(tollgate_bloom_filter);
                give_restored(restore, None, filter, error, error_capacity)
            }
            Err(problem) => problem.into(),
        }
    })
}

/// Does the same as tollgate_bloom_filter_restore with a file of tollgate_bloom_filter_save.
///
/// If its folder lacks the file, the filter is empty.
/// Returns TOLLGATE_STATUS_IO if the file can't be read. The file stays as it is.
#[allow(clippy::too_many_arguments, reason = "C has no closures, no slices and no results")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_restore_file(
    expected_keys: u64,
    window_ms: u64,
    false_positive_rate: f64,
    max_memory_bytes: u64,
    read_clock: tollgate_clock,
    context: *mut c_void,
    path: *const c_char,
    path_length: usize,
    filter: *mut *mut tollgate_bloom_filter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe {
        tollgate_bloom_filter_restore_file_with_clock_kind(
            expected_keys,
            window_ms,
            false_positive_rate,
            max_memory_bytes,
            read_clock,
            context,
            EVENT_TIME,
            path,
            path_length,
            filter,
            error,
            error_capacity,
        )
    }
}

/// Does the same as tollgate_bloom_filter_restore_file, for a replaced clock of a
/// tollgate_clock_kind. That function takes its times for those of events.
#[allow(clippy::too_many_arguments, reason = "C has no closures, no slices and no results")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_restore_file_with_clock_kind(
    expected_keys: u64,
    window_ms: u64,
    false_positive_rate: f64,
    max_memory_bytes: u64,
    read_clock: tollgate_clock,
    context: *mut c_void,
    clock_kind: u32,
    path: *const c_char,
    path_length: usize,
    filter: *mut *mut tollgate_bloom_filter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: NULL, callable, readable or writable, by the caller's promise.
    catch_panic(tollgate_status::Fault, || unsafe {
        let builder =
            builder(expected_keys, window_ms, false_positive_rate, max_memory_bytes, read_clock, context);
        match borrow_str(path, path_length) {
            Ok(path) => {
                let restore =
                    || with_kind(builder, clock_kind)?.restore_file(path).map(tollgate_bloom_filter);
                give_restored(restore, Some(path), filter, error, error_capacity)
            }
            Err(problem) => problem.into(),
        }
    })
}

/// Names the kind of the builder's clock, or returns the error of a restore for a wrong setting.
fn with_kind(builder: LayeredBloomFilterBuilder, clock_kind: u32) -> io::Result<LayeredBloomFilterBuilder> {
    Ok(builder.clock_kind(kind_of(clock_kind).map_err(invalid_input)?))
}
