//! Lookups that record nothing, for a `LayeredBloomFilter`.
//!
//! [`Keys::find`] stops at the first layer that has the key, which is nearly always the newest. But
//! a key that is only looked up may be in any layer, and the processor would guess wrong at each.
//! So these lookups do not branch on a layer's answer.

use super::hash::{HashedKey, KeyHash};
use super::keys::Keys;
use super::window::Window;
use super::GROUP;

impl Keys {
    /// When the key was last recorded, even if it has expired since.
    #[inline(always)]
    pub(crate) fn recorded_ms(&self, key: HashedKey) -> Option<u64> {
        self.ring.recorded_ms(key.hash).max(self.recorded_beside_bits_ms(key))
    }

    /// The same for the exact set, the table and the pending keys.
    #[inline(always)]
    fn recorded_beside_bits_ms(&self, key: HashedKey) -> Option<u64> {
        if self.small.is_empty() && self.table.is_none() && self.pending.is_empty() {
            return None;
        }
        let newest = self.ring.first();
        let pending = newest.filter(|newest| self.pending.completes(newest, newest.place_of(key.hash)));
        let exact = self.small.recorded_ms(key.key).max(self.recorded_in_table_ms(key.hash));
        exact.max(pending.map(|newest| newest.start_ms))
    }

    /// Tells for up to [`GROUP`] keys whether they are live.
    pub(crate) fn are_live(&self, keys: &[u64], seed: u64, window: Window, answers: &mut [bool]) {
        let hashes = &mut [KeyHash::default(); GROUP][..keys.len()];
        for (hash, &key) in hashes.iter_mut().zip(keys) {
            *hash = KeyHash::new(key, seed);
        }
        self.ring.contains_each(hashes, window, answers);
        for index in 0..keys.len() {
            let key = HashedKey { key: keys[index], hash: hashes[index] };
            answers[index] |= self.recorded_beside_bits_ms(key).is_some_and(|ms| window.is_live(ms));
        }
    }
}
