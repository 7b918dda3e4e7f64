//! The two 128-bit words through which a principal changes without being replaced.
//!
//! One word is the [`Descriptor`]. The other holds the sums in [`Finished`]. A thread that finishes
//! a change writes the key to memory ([`Write`]), and adds the change to those sums. view.rs has
//! the protocol.
//!
//! ```text
//! descriptor | closed: 1 | number: 15 | milliseconds: 31 | charged: 1 | kind: 2 | write: 78 |
//! finished   | number: 16 | keys in the newest layer: 16 | admitted keys: 16 | spent ticks: 64 |
//! ```
//!
//! `charged` says whether the change admits a key, and `kind` is the variant of its `Write`.
//! `spent ticks` is what the admitted keys have taken from the token bucket, in the bucket's unit
//! of time. The change's number, its time and the sums all count from when the value was published.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and
//! [`principal`](crate::engine::principal#terms).

use crate::engine::keys::table::Word;
use crate::quota::Spent;
use crate::ring::Place;

pub(super) const CLOSED: u128 = 1 << 127;
const NUMBER_SHIFT: u32 = 112;
const MAX_NUMBER: u16 = (1 << 15) - 1;
const TIME_SHIFT: u32 = 81;
const MAX_MS: u64 = (1 << 31) - 1;
const CHARGED: u128 = 1 << 80;
const TO_TABLE: u128 = 1 << 79;
const TO_LAYER: u128 = 1 << 78;

/// What a change writes to the principal's Bloom filter layers, or to its hash table of keys. These
/// are written in place, because all values of the principal share them.
#[derive(Clone, Copy)]
pub(crate) enum Write {
    /// Sets the Bloom filter bits of all pending keys of the value, in one change. Usually there
    /// are none, and this writes nothing.
    Pending,
    /// Sets the bits of one key in the newest layer.
    Layer(Place),
    /// Writes one word of the hash table, to record or remove a key.
    Table(Word),
}

impl Write {
    /// Returns the write that sets one key's bits, which are at `place` in the newest layer.
    /// Returns `None` if `place` lies beyond 64 GiB, which is too far for a descriptor to address.
    #[inline(always)]
    pub(super) fn to_layer(place: Place) -> Option<Self> {
        (place.pack() < TO_LAYER).then_some(Self::Layer(place))
    }
}

/// The last change to a published value, packed into one word. The default means "no change yet".
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct Descriptor(pub(super) u128);

impl Descriptor {
    /// Returns the descriptor of the next change, or `None` if this descriptor is closed or a field
    /// would overflow.
    ///
    /// `charged_ms` is `Some` if the change admits a key. It holds the milliseconds since the value
    /// was published.
    #[inline(always)]
    pub(super) fn next(self, write: Write, charged_ms: Option<u64>) -> Option<Self> {
        if self.is_closed() || self.number() == MAX_NUMBER || charged_ms > Some(MAX_MS) {
            return None;
        }
        let write = match write {
            Write::Pending => 0,
            Write::Layer(place) => TO_LAYER | place.pack(),
            Write::Table(word) => TO_TABLE | (word.index as u128) << 64 | u128::from(word.bits),
        };
        let charge = charged_ms.map_or(0, |ms| u128::from(ms) << TIME_SHIFT | CHARGED);
        Some(Self(u128::from(self.number() + 1) << NUMBER_SHIFT | charge | write))
    }

    #[inline(always)]
    pub(super) fn is_closed(self) -> bool {
        self.0 & CLOSED != 0
    }

    /// Returns the sequence number of this change, from 1. Returns 0 if the value has had no
    /// change.
    #[inline(always)]
    pub(super) fn number(self) -> u16 {
        (self.0 >> NUMBER_SHIFT) as u16 & MAX_NUMBER
    }

    /// Returns when this change admitted a key, in milliseconds since the value was published.
    /// Returns `None` if it admitted no key.
    pub(super) fn charged_ms(self) -> Option<u64> {
        (self.0 & CHARGED != 0).then_some((self.0 >> TIME_SHIFT) as u64 & MAX_MS)
    }

    pub(super) fn write(self) -> Write {
        let what = self.0 % TO_LAYER;
        match self.0 & (TO_LAYER | TO_TABLE) {
            TO_LAYER => Write::Layer(Place::unpack(what)),
            TO_TABLE => Write::Table(Word { index: (what >> 64) as usize, bits: what as u64 }),
            _ => Write::Pending,
        }
    }
}

/// The sums of all finished changes to one value. A reader adds them to the value's own counts.
///
/// Each field is a whole word. With narrower ones, each copy would wait for their stores to finish.
#[derive(Clone, Copy, Default)]
pub(super) struct Finished {
    /// The sequence number of the last finished change, or 0 if there is none.
    pub(super) number: u64,
    /// The number of keys that the finished changes have recorded in the newest layer.
    pub(super) keys_in_layer: u64,
    /// What the finished changes have taken from the quota. `spent.tokens` is the number of
    /// admitted keys, even if the principal has no quota.
    pub(super) spent: Spent,
}

impl Finished {
    #[inline(always)]
    pub(super) fn pack(self) -> u128 {
        let counts = self.number << 32 | self.keys_in_layer << 16 | self.spent.tokens;
        u128::from(counts) << 64 | u128::from(self.spent.ticks)
    }

    #[inline(always)]
    pub(super) fn unpack(word: u128) -> Self {
        let count_at = |shift: u32| u64::from((word >> shift) as u16);
        let spent = Spent { tokens: count_at(64), ticks: word as u64 };
        Self { number: count_at(96), keys_in_layer: count_at(80), spent }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_descriptor_holds_its_largest_numbers_and_refuses_larger_ones() {
        let word = Word { index: 16_383, bits: u64::MAX };
        let next = |descriptor: &Descriptor| descriptor.next(Write::Table(word), Some(MAX_MS));
        let last = std::iter::successors(Some(Descriptor::default()), next).last().unwrap();
        assert_eq!((last.number(), last.charged_ms(), last.is_closed()), (32_767, Some(MAX_MS), false));
        assert!(matches!(last.write(), Write::Table(read) if read == word));
        assert!(Descriptor::default().next(Write::Pending, Some(MAX_MS + 1)).is_none());
        assert!(Descriptor(CLOSED).next(Write::Pending, None).is_none());

        let write = Write::to_layer(Place::unpack((1 << 78) - 1)).unwrap();
        let descriptor = Descriptor::default().next(write, None).unwrap();
        assert!(matches!(descriptor.write(), Write::Layer(read) if read.pack() == (1 << 78) - 1));
        assert!(descriptor.charged_ms().is_none() && Write::to_layer(Place::unpack(1 << 78)).is_none());
    }
}
