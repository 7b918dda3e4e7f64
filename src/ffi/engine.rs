//! The engine, and the calls that decide.

use super::boundary::{borrow, borrow_slice, call_or, catch_panic, drop_raw};
use super::config::tollgate_config;
use super::packed::{KIND_FAULT, tollgate_kind};
use super::status::{attempt, tollgate_status};
use crate::{Engine, ForgetError, Principal, Refusal};
use std::ffi::{c_char, c_void};

/// The highest time that an engine can use, in milliseconds: 4,459 years. A call that decides
/// refuses its key at a higher time, and a call with a status returns TOLLGATE_STATUS_OUT_OF_RANGE.
pub const TOLLGATE_MAX_TIME_MS: u64 = 0x8000_0000_0000;
const _: () = assert!(TOLLGATE_MAX_TIME_MS == Engine::MAX_TIME_MS);

/// An engine. Any number of threads may use it at once.
pub struct tollgate_engine(pub(super) Engine);

/// An owner of keys and limits, such as a user. Keep it for as long as you like, and share it
/// between threads. If the engine has dropped the idle principal, its next key brings it back. It
/// may outlive its engine. In another engine, such as a restored one, it stands for the same name.
pub struct tollgate_principal(pub(super) Principal);

/// Why a key is refused. tollgate_refusal returns it. Numbers are never reused.
#[repr(u8)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_reason {
    /// The key would pass by now, or a pointer is NULL.
    None = 0,
    /// The quota is spent, or the source must leave the rest to others.
    Quota = 1,
    /// The key limit is reached, or the source must leave the rest to others.
    KeyLimit = 2,
    /// The key limit has room, but the engine's memory is full. Raise max_memory_bytes.
    Memory = 3,
    /// The principal is new, and the engine has no room for another. Raise max_principals, and
    /// max_memory_bytes with it.
    Overflow = 4,
    /// The time is above TOLLGATE_MAX_TIME_MS. It is probably negative, or in another unit.
    Time = 5,
}

/// The header has this function inline. This one is for languages that read no header, such as
/// Python's ctypes.
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_decision_kind(decision: u64) -> u8 {
    catch_panic(tollgate_kind::Fault as u8, || decision as u8)
}

/// Like [`tollgate_decision_kind`].
#[unsafe(no_mangle)]
pub extern "C" fn tollgate_decision_retry_after_ms(decision: u64) -> u32 {
    catch_panic(0, || (decision >> 32) as u32)
}

/// Creates an engine from settings, which may be freed or used again afterwards.
///
/// If a setting is out of range, returns TOLLGATE_STATUS_OUT_OF_RANGE, and the error text names the
/// setting, its value and the range. Free the engine with tollgate_engine_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_engine_new(
    config: *const tollgate_config,
    engine: *mut *mut tollgate_engine,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let make = |config: &tollgate_config| {
        let make = || Ok(tollgate_engine(Engine::new(config.builder().build()?)));
        // SAFETY: NULL or writable, by the caller's promise.
        unsafe { tollgate_status::from_making(make, engine, error, error_capacity) }
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(config, make) }
}

/// Frees an engine. No other call on it may be under way or come later. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_engine_free(engine: *mut tollgate_engine) {
    // SAFETY: the caller hands over what tollgate_engine_new or _restore gave.
    catch_panic((), || unsafe { drop_raw(engine) });
}

/// Turns any bytes, such as a string, into a key or a source. Returns 0 for NULL, except that
/// `bytes` may be NULL if `length` is 0.
///
/// The hash uses the engine's secret seed, so strangers cannot make two keys collide. The same
/// bytes give the same key after a restore, but another key in an engine with another seed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_of(
    engine: *const tollgate_engine,
    bytes: *const c_void,
    length: usize,
) -> u64 {
    let hash = |engine: &tollgate_engine| {
        // SAFETY: NULL or readable, by the caller's promise.
        let bytes = unsafe { borrow_slice(bytes.cast(), length) };
        bytes.map_or(0, |bytes| engine.0.key_of(bytes))
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(engine, 0, hash) }
}

/// Makes a call about a principal. Returns `otherwise` if a pointer is NULL, or after a panic.
///
/// # Safety
/// `engine` and `principal` are NULL or live.
#[inline(always)]
pub(super) unsafe fn ask<T: Copy>(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    otherwise: T,
    call: impl FnOnce(&Engine, &Principal) -> T,
) -> T {
    // SAFETY: this function's own contract.
    unsafe {
        call_or(engine, otherwise, |engine| {
            borrow(principal).map_or(otherwise, |principal| call(&engine.0, &principal.0))
        })
    }
}

