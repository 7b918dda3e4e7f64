//! The keys that one call of `track_many` adds to the newest layer.
//!
//! All values of a principal share a layer's bits, so the call can set none before its swap. It
//! lists the keys in the next value, whose first change is to set them.

use crate::ring::{KeyHash, Layer, Place, GROUP};

pub(super) struct Pending {
    pub(super) places: Vec<Place>,
    /// A bit for the block of each place, modulo 1,024. It spares most lookups the whole list.
    blocks: [u64; 16],
}

/// The word of `blocks` for a place, and its bit there.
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

    /// Whether the layer will contain a key once these are set. That includes false positives, so
    /// that many keys in one call get the answers of one call each.
    #[inline]
    pub(super) fn will_contain(&self, layer: &Layer, hash: KeyHash) -> bool {
        let place = layer.place_of(hash);
        let (word, bit) = block_bit(place);
        let in_block = self.places.iter().copied().filter(|other| other.block == place.block);
        self.blocks[word] & bit != 0 && layer.contains_with(place, in_block)
    }
}
