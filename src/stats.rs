//! What an operator can read about one principal, and about all of them.

// scripts/generate copies the comments on the fields of Stats and Totals to C, C++ and Java.
// Kafka's operators get only the first paragraph, with "user" for principal and "producer ID" for
// key.

/// The counters and gauges of one principal, or in [`Totals`] of all together.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Stats {
    /// Calls whose key was used within the window.
    ///
    /// They were answered Known.
    pub known: u64,
    /// New keys that were charged to the quota.
    ///
    /// Their calls were answered Admitted.
    pub admitted: u64,
    /// Calls refused because the quota was used up.
    ///
    /// They were answered Throttled. That includes the refusals under a key limit.
    pub throttled: u64,
    /// Keys that were recorded again, without a charge.
    ///
    /// These are known keys that moved to the newest layer, and keys that `remember` recorded. If
    /// callers race to record the same key again, each is counted.
    pub re_recorded: u64,
    /// Keys that were charged again, because they came back just after the window had ended.
    ///
    /// They had been forgotten less than a layer period before. If this grows, use a longer window
    /// or more layers.
    pub ghost_hits: u64,
    /// Keys remembered now. Exact up to 64, an estimate above.
    ///
    /// Under a key limit it is exact at any size.
    pub live_pids: u64,
    /// Live layers of the filter. A principal with up to 64 keys needs none.
    ///
    /// Neither does one under a key limit.
    pub layers: u64,
    /// Bytes held for the principal and its keys.
    pub bytes: u64,
    /// How full the newest layer or the table is, from 0 to 1. In totals, the highest of any
    /// principal.
    ///
    /// Races can bring it a little above 1.
    pub fill: f64,
    /// The share of new keys that would pass as known now, without a charge. In totals, the highest
    /// of any principal.
    ///
    /// It is measured on the filter's bits.
    pub false_positive_rate: f64,
    /// New keys admitted per hour, over the last window.
    pub rate_per_hour: f64,
    /// New keys that may come at once now. NaN without a quota, and in totals.
    pub tokens: f64,
    /// The quota in force, in new keys per hour. NaN without a quota, and in totals.
    pub quota_per_hour: f64,
}

/// The counters and gauges of a whole engine.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Totals {
    /// Sums over all principals. The counters include dropped ones.
    pub stats: Stats,
    /// Principals remembered now.
    pub principals: u64,
    /// Times that a principal found no room.
    ///
    /// There was no slot or no memory for the name, so its key was refused.
    pub overflow_interns: u64,
    /// Layers that were forgotten early to stay within `max_memory_bytes`. Their keys count as new
    /// again.
    pub evicted_layers: u64,
    /// Bytes that the whole engine holds now, never more than `max_memory_bytes`.
    pub memory_bytes: u64,
    /// Jumps of the clock: times over a window ahead, unusable times, and steps back that the engine
    /// has followed. If this grows in a busy engine, callers use different clocks or units.
    pub time_jumps: u64,
}

/// What [`Engine::sweep`](crate::Engine::sweep) dropped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Swept {
    /// Principals that had no call for a window, and whose quota was full again.
    pub principals: u32,
    /// Layers that had expired.
    pub layers: u32,
}
