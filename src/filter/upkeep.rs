//! Adds layers to a principal's keys, and drops the parts that have expired.

use super::keys::Keys;
use super::layer::Layer;
use super::shape::{Demand, Shape, Sizing};
use super::small::SMALL_CAPACITY;
use super::window::Window;

impl Keys {
    /// Start and shape of the next layer. `None` if the newest one has room.
    pub(crate) fn next_layer(&self, sizing: &Sizing, least: u64, window: Window) -> Option<(u64, Shape)> {
        let Some(newest) = self.ring.recent(window) else {
            let needed = sizing.keys_to_plan_for(least, self.demand(window)).max(self.needed_for_set(window));
            let is_guess = least < needed && self.ring.live(window).is_empty();
            let shape = sizing.first_shape(least, needed);
            return Some((window.now_ms, if is_guess { sizing.with_share_unused(shape) } else { shape }));
        };
        if self.ring.room(window) > 0 {
            return None;
        }
        let period = self.ring.iter().take_while(|layer| layer.start_ms == newest.start_ms);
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
        let periods = self.ring.live(window).chunk_by(|one, next| one.start_ms == next.start_ms);
        for (age, period) in periods.enumerate() {
            let counts = (first..first + period.len()).map(|index| self.ring.recorded_in(index));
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
            && self.ring.live(window).is_empty()
            && self.small.entries().all(|(_, recorded_ms)| window.is_live(recorded_ms))
    }

    pub(crate) fn add_layer(&mut self, layer: &Layer, window: Window) {
        debug_assert!(self.ring.is_next(layer, window));
        self.drop_expired(window);
        self.ring.add(layer.clone());
    }

    /// Whether there is a table without a live key.
    pub(crate) fn has_expired_table(&self, window: Window) -> bool {
        self.table.as_ref().is_some_and(|table| !window.is_live(table.newest_start_ms()))
    }

    /// Whether [`drop_expired`](Self::drop_expired) would drop a layer or the table.
    pub(crate) fn has_expired_parts(&self, window: Window) -> bool {
        self.ring.expired(window) > 0 || self.has_expired_table(window)
    }

    /// Drops the layers and the keys of the exact set that are past their ghost period, and a table
    /// without a live key.
    pub(crate) fn drop_expired(&mut self, window: Window) {
        self.ring.keep_newest(self.ring.len() - self.ring.expired(window), window);
        self.small.drop_expired(window);
        if self.has_expired_table(window) {
            self.table = None;
        }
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
        assert!(!first.ring[0].contains(key.hash));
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
        assert!(again.ring.is_empty());
    }
}
