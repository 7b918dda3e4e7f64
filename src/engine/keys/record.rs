//! Tells which store can take a key, and records keys. Methods that take `&mut self` work on a copy
//! of a principal's keys that no other thread sees yet.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`keys`](crate::engine::keys#terms).

use super::pending::Pending;
use super::table::Word;
use super::{EXACT_SET_CAPACITY, Exact, Keys, Lookup};
use crate::ring::{Place, Window};

/// The store in which a key is to be recorded, and the key's position there.
#[derive(Clone, Copy)]
pub(crate) enum Destination {
    Set,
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
    /// Returns the position and the bits that would record a key in the table, without writing
    /// them. Returns `None` if there is no table, or if the table must first make space for the
    /// write.
    #[inline(always)]
    pub(crate) fn word_to_record(&self, lookup: &Lookup, window: Window) -> Option<Word> {
        self.table()?.word_to_record(lookup.key.hash, lookup.in_table, window)
    }

    /// Whether the principal has a table with fewer than 64 live keys, and no live layer. Such a
    /// table takes new keys even after the key limit is removed.
    #[inline(always)]
    pub(crate) fn has_small_table(&self, window: Window) -> bool {
        self.table().is_some_and(|table| table.live_count(window) < EXACT_SET_CAPACITY as u64)
            && self.ring.live(window).is_empty()
    }

    /// Whether the principal has no table, and its exact set can record `key`.
    pub(crate) fn fits_in_set(&self, key: u64, window: Window) -> bool {
        // A live layer takes new keys instead of the set. The caller checks that there is none.
        matches!(&self.exact, Exact::Set(set) if set.can_record(key, window))
    }

    pub(crate) fn record_in_set(&mut self, key: u64, window: Window) {
        if let Some(set) = self.set_mut() {
            set.record(key, window);
        }
    }

    #[inline(always)]
    pub(crate) fn remove_from_set(&mut self, key: u64) {
        if let Some(set) = self.set_mut() {
            set.remove(key);
        }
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
