//! Decides which of the threads that bring a key gets "new", without a word that all of them write.
//!
//! A key's bits take eight atomic writes, and other keys set the same bits. So the bits cannot name
//! a winner. Instead the key's hash chooses one of up to 256 *claims*, each a word of 128 bits on a
//! cache line of its own:
//!
//! ```text
//! | closed: 1 bit | keys: 32 bits | place of the last key in the newest layer: 95 bits |
//! ```
//!
//! An insert
//!
//! 1. reads its claim, and sets the bits of the claim's last key unless they are marked as set,
//! 2. looks for its own key in all layers,
//! 3. puts its key into the claim by compare-and-swap, or else begins again,
//! 4. sets its bits, and marks them as set.
//!
//! **A key is new once.** Calls with one key share a claim, and only one swap succeeds on each
//! value of it. A later call has seen all earlier keys of the claim set, so it finds the key.
//!
//! **A stopped thread holds up nobody**, because the next call sets its bits for it.
//!
//! **No layer is overfilled.** Each claim takes only its share of the keys for which the newest
//! layer has room. When one has used up its share, or the period ends, a call *closes* all claims.
//! They never change again, so their keys can be set and counted in the next ring. That ring gets
//! fresh claims, which share the room that is left. A layer takes a few such rounds to fill.

use crate::ring::{vector, KeyHash, Layer, Place, Ring, Window};
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{step, AtomicU128, AtomicU32};

/// Enough that 64 processors seldom meet at one claim, and few enough to stay in their caches.
const MOST_CLAIMS: u64 = if cfg!(tollgate_loom) { 2 } else { 256 };
/// The layers whose moved keys a claim counts. So many fill its cache line.
const COUNTED_LAYERS: usize = if cfg!(tollgate_loom) { 2 } else { 11 };

const KEYS_SHIFT: u32 = 95;
const CLOSED: u128 = 1 << 127;

/// A claim's word at one moment.
#[derive(Clone, Copy)]
struct Word(u128);

impl Word {
    #[inline]
    fn is_closed(self) -> bool {
        self.0 & CLOSED != 0
    }

    #[inline]
    fn keys(self) -> u32 {
        (self.0 >> KEYS_SHIFT) as u32
    }

    #[inline]
    fn last_place(self) -> Place {
        Place::unpack(self.0 % (1 << KEYS_SHIFT))
    }

    #[inline]
    fn with(self, place: Place) -> Self {
        Self(u128::from(self.keys() + 1) << KEYS_SHIFT | place.pack())
    }
}

#[repr(align(64))]
struct Claim {
    word: AtomicU128,
    /// How many of the claim's keys have their bits set. A late store lowers it, which only makes
    /// the next call check the last key again.
    set_keys: AtomicU32,
    /// For each of the newest layers, its keys that this claim has recorded again. Relaxed, because
    /// these counts only guide estimates. One that comes after the claims were closed is left out.
    moved: [AtomicU32; COUNTED_LAYERS],
}

impl Claim {
    fn new() -> Self {
        let moved = std::array::from_fn(|_| AtomicU32::new(0));
        Self { word: AtomicU128::new(0), set_keys: AtomicU32::new(0), moved }
    }

    /// Makes sure that this thread sees the bits of the word's last key.
    #[inline(always)]
    fn catch_up(&self, word: Word, newest: &Layer) {
        // The mark is worth nothing unless the bits are seen with it.
        if self.set_keys.load(Acquire) != word.keys() && word.keys() > 0 {
            newest.set(word.last_place());
        }
    }
}

/// The claims of one published ring.
pub(crate) struct Claims {
    claims: Box<[Claim]>,
    /// The most keys that each one takes.
    share: u32,
}

impl Claims {
    pub(crate) const MOST_BYTES: u64 = MOST_CLAIMS * size_of::<Claim>() as u64;

    /// Claims for a newest layer that takes `room` more keys. Their number follows the square root
    /// of that. So a small filter stays small, and the shares are large enough to fill evenly.
    pub(crate) fn new(room: u64) -> Self {
        let count = (room.isqrt() / 2).clamp(2, MOST_CLAIMS).min(room.max(1));
        let share = u32::try_from(room / count).unwrap_or(u32::MAX);
        Self { claims: (0..count).map(|_| Claim::new()).collect(), share }
    }

