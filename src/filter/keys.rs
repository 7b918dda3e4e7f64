//! What a principal remembers at one moment, and how a key is found in it.
//!
//! record.rs adds and ends keys, ring.rs adds and drops layers, and pages.rs begins the table.

use super::hash::{HashedKey, KeyHash};
use super::layer::Layer;
use super::layers::Layers;
use super::pending::{Pending, MOST_PENDING};
use super::small::SmallSet;
use super::table::Table;
use super::window::Window;
use crate::sync::Arc;

/// Not `Clone`: [`successor`](Self::successor) makes the next value.
#[repr(C)] // what a known key reads comes first
pub(crate) struct Keys {
    pub(crate) layers: Layers,
    pub(super) table: Option<Arc<Table>>,
    pub(super) small: SmallSet,
    /// Keys that swaps have added to the newest layer, including the pending ones. It stands here
    /// and not in the layer, so that a swap publishes a key and its count at once.
    pub(super) added_to_newest: u64,
    pub(super) pending: Pending,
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
        Self::holding(&[], SmallSet::new())
    }

    pub(super) fn holding(layers: &[Layer], small: SmallSet) -> Self {
        Self {
            layers: Layers::of(layers),
            table: None,
            small,
            added_to_newest: 0,
            pending: Pending::default(),
        }
    }

    /// A copy to change. It names no pending key, so their bits are set first.
    #[inline(always)]
    pub(crate) fn successor(&self) -> Self {
        self.settle();
        Self {
            layers: self.layers.clone(),
            table: self.table.as_ref().map(Table::successor),
            small: self.small.clone(),
            added_to_newest: self.added_to_newest,
            pending: Pending::default(),
        }
    }

    /// Sets the bits of the pending keys, and writes their words.
    #[inline]
    pub(crate) fn settle(&self) {
        if let Some(newest) = self.layers.first() {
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

    pub(super) fn live_layers(&self, window: Window) -> &[Layer] {
        let live = self.layers.iter().take_while(|layer| window.is_live(layer.start_ms)).count();
        &self.layers[..live]
    }

    /// The newest layer, if it is of this period.
    #[inline]
    pub(super) fn recent_layer(&self, window: Window) -> Option<&Layer> {
        self.layers.first().filter(|newest| window.is_recent(newest.start_ms))
    }

    /// Keys that were recorded in the layer with this index. They came with a swap or without one.
    /// The layer counts both kinds, except for the swaps since it became the newest.
    #[inline]
    pub(super) fn recorded_in(&self, index: usize) -> u64 {
        let added = if index == 0 { self.added_to_newest } else { 0 };
        self.layers[index].recorded().saturating_add(added)
    }

    /// The quick test that nearly all known keys pass. After `false`, [`find`](Self::find) decides.
    #[inline(always)]
    pub(crate) fn is_recent(&self, key: HashedKey, window: Window) -> bool {
        match self.recent_layer(window) {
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
        match self.recent_layer(window) {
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
        self.prefetch_layers(hash);
        if let Some(table) = &self.table {
            table.prefetch(hash);
        }
    }

    #[inline(always)]
    pub(crate) fn prefetch_layers(&self, hash: KeyHash) {
        for layer in self.layers.iter() {
            layer.prefetch(layer.place_of(hash));
        }
    }

    #[inline(always)]
    pub(super) fn recorded_in_table_ms(&self, hash: KeyHash) -> Option<u64> {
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
    pub(super) fn find_in_layers(&self, hash: KeyHash, window: Window) -> Found {
        let live = self.layers.iter().take_while(|layer| window.is_live(layer.start_ms));
        for (index, layer) in live.enumerate() {
            let place = layer.place_of(hash);
            let is_pending = index == 0 && self.pending.completes(layer, place);
            if is_pending || layer.contains_at(place) {
                let is_recent = window.is_recent(layer.start_ms);
                return if is_recent { Found::Recent } else { Found::OlderInLayer(index) };
            }
        }
        Found::Absent
    }

    /// Whether an absent key expired less than a period ago. If so, it was forgotten too soon.
    #[inline(always)]
    pub(crate) fn is_ghost(&self, key: HashedKey, window: Window) -> bool {
        let is_ghost = |recorded_ms| window.is_retained(recorded_ms) && !window.is_live(recorded_ms);
        let is_in_layer =
            self.layers.iter().any(|layer| is_ghost(layer.start_ms) && layer.contains(key.hash));
        let is_in_table = self.recorded_in_table_ms(key.hash).is_some_and(is_ghost);
        is_in_layer || is_in_table || self.small.recorded_ms(key.key).is_some_and(is_ghost)
    }

    pub(crate) fn has_table(&self) -> bool {
        self.table.is_some()
    }

    pub(crate) fn layer_bytes(&self) -> u64 {
        self.layers.iter().map(|layer| layer.info.memory.bytes()).sum()
    }

    pub(crate) fn table_bytes(&self) -> u64 {
        self.table.as_ref().map_or(0, |table| table.bytes())
    }
}
