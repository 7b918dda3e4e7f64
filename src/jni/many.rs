//! The native method of `io.tollgate.NativeEngine` that decides about many keys in one call.

use super::arrays::{read_longs, write_longs};
use super::boundary::JavaException;
use super::closable::Object;
use super::principal::ask;
use crate::ffi::boundary::catch_panic;
use crate::ffi::packed::KIND_FAULT;
use crate::{Decision, Engine};
use jni::objects::{JLongArray, JObject};
use jni::sys::jint;
use std::mem::MaybeUninit;

/// So many keys are copied through the stack at a time.
const CHUNK: usize = 256;

/// Returns the start of `buffer`, filled with `length` copies of `value`. To fill all of it would
/// take longer than a small batch.
#[inline(always)]
fn filled<T: Copy>(buffer: &mut [MaybeUninit<T>], length: usize, value: T) -> &mut [T] {
    let part = &mut buffer[..length];
    part.fill(MaybeUninit::new(value));
    // SAFETY: each element has just been written.
    unsafe { part.assume_init_mut() }
}

native_methods! {
    class NativeEngine;

    /// Copies the keys from `start` up to `end` chunk by chunk, and writes the packed decisions to
    /// the same places of `decisions`. So the two arrays may be the same. Without an engine, and
    /// after an internal error, each decision is a Fault.
    fn trackMany(
        env, engine: Object<Engine>, principal: JObject, id: u64, has_source: bool, source: u64,
        keys: JLongArray, start: jint, end: jint, now_ms: u64, decisions: JLongArray,
    ) {
        let engine = match engine.open() {
            Err(JavaException::NoObject) => None,
            open => Some(open?),
        };
        let mut key_buffer = [const { MaybeUninit::uninit() }; CHUNK];
        let mut answer_buffer = [const { MaybeUninit::uninit() }; CHUNK];
        for start in (start..end).step_by(CHUNK) {
            let length = CHUNK.min(end.abs_diff(start) as usize);
            // SAFETY: `Tollgate.trackMany` has checked that `keys` has the whole range.
            let words = unsafe { read_longs(env, &keys, start, &mut key_buffer[..length]) };
            let answers = filled(&mut answer_buffer, length, Decision::Known);
            let is_decided = ask(env, &principal, id, |principal| {
                let Some(engine) = &engine else { return false };
                catch_panic(false, || {
                    engine.decide_many(principal, has_source.then_some(source), words, now_ms, answers);
                    true
                })
            })?;
            for (word, answer) in words.iter_mut().zip(answers) {
                *word = if is_decided { answer.pack() } else { KIND_FAULT };
            }
            // SAFETY: `Tollgate.trackMany` has checked that `decisions` has the whole range.
            unsafe { write_longs(env, &decisions, start, bytemuck::cast_slice(words)) };
        }
        Ok(())
    }
}
