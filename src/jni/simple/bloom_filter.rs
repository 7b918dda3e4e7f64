//! The native methods of `io.tollgate.LayeredBloomFilter`.

use super::{call_time, not_restored, replaced_time, window};
use crate::LayeredBloomFilter;
use crate::file;
use crate::jni::boundary::{
    JavaException, Unused, call_lazy_env, call_no_throw, call_with_env, drop_handle, into_handle, to_amount,
    to_clock_kind, to_jlong, with_original_value,
};
use crate::jni::closable::{Closable, open_as};
use crate::jni::key::KeyBuffer;
use crate::jni::snapshot::{copy_of, to_array};
use jni::EnvUnowned;
use jni::objects::{JByteArray, JClass, JString};
use jni::sys::{jboolean, jdouble, jint, jlong};
use std::path::Path;
use std::time::Duration;

pub(super) const CLASS: &str = "LayeredBloomFilter";

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_make<'frame>(
    env: EnvUnowned<'frame>,
    class: JClass<'frame>,
    expected_keys: jlong,
    window_seconds: jlong,
    window_nanos: jint,
    false_positive_rate: jdouble,
    has_max_memory: jboolean,
    max_memory_bytes: jlong,
    now_ms: jlong,
    is_event_time: jboolean,
) -> jlong {
    Java_io_tollgate_LayeredBloomFilter_restore(
        env,
        class,
        expected_keys,
        window_seconds,
        window_nanos,
        false_positive_rate,
        has_max_memory,
        max_memory_bytes,
        JByteArray::default(),
        JString::default(),
        now_ms,
        is_event_time,
    )
}

/// Restores from `snapshot` or from `path`. If both are null, the filter is empty.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_restore<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    expected_keys: jlong,
    window_seconds: jlong,
    window_nanos: jint,
    false_positive_rate: jdouble,
    has_max_memory: jboolean,
    max_memory_bytes: jlong,
    snapshot: JByteArray<'frame>,
    path: JString<'frame>,
    now_ms: jlong,
    is_event_time: jboolean,
) -> jlong {
    call_with_env(&mut env, |env| {
        let window = window(window_seconds, window_nanos);
        let mut builder = LayeredBloomFilter::builder(to_amount(expected_keys), window, false_positive_rate)
            .clock_kind(to_clock_kind(is_event_time));
        if has_max_memory {
            builder = builder.max_memory_bytes(to_amount(max_memory_bytes));
        }
        if let Some(now_ms) = replaced_time(now_ms) {
            builder = builder.clock(move || Duration::from_millis(now_ms));
        }
        let numbers = [
            ("expected_keys", expected_keys),
            ("window", window_seconds),
            ("max_memory_bytes", max_memory_bytes),
        ];
        let filter = if !snapshot.is_null() {
            builder
                .restore(&copy_of(env, &snapshot)?)
                .map_err(|failed| not_restored(failed, None, &numbers))?
        } else if !path.is_null() {
            let path = path.try_to_string(env)?;
            builder.restore_file(&path).map_err(|failed| not_restored(failed, Some(&path), &numbers))?
        } else {
            builder.build().map_err(|error| with_original_value(error, &numbers))?
        };
        Ok(into_handle(Closable::new(filter)))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_free(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0, or from `restore`, and Java calls this once, when no call can be under way.
    unsafe { drop_handle::<Closable<LayeredBloomFilter>>(handle) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_close(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, (), Closable::<LayeredBloomFilter>::close) };
}

/// Inserts a key, or with `inserts` false looks it up.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_one<'frame>(
    mut env: EnvUnowned<'frame>,
    _: Unused,
    handle: jlong,
    inserts: jboolean,
    key_bytes: JByteArray<'frame>,
    key: jlong,
    k0: jlong,
    k1: jlong,
    k2: jlong,
    k3: jlong,
    k4: jlong,
    now_ms: jlong,
) -> jboolean {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let filter = unsafe { open_as::<LayeredBloomFilter>(handle, CLASS) }?;
        let mut key_buffer = KeyBuffer::new();
        let key = key_buffer.key(env, &key_bytes, key, Some([k0, k1, k2, k3, k4]))?;
        let read_clock = || call_time(now_ms, filter.clock());
        Ok(if inserts { filter.insert_at(key, read_clock) } else { filter.contains_at(key, read_clock) })
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_memoryBytes<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let filter = unsafe { open_as::<LayeredBloomFilter>(handle, CLASS) }?;
        Ok(to_jlong(filter.memory_bytes()))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_lostKeys<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let filter = unsafe { open_as::<LayeredBloomFilter>(handle, CLASS) }?;
        Ok(to_jlong(filter.lost_keys()))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_snapshot<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> JByteArray<'frame> {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let filter = unsafe { open_as::<LayeredBloomFilter>(handle, CLASS) }?;
        let snapshot = filter.snapshot_at(call_time(now_ms, filter.clock()));
        to_array(env, snapshot, "save")
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_save<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    path: JString<'frame>,
    now_ms: jlong,
) {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let filter = unsafe { open_as::<LayeredBloomFilter>(handle, CLASS) }?;
        let path = path.try_to_string(env)?;
        let saved = file::save(Path::new(&path), || filter.snapshot_at(call_time(now_ms, filter.clock())));
        saved.map_err(|failed| JavaException::Io(format!("{path}: {failed}")))
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_LayeredBloomFilter_estimatedKeys<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let filter = unsafe { open_as::<LayeredBloomFilter>(handle, CLASS) }?;
        Ok(to_jlong(filter.estimated_keys_at(call_time(now_ms, filter.clock()))))
    })
}
