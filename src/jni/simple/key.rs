//! Reads a key or a tenant. Java passes either null and an integer, or an array and its length.
//!
//! The bytes are copied, because a critical section holds up the garbage collector, and the engine
//! may wait for memory.

use crate::Key;
use crate::jni::boundary::JavaException;
use jni::EnvUnowned;
use jni::objects::JByteArray;
use jni::sys::{jint, jlong};

/// Longer keys go to the heap.
const STACK_BYTES: usize = 128;

/// Room for the bytes of one key.
pub(super) struct KeyBuffer {
    stack: [u8; STACK_BYTES],
    heap: Vec<u8>,
}

impl KeyBuffer {
    #[inline(always)]
    pub(super) fn new() -> Self {
        Self { stack: [0; STACK_BYTES], heap: Vec::new() }
    }

    #[inline(always)]
    pub(super) fn read(
        &mut self,
        env: &EnvUnowned<'_>,
        array: &JByteArray<'_>,
        number: jlong,
    ) -> Result<Key<'_>, JavaException> {
        if array.is_null() {
            return Ok(Key::Integer(number as u64));
        }
        let length = number as usize;
        let bytes = if length <= STACK_BYTES { &mut self.stack[..length] } else { self.on_heap(length)? };
        let env = env.as_raw();
        // `get_region` would need an `Env`, and ask the JVM for an exception. None can be thrown
        // here, because the length is the array's own.
        // SAFETY: `env` is this thread's, `array` is a live byte array, and the JVM writes at most
        // `length` bytes.
        unsafe {
            ((**env).v1_1.GetByteArrayRegion)(
                env,
                array.as_raw(),
                0,
                length as jint,
                bytes.as_mut_ptr().cast(),
            );
        }
        Ok(Key::Bytes(bytes))
    }

    #[cold]
    fn on_heap(&mut self, length: usize) -> Result<&mut [u8], JavaException> {
        let failed =
            |_| JavaException::OutOfMemory(format!("the system has no memory for a key of {length} bytes"));
        self.heap.try_reserve_exact(length).map_err(failed)?;
        self.heap.resize(length, 0);
        Ok(&mut self.heap)
    }
}
