//! What a principal remembers at one moment.
//!
//! | a principal with | new keys go to |
//! |---|---|
//! | up to 64 live keys | the exact set |
//! | more, or a live layer | the newest layer; the exact set is still read until its keys expire |
//! | more under a key limit | the table; keys of the exact set and of layers move there when due |
//!
//! A key of the table stays there until it expires, even if the limit is removed.
//!
//! Expiry is by age, so it needs no write. A layer is live for a window W from its start. For one
//! more period it is a ghost, in which only new keys are looked up. After that, the next change
//! drops it. All layers of a period have the same start and expire together. So a key recorded at
//! `t < start + W/L` is known until `start + W`, which is after `t + W(L-1)/L`.

use super::hash::{HashedKey, KeyHash};
use super::layer::{Layer, Place};
use super::pending::{Pending, MOST_PENDING};
use super::shape::{Shape, Sizing};
use super::small::{SmallSet, SMALL_CAPACITY};
use super::table::{Spot, Table};
use super::window::Window;
use crate::sync::Arc;

/// Not `Clone`: [`successor`](Self::successor) makes the next value.
#[repr(C)] // what a known key reads comes first
pub(crate) struct Keys {
    /// The newest first.
    pub(crate) layers: Arc<[Layer]>,
    pub(super) table: Option<Arc<Table>>,
    pub(super) small: SmallSet,
    /// Keys that swaps have added to the newest layer, including the pending ones. It stands here
    /// and not in the layer, so that a swap publishes a key and its count at once.
    added_to_newest: u64,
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
    pub(crate) fn new() -> Self {
        Self::holding(Vec::new(), SmallSet::new())
    }

    pub(super) fn holding(layers: Vec<Layer>, small: SmallSet) -> Self {
        Self { layers: layers.into(), table: None, small, added_to_newest: 0, pending: Pending::default() }
    }

