//! The ring of layers: when a layer is added, how large it is, and when it is dropped.
//!
//! Expiry is by age, so it needs no write. A layer is live for a window W from its start. For one
//! more period it is a ghost, in which only new keys are looked up. After that, the next change
//! drops it. All layers of a period have the same start and expire together. So a key recorded at
//! `t < start + W/L` is known until `start + W`, which is after `t + W(L-1)/L`.

use super::keys::Keys;
use super::layer::Layer;
use super::layers::Layers;
use super::shape::{Demand, Shape, Sizing};
use super::small::SMALL_CAPACITY;
use super::window::Window;

impl Keys {
    /// Whether this period has no layer with room.
    pub(crate) fn needs_layer(&self, window: Window) -> bool {
        self.recent_layer(window).is_none_or(|newest| self.recorded_in(0) >= newest.info.shape.capacity)
    }

    /// Start and shape of the next layer. `None` if the newest one has room.
    pub(crate) fn next_layer(&self, sizing: &Sizing, least: u64, window: Window) -> Option<(u64, Shape)> {
        let Some(newest) = self.recent_layer(window) else {
            let needed = sizing.keys_to_plan_for(least, self.demand(window)).max(self.needed_for_set(window));
            let is_guess = least < needed && self.live_layers(window).is_empty();
            let shape = sizing.first_shape(least, needed);
            return Some((window.now_ms, if is_guess { sizing.with_share_unused(shape) } else { shape }));
        };
        if !self.needs_layer(window) {
            return None;
        }
        let period = self.layers.iter().take_while(|layer| layer.start_ms == newest.start_ms);
        let full: Vec<_> = period.map(|layer| layer.info.shape).collect();
        let recorded: f64 = full.iter().map(|shape| shape.capacity as f64).sum();
        let elapsed_ms = window.now_ms.saturating_sub(newest.start_ms);
        let still_to_come = recorded * (window.period_ms - elapsed_ms) as f64 / elapsed_ms.max(1) as f64;
        let busiest = self.demand(window).busiest;
        Some((newest.start_ms, sizing.further_shape(&full, still_to_come as u64, busiest)))
    }

    /// A set that overflowed has its 64 keys to record again, and more will come.
    fn needed_for_set(&self, window: Window) -> u64 {
        let uses_set = self.small.entries().any(|(_, recorded_ms)| window.is_retained(recorded_ms));
        if uses_set {
            2 * SMALL_CAPACITY as u64
        } else {
            0
        }
    }

    /// Only live periods count. So two windows after a burst, nothing is left of its size.
    pub(super) fn demand(&self, window: Window) -> Demand {
        let mut demand = Demand::default();
        let mut first = 0;
        let periods = self.live_layers(window).chunk_by(|one, next| one.start_ms == next.start_ms);
        for (age, period) in periods.enumerate() {
            let counts = (first..first + period.len()).map(|index| self.recorded_in(index));
            let recorded = counts.fold(0, u64::saturating_add);
            if let Some(count) = demand.by_period.get_mut(age) {
                *count = recorded;
            }
            if age == 1 {
                demand.is_second_whole = period.iter().any(|layer| layer.info.shape.growth == 0);
            }
            demand.busiest = demand.busiest.max(recorded);
            first += period.len();
        }
        demand
    }

    /// Whether the exact set is full of live keys, and no layer is live.
    pub(crate) fn needs_first_layer(&self, window: Window) -> bool {
        self.small.len() == SMALL_CAPACITY
            && self.live_layers(window).is_empty()
            && self.small.entries().all(|(_, recorded_ms)| window.is_live(recorded_ms))
    }

    /// The live keys of the oldest layer that have not moved to a newer one.
    pub(crate) fn lost_with_oldest_layer(&self, window: Window) -> u64 {
        let oldest = self.counts_of_layers().next().filter(|(layer, _)| window.is_live(layer.start_ms));
        // A false positive is in no count, so even a layer that seems empty may hold a key.
        oldest.map_or(0, |(_, counts)| counts.recorded.saturating_sub(counts.moved).max(1))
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
        self.layers = Layers::of(&layers);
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
        self.layers = Layers::of(&self.layers[..kept]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::filter::{Found, HashedKey, Overfill};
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
        if next.destination(key, 0, window, Overfill::None).is_none() {
            let (start_ms, shape) = next.next_layer(&Sizing::new(1e-6, 4, 1 << 30), 1, window).unwrap();
            next.add_layer(&layer(start_ms, shape), window);
        }
        let destination = next.destination(key, 0, window, Overfill::None).unwrap();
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
