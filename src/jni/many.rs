//! The native methods of `io.tollgate.NativeEngine` that decide about many keys in one call.
//!
//! They copy keys and decisions through the stack. A critical section would save the copies, but it
//! holds up the garbage collector, and the engine may wait for memory.

use super::boundary::{JavaException, call_with_env, to_time_ms};
use super::closable::open;
use super::principal::{ask, copy_of};
use crate::ffi::boundary::catch_panic;
use crate::ffi::packed::KIND_FAULT;
use crate::{Decision, Engine};
use jni::objects::{JClass, JLongArray, JObject};
use jni::sys::{jint, jlong};
use jni::{Env, EnvUnowned};
use std::ops::Range;

/// Keys in one call of the engine.
const CHUNK: usize = 256;

/// Replaces each key in `words` by its packed decision. Without an engine, and after an internal
/// error, that is a Fault.
fn decide(engine: Option<&Engine>, words: &mut [jlong], track: impl Fn(&Engine, &[u64], &mut [Decision])) {
    let mut replace = |engine: &Engine| {
        let mut keys = [0; CHUNK];
        let mut answers = [Decision::Known; CHUNK];
        for (key, word) in keys.iter_mut().zip(words.iter()) {
            *key = *word as u64;
        }
        track(engine, &keys[..words.len()], &mut answers[..words.len()]);
        for (word, answer) in words.iter_mut().zip(&answers) {
            *word = answer.pack() as jlong;
        }
    };
    let is_decided = engine.is_some_and(|engine| {
        catch_panic(false, || {
            replace(engine);
            true
        })
    });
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
) -> Result<(), JavaException> {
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
    principal: JObject<'frame>,
    id: jlong,
    keys: JLongArray<'frame>,
    start: jint,
    end: jint,
    now_ms: jlong,
    decisions: JLongArray<'frame>,
) {
    let unowned = copy_of(&env);
    let track = |engine: &Engine, keys: &[u64], answers: &mut [Decision]| {
        ask(&unowned, &principal, id, |principal| {
            engine.track_many(principal, keys, to_time_ms(now_ms), answers);
        });
    };
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = (handle != 0).then(|| unsafe { open(handle) }).transpose()?;
        in_chunks(env, &keys, &decisions, start..end, |words| decide(engine.as_deref(), words, track))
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
    let unowned = copy_of(&env);
    let track = |engine: &Engine, keys: &[u64], answers: &mut [Decision]| {
        ask(&unowned, &principal, id, |principal| {
            engine.track_many_from(principal, source as u64, keys, to_time_ms(now_ms), answers);
        });
    };
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = (handle != 0).then(|| unsafe { open(handle) }).transpose()?;
        in_chunks(env, &keys, &decisions, start..end, |words| decide(engine.as_deref(), words, track))
    });
}
