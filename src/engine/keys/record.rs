//! Chooses where a key is recorded, records it, and ends it.
//!
//! | a principal with | new keys go to |
//! |---|---|
//! | up to 64 live keys | the exact set |
//! | more, or a live layer | the newest layer; the exact set is still read until its keys expire |
//! | more under a key limit | the table; keys of the exact set and of layers move there when due |
//!
//! A key of the table stays there until it expires, even if the limit is removed.
//!
//! `tallied` is what a tally has added to this value (tallied.rs).

use super::table::Spot;
use super::{Added, Found, Keys};
use crate::ring::{HashedKey, KeyHash, Window};
use crate::sync::Arc;

/// Where a key is recorded.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Destination {
    Set,
    NewestLayer,
    Table(Spot),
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
    /// `None` if there is no table, or the key's page must be rebuilt.
    pub(crate) fn destination_in_table(
        &self,
        hash: KeyHash,
        tallied: Added,
        window: Window,
    ) -> Option<Destination> {
        self.table.as_ref()?.spot_for(hash, tallied, window).map(Destination::Table)
    }

    /// Where a key goes now under a key limit. `None` if it needs a page. `lacks_page` says that
    /// the call has found no memory for one.
    pub(crate) fn exact_destination(
        &self,
        key: HashedKey,
        tallied: Added,
        window: Window,
        lacks_page: bool,
    ) -> Option<Destination> {
        if let Some(in_table) = self.destination_in_table(key.hash, tallied, window) {
            return Some(in_table);
        }
        if (self.table.is_none() || lacks_page) && self.small.has_room_for(key.key, window) {
            return Some(Destination::Set);
        }
        lacks_page.then_some(Destination::Nowhere)
    }

    /// Where a key goes now without a key limit. `None` if it needs another layer.
    #[inline(always)]
    pub(crate) fn destination(
        &self,
        key: u64,
        tallied: u64,
        window: Window,
        overfill: Overfill,
    ) -> Option<Destination> {
        let Some(newest) = self.ring.first().filter(|newest| window.is_live(newest.start_ms)) else {
            if self.small.has_room_for(key, window) {
                return Some(Destination::Set);
            }
            return (overfill == Overfill::Any).then_some(Destination::Nowhere);
        };
        let is_recent = window.is_recent(newest.start_ms);
        let capacity = newest.info.shape.capacity;
        let recorded = self.ring.recorded_in(0).saturating_add(tallied);
        let takes_it = match overfill {
            Overfill::None => is_recent && recorded < capacity,
            Overfill::Double => is_recent && recorded / 2 < capacity,
            Overfill::Any => true,
        };
        takes_it.then_some(Destination::NewestLayer)
    }

    /// Records a key in this value alone. Others see it once the value is published.
    #[inline(always)]
    pub(crate) fn record(&mut self, key: HashedKey, destination: Destination, window: Window) {
        match destination {
            Destination::Set => self.small.record(key.key, window),
            Destination::NewestLayer => {
                self.small.remove(key.key);
                self.pending.push(self.ring[0].place_of(key.hash));
                self.ring.count_recorded(1);
            }
            Destination::Table(spot) => {
                self.small.remove(key.key);
                let table = self.table.as_mut().expect("a spot is in a table");
                Arc::make_mut(table).record(key.hash, spot, window);
            }
            Destination::Nowhere => {}
        }
    }

    /// Whether a key is live, and no layer would go on calling it known.
    pub(crate) fn can_end(&self, key: HashedKey, window: Window) -> bool {
        self.find(key, window) != Found::Absent && self.find_in_layers(key.hash, window) == Found::Absent
    }

    /// Ends a key in this value alone.
    pub(crate) fn end(&mut self, key: HashedKey) {
        self.small.remove(key.key);
        if let Some(table) = &mut self.table {
            Arc::make_mut(table).end(key.hash);
        }
    }
}
