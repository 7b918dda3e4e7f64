//! The native methods of `io.tollgate.NativeEngine` that decide about many keys in one call.
//!
//! They copy keys and decisions through the stack. A critical section would save the copies, but it
//! holds up the garbage collector, and the engine may wait for memory.

use super::boundary::{cold, hot, time, Refused};
use super::engine::principal;
use crate::decision::KIND_FAULT;
use crate::{Decision, Engine};
use jni::objects::{JClass, JLongArray};
use jni::sys::{jint, jlong};
use jni::{Env, EnvUnowned};
use std::ops::Range;

/// Keys in one call of the engine.
const CHUNK: usize = 256;

/// Replaces each key in `words` by its packed decision, or by a Fault after an internal error.
///
/// # Safety
/// As for [`behind`](super::boundary::behind), with an engine.
unsafe fn decide(handle: jlong, words: &mut [jlong], track: impl Fn(&Engine, &[u64], &mut [Decision])) {
    let replace = |engine: &Engine| {
        let mut keys = [0; CHUNK];
        let mut answers = [Decision::Known; CHUNK];
        for (key, word) in keys.iter_mut().zip(words.iter()) {
            *key = *word as u64;
        }
        track(engine, &keys[..words.len()], &mut answers[..words.len()]);
        for (word, answer) in words.iter_mut().zip(&answers) {
            *word = answer.pack() as jlong;
        }
        true
    };
    // SAFETY: this function's own contract.
    let is_decided = unsafe { hot(handle, false, replace) };
    if !is_decided {
        words.fill(KIND_FAULT as jlong);
    }
}

/// Copies `range` of the keys chunk by chunk, lets `replace` turn them into decisions, and writes
/// those to the same places of `decisions`. So the two arrays may be the same.
fn in_chunks(
    env: &Env<'_>,
    keys: &JLongArray<'_>,
    decisions: &JLongArray<'_>,
    range: Range<jint>,
    replace: impl Fn(&mut [jlong]),
) -> Result<(), Refused> {
    let end = range.end;
    let mut buffer = [0; CHUNK];
    for start in range.step_by(CHUNK) {
        let length = CHUNK.min(end.abs_diff(start) as usize);
        let words = &mut buffer[..length];
        keys.get_region(env, start, words)?;
        replace(words);
        decisions.set_region(env, start, words)?;
    }
    Ok(())
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_trackMany<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    id: jint,
    keys: JLongArray<'frame>,
    start: jint,
    end: jint,
    now_ms: jlong,
    decisions: JLongArray<'frame>,
) {
    let track = |engine: &Engine, keys: &[u64], answers: &mut [Decision]| {
        engine.track_many(principal(id), keys, time(now_ms), answers);
    };
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    let replace = |words: &mut [jlong]| unsafe { decide(handle, words, track) };
    cold(&mut env, |env| in_chunks(env, &keys, &decisions, start..end, replace));
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_trackManyFrom<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    id: jint,
    source: jlong,
    keys: JLongArray<'frame>,
    start: jint,
    end: jint,
    now_ms: jlong,
    decisions: JLongArray<'frame>,
) {
    let track = |engine: &Engine, keys: &[u64], answers: &mut [Decision]| {
        engine.track_many_from(principal(id), source as u64, keys, time(now_ms), answers);
    };
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    let replace = |words: &mut [jlong]| unsafe { decide(handle, words, track) };
    cold(&mut env, |env| in_chunks(env, &keys, &decisions, start..end, replace));
}
