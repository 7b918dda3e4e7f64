//! Status codes and their texts, and the versions of the library.

use super::boundary::{InputError, borrow, catch_panic, into_raw, write_c_str, write_output};
use crate::{ConfigError, Engine};
use std::ffi::c_char;
use std::fmt::Display;

/// The version of the ABI that this header describes. It ends the library's soname. A release that
/// breaks compiled programs raises it.
pub const TOLLGATE_ABI_VERSION: u32 = 4;

/// The result of a call that can fail. Numbers are never reused.
#[repr(i32)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_status {
    /// The call succeeded, and its outputs are written.
    Ok = 0,
    /// A pointer that must not be NULL is NULL.
    NullPointer = 1,
    /// A string is not UTF-8.
    NotUtf8 = 2,
    /// A value is out of its range. The error text names the value and the range.
    OutOfRange = 3,
    /// There is no room left, because of max_principals or max_memory_bytes, or in the system.
    Full = 4,
    /// The library had an internal error. The engine stays usable.
    Fault = 6,
    /// A file could not be read or written. The error text names the file and says why.
    Io = 7,
    /// The bytes are no snapshot, or a snapshot that is cut or damaged. The error text says which.
    /// Start with an empty engine.
    Damaged = 8,
    /// tollgate_forget cannot remove the key: its principal has no key limit, or had none when the
    /// key came. If the key was active, it still is.
    NoKeyLimit = 9,
}

impl From<InputError> for tollgate_status {
    fn from(problem: InputError) -> Self {
        match problem {
            InputError::Null => Self::NullPointer,
            InputError::NotUtf8 => Self::NotUtf8,
            InputError::TooLong => Self::OutOfRange,
        }
    }
}

impl tollgate_status {
    pub(super) fn from_written(written: bool) -> Self {
        if written { Self::Ok } else { Self::NullPointer }
    }

    /// Makes an object and gives it to the caller, or says why there is none.
    ///
    /// # Safety
    /// `output` is NULL or writable; `error` is NULL, or valid for writing `capacity` bytes.
    pub(super) unsafe fn from_making<T>(
        make: impl FnOnce() -> Result<T, ConfigError>,
        output: *mut *mut T,
        error: *mut c_char,
        capacity: usize,
    ) -> Self {
        if output.is_null() {
            return Self::NullPointer;
        }
        match make() {
            // SAFETY: this function's own contract.
            Ok(object) => Self::from_written(unsafe { write_output(output, into_raw(object)) }),
            // SAFETY: this function's own contract.
            Err(refused) => unsafe { Self::OutOfRange.because(refused, error, capacity) },
        }
    }

    /// This status, with the reason as its error text.
    ///
    /// # Safety
    /// `error` is NULL, or valid for writing `capacity` bytes.
    pub(super) unsafe fn because(self, why: impl Display, error: *mut c_char, capacity: usize) -> Self {
        // SAFETY: this function's own contract.
        unsafe { write_c_str(error, capacity, &why.to_string()) };
        self
    }
}

/// One call on an object that can fail: `NullPointer` for NULL, `Fault` after a panic.
///
/// # Safety
/// As for [`borrow`], for as long as the call runs.
pub(super) unsafe fn attempt<T>(
    object: *const T,
    call: impl FnOnce(&T) -> tollgate_status,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        // SAFETY: this function's own contract.
        unsafe { borrow(object) }.map_or(tollgate_status::NullPointer, call)
    })
}

/// One call on an object at a host's time. It is like [`attempt`], but returns `OutOfRange` if the
/// engine cannot use that time.
///
/// # Safety
/// As for [`attempt`].
pub(super) unsafe fn attempt_at<T>(
    object: *const T,
    now_ms: u64,
    call: impl FnOnce(&T) -> tollgate_status,
) -> tollgate_status {
    let checked =
        |object: &T| if now_ms > Engine::MAX_TIME_MS { tollgate_status::OutOfRange } else { call(object) };
    // SAFETY: this function's own contract.
    unsafe { attempt(object, checked) }
}

/// The error for a number that is none of an enum's values.
pub(super) fn refused(field: &'static str, number: u32, range: &str) -> ConfigError {
    ConfigError { field, value: number.to_string(), range: range.to_owned() }
}

/// Returns the text of a status, also for an unknown number. It is static, terminated and never
/// NULL.
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_status_text(status: i32) -> *const c_char {
    catch_panic(c"unknown status".as_ptr(), || {
        match status {
            0 => c"ok",
            1 => c"a pointer that must not be NULL is NULL",
            2 => c"a string is not UTF-8",
            3 => c"a value is out of range",
            4 => c"a limit of the engine leaves no room",
            6 => c"an internal error of the library",
            7 => c"a file could not be read or written",
            8 => c"not a snapshot, or a damaged one: start empty",
            9 => c"forget needs a key limit that was set before the key came",
            _ => c"unknown status",
        }
        .as_ptr()
    })
}

/// Returns the TOLLGATE_ABI_VERSION that the library was built with. On start, compare it with the
/// header's.
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_abi_version() -> u32 {
    catch_panic(0, || TOLLGATE_ABI_VERSION)
}

/// Returns the release of the library, such as "1.2.3". The text is static, terminated and never
/// NULL.
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_version() -> *const c_char {
    const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "\0");
    catch_panic(c"".as_ptr(), || VERSION.as_ptr().cast())
}
