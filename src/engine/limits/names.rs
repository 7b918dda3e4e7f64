//! A map from names to values, read and written without locks.
//!
//! The map is a fixed array of buckets, with one bucket for every two expected names. A bucket is
//! an immutable list in an arc-swap cell ([`Swap`]). A change publishes a new list by
//! compare-and-swap, and the last reader of the old list frees it. So names that come and go leave
//! no memory behind, however many threads there are.
//!
//! Each further name in a bucket costs a lookup one comparison. A seeded hash chooses the bucket,
//! so nobody can pick names that collide.

use crate::sync::{Arc, Swap};
use xxhash_rust::xxh3::xxh3_64_with_seed;

const NAMES_PER_BUCKET: u32 = 2;

type Bucket<V> = Swap<Box<[(Arc<str>, V)]>>;

pub(crate) struct NameMap<V> {
    buckets: Box<[Bucket<V>]>,
    seed: u64,
}

impl<V: Clone> NameMap<V> {
    /// Creates an empty map that is sized for `expected` names. More names fit, but make lookups
    /// slower.
    pub(crate) fn new(expected: u32, seed: u64) -> Self {
        let buckets = 0..expected.div_ceil(NAMES_PER_BUCKET);
        Self { buckets: buckets.map(|_| Bucket::new(None)).collect(), seed }
    }

    fn bucket(&self, name: &str) -> &Bucket<V> {
        &self.buckets[(xxh3_64_with_seed(name.as_bytes(), self.seed) % self.buckets.len() as u64) as usize]
    }

    /// Returns what `read` returns for a name's value, or `None` if the name is absent. Wait-free.
    pub(crate) fn get<T>(&self, name: &str, read: impl FnOnce(&V) -> T) -> Option<T> {
        let bucket = self.bucket(name).load();
        let (_, value) = bucket.as_ref()?.iter().find(|(stored, _)| **stored == *name)?;
        Some(read(value))
    }

    /// Returns the sum of `number_of` over all values.
    pub(crate) fn sum(&self, number_of: impl Fn(&V) -> u64) -> u64 {
        let mut sum = 0;
        for bucket in &self.buckets {
            if let Some(entries) = bucket.load().as_deref() {
                sum += entries.iter().map(|(_, value)| number_of(value)).sum::<u64>();
            }
        }
        sum
    }

    /// Replaces a name's value by the result of `next`, and returns that result. `next` gets the
    /// old value, if any, and returns `None` to remove the name. Lock-free: `next` runs again if
    /// another thread has changed the bucket meanwhile.
    pub(crate) fn update(&self, name: &Arc<str>, mut next: impl FnMut(Option<&V>) -> Option<V>) -> Option<V> {
        let bucket = self.bucket(name);
        loop {
            let loaded = bucket.load();
            let entries = loaded.as_deref().map_or(&[][..], |entries| &entries[..]);
            let after = next(entries.iter().find(|(stored, _)| stored == name).map(|(_, value)| value));
            let others = entries.iter().filter(|(stored, _)| stored != name).cloned();
            let changed: Box<[_]> = others.chain(after.clone().map(|value| (name.clone(), value))).collect();
            if bucket.replace(&loaded, (!changed.is_empty()).then(|| Arc::new(changed))) {
                return after;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_one_bucket_keep_their_values() {
        let names = NameMap::new(1, 7);
        let keys: Vec<Arc<str>> = (0..50).map(|n| format!("name-{n}").into()).collect();
        for (n, key) in keys.iter().enumerate() {
            assert_eq!(names.update(key, |_| Some(n)), Some(n));
        }
        for key in keys.iter().step_by(2) {
            assert_eq!(names.update(key, |_| None), None);
        }
        for (n, key) in keys.iter().enumerate() {
            assert_eq!(names.get(key, |&value| value), (n % 2 == 1).then_some(n));
        }
    }

    #[test]
    fn updates_by_racing_threads_all_count() {
        let names = NameMap::new(4, 7);
        let keys: Vec<Arc<str>> = (0..8).map(|n| format!("name-{n}").into()).collect();
        let work =
            || (0..8_000).for_each(|n| _ = names.update(&keys[n % 8], |count| Some(count.unwrap_or(&0) + 1)));
        std::thread::scope(|scope| (0..4).for_each(|_| _ = scope.spawn(work)));
        assert!(keys.iter().all(|key| names.get(key, |&count| count) == Some(4_000)));
    }
}
