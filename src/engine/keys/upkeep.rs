//! Adds layers to a principal's keys, and drops the parts that have expired.

use super::{Keys, SMALL_CAPACITY};
use crate::ring::{Layer, Window};

impl Keys {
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
    use crate::engine::keys::{Found, Overfill, SharedGrowth};
    use crate::memory::Releases;
    use crate::ring::shape::Shape;
    use crate::ring::HashedKey;

    fn hashed(key: u64) -> HashedKey {
        HashedKey::new(key, 3)
    }

    fn at(now_ms: u64) -> Window {
        Window { now_ms, window_ms: 400, period_ms: 100 }
    }

    fn layer(start_ms: u64, shape: Shape) -> Layer {
        Layer::new(start_ms, shape, &Releases::new()).unwrap()
    }

    /// Records a key, after a layer if that takes one.
    fn with(keys: &Keys, key: u64, now_ms: u64) -> Keys {
        let window = at(now_ms);
        let mut next = keys.successor();
        if next.destination(key, 0, window, Overfill::None).is_none() {
            let (start_ms, shape) =
                SharedGrowth::new(1e-6, 4, 1 << 30).next_layer(&next, None, 0, window).unwrap();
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
