//! Chooses where a key is recorded, and changes a value that is not published yet.

use super::pending::Pending;
use super::table::Word;
use super::{Exact, Keys, Lookup, EXACT_SET_CAPACITY};
use crate::ring::{Place, Window};

/// Where a key is recorded.
#[derive(Clone, Copy)]
pub(crate) enum Destination {
    Set,
    NewestLayer(Place),
    Table(Word),
    /// There is no live layer or no page with room, and no memory for one.
    Nowhere,
}

/// How many keys more than it has room for a layer takes.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Overfill {
    #[default]
    None,
    /// As many again, while another thread makes the next layer.
    Double,
    /// Any number, because the call has added a layer, or found no memory for one. An overfull
    /// layer has more false positives, which let traffic pass. A table is never overfilled.
    Any,
}

impl Keys {
    /// `None` if there is no table, or it needs a page for the key.
    #[inline(always)]
    pub(crate) fn word_to_record(&self, lookup: &Lookup, window: Window) -> Option<Word> {
        self.table()?.word_to_record(lookup.key.hash, lookup.in_table, window)
    }

    /// Whether a table takes a new key even without a key limit, as an exact set would.
    #[inline(always)]
    pub(crate) fn has_small_table(&self, window: Window) -> bool {
        self.table().is_some_and(|table| table.live_count(window) < EXACT_SET_CAPACITY as u64)
            && self.ring.live(window).is_empty()
    }

    /// Whether the exact set takes a key, if no layer is live.
    pub(crate) fn fits_in_set(&self, key: u64, window: Window) -> bool {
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
