//! Copies parts of Java's arrays, without an `Env` and without asking the JVM for an exception.
//! Those two take longer than a small call.
//!
//! A critical section would save the copies, but it holds up the garbage collector, and the engine
//! may wait for memory.
//!
//! # Safety
//! Each function needs an array that is not null, and that has as many elements from `start` on as
//! the slice has. Then the JVM throws nothing.

use jni::EnvUnowned;
use jni::objects::{JBooleanArray, JByteArray, JCharArray, JDoubleArray, JLongArray};
use jni::sys::{jint, jlong};
use std::mem::MaybeUninit;

macro_rules! reader {
    ($name:ident, $array:ty, $element:ty, $function:ident) => {
        /// Fills `to` from the array, and returns it.
        #[inline(always)]
        pub(super) unsafe fn $name<'a>(
            env: &EnvUnowned<'_>,
            array: &$array,
            start: jint,
            to: &'a mut [MaybeUninit<$element>],
        ) -> &'a mut [$element] {
            let env = env.as_raw();
            // SAFETY: `env` is this thread's, and the JVM writes exactly the elements of `to`.
            unsafe {
                ((**env).v1_1.$function)(
                    env,
                    array.as_raw(),
                    start,
                    to.len() as jint,
                    to.as_mut_ptr().cast(),
                );
                to.assume_init_mut()
            }
        }
    };
}

macro_rules! writer {
    ($name:ident, $array:ty, $element:ty, $function:ident) => {
        #[inline(always)]
        pub(super) unsafe fn $name(env: &EnvUnowned<'_>, array: &$array, start: jint, from: &[$element]) {
            let env = env.as_raw();
            // SAFETY: `env` is this thread's, and the JVM reads exactly the elements of `from`.
            unsafe {
                ((**env).v1_1.$function)(env, array.as_raw(), start, from.len() as jint, from.as_ptr())
            };
        }
    };
}

reader!(read_bytes, JByteArray<'_>, u8, GetByteArrayRegion);
reader!(read_chars, JCharArray<'_>, u16, GetCharArrayRegion);
reader!(read_longs, JLongArray<'_>, u64, GetLongArrayRegion);
writer!(write_longs, JLongArray<'_>, jlong, SetLongArrayRegion);
writer!(write_doubles, JDoubleArray<'_>, f64, SetDoubleArrayRegion);
writer!(write_booleans, JBooleanArray<'_>, bool, SetBooleanArrayRegion);
