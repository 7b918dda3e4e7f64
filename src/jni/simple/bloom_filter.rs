//! The native methods of `io.tollgate.LayeredBloomFilter`.

use super::{Start, call_time, create, replaced_time, window};
use crate::LayeredBloomFilter;
use crate::jni::boundary::{to_clock_kind, to_jlong, to_unsigned};
use crate::jni::closable::{Closable, JavaClass, Object};
use crate::jni::key::KeyBuffer;
use crate::jni::snapshot::{to_array, to_file};
use jni::objects::{JByteArray, JString};
use jni::sys::{jint, jlong};
use std::io;
use std::time::Duration;

impl JavaClass for LayeredBloomFilter {
    const NAME: &str = "LayeredBloomFilter";
}

native_methods! {
    class LayeredBloomFilter;

    fn make(
        env, expected_keys: jlong, window_seconds: jlong, window_nanos: jint, false_positive_rate: f64,
        has_max_memory: bool, max_memory_bytes: jlong, snapshot: JByteArray, path: JString, now_ms: jlong,
        is_event_time: bool,
    ) -> jlong {
        let window = window(window_seconds, window_nanos);
        let mut builder = LayeredBloomFilter::builder(to_unsigned(expected_keys), window, false_positive_rate)
            .clock_kind(to_clock_kind(is_event_time));
        if has_max_memory {
            builder = builder.max_memory_bytes(to_unsigned(max_memory_bytes));
        }
        if let Some(now_ms) = replaced_time(now_ms) {
            builder = builder.clock(move || Duration::from_millis(now_ms));
        }
        let numbers = [
            ("expected_keys", expected_keys),
            ("window", window_seconds),
            ("max_memory_bytes", max_memory_bytes),
        ];
        create(env, (&snapshot, &path), &numbers, |start| match start {
            Start::Empty => builder.build().map_err(io::Error::other),
            Start::Snapshot(bytes) => builder.restore(bytes),
            Start::File(path) => builder.restore_file(path),
        })
    }

    #[on_error(())]
    fn release(_, filter: Object<LayeredBloomFilter>) {
        filter.get().map(Closable::close)
    }

    /// Inserts a key, or with `inserts` false looks it up.
    fn one(
        env, filter: Object<LayeredBloomFilter>, inserts: bool,
        key_bytes: JByteArray, key: jlong, k0: u64, k1: u64, k2: u64, k3: u64, k4: u64, now_ms: jlong,
    ) -> bool {
        let filter = filter.open()?;
        let mut key_buffer = KeyBuffer::new();
        let key = key_buffer.key(env, &key_bytes, key, Some([k0, k1, k2, k3, k4]))?;
        let read_clock = || call_time(now_ms, filter.clock());
        Ok(if inserts { filter.insert_at(key, read_clock) } else { filter.contains_at(key, read_clock) })
    }

    fn memoryBytes(_, filter: Object<LayeredBloomFilter>) -> jlong {
        Ok(to_jlong(filter.open()?.memory_bytes()))
    }

    fn lostKeys(_, filter: Object<LayeredBloomFilter>) -> jlong {
        Ok(to_jlong(filter.open()?.lost_keys()))
    }

    fn estimatedKeys(_, filter: Object<LayeredBloomFilter>, now_ms: jlong) -> jlong {
        let filter = filter.open()?;
        Ok(to_jlong(filter.estimated_keys_at(call_time(now_ms, filter.clock()))))
    }

    fn snapshot(env, filter: Object<LayeredBloomFilter>, now_ms: jlong) -> JByteArray<'frame> {
        let filter = filter.open()?;
        to_array(env, filter.snapshot_at(call_time(now_ms, filter.clock())), "save")
    }

    fn save(env, filter: Object<LayeredBloomFilter>, path: JString, now_ms: jlong) {
        let filter = filter.open()?;
        to_file(env, &path, || filter.snapshot_at(call_time(now_ms, filter.clock())))
    }
}
