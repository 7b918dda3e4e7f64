//! Tells which store can take a key, and records keys. Methods that take `&mut self` work on a copy
//! of a principal's keys that no other thread sees yet.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`keys`](crate::engine::keys#terms).

use super::pending::Pending;
use super::table::Word;
use super::{EXACT_KEYS, Keys};
use crate::ring::{Place, Window};

/// The store in which a key is to be recorded, and the key's position there.
#[derive(Clone, Copy)]
pub(crate) enum Destination {
    NewestLayer(Place),
    Table(Word),
    /// The key cannot be recorded: it needs a new layer or a larger table, and there is no memory.
    Nowhere,
}

/// How far a call may fill the newest layer beyond the number of keys that it was sized for.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Overfill {
    #[default]
    None,
    /// The layer may take up to twice its capacity, while another thread builds the next layer.
    Double,
    /// The layer may take any number of keys. A call uses this after one try to add a layer, so
    /// that it need not try again.
    // This is safe: an overfull layer only has more false positives, which let traffic pass. A
    // table is never overfilled.
    Any,
}

impl Keys {
    /// Whether the table takes a new key although the principal has no key limit. It does so until
    /// it has 64 live keys, and again once all layers have expired.
    #[inline(always)]
    pub(crate) fn is_small(&self, window: Window) -> bool {
        self.ring.first().is_none_or(|newest| !window.is_live(newest.start_ms))
            && self.table().is_none_or(|table| table.live_count(window) < EXACT_KEYS)
    }

    /// Adds a pending key, and counts it in the newest layer. `place` says which of the layer's
    /// bits are to be set for the key.
    #[inline(always)]
    pub(crate) fn add_pending(&mut self, place: Place) {
        self.pending.get_or_insert_with(Pending::new).push(place);
        self.ring.count_recorded(1);
    }

    #[inline(always)]
    pub(crate) fn pending(&self) -> &[Place] {
        self.pending.as_ref().map_or(&[], |pending| &pending.places)
    }
}
