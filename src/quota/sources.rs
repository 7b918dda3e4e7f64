//! Counts how many new keys each source of a principal brought recently.
//!
//! A fixed number of counters holds the heaviest sources. A new source takes over the lightest one.
//! Sources that flood in turn must not take that counter from each other for ever. So the lighter
//! half of the counts first falls, until the lightest is 3/4 (after Misra and Gries, 1982). That is
//! less than the new source's one key, but enough to be listed.
//!
//! A counter holds its source, and the moment at which its count has fallen to one. At `now` the
//! count is `exp((moment - now) / period)`. So it falls to 1/e in a period without being touched.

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

#[derive(Clone, Copy)]
struct Counter {
    source: u64,
    /// When the count is one, in milliseconds since `first_ms`.
    one_at: f64,
}

impl Counter {
    /// The cap keeps the count finite for a thread whose time is many periods behind.
    fn count(&self, now: f64, period_ms: f64) -> f64 {
        const MOST_PERIODS: f64 = 30.0;
        ((self.one_at - now) / period_ms).min(MOST_PERIODS).exp()
    }
}

/// The counters at one moment.
#[derive(Clone)]
pub(crate) struct Sources {
    first_ms: u64,
    counters: [Counter; COUNTERS],
}

impl Sources {
    pub(crate) fn new(first_ms: u64) -> Self {
        Self { first_ms, counters: [Counter { source: 0, one_at: f64::NEG_INFINITY }; COUNTERS] }
    }

    fn since_first(&self, now_ms: u64) -> f64 {
        now_ms.saturating_sub(self.first_ms) as f64
    }

    /// What a source brought recently; 0 if it has no counter.
    pub(crate) fn count(&self, source: u64, period_ms: f64, now_ms: u64) -> f64 {
        let now = self.since_first(now_ms);
        let counter = self.counters.iter().find(|counter| counter.source == source);
        counter.map_or(0.0, |counter| counter.count(now, period_ms))
    }

    /// The counters after one more key.
    pub(crate) fn with(&self, source: u64, period_ms: f64, now_ms: u64) -> Self {
        let (mut counters, now) = (self.counters, self.since_first(now_ms));
        let index = counters.iter().position(|counter| counter.source == source).unwrap_or_else(|| {
            counters.sort_unstable_by(|a, b| b.one_at.total_cmp(&a.one_at));
            let lost = (counters[COUNTERS - 1].count(now, period_ms) - 0.75).max(0.0);
            for it in &mut counters[COUNTERS / 2..] {
                it.one_at = now + period_ms * (it.count(now, period_ms) - lost).ln();
            }
            COUNTERS - 1
        });
        let one_at = now + period_ms * self.count(source, period_ms, now_ms).ln_1p();
        counters[index] = Counter { source, one_at };
        Self { counters, ..*self }
    }

    /// The same counts, for a period that is `times` as long.
    pub(crate) fn stretched(&self, times: f64, now_ms: u64) -> Self {
        let now = self.since_first(now_ms);
        let stretch = |it: Counter| Counter { one_at: now + (it.one_at - now) * times, ..it };
        Self { counters: self.counters.map(stretch), ..*self }
    }

    /// Sources that brought a key recently, the heaviest first.
    pub(crate) fn heaviest(&self, period_ms: f64, now_ms: u64) -> Vec<SourceCount> {
        let now = self.since_first(now_ms);
        let read = |it: Counter| SourceCount { source: it.source, new_ids: it.count(now, period_ms) };
        let mut counts = self.counters.map(read).to_vec();
        counts.retain(|count| count.new_ids >= 0.5);
        counts.sort_by(|a, b| b.new_ids.total_cmp(&a.new_ids));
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
                counted = counted.with(source, HOUR, now);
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
        source.into_iter().for_each(|source| sources = sources.with(source, HOUR, now_ms));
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
        let sources = many(Sources::new(0), [7; 100], 0).with(7, 1000.0, 0);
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
