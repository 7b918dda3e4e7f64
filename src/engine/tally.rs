//! Publishes a new key without a swap.
//!
//! A swap costs by the most threads that ever used engines at once. But most new keys change
//! little: a count, the bucket, and one place in a layer or in the table. A value's *tally* holds
//! such changes in one word, and a compare-and-swap of that word admits and charges a key:
//!
//! ```text
//! | closed: 1 bit | keys: 15 bits | spent ticks: 40 bits | place of the last key: 72 bits |
//! ```
//!
//! The tally decides nothing. A draft does that (draft.rs), on a value together with its tally, and
//! swaps if the word cannot hold the result.
//!
//! The last key is pending, like the keys of a swap: whoever decides next writes it first. And
//! whoever replaces a value first *closes* its tally, which then never changes, and adds it to the
//! next value.

use crate::filter::PLACE_BITS;
use crate::quota::Spent;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{step, AtomicU128};

const TICKS_BITS: u32 = 40;
const KEYS_SHIFT: u32 = PLACE_BITS + TICKS_BITS;
const CLOSED: u128 = 1 << 127;
const MOST_KEYS: u64 = (CLOSED >> KEYS_SHIFT) as u64 - 1;

pub(crate) struct Tally(AtomicU128);

/// A tally at one moment.
#[derive(Clone, Copy)]
pub(super) struct Tallied(u128);

impl Tallied {
    /// What a value without a tally has.
    pub(super) const NONE: Self = Self(CLOSED);

    #[inline]
    pub(super) fn keys(self) -> u64 {
        (self.0 >> KEYS_SHIFT) as u64 & MOST_KEYS
    }

    #[inline]
    pub(super) fn spent(self) -> Spent {
        Spent { tokens: self.keys(), ticks: (self.0 >> PLACE_BITS) as u64 % (1 << TICKS_BITS) }
    }

    #[inline]
    pub(super) fn last_place(self) -> Option<u128> {
        (self.keys() > 0).then_some(self.0 % (1 << PLACE_BITS))
    }

    /// The tally with one more key. `ticks` is what all its keys have taken then. `None` if it is
    /// closed or full.
    #[inline]
    pub(super) fn with(self, place: u128, ticks: u64) -> Option<Self> {
        let fits = self.keys() < MOST_KEYS && ticks < 1 << TICKS_BITS && place < 1 << PLACE_BITS;
        let word = u128::from(self.keys() + 1) << KEYS_SHIFT | u128::from(ticks) << PLACE_BITS | place;
        (fits && self.0 & CLOSED == 0).then_some(Self(word))
    }
}

impl Tally {
    pub(super) fn new() -> Self {
        Self(AtomicU128::new(0))
    }

    #[inline]
    pub(super) fn read(&self) -> Tallied {
        step();
        // The word names only its last key. The reader must see the earlier ones written.
        Tallied(self.0.load(Acquire))
    }

    /// `false` if another thread was faster.
    #[must_use]
    #[inline]
    pub(super) fn replace(&self, read: Tallied, next: Tallied) -> bool {
        step();
        // This drops the name of the key before, which the caller has written.
        self.0.compare_exchange(read.0, next.0, Release, Relaxed).is_ok()
    }

    /// Returns what the tally holds for good.
    #[inline]
    pub(super) fn close(&self) -> Tallied {
        step();
        // The next value names none of these keys, so it must publish them written.
        Tallied(self.0.fetch_or(CLOSED, Acquire))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tally_holds_its_largest_numbers_and_refuses_larger_ones() {
        let (place, ticks) = ((1 << PLACE_BITS) - 1, (1 << TICKS_BITS) - 1);
        let empty = Tally::new().read();
        let full = (0..MOST_KEYS).fold(empty, |tallied, _| tallied.with(place, ticks).unwrap());
        assert_eq!((full.keys(), full.spent().ticks, full.last_place()), (MOST_KEYS, ticks, Some(place)));
        let refused =
            [full.with(0, 0), empty.with(place + 1, 0), empty.with(0, ticks + 1), Tallied::NONE.with(0, 0)];
        assert!(refused.iter().all(Option::is_none));
    }
}
