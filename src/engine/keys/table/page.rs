//! A hash table for one range of fingerprints, with open addressing and double hashing.
//!
//! A bucket is one cache line of eight words. A word is empty, or holds a key:
//!
//! ```text
//! | stamp: 10 bits | ended: 1 bit | fingerprint: 53 bits |
//! ```
//!
//! The stamp is the period in which the key was last recorded, counted from the page's `base`. Keys
//! never move, and no word becomes empty again. So a search may stop at the first bucket with an
//! empty word. The word of a key that has expired is used again.
//!
//! **A word only grows.** Each write has a later stamp, or sets `ended`. So a write is a
//! `fetch_max`, which any thread may repeat however late it is.
//!
//! Words are read relaxed, for the same reason as the bits of a layer (block.rs). They are written
//! with release, so that a reader can tell if its value is older (`Slot::agrees_with_table`).

use crate::memory::Reservation;
use crate::ring::{vector, Block, WORDS};
use crate::sync::Ordering::{Relaxed, Release};
use crate::sync::{Arc, AtomicU32, AtomicU64};
use std::ops::Range;

pub(crate) const FINGERPRINT_BITS: u32 = 53;
/// All fingerprints are below it.
pub(super) const FINGERPRINTS: u64 = 1 << FINGERPRINT_BITS;
const ENDED: u64 = FINGERPRINTS;
const STAMP_SHIFT: u32 = FINGERPRINT_BITS + 1;
const LAST_STAMP: u64 = u64::MAX >> STAMP_SHIFT;
/// No key has the stamp 0.
pub(super) const EMPTY: u64 = 0;
/// A page's `Info`, its place in a list, and the counts of their `Arc`s. The rest pays for the
/// table's reservation, and for the branches of its tree.
const BYTES_BESIDE_BUCKETS: u64 = 176;

/// One cache line.
#[repr(C, align(64))]
#[derive(Default)]
pub(super) struct Bucket([AtomicU64; WORDS]);

impl Bucket {
    fn words(&self) -> &[AtomicU64; WORDS] {
        &self.0
    }
}

/// What a word says about a key. Entries are ordered by their fingerprints.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Entry {
    pub(super) fingerprint: u64,
    pub(super) period: u64,
}

/// Clones share their words and their `info`.
#[derive(Clone)]
pub(crate) struct Page {
    /// Its lowest fingerprint.
    pub(super) first: u64,
    /// The period before that of its oldest key, when it was built.
    base: u64,
    /// Their number is prime, so that a search with any step comes to all of them.
    buckets: Arc<[Bucket]>,
    pub(super) info: Arc<Info>,
}

pub(super) struct Info {
    /// Words that are not empty. It may lag behind them, which only delays a rebuild.
    used: AtomicU32,
    /// 1 once a copy has begun. It is relaxed, because a swap publishes it (`Engine::rebuild`).
    sealed: AtomicU32,
    /// Where the next page begins.
    pub(super) end: u64,
    /// That of the whole table. It stands here, so that a swap need not clone it.
    pub(super) memory: Arc<Reservation>,
}

/// Buckets that are nine tenths full with these keys.
pub(super) fn roomy_buckets(keys: u64) -> u64 {
    prime_from((keys * 10).div_ceil(9 * WORDS as u64))
}

/// The fewest buckets that have [`capacity`] for these keys.
pub(super) fn tight_buckets(keys: u64) -> u64 {
    prime_from((keys + keys.saturating_sub(1) / 15).div_ceil(WORDS as u64))
}

/// How many words may be used. A fuller page would make the search for an absent key long.
pub(super) fn capacity(buckets: u64) -> u64 {
    let words = buckets * WORDS as u64;
    words - words / 16
}

pub(super) fn bytes_for(pages: u64, buckets: u64) -> u64 {
    buckets * size_of::<Bucket>() as u64 + pages * BYTES_BESIDE_BUCKETS
}

fn prime_from(least: u64) -> u64 {
    let is_prime = |number: u64| (2..=number.isqrt()).all(|divisor| !number.is_multiple_of(divisor));
    let mut number = least.max(2);
    while !is_prime(number) {
        number += 1;
    }
    number
}

/// Without a branch for each word, because nobody can predict which one it is.
#[inline(always)]
fn is_among(words: [u64; WORDS], wanted: u64) -> bool {
    words.into_iter().map(|word| u8::from(word == wanted)).sum::<u8>() > 0
}

