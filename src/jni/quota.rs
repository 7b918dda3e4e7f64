//! The native methods of `io.tollgate.NativeEngine` for quotas and key limits.

use super::boundary::{JavaException, call_lazy_env, to_jlong, to_time_ms};
use super::closable::open;
use super::key::KeyBuffer;
use super::principal::ask;
use crate::{Engine, Quota};
use jni::EnvUnowned;
use jni::objects::{JByteArray, JClass, JObject};
use jni::sys::{jboolean, jdouble, jlong};

/// `Tollgate.NO_KEY_LIMIT`.
const NO_KEY_LIMIT: jlong = jlong::MAX;

pub(super) fn key_limit(keys: jlong) -> Result<Option<u64>, JavaException> {
    match keys {
        NO_KEY_LIMIT => Ok(None),
        0.. => Ok(Some(keys as u64)),
        _ => Err(JavaException::IllegalArgument(format!("key_limit = {keys}: must be 0 or more"))),
    }
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_setQuota<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    name: JByteArray<'frame>,
    length: jlong,
    per_hour: jdouble,
    burst: jdouble,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let quota = Quota::per_hour(per_hour, burst)?;
        let mut buffer = KeyBuffer::new();
        let name = buffer.name(env, &name, length, None)?;
        engine
            .set_quota(name, Some(quota), to_time_ms(now_ms))
            .map_err(|full| JavaException::Full(full.to_string()))
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_setUnlimited<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    name: JByteArray<'frame>,
    length: jlong,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let mut buffer = KeyBuffer::new();
        let name = buffer.name(env, &name, length, None)?;
        engine.set_quota(name, None, to_time_ms(now_ms)).map_err(|full| JavaException::Full(full.to_string()))
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_clearQuota<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    name: JByteArray<'frame>,
    length: jlong,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let mut buffer = KeyBuffer::new();
        let name = buffer.name(env, &name, length, None)?;
        engine.clear_quota(name, to_time_ms(now_ms));
        Ok(())
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_setDefaultQuota<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    per_hour: jdouble,
    burst: jdouble,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        engine.set_default_quota(Some(Quota::per_hour(per_hour, burst)?), to_time_ms(now_ms));
        Ok(())
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_clearDefaultQuota<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        engine.set_default_quota(None, to_time_ms(now_ms));
        Ok(())
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_setKeyLimit<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    name: JByteArray<'frame>,
    length: jlong,
    keys: jlong,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let limit = key_limit(keys)?;
        let mut buffer = KeyBuffer::new();
        let name = buffer.name(env, &name, length, None)?;
        engine
            .set_key_limit(name, limit, to_time_ms(now_ms))
            .map_err(|full| JavaException::Full(full.to_string()))
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_clearKeyLimit<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    name: JByteArray<'frame>,
    length: jlong,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        let mut buffer = KeyBuffer::new();
        let name = buffer.name(env, &name, length, None)?;
        engine.clear_key_limit(name, to_time_ms(now_ms));
        Ok(())
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_setDefaultKeyLimit<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    keys: jlong,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        engine.set_default_key_limit(key_limit(keys)?, to_time_ms(now_ms));
        Ok(())
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_keyLimit<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    principal: JObject<'_>,
    id: jlong,
) -> jlong {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        Ok(ask(env, &principal, id, |principal| engine.key_limit(principal)).map_or(NO_KEY_LIMIT, to_jlong))
    })
}

/// Returns whether the principal has its own quota, or with `is_quota` false its own key limit.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_NativeEngine_hasOwnLimit<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    principal: JObject<'frame>,
    id: jlong,
    is_quota: jboolean,
) -> jboolean {
    let has_own = if is_quota { Engine::has_own_quota } else { Engine::has_own_key_limit };
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let engine = unsafe { open(handle) }?;
        Ok(ask(env, &principal, id, |principal| has_own(&engine, principal)))
    })
}
