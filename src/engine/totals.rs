//! The statistics of one principal, and their sums over the whole engine.
//!
//! A principal's counters stay in the sums after a sweep has dropped it, or a `KeyLimiter` has
//! reset it.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::principal::{PrincipalValue, State};
use super::{Engine, Principal};
use crate::ring::Window;
use crate::stats::{Stats, Totals};
use crate::sync::AtomicU64;
use crate::sync::Ordering::{Acquire, Relaxed, Release};

/// The four counters of [`Stats`] that stay in the totals when a principal is dropped: `admitted`,
/// `throttled`, `re_recorded` and `ghost_hits`.
pub(super) type CumulativeCounts = [AtomicU64; 4];

/// Returns the four counters of `stats` that a [`CumulativeCounts`] stores, in the order in which
/// it stores them.
fn cumulative_counts(stats: &mut Stats) -> [&mut u64; 4] {
    [&mut stats.admitted, &mut stats.throttled, &mut stats.re_recorded, &mut stats.ghost_hits]
}

/// Adds the statistics of one principal to `sum`. The sums saturate, because a count from a
/// snapshot may be any number.
fn add(sum: &mut Stats, one: &Stats) {
    sum.admitted = sum.admitted.saturating_add(one.admitted);
    sum.throttled = sum.throttled.saturating_add(one.throttled);
    sum.re_recorded = sum.re_recorded.saturating_add(one.re_recorded);
    sum.ghost_hits = sum.ghost_hits.saturating_add(one.ghost_hits);
    sum.live_pids = sum.live_pids.saturating_add(one.live_pids);
    sum.layers = sum.layers.saturating_add(one.layers);
    sum.bytes = sum.bytes.saturating_add(one.bytes);
    sum.rate_per_hour += one.rate_per_hour;
    sum.fill = sum.fill.max(one.fill);
    sum.false_positive_rate = sum.false_positive_rate.max(one.false_positive_rate);
}

impl Engine {
    /// Returns the statistics of one principal. They start anew once the engine has dropped the
    /// idle principal, and until its next key it takes 0 `bytes`.
    #[must_use]
    pub fn stats(&self, principal: &Principal, now_ms: u64) -> Stats {
        let window = self.window(self.time.at(now_ms));
        let read = |id| {
            let known = self.registry.slot(id)?.known();
            self.retry(id, window.now_ms, |view| {
                // Check before the slow part, or a flood would make each check fail.
                let counts = view.counts(known);
                view.is_consistent().then(|| view.with_false_positive_rate(counts))
            })
        };
        self.with_handle(principal, read)
            .unwrap_or_else(|| State::of_unpublished(&self.unused(window), window).counts(0))
    }

    /// Returns the statistics of all principals together, including dropped ones.
    #[must_use]
    pub fn totals(&self, now_ms: u64) -> Totals {
        let window = self.window(self.time.at(now_ms));
        let known = self.registry.known_total().saturating_add(self.known_of_dropped.load(Relaxed));
        let mut sum = Stats { known, tokens: f64::NAN, quota_per_hour: f64::NAN, ..Stats::default() };
        for (count, dropped) in cumulative_counts(&mut sum).into_iter().zip(&self.dropped_counts) {
            // Read these before the principals, so that none is counted both as dropped and as
            // present.
            *count = dropped.load(Acquire);
        }
        let mut principals = 0;
        for principal in self.principals() {
            let state = State::of_unpublished(&principal, window);
            add(&mut sum, &state.with_false_positive_rate(state.counts(0)));
            principals += 1;
        }
        // The sum may miss a principal that is being dropped. Never report less than before,
        // because a monitoring system would mistake a falling counter for a restart.
        for (count, max_reported) in cumulative_counts(&mut sum).into_iter().zip(&self.max_reported_counts) {
            let highest_before = max_reported.fetch_max(*count, Relaxed);
            *count = highest_before.max(*count);
        }
        Totals {
            stats: sum,
            principals,
            overflow_interns: self.overflow_interns.load(Relaxed),
            evicted_layers: self.evicted_layers.load(Relaxed),
            memory_bytes: self.budget.used(),
            time_jumps: self.time.jumps(),
        }
    }

    /// Returns how often [`track_from`](Self::track_from) had no memory to count how many keys each
    /// sender brings. Such a call treats its `source` as a sender that has brought no keys yet.
    #[must_use]
    pub fn ignored_sources(&self) -> u64 {
        self.ignored_sources.load(Relaxed)
    }

    /// Returns how often a new key was refused only because the memory was full. That happens only
    /// to principals that have a limit on the number of their keys.
    #[must_use]
    pub fn refused_for_memory(&self) -> u64 {
        self.refused_for_memory.load(Relaxed)
    }

    /// Adds the counters of a dropped principal to the engine's totals. Call it after the principal
    /// has been removed from the registry, or `totals` could count it twice.
    pub(super) fn keep_counts_of_dropped(&self, principal: &PrincipalValue, window: Window) {
        let mut stats = State::of_unpublished(principal, window).counts(0);
        for (dropped, last) in self.dropped_counts.iter().zip(cumulative_counts(&mut stats)) {
            // Release: whoever reads these counts must see the slot emptied, or it would count the
            // principal twice.
            dropped.fetch_add(*last, Release);
        }
    }
}
