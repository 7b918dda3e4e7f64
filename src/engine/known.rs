//! Counts the calls that were answered Known, for each slot. Nearly every request causes this
//! write, so it must be cheap.
//!
//! Each of the first few threads (`OWN_ROWS`) has a row of counts of its own. A count there is a
//! load and a store; a locked instruction would cost as much as the rest of a lookup's arithmetic.
//! All other threads share a few rows. So threads that ask about the same principal seldom write to
//! the same cache line.
//!
//! Only its own thread writes to a row. When the thread ends, another one takes the row over, with
//! release and acquire (`own_row` in src/sync.rs), so no count is lost.

use crate::sync::{own_row, thread_number, AtomicU64, Ordering::Relaxed, OWN_ROWS};

/// Half as many shared rows as own ones.
const OWN_PER_SHARED: usize = 2;

pub(crate) struct KnownCounts {
    own: Box<[Box<[AtomicU64]>]>,
    shared: Box<[Box<[AtomicU64]>]>,
}

impl KnownCounts {
    pub(crate) fn new(slots: usize) -> Self {
        let row = |_| (0..slots).map(|_| AtomicU64::new(0)).collect();
        Self {
            own: (0..OWN_ROWS).map(row).collect(),
            shared: (0..OWN_ROWS.div_ceil(OWN_PER_SHARED)).map(row).collect(),
        }
    }

    /// Wait-free.
    #[inline]
    pub(crate) fn add(&self, slot: usize) {
        if let Some(row) = own_row().and_then(|row| self.own.get(row)) {
            // Nobody else writes here.
            row[slot].store(row[slot].load(Relaxed).wrapping_add(1), Relaxed);
        } else {
            self.shared[thread_number() % self.shared.len()][slot].fetch_add(1, Relaxed);
        }
    }

    /// Goes on from the count in a snapshot. That may be any number, so sums saturate.
    pub(crate) fn restore(&self, slot: usize, count: u64) {
        self.shared[0][slot].store(count, Relaxed);
    }

    fn rows(&self) -> impl Iterator<Item = &Box<[AtomicU64]>> {
        self.own.iter().chain(&self.shared)
    }

    pub(crate) fn of(&self, slot: usize) -> u64 {
        self.rows()
            .map(|row| row.get(slot).map_or(0, |count| count.load(Relaxed)))
            .fold(0, u64::saturating_add)
    }

    pub(crate) fn total(&self) -> u64 {
        self.rows().flat_map(|row| row.iter()).map(|count| count.load(Relaxed)).fold(0, u64::saturating_add)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// More threads than rows, in several generations: rows change hands and are shared.
    #[test]
    fn no_count_is_lost_by_threads_that_come_and_go() {
        let counts = KnownCounts::new(2);
        for _ in 0..20 {
            std::thread::scope(|scope| {
                (0..20).for_each(|_| {
                    scope.spawn(|| (0..500).for_each(|n| counts.add(n % 2)));
                });
            });
        }
        assert_eq!((counts.of(0), counts.of(1)), (100_000, 100_000));
        assert_eq!(counts.total(), 200_000);
    }
}
