//! Numbers the periods of a table, and counts the keys that were last recorded in each.
//!
//! A table's periods follow each other without a gap, on a *grid* of equal steps ([`Grid`]). So the
//! time alone determines the current period.
//!
//! The *counters* form a ring buffer, in which a new period reuses the counter of an expired one.
//! Each counter is one atomic word, which stores its period relative to `Counts::base`:
//!
//! ```text
//! | number of the last change: 15 bits | period, counted from `base`: 12 bits | keys: 37 bits |
//! ```
//!
//! Threads help to finish each other's changes, so several may try to count the same change. The
//! change's number in the counter lets only the first thread succeed.
//!
//! Terms are defined in [`engine`](crate::engine#terms),
//! [`table`](crate::engine::keys::table#terms) and [`principal`](crate::engine::principal#terms).

use crate::ring::{Cohort, Window, vector};
use crate::sync::AtomicU64;
use crate::sync::Ordering::{Relaxed, Release};
use std::ops::Range;

const PERIOD_SHIFT: u32 = 37;
const NUMBER_SHIFT: u32 = 49;

/// Converts between times and the numbers of a table's periods. Period 1 begins at `first_ms`.
#[derive(Clone, Copy)]
pub(super) struct Grid {
    first_ms: u64,
}

impl Grid {
    /// Returns a grid on which a period begins at `start_ms`.
    pub(super) fn aligned_to(start_ms: u64, window: Window) -> Self {
        // Also number up to `ring_length` earlier periods, which a restored table needs. Reach back
        // no further: `current` divides the time since `first_ms`, and small numbers divide faster.
        let periods_before = (start_ms / window.period_ms).min(ring_length(window));
        Self { first_ms: start_ms - periods_before * window.period_ms }
    }

    /// Returns the number of the period that contains `window.now_ms`.
    #[inline(always)]
    pub(super) fn current(self, window: Window) -> u64 {
        window.now_ms.saturating_sub(self.first_ms) / window.period_ms + 1
    }

    /// Returns the number of the oldest live period. The keys of all earlier periods have expired.
    #[inline(always)]
    pub(super) fn oldest_live(self, window: Window) -> u64 {
        window.now_ms.checked_sub(self.first_ms + window.window_ms).map_or(1, |ms| ms / window.period_ms + 2)
    }

    #[inline(always)]
    pub(super) fn start_ms(self, period: u64, window: Window) -> u64 {
        self.first_ms + (period - 1) * window.period_ms
    }

    /// Returns the periods that the counters can hold now: one for each counter, starting with the
    /// oldest live period.
    pub(super) fn counted_periods(self, window: Window) -> Range<u64> {
        let oldest = self.oldest_live(window);
        oldest..oldest + ring_length(window)
    }
}

/// Returns the number of counters: the periods in a window, rounded up to a power of two so that
/// finding a period's counter takes no division.
pub(super) fn ring_length(window: Window) -> u64 {
    window.window_ms.div_ceil(window.period_ms).next_power_of_two()
}

/// The ring buffer of counters: for each period, the number of keys last recorded in it.
///
/// Each copy of a table gets new `Counts`, with a new `base`.
pub(super) struct Counts {
    /// The last period that had expired when the counters were created. They store their periods
    /// relative to it.
    base: u64,
    words: Box<[AtomicU64]>,
}

impl Counts {
    /// Creates one counter for each period in the range `ring`. `counts` yields pairs of a period
    /// and a number of keys. Adds up the pairs of the same period, and ignores periods outside
    /// `ring`.
    pub(super) fn new(ring: Range<u64>, counts: impl Iterator<Item = (u64, u64)>) -> Self {
        let new = Self { base: ring.start - 1, words: ring.clone().map(|_| AtomicU64::new(0)).collect() };
        for (period, keys) in counts.filter(|(period, _)| ring.contains(period)) {
            let word = new.word_of(period);
            word.store((word.load(Relaxed) + keys) | (period - new.base) << PERIOD_SHIFT, Relaxed);
        }
        new
    }

    #[inline(always)]
    fn word_of(&self, period: u64) -> &AtomicU64 {
        &self.words[period as usize & (self.words.len() - 1)]
    }

    #[inline(always)]
    pub(super) fn prefetch(&self) {
        vector::prefetch_value(self.word_of(0));
        vector::prefetch_value(self.word_of(u64::MAX));
    }

    /// Returns the period and the number of keys that a counter holds.
    #[inline(always)]
    fn unpack(&self, word: u64) -> (u64, u64) {
        (self.base + ((word % (1 << NUMBER_SHIFT)) >> PERIOD_SHIFT), word % (1 << PERIOD_SHIFT))
    }

    /// Returns the period and the number of keys of each counter that has been used, in no
    /// particular order. A period may have expired, and a number may be 0.
    #[inline(always)]
    pub(super) fn iter(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.words
            .iter()
            .map(|word| self.unpack(word.load(Relaxed)))
            .filter(|&(period, _)| period > self.base)
    }

    /// Returns the start time and the number of keys of each live period that has a counter.
    #[inline(always)]
    pub(super) fn live(&self, grid: Grid, window: Window) -> impl Iterator<Item = Cohort> + '_ {
        let cohort = move |(period, count)| Cohort { recorded_ms: grid.start_ms(period, window), count };
        self.iter().map(cohort).filter(move |cohort| window.is_live(cohort.recorded_ms))
    }

    /// Adds `keys`, which is 1 or -1, to a period's counter. Does nothing if the counter already
    /// includes the change with the sequence number `number`.
    #[inline(always)]
    pub(super) fn add(&self, period: u64, keys: i64, number: u16) {
        let word = self.word_of(period);
        let old = word.load(Relaxed);
        let (stored_period, count) = self.unpack(old);
        // Skip a change that is counted already, and a period whose counter has been reused.
        if old >> NUMBER_SHIFT >= number.into() || period < stored_period {
            return;
        }
        let count = if period == stored_period { count } else { 0 }.saturating_add_signed(keys);
        // `period - self.base` fits into 12 bits. The key's page (page.rs) has fewer bits for a
        // period, so it runs out first and is rebuilt. A rebuild copies the table, and the copy
        // gets a new `base`.
        let new = u64::from(number) << NUMBER_SHIFT | (period - self.base) << PERIOD_SHIFT | count;
        // Release: a thread that reads this count after it has read an older descriptor of the
        // principal must find out that the descriptor has changed.
        let _ = word.compare_exchange(old, new, Release, Relaxed);
    }
}
