//! One cache line of a Bloom filter. A key has one bit in each of its eight words.
//!
//! Bits are read and set relaxed. Whoever publishes a value or a claim has set the bits of all
//! earlier keys, and does so with release (src/engine/registry/slot.rs, claims.rs). So whoever
//! reads it with acquire sees these bits.

use super::vector::{self, Line, WORDS};
use crate::sync::Ordering::Relaxed;

#[derive(Clone, Copy)]
pub(crate) struct Block<'a>(pub(crate) &'a Line);

/// A key's bit in one word. `bits` has six bits for each word.
#[inline(always)]
fn mask(bits: u64, word: usize) -> u64 {
    1 << (bits >> (6 * word) & 63)
}

impl<'a> Block<'a> {
    pub(crate) fn words(self) -> &'a Line {
        self.0
    }

    /// Lets the processor begin to fetch this block, so that several cache misses overlap.
    #[inline(always)]
    pub(crate) fn prefetch(self) {
        vector::prefetch(self.0);
    }

    /// Wait-free.
    #[inline(always)]
    pub(crate) fn contains(self, bits: u64) -> bool {
        match vector::contains(self.0, bits) {
            Some(is_here) => is_here,
            None => self.contains_scalar(bits),
        }
    }

    /// Returns a bit for each of the blocks that contains the key, the lowest for the first block.
    /// Wait-free.
    #[inline(always)]
    pub(crate) fn which_contain(blocks: [Self; 3], bits: u64) -> u32 {
        let [first, second, third] = blocks;
        vector::which_contain([first.0, second.0, third.0], bits).unwrap_or_else(|| {
            blocks.iter().rfold(0, |found, block| found << 1 | u32::from(block.contains(bits)))
        })
    }

    #[cfg_attr(any(target_arch = "x86_64", target_arch = "aarch64"), inline(never))]
    fn contains_scalar(self, bits: u64) -> bool {
        // Reads all words without a branch: they share a cache line, and a hit needs all of them.
        let mut missing = 0;
        for (word, held) in self.0.iter().enumerate() {
            missing |= mask(bits, word) & !held.load(Relaxed);
        }
        missing == 0
    }

    /// Whether the block would contain a key after the `others` were set.
    pub(crate) fn contains_with(self, bits: u64, others: impl Iterator<Item = u64>) -> bool {
        let mut missing: [u64; WORDS] =
            std::array::from_fn(|word| mask(bits, word) & !self.0[word].load(Relaxed));
        for other in others {
            for (word, missing) in missing.iter_mut().enumerate() {
                *missing &= !mask(other, word);
            }
        }
        missing == [0; WORDS]
    }

    /// Sets a key's bits. Wait-free.
    #[inline]
    pub(crate) fn set(self, bits: u64) {
        for (word, held) in self.0.iter().enumerate() {
            held.fetch_or(mask(bits, word), Relaxed);
        }
    }

    /// Like [`set`](Self::set), but returns whether this call has set the key's last missing bit.
    /// Of several threads with the same key, that is one.
    pub(crate) fn insert(self, bits: u64) -> bool {
        let is_missing = |&word: &usize| self.0[word].load(Relaxed) & mask(bits, word) == 0;
        let Some(last) = (0..WORDS).rev().find(is_missing) else { return false };
        for word in 0..last {
            self.0[word].fetch_or(mask(bits, word), Relaxed);
        }
        self.0[last].fetch_or(mask(bits, last), Relaxed) & mask(bits, last) == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sync::AtomicU64;
    use proptest::prelude::*;

    #[test]
    fn bits_of_two_threads_in_one_word_add_up() {
        let keys = [0x0123_4567_89ab, 0xfedc_ba98_7654];
        let words = Default::default();
        let block = Block(&words);
        std::thread::scope(|scope| keys.map(|bits| scope.spawn(move || block.insert(bits))).len());
        let both = (0..WORDS).map(|word| mask(keys[0], word) | mask(keys[1], word));
        assert!(block.0.iter().map(|held| held.load(Relaxed)).eq(both));
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 2_000,
            rng_seed: prop::test_runner::RngSeed::Fixed(39),
            ..ProptestConfig::default()
        })]

        /// Random words seldom hold a key. So the key is also set, and then each of its bits is
        /// cleared in turn.
        #[test]
        fn the_vector_test_agrees_with_the_scalar_one(words: [u64; WORDS], bits: u64) {
            let words = words.map(AtomicU64::new);
            let block = Block(&words);
            let answers = |block: Block<'_>| (block.contains(bits), block.contains_scalar(bits));
            let (vector, scalar) = answers(block);
            prop_assert_eq!(vector, scalar);
            block.insert(bits);
            prop_assert_eq!(answers(block), (true, true));
            for (word, held) in block.0.iter().enumerate() {
                held.fetch_xor(mask(bits, word), Relaxed);
                prop_assert_eq!(answers(block), (false, false));
                held.fetch_xor(mask(bits, word), Relaxed);
            }
        }

        #[test]
        fn three_blocks_at_once_get_their_own_answers(words: [[u64; WORDS]; 3], bits: u64, has_key: [bool; 3]) {
            let lines = words.map(|words| words.map(AtomicU64::new));
            let blocks = lines.each_ref().map(Block);
            (0..3).filter(|&index| has_key[index]).for_each(|index| blocks[index].set(bits));
            let found = Block::which_contain(blocks, bits);
            prop_assert_eq!([1, 2, 4].map(|bit| found & bit != 0), blocks.map(|block| block.contains_scalar(bits)));
            prop_assert!(found < 8);
        }
    }

    /// Otherwise the test above would compare the scalar code with itself.
    #[test]
    fn a_processor_with_vectors_uses_them() {
        #[cfg(target_arch = "x86_64")]
        let has_vectors = is_x86_feature_detected!("avx2");
        #[cfg(not(target_arch = "x86_64"))]
        let has_vectors = cfg!(target_arch = "aarch64");
        let is_checked = cfg!(any(tollgate_scalar, miri));
        assert_eq!(vector::contains(&Line::default(), 0).is_some(), has_vectors && !is_checked);
    }
}
