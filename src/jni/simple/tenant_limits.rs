//! The native methods of `io.tollgate.KeyLimiter` for the default limits and for single tenants.

use super::{call_time, limiter::CLASS};
use crate::jni::boundary::{JavaException, call_lazy_env};
use crate::jni::closable::open_as;
use crate::jni::key::KeyBuffer;
use crate::jni::quota::key_limit;
use crate::limiter::limits::Change;
use crate::{KeyLimiter, Quota};
use jni::EnvUnowned;
use jni::objects::{JByteArray, JClass};
use jni::sys::{jboolean, jdouble, jint, jlong};

/// `kind` to `burst` are the fields of `TenantChange.java`.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_change<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    tenant_bytes: JByteArray<'frame>,
    tenant: jlong,
    kind: jint,
    keys: jlong,
    per_hour: jdouble,
    burst: jdouble,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        let mut tenant_buffer = KeyBuffer::new();
        let tenant = tenant_buffer.key(env, &tenant_bytes, tenant, None)?;
        let change = match kind {
            0 => Change::SetKeyLimit(key_limit(keys)?),
            1 => Change::ClearKeyLimit,
            2 => Change::SetQuota(Some(Quota::per_hour(per_hour, burst)?)),
            3 => Change::SetQuota(None),
            4 => Change::ClearQuota,
            5 => Change::Reset,
            _ => return Err(JavaException::Internal(format!("unknown change of a tenant: {kind}"))),
        };
        let result = limiter.change_at(tenant, change, call_time(now_ms, limiter.clock()));
        result.map_err(|full| JavaException::Full(full.to_string()))
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_setDefaultKeyLimit<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    keys: jlong,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        let keys = key_limit(keys)?;
        limiter.set_default_key_limit_at(keys, call_time(now_ms, limiter.clock()));
        Ok(())
    });
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_setDefaultQuota<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    has_quota: jboolean,
    per_hour: jdouble,
    burst: jdouble,
    now_ms: jlong,
) {
    call_lazy_env(&mut env, |_| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        let quota = if has_quota { Some(Quota::per_hour(per_hour, burst)?) } else { None };
        limiter.set_default_quota_at(quota, call_time(now_ms, limiter.clock()));
        Ok(())
    });
}
