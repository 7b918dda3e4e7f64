//! Reads counters into plain structs of the caller.
//!
//! The structs never grow: the library would write over the end of those in programs that were
//! compiled before. So a new statistic gets a function of its own.
//!
//! scripts/generate writes the comments on their fields, from src/stats.rs.

use super::boundary::{borrow, write_output};
use super::engine::{tollgate_engine, tollgate_principal};
use super::quota::TOLLGATE_NO_KEY_LIMIT;
use super::status::{attempt_at, tollgate_status};
use crate::{Engine, Principal, Stats, Totals};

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
    /// Keys that were charged again, because they came back just after the window had ended. They
    /// had been forgotten less than a layer period before. If this grows, use a longer window or
    /// more layers.
    pub ghost_hits: u64,
    /// Keys remembered now. Exact up to 64, an estimate above. Under a key limit it is exact at any
    /// size.
    pub live_pids: u64,
    /// Live layers of the filter. A principal with up to 64 keys needs none. Neither does one under
    /// a key limit.
    pub layers: u64,
    /// Bytes held for the principal and its keys.
    pub bytes: u64,
    /// How full the newest layer or the table is, from 0 to 1. In totals, the highest of any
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
    /// Principals remembered now.
    pub principals: u64,
    /// Times that a principal found no room. There was no slot or no memory for the name, so its
    /// key was refused.
    pub overflow_interns: u64,
    /// Layers that were forgotten early to stay within max_memory_bytes. Their keys count as new
    /// again.
    pub evicted_layers: u64,
    /// Bytes that the whole engine holds now, never more than max_memory_bytes.
    pub memory_bytes: u64,
    /// Jumps of the clock: times over a window ahead, unusable times, and steps back that the
    /// engine has followed. If this grows in a busy engine, callers use different clocks or units.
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

/// Reads something about the engine at a host's time into a caller's `output`.
///
/// # Safety
/// `engine` is NULL or live. `output` is NULL or writable.
unsafe fn read<T>(
    engine: *const tollgate_engine,
    now_ms: u64,
    output: *mut T,
    read: impl FnOnce(&Engine) -> T,
) -> tollgate_status {
    // SAFETY: this function's own contract.
    unsafe {
        attempt_at(engine, now_ms, |engine| {
            tollgate_status::from_written(write_output(output, read(&engine.0)))
        })
    }
}

/// Reads something about a principal, like [`read`].
///
/// # Safety
/// As for [`read`], and `principal` is NULL or live.
unsafe fn read_of<T>(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    now_ms: u64,
    output: *mut T,
    read: impl FnOnce(&Engine, &Principal) -> T,
) -> tollgate_status {
    // SAFETY: this function's own contract.
    unsafe {
        attempt_at(engine, now_ms, |engine| {
            let write = |principal: &tollgate_principal| write_output(output, read(&engine.0, &principal.0));
            tollgate_status::from_written(borrow(principal).is_some_and(write))
        })
    }
}

/// Reads the counters of one principal into `stats`. They start anew once the engine has dropped
/// the idle principal, and until its next key it takes 0 bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_stats(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    now_ms: u64,
    stats: *mut tollgate_stats,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe {
        read_of(engine, principal, now_ms, stats, |engine, principal| engine.stats(principal, now_ms).into())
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
    unsafe { read(engine, now_ms, totals, |engine| engine.totals(now_ms).into()) }
}

/// Reads into `calls` how often a source was ignored, because there was no memory to count it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_ignored_sources(
    engine: *const tollgate_engine,
    calls: *mut u64,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read(engine, 0, calls, Engine::ignored_sources) }
}

/// Reads into `keys` how often a new key was refused below its key limit, because the memory was
/// full.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_refused_for_memory(
    engine: *const tollgate_engine,
    keys: *mut u64,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read(engine, 0, keys, Engine::refused_for_memory) }
}

/// Reads into `keys` the key limit in force for one principal, or TOLLGATE_NO_KEY_LIMIT.
/// tollgate_stats.live_pids says how many keys it has.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_read_key_limit(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    keys: *mut u64,
) -> tollgate_status {
    let limit =
        |engine: &Engine, principal: &Principal| engine.key_limit(principal).unwrap_or(TOLLGATE_NO_KEY_LIMIT);
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe { read_of(engine, principal, 0, keys, limit) }
}

/// Reads into `wait_ms` the milliseconds until tollgate_track would admit a new key. 0 means at
/// once.
///
/// The result assumes that `ahead` other new keys are admitted first, and that no more come.
/// Nothing is charged or counted, and the call does not wait.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_wait_ms(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    ahead: u32,
    now_ms: u64,
    wait_ms: *mut u64,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe {
        read_of(engine, principal, now_ms, wait_ms, |engine, principal| {
            engine.wait_ms(principal, ahead, now_ms)
        })
    }
}

/// Does the same as tollgate_wait_ms for tollgate_track_from, where the `ahead` others come from
/// the same source. If there are any, the result is an estimate.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_wait_ms_from(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    source: u64,
    ahead: u32,
    now_ms: u64,
    wait_ms: *mut u64,
) -> tollgate_status {
    // SAFETY: NULL, live or writable, by the caller's promise.
    unsafe {
        read_of(engine, principal, now_ms, wait_ms, |engine, principal| {
            engine.wait_ms_from(principal, source, ahead, now_ms)
        })
    }
}
