//! The exact set of a small principal: up to 64 keys, each with the time when it was last recorded.
//! It has no false positives.
//!
//! A set is a plain value. To record a key, the principal gets another one.

use super::window::Window;

/// Two under a model checker, so that a set grows into a filter within the steps it can explore.
pub(crate) const SMALL_CAPACITY: usize = if cfg!(tollgate_loom) { 2 } else { 64 };

/// `used` and the first keys share a cache line.
#[derive(Clone)]
#[repr(C)]
pub(crate) struct SmallSet {
    /// The entries that hold a key are the first ones. No key has two.
    used: usize,
    keys: [u64; SMALL_CAPACITY],
    recorded_ms: [u64; SMALL_CAPACITY],
}

impl SmallSet {
    /// With the two counts of its `Arc`.
    pub(crate) const BYTES: u64 = (size_of::<Self>() + 2 * size_of::<usize>()) as u64;

    pub(crate) const EMPTY: Self =
        Self { used: 0, keys: [0; SMALL_CAPACITY], recorded_ms: [0; SMALL_CAPACITY] };

    #[inline]
    fn index_of(&self, key: u64) -> Option<usize> {
        self.keys[..self.used].iter().position(|&held| held == key)
    }

    /// When a key was last recorded, however long ago.
    #[inline]
    pub(crate) fn recorded_ms(&self, key: u64) -> Option<u64> {
        self.index_of(key).map(|index| self.recorded_ms[index])
    }

    /// The set after a key is recorded. `None` if all entries are live.
    pub(crate) fn with(&self, key: u64, window: Window) -> Option<Self> {
        let oldest = (0..self.used).min_by_key(|&index| self.recorded_ms[index]);
        // An entry that can still show a ghost is used last.
        let index = self
            .index_of(key)
            .or(oldest.filter(|&index| !window.is_retained(self.recorded_ms[index])))
            .or((self.used < SMALL_CAPACITY).then_some(self.used))
            .or(oldest.filter(|&index| !window.is_live(self.recorded_ms[index])))?;
        let mut next = self.clone();
        next.used = self.used.max(index + 1);
        next.keys[index] = key;
        next.recorded_ms[index] = window.now_ms.max(self.recorded_ms[index]);
        Some(next)
    }

    /// The keys, and when each was last recorded.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.keys.iter().copied().zip(self.recorded_ms).take(self.used)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: Window = Window { now_ms: 10, window_ms: 400, period_ms: 100 };

    fn with_all(set: SmallSet, keys: impl IntoIterator<Item = u64>, now_ms: u64) -> SmallSet {
        keys.into_iter().fold(set, |set, key| set.with(key, Window { now_ms, ..WINDOW }).unwrap())
    }

    #[test]
    fn sixty_four_keys_are_exact_and_the_next_is_refused() {
        let set = with_all(SmallSet::EMPTY, 0..64, 10);
        assert!(set.with(64, WINDOW).is_none() && set.with(63, WINDOW).is_some());
        assert!((0..64).all(|key| set.recorded_ms(key) == Some(10)));
        assert!((64..100_000).all(|key| set.recorded_ms(key).is_none()));
        assert!(with_all(SmallSet::EMPTY, [7], 10).recorded_ms(0).is_none());
    }

    #[test]
    fn expired_entries_are_used_again_and_ghosts_last() {
        let set = with_all(with_all(SmallSet::EMPTY, 0..32, 0), 100..131, 50);
        let set = with_all(set, [200, 201], 460);
        assert_eq!((set.recorded_ms(0), set.recorded_ms(1)), (None, Some(0)));
        let set = with_all(set, 300..331, 520);
        assert!((0..32).all(|key| set.recorded_ms(key).is_none()));
        assert_eq!(set.recorded_ms(130), Some(50));
    }

    #[test]
    fn the_ends_of_time_are_legal() {
        let set = with_all(with_all(SmallSet::EMPTY, [1], 0), [2], u64::MAX);
        assert_eq!((set.recorded_ms(2), set.recorded_ms(1)), (Some(u64::MAX), None));
    }
}
