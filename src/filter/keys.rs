//! What a principal remembers at one moment.
//!
//! | a principal with | new keys go to |
//! |---|---|
//! | up to 64 live keys | the exact set |
//! | more, or a live layer | the newest layer; the exact set is still read until its keys expire |
//!
//! Expiry is by age, so it needs no write. A layer is live for a window W from its start. For one
//! more period it is a ghost, in which only new keys are looked up. After that, the next change
//! drops it. All layers of a period have the same start and expire together. So a key recorded at
//! `t < start + W/L` is known until `start + W`, which is after `t + W(L-1)/L`.
//!
//! # The pending key
//! A value is published in one step, but the bits of a key that it adds to a layer can't be set in
//! the same step. So the value names that key, which counts as recorded. Whoever replaces the value
//! first sets the bits ([`settle`](Keys::settle)).

use super::hash::KeyHash;
use super::layer::Layer;
use super::shape::{Shape, Sizing};
use super::small::{SmallSet, SMALL_CAPACITY};
use super::window::Window;
use crate::memory::Budget;
use crate::snapshot::{Reader, Writer};
use crate::stats::Stats;
use crate::sync::{Arc, Ordering::Relaxed};

#[derive(Clone)]
#[repr(C)] // what a known key reads comes first
pub(crate) struct Keys {
    /// The newest first.
    pub(crate) layers: Arc<[Layer]>,
    pub(crate) small: SmallSet,
    /// A key of the newest layer whose bits may not be set yet.
    pub(crate) pending: Option<KeyHash>,
}

/// A key with its hash, and the window of the call that brings it.
#[derive(Clone, Copy)]
pub(crate) struct Lookup {
    pub(crate) key: u64,
    pub(crate) hash: KeyHash,
    pub(crate) window: Window,
}

/// Whether a key is known.
pub(crate) enum Found<'a> {
    /// Recorded within the last layer period.
    Recent,
    /// Recorded earlier, in this layer or in the exact set. It must be recorded again, or it is
    /// forgotten while it is in use.
    Older(Option<&'a Layer>),
    Absent,
}

/// How many keys more than it has room for a layer takes.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Overfill {
    #[default]
    None,
    /// As many again, while another thread makes the next layer.
    Double,
    /// Any number, because the call has added a layer, or found no memory for one. An overfull
    /// layer has more false positives, which let traffic pass.
    Any,
}

impl Keys {
    pub(crate) fn new() -> Self {
        Self { layers: Arc::default(), small: SmallSet::new(), pending: None }
    }

    fn live_layers(&self, window: Window) -> &[Layer] {
        &self.layers[..self.layers.iter().take_while(|layer| window.is_live(layer.start_ms)).count()]
    }

    /// The newest layer, if it is of this period.
    #[inline]
    pub(crate) fn recent_layer(&self, window: Window) -> Option<&Layer> {
        self.layers.first().filter(|newest| window.is_recent(newest.start_ms))
    }

    /// The layer that takes a key now, if there is one.
    pub(crate) fn writable(&self, window: Window, overfill: Overfill) -> Option<&Layer> {
        self.recent_layer(window).filter(|newest| match overfill {
            Overfill::None => newest.recorded() < newest.info.shape.capacity,
            Overfill::Double => newest.recorded() / 2 < newest.info.shape.capacity,
            Overfill::Any => true,
        })
    }

