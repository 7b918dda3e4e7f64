//! Keys that a value has added to its newest layer, and whose bits may not be set yet.
//!
//! A value is published in one step, but bits can't be set in that step, because all values share
//! them. So the value names these keys, and they count as recorded. The call sets their bits after
//! its swap. That call may be slow, so whoever makes the next value sets them first.

use super::layer::{Layer, Place};

/// The most keys that one swap adds.
pub(crate) const MOST_PENDING: usize = 64;

#[derive(Default)]
pub(super) struct Pending {
    /// Stands apart, so that a single key allocates nothing.
    first: Option<Place>,
    further: Vec<Place>,
}

impl Pending {
    pub(super) fn push(&mut self, place: Place) {
        if self.first.is_none() {
            self.first = Some(place);
            return;
        }
        if self.further.is_empty() {
            self.further.reserve_exact(MOST_PENDING - 1);
        }
        self.further.push(place);
        debug_assert!(self.further.len() < MOST_PENDING);
    }

    pub(super) fn is_allocated(&self) -> bool {
        !self.further.is_empty()
    }

    fn places(&self) -> impl Iterator<Item = Place> + Clone + '_ {
        self.first.iter().chain(&self.further).copied()
    }

    /// Whether the layer will contain a key once these are set. That includes false positives, so
    /// that many keys in one call get the answers of one call each.
    #[inline]
    pub(super) fn completes(&self, layer: &Layer, place: Place) -> bool {
        let mut neighbours = self.places().filter(|other| other.block == place.block);
        neighbours.clone().any(|_| true) && layer.contains_with(place, &mut neighbours)
    }

    /// Sets the bits. Doing that twice does no harm.
    #[inline]
    pub(super) fn settle(&self, layer: &Layer) {
        self.places().for_each(|place| layer.set(place));
    }
}
