//! Saves a limiter to memory or a file, and restores it.

use super::boundary::{ask, give, put, readable, text};
use super::limiter::tollgate_key_limiter;
use super::limiter_config::tollgate_key_limiter_config;
use super::snapshot::{tollgate_restored, tollgate_snapshot};
use super::status::{attempt, tollgate_status};
use crate::{ConfigError, KeyLimiter, SnapshotError};
use std::os::raw::c_char;
use std::{io, ptr};

/// Returns the status for an error, and writes its text.
///
/// # Safety
/// `error` is NULL, or valid for writing `capacity` bytes.
unsafe fn report(
    failed: &io::Error,
    path: Option<&str>,
    error: *mut c_char,
    capacity: usize,
) -> tollgate_status {
    let status = match failed.get_ref() {
        _ if failed.kind() == io::ErrorKind::OutOfMemory => tollgate_status::Full,
        Some(cause) if cause.is::<ConfigError>() => tollgate_status::OutOfRange,
        Some(cause) if cause.is::<SnapshotError>() => tollgate_status::Damaged,
        _ => tollgate_status::Io,
    };
    let why = match path {
        Some(path) if status != tollgate_status::OutOfRange => format!("{path}: {failed}"),
        _ => failed.to_string(),
    };
    // SAFETY: this function's own contract.
    unsafe { status.because(why, error, capacity) }
}

/// Restores a limiter and gives it to the caller, or says why there is none.
///
/// # Safety
/// `output` is NULL or writable; `error` is NULL, or valid for writing `capacity` bytes.
unsafe fn give_restored(
    restore: impl FnOnce() -> io::Result<KeyLimiter>,
    path: Option<&str>,
    output: *mut *mut tollgate_key_limiter,
    error: *mut c_char,
    capacity: usize,
) -> tollgate_status {
    if output.is_null() {
        return tollgate_status::NullPointer;
    }
    match restore() {
        Ok(limiter) => {
            // SAFETY: this function's own contract.
            tollgate_status::from_written(unsafe { put(output, give(tollgate_key_limiter(limiter))) })
        }
        // SAFETY: this function's own contract.
        Err(failed) => unsafe { report(&failed, path, error, capacity) },
    }
}

/// Takes a snapshot of the active keys, and of what is left of each quota. Free it with
/// tollgate_snapshot_free.
///
/// Calls may go on. The snapshot holds the hash seed, so keep it secret. Returns NULL for NULL, if
/// the system has no memory for it, or after an internal error.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_snapshot_new(
    limiter: *const tollgate_key_limiter,
) -> *mut tollgate_snapshot {
    let snapshot = |limiter: &tollgate_key_limiter| {
        limiter.0.snapshot().map_or(ptr::null_mut(), |bytes| give(tollgate_snapshot(bytes)))
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { ask(limiter, ptr::null_mut(), snapshot) }
}

/// Takes a snapshot and writes it into a file, like tollgate_snapshot_write. Returns
/// TOLLGATE_STATUS_FULL if the system has no memory for it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_save(
    limiter: *const tollgate_key_limiter,
    path: *const c_char,
    path_length: usize,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let save = |limiter: &tollgate_key_limiter| {
        // SAFETY: NULL or readable, by the caller's promise.
        let path = match unsafe { text(path, path_length) } {
            Ok(path) => path,
            Err(problem) => return problem.into(),
        };
        match limiter.0.save(path) {
            Ok(()) => tollgate_status::Ok,
            // SAFETY: NULL or writable, by the caller's promise.
            Err(failed) => unsafe { report(&failed, Some(path), error, error_capacity) },
        }
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(limiter, save) }
}

/// Does the same as tollgate_key_limiter_new, but the limiter knows what a snapshot holds.
///
/// The time since the snapshot counts, by the system's date or else by the replaced clock. Returns
/// TOLLGATE_STATUS_DAMAGED for damaged bytes, and TOLLGATE_STATUS_FULL if the system has no memory.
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
        attempt(config, |config| match readable(snapshot, length) {
            Ok(bytes) => {
                give_restored(|| config.builder().restore(bytes), None, limiter, error, error_capacity)
            }
            Err(problem) => problem.into(),
        })
    }
}

/// Does the same as tollgate_key_limiter_restore with a file that tollgate_key_limiter_save wrote.
///
/// If there is no such file, the limiter is empty. Returns TOLLGATE_STATUS_IO if the file can't be
/// read. A damaged file stays as it is.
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
        attempt(config, |config| match text(path, path_length) {
            Ok(path) => {
                let restore = || config.builder().restore_file(path);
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
        attempt(limiter, |limiter| tollgate_status::from_written(put(restored, limiter.0.restored().into())))
    }
}
