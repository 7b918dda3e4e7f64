//! The native methods of `io.tollgate.LayeredBloomFilter` and `io.tollgate.KeyLimiter` that take
//! many keys.
//!
//! If `bytes` is null, `numbers` has the keys. Otherwise it has their lengths, and `bytes` has the
//! keys one after the other. `numbers` and `answers` have `count` elements.

use super::{limiter, replaced_time};
use crate::filter::many::Operation;
use crate::jni::arrays::{read_longs, write_booleans, write_longs};
use crate::jni::boundary::JavaResult;
use crate::jni::closable::Object;
use crate::jni::key::KeyBuffer;
use crate::ring::GROUP;
use crate::{Key, KeyLimiter, LayeredBloomFilter};
use jni::EnvUnowned;
use jni::objects::{JBooleanArray, JByteArray, JLongArray};
use jni::sys::{jint, jlong};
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
) -> JavaResult<()> {
    let mut key_buffer = KeyBuffer::new();
    let mut rest = key_buffer.bytes(env, bytes, byte_count.into(), None)?;
    let mut buffer = [const { MaybeUninit::uninit() }; CHUNK];
    for first in (0..count).step_by(CHUNK) {
        let room = &mut buffer[..CHUNK.min((count - first) as usize)];
        // SAFETY: `count` is the length of `numbers`, from `ManyKeys.count`.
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

native_methods! {
    class LayeredBloomFilter;

    fn insertOrFindMany(
        env, filter: Object<LayeredBloomFilter>, inserts: bool, bytes: JByteArray, byte_count: jint,
        numbers: JLongArray, count: jint, now_ms: jlong, answers: JBooleanArray,
    ) {
        let operation = if inserts { Operation::Insert } else { Operation::Contains };
        let filter = filter.open()?;
        let mut answered = 0;
        let mut take = |more: &[bool]| {
            // SAFETY: Java has made the array with `count` elements, and each key gets one answer.
            unsafe { write_booleans(env, &answers, answered, more) };
            answered += more.len() as jint;
        };
        in_chunks(env, (&bytes, byte_count), (&numbers, count), filter.seed, |keys| {
            filter.apply(operation, keys.iter(), replaced_time(now_ms), &mut take);
        })
    }
}

native_methods! {
    class KeyLimiter;

    /// Inserts many keys, and writes their packed answers into `answers`, which must be all 0. That
    /// is the answer for a repeat. Returns whether any key was refused.
    fn many(
        env, limiter: Object<KeyLimiter>, tenant_bytes: JByteArray, tenant: jlong, bytes: JByteArray,
        byte_count: jint, numbers: JLongArray, count: jint, now_ms: jlong, answers: JLongArray,
    ) -> bool {
        let limiter = limiter.open()?;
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
                // SAFETY: Java has made the array with `count` elements, and each key gets one
                // answer.
                unsafe { write_longs(env, &answers, answered, packed) };
            }
            answered += more.len() as jint;
        };
        in_chunks(env, (&bytes, byte_count), (&numbers, count), limiter.engine.config().seed(), |keys| {
            limiter.insert_each(tenant, keys.iter(), replaced_time(now_ms), &mut take);
        })?;
        Ok(has_refused)
    }
}
