//! A map of up to 64 numbers that is cheap to clone and then change.
//!
//! Each change of a principal makes a new value, and the old one must stay as it is. So the newest
//! few entries stand in the map itself. The others stand in an array that clones share, and a word
//! says which of its places count. Only when the newest entries overflow is that array copied.
//!
//! A map with few entries is read without a second cache miss. The array is sorted by key, so a
//! full map is searched in six steps.

use crate::sync::Arc;

/// Entries that stand in the map itself. One under a model checker, whose exact set holds two.
pub(crate) const INLINE: usize = if cfg!(tollgate_loom) { 1 } else { 4 };

#[derive(Clone, Copy, Default)]
struct Entry<V> {
    key: u64,
    value: V,
}

/// Holds up to [`INLINE`] + `OLDER` entries.
#[derive(Clone)]
#[repr(C)] // what a lookup reads first comes first
pub(crate) struct SmallMap<V, const OLDER: usize> {
    newest_count: usize,
    newest: [Entry<V>; INLINE],
    /// A bit for each place of `older` that holds an entry. No key has two entries. Up to the
    /// last of these places the array is sorted, and the free places have keys, too.
    older_used: u64,
    /// Only there while it is needed, so that small principals lie close together.
    older: Option<Arc<[Entry<V>; OLDER]>>,
}

impl<V: Copy + Default, const OLDER: usize> SmallMap<V, OLDER> {
    pub(crate) fn new() -> Self {
        const { assert!(OLDER <= u64::BITS as usize) };
        Self { newest_count: 0, newest: [Entry::default(); INLINE], older_used: 0, older: None }
    }

    #[inline]
    fn older(&self) -> &[Entry<V>] {
        self.older.as_deref().map_or(&[], |older| older)
    }

    pub(crate) fn len(&self) -> usize {
        self.newest_count + self.older_used.count_ones() as usize
    }

    pub(crate) fn is_full(&self) -> bool {
        self.len() == INLINE + OLDER
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.newest_count == 0 && self.older_used == 0
    }

    #[inline(always)]
    pub(crate) fn get(&self, key: u64) -> Option<V> {
        if self.is_empty() {
            return None;
        }
        if let Some(place) = self.newest_place_of(key) {
            return Some(self.newest[place].value);
        }
        self.older_place_of(key).map(|place| self.older()[place].value)
    }

    #[inline]
    fn newest_place_of(&self, key: u64) -> Option<usize> {
        // Without a branch for each entry, because nobody can predict which one it is.
        let mut matches = 0_u32;
        for (place, entry) in self.newest.iter().enumerate() {
            matches |= u32::from(entry.key == key) << place;
        }
        let place = matches.trailing_zeros() as usize;
        (place < self.newest_count).then_some(place)
    }

    #[inline]
    fn older_place_of(&self, key: u64) -> Option<usize> {
        let end = self.older_used.bit_width() as usize;
        let sorted = &self.older()[..end];
        // Producer IDs and other serial numbers grow, so a new one needs no search.
        if key > sorted.last()?.key {
            return None;
        }
        sorted.binary_search_by_key(&key, |entry| entry.key).ok().filter(|&place| self.is_used(place))
    }

    #[inline]
    fn is_used(&self, place: usize) -> bool {
        self.older_used >> place & 1 == 1
    }

    /// The map must hold the key, or have room for it.
    pub(crate) fn insert(&mut self, key: u64, value: V) {
        self.remove(key);
        debug_assert!(!self.is_full());
        if self.newest_count == INLINE {
            self.move_newest_to_older();
        }
        self.newest[self.newest_count] = Entry { key, value };
        self.newest_count += 1;
    }

