//! What a filter and a limiter share when they are saved and restored.

use super::boundary::{borrow_str, into_raw, write_output};
use super::status::tollgate_status;
use crate::ConfigError;
use std::ffi::c_char;
use std::io;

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
        _ if failed.kind() == io::ErrorKind::InvalidData => tollgate_status::Damaged,
        _ => tollgate_status::Io,
    };
    let why = match path {
        Some(path) if status != tollgate_status::OutOfRange => format!("{path}: {failed}"),
        _ => failed.to_string(),
    };
    // SAFETY: this function's own contract.
    unsafe { status.because(why, error, capacity) }
}

/// Restores an object and gives it to the caller, or says why there is none.
///
/// # Safety
/// `output` is NULL or writable; `error` is NULL, or valid for writing `capacity` bytes.
pub(super) unsafe fn give_restored<T>(
    restore: impl FnOnce() -> io::Result<T>,
    path: Option<&str>,
    output: *mut *mut T,
    error: *mut c_char,
    capacity: usize,
) -> tollgate_status {
    if output.is_null() {
        return tollgate_status::NullPointer;
    }
    match restore() {
        Ok(object) => {
            // SAFETY: this function's own contract.
            tollgate_status::from_written(unsafe { write_output(output, into_raw(object)) })
        }
        // SAFETY: this function's own contract.
        Err(failed) => unsafe { report(&failed, path, error, capacity) },
    }
}

/// Saves an object to the caller's path, or says why that failed.
///
/// # Safety
/// `path` is NULL or `path_length` readable bytes; `error` is NULL or `capacity` writable bytes.
pub(super) unsafe fn save_to(
    save: impl FnOnce(&str) -> io::Result<()>,
    path: *const c_char,
    path_length: usize,
    error: *mut c_char,
    capacity: usize,
) -> tollgate_status {
    // SAFETY: this function's own contract.
    let path = match unsafe { borrow_str(path, path_length) } {
        Ok(path) => path,
        Err(problem) => return problem.into(),
    };
    match save(path) {
        Ok(()) => tollgate_status::Ok,
        // SAFETY: this function's own contract.
        Err(failed) => unsafe { report(&failed, Some(path), error, capacity) },
    }
}
