//! The helpers that every exported C function uses at the boundary between C and Rust. They catch
//! panics, and turn the raw pointers of the C caller into Rust references. No other file in src/ffi
//! does either.

use std::ffi::{CStr, c_char};
use std::mem::{self, MaybeUninit};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::{ptr, slice, str};

/// Runs `call` and returns its value, or `on_panic` if it panics.
///
/// The engine stays usable after a panic. It holds no lock while foreign code runs, and each of its
/// steps is one atomic operation. So a call that ends early leaves a state that other threads could
/// have seen anyway.
#[inline(always)]
pub(crate) fn catch_panic<T>(on_panic: T, call: impl FnOnce() -> T) -> T {
    let call = || {
        #[cfg(feature = "inject-panics")]
        super::inject::panic_if_asked();
        call()
    };
    match catch_unwind(AssertUnwindSafe(call)) {
        Ok(value) => value,
        Err(payload) => {
            // Leak the payload: dropping it could panic again, and nothing would catch that.
            mem::forget(payload);
            on_panic
        }
    }
}

/// Returns a shared reference to the object that `object` points to, or `None` for NULL.
///
/// # Safety
/// `object` is NULL, or points to a live `T` that nobody has exclusive access to during `'a`.
#[inline(always)]
pub(crate) unsafe fn borrow<'a, T>(object: *const T) -> Option<&'a T> {
    // SAFETY: this function's own contract is the one that `as_ref` asks for.
    unsafe { object.as_ref() }
}

/// Returns a mutable reference to the object that `object` points to, or `None` for NULL.
///
/// # Safety
/// `object` is NULL, or points to a live `T` that nobody else has access to during `'a`.
pub(crate) unsafe fn borrow_mut<'a, T>(object: *mut T) -> Option<&'a mut T> {
    // SAFETY: this function's own contract is the one that `as_mut` asks for.
    unsafe { object.as_mut() }
}

/// Runs `call` on the object that `object` points to, and returns its value. Returns `otherwise` if
/// `object` is NULL or `call` panics. Functions that return no status use this.
///
/// # Safety
/// `object` meets the contract of [`borrow`] for as long as `call` runs.
#[inline(always)]
pub(crate) unsafe fn call_or<T, A: Copy>(object: *const T, otherwise: A, call: impl FnOnce(&T) -> A) -> A {
    // SAFETY: this function's own contract.
    catch_panic(otherwise, || unsafe { borrow(object) }.map_or(otherwise, call))
}

/// Moves `object` to the heap and returns its address. The C caller owns the object until it passes
/// the address to [`drop_raw`].
pub(crate) fn into_raw<T>(object: T) -> *mut T {
    Box::into_raw(Box::new(object))
}

/// Drops an object that [`into_raw`] moved to the heap. Does nothing for NULL.
///
/// # Safety
/// `object` is NULL, or came from [`into_raw`], was not dropped yet, and nobody uses it any more.
pub(crate) unsafe fn drop_raw<T>(object: *mut T) {
    if !object.is_null() {
        // SAFETY: not NULL, so by this function's contract it came from `Box::into_raw` and is ours
        // alone.
        drop(unsafe { Box::from_raw(object) });
    }
}

/// Writes `value` to the C caller's output parameter. Returns `false`, and writes nothing, if
/// `output` is NULL.
///
/// # Safety
/// `output` is NULL, or valid for writing one `T` and aligned for it.
pub(crate) unsafe fn write_output<T>(output: *mut T, value: T) -> bool {
    if output.is_null() {
        return false;
    }
    // SAFETY: not NULL, so by this function's contract valid for one write. The old value is plain
    // data and needs no drop.
    unsafe { ptr::write(output, value) };
    true
}

/// The reason why a string or array from the C caller cannot be read.
#[derive(Debug)]
pub(crate) enum InputError {
    /// The pointer is NULL, but the length is above 0.
    Null,
    NotUtf8,
    /// The length exceeds the maximum size of an allocation, `isize::MAX` bytes.
    TooLong,
}

/// Returns the C caller's string, which is `length` bytes of UTF-8 without a terminating zero. A
/// length of 0 gives the empty string, even for NULL.
///
/// # Safety
/// `text` is NULL, or valid for reading `length` bytes that nobody writes during `'a`.
pub(crate) unsafe fn borrow_str<'a>(text: *const c_char, length: usize) -> Result<&'a str, InputError> {
    // SAFETY: this function's own contract.
    let bytes = unsafe { borrow_slice(text.cast(), length) }?;
    str::from_utf8(bytes).map_err(|_| InputError::NotUtf8)
}

/// Returns the bytes of a zero-terminated C string, without the zero. NULL gives an empty slice.
///
/// # Safety
/// `text` is NULL, or a zero-terminated string that nobody writes during `'a`.
pub(crate) unsafe fn borrow_c_str<'a>(text: *const c_char) -> &'a [u8] {
    if text.is_null() {
        return &[];
    }
    // SAFETY: not NULL, so terminated by this function's contract.
    unsafe { CStr::from_ptr(text) }.to_bytes()
}