    /// Moves as many as fit. That is at least one, because the map is not full.
    fn move_newest_to_older(&mut self) {
        let older = Arc::make_mut(self.older.get_or_insert_with(|| Arc::new([Entry::default(); OLDER])));
        let mut length = 0;
        for place in places_in(self.older_used) {
            older[length] = older[place];
            length += 1;
        }
        while self.newest_count > 0 && length < OLDER {
            self.newest_count -= 1;
            let moved = self.newest[self.newest_count];
            let place = older[..length].partition_point(|entry| entry.key < moved.key);
            older.copy_within(place..length, place + 1);
            older[place] = moved;
            length += 1;
        }
        self.older_used = u64::MAX >> (u64::BITS as usize - length);
    }

    #[inline(always)]
    pub(crate) fn remove(&mut self, key: u64) {
        if !self.is_empty() {
            self.search_and_remove(key);
        }
    }

    fn search_and_remove(&mut self, key: u64) {
        if let Some(place) = self.newest_place_of(key) {
            self.newest_count -= 1;
            self.newest[place] = self.newest[self.newest_count];
        } else if let Some(place) = self.older_place_of(key) {
            self.remove_older(place);
        }
    }

    fn remove_older(&mut self, place: usize) {
        self.older_used &= !(1 << place);
        if self.older_used == 0 {
            self.older = None;
        }
    }

    /// Removes the entries whose value `keep` refuses.
    pub(crate) fn retain(&mut self, keep: impl Fn(V) -> bool) {
        for place in (0..self.newest_count).rev() {
            if !keep(self.newest[place].value) {
                self.remove(self.newest[place].key);
            }
        }
        for place in places_in(self.older_used) {
            if !keep(self.older()[place].value) {
                self.remove_older(place);
            }
        }
    }

    /// The keys and their values, in no order.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (u64, V)> + '_ {
        let older = places_in(self.older_used).map(|place| &self.older()[place]);
        older.chain(&self.newest[..self.newest_count]).map(|entry| (entry.key, entry.value))
    }
}

/// Returns the numbers of the bits that are set in `used`, the lowest first.
fn places_in(mut used: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let place = (used != 0).then(|| used.trailing_zeros())?;
        used &= used - 1;
        Some(place as usize)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    type Map = SmallMap<u64, { 64 - INLINE }>;

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 64,
            rng_seed: prop::test_runner::RngSeed::Fixed(39),
            ..ProptestConfig::default()
        })]

        #[test]
        fn a_map_equals_a_plain_one_and_no_change_reaches_a_clone(
            changes in prop::collection::vec((0..100_u8, 0..80_u64, 0..1000_u64), 1..400),
        ) {
            let mut map = Map::new();
            let mut plain = BTreeMap::new();
            let mut clones = Vec::new();
            for (kind, key, value) in changes {
                if kind == 0 {
                    map.retain(|held| held > value);
                    plain.retain(|_, held| *held > value);
                } else if kind < 10 {
                    map.remove(key);
                    plain.remove(&key);
                } else if plain.len() < 64 || plain.contains_key(&key) {
                    map.insert(key, value);
                    plain.insert(key, value);
                }
                clones.push((map.clone(), plain.clone()));
            }
            for (map, plain) in clones {
                prop_assert!((0..80).all(|key| map.get(key) == plain.get(&key).copied()));
                prop_assert_eq!(map.is_full(), plain.len() == 64);
                prop_assert_eq!(map.entries().count(), plain.len());
                prop_assert_eq!(map.entries().collect::<BTreeMap<_, _>>(), plain);
            }
        }
    }

    #[test]
    fn few_changes_copy_the_array() {
        let copies = |keys: &mut dyn Iterator<Item = u64>| {
            let mut map = Map::new();
            let copied = |key: &u64| {
                let before = map.clone();
                map.insert(*key, 0);
                before.older.as_ref().map(Arc::as_ptr) != map.older.as_ref().map(Arc::as_ptr)
            };
            keys.filter(copied).count()
        };
        assert_eq!(copies(&mut (0..64)), 15);
        assert_eq!(copies(&mut (0..1000).map(|n| n % 4)), 0);
    }
}
