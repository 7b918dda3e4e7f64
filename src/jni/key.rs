//! Reads a key, a tenant or a name. Java passes either null and an integer, or an array and its
//! length.
//!
//! To ask the JVM for an array takes a third of a lookup. So a frequent call also passes the
//! array's first five *words* as arguments, and a short key needs nothing else.

use super::arrays::read_bytes;
use super::boundary::{JavaException, JavaResult};
use crate::Key;
use jni::EnvUnowned;
use jni::objects::JByteArray;
use jni::sys::jlong;
use std::mem::MaybeUninit;

/// Longer keys go to the heap.
const STACK_BYTES: usize = 512;

/// The first bytes of a key, as `KeyBytes.word` returns them.
pub(super) type Words = [u64; 5];

/// Room for the bytes of one key.
pub(super) struct KeyBuffer {
    stack: [MaybeUninit<u8>; STACK_BYTES],
    heap: Vec<u8>,
}

impl KeyBuffer {
    #[inline(always)]
    pub(super) fn new() -> Self {
        Self { stack: [const { MaybeUninit::uninit() }; STACK_BYTES], heap: Vec::new() }
    }

    /// Returns the integer `number`, or else the `number` bytes of `array`.
    #[inline(always)]
    pub(super) fn key(
        &mut self,
        env: &EnvUnowned<'_>,
        array: &JByteArray<'_>,
        number: jlong,
        words: Option<Words>,
    ) -> JavaResult<Key<'_>> {
        if array.is_null() {
            return Ok(Key::Integer(number as u64));
        }
        self.bytes(env, array, number, words).map(Key::Bytes)
    }

    /// Returns the bytes of an array of `length` bytes. For null, `length` must be 0.
    #[inline(always)]
    pub(super) fn bytes(
        &mut self,
        env: &EnvUnowned<'_>,
        array: &JByteArray<'_>,
        length: jlong,
        words: Option<Words>,
    ) -> JavaResult<&[u8]> {
        let length = length as usize;
        if let Some(words) = words.filter(|_| length <= size_of::<Words>()) {
            let bytes = words.map(u64::to_le_bytes);
            return Ok(&self.stack[..size_of::<Words>()].write_copy_of_slice(bytes.as_flattened())[..length]);
        }
        if array.is_null() {
            return Ok(&[]);
        }
        let room =
            if length <= STACK_BYTES { &mut self.stack[..length] } else { reserve(&mut self.heap, length)? };
        // SAFETY: the array is not null, and Java has passed its length.
        Ok(unsafe { read_bytes(env, array, 0, room) })
    }

    /// Returns the name of a principal, which Java has encoded as UTF-8.
    #[inline(always)]
    pub(super) fn name(
        &mut self,
        env: &EnvUnowned<'_>,
        array: &JByteArray<'_>,
        length: jlong,
        words: Option<Words>,
    ) -> JavaResult<&str> {
        Ok(str::from_utf8(self.bytes(env, array, length, words)?).expect("Java passes UTF-8"))
    }
}

/// Returns room for `length` elements of keys in `heap`, which must be empty.
#[cold]
pub(super) fn reserve<T>(heap: &mut Vec<T>, length: usize) -> JavaResult<&mut [MaybeUninit<T>]> {
    heap.try_reserve_exact(length).map_err(|_| {
        let bytes = length * size_of::<T>();
        JavaException::OutOfMemory(format!("the system has no memory for {bytes} bytes of keys"))
    })?;
    Ok(&mut heap.spare_capacity_mut()[..length])
}
