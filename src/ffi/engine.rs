//! The engine, and the calls that decide.

use super::boundary::{borrow, borrow_slice, borrow_str, call_or, catch_panic, drop_raw, write_output};
use super::config::tollgate_config;
use super::packed::KIND_FAULT;
use super::status::{attempt, tollgate_status};
use crate::{Engine, PrincipalId, Refusal};
use std::os::raw::{c_char, c_void};

/// The handle of the overflow principal, which all names beyond max_principals share. It is never
/// stale. Do not keep it: there may be room when the name is interned again.
pub const TOLLGATE_PRINCIPAL_OVERFLOW: u32 = 0xffff_ffff;

/// An engine. Any number of threads may use it at once.
pub struct tollgate_engine(pub(super) Engine);

/// What was decided: the low byte of a packed decision. tollgate_decision_kind reads it. Numbers
/// are never reused.
#[repr(u8)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_kind {
    /// The ID was seen within the window. Let it pass.
    Known = 0,
    /// The ID is new. The quota was charged, and the ID is remembered from now on. Let it pass.
    Admitted = 1,
    /// The ID is new, and the quota is spent or the key limit is reached. Nothing was charged or
    /// remembered. Refuse it.
    Throttled = 2,
    /// The handle is stale, because its principal was idle for a window and was dropped. Intern the
    /// name again and repeat the call.
    Stale = 3,
    /// The ID is new, and nothing was changed. Only tollgate_touch answers this.
    New = 4,
    /// The engine is NULL or failed inside. Let the ID pass, and count the fault.
    Fault = 255,
}

/// Why a new key is refused. tollgate_refusal returns it. Numbers are never reused.
#[repr(u8)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_reason {
    /// The key would pass by now, the handle is stale, or the engine is NULL.
    None = 0,
    /// The quota is spent, or the source must leave the rest to others.
    Quota = 1,
    /// The key limit is reached, or the source must leave the rest to others.
    KeyLimit = 2,
    /// The key limit has room, but the engine's memory is full. Raise max_memory_bytes.
    Memory = 3,
    /// The name found no room, and shares a quota and a key limit with all such names. Raise
    /// max_principals, and max_memory_bytes with it.
    Overflow = 4,
}

const _: () = assert!(TOLLGATE_PRINCIPAL_OVERFLOW == PrincipalId::OVERFLOW.raw());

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

/// Gets the handle of the principal with this name, and creates the principal if there is none.
///
/// Beyond max_principals the handle is TOLLGATE_PRINCIPAL_OVERFLOW, unless the name has a key limit
/// of its own. A name keeps its handle until the principal was idle for a window and was swept.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_intern(
    engine: *const tollgate_engine,
    name: *const c_char,
    name_length: usize,
    now_ms: u64,
    principal: *mut u32,
) -> tollgate_status {
    let intern = |engine: &tollgate_engine| {
        // SAFETY: NULL or readable, by the caller's promise.
        match unsafe { borrow_str(name, name_length) } {
            _ if principal.is_null() => tollgate_status::NullPointer,
            Ok(name) => {
                let id = engine.0.intern(name, now_ms).raw();
                // SAFETY: not NULL, so writable by the caller's promise.
                tollgate_status::from_written(unsafe { write_output(principal, id) })
            }
            Err(problem) => problem.into(),
        }
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(engine, intern) }
}

/// Returns true if the handle still stands for its principal, and false for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_is_live(engine: *const tollgate_engine, principal: u32) -> bool {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(engine, false, |engine| engine.0.is_live(PrincipalId::from_raw(principal))) }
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

/// Makes a call that answers with a packed word.
///
/// # Safety
/// `engine` is NULL or live.
#[inline(always)]
unsafe fn hot(engine: *const tollgate_engine, call: impl FnOnce(&Engine) -> u64) -> u64 {
    // SAFETY: this function's own contract.
    unsafe { call_or(engine, KIND_FAULT, |engine| call(&engine.0)) }
}

/// Decides about one ID. Returns a packed Known, Admitted, Throttled, Stale or Fault.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_track(
    engine: *const tollgate_engine,
    principal: u32,
    pid: u64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { hot(engine, |engine| engine.track(PrincipalId::from_raw(principal), pid, now_ms).pack()) }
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
    principal: u32,
    source: u64,
    pid: u64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe {
        hot(engine, |engine| engine.track_from(PrincipalId::from_raw(principal), source, pid, now_ms).pack())
    }
}

/// Looks for an ID, but does not admit it if it is new. Returns a packed Known, New, Stale or
/// Fault.
///
/// This is for callers that check something else before a new ID is charged. A known ID is
/// recorded again when that is due. A new one changes nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_touch(
    engine: *const tollgate_engine,
    principal: u32,
    pid: u64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { hot(engine, |engine| engine.touch(PrincipalId::from_raw(principal), pid, now_ms).pack()) }
}

/// Records an ID without charging it. Returns a packed Known, Stale or Fault.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_remember(
    engine: *const tollgate_engine,
    principal: u32,
    pid: u64,
    now_ms: u64,
) -> u64 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { hot(engine, |engine| engine.remember(PrincipalId::from_raw(principal), pid, now_ms).pack()) }
}

/// Ends an active key, such as a session at its logout. Its place under the key limit is free at
/// once. The quota gets no token back.
///
/// Returns false if it did nothing: for NULL, a stale handle, a key that is not active, or a key in
/// a Bloom filter. Only a principal that had more than 64 keys without a key limit has one.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_forget(
    engine: *const tollgate_engine,
    principal: u32,
    key: u64,
    now_ms: u64,
) -> bool {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(engine, false, |engine| engine.0.forget(PrincipalId::from_raw(principal), key, now_ms)) }
}

/// Returns why tollgate_track would refuse a key. With a `source` that is not NULL, it answers for
/// tollgate_track_from. Ask after a Throttled, with the same arguments. Changes nothing.
///
/// If both the quota and the key limit refuse, the result is the one with the longer wait.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_refusal(
    engine: *const tollgate_engine,
    principal: u32,
    source: *const u64,
    key: u64,
    now_ms: u64,
) -> tollgate_reason {
    let reason = |engine: &tollgate_engine| {
        // SAFETY: NULL or readable, by the caller's promise.
        let source = unsafe { borrow(source) }.copied();
        match engine.0.refusal(PrincipalId::from_raw(principal), source, key, now_ms) {
            None => tollgate_reason::None,
            Some(Refusal::Quota) => tollgate_reason::Quota,
            Some(Refusal::KeyLimit) => tollgate_reason::KeyLimit,
            Some(Refusal::Memory) => tollgate_reason::Memory,
            Some(Refusal::Overflow) => tollgate_reason::Overflow,
        }
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(engine, tollgate_reason::None, reason) }
}

/// Returns true if the ID is known, and false for NULL or a stale handle. Changes nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_contains(
    engine: *const tollgate_engine,
    principal: u32,
    pid: u64,
    now_ms: u64,
) -> bool {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe {
        call_or(engine, false, |engine| engine.0.contains(PrincipalId::from_raw(principal), pid, now_ms))
    }
}

/// Drops expired layers, and principals that were idle for a window. Call it once per layer period.
/// Returns the number of principals dropped, or 0 for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_sweep(engine: *const tollgate_engine, now_ms: u64) -> u32 {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(engine, 0, |engine| engine.0.sweep(now_ms).principals) }
}
