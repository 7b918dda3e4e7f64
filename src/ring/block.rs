//! Tests and sets a key's bits in a [block](super#terms): one cache line of a Bloom filter.
//!
//! A block has eight 64-bit words, and a key has one bit in each. The functions here take a key as
//! `bits`, a part of its hash in which each group of six bits chooses the bit in one word.
//!
//! All loads and writes are relaxed, because other atomics make the bits visible: the cell of an
//! engine's principal (src/engine/registry/slot.rs), or a filter's claim (src/filter/claims.rs). A
//! thread sets the bits of all earlier keys before it writes one of those with release. So a thread
//! that reads the principal or the claim with acquire sees these bits.

use super::vector::{self, Line, WORDS};
use crate::sync::Ordering::Relaxed;

/// A reference to the eight atomic words of one block.
#[derive(Clone, Copy)]
pub(crate) struct Block<'a>(pub(crate) &'a Line);

/// Returns the mask of a key's bit in the block's word number `word`.
#[inline(always)]
fn mask(bits: u64, word: usize) -> u64 {
    1 << (bits >> (6 * word) & 63)
}

impl<'a> Block<'a> {
    pub(crate) fn words(self) -> &'a Line {
        self.0
    }

    /// Prefetches this block, so that several cache misses can overlap.
    #[inline(always)]
    pub(crate) fn prefetch(self) {
        vector::prefetch(self.0);
    }

    /// Whether all eight bits of the key are set in this block. Wait-free.
    #[inline(always)]
    pub(crate) fn contains(self, bits: u64) -> bool {
        match vector::contains(self.0, bits) {
            Some(is_here) => is_here,
            None => self.contains_scalar(bits),
        }
    }

    /// Tests three blocks for one key. Returns a mask in which bit `i` is set if `blocks[i]`
    /// contains the key. Wait-free.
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

    /// Whether the block would contain the key `bits` if the keys `others` were added to it. The
    /// block does not change.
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

    /// Sets a key's bits, and returns whether the key was new: whether this call has set the last
    /// of its missing bits. If several threads race with the same key, only one sets that bit, so
    /// only one counts the key as new.
    pub(crate) fn insert(self, bits: u64) -> bool {
        let is_missing = |&word: &usize| self.0[word].load(Relaxed) & mask(bits, word) == 0;
        let Some(last) = (0..WORDS).rev().find(is_missing) else { return false };
        for (word, cell) in self.0[..last].iter().enumerate() {
            cell.fetch_or(mask(bits, word), Relaxed);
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

        /// Random words seldom hold a key, so they test only the answer "no". The test therefore
        /// also sets the key, and then clears each of its bits in turn.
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

    /// If the vector code were never used, the test that compares it with the scalar code would
    /// compare the scalar code with itself.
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
