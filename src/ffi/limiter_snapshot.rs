//! Saves a limiter to memory or a file, and restores it.

use super::boundary::{borrow_slice, borrow_str, call_or, write_output};
use super::limiter::tollgate_key_limiter;
use super::limiter_config::tollgate_key_limiter_config;
use super::saved::{give_restored, save_to};
use super::snapshot::{give_snapshot, tollgate_restored, tollgate_snapshot};
use super::status::{attempt, tollgate_status};
use std::ffi::c_char;
use std::ptr;

/// Takes a snapshot of the active keys, and of what is left of each quota. Free it with
/// tollgate_snapshot_free.
///
/// Calls may go on. The snapshot holds the hash seed, so keep it secret. Returns NULL for NULL, if
/// the system has no memory for it, or after an internal error.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_snapshot_new(
    limiter: *const tollgate_key_limiter,
) -> *mut tollgate_snapshot {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(limiter, ptr::null_mut(), |limiter| give_snapshot(|| limiter.0.snapshot())) }
}

/// Takes a snapshot and writes it into a file, like tollgate_snapshot_write. Of two saves to one
/// path, the later one wins. Returns TOLLGATE_STATUS_FULL if the system has no memory for it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_save(
    limiter: *const tollgate_key_limiter,
    path: *const c_char,
    path_length: usize,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe {
        attempt(limiter, |limiter| {
            save_to(|path| limiter.0.save(path), path, path_length, error, error_capacity)
        })
    }
}

/// Does the same as tollgate_key_limiter_new, but the limiter knows what a snapshot holds.
///
/// The time since the snapshot counts, by the system's date or else by the replaced clock. Returns
/// TOLLGATE_STATUS_DAMAGED for damaged bytes or a filter's, and TOLLGATE_STATUS_FULL if the system
/// has no memory.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_restore(
    config: *const tollgate_key_limiter_config,
    snapshot: *const u8,
    length: usize,
    limiter: *mut *mut tollgate_key_limiter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe {
        attempt(config, |config| match borrow_slice(snapshot, length) {
            Ok(bytes) => {
                let restore = || config.builder().restore(bytes).map(tollgate_key_limiter);
                give_restored(restore, None, limiter, error, error_capacity)
            }
            Err(problem) => problem.into(),
        })
    }
}

/// Does the same as tollgate_key_limiter_restore with a file that tollgate_key_limiter_save wrote.
///
/// If its folder lacks the file, the limiter is empty.
/// Returns TOLLGATE_STATUS_IO if the file can't be read. A damaged file stays as it is.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_restore_file(
    config: *const tollgate_key_limiter_config,
    path: *const c_char,
    path_length: usize,
    limiter: *mut *mut tollgate_key_limiter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe {
        attempt(config, |config| match borrow_str(path, path_length) {
            Ok(path) => {
                let restore = || config.builder().restore_file(path).map(tollgate_key_limiter);
                give_restored(restore, Some(path), limiter, error, error_capacity)
            }
            Err(problem) => problem.into(),
        })
    }
}

/// Reads what the restore has kept and left out. A tenant counts as a principal. All counts are 0
/// if there was no restore.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_read_restored(
    limiter: *const tollgate_key_limiter,
    restored: *mut tollgate_restored,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe {
        attempt(limiter, |limiter| {
            tollgate_status::from_written(write_output(restored, limiter.0.restored().into()))
        })
    }
}
