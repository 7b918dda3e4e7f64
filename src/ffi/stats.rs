//! Reads counters into plain structs of the caller.
//!
//! The structs never grow: the library would write over the end of those in programs that were
//! compiled before. So a new statistic gets a function of its own.
//!
//! scripts/generate writes the comments on their fields, from src/stats.rs.

use super::boundary::write_output;
use super::engine::tollgate_engine;
use super::quota::TOLLGATE_NO_KEY_LIMIT;
use super::status::{attempt, tollgate_status};
use crate::{Engine, PrincipalId, Stats, Totals};

/// The counters of one principal, or in tollgate_totals of all together.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct tollgate_stats {
    /// Calls whose key was used within the window. They were answered Known.
    pub known: u64,
    /// New keys that were charged to the quota. Their calls were answered Admitted.
    pub admitted: u64,
    /// Calls refused because the quota was used up. They were answered Throttled. That includes the
    /// refusals under a key limit.
    pub throttled: u64,
    /// Keys that were recorded again, without a charge. These are known keys that moved to the
    /// newest layer, and keys that tollgate_remember recorded. If callers race to record the same
    /// key again, each is counted.
    pub re_recorded: u64,
    /// New keys that had been forgotten less than a layer period before. If this grows, use a
    /// longer window or more layers.
    pub ghost_hits: u64,
    /// Keys remembered now. Exact up to 64, an estimate above. Under a key limit it is exact at any
    /// size.
    pub live_pids: u64,
    /// Live layers of the filter. A principal with up to 64 keys needs none. Neither does one under
    /// a key limit.
    pub layers: u64,
    /// Bytes held for the principal and its keys.
    pub bytes: u64,
    /// How full the newest layer or the exact set is, from 0 to 1. In totals, the highest of any
    /// principal. Races can bring it a little above 1.
    pub fill: f64,
    /// The share of new keys that would pass as known now, without a charge. In totals, the highest
    /// of any principal. It is measured on the filter's bits.
    pub false_positive_rate: f64,
    /// New keys admitted per hour, over the last window.
    pub rate_per_hour: f64,
    /// New keys that may come at once now. NaN without a quota, and in totals.
    pub tokens: f64,
    /// The quota in force, in new keys per hour. NaN without a quota, and in totals.
    pub quota_per_hour: f64,
}

/// The counters of a whole engine.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct tollgate_totals {
    /// Sums over all principals. The counters include dropped ones.
    pub stats: tollgate_stats,
    /// Principals remembered now. The overflow principal does not count.
    pub principals: u64,
    /// Times that a principal found no room. There was no slot or no memory for the name, so
    /// tollgate_intern returned the overflow principal.
    pub overflow_interns: u64,
    /// Layers that were forgotten early to stay within max_memory_bytes. Their keys count as new
    /// again.
    pub evicted_layers: u64,
    /// Bytes that the whole engine holds now, never more than max_memory_bytes.
    pub memory_bytes: u64,
    /// Calls that were ignored as more than a year ahead, and corrections of the clock that the
    /// engine has followed. If this grows, callers use different clocks or units.
    pub time_jumps: u64,
}

impl From<Stats> for tollgate_stats {
    fn from(stats: Stats) -> Self {
        Self {
            known: stats.known,
            admitted: stats.admitted,
            throttled: stats.throttled,
            re_recorded: stats.re_recorded,
            ghost_hits: stats.ghost_hits,
            live_pids: stats.live_pids,
            layers: stats.layers,
            bytes: stats.bytes,
            fill: stats.fill,
            false_positive_rate: stats.false_positive_rate,
            rate_per_hour: stats.rate_per_hour,
            tokens: stats.tokens,
            quota_per_hour: stats.quota_per_hour,
        }
    }
}

impl From<Totals> for tollgate_totals {
    fn from(totals: Totals) -> Self {
        Self {
            stats: totals.stats.into(),
            principals: totals.principals,
            overflow_interns: totals.overflow_interns,
            evicted_layers: totals.evicted_layers,
            memory_bytes: totals.memory_bytes,
            time_jumps: totals.time_jumps,
        }
    }
}

/// Reads something about a principal or the engine into a caller's `output`. `None` stands for a
/// stale handle.
///
/// # Safety
/// `engine` is NULL or live. `output` is NULL or writable.
unsafe fn read<T>(
    engine: *const tollgate_engine,
    output: *mut T,
    read: impl FnOnce(&Engine) -> Option<T>,
) -> tollgate_status {
    let read = |engine: &tollgate_engine| match read(&engine.0) {
        // SAFETY: this function's own contract.
        Some(value) => tollgate_status::from_written(unsafe { write_output(output, value) }),
        None => tollgate_status::Stale,
    };
    // SAFETY: this function's own contract.
    unsafe { attempt(engine, read) }
}

/// Reads the counters of one principal into `stats`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_stats(
    engine: *const tollgate_engine,
    principal: u32,
    now_ms: u64,
    stats: *mut tollgate_stats,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe {
        read(engine, stats, |engine| engine.stats(PrincipalId::from_raw(principal), now_ms).map(Into::into))
    }
}

/// Reads the counters of the whole engine into `totals`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_totals(
    engine: *const tollgate_engine,
    now_ms: u64,
    totals: *mut tollgate_totals,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read(engine, totals, |engine| Some(engine.totals(now_ms).into())) }
}

/// Reads into `calls` how often a source was ignored, because there was no memory to count it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_ignored_sources(
    engine: *const tollgate_engine,
    calls: *mut u64,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read(engine, calls, |engine| Some(engine.ignored_sources())) }
}

/// Reads into `keys` how often a new key was refused below its key limit, because the memory was
/// full.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_refused_for_memory(
    engine: *const tollgate_engine,
    keys: *mut u64,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read(engine, keys, |engine| Some(engine.refused_for_memory())) }
}

/// Reads into `keys` the key limit in force for one principal, or TOLLGATE_NO_KEY_LIMIT.
/// tollgate_stats.live_pids says how many keys it has.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_key_limit(
    engine: *const tollgate_engine,
    principal: u32,
    keys: *mut u64,
) -> tollgate_status {
    let id = PrincipalId::from_raw(principal);
    let limit = |engine: &Engine| match engine.key_limit(id) {
        None if engine.is_live(id) => Some(TOLLGATE_NO_KEY_LIMIT),
        limit => limit,
    };
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read(engine, keys, limit) }
}

/// Reads into `wait_ms` the milliseconds until tollgate_track would admit a new key. 0 means at
/// once.
///
/// The result assumes that `ahead` other new keys are admitted first, and that no more come.
/// Nothing is charged or counted, and the call does not wait.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_wait_ms(
    engine: *const tollgate_engine,
    principal: u32,
    ahead: u32,
    now_ms: u64,
    wait_ms: *mut u64,
) -> tollgate_status {
    let id = PrincipalId::from_raw(principal);
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read(engine, wait_ms, |engine| engine.wait_ms(id, ahead, now_ms)) }
}

/// Does the same as tollgate_wait_ms for tollgate_track_from, where the `ahead` others come from
/// the same source. If there are any, the result is an estimate.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_wait_ms_from(
    engine: *const tollgate_engine,
    principal: u32,
    source: u64,
    ahead: u32,
    now_ms: u64,
    wait_ms: *mut u64,
) -> tollgate_status {
    let id = PrincipalId::from_raw(principal);
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read(engine, wait_ms, |engine| engine.wait_ms_from(id, source, ahead, now_ms)) }
}
