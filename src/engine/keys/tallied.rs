//! Keys that a tally has added to a value (src/engine/principal/tally.rs).
//!
//! They all go to one destination: under a key limit to the table's newest period, and otherwise to
//! the newest layer. `is_exact` says which.

use super::{Destination, Keys};
use crate::ring::{KeyHash, Place, Window};
use crate::sync::Arc;

/// What a tally adds to the counts of its value.
#[derive(Clone, Copy, Default)]
pub(crate) struct Added {
    /// New keys.
    pub(crate) keys: u64,
    /// Keys of the table that have moved to its newest period, from each of the three before.
    pub(crate) renewed: [u64; 3],
}

impl Keys {
    /// A key's place as one number. `None` if more must change than that place and some counts.
    #[inline(always)]
    pub(crate) fn place_to_tally(
        &self,
        hash: KeyHash,
        destination: Destination,
        window: Window,
    ) -> Option<u128> {
        match destination {
            Destination::NewestLayer => Some(self.ring[0].place_of(hash).pack()),
            Destination::Table(spot) => self.table.as_ref()?.place_to_tally(hash, spot, window),
            Destination::Set | Destination::Nowhere => None,
        }
    }

    /// How many periods ago the table's word last recorded its key.
    #[inline]
    pub(crate) fn age_at(&self, destination: Destination) -> Option<u64> {
        let Destination::Table(spot) = destination else { return None };
        self.table.as_ref()?.age_of(spot)
    }

    /// Doing that twice does no harm.
    #[inline(always)]
    pub(crate) fn write_tallied(&self, place: u128, is_exact: bool) {
        match &self.table {
            Some(table) if is_exact => table.write_tallied(place),
            _ => self.ring[0].set(Place::unpack(place)),
        }
    }

    /// Counts the keys in this value alone. They must be written.
    pub(crate) fn count_tallied(&mut self, added: Added, is_exact: bool) {
        match &mut self.table {
            Some(table) if is_exact => Arc::make_mut(table).count_tallied(added),
            _ => self.ring.count_recorded(added.keys),
        }
    }
}
