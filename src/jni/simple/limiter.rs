//! The native methods of `io.tollgate.KeyLimiter`.

use super::{Start, call_time, create, replaced_time, window};
use crate::jni::boundary::{JavaException, to_clock_kind, to_jlong, to_unsigned};
use crate::jni::closable::{Closable, JavaClass, Object};
use crate::jni::key::KeyBuffer;
use crate::jni::quota::key_limit;
use crate::jni::snapshot::{to_array, to_file};
use crate::{KeyLimiter, Quota, Refused};
use jni::objects::{JByteArray, JString};
use jni::sys::{jint, jlong};
use std::io;
use std::time::Duration;

impl JavaClass for KeyLimiter {
    const NAME: &str = "KeyLimiter";
}

/// `KeyLimiter.Result.REASON_BITS`.
const REASON_BITS: u32 = 8;
/// The answers for a key that passes have no reason. `KeyLimiter.Insertion` has the same numbers.
const REPEAT: jlong = 0;
const NEW: jlong = 1 << REASON_BITS;

/// The bits of `KeyLimiter.Builder` that say which settings were given.
mod given {
    pub const KEY_LIMIT: i32 = 1;
    pub const QUOTA: i32 = 1 << 1;
    pub const WINDOW: i32 = 1 << 2;
    pub const MAX_TENANTS: i32 = 1 << 3;
    pub const MAX_MEMORY_BYTES: i32 = 1 << 4;
}

/// The calls about one key. `KeyLimiter` has the same numbers.
mod operation {
    pub const INSERT: i32 = 0;
    pub const IS_ACTIVE: i32 = 1;
    pub const FORGET: i32 = 2;
}

/// Packs the answer of an insert into a word: `REPEAT` or `NEW` if the key passes. A refusal has
/// its reason's number in the low bits, and the milliseconds to wait above them.
#[inline]
pub(super) fn pack(answer: Result<bool, Refused>) -> jlong {
    match answer {
        Ok(false) => REPEAT,
        Ok(true) => NEW,
        Err(refused) => {
            let wait_ms = refused.retry_after_ms.min(u64::MAX >> REASON_BITS);
            (wait_ms << REASON_BITS | refused.reason() as u64) as jlong
        }
    }
}

native_methods! {
    class KeyLimiter;

    fn make(
        env, given: jint, keys: jlong, per_hour: f64, burst: f64, window_seconds: jlong, window_nanos: jint,
        max_tenants: jint, max_memory_bytes: jlong, snapshot: JByteArray, path: JString, now_ms: jlong,
        is_event_time: bool,
    ) -> jlong {
        let is_given = |bit| given & bit != 0;
        let mut builder = KeyLimiter::builder().clock_kind(to_clock_kind(is_event_time));
        if is_given(given::KEY_LIMIT) {
            builder = builder.key_limit(key_limit(keys)?.unwrap_or(u64::MAX));
        }
        if is_given(given::QUOTA) {
            builder = builder.quota(Quota::per_hour(per_hour, burst)?);
        }
        if is_given(given::WINDOW) {
            builder = builder.window(window(window_seconds, window_nanos));
        }
        if is_given(given::MAX_TENANTS) {
            builder = builder.max_tenants(to_unsigned(max_tenants));
        }
        if is_given(given::MAX_MEMORY_BYTES) {
            builder = builder.max_memory_bytes(to_unsigned(max_memory_bytes));
        }
        if let Some(now_ms) = replaced_time(now_ms) {
            builder = builder.clock(move || Duration::from_millis(now_ms));
        }
        let numbers = [
            ("window", window_seconds),
            ("max_tenants", max_tenants.into()),
            ("max_memory_bytes", max_memory_bytes),
        ];
        create(env, (&snapshot, &path), &numbers, |start| match start {
            Start::Empty => builder.build().map_err(io::Error::other),
            Start::Snapshot(bytes) => builder.restore(bytes),
            Start::File(path) => builder.restore_file(path),
        })
    }

    #[on_error(())]
    fn release(_, limiter: Object<KeyLimiter>) {
        limiter.get().map(Closable::close)
    }

    /// Makes one of the calls of [`operation`] about a key. An insert returns the result of
    /// [`pack`]. The others return 1 for `true`.
    fn one(
        env, limiter: Object<KeyLimiter>, operation: jint,
        tenant_bytes: JByteArray, tenant: jlong, t0: u64, t1: u64, t2: u64, t3: u64, t4: u64,
        key_bytes: JByteArray, key: jlong, k0: u64, k1: u64, k2: u64, k3: u64, k4: u64, now_ms: jlong,
    ) -> jlong {
        let limiter = limiter.open()?;
        let mut tenant_buffer = KeyBuffer::new();
        let tenant = tenant_buffer.key(env, &tenant_bytes, tenant, Some([t0, t1, t2, t3, t4]))?;
        let mut key_buffer = KeyBuffer::new();
        let key = key_buffer.key(env, &key_bytes, key, Some([k0, k1, k2, k3, k4]))?;
        let now_ms = call_time(now_ms, limiter.clock());
        match operation {
            operation::INSERT => Ok(pack(limiter.insert_at(tenant, key, now_ms))),
            operation::IS_ACTIVE => Ok(limiter.is_active_at(tenant, key, now_ms).into()),
            operation::FORGET => Ok(limiter.forget_at(tenant, key, now_ms).into()),
            _ => Err(JavaException::Internal(format!("unknown call about a key: {operation}"))),
        }
    }

    fn snapshot(env, limiter: Object<KeyLimiter>, now_ms: jlong) -> JByteArray<'frame> {
        let limiter = limiter.open()?;
        to_array(env, limiter.snapshot_at(call_time(now_ms, limiter.clock())), "save")
    }

    fn save(env, limiter: Object<KeyLimiter>, path: JString, now_ms: jlong) {
        let limiter = limiter.open()?;
        to_file(env, &path, || limiter.snapshot_at(call_time(now_ms, limiter.clock())))
    }

    fn tenants(_, limiter: Object<KeyLimiter>, now_ms: jlong) -> jlong {
        let limiter = limiter.open()?;
        Ok(to_jlong(limiter.tenants_at(call_time(now_ms, limiter.clock()))))
    }

    fn tenantsLeftOut(_, limiter: Object<KeyLimiter>) -> jlong {
        Ok(to_jlong(limiter.open()?.restored().principals_left_out))
    }

    fn keysLeftOut(_, limiter: Object<KeyLimiter>) -> jlong {
        Ok(to_jlong(limiter.open()?.restored().keys_left_out))
    }

    fn memoryBytes(_, limiter: Object<KeyLimiter>, now_ms: jlong) -> jlong {
        let limiter = limiter.open()?;
        Ok(to_jlong(limiter.memory_bytes_at(call_time(now_ms, limiter.clock()))))
    }

    fn refusedForRoom(_, limiter: Object<KeyLimiter>) -> jlong {
        Ok(to_jlong(limiter.open()?.refused_for_room()))
    }
}
