//! A limiter's default limits, those of single tenants, and what is left of them.

use super::boundary::call_or;
use super::key::tollgate_key;
use super::limiter::tollgate_key_limiter;
use super::status::{attempt, tollgate_status};
use crate::limiter::limits::Change;
use crate::{ConfigError, Quota};
use std::ffi::c_char;
use std::ptr;

/// # Safety
/// `limiter` is NULL or live; `tenant` is readable; `error` is NULL or `capacity` writable bytes.
unsafe fn change(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    wanted: impl FnOnce() -> Result<Change, ConfigError>,
    error: *mut c_char,
    capacity: usize,
) -> tollgate_status {
    let change = |limiter: &tollgate_key_limiter| {
        // SAFETY: this function's own contract.
        let Some(tenant) = (unsafe { tenant.read() }) else { return tollgate_status::NullPointer };
        let (status, why) = match wanted() {
            Err(refused) => (tollgate_status::OutOfRange, refused),
            Ok(wanted) => match limiter.0.change(tenant, wanted) {
                Ok(()) => return tollgate_status::Ok,
                Err(full) => (tollgate_status::Full, full),
            },
        };
        // SAFETY: this function's own contract.
        unsafe { status.because(why, error, capacity) }
    };
    // SAFETY: this function's own contract.
    unsafe { attempt(limiter, change) }
}

/// Gives a tenant its own key limit, in place of the default. TOLLGATE_NO_KEY_LIMIT means none.
///
/// It holds from the next call until it is cleared, also after a restore. A lower limit ends no
/// active key. The tenant keeps its place, and does not count towards max_tenants. Returns
/// TOLLGATE_STATUS_FULL if max_tenants tenants have limits of their own already, or if the memory
/// is full.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_set_key_limit(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    keys: u64,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let wanted = || Ok(Change::SetKeyLimit(Some(keys)));
    // SAFETY: passed on from the caller.
    unsafe { change(limiter, tenant, wanted, error, error_capacity) }
}

/// Puts a tenant back under the default key limit.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_clear_key_limit(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
) -> tollgate_status {
    let wanted = || Ok(Change::ClearKeyLimit);
    // SAFETY: passed on from the caller.
    unsafe { change(limiter, tenant, wanted, ptr::null_mut(), 0) }
}

/// Gives a tenant its own quota, with the values of tollgate_key_limiter_config_set_quota.
///
/// An active tenant keeps what it had left, up to the new burst, and refills at the new rate. The
/// quota lasts and fails like the limit of tollgate_key_limiter_set_key_limit.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_set_quota(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    per_hour: f64,
    burst: f64,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let wanted = || Quota::per_hour(per_hour, burst).map(|quota| Change::SetQuota(Some(quota)));
    // SAFETY: passed on from the caller.
    unsafe { change(limiter, tenant, wanted, error, error_capacity) }
}

/// Like tollgate_key_limiter_set_quota, but the tenant has no quota. Its key limit still holds.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_set_unlimited(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let wanted = || Ok(Change::SetQuota(None));
    // SAFETY: passed on from the caller.
    unsafe { change(limiter, tenant, wanted, error, error_capacity) }
}

/// Puts a tenant back under the default quota.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_clear_quota(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
) -> tollgate_status {
    let wanted = || Ok(Change::ClearQuota);
    // SAFETY: passed on from the caller.
    unsafe { change(limiter, tenant, wanted, ptr::null_mut(), 0) }
}

/// Ends all keys of a tenant, fills its quota, and frees its memory. Its own limits stay, and its
/// count of refusals begins again.
///
/// A call that races with this counts wholly after it, or wholly before it. In that case its key
/// ends, and its token comes back.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_reset(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
) -> tollgate_status {
    let wanted = || Ok(Change::Reset);
    // SAFETY: passed on from the caller.
    unsafe { change(limiter, tenant, wanted, ptr::null_mut(), 0) }
}

/// Sets the key limit of all tenants that have none of their own. TOLLGATE_NO_KEY_LIMIT means none.
///
/// This visits every tenant. When it returns, the limit holds for all of them. A lower limit ends
/// no active key. A snapshot holds no defaults, so give the new ones to the next restore.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_set_default_key_limit(
    limiter: *const tollgate_key_limiter,
    keys: u64,
) -> tollgate_status {
    let set = |limiter: &tollgate_key_limiter| {
        limiter.0.set_default_key_limit(Some(keys));
        tollgate_status::Ok
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(limiter, set) }
}

/// Like tollgate_key_limiter_set_default_key_limit, for the quota. It takes and refuses the same
/// values as tollgate_key_limiter_config_set_quota.
///
/// An active tenant keeps what it had left, up to the new burst, and refills at the new rate.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_set_default_quota(
    limiter: *const tollgate_key_limiter,
    per_hour: f64,
    burst: f64,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let set = |limiter: &tollgate_key_limiter| match Quota::per_hour(per_hour, burst) {
        Ok(quota) => {
            limiter.0.set_default_quota(Some(quota));
            tollgate_status::Ok
        }
        // SAFETY: NULL or writable, by the caller's promise.
        Err(refused) => unsafe { tollgate_status::OutOfRange.because(refused, error, error_capacity) },
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(limiter, set) }
}

/// Removes the quota of all tenants that have none of their own. Their key limits still hold.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_clear_default_quota(
    limiter: *const tollgate_key_limiter,
) -> tollgate_status {
    let clear = |limiter: &tollgate_key_limiter| {
        limiter.0.set_default_quota(None);
        tollgate_status::Ok
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(limiter, clear) }
}

/// Returns how many new keys a tenant may bring now, under both its key limit and its quota.
///
/// That is TOLLGATE_NO_KEY_LIMIT if it has neither, and for NULL. This charges and reserves
/// nothing. A limiter that is full can refuse a key although the tenant has some left.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_remaining(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
) -> u64 {
    // SAFETY: NULL, live or readable, by the caller's promise.
    unsafe {
        call_or(limiter, u64::MAX, |limiter| {
            tenant.read().map_or(u64::MAX, |tenant| limiter.0.remaining(tenant))
        })
    }
}
