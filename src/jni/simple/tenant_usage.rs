//! The native methods of `io.tollgate.KeyLimiter` that list tenants and read their usage.
//!
//! Both return bytes, which `TenantUsages.java` reads. So no Java code runs within a native call.

use super::{call_time, key::KeyBuffer, limiter::CLASS};
use crate::jni::boundary::{JavaException, call_with_env, to_jlong};
use crate::jni::closable::open_as;
use crate::{Key, KeyLimiter, TenantUsage};
use jni::objects::{JByteArray, JClass};
use jni::sys::jlong;
use jni::{Env, EnvUnowned};

/// A tenant begins with one of these kinds. Text and bytes go on with a length of 16 bits.
const HASH: u8 = 0;
const INTEGER: u8 = 1;
const TEXT: u8 = 2;
const BYTES: u8 = 3;

fn write_usage(bytes: &mut Vec<u8>, usage: TenantUsage) {
    let quota = usage.quota.map_or([f64::NAN; 2], |quota| [quota.rate_per_hour(), quota.burst()]);
    let counts = [usage.active_keys, usage.key_limit.unwrap_or(u64::MAX), usage.remaining, usage.refusals];
    bytes.extend(counts.map(|number| to_jlong(number).to_be_bytes()).as_flattened());
    bytes.extend(quota.map(f64::to_be_bytes).as_flattened());
    bytes.extend([usage.has_own_key_limit, usage.has_own_quota].map(u8::from));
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

#[unsafe(no_mangle)]
extern "system" fn Java_io_tollgate_KeyLimiter_usage<'frame>(
    mut env: EnvUnowned<'frame>,
    _: JClass<'frame>,
    handle: jlong,
    tenant_bytes: JByteArray<'frame>,
    tenant: jlong,
    now_ms: jlong,
) -> JByteArray<'frame> {
    let mut tenant_buffer = KeyBuffer::new();
    let tenant = tenant_buffer.read(&env, &tenant_bytes, tenant);
    call_with_env(&mut env, |env| {
        // SAFETY: 0 or live; see src/jni/boundary.rs.
        let limiter = unsafe { open_as::<KeyLimiter>(handle, CLASS) }?;
        let usage = limiter.usage_at(tenant?, call_time(now_ms, limiter.clock()));
        let mut bytes = Vec::new();
        write_usage(&mut bytes, usage);
        to_array(env, &bytes)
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
            write_usage(&mut bytes, usage);
        };
        limiter.for_each_tenant_at(call_time(now_ms, limiter.clock()), write);
        to_array(env, &bytes)
    })
}
