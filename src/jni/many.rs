//! The native methods of `io.tollgate.NativeEngine` that decide about many keys in one call.

use super::arrays::{read_longs, write_longs};
use super::boundary::{JavaException, call_lazy_env, to_time_ms};
use super::closable::open;
use super::principal::ask;
use crate::ffi::boundary::catch_panic;
use crate::ffi::packed::KIND_FAULT;
use crate::{Decision, Engine};
use jni::EnvUnowned;
use jni::objects::{JClass, JLongArray, JObject};
use jni::sys::{jint, jlong};
use std::mem::MaybeUninit;
use std::ops::Range;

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

/// Copies `range` of the keys chunk by chunk, lets `track` decide, and writes the packed decisions
/// to the same places of `decisions`. So the two arrays may be the same. Without an engine, and
/// after an internal error, each decision is a Fault.
///
/// # Safety
/// `handle` is as for [`open`], and both arrays have all of `range`.
unsafe fn decide(
    env: &EnvUnowned<'_>,
    handle: jlong,
    keys: &JLongArray<'_>,
    decisions: &JLongArray<'_>,
    range: Range<jint>,
    track: impl Fn(&Engine, &[u64], &mut [Decision]),
) -> Result<(), JavaException> {
    // SAFETY: this function's own contract.
    let engine = (handle != 0).then(|| unsafe { open(handle) }).transpose()?;
    let mut key_buffer = [const { MaybeUninit::uninit() }; CHUNK];
    let mut answer_buffer = [const { MaybeUninit::uninit() }; CHUNK];
    for start in range.clone().step_by(CHUNK) {
        let length = CHUNK.min(range.end.abs_diff(start) as usize);
        // SAFETY: this function's own contract.
        let words = unsafe { read_longs(env, keys, start, &mut key_buffer[..length]) };
        let answers = filled(&mut answer_buffer, length, Decision::Known);
        let track_chunk = |engine| {
            catch_panic(false, || {
                track(engine, words, answers);
                true
            })
        };
        let is_decided = engine.as_deref().is_some_and(track_chunk);
        for (word, answer) in words.iter_mut().zip(answers) {
            *word = if is_decided { answer.pack() } else { KIND_FAULT };
        }
        // SAFETY: this function's own contract.
        unsafe { write_longs(env, decisions, start, bytemuck::cast_slice(words)) };
    }
    Ok(())
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_trackMany<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    principal: JObject<'frame>,
    id: jlong,
    keys: JLongArray<'frame>,
    start: jint,
    end: jint,
    now_ms: jlong,
    decisions: JLongArray<'frame>,
) {
    call_lazy_env(&mut env, |env| {
        let track = |engine: &Engine, keys: &[u64], answers: &mut [Decision]| {
            ask(env, &principal, id, |principal| {
                engine.track_many(principal, keys, to_time_ms(now_ms), answers);
            });
        };
        // SAFETY: the handle is 0 or live, and `Tollgate.ensureWithin` has checked the range.
        unsafe { decide(env, handle, &keys, &decisions, start..end, track) }
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_trackManyFrom<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    principal: JObject<'frame>,
    id: jlong,
    source: jlong,
    keys: JLongArray<'frame>,
    start: jint,
    end: jint,
    now_ms: jlong,
    decisions: JLongArray<'frame>,
) {
    call_lazy_env(&mut env, |env| {
        let track = |engine: &Engine, keys: &[u64], answers: &mut [Decision]| {
            ask(env, &principal, id, |principal| {
                engine.track_many_from(principal, source as u64, keys, to_time_ms(now_ms), answers);
            });
        };
        // SAFETY: the handle is 0 or live, and `Tollgate.ensureWithin` has checked the range.
        unsafe { decide(env, handle, &keys, &decisions, start..end, track) }
    });
}
