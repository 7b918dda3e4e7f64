//! The list of a principal's pending keys.
//!
//! `Engine::track_many` adds a batch of keys to a copy of the principal, and publishes the copy
//! with a swap. The copy shares the newest layer's bits with the original, so no bit may be set
//! before the swap has succeeded. The copy lists the keys instead, and their bits are set after the
//! swap.
//!
//! A key's [`Place`] is its *block* (one cache line of the layer) and its bits in that block.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`keys`](crate::engine::keys#terms).

use crate::ring::{GROUP, KeyHash, Layer, Place};

pub(super) struct Pending {
    pub(super) places: Vec<Place>,
    /// A bitmap that marks the blocks with a pending key, so that most lookups need not scan
    /// `places`. Block `n` has bit `n % 1024`.
    blocks: [u64; 16],
}

/// Returns the bit for a place's block in [`Pending::blocks`], as a word's index and a mask.
#[inline]
fn block_bit(place: Place) -> (usize, u64) {
    (place.block / 64 % 16, 1 << (place.block % 64))
}

impl Pending {
    #[inline(never)]
    pub(super) fn new() -> Box<Self> {
        Box::new(Self { places: Vec::with_capacity(GROUP), blocks: [0; 16] })
    }

    #[inline]
    pub(super) fn push(&mut self, place: Place) {
        let (word, bit) = block_bit(place);
        self.blocks[word] |= bit;
        self.places.push(place);
    }

    /// Whether `layer` will contain a key once the pending bits are set. This may miss a key that
    /// is in the layer already, so after `false` the caller must search the layer.
    #[inline]
    pub(super) fn will_contain(&self, layer: &Layer, hash: KeyHash) -> bool {
        let place = layer.place_of(hash);
        let (word, bit) = block_bit(place);
        let in_block = self.places.iter().copied().filter(|other| other.block == place.block);
        // Compare bits, not keys: a batch must have the same false positives as one call for each
        // key.
        self.blocks[word] & bit != 0 && layer.contains_with(place, in_block)
    }
}
