//! Maps zeroed memory for large Bloom filter layers directly from the operating system (`mmap`).
//!
//! Unmapped memory leaves the process at once, whereas an allocator may keep what is freed: glibc
//! keeps up to 32 MiB at a time for each of its arenas. With many threads, a process would then
//! hold several times its filter's memory limit.
//!
//! The mappings are private, so the child of a `fork()` gets a copy. Systems other than Linux use
//! the allocator, and so do Miri and the model checkers.

#![allow(unsafe_code, reason = "mapped memory needs it")]

pub(crate) use system::{IS_AVAILABLE, Mapping, Unused};

#[cfg(all(target_os = "linux", not(any(miri, tollgate_loom))))]
mod system {
    use crate::sync::{AtomicU64, Ordering::Relaxed};
    use memmap2::{MmapMut, MmapRaw, UncheckedAdvice};
    use std::ops::Range;

    /// Whether this build can map memory.
    pub(crate) const IS_AVAILABLE: bool = true;
    /// The maximum number of mappings that this library holds in one process. It is a quarter of
    /// Linux's default `vm.max_map_count`, because the rest of the program needs mappings, too.
    const MAX_MAPPINGS: u64 = 16_384;

    /// The number of mappings that this library holds now. Accesses are relaxed, because the count
    /// publishes no other data.
    static MAPPINGS: AtomicU64 = AtomicU64::new(0);

    /// An anonymous memory mapping, which is used as an array of atomic 64-bit words.
    pub(crate) struct Mapping(Unused);

    /// A mapping that is no longer in use, and waits to be freed. It offers no way to read or write
    /// its memory, so its pages can safely be discarded one by one. Dropping it unmaps the memory.
    pub(crate) struct Unused(MmapRaw);

    impl Mapping {
        /// Maps `words` zeroed 64-bit words. Returns `None` if the operating system refuses, or if
        /// [`MAX_MAPPINGS`] mappings exist already.
        pub(crate) fn new(words: usize) -> Option<Self> {
            let pages = MmapMut::map_anon(words.checked_mul(size_of::<u64>())?).ok()?;
            let mapping = Self(Unused(pages.into()));
            (MAPPINGS.fetch_add(1, Relaxed) < MAX_MAPPINGS).then_some(mapping)
        }

        pub(crate) fn words(&self) -> &[AtomicU64] {
            let Unused(pages) = &self.0;
            #[allow(clippy::cast_ptr_alignment, reason = "a mapping begins at a page")]
            let first = pages.as_mut_ptr().cast::<AtomicU64>();
            // SAFETY: the pages are aligned, writable and zeroed, and live as long as `self`. They
            // are only ever reached as these atomics.
            unsafe { std::slice::from_raw_parts(first, pages.len() / size_of::<u64>()) }
        }

        pub(crate) fn into_unused(self) -> Unused {
            self.0
        }
    }

    impl Unused {
        /// Returns the size of the mapping in bytes.
        pub(crate) fn len(&self) -> usize {
            self.0.len()
        }

        /// Returns the pages in the range `bytes` to the operating system. If that fails, they are
        /// freed later, with the whole mapping.
        pub(crate) fn discard(&self, bytes: Range<usize>) {
            assert!(bytes.end <= self.len());
            // SAFETY: the range lies within the mapping, and no reference into that is left.
            let _ =
                unsafe { self.0.unchecked_advise_range(UncheckedAdvice::DontNeed, bytes.start, bytes.len()) };
        }
    }

    impl Drop for Unused {
        fn drop(&mut self) {
            MAPPINGS.fetch_sub(1, Relaxed);
        }
    }
}

#[cfg(not(all(target_os = "linux", not(any(miri, tollgate_loom)))))]
mod system {
    use crate::sync::AtomicU64;
    use std::convert::Infallible;
    use std::ops::Range;

    pub(crate) const IS_AVAILABLE: bool = false;

    pub(crate) struct Mapping(Infallible);
    pub(crate) struct Unused(Infallible);

    impl Mapping {
        pub(crate) fn new(_: usize) -> Option<Self> {
            None
        }

        pub(crate) fn words(&self) -> &[AtomicU64] {
            match self.0 {}
        }

        pub(crate) fn into_unused(self) -> Unused {
            match self.0 {}
        }
    }

    impl Unused {
        pub(crate) fn len(&self) -> usize {
            match self.0 {}
        }

        pub(crate) fn discard(&self, _: Range<usize>) {
            match self.0 {}
        }
    }
}
