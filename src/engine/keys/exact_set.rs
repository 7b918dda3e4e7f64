//! The exact set, which stores up to 64 keys of one principal. Unlike a Bloom filter, it has no
//! false positives.
//!
//! The set stores each key with the time at which it was last recorded. It keeps recently expired
//! keys while it has space, so that the engine can count how many of them come back (the statistic
//! `ghost_hits`).
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`keys`](crate::engine::keys#terms).

use crate::ring::Window;
use crate::small_map::{INLINE, SmallMap};

/// The maximum number of keys in an exact set. It is 2 under a model checker, so that a set grows
/// into a Bloom filter within the few steps that the checker can explore.
pub(crate) const EXACT_SET_CAPACITY: usize = if cfg!(tollgate_loom) { 2 } else { 64 };

type RecordedTimes = SmallMap<u64, { EXACT_SET_CAPACITY - INLINE }>;

#[derive(Clone)]
pub(crate) struct ExactSet(RecordedTimes);

impl ExactSet {
    pub(crate) fn new() -> Self {
        Self(RecordedTimes::new())
    }

    #[inline]
    pub(crate) fn is_recent(&self, key: u64, window: Window) -> bool {
        self.recorded_ms(key).is_some_and(|recorded_ms| window.is_recent(recorded_ms))
    }

    pub(crate) fn has_live_key(&self, window: Window) -> bool {
        self.entries().any(|(_, recorded_ms)| window.is_live(recorded_ms))
    }

    /// Returns the time at which a key was last recorded, even if it has expired since. Returns
    /// `None` if the key is not in the set.
    #[inline]
    pub(crate) fn recorded_ms(&self, key: u64) -> Option<u64> {
        self.0.get(key)
    }

    /// Whether the set can record `key`: the set has a free or expired entry, or holds `key`
    /// already.
    pub(crate) fn can_record(&self, key: u64, window: Window) -> bool {
        !self.0.is_full()
            || self.entries().any(|(stored, recorded_ms)| stored == key || !window.is_live(recorded_ms))
    }

    pub(crate) fn record(&mut self, key: u64, window: Window) {
        debug_assert!(self.can_record(key, window));
        self.drop_expired(window);
        let before_ms = self.recorded_ms(key);
        // Evict a recently expired key only if the set has no free entry.
        if before_ms.is_none()
            && self.0.is_full()
            && let Some((oldest, _)) = self.entries().min_by_key(|&(_, recorded_ms)| recorded_ms)
        {
            self.0.remove(oldest);
        }
        self.0.insert(key, window.now_ms.max(before_ms.unwrap_or(0)));
    }

    #[inline]
    pub(crate) fn remove(&mut self, key: u64) {
        self.0.remove(key);
    }

    /// Removes the keys that are neither live nor recently expired.
    pub(crate) fn drop_expired(&mut self, window: Window) {
        self.0.retain(|recorded_ms| window.is_retained(recorded_ms));
    }

    /// Returns each key with the time at which it was last recorded, including expired keys.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.0.entries()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: Window = Window { now_ms: 10, window_ms: 400, period_ms: 100 };

    fn with_all(mut set: ExactSet, keys: impl IntoIterator<Item = u64>, now_ms: u64) -> ExactSet {
        keys.into_iter().for_each(|key| set.record(key, Window { now_ms, ..WINDOW }));
        set
    }

    #[test]
    fn sixty_four_keys_are_exact_and_the_next_is_refused() {
        let set = with_all(ExactSet::new(), 0..64, 10);
        assert!(!set.can_record(64, WINDOW) && set.can_record(63, WINDOW));
        assert!((0..64).all(|key| set.recorded_ms(key) == Some(10)));
        assert!((64..100_000).all(|key| set.recorded_ms(key).is_none()));
        assert!(with_all(ExactSet::new(), [7], 10).recorded_ms(0).is_none());
    }

    #[test]
    fn expired_entries_are_reused_and_recently_expired_ones_last() {
        let set = with_all(with_all(ExactSet::new(), 0..32, 0), 100..131, 50);
        let set = with_all(set, [200, 201], 460);
        assert_eq!((0..32).filter(|&key| set.recorded_ms(key) == Some(0)).count(), 31);
        let set = with_all(set, 300..331, 520);
        assert!((0..32).all(|key| set.recorded_ms(key).is_none()));
        assert_eq!(set.recorded_ms(130), Some(50));
    }

    #[test]
    fn the_ends_of_time_are_legal() {
        let set = with_all(with_all(ExactSet::new(), [1], 0), [2], u64::MAX);
        assert_eq!((set.recorded_ms(2), set.recorded_ms(1)), (Some(u64::MAX), None));
    }
}
