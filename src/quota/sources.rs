//! Counts how many new keys each source of a principal brought recently.
//!
//! A fixed number of counters holds the heaviest sources. A new source takes over the lightest one.
//! Sources that flood in turn must not take that counter from each other for ever. So the lighter
//! half of the counts first falls, until the lightest is 3/4 (after Misra and Gries, 1982). That is
//! less than the new source's one key, but enough to be listed.
//!
//! A counter holds its source, and the moment at which its count has fallen to one. At `now` the
//! count is `exp((moment - now) / period)`. So it falls to 1/e in a period without being touched.

use crate::small_map::{SmallMap, INLINE};

/// Counters of one principal. If more sources than that are heavy, nobody is held back.
const COUNTERS: usize = 64;

/// How many new keys a source brought recently.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SourceCount {
    /// The number that the host gave to the source.
    pub source: u64,
    /// New keys that were admitted recently. Each counts for less as time passes: see
    /// [`Engine::sources`](crate::Engine::sources).
    pub new_ids: f64,
}

/// For each source, the moment at which its count is one, in milliseconds since `first_ms`.
type Moments = SmallMap<f64, { COUNTERS - INLINE }>;

/// The count at `now` of a counter that is one at `one_at`.
fn count_at(now: f64, one_at: f64, period_ms: f64) -> f64 {
    /// Keeps the count finite for a thread whose time is many periods behind.
    const MOST_PERIODS: f64 = 30.0;
    ((one_at - now) / period_ms).min(MOST_PERIODS).exp()
}

/// The counters at one moment.
#[derive(Clone)]
pub(crate) struct Sources {
    first_ms: u64,
    moments: Moments,
}

impl Sources {
    /// The bytes that the counters hold outside this value.
    pub(crate) const BYTES: u64 = Moments::BYTES;

    pub(crate) fn new(first_ms: u64) -> Self {
        Self { first_ms, moments: Moments::new() }
    }

    fn since_first(&self, now_ms: u64) -> f64 {
        now_ms.saturating_sub(self.first_ms) as f64
    }

    /// What a source brought recently; 0 if it has no counter.
    pub(crate) fn count(&self, source: u64, period_ms: f64, now_ms: u64) -> f64 {
        match self.moments.get(source) {
            Some(one_at) => count_at(self.since_first(now_ms), one_at, period_ms),
            None => 0.0,
        }
    }

    /// How many sources have a counter, however low it has fallen.
    pub(crate) fn seen(&self) -> usize {
        self.moments.len()
    }

    pub(crate) fn has_seen(&self, source: u64) -> bool {
        self.moments.get(source).is_some()
    }

    /// Gives a source a counter with the count 0. One must be free.
    pub(crate) fn note(&mut self, source: u64) {
        self.moments.insert(source, f64::NEG_INFINITY);
    }

    /// Counts one more key.
    pub(crate) fn add(&mut self, source: u64, period_ms: f64, now_ms: u64) {
        let now = self.since_first(now_ms);
        let before = self.count(source, period_ms, now_ms);
        if self.moments.is_full() && self.moments.get(source).is_none() {
            self.free_lightest(period_ms, now);
        }
        self.moments.insert(source, now + period_ms * before.ln_1p());
    }

    /// Frees the counter of the lightest source. The lighter half of the counts falls first.
    #[cold]
    fn free_lightest(&mut self, period_ms: f64, now: f64) {
        let mut lightest_first: Vec<_> = self.moments.entries().collect();
        lightest_first.sort_unstable_by(|(_, one), (_, other)| one.total_cmp(other));
        let (lightest, one_at) = lightest_first[0];
        self.moments.remove(lightest);
        let lost = count_at(now, one_at, period_ms) - 0.75;
        if lost <= 0.0 {
            return;
        }
        for &(source, one_at) in &lightest_first[1..COUNTERS / 2] {
            let count = count_at(now, one_at, period_ms) - lost;
            self.moments.insert(source, now + period_ms * count.ln());
        }
    }

    /// Keeps the counts when the period becomes `times` as long.
    pub(crate) fn stretch(&mut self, times: f64, now_ms: u64) {
        let now = self.since_first(now_ms);
        let before = self.moments.clone();
        for (source, one_at) in before.entries() {
            self.moments.insert(source, now + (one_at - now) * times);
        }
    }

    /// Sources that brought a key recently, the heaviest first.
    pub(crate) fn heaviest(&self, period_ms: f64, now_ms: u64) -> Vec<SourceCount> {
        let now = self.since_first(now_ms);
        let read = |(source, one_at)| SourceCount { source, new_ids: count_at(now, one_at, period_ms) };
        let mut counts: Vec<_> = self.moments.entries().map(read).collect();
        counts.retain(|count| count.new_ids >= 0.5);
        counts.sort_by(|one, other| other.new_ids.total_cmp(&one.new_ids));
        counts
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::HashMap;

    const HOUR: f64 = 3_600_000.0;

    proptest! {
        /// Counts are exact while there are enough counters. With more sources, nobody is counted
        /// too high.
        #[test]
        fn counts_are_exact_or_too_low(
            sources_to_draw in 1..200_u64,
            keys in prop::collection::vec((any::<u64>(), 0..600_000_u64), 1..400),
        ) {
            let (mut counted, mut times, mut now) = (Sources::new(0), HashMap::<u64, Vec<u64>>::new(), 0);
            for (source, pause) in keys {
                let source = source % sources_to_draw;
                now += pause;
                counted.add(source, HOUR, now);
                let times = times.entry(source).or_default();
                times.push(now);
                let truth: f64 = times.iter().map(|at| (-((now - at) as f64) / HOUR).exp()).sum();
                let count = counted.count(source, HOUR, now);
                prop_assert!(count <= truth + 1e-6, "{count} counted, {truth} brought");
                prop_assert!(count >= 1.0 - 1e-9);
                prop_assert!(sources_to_draw > COUNTERS as u64 || (count - truth).abs() < 1e-6);
            }
        }
    }

    fn many(mut sources: Sources, source: impl IntoIterator<Item = u64>, now_ms: u64) -> Sources {
        source.into_iter().for_each(|source| sources.add(source, HOUR, now_ms));
        sources
    }

    #[test]
    fn a_heavy_source_keeps_its_counter_beside_many_light_ones() {
        let sources = many(Sources::new(0), [u64::MAX; 100], 0);
        let sources = many(sources, 0..10_000, 60_000);
        assert!((sources.count(u64::MAX, HOUR, 60_000) - 98.3).abs() < 0.1);
        assert_eq!(sources.heaviest(HOUR, 60_000)[0].source, u64::MAX);
    }

    #[test]
    fn a_count_falls_also_after_a_change_to_a_much_shorter_period() {
        let mut sources = many(Sources::new(0), [7; 100], 0);
        sources.add(7, 1000.0, 0);
        assert!(sources.count(7, 1000.0, 0).is_finite());
        assert!(sources.count(7, 1000.0, 60_000) < 1e-9);
    }

    #[test]
    fn small_additions_to_a_large_count_are_not_lost() {
        let sources = many(Sources::new(0), (0..1_000_000).map(|_| 7), 31_536_000_000);
        let count = sources.count(7, HOUR, 31_536_000_000);
        assert!((count / 1e6 - 1.0).abs() < 1e-3, "{count}");
    }
}
