//! Counts how many new keys each [source](super#terms) of a principal, such as an IP address, has
//! added recently.
//!
//! A fixed number of counters holds the heaviest sources: those with the highest counts. If no
//! counter is free, a new source takes over the counter with the lowest count, and starts at 1.
//! Sources that flood in turn could then take that one counter from each other for ever, and none
//! would reach a high count. So each takeover also reduces the lower half of the counts, by the
//! amount that would bring the lowest to 3/4 (after Misra and Gries, 1982). The next takeover then
//! takes such a counter, and not the new source's, whose count is 1. But 3/4 is still high enough
//! for [`Sources::heaviest`] to list.
//!
//! Counts decay exponentially. They fall to 1/e in one *period*, whose length depends on the quota.
//! The counters measure time in periods ([`Decay`]), so a change of the quota need not touch them.
//! A counter holds its source, and the time `one_at` at which its count has decayed to 1. The count
//! at `now` is `exp(one_at - now)`.
//!
//! Each counter is one atomic word, so counting a key needs no new copy of the principal. The used
//! counters come first in the array, and a used counter never becomes free again.

use crate::sync::AtomicU128;
use crate::sync::Ordering::{Relaxed, Release};

/// The number of counters for each principal. If more sources than that flood at once, they keep
/// taking each other's counters, so their counts stay too low to throttle them. Under loom there
/// are only four counters, so that a small test makes sources compete for them.
const COUNTERS: usize = if cfg!(tollgate_loom) { 4 } else { 64 };
/// The value of a counter's word while it has no source. No used counter can be mistaken for it,
/// because these bits would make its `one_at` NaN.
const FREE: u128 = u128::MAX;

/// The number of new keys that one source, such as an IP address, has added recently.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct SourceCount {
    /// The number that identifies the source, as passed to
    /// [`Engine::track_from`](crate::Engine::track_from).
    pub source: u64,
    /// The number of the source's new keys that were admitted recently. Older keys count less: the
    /// number decays exponentially with time. [`Engine::sources`](crate::Engine::sources) says how
    /// fast.
    pub new_ids: f64,
}

/// The clock of a principal's counters. It converts the engine's time in milliseconds to a time in
/// periods. A count falls to 1/e in each period.
#[derive(Clone, Copy)]
pub(crate) struct Decay {
    /// The engine's time at which `period_ms` was last set.
    since_ms: u64,
    /// The number of periods that had passed at `since_ms`.
    periods_before: f64,
    period_ms: f64,
}

/// A time, in periods since the counters were created.
#[derive(Clone, Copy)]
pub(crate) struct Moment(f64);

impl Decay {
    pub(crate) fn new(period_ms: f64, now_ms: u64) -> Self {
        Self { since_ms: now_ms, periods_before: 0.0, period_ms }
    }

    #[inline]
    pub(crate) fn at(self, now_ms: u64) -> Moment {
        Moment(self.periods_before + now_ms.saturating_sub(self.since_ms) as f64 / self.period_ms)
    }

    /// Returns a clock that shows the same time as this one at `now_ms`, and from then on counts
    /// periods of `period_ms`.
    pub(crate) fn with_period(self, period_ms: f64, now_ms: u64) -> Self {
        Self { since_ms: now_ms.max(self.since_ms), periods_before: self.at(now_ms).0, period_ms }
    }
}

/// One source and its count.
#[derive(Clone, Copy)]
struct Counter {
    source: u64,
    /// The time at which the decaying count equals 1, in periods.
    one_at: f64,
}

impl Counter {
    fn new(source: u64, count: f64, now: Moment) -> Self {
        Self { source, one_at: now.0 + count.ln() }
    }

    fn count(self, now: Moment) -> f64 {
        /// The cap on the exponent in `exp(one_at - now)`. Without it, a thread whose `now` is far
        /// behind could compute an infinite count.
        const MAX_PERIODS: f64 = 30.0;
        (self.one_at - now.0).min(MAX_PERIODS).exp()
    }

    fn pack(self) -> u128 {
        u128::from(self.source) << 64 | u128::from(self.one_at.to_bits())
    }

    fn unpack(word: u128) -> Option<Self> {
        (word != FREE).then(|| Self { source: (word >> 64) as u64, one_at: f64::from_bits(word as u64) })
    }

    /// Stores this counter in `word`. Returns `false` if the word no longer holds `old`.
    fn replace(self, word: &AtomicU128, old: u128) -> bool {
        // Release: a call that is refused because of this count must also see the counted key,
        // which may be its own. `View::is_consistent` has the matching fence.
        word.compare_exchange(old, self.pack(), Release, Relaxed).is_ok()
    }
}

/// The counters of one principal, which all threads share. Reads are wait-free, and changes are
/// lock-free.
pub(crate) struct Sources([AtomicU128; COUNTERS]);

impl Sources {
    pub(crate) fn new() -> Self {
        Self(std::array::from_fn(|_| AtomicU128::new(FREE)))
    }