/// Decides about one ID. Returns a packed Known, Admitted, Throttled or Fault.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_track(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    pid: u64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe {
        ask(engine, principal, KIND_FAULT, |engine, principal| engine.track(principal, pid, now_ms).pack())
    }
}

/// Decides about one ID that comes from a source within the principal. Returns the same as
/// tollgate_track.
///
/// A source is any number, such as a hash of the caller's address. Sources share the quota. One
/// that brought many new IDs recently has to leave as many for the others. One source alone can
/// have what the quota allows at once, and all sources together twice that. The rate is the same.
/// With a windowed limiter, sources are counted but not held back. Under a key limit, a source that
/// is not alone leaves up to a tenth of the limit to the others. Racing calls of one source may
/// each pass its share by one ID.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_track_from(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    source: u64,
    pid: u64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe {
        ask(engine, principal, KIND_FAULT, |engine, principal| {
            engine.track_from(principal, source, pid, now_ms).pack()
        })
    }
}

/// Looks for an ID, but does not admit it if it is new. Returns a packed Known, New or Fault.
///
/// This is for callers that check something else before a new ID is charged. A known ID is
/// recorded again when that is due. A new one changes nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_touch(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    pid: u64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe {
        ask(engine, principal, KIND_FAULT, |engine, principal| engine.touch(principal, pid, now_ms).pack())
    }
}

/// Records an ID without charging it. Returns a packed Known or Fault, or Throttled for
/// TOLLGATE_REASON_OVERFLOW and TOLLGATE_REASON_TIME.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_remember(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    pid: u64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe {
        ask(engine, principal, KIND_FAULT, |engine, principal| engine.remember(principal, pid, now_ms).pack())
    }
}

/// The answer of tollgate_forget.
#[repr(C)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct tollgate_removal {
    /// TOLLGATE_STATUS_OK if the key is not active now. Otherwise nothing has changed.
    pub status: tollgate_status,
    /// Whether the call has removed the key. It is false if the key was not active.
    pub is_removed: bool,
}

/// Ends an active key, such as a session at its logout. Its place under the key limit is free at
/// once. The quota gets no token back.
///
/// Without a key limit, keys go into Bloom filters, and stay there until they expire. The status is
/// then TOLLGATE_STATUS_NO_KEY_LIMIT, also for such a key after a limit has come.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_forget(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    key: u64,
    now_ms: u64,
) -> tollgate_removal {
    let mut is_removed = false;
    let forget = |engine: &tollgate_engine| {
        // SAFETY: NULL or live, by the caller's promise.
        let Some(principal) = (unsafe { borrow(principal) }) else { return tollgate_status::NullPointer };
        let result = engine.0.forget(&principal.0, key, now_ms);
        is_removed = result == Ok(true);
        match result {
            Ok(_) => tollgate_status::Ok,
            Err(ForgetError::NoKeyLimit | ForgetError::InBloomFilter) => tollgate_status::NoKeyLimit,
            Err(ForgetError::Time) => tollgate_status::OutOfRange,
        }
    };
    // SAFETY: NULL or live, by the caller's promise.
    let status = unsafe { attempt(engine, forget) };
    tollgate_removal { status, is_removed }
}

/// Returns why tollgate_track would refuse a key. With a `source` that is not NULL, it answers for
/// tollgate_track_from. Ask after a Throttled, with the same arguments. Changes nothing.
///
/// If both the quota and the key limit refuse, the result is the one with the longer wait.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_refusal(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    source: *const u64,
    key: u64,
    now_ms: u64,
) -> tollgate_reason {
    let reason = |engine: &Engine, principal: &Principal| {
        // SAFETY: NULL or readable, by the caller's promise.
        let source = unsafe { borrow(source) }.copied();
        match engine.refusal(principal, source, key, now_ms) {
            None => tollgate_reason::None,
            Some(Refusal::Quota) => tollgate_reason::Quota,
            Some(Refusal::KeyLimit) => tollgate_reason::KeyLimit,
            Some(Refusal::Memory) => tollgate_reason::Memory,
            Some(Refusal::Overflow) => tollgate_reason::Overflow,
            Some(Refusal::Time) => tollgate_reason::Time,
        }
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { ask(engine, principal, tollgate_reason::None, reason) }
}

/// Returns true if the ID is known. Returns false for NULL, and at a time above
/// TOLLGATE_MAX_TIME_MS. Changes nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_contains(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    pid: u64,
    now_ms: u64,
) -> bool {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { ask(engine, principal, false, |engine, principal| engine.contains(principal, pid, now_ms)) }
}

/// Drops expired layers, and principals that were idle for a window. Call it once per layer period.
/// Returns the number of principals dropped, or 0 for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_sweep(engine: *const tollgate_engine, now_ms: u64) -> u32 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(engine, 0, |engine| engine.0.sweep(now_ms).principals) }
}