impl Page {
    /// Builds a page. The entries must fit, and none may be older than `oldest_period`. Of two with
    /// one fingerprint, the later one stays.
    pub(super) fn new(
        Range { start: first, end }: Range<u64>,
        buckets: u64,
        oldest_period: u64,
        entries: impl Iterator<Item = Entry>,
        memory: Arc<Reservation>,
    ) -> Self {
        #[cfg(all(test, not(tollgate_loom)))]
        crate::engine::tests::BUILT_PAGES.with(|count| count.set(count.get() + 1));
        let page = Self {
            first,
            base: oldest_period - 1,
            buckets: (0..buckets as usize).map(|_| Bucket::default()).collect(),
            info: Arc::new(Info { used: AtomicU32::new(0), sealed: AtomicU32::new(0), end, memory }),
        };
        let used = entries.filter(|&entry| page.place(entry)).count();
        page.info.used.store(used as u32, Relaxed);
        page
    }

    /// For a page that nobody else has yet. Returns whether the entry has taken an empty word.
    fn place(&self, entry: Entry) -> bool {
        let word = self.word_of(entry).expect("fewer periods are live than there are stamps");
        for bucket in self.path_of(entry.fingerprint) {
            for held in self.buckets[bucket].words() {
                let before = held.load(Relaxed);
                if before == EMPTY || Self::holds(before, entry.fingerprint) {
                    held.store(word.max(before), Relaxed);
                    return before == EMPTY;
                }
            }
        }
        unreachable!("the entries fit");
    }

    pub(super) fn bucket_count(&self) -> u64 {
        self.buckets.len() as u64
    }

    pub(super) fn capacity(&self) -> u64 {
        capacity(self.bucket_count())
    }

    pub(super) fn used(&self) -> u64 {
        self.info.used.load(Relaxed).into()
    }

    /// The lowest fingerprint of the next page. `None` if this is the last one.
    pub(crate) fn next(&self) -> Option<u64> {
        (self.info.end < FINGERPRINTS).then_some(self.info.end)
    }

    pub(crate) fn seal(&self) {
        self.info.sealed.store(1, Relaxed);
    }

    #[inline]
    pub(super) fn is_sealed(&self) -> bool {
        self.info.sealed.load(Relaxed) != 0
    }

    /// `None` if the page has no stamp for so late a period, and must be rebuilt.
    #[inline(always)]
    pub(super) fn word_of(&self, entry: Entry) -> Option<u64> {
        let stamp = entry.period - self.base;
        (stamp <= LAST_STAMP).then_some(stamp << STAMP_SHIFT | entry.fingerprint)
    }

    /// The word after its key has ended. It is free from the next period on.
    pub(super) fn ended(word: u64) -> u64 {
        word | ENDED
    }

    #[inline(always)]
    pub(super) fn has_ended(word: u64) -> bool {
        word & ENDED != 0
    }

    /// For a word that is not empty. `false` if the key has ended.
    #[inline(always)]
    pub(super) fn holds(word: u64, fingerprint: u64) -> bool {
        word % (1 << STAMP_SHIFT) == fingerprint
    }

    #[inline(always)]
    pub(super) fn period_of(&self, word: u64) -> u64 {
        self.base + (word >> STAMP_SHIFT)
    }

    /// The high bits of a fingerprint have chosen the page, so the low ones choose the bucket.
    #[inline(always)]
    fn home_of(&self, fingerprint: u64) -> usize {
        ((u64::from(fingerprint as u32) * self.bucket_count()) >> 32) as usize
    }

    /// All buckets, in the order in which a key is looked for.
    #[inline(always)]
    pub(super) fn path_of(&self, fingerprint: u64) -> impl Iterator<Item = usize> {
        /// 2^64 over the golden ratio. It makes the step independent of the first bucket.
        const MIXER: u64 = 0x9e37_79b9_7f4a_7c15;
        let count = self.buckets.len();
        let step = 1 + (((fingerprint.wrapping_mul(MIXER) >> 32) * (count as u64 - 1)) >> 32) as usize;
        let mut next = self.home_of(fingerprint);
        (0..count).map(move |_| {
            let bucket = next;
            next += step;
            if next >= count {
                next -= count;
            }
            bucket
        })
    }

