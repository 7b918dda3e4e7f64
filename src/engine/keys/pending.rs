//! The *pending* keys: those that one call of `track_many` adds to a principal's newest Bloom
//! filter layer, before their bits are set.
//!
//! The call builds a new immutable version of the principal, and publishes it by compare-and-swap.
//! All versions share a layer's bits, so the call must set none before that swap has succeeded. It
//! lists the keys in the new version instead, and the first change to that version sets their bits.
//!
//! A key's [`Place`] is its *block* (one cache line of the layer) and its bits in that block.

use crate::ring::{KeyHash, Layer, Place, GROUP};

pub(super) struct Pending {
    pub(super) places: Vec<Place>,
    /// A bitmap of the blocks in `places`, by block number modulo 1,024. It lets most lookups skip
    /// the scan of `places`.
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

    /// Whether `layer` will contain a key once the pending bits are set. Returns `false` if no
    /// pending key shares the key's block, so the caller must also search the layer itself. False
    /// positives count, so that `track_many` gives the same answers as one call for each key.
    #[inline]
    pub(super) fn will_contain(&self, layer: &Layer, hash: KeyHash) -> bool {
        let place = layer.place_of(hash);
        let (word, bit) = block_bit(place);
        let in_block = self.places.iter().copied().filter(|other| other.block == place.block);
        self.blocks[word] & bit != 0 && layer.contains_with(place, in_block)
    }
}
