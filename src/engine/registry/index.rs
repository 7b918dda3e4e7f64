//! A hash index from the names of principals to their slots. The index consists of atomic words, so
//! a change needs no arc-swap write, which would scan all threads.
//!
//! A name's hash chooses a bucket. An *entry* of the bucket has a slot's number and some bits of
//! the hash, so the caller must still compare the name in that slot. The bucket's *members* word
//! says which entries are valid:
//!
//! ```text
//! | version: 32 bits | a bit for each entry: 32 bits |
//! ```
//!
//! To add a name, a thread takes an empty entry, and sets its bit by compare-and-swap. That fails
//! if the bucket has changed since the thread searched it. So no name is added twice.
//!
//! A name whose bucket is full gets no principal. If the index holds `max_principals` names, the
//! chance that a new name finds its bucket full is 1 in 10^16. At the registry's maximum of twice
//! as many, the chance is 1 in 400 million.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::chunks::Chunks;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{AtomicU32, AtomicU64, step};
use std::array;

/// The average number of names in a bucket when there are `max_principals` names.
const NAMES_PER_BUCKET: u32 = 4;
/// The number of entries in a bucket, chosen so that a bucket fills two cache lines. A search
/// seldom reads the second line. Loom's models use smaller buckets.
const ENTRIES: usize = if cfg!(tollgate_loom) { 8 } else { 30 };
/// The value of an unused entry. It cannot be mistaken for a used one, because a slot's number is
/// never all ones.
const EMPTY: u32 = u32::MAX;
const NEXT_VERSION: u64 = 1 << 32;
/// The number of buckets that are allocated together. Each name of a small registry takes a chunk
/// of its own, so the number is small.
const CHUNK_BUCKETS: usize = if cfg!(tollgate_loom) { 1 } else { 8 };

pub(super) struct Index {
    chunks: Chunks<Box<[Bucket; CHUNK_BUCKETS]>>,
    buckets: u64,
    /// The bit mask that extracts the slot's number from an entry.
    slot_mask: u32,
}

#[repr(C, align(64))]
struct Bucket {
    members: AtomicU64,
    entries: [AtomicU32; ENTRIES],
}

/// An iterator over the numbers of the slots that may hold one name. It visits the entries that
/// were valid when the search began.
pub(super) struct Search<'a> {
    bucket: &'a Bucket,
    members: u64,
    /// A bit for each valid entry that the search has not read yet.
    unread: u32,
    hash_bits: u32,
    slot_mask: u32,
}

fn empty_chunk() -> Box<[Bucket; CHUNK_BUCKETS]> {
    let bucket = |_| Bucket { members: AtomicU64::new(0), entries: [EMPTY; ENTRIES].map(AtomicU32::new) };
    Box::new(array::from_fn(bucket))
}

impl Index {
    pub(super) fn new(names: u32, slot_bits: u32) -> Self {
        let buckets = names.div_ceil(NAMES_PER_BUCKET);
        let chunks = Chunks::new((buckets as usize).div_ceil(CHUNK_BUCKETS), |_| empty_chunk());
        Self { chunks, buckets: buckets.into(), slot_mask: (1 << slot_bits) - 1 }
    }

    /// Starts a search for the name with this hash. Returns `None` if no name has ever come near
    /// its bucket. Wait-free.
    #[inline(always)]
    pub(super) fn search(&self, hash: u64) -> Option<Search<'_>> {
        let number = self.bucket_number(hash);
        Some(self.search_in(&self.chunks.get(number / CHUNK_BUCKETS)?[number % CHUNK_BUCKETS], hash))
    }

    /// Whether the bucket of the name with this hash is allocated. If not, the name is missing.
    pub(super) fn has_bucket(&self, hash: u64) -> bool {
        self.chunks.get(self.bucket_number(hash) / CHUNK_BUCKETS).is_some()
    }

    /// Starts a search that can add or remove the name, and allocates its bucket if that is
    /// missing.
    pub(super) fn search_to_change(&self, hash: u64) -> Search<'_> {
        let number = self.bucket_number(hash);
        let chunk = self.chunks.get_or_make(number / CHUNK_BUCKETS, empty_chunk);
        self.search_in(&chunk[number % CHUNK_BUCKETS], hash)
    }

    /// Returns the number of a name's bucket. The high half of the hash chooses it, because bits of
    /// the low half are compared with the entries.
    #[inline(always)]
    fn bucket_number(&self, hash: u64) -> usize {
        (((hash >> 32) * self.buckets) >> 32) as usize
    }

    #[inline(always)]
    fn search_in<'a>(&self, bucket: &'a Bucket, hash: u64) -> Search<'a> {
        // Acquire: the search must see each member's entry, and the principal in its slot.
        let members = bucket.members.load(Acquire);
        let hash_bits = hash as u32 & !self.slot_mask;
        Search { bucket, members, unread: members as u32, hash_bits, slot_mask: self.slot_mask }
    }
}

impl Iterator for Search<'_> {
    type Item = usize;

    #[inline(always)]
    fn next(&mut self) -> Option<usize> {
        loop {
            let entry = self.bucket.entries.get(self.unread.trailing_zeros() as usize)?;
            self.unread &= self.unread - 1;
            // Acquire: if the entry has a new owner, `is_current` must see that the last one was
            // removed.
            let slot = entry.load(Acquire) ^ self.hash_bits;
            if slot < self.slot_mask {
                return Some(slot as usize);
            }
        }
    }
}

impl Search<'_> {
    /// Returns whether the bucket has the same members as when the search began. If not, the search
    /// may have read an entry that is not valid.
    pub(super) fn is_current(&self) -> bool {
        self.bucket.members.load(Relaxed) == self.members
    }

    /// Adds an entry that maps the searched name to `slot`. Returns `false` if the bucket is full,
    /// or has changed since this search began.
    #[must_use]
    pub(super) fn add(&self, slot: u32) -> bool {
        let take = |entry: &AtomicU32| entry.compare_exchange(EMPTY, self.hash_bits | slot, Relaxed, Relaxed);
        let Some(index) = self.bucket.entries.iter().position(|entry| take(entry).is_ok()) else {
            return false;
        };
        step();
        let next = self.members.wrapping_add(NEXT_VERSION) | 1 << index;
        let is_added = self.bucket.members.compare_exchange(self.members, next, Release, Relaxed).is_ok();
        if !is_added {
            self.remove(slot);
        }
        is_added
    }

    /// Removes the entry that maps the searched name to `slot`, if there is one. Only the thread
    /// that is adding or freeing that slot may call this.
    pub(super) fn remove(&self, slot: u32) {
        let is_own = |entry: &AtomicU32| entry.load(Relaxed) == self.hash_bits | slot;
        let Some(index) = self.bucket.entries.iter().position(is_own) else { return };
        self.bucket.members.fetch_and(!(1 << index), Relaxed);
        self.bucket.entries[index].store(EMPTY, Release);
    }
}

#[cfg(all(test, not(tollgate_loom)))]
mod tests {
    use super::*;

    #[test]
    fn a_full_bucket_keeps_its_names_and_a_removed_one_makes_room() {
        let index = Index::new(1, 8);
        let search = |name: u32| index.search_to_change(u64::from(name) << 8);
        let add = |name| search(name).add(name + 7);
        assert!((0..30).all(add) && !add(30));
        search(1).remove(8);
        assert!(add(30));
        for name in 0..=30 {
            assert_eq!(search(name).next(), (name != 1).then_some(name as usize + 7));
        }
    }
}
