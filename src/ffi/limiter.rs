//! A limiter with one call.

use super::boundary::{call_or, catch_panic, drop_raw};
use super::key::tollgate_key;
use super::limiter_config::tollgate_key_limiter_config;
use super::status::{attempt, tollgate_status};
use crate::{KeyLimiter, Reason, Refused};
use std::ffi::c_char;

/// Limits each tenant's active keys, its new keys per hour, or both. Any number of threads may use
/// it at once.
///
/// An active key always passes. It stays active for at least the window after it last passed, and
/// at most a third longer. Tenants never share a limit: one that finds no room is refused.
pub struct tollgate_key_limiter(pub(super) KeyLimiter);

/// Why a limiter has allowed or refused a key. Numbers are never reused.
#[repr(u8)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_verdict_reason {
    /// The key is allowed, and is active now.
    Active = 0,
    /// The tenant has spent its quota of new keys.
    Quota = 1,
    /// The tenant has as many active keys as it may have.
    KeyLimit = 2,
    /// The tenant is within its limits, but the memory is full. Raise max_memory_bytes.
    Memory = 3,
    /// The tenant is new, and there is no room for it. Raise max_tenants and max_memory_bytes.
    TooManyTenants = 4,
    /// The limiter is NULL or failed inside, or a key is invalid. The key is allowed. Count these.
    Fault = 255,
}

/// The answer of tollgate_key_limiter_check.
#[repr(C)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct tollgate_verdict {
    /// Whether the key may pass. A refused key was neither charged nor remembered.
    pub allowed: bool,
    /// If both the quota and the key limit refuse, this is the one that lasts longer.
    pub reason: tollgate_verdict_reason,
    /// The time until a refused key would pass, at least 1, and 0 for an allowed key. If there is
    /// no room for the key or its tenant, it is a third of the window. Under a key limit of 0 no
    /// key ever passes, and it is four thirds of the window.
    pub retry_after_ms: u64,
}

/// What tollgate_key_limiter_insert has found. Numbers are never reused.
#[repr(u8)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_outcome {
    /// The key was not active, and is now. Handle it.
    New = 1,
    /// The key was active already. It is a duplicate.
    Repeat = 2,
    /// The key is new, but was neither charged nor remembered. It is no duplicate: retry it later.
    Refused = 3,
}

/// The answer of tollgate_key_limiter_insert.
#[repr(C)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct tollgate_insertion {
    /// With TOLLGATE_VERDICT_REASON_FAULT it is TOLLGATE_OUTCOME_NEW, so that no key is dropped.
    pub outcome: tollgate_outcome,
    /// As in tollgate_verdict.
    pub reason: tollgate_verdict_reason,
    /// As in tollgate_verdict.
    pub retry_after_ms: u64,
}

pub(super) const FAULTY_INSERTION: tollgate_insertion =
    tollgate_insertion { outcome: tollgate_outcome::New, reason: FAULT.reason, retry_after_ms: 0 };

#[inline]
pub(super) fn insertion(answer: Result<bool, Refused>) -> tollgate_insertion {
    let outcome = match answer {
        Ok(true) => tollgate_outcome::New,
        Ok(false) => tollgate_outcome::Repeat,
        Err(_) => tollgate_outcome::Refused,
    };
    let tollgate_verdict { reason, retry_after_ms, .. } = verdict(answer.map(drop));
    tollgate_insertion { outcome, reason, retry_after_ms }
}

const ACTIVE: tollgate_verdict =
    tollgate_verdict { allowed: true, reason: tollgate_verdict_reason::Active, retry_after_ms: 0 };
pub(super) const FAULT: tollgate_verdict =
    tollgate_verdict { reason: tollgate_verdict_reason::Fault, ..ACTIVE };

#[inline]
pub(super) fn verdict(answer: Result<(), Refused>) -> tollgate_verdict {
    let Err(refused) = answer else { return ACTIVE };
    let reason = match refused.reason() {
        Reason::Quota => tollgate_verdict_reason::Quota,
        Reason::KeyLimit => tollgate_verdict_reason::KeyLimit,
        Reason::Memory => tollgate_verdict_reason::Memory,
        Reason::TooManyTenants => tollgate_verdict_reason::TooManyTenants,
    };
    tollgate_verdict { allowed: false, reason, retry_after_ms: refused.retry_after_ms }
}

