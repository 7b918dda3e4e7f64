//! The native methods of `io.tollgate.KeyLimiter` that list tenants and read their usage.
//!
//! Both give numbers and bytes to `TenantUsages.java`. So no Java code runs within a native call.

use super::{call_time, limiter::CLASS};
use crate::jni::arrays::write_longs;
use crate::jni::boundary::{JavaException, call_lazy_env, call_with_env, to_jlong};
use crate::jni::closable::open_as;
use crate::jni::key::KeyBuffer;
use crate::{Key, KeyLimiter, TenantUsage};
use jni::objects::{JByteArray, JClass, JLongArray};
use jni::sys::jlong;
use jni::{Env, EnvUnowned};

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

fn to_array<'frame>(env: &mut Env<'frame>, bytes: &[u8]) -> Result<JByteArray<'frame>, JavaException> {
    let failed =
        |_| JavaException::OutOfMemory(format!("the heap has no room for {} bytes of tenants", bytes.len()));
    env.byte_array_from_slice(bytes).map_err(failed)
}

/// Returns what the tenant has remaining. Also writes its whole usage, unless `words` is null.
#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_usage<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    tenant_bytes: JByteArray<'frame>,
    tenant: jlong,
    t0: jlong,
    t1: jlong,
    t2: jlong,
    t3: jlong,
    t4: jlong,
    now_ms: jlong,
    words: JLongArray<'frame>,
) -> jlong {
    call_lazy_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        let mut tenant_buffer = KeyBuffer::new();
        let tenant = tenant_buffer.key(env, &tenant_bytes, tenant, Some([t0, t1, t2, t3, t4]))?;
        let usage = limiter.usage_at(tenant, call_time(now_ms, limiter.clock()));
        if !words.is_null() {
            // SAFETY: the array has `TenantUsages.WORDS` elements.
            unsafe { write_longs(env, &words, 0, &words_of(usage)) };
        }
        Ok(to_jlong(usage.remaining))
    })
}

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_listTenants<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    now_ms: jlong,
) -> JByteArray<'frame> {
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        let mut bytes = Vec::new();
        let write = |tenant: Option<Key<'_>>, usage| {
            write_tenant(&mut bytes, tenant);
            bytes.extend(words_of(usage).map(jlong::to_be_bytes).as_flattened());
        };
        limiter.for_each_tenant_at(call_time(now_ms, limiter.clock()), write);
        to_array(env, &bytes)
    })
}
