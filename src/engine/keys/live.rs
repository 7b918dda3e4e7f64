//! Counts a principal's live keys, and calculates when there will be fewer.
//!
//! A key counts once, in the store where it was last recorded. A *cohort* is a group of keys that
//! share a recording time, and so expire together.
//!
//! While other threads move keys to newer layers, a key may count twice.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`keys`](crate::engine::keys#terms).

use super::{EXACT_KEYS, Keys, Table};
use crate::ring::{Cohort, Window};
use crate::stats::Stats;

impl Keys {
    /// Calls `visit` with each live cohort that is not empty. A cohort is a layer, or the table's
    /// keys of one period.
    #[inline(always)]
    fn for_each_cohort(&self, window: Window, mut visit: impl FnMut(Cohort)) {
        let mut visit = |recorded_ms, count| {
            if count > 0 && window.is_live(recorded_ms) {
                visit(Cohort { recorded_ms, count });
            }
        };
        if let Some(table) = self.table() {
            table.cohorts(window).for_each(|period| visit(period.recorded_ms, period.count));
        }
        // The oldest layer is read first, so a key that moves between these layers is not missed. A
        // key is missed if it moves to a layer that was added after `self` was loaded. But adding
        // that layer has replaced the principal, so any compare-and-swap that relies on this count
        // fails.
        for (layer, counts) in self.ring.counts() {
            visit(layer.start_ms, counts.held());
        }
    }

    /// Returns the number of live keys that were recorded at `since_ms` or later, and the recording
    /// time of the oldest one.
    #[inline(always)]
    fn live_since(&self, since_ms: u64, window: Window) -> Cohort {
        let mut all = Cohort { recorded_ms: u64::MAX, count: 0 };
        self.for_each_cohort(window, |cohort| {
            if cohort.recorded_ms >= since_ms {
                all.recorded_ms = all.recorded_ms.min(cohort.recorded_ms);
                // Saturate, because counts that were restored from a snapshot may be any number.
                all.count = all.count.saturating_add(cohort.count);
            }
        });
        all
    }

    pub(crate) fn live_count(&self, window: Window) -> u64 {
        self.live_since(0, window).count
    }

    /// Returns the milliseconds until at most `max_keys` keys are live, if no key is recorded
    /// meanwhile. Returns 0 if that is true now.
    #[inline(always)]
    pub(crate) fn wait_for_at_most(&self, max_keys: u64, window: Window) -> u64 {
        let mut wait_ms = 0;
        let mut since_ms = 0;
        loop {
            let left = self.live_since(since_ms, window);
            if left.count <= max_keys {
                return wait_ms;
            }
            wait_ms = window.window_ms - window.now_ms.saturating_sub(left.recorded_ms);
            // At least one key expires after that wait. If there is only one too many, that is
            // enough, and no second pass is needed.
            match left.recorded_ms.checked_add(1) {
                Some(later_ms) if left.count - 1 > max_keys => since_ms = later_ms,
                _ => return wait_ms,
            }
        }
    }

    /// Returns the statistics that describe the stored keys, such as their number and memory. The
    /// other fields have their default values. `uncounted` is the number of keys that the newest
    /// layer has got since this value was published.
    pub(crate) fn stats(&self, uncounted: u64, window: Window) -> Stats {
        let layers = self.ring.live(window);
        let live_pids = self.live_count(window).saturating_add(if layers.is_empty() { 0 } else { uncounted });
        let exact_capacity = self.table().map_or(EXACT_KEYS, Table::capacity);
        let fill = match layers.first() {
            Some(newest) => {
                self.ring.recorded_in(0).saturating_add(uncounted) as f64 / newest.info.shape.capacity as f64
            }
            None => live_pids as f64 / exact_capacity.max(live_pids) as f64,
        };
        Stats {
            live_pids,
            layers: layers.len() as u64,
            bytes: self.ring.bytes() + self.table().map_or(0, |table| table.bytes(window)),
            fill,
            ..Stats::default()
        }
    }
}
