//! Inserts or looks up many keys in one call.
//!
//! The call takes the keys in chunks, and reads the clock and loads the filter's state once for
//! each chunk. It prefetches the cache lines of several keys, so that their cache misses overlap.
//!
//! An insert first tests a *group* of up to 64 keys against the newest Bloom filter
//! [layer](crate::ring#terms). Only the keys that this layer lacks must then be searched for in the
//! older layers, and recorded.

use super::{LayeredBloomFilter, State};
use crate::key::{Key, ToKey, fill_numbers};
use crate::ring::{GROUP, HashedKey, KeyHash};
use crate::sync::Guard;

/// The maximum number of keys in a chunk. All keys of a chunk share one reading of the clock. The
/// number is small, because a chunk is buffered on the caller's stack.
const CHUNK: usize = 2 * GROUP;
/// How many keys ahead of the current one an insert prefetches. More would not help: each key needs
/// several cache lines, and a processor can fetch only a few dozen lines at once.
const PREFETCHED_KEYS: usize = 4;

/// Whether a call inserts its keys, or only looks them up.
#[derive(Clone, Copy)]
pub(crate) enum Operation {
    Insert,
    Contains,
}

impl LayeredBloomFilter {
    /// Does one [`insert`](Self::insert) for each key, in their order, and returns which were new.
    ///
    /// The keys share the fixed cost of a call, and their cache misses overlap. The call is not
    /// atomic: other threads may insert between two of its keys.
    ///
    /// # Examples
    /// ```
    /// use std::time::Duration;
    ///
    /// let seen = tollgate::LayeredBloomFilter::new(1_000_000, Duration::from_hours(1), 0.001)?;
    /// assert_eq!(seen.insert_many(["a", "b", "a"]), [true, true, false]);
    /// assert_eq!(seen.contains_many(["b", "c"]), [true, false]);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn insert_many(&self, keys: impl IntoIterator<Item: ToKey>) -> Vec<bool> {
        self.collect(Operation::Insert, keys.into_iter())
    }

    /// Calls [`contains`](Self::contains) for each key, and returns the answers in the order of the
    /// keys.
    #[must_use]
    pub fn contains_many(&self, keys: impl IntoIterator<Item: ToKey>) -> Vec<bool> {
        self.collect(Operation::Contains, keys.into_iter())
    }

    fn collect(&self, operation: Operation, keys: impl Iterator<Item: ToKey>) -> Vec<bool> {
        let mut all = Vec::with_capacity(keys.size_hint().0);
        self.apply(operation, keys, None, |answers| all.extend_from_slice(answers));
        all
    }

    /// Applies `operation` to each key, and passes the answers to `take`, one chunk at a time.
    ///
    /// `now_ms` is the time for all keys. If it is `None`, the clock is read for each chunk, after
    /// its keys have been taken from `keys`. With an earlier reading, the keys from a slow iterator
    /// would get too old a time, and expire early.
    pub(crate) fn apply(
        &self,
        operation: Operation,
        keys: impl Iterator<Item: ToKey>,
        now_ms: Option<u64>,
        mut take: impl FnMut(&[bool]),
    ) {
        let mut keys = keys.fuse();
        let mut numbers = [0; CHUNK];
        let mut answers = [false; CHUNK];
        while let numbers @ [_, ..] = fill_numbers(&mut numbers, &mut keys, self.seed) {
            let now_ms = now_ms.unwrap_or_else(|| self.settings.clock.now_ms());
            let answers = &mut answers[..numbers.len()];
            match (operation, numbers) {
                // To prepare a group takes longer than a single call.
                (Operation::Insert, &[key]) => answers[0] = self.insert_at(Key::Integer(key), || now_ms),
                (Operation::Contains, &[key]) => answers[0] = self.contains_at(Key::Integer(key), || now_ms),
                (Operation::Insert, _) => self.insert_chunk(numbers, now_ms, answers),
                (Operation::Contains, _) => self.contains_chunk(numbers, now_ms, answers),
            }
            take(answers);
        }
    }

    fn insert_chunk(&self, keys: &[u64], now_ms: u64, are_new: &mut [bool]) {
        let window = self.window_at(self.time.advance(now_ms));
        let mut loaded = self.state.load();
        for (keys, are_new) in keys.chunks(GROUP).zip(are_new.chunks_mut(GROUP)) {
            // A key that is in this period's newest layer needs no claim, and no search of the
            // older layers.
            let newest = State::of(&loaded).ring.recent(window);
            match newest.and_then(|newest| newest.mark_missing::<GROUP>(keys, self.seed, are_new)) {
                Some(0) => {}
                Some(_) => self.record_marked(&mut loaded, keys, are_new),
                None => self.record_each(&mut loaded, keys, are_new),
            }
        }
    }

    /// Records each of up to [`GROUP`] keys, and writes into `are_new` whether it was new.
    #[inline(never)]
    fn record_each(&self, loaded: &mut Guard<State>, keys: &[u64], are_new: &mut [bool]) {
        self.releases.step();
        let hashed = &mut [HashedKey::default(); GROUP][..keys.len()];
        for (hashed, &key) in hashed.iter_mut().zip(keys) {
            *hashed = HashedKey::new(key, self.seed);
        }
        for &key in hashed.iter().take(PREFETCHED_KEYS) {
            State::of(loaded).prefetch(key);
        }
        for (index, is_new) in are_new.iter_mut().enumerate() {
            if let Some(&later) = hashed.get(index + PREFETCHED_KEYS) {
                State::of(loaded).prefetch(later);
            }
            *is_new = self.record(loaded, hashed[index]);
        }
    }

    /// Records the keys that the newest layer lacked. The caller has marked those with `true` in
    /// `are_new`, and this method replaces each mark with whether the key was new.
    #[inline(never)]
    fn record_marked(&self, loaded: &mut Guard<State>, keys: &[u64], are_new: &mut [bool]) {
        self.releases.step();
        let mut indexes = [0; GROUP];
        let indexes = list_marked(are_new, &mut indexes);
        let hashed = &mut [HashedKey::default(); GROUP][..indexes.len()];
        for (hashed, &index) in hashed.iter_mut().zip(indexes) {
            *hashed = HashedKey::new(keys[usize::from(index)], self.seed);
        }
        for &key in hashed.iter().take(PREFETCHED_KEYS) {
            State::of(loaded).prefetch(key);
        }
        let lost_keys = State::of(loaded).losses.keys;
        for (done, (&index, &key)) in indexes.iter().zip(&*hashed).enumerate() {
            if let Some(&later) = hashed.get(done + PREFETCHED_KEYS) {
                State::of(loaded).prefetch(later);
            }
            let index = usize::from(index);
            are_new[index] = self.record(loaded, key);
            if State::of(loaded).losses.keys != lost_keys {
                // An eviction may have dropped the layer in which the unmarked keys were found.
                // They would then be new again, so record all later keys, marked or not.
                return self.record_each(loaded, &keys[index + 1..], &mut are_new[index + 1..]);
            }
        }
    }

    fn contains_chunk(&self, keys: &[u64], now_ms: u64, answers: &mut [bool]) {
        let window = self.window_at(self.time.at(now_ms));
        let loaded = self.state.load();
        for (keys, answers) in keys.chunks(GROUP).zip(answers.chunks_mut(GROUP)) {
            let hashes = &mut [KeyHash::default(); GROUP][..keys.len()];
            for (hash, &key) in hashes.iter_mut().zip(keys) {
                *hash = KeyHash::new(key, self.seed);
            }
            State::of(&loaded).ring.contains_each(hashes, window, answers);
        }
        if self.needs_cleanup(State::of(&loaded), window) {
            self.clean_up(now_ms);
        }
        if self.exact_keys.is_live(window) {
            for (answer, &key) in answers.iter_mut().zip(keys) {
                *answer |= self.exact_keys.contains(key, window);
            }
        }
    }
}

/// Returns the indexes at which `marks` is `true`, using `indexes` as the buffer. The loop does not
/// branch on a mark, because the processor would often mispredict a mix of new and repeated keys.
#[inline]
fn list_marked<'a>(marks: &[bool], indexes: &'a mut [u8; GROUP]) -> &'a [u8] {
    let mut count = 0;
    for (index, &is_marked) in marks.iter().enumerate() {
        indexes[count] = index as u8;
        count += usize::from(is_marked);
    }
    &indexes[..count]
}
