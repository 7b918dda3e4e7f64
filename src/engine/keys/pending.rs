//! Keys that a value has added to its newest layer, and whose bits may not be set yet.
//!
//! A value is published in one step, but bits can't be set in that step, because all values share
//! them. So the value names these keys, and they count as recorded. The call sets their bits after
//! its swap. That call may be slow, so whoever makes the next value sets them first.

use crate::ring::{Layer, Place};

/// The most keys that one swap adds.
pub(crate) const MOST_PENDING: usize = 64;

#[derive(Default)]
pub(super) struct Pending {
    /// Stands apart, so that a single key allocates nothing.
    first: OptionalPlace,
    further: Option<Box<List>>,
}

/// Eight bytes less than an `Option`. A larger principal would not fit where older releases' did.
#[derive(Clone, Copy)]
struct OptionalPlace(Place);

impl Default for OptionalPlace {
    fn default() -> Self {
        Self(Place::NONE)
    }
}

impl OptionalPlace {
    #[inline]
    fn get(self) -> Option<Place> {
        (self.0.block != Place::NONE.block).then_some(self.0)
    }
}

struct List {
    places: Vec<Place>,
    /// A bit for the block of each place, modulo 1,024. It spares most lookups the whole list.
    blocks: [u64; 16],
}

impl List {
    #[inline(never)]
    fn new() -> Box<Self> {
        Box::new(Self { places: Vec::with_capacity(MOST_PENDING), blocks: [0; 16] })
    }

    /// The word of `blocks` for a place, and its bit there.
    #[inline]
    fn mark_of(place: Place) -> (usize, u64) {
        (place.block / 64 % 16, 1 << (place.block % 64))
    }

    #[inline]
    fn push(&mut self, place: Place) {
        let (word, bit) = Self::mark_of(place);
        self.blocks[word] |= bit;
        self.places.push(place);
        debug_assert!(self.places.len() < MOST_PENDING);
    }

    #[inline]
    fn may_share_block_with(&self, place: Place) -> bool {
        let (word, bit) = Self::mark_of(place);
        self.blocks[word] & bit != 0
    }
}

impl Pending {
    #[inline(always)]
    pub(super) fn push(&mut self, place: Place) {
        match self.first.get() {
            None => self.first = OptionalPlace(place),
            Some(_) => self.further.get_or_insert_with(List::new).push(place),
        }
    }

    pub(super) fn is_allocated(&self) -> bool {
        self.further.is_some()
    }

    #[inline]
    fn further(&self) -> &[Place] {
        self.further.as_ref().map_or(&[], |list| &list.places)
    }

    /// Whether the layer will contain a key once these are set. That includes false positives, so
    /// that many keys in one call get the answers of one call each.
    #[inline]
    pub(super) fn completes(&self, layer: &Layer, place: Place) -> bool {
        let Some(first) = &self.first.get() else { return false };
        let is_in_list = self.further.as_ref().is_some_and(|list| list.may_share_block_with(place));
        if first.block != place.block && !is_in_list {
            return false;
        }
        let all = self.further().iter().chain([first]);
        layer.contains_with(place, all.copied().filter(|other| other.block == place.block))
    }

    /// Sets the bits. Doing that twice does no harm.
    #[inline]
    pub(super) fn settle(&self, layer: &Layer) {
        let Some(first) = self.first.get() else { return };
        layer.set(first);
        for &place in self.further() {
            layer.set(place);
        }
    }
}
