//! The native methods of `io.tollgate.NativeEngine` for quotas and key limits.

use super::boundary::{JavaException, JavaResult, to_jlong};
use super::closable::Object;
use super::key::KeyBuffer;
use super::principal::ask;
use crate::{Engine, Quota};
use jni::objects::{JByteArray, JObject};
use jni::sys::jlong;

/// `Tollgate.NO_KEY_LIMIT`.
const NO_KEY_LIMIT: jlong = jlong::MAX;

pub(super) fn key_limit(keys: jlong) -> JavaResult<Option<u64>> {
    match keys {
        NO_KEY_LIMIT => Ok(None),
        0.. => Ok(Some(keys as u64)),
        _ => Err(JavaException::IllegalArgument(format!("key_limit = {keys}: must be 0 or more"))),
    }
}

pub(super) fn quota(has_quota: bool, per_hour: f64, burst: f64) -> JavaResult<Option<Quota>> {
    Ok(has_quota.then(|| Quota::per_hour(per_hour, burst)).transpose()?)
}

native_methods! {
    class NativeEngine;

    fn setQuota(
        env, engine: Object<Engine>, name: JByteArray, length: jlong, has_quota: bool, per_hour: f64,
        burst: f64, now_ms: u64,
    ) {
        let quota = quota(has_quota, per_hour, burst)?;
        let result = engine.open()?.set_quota(KeyBuffer::new().name(env, &name, length, None)?, quota, now_ms);
        result.map_err(JavaException::illegal_state)
    }

    fn clearQuota(env, engine: Object<Engine>, name: JByteArray, length: jlong, now_ms: u64) {
        engine.open()?.clear_quota(KeyBuffer::new().name(env, &name, length, None)?, now_ms);
        Ok(())
    }

    fn setDefaultQuota(_, engine: Object<Engine>, has_quota: bool, per_hour: f64, burst: f64, now_ms: u64) {
        engine.open()?.set_default_quota(quota(has_quota, per_hour, burst)?, now_ms);
        Ok(())
    }

    fn setKeyLimit(env, engine: Object<Engine>, name: JByteArray, length: jlong, keys: jlong, now_ms: u64) {
        let keys = key_limit(keys)?;
        let mut buffer = KeyBuffer::new();
        let result = engine.open()?.set_key_limit(buffer.name(env, &name, length, None)?, keys, now_ms);
        result.map_err(JavaException::illegal_state)
    }

    fn clearKeyLimit(env, engine: Object<Engine>, name: JByteArray, length: jlong, now_ms: u64) {
        engine.open()?.clear_key_limit(KeyBuffer::new().name(env, &name, length, None)?, now_ms);
        Ok(())
    }

    fn setDefaultKeyLimit(_, engine: Object<Engine>, keys: jlong, now_ms: u64) {
        engine.open()?.set_default_key_limit(key_limit(keys)?, now_ms);
        Ok(())
    }

    fn keyLimit(env, engine: Object<Engine>, principal: JObject, id: u64) -> jlong {
        let engine = engine.open()?;
        Ok(ask(env, &principal, id, |principal| engine.key_limit(principal))?.map_or(NO_KEY_LIMIT, to_jlong))
    }

    /// Returns whether the principal has its own quota, or with `is_quota` false its own key limit.
    fn hasOwnLimit(env, engine: Object<Engine>, principal: JObject, id: u64, is_quota: bool) -> bool {
        let has_own = if is_quota { Engine::has_own_quota } else { Engine::has_own_key_limit };
        let engine = engine.open()?;
        ask(env, &principal, id, |principal| has_own(&engine, principal))
    }
}
