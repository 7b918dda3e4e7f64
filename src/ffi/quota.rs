//! Changes quotas and key limits while the engine runs. They hold from the next call on.

use super::boundary::borrow_str;
use super::engine::{ask, tollgate_engine, tollgate_principal};
use super::status::{attempt, attempt_at, tollgate_status};
use crate::{ConfigError, Engine, Quota};
use std::ffi::c_char;

/// The key limit that stands for no limit.
pub const TOLLGATE_NO_KEY_LIMIT: u64 = 0xffff_ffff_ffff_ffff;

/// One change of a named principal's quota or key limit.
///
/// # Safety
/// `engine` is NULL or live; `name` is NULL or `name_length` readable bytes.
unsafe fn change(
    engine: *const tollgate_engine,
    name: *const c_char,
    name_length: usize,
    now_ms: u64,
    step: impl FnOnce(&Engine, &str) -> tollgate_status,
) -> tollgate_status {
    // SAFETY: this function's own contract.
    let named = |engine: &tollgate_engine| match unsafe { borrow_str(name, name_length) } {
        Ok(name) => step(&engine.0, name),
        Err(problem) => problem.into(),
    };
    // SAFETY: this function's own contract.
    unsafe { attempt_at(engine, now_ms, named) }
}

/// Returns a quota. Checks the call's time too, so that a wrong one gets an error text.
fn checked_quota(per_hour: f64, burst: f64, now_ms: u64) -> Result<Quota, ConfigError> {
    Engine::check_time(now_ms)?;
    Quota::per_hour(per_hour, burst)
}

/// Sets the quota of one principal. With a quota or a key limit of its own, a principal keeps its
/// place until both are cleared, and does not count towards max_principals.
///
/// `per_hour` is the number of new IDs per hour, above 0. `burst` goes from 0 (evenly spaced) to 1
/// (a window's worth at once). The principal keeps its tokens, but loses those above the new
/// capacity. If there is no room for another quota, returns TOLLGATE_STATUS_FULL.
#[allow(clippy::too_many_arguments, reason = "C has no strings and no results: two of them take four")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_set_quota(
    engine: *const tollgate_engine,
    name: *const c_char,
    name_length: usize,
    per_hour: f64,
    burst: f64,
    now_ms: u64,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let set = |engine: &Engine, name: &str| {
        let (status, why) = match checked_quota(per_hour, burst, now_ms) {
            Err(refused) => (tollgate_status::OutOfRange, refused),
            Ok(quota) => match engine.set_quota(name, Some(quota), now_ms) {
                Ok(()) => return tollgate_status::Ok,
                Err(full) => (tollgate_status::Full, full),
            },
        };
        // SAFETY: NULL or writable, by the caller's promise.
        unsafe { status.because(why, error, error_capacity) }
    };
    // SAFETY: passed on from the caller. The time is 0, because `set` checks the real one.
    unsafe { change(engine, name, name_length, 0, set) }
}

/// Exempts a principal from every quota, including the default one. It is still counted, and its
/// key limit still holds. Its next quota starts with the tokens that the last one left.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_set_unlimited(
    engine: *const tollgate_engine,
    name: *const c_char,
    name_length: usize,
    now_ms: u64,
) -> tollgate_status {
    let set = |engine: &Engine, name: &str| match engine.set_quota(name, None, now_ms) {
        Ok(()) => tollgate_status::Ok,
        Err(_) => tollgate_status::Full,
    };
    // SAFETY: passed on from the caller.
    unsafe { change(engine, name, name_length, now_ms, set) }
}

/// Removes the quota of one principal, which puts it back under the default quota.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_clear_quota(
    engine: *const tollgate_engine,
    name: *const c_char,
    name_length: usize,
    now_ms: u64,
) -> tollgate_status {
    let clear = |engine: &Engine, name: &str| {
        engine.clear_quota(name, now_ms);
        tollgate_status::Ok
    };
    // SAFETY: passed on from the caller.
    unsafe { change(engine, name, name_length, now_ms, clear) }
}

/// Sets the quota of all principals that have none of their own. The arguments are those of
/// tollgate_set_quota.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_set_default_quota(
    engine: *const tollgate_engine,
    per_hour: f64,
    burst: f64,
    now_ms: u64,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let set = |engine: &tollgate_engine| match checked_quota(per_hour, burst, now_ms) {
        Ok(quota) => {
            engine.0.set_default_quota(Some(quota), now_ms);
            tollgate_status::Ok
        }
        // SAFETY: NULL or writable, by the caller's promise.
        Err(refused) => unsafe { tollgate_status::OutOfRange.because(refused, error, error_capacity) },
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(engine, set) }
}

/// Removes the default quota, so that principals without a quota of their own have no limit.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_clear_default_quota(
    engine: *const tollgate_engine,
    now_ms: u64,
) -> tollgate_status {
    let clear = |engine: &tollgate_engine| {
        engine.0.set_default_quota(None, now_ms);
        tollgate_status::Ok
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt_at(engine, now_ms, clear) }
}

/// Sets how many keys one principal may have at a time. A key counts until it is forgotten.
///
/// At the limit, known keys pass and new ones are throttled. A lower limit drops no key. 0 refuses
/// every new key, and TOLLGATE_NO_KEY_LIMIT exempts the principal from the default limit. A quota
/// holds as well. If there is no room for another setting, returns TOLLGATE_STATUS_FULL.
///
/// If the memory is full, new keys are refused below the limit, and tollgate_refusal says so.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_set_key_limit(
    engine: *const tollgate_engine,
    name: *const c_char,
    name_length: usize,
    keys: u64,
    now_ms: u64,
) -> tollgate_status {
    let set = |engine: &Engine, name: &str| match engine.set_key_limit(name, Some(keys), now_ms) {
        Ok(()) => tollgate_status::Ok,
        Err(_) => tollgate_status::Full,
    };
    // SAFETY: passed on from the caller.
    unsafe { change(engine, name, name_length, now_ms, set) }
}

/// Removes the key limit of one principal, which puts it back under the default limit.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_clear_key_limit(
    engine: *const tollgate_engine,
    name: *const c_char,
    name_length: usize,
    now_ms: u64,
) -> tollgate_status {
    let clear = |engine: &Engine, name: &str| {
        engine.clear_key_limit(name, now_ms);
        tollgate_status::Ok
    };
    // SAFETY: passed on from the caller.
    unsafe { change(engine, name, name_length, now_ms, clear) }
}

/// Sets the key limit of all principals that have none of their own. TOLLGATE_NO_KEY_LIMIT removes
/// it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_set_default_key_limit(
    engine: *const tollgate_engine,
    keys: u64,
    now_ms: u64,
) -> tollgate_status {
    let set = |engine: &tollgate_engine| {
        engine.0.set_default_key_limit(Some(keys), now_ms);
        tollgate_status::Ok
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt_at(engine, now_ms, set) }
}

/// Returns true if the principal has a quota of its own, or is exempt. Returns false for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_has_own_quota(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
) -> bool {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { ask(engine, principal, false, Engine::has_own_quota) }
}

/// Returns true if the principal has a key limit of its own, or is exempt. Returns false for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_has_own_key_limit(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
) -> bool {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { ask(engine, principal, false, Engine::has_own_key_limit) }
}
