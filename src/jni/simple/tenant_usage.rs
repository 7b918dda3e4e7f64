//! The native methods of `io.tollgate.KeyLimiter` that list tenants and read their usage.
//!
//! Both give numbers and bytes to `TenantUsages.java`. So no Java code runs within a native call.

use super::call_time;
use crate::jni::arrays::write_longs;
use crate::jni::boundary::{JavaException, to_jlong, with_env};
use crate::jni::closable::Object;
use crate::jni::key::KeyBuffer;
use crate::{Key, KeyLimiter, TenantUsage};
use jni::objects::{JByteArray, JLongArray};
use jni::sys::jlong;

/// A tenant begins with one of these kinds. Text and bytes go on with a length of 16 bits.
const HASH: u8 = 0;
const INTEGER: u8 = 1;
const TEXT: u8 = 2;
const BYTES: u8 = 3;

/// Returns the components of `KeyLimiter.Usage` in their order. The last word has both flags.
fn words_of(usage: TenantUsage) -> [jlong; 7] {
    let quota = usage.quota.map_or([f64::NAN; 2], |quota| [quota.rate_per_hour(), quota.burst()]);
    [
        to_jlong(usage.active_keys),
        usage.key_limit.map_or(jlong::MAX, to_jlong),
        to_jlong(usage.remaining),
        to_jlong(usage.refusals),
        quota[0].to_bits() as jlong,
        quota[1].to_bits() as jlong,
        jlong::from(usage.has_own_key_limit) | jlong::from(usage.has_own_quota) << 1,
    ]
}

fn write_tenant(bytes: &mut Vec<u8>, tenant: Option<Key<'_>>) {
    let (kind, name) = match tenant {
        None => return bytes.push(HASH),
        Some(Key::Integer(number)) => {
            bytes.push(INTEGER);
            return bytes.extend(number.to_be_bytes());
        }
        Some(Key::Text(text)) => (TEXT, text.as_bytes()),
        Some(Key::Bytes(name)) => (BYTES, name),
    };
    // Only a forged or an engine's snapshot can bring a longer name.
    let Ok(length) = u16::try_from(name.len()) else { return bytes.push(HASH) };
    bytes.push(kind);
    bytes.extend(length.to_be_bytes());
    bytes.extend(name);
}

native_methods! {
    class KeyLimiter;

    /// Returns what the tenant has remaining. Also writes its whole usage, unless `words` is null.
    fn usage(
        env, limiter: Object<KeyLimiter>, tenant_bytes: JByteArray, tenant: jlong, t0: u64, t1: u64, t2: u64,
        t3: u64, t4: u64, now_ms: jlong, words: JLongArray,
    ) -> jlong {
        let limiter = limiter.open()?;
        let mut tenant_buffer = KeyBuffer::new();
        let tenant = tenant_buffer.key(env, &tenant_bytes, tenant, Some([t0, t1, t2, t3, t4]))?;
        let usage = limiter.usage_at(tenant, call_time(now_ms, limiter.clock()));
        if !words.is_null() {
            // SAFETY: `KeyLimiter.usage` has made the array, with `TenantUsages.WORDS` elements.
            unsafe { write_longs(env, &words, 0, &words_of(usage)) };
        }
        Ok(to_jlong(usage.remaining))
    }

    fn listTenants(env, limiter: Object<KeyLimiter>, now_ms: jlong) -> JByteArray<'frame> {
        let limiter = limiter.open()?;
        let mut bytes = Vec::new();
        limiter.for_each_tenant_at(call_time(now_ms, limiter.clock()), |tenant, usage| {
            write_tenant(&mut bytes, tenant);
            bytes.extend(words_of(usage).map(jlong::to_be_bytes).as_flattened());
        });
        let no_room = format!("the heap has no room for {} bytes of tenants", bytes.len());
        with_env(env, |env| env.byte_array_from_slice(&bytes).map_err(|_| JavaException::OutOfMemory(no_room)))
    }
}
