//! The native methods of `io.tollgate.KeyLimiter`.

use super::{call_time, not_restored, replaced_time, window};
use crate::file;
use crate::jni::boundary::{
    JavaException, Unused, call_lazy_env, call_no_throw, call_with_env, drop_handle, into_handle, to_amount,
    to_clock_kind, to_jlong, with_original_value,
};
use crate::jni::closable::{Closable, open_as};
use crate::jni::key::KeyBuffer;
use crate::jni::quota::key_limit;
use crate::jni::snapshot::{copy_of, to_array};
use crate::{KeyLimiter, Quota, Refused};
use jni::EnvUnowned;
use jni::objects::{JByteArray, JClass, JString};
use jni::sys::{jboolean, jdouble, jint, jlong};
use std::path::Path;
use std::time::Duration;

pub(super) const CLASS: &str = "KeyLimiter";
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

/// Restores from `snapshot` or from `path`. If both are null, the limiter is empty.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_make<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    given: jint,
    keys: jlong,
    per_hour: jdouble,
    burst: jdouble,
    window_seconds: jlong,
    window_nanos: jint,
    max_tenants: jint,
    max_memory_bytes: jlong,
    snapshot: JByteArray<'frame>,
    path: JString<'frame>,
    now_ms: jlong,
    is_event_time: jboolean,
) -> jlong {
    call_with_env(&mut env, |env| {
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
            builder = builder.max_tenants(u32::try_from(max_tenants).unwrap_or(0));
        }
        if is_given(given::MAX_MEMORY_BYTES) {
            builder = builder.max_memory_bytes(to_amount(max_memory_bytes));
        }
        if let Some(now_ms) = replaced_time(now_ms) {
            builder = builder.clock(move || Duration::from_millis(now_ms));
        }

        let numbers = [
            ("window", window_seconds),
            ("max_tenants", max_tenants.into()),
            ("max_memory_bytes", max_memory_bytes),
        ];
        let limiter = if !snapshot.is_null() {
            builder
                .restore(&copy_of(env, &snapshot)?)
                .map_err(|failed| not_restored(failed, None, &numbers))?
        } else if !path.is_null() {
            let path = path.try_to_string(env)?;
            builder.restore_file(&path).map_err(|failed| not_restored(failed, Some(&path), &numbers))?
        } else {
            builder.build().map_err(|error| with_original_value(error, &numbers))?
        };
        Ok(into_handle(Closable::new(limiter)))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_free(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0, or from `make`, and Java calls this once, when no call can be under way.
    unsafe { drop_handle::<Closable<KeyLimiter>>(handle) };
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_close(_: Unused, _: Unused, handle: jlong) {
    // SAFETY: 0 or live; see src/jni/boundary.rs.
    unsafe { call_no_throw(handle, (), Closable::<KeyLimiter>::close) };
}

/// Makes one of the calls of [`operation`] about a key. An insert returns the result of [`pack`].
/// The others return 1 for `true`.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_one<'frame>(
    mut env: EnvUnowned<'frame>,
    _: Unused,
    handle: jlong,
    operation: jint,
    tenant_bytes: JByteArray<'frame>,
    tenant: jlong,
    t0: jlong,
    t1: jlong,
    t2: jlong,
    t3: jlong,
    t4: jlong,
    key_bytes: JByteArray<'frame>,
    key: jlong,
    k0: jlong,
    k1: jlong,
    k2: jlong,
    k3: jlong,
    k4: jlong,
    now_ms: jlong,
) -> jlong {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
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
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_snapshot<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> JByteArray<'frame> {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        let snapshot = limiter.snapshot_at(call_time(now_ms, limiter.clock()));
        to_array(env, snapshot, "save")
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_save<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    path: JString<'frame>,
    now_ms: jlong,
) {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        let path = path.try_to_string(env)?;
        let saved = file::save(Path::new(&path), || limiter.snapshot_at(call_time(now_ms, limiter.clock())));
        saved.map_err(|failed| JavaException::Io(format!("{path}: {failed}")))
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_tenants<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        Ok(to_jlong(limiter.tenants_at(call_time(now_ms, limiter.clock()))))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_tenantsLeftOut<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        Ok(to_jlong(limiter.restored().principals_left_out))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_keysLeftOut<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        Ok(to_jlong(limiter.restored().keys_left_out))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_memoryBytes<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        Ok(to_jlong(limiter.memory_bytes_at(call_time(now_ms, limiter.clock()))))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_refusedForRoom<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
) -> jlong {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        Ok(to_jlong(limiter.refused_for_room()))
    })
}
