//! The periods of a table, and how many keys were last recorded in each.
//!
//! The periods follow each other without a gap, so the time tells the period, and no call has to
//! begin one. The counts stand in a ring, in which a period takes the word of an expired one:
//!
//! ```text
//! | number of the last change: 15 bits | period, counted from `base`: 12 bits | keys: 37 bits |
//! ```
//!
//! Several threads may count the same change. Its number lets only the first of them have an
//! effect.

use crate::ring::{vector, Cohort, Window};
use crate::sync::AtomicU64;
use crate::sync::Ordering::{Relaxed, Release};
use std::ops::Range;

const PERIOD_SHIFT: u32 = 37;
const NUMBER_SHIFT: u32 = 49;

/// Where the periods begin. The first one has the number 1.
#[derive(Clone, Copy)]
pub(super) struct Grid {
    first_ms: u64,
}

impl Grid {
    /// The grid on which a period begins at this time. It reaches back only for a window, because
    /// small numbers divide faster.
    pub(super) fn aligned_to(start_ms: u64, window: Window) -> Self {
        let periods_before = (start_ms / window.period_ms).min(ring_length(window));
        Self { first_ms: start_ms - periods_before * window.period_ms }
    }

    #[inline(always)]
    pub(super) fn current(self, window: Window) -> u64 {
        window.now_ms.saturating_sub(self.first_ms) / window.period_ms + 1
    }

    /// Keys of earlier periods have expired.
    #[inline(always)]
    pub(super) fn oldest_live(self, window: Window) -> u64 {
        window.now_ms.checked_sub(self.first_ms + window.window_ms).map_or(1, |ms| ms / window.period_ms + 2)
    }

    #[inline(always)]
    pub(super) fn start_ms(self, period: u64, window: Window) -> u64 {
        self.first_ms + (period - 1) * window.period_ms
    }

    /// From the oldest live period on, as many as the ring has words.
    pub(super) fn counted_periods(self, window: Window) -> Range<u64> {
        let oldest = self.oldest_live(window);
        oldest..oldest + ring_length(window)
    }
}

/// A power of two, so that a period finds its word without a division.
pub(super) fn ring_length(window: Window) -> u64 {
    window.window_ms.div_ceil(window.period_ms).next_power_of_two()
}

/// Each value of a principal has its own. A page runs out of stamps before a word runs out of bits
/// for its period, and the copy of that page comes with a new value.
pub(super) struct Counts {
    base: u64,
    words: Box<[AtomicU64]>,
}

impl Counts {
    /// `counts` has periods and their keys. Those outside the ring are left out.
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

    #[inline(always)]
    fn unpack(&self, word: u64) -> (u64, u64) {
        (self.base + ((word % (1 << NUMBER_SHIFT)) >> PERIOD_SHIFT), word % (1 << PERIOD_SHIFT))
    }

    /// The periods in which keys were recorded, and those keys that are still there. In no order.
    #[inline(always)]
    pub(super) fn iter(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.words
            .iter()
            .map(|word| self.unpack(word.load(Relaxed)))
            .filter(|&(period, _)| period > self.base)
    }

    #[inline(always)]
    pub(super) fn live(&self, grid: Grid, window: Window) -> impl Iterator<Item = Cohort> + '_ {
        let cohort = move |(period, count)| Cohort { recorded_ms: grid.start_ms(period, window), count };
        self.iter().map(cohort).filter(move |cohort| window.is_live(cohort.recorded_ms))
    }

    /// Counts one key more or less, once for the change with this number.
    #[inline(always)]
    pub(super) fn add(&self, period: u64, keys: i64, number: u16) {
        let word = self.word_of(period);
        let old = word.load(Relaxed);
        let (stored_period, count) = self.unpack(old);
        // A key that expired long ago is in no count.
        if old >> NUMBER_SHIFT >= number.into() || period < stored_period {
            return;
        }
        let count = if period == stored_period { count } else { 0 }.saturating_add_signed(keys);
        let new = u64::from(number) << NUMBER_SHIFT | (period - self.base) << PERIOD_SHIFT | count;
        // Whoever reads this count with an older descriptor must find out that the descriptor has
        // changed.
        let _ = word.compare_exchange(old, new, Release, Relaxed);
    }
}
