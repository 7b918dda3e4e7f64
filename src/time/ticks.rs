//! The processor's counter of *ticks*: the time stamp counter of x86-64.
//!
//! The counter is usable only if it runs at a constant rate even while the processor sleeps, and if
//! a thread can tell on which processor it runs. That holds from AMD's Zen 2 and Intel's Ice Lake
//! on. Valgrind reports neither feature. Miri and ThreadSanitizer (cfg `tollgate_scalar`) get no
//! counter.

#![allow(unsafe_code, reason = "the counter takes two instructions that have no safe function")]

/// One reading of the time stamp counter, with the number of the processor that it was read on.
/// Only counts from the same processor can be compared.
#[derive(Clone, Copy)]
pub(super) struct Ticks {
    pub(super) count: u64,
    pub(super) processor: u64,
}

pub(super) use processor::Counter;

#[cfg(all(target_arch = "x86_64", not(any(miri, tollgate_scalar, tollgate_loom))))]
mod processor {
    use super::Ticks;
    use std::arch::x86_64::{__cpuid_count, _rdtsc};

    /// A handle for reading the time stamp counter. It exists only if the counter is usable.
    #[derive(Clone, Copy)]
    pub(in crate::time) struct Counter(());

    impl Counter {
        /// Returns a handle if this processor's counter is usable, or else `None`. The check is
        /// slow in a virtual machine.
        pub(in crate::time) fn detect() -> Option<Self> {
            const FEATURES: u32 = 7;
            const HAS_RDPID: u32 = 1 << 22;
            const EXTENDED: u32 = 0x8000_0000;
            const POWER_MANAGEMENT: u32 = EXTENDED + 7;
            const IS_INVARIANT: u32 = 1 << 8;
            let leaf = |number| __cpuid_count(number, 0);
            let has_rdpid = leaf(0).eax >= FEATURES && leaf(FEATURES).ecx & HAS_RDPID != 0;
            let is_invariant =
                leaf(EXTENDED).eax >= POWER_MANAGEMENT && leaf(POWER_MANAGEMENT).edx & IS_INVARIANT != 0;
            (has_rdpid && is_invariant).then_some(Self(()))
        }

        #[inline(always)]
        #[allow(clippy::unused_self, reason = "it proves that the instructions exist")]
        pub(in crate::time) fn read(self) -> Ticks {
            let processor;
            // SAFETY: `detect` has found both instructions, and they touch no memory.
            let count = unsafe {
                std::arch::asm!("rdpid {}", out(reg) processor, options(nomem, nostack, preserves_flags));
                _rdtsc()
            };
            Ticks { count, processor }
        }
    }
}

#[cfg(not(all(target_arch = "x86_64", not(any(miri, tollgate_scalar, tollgate_loom)))))]
mod processor {
    use super::Ticks;

    #[derive(Clone, Copy)]
    pub(in crate::time) enum Counter {}

    impl Counter {
        pub(in crate::time) fn detect() -> Option<Self> {
            None
        }

        pub(in crate::time) fn read(self) -> Ticks {
            match self {}
        }
    }
}
