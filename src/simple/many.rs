//! Gives a filter many keys in one call.

use super::{bloom_filter::OWNER, LayeredBloomFilter, ToKey};
use crate::Decision;

/// Keys in one call of the engine. They wait on the caller's stack, which may be small.
const CHUNK: usize = 128;

/// What to do with each key.
#[derive(Clone, Copy)]
pub(crate) enum Operation {
    Insert,
    Contains,
}

impl LayeredBloomFilter {
    /// Does one [`insert`](Self::insert) for each key, in their order, and returns which were new.
    ///
    /// The keys share the work of a call, and their cache misses overlap. Calls of other threads
    /// may come in between.
    ///
    /// # Examples
    /// ```
    /// use std::time::Duration;
    ///
    /// let seen = tollgate::LayeredBloomFilter::new(1_000_000, Duration::from_secs(3600), 0.001)?;
    /// assert_eq!(seen.insert_many(["a", "b", "a"]), [true, true, false]);
    /// assert_eq!(seen.contains_many(["b", "c"]), [true, false]);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn insert_many(&self, keys: impl IntoIterator<Item: ToKey>) -> Vec<bool> {
        self.collect(Operation::Insert, keys.into_iter())
    }

    /// Returns the answer of [`contains`](Self::contains) for each key, in their order.
    #[must_use]
    pub fn contains_many(&self, keys: impl IntoIterator<Item: ToKey>) -> Vec<bool> {
        self.collect(Operation::Contains, keys.into_iter())
    }

    fn collect(&self, operation: Operation, keys: impl Iterator<Item: ToKey>) -> Vec<bool> {
        let mut all = Vec::with_capacity(keys.size_hint().0);
        self.apply(operation, keys, None, |answers| all.extend_from_slice(answers));
        all
    }

    /// Passes the answers to `take`, chunk by chunk. Without `now_ms`, it reads the clock after it
    /// has got each chunk, so that a slow iterator shortens no key's window.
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
        loop {
            let mut count = 0;
            for (number, key) in numbers.iter_mut().zip(&mut keys) {
                *number = key.with_key(|key| key.number(&self.engine));
                count += 1;
            }
            if count == 0 {
                return;
            }
            let now_ms = now_ms.unwrap_or_else(|| self.clock.now_ms());
            let numbers = &numbers[..count];
            let answers = &mut answers[..count];
            match operation {
                Operation::Insert => self.insert_chunk(numbers, now_ms, answers),
                Operation::Contains => self.engine.contains_many(OWNER, numbers, now_ms, answers),
            }
            take(answers);
        }
    }

    fn insert_chunk(&self, keys: &[u64], now_ms: u64, are_new: &mut [bool]) {
        self.sweeper.step_if_due(&self.engine, now_ms);
        let decisions = &mut [Decision::Known; CHUNK][..keys.len()];
        self.engine.track_many(OWNER, keys, now_ms, decisions);
        for (is_new, decision) in are_new.iter_mut().zip(decisions) {
            *is_new = *decision == Decision::Admitted;
        }
    }
}