    /// A copy to change. It names no pending key, so their bits are set first.
    #[inline(always)]
    pub(crate) fn successor(&self) -> Self {
        self.settle();
        Self {
            layers: Arc::clone(&self.layers),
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
    fn recent_layer(&self, window: Window) -> Option<&Layer> {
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
        let Some(newest) = self.recent_layer(window) else {
            return self.count_recent_without_layer(keys, seed, window);
        };
        // All blocks are on their way before the first one is tested.
        let mut places = [Place::default(); MOST_PENDING];
        for (place, &key) in places.iter_mut().zip(keys) {
            *place = newest.place_of(KeyHash::new(key, seed));
            newest.prefetch(*place);
        }
        places[..keys.len()].iter().take_while(|&&place| newest.contains_at(place)).count()
    }

    fn count_recent_without_layer(&self, keys: &[u64], seed: u64, window: Window) -> usize {
        let mut count = 0;
        loop {
            if let Some(table) = &self.table {
                count += table.count_recent(&keys[count..], seed, window);
            }
            // In a table's first period, some keys are still in the set.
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
        for layer in self.layers.iter() {
            layer.prefetch(layer.place_of(hash));
        }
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

    /// `None` if there is no table, or the key's page must be rebuilt.
    pub(crate) fn destination_in_table(&self, hash: KeyHash, window: Window) -> Option<Destination> {
        self.table.as_ref()?.spot_for(hash, window).map(Destination::Table)
    }

    pub(crate) fn has_table(&self) -> bool {
        self.table.is_some()
    }

    /// Where a key goes now under a key limit. `None` if it needs a page.
    pub(crate) fn exact_destination(
        &self,
        key: HashedKey,
        window: Window,
        overfill: Overfill,
    ) -> Option<Destination> {
        if let Some(in_table) = self.destination_in_table(key.hash, window) {
            return Some(in_table);
        }
        let has_given_up = self.table.as_ref().is_some_and(|table| table.has_given_up(key.hash, window));
        let is_out_of_memory = has_given_up || overfill == Overfill::Any;
        if (self.table.is_none() || is_out_of_memory) && self.small.has_room_for(key.key, window) {
            return Some(Destination::Set);
        }
        is_out_of_memory.then_some(Destination::Nowhere)
    }

    /// Where a key goes now without a key limit. `None` if it needs another layer.
    #[inline(always)]
    pub(crate) fn destination(&self, key: u64, window: Window, overfill: Overfill) -> Option<Destination> {
        let Some(newest) = self.layers.first().filter(|newest| window.is_live(newest.start_ms)) else {
            if self.small.has_room_for(key, window) {
                return Some(Destination::Set);
            }
            return (overfill == Overfill::Any).then_some(Destination::Nowhere);
        };
        let is_recent = window.is_recent(newest.start_ms);
        let capacity = newest.info.shape.capacity;
        let takes_it = match overfill {
            Overfill::None => is_recent && self.recorded_in(0) < capacity,
            Overfill::Double => is_recent && self.recorded_in(0) / 2 < capacity,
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
                self.pending.push(self.layers[0].place_of(key.hash));
                self.added_to_newest += 1;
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

    /// Start and shape of the next layer. `None` if the newest one has room. Within a period, each
    /// layer has twice the capacity of the one before.
    pub(crate) fn next_layer(&self, sizing: &Sizing, least: u64, window: Window) -> Option<(u64, Shape)> {
        let Some(newest) = self.recent_layer(window) else {
            let capacity = Sizing::grid_capacity(least, self.needed_for_a_period(window));
            return Some((window.now_ms, sizing.shape(capacity, 0)));
        };
        let Shape { capacity, growth, .. } = newest.info.shape;
        if self.recorded_in(0) < capacity {
            return None;
        }
        Some((newest.start_ms, sizing.shape(capacity.saturating_mul(2), growth.saturating_add(1))))
    }

    /// What the busiest live period needed. So two windows after a burst, nothing is left of its
    /// size.
    fn needed_for_a_period(&self, window: Window) -> u64 {
        // A set that overflowed has its 64 keys to record again, and more will come.
        let uses_set = self.small.entries().any(|(_, recorded_ms)| window.is_retained(recorded_ms));
        let mut needed = if uses_set { 2 * SMALL_CAPACITY as u64 } else { 0 };
        let mut first = 0;
        for period in self.live_layers(window).chunk_by(|one, next| one.start_ms == next.start_ms) {
            let recorded = (first..first + period.len()).map(|index| self.recorded_in(index));
            needed = needed.max(recorded.fold(0, u64::saturating_add));
            first += period.len();
        }
        needed
    }

    /// Whether a layer is still the next one. Another thread may have added one since it was made.
    pub(crate) fn is_next(&self, layer: &Layer, window: Window) -> bool {
        let next = match self.recent_layer(window) {
            Some(newest) => (newest.start_ms, newest.info.shape.growth.saturating_add(1)),
            None => (window.now_ms, 0),
        };
        next == (layer.start_ms, layer.info.shape.growth)
    }

    pub(crate) fn add_layer(&mut self, layer: &Layer, window: Window) {
        debug_assert!(self.is_next(layer, window));
        self.drop_expired(window);
        let mut layers = vec![layer.clone()];
        layers.extend(self.layers.iter().cloned());
        if let Some(newest_before) = layers.get_mut(1) {
            newest_before.published = newest_before.published.saturating_add(self.added_to_newest);
        }
        self.added_to_newest = 0;
        self.layers = layers.into();
    }

    /// How many of the oldest layers are past their ghost period.
    pub(crate) fn expired(&self, window: Window) -> usize {
        self.layers.iter().skip_while(|layer| window.is_retained(layer.start_ms)).count()
    }

    /// Whether there is a table without a live key.
    pub(crate) fn has_expired_table(&self, window: Window) -> bool {
        self.table.as_ref().is_some_and(|table| !window.is_live(table.newest_start_ms()))
    }

    /// Whether [`drop_expired`](Self::drop_expired) would drop a layer or the table.
    pub(crate) fn has_expired_parts(&self, window: Window) -> bool {
        self.expired(window) > 0 || self.has_expired_table(window)
    }

    /// Drops the layers and the keys of the exact set that are past their ghost period, and a table
    /// without a live key.
    pub(crate) fn drop_expired(&mut self, window: Window) {
        self.drop_oldest_layers(self.expired(window));
        self.small.drop_expired(window);
        if self.has_expired_table(window) {
            self.table = None;
        }
    }

    pub(crate) fn drop_oldest_layers(&mut self, count: usize) {
        let kept = self.layers.len().saturating_sub(count);
        self.layers = self.layers[..kept].into();
    }

    pub(crate) fn layer_bytes(&self) -> u64 {
        self.layers.iter().map(|layer| layer.info.memory.bytes()).sum()
    }

    pub(crate) fn table_bytes(&self) -> u64 {
        self.table.as_ref().map_or(0, |table| table.bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::memory::Budget;

    fn hashed(key: u64) -> HashedKey {
        HashedKey::new(key, 3)
    }

    fn at(now_ms: u64) -> Window {
        Window { now_ms, window_ms: 400, period_ms: 100 }
    }

    fn layer(start_ms: u64, shape: Shape) -> Layer {
        Layer::new(start_ms, shape, Budget::new(0).reserve(0).unwrap())
    }

    /// Records a key, after a layer if that takes one.
    fn with(keys: &Keys, key: u64, now_ms: u64) -> Keys {
        let window = at(now_ms);
        let mut next = keys.successor();
        if next.destination(key, window, Overfill::None).is_none() {
            let (start_ms, shape) = next.next_layer(&Sizing::new(1e-6, 4, 1 << 30), 1, window).unwrap();
            next.add_layer(&layer(start_ms, shape), window);
        }
        let destination = next.destination(key, window, Overfill::None).unwrap();
        next.record(hashed(key), destination, window);
        next
    }

    fn grown() -> Keys {
        (0..70).fold(Keys::new(), |keys, key| with(&keys, key, 0))
    }

    #[test]
    fn a_key_is_known_before_its_bits_are_set_and_after_its_value_is_replaced() {
        let key = hashed(100);
        let first = with(&grown(), 100, 0);
        assert!(!first.layers[0].contains(key.hash));
        assert_eq!(first.find(key, at(0)), Found::Recent);
        assert_eq!(with(&first, 200, 0).find(key, at(0)), Found::Recent);
    }

    #[test]
    fn a_key_goes_from_the_set_to_a_layer_and_expires_with_it() {
        let key = hashed(1);
        let small = with(&Keys::new(), 1, 0);
        assert_eq!(
            [99, 100, 400].map(|now_ms| small.find(key, at(now_ms))),
            [Found::Recent, Found::OlderInSet, Found::Absent]
        );
        let grown = (100..164).fold(small, |keys, key| with(&keys, key, 50));
        assert_eq!(grown.find(key, at(399)), Found::OlderInSet, "the set stays");
        let mut again = with(&grown, 1, 399).successor();
        let later = [798, 799, 899].map(at);
        assert_eq!(later.map(|later| again.find(key, later) == Found::Absent), [false, true, true]);
        assert_eq!(later.map(|later| again.is_ghost(key, later)), [false, true, false]);
        again.drop_expired(later[2]);
        assert!(again.layers.is_empty());
    }

    /// Lookups end at the first layer that has expired, so it would hide the newer period.
    #[test]
    fn a_layer_made_for_an_earlier_period_is_not_added() {
        let second = layer(0, Shape { capacity: 1, blocks: 1, growth: 1 });
        assert!(grown().is_next(&second, at(0)));
        assert!(!with(&grown(), 70, 100).is_next(&second, at(0)));
    }
}
