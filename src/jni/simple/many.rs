//! The native methods of `io.tollgate.LayeredBloomFilter` and `io.tollgate.KeyLimiter` that take
//! many keys.
//!
//! `numbers` and `answers` have `count` elements.

use super::{limiter, replaced_time, text};
use crate::filter::many::Operation;
use crate::jni::arrays::{read_chars, read_longs, write_booleans, write_longs};
use crate::jni::boundary::JavaResult;
use crate::jni::closable::Object;
use crate::jni::key::{KeyBuffer, reserve};
use crate::ring::GROUP;
use crate::{Key, KeyLimiter, LayeredBloomFilter};
use jni::EnvUnowned;
use jni::objects::{JBooleanArray, JByteArray, JCharArray, JLongArray};
use jni::sys::{jint, jlong};
use std::mem::MaybeUninit;

/// So many numbers are copied through the stack at a time.
const CHUNK: usize = 512;

/// The values of Java's `ManyKeys`.
///
/// If `bytes` and `chars` are null, `numbers` has the keys. Otherwise it has their lengths, and one
/// of those two has the keys one after the other, in `size` elements.
struct ManyKeys<'frame> {
    bytes: JByteArray<'frame>,
    chars: JCharArray<'frame>,
    size: jint,
    /// The length of the longest key in `chars`.
    longest: jint,
    numbers: JLongArray<'frame>,
    count: jint,
}

impl ManyKeys<'_> {
    /// Passes the keys to `answer`, one chunk at a time. Each key has been turned into the number
    /// that stands for it under `seed`. It allocates first, so an error comes before any key.
    fn in_chunks(&self, env: &EnvUnowned<'_>, seed: u64, mut answer: impl FnMut(&[u64])) -> JavaResult<()> {
        let (mut for_bytes, mut for_chars, mut for_text) = (KeyBuffer::new(), Vec::new(), Vec::new());
        let mut bytes = for_bytes.bytes(env, &self.bytes, self.size.into(), None)?;
        let mut chars: &[u16] = &[];
        if !self.chars.is_null() {
            let room = reserve(&mut for_chars, self.size as usize)?;
            // SAFETY: the array is not null, and `ManyKeys.size` has returned its length.
            chars = unsafe { read_chars(env, &self.chars, 0, room) };
            let longest = self.longest as usize * text::BYTES_PER_CHAR;
            reserve(&mut for_text, longest)?;
            for_text.resize(longest, 0);
        }
        let mut buffer = [const { MaybeUninit::uninit() }; CHUNK];
        for first in (0..self.count).step_by(CHUNK) {
            let room = &mut buffer[..CHUNK.min((self.count - first) as usize)];
            // SAFETY: `count` is the length of `numbers`, from `ManyKeys.count`.
            let chunk = unsafe { read_longs(env, &self.numbers, first, room) };
            if !self.bytes.is_null() {
                for number in chunk.iter_mut() {
                    let key = bytes.split_off(..*number as usize).expect("Java passes all bytes");
                    *number = Key::Bytes(key).number(seed);
                }
            } else if !self.chars.is_null() {
                for number in chunk.iter_mut() {
                    let key = chars.split_off(..*number as usize).expect("Java passes all chars");
                    *number = Key::Bytes(text::bytes_of(key, &mut for_text)).number(seed);
                }
            }
            answer(chunk);
        }
        Ok(())
    }
}

native_methods! {
    class LayeredBloomFilter;

    fn insertOrFindMany(
        env, filter: Object<LayeredBloomFilter>, inserts: bool, bytes: JByteArray, chars: JCharArray,
        size: jint, longest: jint, numbers: JLongArray, count: jint, now_ms: jlong, answers: JBooleanArray,
    ) {
        let operation = if inserts { Operation::Insert } else { Operation::Contains };
        let filter = filter.open()?;
        let mut answered = 0;
        let mut take = |more: &[bool]| {
            // SAFETY: Java has made the array with `count` elements, and each key gets one answer.
            unsafe { write_booleans(env, &answers, answered, more) };
            answered += more.len() as jint;
        };
        ManyKeys { bytes, chars, size, longest, numbers, count }.in_chunks(env, filter.seed, |keys| {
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
        chars: JCharArray, size: jint, longest: jint, numbers: JLongArray, count: jint, now_ms: jlong,
        answers: JLongArray,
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
        let seed = limiter.engine.config().seed();
        ManyKeys { bytes, chars, size, longest, numbers, count }.in_chunks(env, seed, |keys| {
            limiter.insert_each(tenant, keys.iter(), replaced_time(now_ms), &mut take);
        })?;
        Ok(has_refused)
    }
}
