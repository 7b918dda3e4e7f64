//! Keys and tenants of a Bloom filter or a limiter, as one small value.

use super::boundary::{borrow_c_str, borrow_slice, catch_panic, is_valid_length};
use crate::Key;
use std::ffi::{c_char, c_void};
use std::ptr;

/// A key or a tenant. Make it with tollgate_text, tollgate_bytes or tollgate_integer.
///
/// It only refers to its bytes, which must live until the call that takes it has returned. A string
/// and its bytes are the same key. The integer 7 and the string "7" are not.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct tollgate_key {
    /// The bytes, or NULL for an integer.
    pub bytes: *const c_void,
    /// The number of bytes, or the integer.
    pub number: u64,
}

const EMPTY: tollgate_key = tollgate_key { bytes: c"".as_ptr().cast(), number: 0 };
/// No object is that long, so its bytes are never read.
const INVALID: tollgate_key = tollgate_key { number: u64::MAX, ..EMPTY };

impl tollgate_key {
    /// Returns whether [`read`](Self::read) finds a key.
    #[inline]
    pub(super) fn is_valid(self) -> bool {
        self.bytes.is_null() | usize::try_from(self.number).is_ok_and(is_valid_length::<u8>)
    }

    /// `None` for an invalid key.
    ///
    /// # Safety
    /// `bytes` is NULL, or valid for reading `number` bytes that nobody writes during `'a`.
    #[inline]
    pub(super) unsafe fn read<'a>(self) -> Option<Key<'a>> {
        if self.bytes.is_null() {
            return Some(Key::Integer(self.number));
        }
        let length = usize::try_from(self.number).ok()?;
        // SAFETY: this function's own contract.
        unsafe { borrow_slice(self.bytes.cast(), length) }.ok().map(Key::Bytes)
    }
}

/// Returns the key for a terminated string, which need not be UTF-8. NULL is the empty string.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_text(text: *const c_char) -> tollgate_key {
    catch_panic(INVALID, || {
        // SAFETY: NULL or terminated, by the caller's promise.
        let bytes = unsafe { borrow_c_str(text) };
        tollgate_bytes(bytes.as_ptr().cast(), bytes.len())
    })
}

/// Returns the key for any bytes. NULL with a length above 0 gives an invalid key, which each call
/// answers like NULL.
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_bytes(bytes: *const c_void, length: usize) -> tollgate_key {
    catch_panic(INVALID, || match length {
        0 => EMPTY,
        _ if bytes.is_null() => INVALID,
        _ => tollgate_key { bytes, number: length as u64 },
    })
}

/// Returns the key for an integer.
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_integer(number: u64) -> tollgate_key {
    catch_panic(INVALID, || tollgate_key { bytes: ptr::null(), number })
}
