//! Allocates the bits of a Bloom filter [layer](super#terms): an array of zeroed blocks, each one
//! cache line of eight 64-bit words.
//!
//! A large layer gets a [`Mapping`] from the operating system, which supplies each page at its
//! first use. A small layer asks the allocator for zeroed memory. Rust's allocator would write the
//! zeros itself if it had to align them to a cache line. So a small layer allocates a few more
//! words than it needs, and skips those before the first cache line.

use super::vector::Line;
use super::{Block, WORDS};
use crate::memory::{Mapping, Releases};
use crate::sync::{Arc, AtomicU64};
use yoke::Yoke;

/// The number of extra words that a small layer allocates, so that its first block can begin at a
/// cache line. It is 0 under a model checker, whose atomics have another size and need no
/// alignment.
const SPARE_WORDS: usize = if cfg!(tollgate_loom) { 0 } else { WORDS - 1 };
/// The minimum number of blocks for which a layer is mapped instead of allocated. That is 128 KiB,
/// the size at which glibc's allocator also begins to use `mmap`.
const MIN_MAPPED_BLOCKS: usize = 2048;

/// The blocks of one layer: a slice of whole cache lines, stored together with the allocation that
/// owns them. The slice is computed once, so a lookup follows one pointer and does no arithmetic
/// for alignment. Clones share the allocation.
#[derive(Clone)]
pub(super) struct Blocks(Yoke<&'static [Line], Arc<Words>>);

/// The memory that holds a layer's bits.
enum Words {
    /// Memory from the allocator, including the extra words for alignment.
    Allocated(Box<[AtomicU64]>),
    /// Memory that is mapped from the operating system. It is boxed to keep this enum small,
    /// because the memory limit assumes that a layer's structs fit into
    /// [`BYTES_BESIDE_BLOCKS`](super::BYTES_BESIDE_BLOCKS).
    Mapped(Box<Mapped>),
}

/// The mapped memory of a large layer. When this is dropped, the memory goes into the queue
/// `releases`. Later calls free it from there in small steps, so that no single call is slow.
struct Mapped {
    /// The mapped memory. It is `None` only during `drop`, which moves it into the queue.
    mapping: Option<Mapping>,
    releases: Releases,
}

impl Drop for Mapped {
    fn drop(&mut self) {
        if let Some(mapping) = self.mapping.take() {
            self.releases.add(mapping.into_unused());
        }
    }
}

#[cfg(not(tollgate_loom))]
fn allocate_zeroed(words: usize) -> Option<Box<[AtomicU64]>> {
    bytemuck::try_zeroed_slice_box(words).ok()
}

#[cfg(tollgate_loom)]
fn allocate_zeroed(words: usize) -> Option<Box<[AtomicU64]>> {
    Some((0..words).map(|_| AtomicU64::new(0)).collect())
}

impl Words {
    /// Returns zeroed memory for `count` blocks, or `None` if the system has no memory. If a
    /// mapping fails, this tries the allocator.
    fn for_blocks(count: usize, releases: &Releases) -> Option<Self> {
        let words = count.checked_mul(WORDS)?;
        if count >= MIN_MAPPED_BLOCKS
            && let Some(mapping) = Mapping::new(words)
        {
            return Some(Self::Mapped(Box::new(Mapped {
                mapping: Some(mapping),
                releases: releases.clone(),
            })));
        }
        allocate_zeroed(words.checked_add(SPARE_WORDS)?).map(Self::Allocated)
    }

    /// Returns the memory as whole cache lines, without the extra words before and after them.
    fn lines(&self) -> &[Line] {
        let words: &[AtomicU64] = match self {
            Self::Allocated(words) => words,
            Self::Mapped(mapped) => mapped.mapping.as_ref().map_or(&[], Mapping::words),
        };
        let skipped = (words.as_ptr().addr().wrapping_neg() / size_of::<u64>()) & SPARE_WORDS;
        words[skipped..].as_chunks().0
    }
}

impl Blocks {
    /// Allocates `count` zeroed blocks, or returns `None` if the system has no memory. If the
    /// blocks are mapped, dropping them puts their memory into the queue `releases`, which frees it
    /// in small steps.
    #[allow(clippy::redundant_closure, reason = "yoke does not take the function itself")]
    pub(super) fn empty(count: usize, releases: &Releases) -> Option<Self> {
        let words = Arc::new(Words::for_blocks(count, releases)?);
        Some(Self(Yoke::attach_to_cart(words, |words| Words::lines(words))))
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
            let blocks = Blocks::empty(count, &Releases::new()).unwrap();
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
        std::hint::black_box(Blocks::empty(8 << 20, &Releases::new()).unwrap());
        assert!(page_faults() - before < 100);
    }
}
