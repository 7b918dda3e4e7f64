//! Decides which of the threads that insert a key gets the answer "new", without one word that all
//! inserts write.
//!
//! A filter records keys in the newest Bloom filter [layer](crate::ring#terms) of its ring, the
//! list of its layers. A key's bits take eight atomic writes, and other keys set the same bits. So
//! the bits cannot name a winner. Instead the key's hash chooses one of up to 256
//! [claims](super#terms), each a word of 128 bits on a cache line of its own. The word counts the
//! keys that the claim has taken, and holds the *place* of the last one, which says where that
//! key's bits lie:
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
//! value of the claim. A later call sees the bits of all earlier keys of the claim, so it finds the
//! key.
//!
//! **A stopped thread holds up nobody**, because the next call sets its bits for it.
//!
//! **No layer is overfilled.** Each claim takes only its share of the newest layer's free capacity.
//! When one claim has used up its share, or the layer's period ends, a call closes all claims. They
//! never change again, so their keys can be set and counted in the next version of the ring. That
//! ring gets fresh claims, which share the capacity that is left. A layer takes a few such rounds
//! to fill.

use crate::ring::{KeyHash, Layer, Place, Ring, Window, vector};
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{AtomicU32, AtomicU128, step};

/// The maximum number of claims of a filter. It is large enough that 64 processors seldom contend
/// for one claim, and small enough that all claims fit into a processor's cache.
const MAX_CLAIMS: u64 = if cfg!(tollgate_loom) { 2 } else { 256 };
/// The number of layers for which a claim counts the keys that have moved out ([`Claim::moved`]).
///
/// An insert that finds its key in an older layer records the key in the newest layer too, to delay
/// its expiry. The older layer must then stop counting that key. Eleven counters fill the rest of
/// the claim's cache line. Layers beyond the eleventh use a counter of their own.
const COUNTED_LAYERS: usize = if cfg!(tollgate_loom) { 2 } else { 11 };

/// The position of the key count in a claim's word. The bits below it hold the last key's place.
const KEYS_SHIFT: u32 = 95;
/// The bit of a claim's word that says that the claim takes no more keys.
const CLOSED: u128 = 1 << 127;

/// The value of a claim's atomic word, as one load has read it.
#[derive(Clone, Copy)]
struct Word(u128);

impl Word {
    #[inline]
    fn is_closed(self) -> bool {
        self.0 & CLOSED != 0
    }

    /// Returns the number of keys that the claim has taken.
    #[inline]
    fn keys(self) -> u32 {
        (self.0 >> KEYS_SHIFT) as u32
    }

    /// Returns where the bits of the claim's last key lie in the newest layer.
    #[inline]
    fn last_place(self) -> Place {
        Place::unpack(self.0 % (1 << KEYS_SHIFT))
    }

    /// Returns the word after the claim has taken one more key, whose bits lie at `place`.
    #[inline]
    fn with(self, place: Place) -> Self {
        Self(u128::from(self.keys() + 1) << KEYS_SHIFT | place.pack())
    }
}

#[repr(align(64))]
struct Claim {
    word: AtomicU128,
    /// How many of the claim's keys are known to have their bits set. If this equals the key count
    /// in `word`, the last key is marked as set. A slow thread may overwrite it with an older,
    /// lower number. That is harmless: the next call only checks the last key's bits again.
    set_keys: AtomicU32,
    /// For each layer, by its index in the ring: how many keys this claim has found in that layer,
    /// and recorded again in the newest one. The filter subtracts this number from the older
    /// layer's key count, so that no key counts twice.
    ///
    /// Accesses are relaxed, because these counts only guide estimates. An increment that comes
    /// after the claims were closed may be lost.
    moved: [AtomicU32; COUNTED_LAYERS],
}

impl Claim {
    fn new() -> Self {
        let moved = std::array::from_fn(|_| AtomicU32::new(0));
        Self { word: AtomicU128::new(0), set_keys: AtomicU32::new(0), moved }
    }

