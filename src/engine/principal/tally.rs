//! Publishes a new or renewed key without a swap.
//!
//! A swap costs by the most threads that ever used engines at once. But most keys change little:
//! some counts, the bucket, and one place in a layer or in the table. A value's *tally* holds such
//! changes in one word, and a compare-and-swap of that word admits and charges a key. The numbers
//! are bits:
//!
//! ```text
//! for a layer   | closed: 1 | spent ticks: 40 | new keys: 15                      | place: 72 |
//! for a table   | closed: 1 | spent ticks: 40 | new keys: 7 | renewed: 3 + 4 + 6 | place: 67 |
//! ```
//!
//! The place is that of the last key. A table counts its keys by period, so a key's first use in a
//! period moves it from one count to another. There are counts for each of three earlier periods.
//!
//! The tally decides nothing. A draft does that (draft.rs), on a value together with its tally, and
//! swaps if the word cannot hold the result.
//!
//! The last key is pending, like the keys of a swap: whoever decides next writes it first. And
//! whoever replaces a value first *closes* its tally, which then never changes, and adds it to the
//! next value.

use crate::engine::keys::Added;
use crate::quota::Spent;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{step, AtomicU128};

const CLOSED: u128 = 1 << 127;
const TICKS: Field = Field { shift: 87, bits: 40 };
/// Enough for a layer of a gibibyte.
const PLACE_IN_LAYER: Field = Field { shift: 0, bits: 72 };
const KEYS_IN_LAYER: Field = Field { shift: 72, bits: 15 };
/// Enough for a page of 16,384 words.
const PLACE_IN_TABLE: Field = Field { shift: 0, bits: 67 };
/// The keys that were last recorded one, two and three periods ago. Most come back within one.
const RENEWED: [Field; 3] =
    [Field { shift: 67, bits: 6 }, Field { shift: 73, bits: 4 }, Field { shift: 77, bits: 3 }];
const KEYS_IN_TABLE: Field = Field { shift: 80, bits: 7 };

#[derive(Clone, Copy)]
struct Field {
    shift: u32,
    bits: u32,
}

impl Field {
    #[inline(always)]
    fn most(self) -> u128 {
        (1 << self.bits) - 1
    }

    #[inline(always)]
    fn of(self, word: u128) -> u128 {
        word >> self.shift & self.most()
    }

    /// `None` if the value does not fit.
    #[inline(always)]
    fn set(self, word: u128, value: u128) -> Option<u128> {
        (value <= self.most()).then_some(word & !(self.most() << self.shift) | value << self.shift)
    }

    #[inline(always)]
    fn raise(self, word: u128) -> Option<u128> {
        (self.of(word) < self.most()).then(|| word + (1 << self.shift))
    }
}

pub(crate) struct Tally(AtomicU128);

/// A tally at one moment.
#[derive(Clone, Copy)]
pub(crate) struct Tallied {
    word: u128,
    /// That is so under a key limit.
    is_for_table: bool,
}

impl Tallied {
    /// What a value without a tally has.
    pub(crate) const NONE: Self = Self { word: CLOSED, is_for_table: false };

    /// Any key is in a count, so it leaves a bit in the word.
    #[inline]
    pub(crate) fn is_empty(self) -> bool {
        self.word & !CLOSED == 0
    }

    /// Whether both have the same keys, closed or not.
    #[inline]
    pub(crate) fn has_keys_of(self, other: Self) -> bool {
        self.word | CLOSED == other.word | CLOSED
    }

    /// The new keys.
    #[inline]
    pub(crate) fn keys(self) -> u64 {
        (if self.is_for_table { KEYS_IN_TABLE.of(self.word) } else { KEYS_IN_LAYER.of(self.word) }) as u64
    }

    #[inline(always)]
    pub(crate) fn added(self) -> Added {
        let word = if self.is_for_table { self.word } else { 0 };
        let [one, two, three] = RENEWED;
        Added {
            keys: self.keys(),
            renewed: [one.of(word) as u64, two.of(word) as u64, three.of(word) as u64],
        }
    }

    #[inline]
    pub(crate) fn spent(self) -> Spent {
        Spent { tokens: self.keys(), ticks: TICKS.of(self.word) as u64 }
    }

    #[inline]
    pub(crate) fn last_place(self) -> Option<u128> {
        let place =
            if self.is_for_table { PLACE_IN_TABLE.of(self.word) } else { PLACE_IN_LAYER.of(self.word) };
        (!self.is_empty()).then_some(place)
    }

    /// The tally with one more new key. `ticks` is what all its keys have taken then. `None` if it
    /// is closed or full.
    #[inline]
    pub(crate) fn with(self, place: u128, ticks: u64) -> Option<Self> {
        let word = TICKS.set(self.open_word()?, ticks.into())?;
        let word = if self.is_for_table {
            PLACE_IN_TABLE.set(KEYS_IN_TABLE.raise(word)?, place)?
        } else {
            PLACE_IN_LAYER.set(KEYS_IN_LAYER.raise(word)?, place)?
        };
        Some(Self { word, ..self })
    }

    /// The tally with one more key of the table, which was last recorded `age` periods ago. `None`
    /// if it is closed or full, or has no count for that age.
    #[inline]
    pub(crate) fn with_renewed(self, place: u128, age: u64) -> Option<Self> {
        let count = RENEWED.get(usize::try_from(age).ok()?.checked_sub(1)?).filter(|_| self.is_for_table)?;
        Some(Self { word: PLACE_IN_TABLE.set(count.raise(self.open_word()?)?, place)?, ..self })
    }

    #[inline(always)]
    fn open_word(self) -> Option<u128> {
        (self.word & CLOSED == 0).then_some(self.word)
    }
}

impl Tally {
    pub(crate) fn new() -> Self {
        Self(AtomicU128::new(0))
    }

    #[inline]
    pub(crate) fn read(&self, is_for_table: bool) -> Tallied {
        step();
        // The word names only its last key. The reader must see the earlier ones written.
        Tallied { word: self.0.load(Acquire), is_for_table }
    }

    /// `false` if another thread was faster.
    #[must_use]
    #[inline]
    pub(crate) fn replace(&self, read: Tallied, next: Tallied) -> bool {
        step();
        // This drops the name of the key before, which the caller has written.
        self.0.compare_exchange(read.word, next.word, Release, Relaxed).is_ok()
    }

    /// Returns what the tally holds for good.
    #[inline]
    pub(crate) fn close(&self, is_for_table: bool) -> Tallied {
        step();
        // The next value names none of these keys, so it must publish them written.
        Tallied { word: self.0.fetch_or(CLOSED, Acquire), is_for_table }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tally_holds_its_largest_numbers_and_refuses_larger_ones() {
        for (is_for_table, place_bits, keys, renewed) in
            [(false, 72, 32_767, [0; 3]), (true, 67, 127, [63, 15, 7])]
        {
            let (place, ticks) = ((1 << place_bits) - 1, (1 << 40) - 1);
            let empty = Tally::new().read(is_for_table);
            let mut full = empty;
            while let Some(next) =
                full.with(place, ticks).or((0..5).find_map(|age| full.with_renewed(place, age)))
            {
                full = next;
            }
            let added = full.added();
            assert_eq!((added.keys, added.renewed), (keys, renewed));
            assert_eq!((full.spent().ticks, full.last_place()), (ticks, Some(place)));
            let refused = [
                empty.with(place + 1, 0),
                empty.with(0, ticks + 1),
                empty.with_renewed(place + 1, 1),
                Tallied::NONE.with(0, 0),
            ];
            assert!(refused.iter().all(Option::is_none));
        }
    }
}