    #[inline(always)]
    pub(super) fn prefetch(&self, fingerprint: u64) {
        vector::prefetch(Block(self.buckets[self.home_of(fingerprint)].words()));
    }

    #[inline(always)]
    pub(super) fn prefetch_second(&self, fingerprint: u64) {
        if let Some(second) = self.path_of(fingerprint).nth(1) {
            vector::prefetch(Block(self.buckets[second].words()));
        }
    }

    #[inline(always)]
    pub(super) fn read(&self, bucket: usize) -> [u64; WORDS] {
        self.buckets[bucket].words().each_ref().map(|held| held.load(Relaxed))
    }

    /// Like [`contains`](Self::contains), but reads only the key's first bucket.
    #[inline(always)]
    pub(super) fn is_at_home(&self, entry: Entry) -> bool {
        let Some(wanted) = self.word_of(entry) else { return false };
        is_among(self.read(self.home_of(entry.fingerprint)), wanted)
    }

    /// Like [`contains`](Self::contains), but reads two buckets at most. A whole search for an
    /// absent key is slow, and its call makes one anyway after this test has failed.
    #[inline(always)]
    pub(super) fn is_near_home(&self, entry: Entry) -> bool {
        let Some(wanted) = self.word_of(entry) else { return false };
        if self.is_at_home(entry) {
            return true;
        }
        // That search would wait for one bucket after the other.
        for later in self.path_of(entry.fingerprint).skip(2).take(2) {
            vector::prefetch(Block(self.buckets[later].words()));
        }
        self.path_of(entry.fingerprint).nth(1).is_some_and(|second| is_among(self.read(second), wanted))
    }

    /// Whether the key was last recorded in just this period. Wait-free.
    #[inline(always)]
    pub(super) fn contains(&self, entry: Entry) -> bool {
        let Some(wanted) = self.word_of(entry) else { return false };
        for bucket in self.path_of(entry.fingerprint) {
            let words = self.read(bucket);
            if is_among(words, wanted) {
                return true;
            }
            if words[WORDS - 1] == EMPTY {
                return false;
            }
        }
        false
    }

    /// Whether a word holds the key, of any period. For absent keys it is quicker than `contains`.
    #[inline(always)]
    pub(super) fn has_word_for(&self, fingerprint: u64) -> bool {
        for bucket in self.path_of(fingerprint) {
            let words = self.read(bucket);
            if words.iter().any(|&word| Self::holds(word, fingerprint)) {
                return true;
            }
            if words[WORDS - 1] == EMPTY {
                return false;
            }
        }
        false
    }

    #[inline]
    fn cell(&self, place: usize) -> &AtomicU64 {
        &self.buckets[place / WORDS].words()[place % WORDS]
    }

    pub(super) fn is_empty_at(&self, place: usize) -> bool {
        self.cell(place).load(Relaxed) == EMPTY
    }

    /// Doing that twice, or after later writes, does no harm. Wait-free.
    #[inline]
    pub(super) fn write(&self, place: usize, word: u64) {
        let cell = self.cell(place);
        // Reads first: a word that is written already needs no exclusive cache line.
        if cell.load(Relaxed) < word && cell.fetch_max(word, Release) == EMPTY {
            self.info.used.fetch_add(1, Relaxed);
        }
    }

    /// The keys that were last recorded in `period` or later, and have not ended.
    pub(super) fn entries_since(&self, period: u64) -> impl Iterator<Item = Entry> + '_ {
        let words = self.buckets.iter().flat_map(Bucket::words).map(|held| held.load(Relaxed));
        let of_keys = words.filter(|&word| word != EMPTY && !Self::has_ended(word));
        let entries =
            of_keys.map(|word| Entry { fingerprint: word % FINGERPRINTS, period: self.period_of(word) });
        entries.filter(move |entry| entry.period >= period)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Otherwise the snapshot of an engine with a full memory would not open whole.
    #[test]
    fn the_keys_of_a_full_page_fit_into_as_many_buckets_again() {
        for keys in 0..10_000 {
            let buckets = tight_buckets(keys);
            assert!(capacity(buckets) >= keys && capacity(roomy_buckets(keys)) >= keys, "{keys}");
            assert_eq!(tight_buckets(capacity(buckets)), buckets, "{keys}");
        }
    }
}