    /// Makes sure that the claim's last key, which `word` names, has its bits set in the `newest`
    /// layer, and that this thread sees them. The thread that inserted the key may not have set
    /// them yet.
    #[inline(always)]
    fn catch_up(&self, word: Word, newest: &Layer) {
        // Acquire: a thread that sees the key marked as set must also see its bits.
        if self.set_keys.load(Acquire) != word.keys() && word.keys() > 0 {
            newest.set(word.last_place());
        }
    }
}

/// All claims for one version of a filter's ring. They are replaced together with the ring.
pub(crate) struct Claims {
    claims: Box<[Claim]>,
    /// The maximum number of keys that each claim takes.
    share: u32,
}

impl Claims {
    /// The bytes that the maximum number of claims takes.
    pub(crate) const MAX_BYTES: u64 = MAX_CLAIMS * size_of::<Claim>() as u64;

    /// Creates the claims for a newest layer that can take `free_capacity` more keys, and gives
    /// each claim an equal share of those keys.
    ///
    /// The number of claims grows only with the square root of that capacity. So a small filter has
    /// few claims, and each share is large enough that random keys use up all shares at about the
    /// same time.
    pub(crate) fn new(free_capacity: u64) -> Self {
        let count = (free_capacity.isqrt() / 2).clamp(2, MAX_CLAIMS).min(free_capacity.max(1));
        let share = u32::try_from(free_capacity / count).unwrap_or(u32::MAX);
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

    /// Records a key in this period's newest layer, and returns whether the key was new. Returns
    /// `None` if the key's claim is closed or used up, or if this period has no layer yet. The
    /// caller must then publish fresh claims, with a new layer if needed, and try again.
    ///
    /// Lock-free: the call begins again only if another call has changed the claim.
    #[inline(always)]
    pub(crate) fn insert(&self, ring: &Ring, hash: KeyHash, window: Window) -> Option<bool> {
        let newest = ring.recent(window)?;
        let place = newest.place_of(hash);
        let claim = self.claim_of(hash);
        loop {
            step();
            // Acquire: the word names only its last key, so this call must see the bits of the
            // earlier keys.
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
            // Release: the swap overwrites the place of the previous key, so it must publish that
            // key's bits.
            if claim.word.compare_exchange(word.0, mine.0, Release, Relaxed).is_err() {
                continue;
            }
            step();
            newest.set_missing(place);
            // Release: a thread that reads this count does not set these bits, so it must see them.
            claim.set_keys.store(mine.keys(), Release);
            let Some(index) = found else { return Some(true) };
            match claim.moved.get(index) {
                Some(moved) => _ = moved.fetch_add(1, Relaxed),
                None => ring[index].note_moved(),
            }
            return Some(false);
        }
    }

    /// Closes all claims, so that they take no more keys, and sets the bits of the keys whose
    /// inserts are still running. Any number of threads may call this at once.
    pub(crate) fn close(&self, ring: &Ring) {
        let Some(newest) = ring.first() else { return };
        step();
        for claim in &self.claims {
            // Acquire: the next claims name none of these keys, so this thread must see all their
            // bits set before it publishes the next ring.
            let word = Word(claim.word.fetch_or(CLOSED, Acquire));
            claim.catch_up(word, newest);
        }
    }

    /// Returns a copy of `ring` whose key counts include the keys that these claims have taken.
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
    fn the_shares_never_exceed_the_free_capacity_and_each_round_takes_a_key() {
        for free_capacity in (0..2_000).chain([1 << 20, 1 << 40, u64::MAX]) {
            let Claims { claims, share } = Claims::new(free_capacity);
            assert!(claims.len() as u64 * u64::from(share) <= free_capacity, "{free_capacity}");
            assert_eq!(share > 0, free_capacity > 0, "{free_capacity}");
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