/// Creates an empty limiter from settings, which may be freed or used again afterwards.
///
/// If a setting is out of range, or there is neither a key limit nor a quota, returns
/// TOLLGATE_STATUS_OUT_OF_RANGE, and the error text says why. Free the limiter with
/// tollgate_key_limiter_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_new(
    config: *const tollgate_key_limiter_config,
    limiter: *mut *mut tollgate_key_limiter,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let make = |config: &tollgate_key_limiter_config| {
        let make = || config.builder().build().map(tollgate_key_limiter);
        // SAFETY: NULL or writable, by the caller's promise.
        unsafe { tollgate_status::from_making(make, limiter, error, error_capacity) }
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(config, make) }
}

/// Frees a limiter. No other call on it may be under way or come later. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_free(limiter: *mut tollgate_key_limiter) {
    // SAFETY: the caller hands over what tollgate_key_limiter_new or _restore gave.
    catch_panic((), || unsafe { drop_raw(limiter) });
}

/// Allows a key if it is active, or if its tenant may have another one. Then it is active. For
/// NULL, the key is allowed with TOLLGATE_VERDICT_REASON_FAULT.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_check(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    key: tollgate_key,
) -> tollgate_verdict {
    // SAFETY: NULL, live or readable, by the caller's promise.
    unsafe {
        call_or(limiter, FAULT, |limiter| match (tenant.read(), key.read()) {
            (Some(tenant), Some(key)) => verdict(limiter.0.check(tenant, key)),
            _ => FAULT,
        })
    }
}

/// Does the same as tollgate_key_limiter_check, but tells three outcomes apart: the key is new, a
/// repeat, or refused. If several threads bring one new key at once, it is new to exactly one.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_insert(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    key: tollgate_key,
) -> tollgate_insertion {
    // SAFETY: NULL, live or readable, by the caller's promise.
    unsafe {
        call_or(limiter, FAULTY_INSERTION, |limiter| match (tenant.read(), key.read()) {
            (Some(tenant), Some(key)) => insertion(limiter.0.insert(tenant, key)),
            _ => FAULTY_INSERTION,
        })
    }
}

/// Returns whether a key is active. This admits, charges and renews nothing. Returns false for
/// NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_is_active(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    key: tollgate_key,
) -> bool {
    // SAFETY: NULL, live or readable, by the caller's promise.
    unsafe {
        call_or(limiter, false, |limiter| match (tenant.read(), key.read()) {
            (Some(tenant), Some(key)) => limiter.0.is_active(tenant, key),
            _ => false,
        })
    }
}

/// Ends a key, such as a session at its logout. Its place under the key limit is free at once. The
/// quota gets nothing back. Returns false if the key was not active, and for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_forget(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    key: tollgate_key,
) -> bool {
    // SAFETY: NULL, live or readable, by the caller's promise.
    unsafe {
        call_or(limiter, false, |limiter| match (tenant.read(), key.read()) {
            (Some(tenant), Some(key)) => limiter.0.forget(tenant, key),
            _ => false,
        })
    }
}

/// Counts the tenants. Returns 0 for NULL.
///
/// This call can be slow, because it first does the cleanup that is due. After 100,000 tenants
/// have expired, that takes about 0.1 s, or 0.9 s if 200 threads have used the library.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_tenants(limiter: *const tollgate_key_limiter) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(limiter, 0, |limiter| limiter.0.tenants()) }
}

/// Returns the bytes that count against max_memory_bytes now, or 0 for NULL.
///
/// This call can be slow, because it first does the cleanup of tollgate_key_limiter_tenants.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_memory_bytes(limiter: *const tollgate_key_limiter) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(limiter, 0, |limiter| limiter.0.memory_bytes()) }
}

/// Returns how many calls were refused because of max_tenants or max_memory_bytes, or 0 for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_refused_for_room(limiter: *const tollgate_key_limiter) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(limiter, 0, |limiter| limiter.0.refused_for_room()) }
}
