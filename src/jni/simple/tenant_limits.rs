//! The native methods of `io.tollgate.KeyLimiter` for the default limits and for single tenants.

use super::call_time;
use crate::KeyLimiter;
use crate::jni::boundary::JavaException;
use crate::jni::closable::Object;
use crate::jni::key::KeyBuffer;
use crate::jni::quota::{key_limit, quota};
use crate::limiter::limits::Change;
use jni::objects::JByteArray;
use jni::sys::{jint, jlong};

native_methods! {
    class KeyLimiter;

    /// `kind` to `burst` are the fields of `TenantChange.java`.
    fn change(
        env, limiter: Object<KeyLimiter>, tenant_bytes: JByteArray, tenant: jlong, kind: jint, keys: jlong,
        per_hour: f64, burst: f64, now_ms: jlong,
    ) {
        let limiter = limiter.open()?;
        let mut tenant_buffer = KeyBuffer::new();
        let tenant = tenant_buffer.key(env, &tenant_bytes, tenant, None)?;
        let change = match kind {
            0 => Change::SetKeyLimit(key_limit(keys)?),
            1 => Change::ClearKeyLimit,
            2 => Change::SetQuota(quota(true, per_hour, burst)?),
            3 => Change::SetQuota(None),
            4 => Change::ClearQuota,
            5 => Change::Reset,
            _ => return Err(JavaException::Internal(format!("unknown change of a tenant: {kind}"))),
        };
        let result = limiter.change_at(tenant, change, call_time(now_ms, limiter.clock()));
        result.map_err(JavaException::illegal_state)
    }

    fn setDefaultKeyLimit(_, limiter: Object<KeyLimiter>, keys: jlong, now_ms: jlong) {
        let limiter = limiter.open()?;
        limiter.set_default_key_limit_at(key_limit(keys)?, call_time(now_ms, limiter.clock()));
        Ok(())
    }

    fn setDefaultQuota(
        _, limiter: Object<KeyLimiter>, has_quota: bool, per_hour: f64, burst: f64, now_ms: jlong,
    ) {
        let limiter = limiter.open()?;
        limiter.set_default_quota_at(quota(has_quota, per_hour, burst)?, call_time(now_ms, limiter.clock()));
        Ok(())
    }
}