    #[inline(always)]
    pub(crate) fn find(&self, Lookup { key, hash, window }: Lookup) -> Found<'_> {
        // The cache misses of all layers overlap.
        self.layers.iter().for_each(|layer| layer.prefetch(hash));
        let mut live = self.layers.iter().take_while(|layer| window.is_live(layer.start_ms));
        let layer = live.find(|layer| self.pending == Some(hash) || layer.contains(hash));
        match layer.map(|layer| layer.start_ms).or_else(|| self.small.recorded_ms(key)) {
            Some(recorded_ms) if window.is_recent(recorded_ms) => Found::Recent,
            Some(recorded_ms) if window.is_live(recorded_ms) => Found::Older(layer),
            _ => Found::Absent,
        }
    }

    /// Whether an absent key expired less than a period ago. If so, it was forgotten too soon.
    pub(crate) fn is_ghost(&self, Lookup { key, hash, window }: Lookup) -> bool {
        let is_ghost = |start_ms| window.is_retained(start_ms) && !window.is_live(start_ms);
        self.layers.iter().any(|layer| is_ghost(layer.start_ms) && layer.contains(hash))
            || self.small.recorded_ms(key).is_some_and(is_ghost)
    }

    /// What is remembered after a key is recorded. `None` if that takes another layer.
    pub(crate) fn with(mut self, Lookup { key, hash, window }: Lookup, overfill: Overfill) -> Option<Self> {
        if self.live_layers(window).is_empty() && self.small.has_room_for(key, window) {
            self.small.record(key, window);
            return Some(Self { pending: None, ..self });
        }
        let fits = overfill == Overfill::Any || self.writable(window, overfill).is_some();
        fits.then_some(Self { pending: Some(hash), ..self })
    }

    /// Sets the bits of the pending key. Doing that twice does no harm.
    pub(crate) fn settle(&self) {
        if let (Some(hash), Some(newest)) = (self.pending, self.layers.first()) {
            newest.set(hash);
        }
    }

    /// Start and shape of the next layer. `None` if the newest one has room. Within a period, each
    /// layer has twice the capacity of the one before.
    pub(crate) fn next_layer(&self, sizing: &Sizing, least: u64, window: Window) -> Option<(u64, Shape)> {
        if let Some(newest) = self.recent_layer(window) {
            let Shape { capacity, growth, .. } = newest.info.shape;
            let shape = sizing.shape(capacity.saturating_mul(2), growth.saturating_add(1));
            return (newest.recorded() >= capacity).then_some((newest.start_ms, shape));
        }
        // A new period starts with what the busiest live one needed. So two windows after a burst,
        // nothing is left of its size.
        let periods = self.live_layers(window).chunk_by(|one, next| one.start_ms == next.start_ms);
        let recorded = periods.map(|period| period.iter().map(Layer::recorded).fold(0, u64::saturating_add));
        // A set that overflowed has its 64 keys to record again, and more will come.
        let needed =
            recorded.fold(if self.uses_small(window) { 2 * SMALL_CAPACITY as u64 } else { 0 }, u64::max);
        Some((window.now_ms, sizing.shape(Sizing::grid_capacity(least, needed), 0)))
    }

    /// With a new layer. `None` if that is no longer the next one.
    pub(crate) fn with_layer(&self, layer: &Layer, window: Window) -> Option<Self> {
        let after = |newest: &Layer| (newest.start_ms, newest.info.shape.growth.saturating_add(1));
        let next = self.recent_layer(window).map_or((window.now_ms, 0), after);
        let kept = self.pruned(window);
        let layers = [layer].into_iter().chain(&*kept.layers).cloned().collect();
        (next == (layer.start_ms, layer.info.shape.growth)).then_some(Self { layers, pending: None, ..kept })
    }

    fn uses_small(&self, window: Window) -> bool {
        self.small.entries().any(|(_, recorded_ms)| window.is_retained(recorded_ms))
    }

    /// How many of the oldest layers are past their ghost period.
    pub(crate) fn expired(&self, window: Window) -> usize {
        self.layers.iter().skip_while(|layer| window.is_retained(layer.start_ms)).count()
    }

    /// Without the layers and the exact set that are past their ghost period.
    pub(crate) fn pruned(&self, window: Window) -> Self {
        let mut pruned = self.without_oldest(self.expired(window));
        pruned.small.drop_expired(window);
        pruned
    }

    pub(crate) fn without_oldest(&self, count: usize) -> Self {
        Self { layers: self.layers[..self.layers.len().saturating_sub(count)].into(), ..self.clone() }
    }

    pub(crate) fn layer_bytes(&self) -> u64 {
        self.layers.iter().map(|layer| layer.info.memory.bytes()).sum()
    }

    /// The part of the statistics that follows from what is remembered.
    pub(crate) fn stats(&self, window: Window, seed: u64) -> Stats {
        // A key that was recorded again in a newer layer must not count twice.
        let counts = |&(key, recorded_ms): &(u64, u64)| {
            let mut newer = self.layers.iter().take_while(|layer| layer.start_ms > recorded_ms);
            window.is_live(recorded_ms) && !newer.any(|layer| layer.contains(KeyHash::new(key, seed)))
        };
        let stayed = |layer: &Layer| layer.recorded().saturating_sub(layer.info.moved.load(Relaxed));
        let fill = |layer: &Layer| layer.recorded() as f64 / layer.info.shape.capacity as f64;
        let (small, live) = (self.small.entries().filter(counts).count() as u64, self.live_layers(window));
        let passes: f64 = live.iter().map(|layer| 1.0 - layer.false_positive_rate()).product();
        Stats {
            live_pids: live.iter().map(stayed).fold(small, u64::saturating_add),
            layers: live.len() as u64,
            fill: live.first().map_or(small as f64 / SMALL_CAPACITY as f64, fill),
            false_positive_rate: 1.0 - passes,
            ..Stats::default()
        }
    }

    pub(crate) fn write(&self, writer: &mut Writer, window: Window) {
        self.settle();
        writer.0.push(self.live_layers(window).is_empty().into());
        writer.list(self.small.entries().map(<[_; 2]>::from), Writer::numbers);
        writer.list(self.layers.iter().rev(), |writer, layer| layer.write(writer));
    }

    /// Reads what is of use and fits, the newest layers first. Also returns how many were saved.
    pub(crate) fn read(reader: &mut Reader<'_>, window: Window, budget: &Budget) -> Option<(Self, usize)> {
        let (_open, small, saved) =
            (reader.flag()?, reader.list(Reader::numbers)?, reader.list(Layer::read)?);
        let mut set = SmallSet::new();
        for [key, recorded_ms] in small {
            let then = Window { now_ms: recorded_ms, ..window };
            // A forged snapshot may hold more entries than a set, and loses them.
            if window.is_retained(recorded_ms) && set.has_room_for(key, then) {
                set.record(key, then);
            }
        }
        let of_use = saved.iter().rev().take_while(|(start_ms, ..)| window.is_retained(*start_ms));
        let layers = of_use.map_while(|(_, bytes, make)| budget.reserve(*bytes).map(make)).collect();
        Some((Self { layers, small: set, pending: None }, saved.len()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lookup(key: u64, now_ms: u64) -> Lookup {
        Lookup { key, hash: KeyHash::new(key, 3), window: Window { now_ms, window_ms: 400, period_ms: 100 } }
    }

    /// Records a key, after a layer if that takes one.
    fn with(keys: &Keys, lookup: Lookup) -> Keys {
        keys.settle();
        keys.clone().with(lookup, Overfill::None).unwrap_or_else(|| {
            let (start_ms, shape) =
                keys.next_layer(&Sizing::new(1e-6, 4, 1 << 30), 1, lookup.window).unwrap();
            let layer = Layer::new(start_ms, shape, Budget::new(0).reserve(0).unwrap());
            with(&keys.with_layer(&layer, lookup.window).unwrap(), lookup)
        })
    }

    #[test]
    fn a_key_is_known_before_its_bits_are_set_and_after_its_value_is_replaced() {
        let (grown, one) =
            ((0..70).fold(Keys::new(), |keys, key| with(&keys, lookup(key, 0))), lookup(100, 0));
        let first = with(&grown, one);
        assert!(!first.layers[0].contains(one.hash) && matches!(first.find(one), Found::Recent));
        let forgets = first.clone().with(lookup(200, 0), Overfill::None).unwrap();
        assert!(matches!(forgets.find(one), Found::Absent), "nobody has settled it");
        first.settle();
        assert!(matches!((forgets.find(one), grown.find(one)), (Found::Recent, Found::Recent)));
    }

    #[test]
    fn a_key_goes_from_the_set_to_a_layer_and_expires_with_it() {
        let small = with(&Keys::new(), lookup(1, 0));
        assert!(matches!(small.find(lookup(1, 99)), Found::Recent));
        assert!(matches!(small.find(lookup(1, 399)), Found::Older(None)));
        let grown = (100..164).fold(small, |keys, key| with(&keys, lookup(key, 50)));
        assert!(matches!(grown.find(lookup(1, 399)), Found::Older(None)), "the set stays");
        let (again, later) = (with(&grown, lookup(1, 399)), [798, 799, 899].map(|now_ms| lookup(1, now_ms)));
        again.settle();
        assert_eq!(later.map(|later| matches!(again.find(later), Found::Absent)), [false, true, true]);
        assert_eq!(later.map(|later| again.is_ghost(later)), [false, true, false]);
        assert!(again.pruned(later[2].window).layers.is_empty());
    }

    /// Lookups end at the first layer that has expired, so it would hide the newer period.
    #[test]
    fn a_layer_made_for_an_earlier_period_is_not_added() {
        let grown = (0..70).fold(Keys::new(), |keys, key| with(&keys, lookup(key, 0)));
        let shape = Shape { capacity: 1, blocks: 1, growth: 1 };
        let second = Layer::new(0, shape, Budget::new(0).reserve(0).unwrap());
        let takes = |keys: &Keys| keys.with_layer(&second, lookup(0, 0).window).is_some();
        assert!(takes(&grown) && !takes(&with(&grown, lookup(70, 100))));
    }
}
