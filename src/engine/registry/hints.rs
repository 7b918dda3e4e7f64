//! Guesses the slot of a name from its hash, so that `intern` need not read the map of names.
//!
//! A hint is one word: a slot's number, and some bits of the hash. Whoever takes it compares the
//! name in that slot, so a wrong or missing hint only costs time, and all orderings are relaxed.
//!
//! A hint is added while its principal is new, and removed before its slot is free. So none is left
//! behind. A name whose bucket is full has none; in a full registry that is one in 25.

use crate::sync::{AtomicU32, Ordering::Relaxed};

const NAMES_PER_BUCKET: u32 = 2;
/// One under a model checker, which would explore each load.
const HINTS_PER_BUCKET: usize = if cfg!(tollgate_loom) { 1 } else { 4 };
/// No slot number has all its bits set.
const EMPTY: u32 = u32::MAX;

pub(crate) struct Hints {
    buckets: Box<[[AtomicU32; HINTS_PER_BUCKET]]>,
    /// The bits of a hint that hold the slot's number.
    slot_mask: u32,
}

impl Hints {
    pub(crate) fn new(names: u32, slot_bits: u32) -> Self {
        let bucket = |_| std::array::from_fn(|_| AtomicU32::new(EMPTY));
        let buckets = (0..names.div_ceil(NAMES_PER_BUCKET)).map(bucket).collect();
        Self { buckets, slot_mask: (1 << slot_bits) - 1 }
    }

    /// The high half of the hash chooses the bucket, and the low half goes into the hint.
    #[inline]
    fn bucket(&self, hash: u64) -> &[AtomicU32; HINTS_PER_BUCKET] {
        &self.buckets[(((hash >> 32) * self.buckets.len() as u64) >> 32) as usize]
    }

    #[inline]
    fn hint(&self, hash: u64, slot: u32) -> u32 {
        hash as u32 & !self.slot_mask | slot
    }

    /// The number of a slot that may hold the name. Wait-free.
    #[inline]
    pub(crate) fn slot_of(&self, hash: u64) -> Option<usize> {
        // Only a fitting hint leaves no more than a slot's number. Nobody can predict which one it
        // is, so there is no branch for each.
        let rests = self.bucket(hash).iter().map(|held| held.load(Relaxed) ^ self.hint(hash, 0));
        let slot = rests.fold(EMPTY, u32::min);
        (slot < self.slot_mask).then_some(slot as usize)
    }

    pub(crate) fn add(&self, hash: u64, slot: u32) {
        self.exchange(hash, EMPTY, self.hint(hash, slot));
    }

    pub(crate) fn remove(&self, hash: u64, slot: u32) {
        self.exchange(hash, self.hint(hash, slot), EMPTY);
    }

    fn exchange(&self, hash: u64, before: u32, after: u32) {
        let _ = self
            .bucket(hash)
            .iter()
            .any(|held| held.compare_exchange(before, after, Relaxed, Relaxed).is_ok());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_bucket_keeps_its_hints_and_a_removed_one_makes_room() {
        let hints = Hints::new(1, 4);
        let hash = |name: u32| u64::from(name) << 8;
        let slots = || [0, 1, 2, 3, 4].map(|name| hints.slot_of(hash(name)));
        (0..5).for_each(|name| hints.add(hash(name), name + 7));
        assert_eq!(slots(), [Some(7), Some(8), Some(9), Some(10), None]);
        hints.remove(hash(1), 8);
        hints.add(hash(4), 11);
        assert_eq!(slots(), [Some(7), None, Some(9), Some(10), Some(11)]);
    }
}
