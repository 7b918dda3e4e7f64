//! What a principal remembers at one moment, and how a key is found in it.
//!
//! record.rs adds and ends keys, upkeep.rs adds and drops layers, and pages.rs begins the table.

mod growth;
mod live;
mod pages;
mod pending;
mod record;
mod saved;
mod small;
mod table;
mod tallied;
mod upkeep;

pub(crate) use growth::SharedGrowth;
pub(crate) use pending::MOST_PENDING;
pub(crate) use record::{Destination, Overfill};
pub(crate) use saved::SavedKeys;
pub(crate) use small::{SmallSet, SMALL_CAPACITY};
pub(crate) use table::{
    most_bytes as most_table_bytes, Need, Page, Resize, Room, Table, FINGERPRINT_BITS, SLICES,
};
pub(crate) use tallied::Added;

use crate::ring::{HashedKey, KeyHash, Ring, Window};
use crate::sync::Arc;
use pending::Pending;

/// Not `Clone`: [`successor`](Self::successor) makes the next value.
#[repr(C)] // what a known key reads comes first
pub(crate) struct Keys {
    pub(crate) ring: Ring,
    table: Option<Arc<Table>>,
    small: SmallSet,
    /// The ring counts these keys already.
    pending: Pending,
}

/// Whether a key is known.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Found {
    /// Recorded within the last layer period.
    Recent,
    /// Recorded earlier, in the layer with this index. It must be recorded again, or it is
    /// forgotten while it is in use.
    OlderInLayer(usize),
    /// The same, in the exact set.
    OlderInSet,
    /// The same, in the table.
    OlderInTable,
    Absent,
}

impl Keys {
    pub(crate) fn new() -> Self {
        Self::holding(Ring::default(), SmallSet::new())
    }

    fn holding(ring: Ring, small: SmallSet) -> Self {
        Self { ring, table: None, small, pending: Pending::default() }
    }

    /// A copy to change. It names no pending key, so their bits are set first.
    #[inline(always)]
    pub(crate) fn successor(&self) -> Self {
        self.settle();
        Self {
            ring: self.ring.clone(),
            table: self.table.as_ref().map(Table::successor),
            small: self.small.clone(),
            pending: Pending::default(),
        }
    }

    /// Sets the bits of the pending keys, and writes their words.
    #[inline]
    pub(crate) fn settle(&self) {
        if let Some(newest) = self.ring.first() {
            self.pending.settle(newest);
        }
        self.settle_table();
    }

    #[inline]
    pub(crate) fn settle_table(&self) {
        if let Some(table) = &self.table {
            table.settle();
        }
    }

    /// Whether the pending keys take memory of their own.
    pub(crate) fn has_pending_list(&self) -> bool {
        self.pending.is_allocated() || self.table.as_ref().is_some_and(|table| table.has_list_of_writes())
    }

    /// The quick test that nearly all known keys pass. After `false`, [`find`](Self::find) decides.
    #[inline(always)]
    pub(crate) fn is_recent(&self, key: HashedKey, window: Window) -> bool {
        match self.ring.recent(window) {
            Some(newest) => newest.contains(key.hash),
            None => self.is_recent_in_table(key.hash, window) || self.is_recent_in_set(key.key, window),
        }
    }

    #[inline]
    fn is_recent_in_table(&self, hash: KeyHash, window: Window) -> bool {
        self.table.as_ref().is_some_and(|table| table.is_recent(hash, window))
    }

    #[inline]
    fn is_recent_in_set(&self, key: u64, window: Window) -> bool {
        self.small.recorded_ms(key).is_some_and(|recorded_ms| window.is_recent(recorded_ms))
    }

    /// How many of the first keys pass [`is_recent`](Self::is_recent).
    #[inline]
    pub(crate) fn count_recent(&self, keys: &[u64], seed: u64, window: Window) -> usize {
        debug_assert!(keys.len() <= MOST_PENDING);
        match self.ring.recent(window) {
            Some(newest) => newest.count_contained::<MOST_PENDING>(keys, seed),
            None => self.count_recent_without_layer(keys, seed, window),
        }
    }

    fn count_recent_without_layer(&self, keys: &[u64], seed: u64, window: Window) -> usize {
        let mut count = 0;
        loop {
            if let Some(table) = &self.table {
                count += table.count_recent(&keys[count..], seed, window);
            }
            // A table that is out of memory leaves some keys to the set.
            let in_set = keys[count..].iter().take_while(|&&key| self.is_recent_in_set(key, window)).count();
            count += in_set;
            if in_set == 0 || count == keys.len() {
                return count;
            }
        }
    }

    /// Lets the processor fetch all that [`find`](Self::find) may read, so that the misses overlap.
    #[inline(always)]
    pub(crate) fn prefetch(&self, hash: KeyHash) {
        self.ring.prefetch(hash);
        if let Some(table) = &self.table {
            table.prefetch(hash);
        }
    }

    #[inline(always)]
    fn recorded_in_table_ms(&self, hash: KeyHash) -> Option<u64> {
        self.table.as_ref()?.recorded_ms(hash)
    }

    #[inline(always)]
    pub(crate) fn find(&self, key: HashedKey, window: Window) -> Found {
        match self.recorded_in_table_ms(key.hash) {
            Some(recorded_ms) if window.is_recent(recorded_ms) => return Found::Recent,
            Some(recorded_ms) if window.is_live(recorded_ms) => return Found::OlderInTable,
            _ => {}
        }
        // A key that has moved from a layer to the set is still in that layer.
        let in_set = match self.small.recorded_ms(key.key) {
            Some(recorded_ms) if window.is_recent(recorded_ms) => return Found::Recent,
            Some(recorded_ms) if window.is_live(recorded_ms) => Found::OlderInSet,
            _ => Found::Absent,
        };
        match self.find_in_layers(key.hash, window) {
            Found::OlderInLayer(_) if in_set == Found::OlderInSet => in_set,
            Found::Absent => in_set,
            in_layer => in_layer,
        }
    }

    #[inline(always)]
    fn find_in_layers(&self, hash: KeyHash, window: Window) -> Found {
        let is_pending = self.ring.first().is_some_and(|newest| {
            window.is_live(newest.start_ms) && self.pending.completes(newest, newest.place_of(hash))
        });
        let index = if is_pending { Some(0) } else { self.ring.find(hash, window) };
        match index {
            Some(index) if window.is_recent(self.ring[index].start_ms) => Found::Recent,
            Some(index) => Found::OlderInLayer(index),
            None => Found::Absent,
        }
    }

    /// Whether an absent key expired less than a period ago. If so, it was forgotten too soon.
    #[inline(always)]
    pub(crate) fn is_ghost(&self, key: HashedKey, window: Window) -> bool {
        let is_ghost = |recorded_ms| window.is_retained(recorded_ms) && !window.is_live(recorded_ms);
        let is_in_layer = self.ring.iter().any(|layer| is_ghost(layer.start_ms) && layer.contains(key.hash));
        let is_in_table = self.recorded_in_table_ms(key.hash).is_some_and(is_ghost);
        is_in_layer || is_in_table || self.small.recorded_ms(key.key).is_some_and(is_ghost)
    }

    pub(crate) fn has_table(&self) -> bool {
        self.table.is_some()
    }

    pub(crate) fn table_bytes(&self) -> u64 {
        self.table.as_ref().map_or(0, |table| table.bytes())
    }
}
