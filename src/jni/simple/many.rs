//! The native methods of `io.tollgate.LayeredBloomFilter` and `io.tollgate.KeyLimiter` that take
//! many keys.
//!
//! If `bytes` is null, `numbers` has the keys. Otherwise it has their lengths, and `bytes` has the
//! keys one after the other. `numbers` and `answers` have `count` elements.

use super::{bloom_filter, limiter, replaced_time};
use crate::filter::many::Operation;
use crate::jni::arrays::{read_longs, write_booleans, write_longs};
use crate::jni::boundary::{JavaException, Unused, call_lazy_env};
use crate::jni::closable::open_as;
use crate::jni::key::KeyBuffer;
use crate::ring::GROUP;
use crate::{Key, KeyLimiter, LayeredBloomFilter};
use jni::EnvUnowned;
use jni::objects::{JBooleanArray, JByteArray, JLongArray};
use jni::sys::{jboolean, jint, jlong};
use std::mem::MaybeUninit;

/// So many numbers are copied through the stack at a time.
const CHUNK: usize = 512;

/// Passes the keys to `answer`, one chunk at a time. Each key has been turned into the number that
/// stands for it under `seed`.
fn in_chunks(
    env: &EnvUnowned<'_>,
    (bytes, byte_count): (&JByteArray<'_>, jint),
    (numbers, count): (&JLongArray<'_>, jint),
    seed: u64,
    mut answer: impl FnMut(&[u64]),
) -> Result<(), JavaException> {
    let mut key_buffer = KeyBuffer::new();
    let mut rest = key_buffer.bytes(env, bytes, byte_count.into(), None)?;
    let mut buffer = [const { MaybeUninit::uninit() }; CHUNK];
    for first in (0..count).step_by(CHUNK) {
        let room = &mut buffer[..CHUNK.min((count - first) as usize)];
        // SAFETY: Java has passed the array's length.
        let chunk = unsafe { read_longs(env, numbers, first, room) };
        if !bytes.is_null() {
            for number in chunk.iter_mut() {
                let key = rest.split_off(..*number as usize).expect("Java passes all bytes");
                *number = Key::Bytes(key).number(seed);
            }
        }
        answer(chunk);
    }
    Ok(())
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_many<'frame>(
    mut env: EnvUnowned<'frame>,
    _: Unused,
    handle: jlong,
    inserts: jboolean,
    bytes: JByteArray<'frame>,
    byte_count: jint,
    numbers: JLongArray<'frame>,
    count: jint,
    now_ms: jlong,
    answers: JBooleanArray<'frame>,
) {
    let operation = if inserts { Operation::Insert } else { Operation::Contains };
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let filter = unsafe { open_as::<LayeredBloomFilter>(handle, bloom_filter::CLASS) }?;
        let mut answered = 0;
        let mut take = |more: &[bool]| {
            // SAFETY: the array has a place for each key.
            unsafe { write_booleans(env, &answers, answered, more) };
            answered += more.len() as jint;
        };
        in_chunks(env, (&bytes, byte_count), (&numbers, count), filter.seed, |keys| {
            filter.apply(operation, keys.iter(), replaced_time(now_ms), &mut take);
        })
    });
}

/// Inserts many keys, and writes their packed answers into `answers`, which must be all 0. That is
/// the answer for a repeat. Returns whether any key was refused.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_many<'frame>(
    mut env: EnvUnowned<'frame>,
    _: Unused,
    handle: jlong,
    tenant_bytes: JByteArray<'frame>,
    tenant: jlong,
    bytes: JByteArray<'frame>,
    byte_count: jint,
    numbers: JLongArray<'frame>,
    count: jint,
    now_ms: jlong,
    answers: JLongArray<'frame>,
) -> jboolean {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, limiter::CLASS) }?;
        let mut tenant_buffer = KeyBuffer::new();
        let tenant = tenant_buffer.key(env, &tenant_bytes, tenant, None)?;
        let mut answered = 0;
        let mut has_refused = false;
        let mut take = |more: &[Result<bool, _>]| {
            if more.iter().any(|&answer| answer != Ok(false)) {
                has_refused |= more.iter().any(Result::is_err);
                let packed = &mut [0; GROUP][..more.len()];
                for (word, &answer) in packed.iter_mut().zip(more) {
                    *word = limiter::pack(answer);
                }
                // SAFETY: the array has a place for each key.
                unsafe { write_longs(env, &answers, answered, packed) };
            }
            answered += more.len() as jint;
        };
        in_chunks(env, (&bytes, byte_count), (&numbers, count), limiter.engine.config().seed(), |keys| {
            limiter.insert_each(tenant, keys.iter(), replaced_time(now_ms), &mut take);
        })?;
        Ok(has_refused)
    })
}
