//! Zeroed memory that comes from the system, and goes back to it.
//!
//! An allocator may keep what is freed: glibc does, up to 32 MiB at a time, for each of its arenas.
//! With many threads, a process would then hold several times its filter's limit.
//!
//! The mappings are private, so the child of a `fork()` gets a copy. Other systems than Linux use
//! the allocator, and so do Miri and the model checkers.

#![allow(unsafe_code, reason = "mapped memory needs it")]

pub(crate) use system::{Mapping, Unused, IS_AVAILABLE};

#[cfg(all(target_os = "linux", not(any(miri, tollgate_loom))))]
mod system {
    use crate::sync::{AtomicU64, Ordering::Relaxed};
    use memmap2::{MmapMut, MmapRaw, UncheckedAdvice};
    use std::ops::Range;

    pub(crate) const IS_AVAILABLE: bool = true;
    /// A quarter of what Linux allows a process by default. The host needs the rest.
    const MOST_MAPPINGS: u64 = 16_384;

    /// Relaxed, because it is only a count.
    static MAPPINGS: AtomicU64 = AtomicU64::new(0);

    pub(crate) struct Mapping(Unused);

    /// A mapping whose words nobody can read.
    pub(crate) struct Unused(MmapRaw);

    impl Mapping {
        /// `None` if the system refuses, or the process has too many.
        pub(crate) fn new(words: usize) -> Option<Self> {
            let pages = MmapMut::map_anon(words.checked_mul(size_of::<u64>())?).ok()?;
            let mapping = Self(Unused(pages.into()));
            (MAPPINGS.fetch_add(1, Relaxed) < MOST_MAPPINGS).then_some(mapping)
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
        pub(crate) fn len(&self) -> usize {
            self.0.len()
        }

        /// Gives these bytes back. If the system refuses, they go back with the whole mapping.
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