    pub(crate) fn bytes(&self) -> u64 {
        size_of_val(&*self.claims) as u64
    }

    #[inline(always)]
    fn claim_of(&self, hash: KeyHash) -> &Claim {
        &self.claims[(usize::from(hash.spread()) * self.claims.len()) >> u16::BITS]
    }

    #[inline(always)]
    pub(crate) fn prefetch(&self, hash: KeyHash) {
        vector::prefetch_to_write(self.claim_of(hash));
    }

    /// Records a key in this period, and returns whether it was new. `None` if that takes fresh
    /// claims or another layer. Lock-free: it begins again only if another key has taken the claim.
    #[inline(always)]
    pub(crate) fn insert(&self, ring: &Ring, hash: KeyHash, window: Window) -> Option<bool> {
        let newest = ring.recent(window)?;
        let place = newest.place_of(hash);
        let claim = self.claim_of(hash);
        loop {
            step();
            // The word names only its last key. This call must see the earlier ones set.
            let word = Word(claim.word.load(Acquire));
            claim.catch_up(word, newest);
            let found = ring.find(hash, window);
            if found.is_some_and(|index| window.is_recent(ring[index].start_ms)) {
                return Some(false);
            }
            if word.is_closed() || word.keys() == self.share {
                return None;
            }
            let mine = word.with(place);
            step();
            // This drops the name of the key before, so it publishes that key's bits.
            if claim.word.compare_exchange(word.0, mine.0, Release, Relaxed).is_err() {
                continue;
            }
            step();
            newest.set_missing(place);
            // Whoever reads the mark skips these bits, so it must see them.
            claim.set_keys.store(mine.keys(), Release);
            let Some(index) = found else { return Some(true) };
            match claim.moved.get(index) {
                Some(moved) => _ = moved.fetch_add(1, Relaxed),
                None => ring[index].note_moved(),
            }
            return Some(false);
        }
    }

    /// Ends all inserts through these claims, and sets the bits of those that are under way. Any
    /// number of threads may do that at once.
    pub(crate) fn close(&self, ring: &Ring) {
        let Some(newest) = ring.first() else { return };
        step();
        for claim in &self.claims {
            // The next claims name none of these keys, so the next ring must publish them set.
            let word = Word(claim.word.fetch_or(CLOSED, Acquire));
            claim.catch_up(word, newest);
        }
    }

    /// The ring, with the keys of these claims in its counts.
    pub(crate) fn counted_in(&self, ring: &Ring) -> Ring {
        let mut ring = ring.clone();
        let recorded = self.claims.iter().map(|claim| u64::from(Word(claim.word.load(Relaxed)).keys()));
        ring.count_recorded(recorded.sum());
        for index in 1..ring.len().min(COUNTED_LAYERS) {
            let moved = self.claims.iter().map(|claim| u64::from(claim.moved[index].load(Relaxed)));
            ring.count_moved(index, moved.sum());
        }
        ring
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shares_never_exceed_the_room_and_each_round_takes_a_key() {
        for room in (0..2_000).chain([1 << 20, 1 << 40, u64::MAX]) {
            let Claims { claims, share } = Claims::new(room);
            assert!(claims.len() as u64 * u64::from(share) <= room, "{room}");
            assert_eq!(share > 0, room > 0, "{room}");
        }
    }

    #[test]
    fn a_claim_is_one_cache_line() {
        assert_eq!(size_of::<Claim>(), 64);
    }

    #[test]
    fn a_word_holds_the_last_block_of_the_largest_layer_and_the_largest_share() {
        let block = usize::try_from(crate::config::MAX_MEMORY_BYTES / 64).unwrap_or(usize::MAX);
        let place = Place::unpack((block as u128) << 48 | 0xffff_ffff_ffff);
        let word = Word(u128::from(u32::MAX - 1) << KEYS_SHIFT).with(place);
        assert_eq!(
            (word.is_closed(), word.keys(), word.last_place().pack()),
            (false, u32::MAX, place.pack())
        );
    }
}
