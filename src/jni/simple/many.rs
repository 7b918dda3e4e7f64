//! The native method of `io.tollgate.LayeredBloomFilter` that takes many keys.

use super::{bloom_filter::CLASS, replaced_time};
use crate::filter::many::Operation;
use crate::jni::boundary::{JavaException, call_with_env};
use crate::jni::closable::open_as;
use crate::jni::snapshot::copy_of;
use crate::{Key, LayeredBloomFilter};
use jni::EnvUnowned;
use jni::objects::{JBooleanArray, JByteArray, JClass, JLongArray};
use jni::sys::{jboolean, jint, jlong};

/// So many numbers are copied through the stack at a time.
const CHUNK: usize = 256;

/// If `bytes` is null, `numbers` has the keys. Otherwise it has their lengths, and `bytes` has the
/// keys one after the other.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_many<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    inserts: jboolean,
    bytes: JByteArray<'frame>,
    numbers: JLongArray<'frame>,
    now_ms: jlong,
    answers: JBooleanArray<'frame>,
) {
    let operation = if inserts { Operation::Insert } else { Operation::Contains };
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let filter = unsafe { open_as::<LayeredBloomFilter>(handle, CLASS) }?;
        let copy = if bytes.is_null() { None } else { Some(copy_of(env, &bytes).map_err(for_keys)?) };
        let mut rest = copy.as_deref();
        let mut buffer = [0; CHUNK];
        let mut answered = Vec::with_capacity(CHUNK);
        let count = numbers.len(env)?;
        for first in (0..count).step_by(CHUNK) {
            let chunk = &mut buffer[..CHUNK.min(count - first)];
            numbers.get_region(env, first as jint, chunk)?;
            let keys = chunk.iter().map(|&number| next_key(&mut rest, number));
            answered.clear();
            filter.apply(operation, keys, replaced_time(now_ms), |more| answered.extend_from_slice(more));
            answers.set_region(env, first as jint, &answered)?;
        }
        Ok(())
    });
}

#[inline]
fn next_key<'a>(rest: &mut Option<&'a [u8]>, number: jlong) -> Key<'a> {
    match rest {
        Some(rest) => Key::Bytes(rest.split_off(..number as usize).expect("Java passes all bytes")),
        None => Key::Integer(number as u64),
    }
}

/// `copy_of` reports a lack of memory as a restore does.
fn for_keys(exception: JavaException) -> JavaException {
    match exception {
        JavaException::Io(_) => {
            JavaException::OutOfMemory("the system has no memory for a copy of the keys".to_owned())
        }
        other => other,
    }
}
