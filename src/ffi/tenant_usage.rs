//! Lists a limiter's tenants, and reads where each stands against its limits.

use super::boundary::write_output;
use super::key::{tollgate_bytes, tollgate_integer, tollgate_key};
use super::limiter::tollgate_key_limiter;
use super::status::{attempt, tollgate_status};
use crate::{Key, TenantUsage};
use std::ffi::c_void;
use std::ptr;

/// Where a tenant stands against its limits.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct tollgate_tenant_usage {
    /// The keys that are active now.
    pub active_keys: u64,
    /// The key limit in force, or TOLLGATE_NO_KEY_LIMIT.
    pub key_limit: u64,
    /// The rate of the quota in force, or NaN.
    pub per_hour: f64,
    /// The burst of the quota in force, or NaN.
    pub burst: f64,
    /// What tollgate_key_limiter_remaining returns.
    pub remaining: u64,
    /// Calls that the key limit or the quota has refused. The count goes on after a restore, but
    /// begins again once the tenant was reset, or was dropped as idle.
    pub refusals: u64,
    /// Whether the key limit is the tenant's own, and not the default.
    pub has_own_key_limit: bool,
    /// Whether the quota is the tenant's own, and not the default.
    pub has_own_quota: bool,
}

impl From<TenantUsage> for tollgate_tenant_usage {
    fn from(usage: TenantUsage) -> Self {
        Self {
            active_keys: usage.active_keys,
            key_limit: usage.key_limit.unwrap_or(u64::MAX),
            per_hour: usage.quota.map_or(f64::NAN, |quota| quota.rate_per_hour()),
            burst: usage.quota.map_or(f64::NAN, |quota| quota.burst()),
            remaining: usage.remaining,
            refusals: usage.refusals,
            has_own_key_limit: usage.has_own_key_limit,
            has_own_quota: usage.has_own_quota,
        }
    }
}

/// Gets one tenant. Both pointers are valid until it returns, and the tenant's bytes are not
/// terminated. `tenant` is NULL if it has over 1,024 bytes, because the limiter keeps only its
/// hash.
///
/// It may call the limiter, and must return: no exception and no longjmp.
pub type tollgate_tenant_visitor = Option<
    unsafe extern "C" fn(
        context: *mut c_void,
        tenant: *const tollgate_key,
        usage: *const tollgate_tenant_usage,
    ),
>;

/// Reads a tenant's active keys, limits and refusals.
///
/// This charges nothing, holds up no other call, and does not keep the tenant from going idle. An
/// unknown tenant has the limits that it would get, and takes no place.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_read_usage(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    usage: *mut tollgate_tenant_usage,
) -> tollgate_status {
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe {
        attempt(limiter, |limiter| match tenant.read() {
            Some(tenant) => {
                tollgate_status::from_written(write_output(usage, limiter.0.usage(tenant).into()))
            }
            None => tollgate_status::NullPointer,
        })
    }
}

/// Calls `visit` with each tenant and its usage, in no order. Other calls go on, so a tenant that
/// comes or goes may be missing or come twice.
///
/// This call can be slow, because it first does the cleanup of tollgate_key_limiter_tenants.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_for_each_tenant(
    limiter: *const tollgate_key_limiter,
    visit: tollgate_tenant_visitor,
    context: *mut c_void,
) -> tollgate_status {
    let visit_all = |limiter: &tollgate_key_limiter| {
        let Some(visit) = visit else { return tollgate_status::NullPointer };
        limiter.0.for_each_tenant(|tenant, usage| {
            let tenant = tenant.map(|tenant| match tenant {
                Key::Integer(number) => tollgate_integer(number),
                Key::Text(text) => tollgate_bytes(text.as_ptr().cast(), text.len()),
                Key::Bytes(bytes) => tollgate_bytes(bytes.as_ptr().cast(), bytes.len()),
            });
            // SAFETY: the function takes this context, by the caller's promise.
            unsafe { visit(context, tenant.as_ref().map_or(ptr::null(), ptr::from_ref), &usage.into()) };
        });
        tollgate_status::Ok
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(limiter, visit_all) }
}
