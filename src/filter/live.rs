//! Counts the keys that a principal remembers, and calculates when there will be fewer.
//!
//! A key counts once, where it was last recorded: in the exact set, in the table, or in a layer.
//! When it is recorded again, the newer layer gains it and the older one loses it. The oldest
//! layer is read first, so a key that moves between the layers of this value may count twice, but
//! is not missed. If it moves to the layer of a newer value, no swap can follow on this one.

use super::keys::Keys;
use super::layer::{Counts, Layer};
use super::small::SMALL_CAPACITY;
use super::window::{Cohort, Window};
use crate::stats::Stats;
use std::cmp::Ordering;

impl Keys {
    /// The oldest layer first.
    pub(super) fn counts_of_layers(&self) -> impl Iterator<Item = (&Layer, Counts)> {
        self.layers.iter().enumerate().rev().map(|(index, layer)| {
            let moved = layer.moved();
            (layer, Counts { recorded: self.recorded_in(index), moved })
        })
    }

    /// One cohort for each key of the exact set, for each period of the table, and for each layer.
    fn cohorts(&self, window: Window) -> impl Iterator<Item = Cohort> + '_ {
        let of_set = self.small.entries().map(|(_, recorded_ms)| Cohort { recorded_ms, count: 1 });
        let of_table = self.table.as_ref().map_or(&[][..], |table| table.periods()).iter().copied();
        let of_layers = self.counts_of_layers().map(|(layer, counts)| Cohort {
            recorded_ms: layer.start_ms,
            count: counts.recorded.saturating_sub(counts.moved),
        });
        of_set.chain(of_table).chain(of_layers).filter(move |cohort| window.is_live(cohort.recorded_ms))
    }

    /// The sum saturates, because a restored count may be any number.
    fn live_count(&self, window: Window) -> u64 {
        self.cohorts(window).map(|cohort| cohort.count).fold(0, u64::saturating_add)
    }

    /// Milliseconds until at most `most` keys are live, if none comes again. 0 if that is so now.
    pub(crate) fn wait_for_at_most(&self, most: u64, window: Window) -> u64 {
        let mut excess = self.live_count(window).saturating_sub(most);
        let mut last_expired: Option<u64> = None;
        while excess > 0 {
            let Some(oldest) = self.oldest_after(last_expired, window) else { break };
            excess = excess.saturating_sub(oldest.count);
            last_expired = Some(oldest.recorded_ms);
        }
        match last_expired {
            Some(recorded_ms) => window.window_ms - window.now_ms.saturating_sub(recorded_ms),
            None => 0,
        }
    }

    /// The live keys that expire next, after those that were recorded at `after_ms`.
    fn oldest_after(&self, after_ms: Option<u64>, window: Window) -> Option<Cohort> {
        let later = self.cohorts(window).filter(|cohort| Some(cohort.recorded_ms) > after_ms);
        later.reduce(|oldest, cohort| match cohort.recorded_ms.cmp(&oldest.recorded_ms) {
            Ordering::Less => cohort,
            Ordering::Equal => Cohort { count: oldest.count.saturating_add(cohort.count), ..oldest },
            Ordering::Greater => oldest,
        })
    }

    /// The part of the statistics that follows from what is remembered.
    pub(crate) fn stats(&self, window: Window) -> Stats {
        let live_pids = self.live_count(window);
        let layers = self.live_layers(window);
        let exact_capacity = SMALL_CAPACITY as u64 + self.table.as_ref().map_or(0, |table| table.capacity());
        let fill = match layers.first() {
            Some(newest) => self.recorded_in(0) as f64 / newest.info.shape.capacity as f64,
            None => live_pids as f64 / exact_capacity as f64,
        };
        let passes_all: f64 = layers.iter().map(|layer| 1.0 - layer.false_positive_rate()).product();
        Stats {
            live_pids,
            layers: layers.len() as u64,
            fill,
            false_positive_rate: 1.0 - passes_all,
            ..Stats::default()
        }
    }
}
