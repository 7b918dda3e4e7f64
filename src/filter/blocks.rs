//! The memory of a layer's bits.
//!
//! A layer asks the allocator for zeroed memory. If it is large, the system supplies that page by
//! page at first use. Rust's allocator would write the zeros itself if it had to align them to a
//! cache line. So a layer takes plain words, and skips those before the first whole line.

use super::block::{Block, WORDS};
use crate::sync::{Arc, AtomicU64};
use yoke::Yoke;

/// The most words to skip. A model checker's atomics have another size, and need no alignment.
const SPARE_WORDS: usize = if cfg!(tollgate_loom) { 0 } else { WORDS - 1 };

type Line = [AtomicU64; WORDS];

/// The whole lines, and the words that own them. So a lookup follows one pointer, and need not find
/// the first line. Clones share their bits.
#[derive(Clone)]
pub(super) struct Blocks(Yoke<&'static [Line], Arc<Box<[AtomicU64]>>>);

#[cfg(not(tollgate_loom))]
fn zeroed(words: usize) -> Box<[AtomicU64]> {
    bytemuck::try_zeroed_slice_box(words).unwrap_or_else(|()| {
        let layout = std::alloc::Layout::array::<AtomicU64>(words);
        std::alloc::handle_alloc_error(layout.expect("a layer fits into the address space"))
    })
}

#[cfg(tollgate_loom)]
fn zeroed(words: usize) -> Box<[AtomicU64]> {
    (0..words).map(|_| AtomicU64::new(0)).collect()
}

impl Blocks {
    pub(super) fn empty(count: usize) -> Self {
        let words = Arc::new(zeroed(count * WORDS + SPARE_WORDS));
        Self(Yoke::attach_to_cart(words, |words| {
            let skipped = (words.as_ptr().addr().wrapping_neg() / size_of::<u64>()) & SPARE_WORDS;
            words[skipped..].as_chunks().0
        }))
    }

    #[inline(always)]
    pub(super) fn len(&self) -> usize {
        self.0.get().len()
    }

    #[inline(always)]
    pub(super) fn at(&self, index: usize) -> Block<'_> {
        Block(&self.0.get()[index])
    }

    pub(super) fn iter(&self) -> impl ExactSizeIterator<Item = Block<'_>> {
        self.0.get().iter().map(Block)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sync::Ordering::Relaxed;

    #[test]
    fn each_block_is_an_empty_cache_line_of_its_own() {
        for count in (1..20).chain(2_040..2_060) {
            let blocks = Blocks::empty(count);
            assert_eq!(blocks.len(), count);
            for block in blocks.iter() {
                assert_eq!(block.words().as_ptr().addr() % 64, 0);
                assert!(block.words().iter().all(|word| word.swap(1, Relaxed) == 0));
            }
        }
    }

    #[test]
    #[cfg(all(target_os = "linux", not(any(miri, tollgate_scalar))))]
    fn a_large_layer_is_made_without_touching_its_pages() {
        let page_faults = || -> u64 {
            let stat = std::fs::read_to_string("/proc/thread-self/stat").unwrap();
            stat.rsplit(')').next().unwrap().split_whitespace().nth(7).unwrap().parse().unwrap()
        };
        let before = page_faults();
        // 512 MiB, which are 256 pages even if they are huge ones.
        std::hint::black_box(Blocks::empty(8 << 20));
        assert!(page_faults() - before < 100);
    }
}