    fn used(&self) -> impl Iterator<Item = Counter> + '_ {
        self.0.iter().map_while(|word| Counter::unpack(word.load(Relaxed)))
    }

    /// Returns how many keys a source has added recently, or 0 if it has no counter.
    pub(crate) fn count(&self, source: u64, now: Moment) -> f64 {
        self.used().find(|counter| counter.source == source).map_or(0.0, |counter| counter.count(now))
    }

    /// Returns whether at least two sources have a counter, however low their counts are.
    pub(crate) fn has_several(&self) -> bool {
        self.0[1].load(Relaxed) != FREE
    }

    /// Returns whether exactly one source has a counter, and that source is not `source`.
    pub(crate) fn has_only_another(&self, source: u64) -> bool {
        self.used().next().is_some_and(|first| first.source != source) && !self.has_several()
    }

    /// Gives a source a counter with the count 0, if it has none and one is free.
    pub(crate) fn note(&self, source: u64) {
        self.update(source, |counter| counter);
    }

    /// Adds one key to the count of a source.
    pub(crate) fn add(&self, source: u64, now: Moment) {
        let one_more = |counter: Counter| Counter::new(source, counter.count(now) + 1.0, now);
        while !self.update(source, one_more) && !self.take_lightest(source, now) {}
    }

    /// Applies `change` to the counter of `source`. A source without a counter first gets a free
    /// one, with the count 0. Returns `false` if the source has no counter and none is free.
    fn update(&self, source: u64, change: impl Fn(Counter) -> Counter) -> bool {
        for word in &self.0 {
            loop {
                let old = word.load(Relaxed);
                let counter = Counter::unpack(old).unwrap_or(Counter { source, one_at: f64::NEG_INFINITY });
                if counter.source != source {
                    break;
                }
                if change(counter).replace(word, old) {
                    return true;
                }
            }
        }
        false
    }

    /// Gives the counter with the lowest count to `source`, with the count 1, and reduces the lower
    /// half of the other counts. Returns `false` and changes nothing if another thread has
    /// meanwhile changed that counter, or given `source` a counter.
    #[cold]
    fn take_lightest(&self, source: u64, now: Moment) -> bool {
        let mut lightest_first: Vec<_> = self.used().zip(&self.0).collect();
        lightest_first.sort_unstable_by(|(one, _), (other, _)| one.one_at.total_cmp(&other.one_at));
        let (lightest, word) = lightest_first[0];
        let has_counter = lightest_first.iter().any(|(counter, _)| counter.source == source);
        if has_counter || !Counter::new(source, 1.0, now).replace(word, lightest.pack()) {
            return false;
        }
        let lost = lightest.count(now) - 0.75;
        if lost > 0.0 {
            for &(counter, word) in &lightest_first[1..COUNTERS / 2] {
                // If this source has just added a key, the replacement fails and its count stays.
                Counter::new(counter.source, counter.count(now) - lost, now).replace(word, counter.pack());
            }
        }
        true
    }

    /// Returns the sources whose count is at least 0.5, the highest count first.
    pub(crate) fn heaviest(&self, now: Moment) -> Vec<SourceCount> {
        let read = |counter: Counter| SourceCount { source: counter.source, new_ids: counter.count(now) };
        let mut counts: Vec<_> = self.used().map(read).collect();
        // Racing calls may have taken over two counters for one source. Only the first is in use.
        counts.sort_by_key(|count| count.source);
        counts.dedup_by_key(|count| count.source);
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

    fn at(now_ms: u64) -> Moment {
        Decay::new(HOUR, 0).at(now_ms)
    }

    proptest! {
        /// Counts are exact while there are enough counters. With more sources, nobody is counted
        /// too high.
        #[test]
        fn counts_are_exact_or_too_low(
            sources_to_draw in 1..200_u64,
            keys in prop::collection::vec((any::<u64>(), 0..600_000_u64), 1..400),
        ) {
            let (counted, mut times, mut now) = (Sources::new(), HashMap::<u64, Vec<u64>>::new(), 0);
            for (source, pause) in keys {
                let source = source % sources_to_draw;
                now += pause;
                counted.add(source, at(now));
                let times = times.entry(source).or_default();
                times.push(now);
                let truth: f64 = times.iter().map(|at| (-((now - at) as f64) / HOUR).exp()).sum();
                let count = counted.count(source, at(now));
                prop_assert!(count <= truth + 1e-6, "{count} counted, {truth} brought");
                prop_assert!(count >= 1.0 - 1e-9);
                prop_assert!(sources_to_draw > COUNTERS as u64 || (count - truth).abs() < 1e-6);
            }
        }
    }

    fn many(sources: Sources, source: impl IntoIterator<Item = u64>, now_ms: u64) -> Sources {
        source.into_iter().for_each(|source| sources.add(source, at(now_ms)));
        sources
    }

    #[test]
    fn a_heavy_source_keeps_its_counter_beside_many_light_ones() {
        let sources = many(Sources::new(), [u64::MAX; 100], 0);
        let sources = many(sources, 0..10_000, 60_000);
        assert!((sources.count(u64::MAX, at(60_000)) - 98.3).abs() < 0.1);
        assert_eq!(sources.heaviest(at(60_000))[0].source, u64::MAX);
    }

    #[test]
    fn a_count_falls_also_after_a_change_to_a_much_shorter_period() {
        let sources = many(Sources::new(), [7; 100], 5_000);
        let decay = Decay::new(HOUR, 0).with_period(1000.0, 5_000);
        sources.add(7, decay.at(5_000));
        assert!((sources.count(7, decay.at(5_000)) - 101.0).abs() < 1e-6);
        assert!(sources.count(7, decay.at(65_000)) < 1e-9);
    }

    #[test]
    fn small_additions_to_a_large_count_are_not_lost() {
        let sources = many(Sources::new(), (0..1_000_000).map(|_| 7), 31_536_000_000);
        let count = sources.count(7, at(31_536_000_000));
        assert!((count / 1e6 - 1.0).abs() < 1e-3, "{count}");
    }
}