/// Returns the C caller's input array of `length` values as a slice. A length of 0 gives an empty
/// slice, even for NULL.
///
/// # Safety
/// `values` is NULL, or aligned and valid for reading `length` values that nobody writes during
/// `'a`.
#[inline]
pub(crate) unsafe fn borrow_slice<'a, T>(values: *const T, length: usize) -> Result<&'a [T], InputError> {
    if length == 0 {
        return Ok(&[]);
    }
    if values.is_null() {
        return Err(InputError::Null);
    }
    if !is_valid_length::<T>(length) {
        return Err(InputError::TooLong);
    }
    // SAFETY: not NULL and of a valid length, so by this function's contract valid for reading
    // `length` values.
    Ok(unsafe { slice::from_raw_parts(values, length) })
}

/// Whether an array of `length` values of `T` can exist: it takes at most `isize::MAX` bytes. This
/// catches a negative number that the C caller has cast to `size_t`.
pub(crate) fn is_valid_length<T>(length: usize) -> bool {
    length <= isize::MAX as usize / size_of::<T>().max(1)
}

/// Returns the C caller's output array of `capacity` values as a slice, which may be uninitialised.
/// Returns `None` for NULL with a capacity above 0, and for a capacity that no array can have.
///
/// # Safety
/// `slots` is NULL, or aligned and valid for writing `capacity` values, and nobody else uses it
/// during `'a`.
pub(crate) unsafe fn borrow_output_slice<'a, T>(
    slots: *mut T,
    capacity: usize,
) -> Option<&'a mut [MaybeUninit<T>]> {
    if capacity == 0 {
        return Some(&mut []);
    }
    if slots.is_null() || !is_valid_length::<T>(capacity) {
        return None;
    }
    // SAFETY: not NULL and of a valid length, so by this function's contract valid for writing
    // `capacity` values, and not aliased. `MaybeUninit` allows them to be uninitialised.
    Some(unsafe { slice::from_raw_parts_mut(slots.cast(), capacity) })
}

/// Writes `message` and a terminating zero into the C caller's buffer of `capacity` bytes. A
/// message that does not fit is truncated at a character boundary. Writes nothing if `buffer` is
/// NULL or `capacity` is 0.
///
/// # Safety
/// `buffer` is NULL, or valid for writing `capacity` bytes.
pub(crate) unsafe fn write_c_str(buffer: *mut c_char, capacity: usize, message: &str) {
    if buffer.is_null() || capacity == 0 {
        return;
    }
    let mut end = message.len().min(capacity - 1);
    while !message.is_char_boundary(end) {
        end -= 1;
    }
    // SAFETY: `end` is at most `message.len()` and at most `capacity - 1`, so the bytes and the
    // zero after them lie within the writable buffer. A Rust string and a caller's buffer can't
    // overlap.
    unsafe {
        ptr::copy_nonoverlapping(message.as_ptr(), buffer.cast::<u8>(), end);
        buffer.add(end).write(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(capacity: usize, message: &str) -> Vec<u8> {
        let mut buffer = vec![0x7f_u8; 8];
        assert!(capacity <= buffer.len());
        // SAFETY: `capacity` is at most the buffer's length.
        unsafe { write_c_str(buffer.as_mut_ptr().cast(), capacity, message) };
        buffer
    }

    #[test]
    fn a_panic_becomes_the_answer_for_one() {
        assert_eq!(catch_panic(7, || 1), 1);
        assert_eq!(catch_panic(7, || panic!("expected by this test")), 7);
    }

    #[test]
    fn a_payload_that_panics_when_dropped_does_not_escape() {
        struct Bomb;
        impl Drop for Bomb {
            fn drop(&mut self) {
                panic!("dropped");
            }
        }
        assert_eq!(catch_panic(7, || std::panic::panic_any(Bomb)), 7);
    }

    #[test]
    fn messages_are_cut_at_a_character_and_always_terminated() {
        assert_eq!(written(8, "abc")[..4], *b"abc\0");
        assert_eq!(written(3, "abc"), *b"ab\0\x7f\x7f\x7f\x7f\x7f");
        assert_eq!(written(3, "aé")[..2], *b"a\0", "é does not fit whole");
        assert_eq!(written(1, "abc")[..2], *b"\0\x7f");
        assert_eq!(written(0, "abc")[0], 0x7f);
    }

    #[test]
    fn strings_are_checked_before_they_are_read() {
        // SAFETY: the pointers are NULL, or literals with their own lengths. The huge length is
        // refused before anything is read.
        unsafe {
            std::assert_matches!(borrow_str(ptr::null(), 0), Ok(""));
            std::assert_matches!(borrow_str(ptr::null(), 1), Err(InputError::Null));
            std::assert_matches!(borrow_str(b"a\xff".as_ptr().cast(), 2), Err(InputError::NotUtf8));
            std::assert_matches!(borrow_str(b"ok".as_ptr().cast(), 2), Ok("ok"));
            std::assert_matches!(borrow_str(b"ok".as_ptr().cast(), usize::MAX), Err(InputError::TooLong));
            assert!(borrow_output_slice(ptr::null_mut::<u32>(), 0).is_some_and(|slots| slots.is_empty()));
            assert!(borrow_output_slice(ptr::null_mut::<u32>(), 1).is_none());
            assert!(borrow_output_slice(ptr::dangling_mut::<u32>(), usize::MAX / 4).is_none());
        }
    }
}
