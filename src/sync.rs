//! Atomics, `Swap` cells and waiting. No other module names `std::sync`, `arc_swap`,
//! `portable_atomic` or a model checker.
//!
//! So a model checker can replace them all. Under the private cfg `tollgate_loom` the atomics are
//! loom's, and with `tollgate_shuttle` shuttle's. What a checker cannot see into has a stand-in in
//! src/sync/modelled.rs.

#[cfg(all(feature = "jni", not(tollgate_loom)))]
pub(crate) use std::sync::atomic::compiler_fence;
pub(crate) use std::sync::{Arc, OnceLock};
#[cfg(all(feature = "jni", not(tollgate_loom)))]
pub(crate) use std::sync::{Mutex, MutexGuard, PoisonError};

/// The two counts that an `Arc` allocates beside its value.
pub(crate) const ARC_BYTES: u64 = 2 * size_of::<usize>() as u64;

/// A flag for a `static`, which one thread of the process gets to set. No model checker replaces
/// it, because their atomics cannot be static.
pub(crate) struct ProcessFlag(std::sync::atomic::AtomicBool);

impl ProcessFlag {
    pub(crate) const fn new() -> Self {
        Self(std::sync::atomic::AtomicBool::new(false))
    }

    /// Sets the flag, and returns `true` if it was not set. Relaxed, because it publishes nothing.
    pub(crate) fn is_first_to_set(&self) -> bool {
        !self.0.swap(true, std::sync::atomic::Ordering::Relaxed)
    }
}

/// Returns a number above 0 that no earlier call in this process has returned. Relaxed, because it
/// publishes nothing.
pub(crate) fn next_serial() -> u64 {
    static NEXT: std::sync::atomic::AtomicU64 = std::sync::atomic::AtomicU64::new(1);
    NEXT.fetch_add(1, std::sync::atomic::Ordering::Relaxed)
}

#[cfg(not(tollgate_loom))]
mod real {
    use super::{Arc, OnceLock, step};
    use arc_swap::ArcSwapOption;
    pub(crate) use portable_atomic::AtomicU128;
    use std::mem::ManuallyDrop;
    pub(crate) use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering, fence};

    pub(crate) type Guard<T> = arc_swap::Guard<Option<Arc<T>>>;

    /// A cell with a shared immutable value that is replaced as a whole, or with none.
    ///
    /// Each write to an arc-swap cell scans all threads. So that cell is only created with the
    /// first value, which the `OnceLock` publishes with the same release and acquire.
    pub(crate) struct Swap<T>(OnceLock<ManuallyDrop<ArcSwapOption<T>>>);

    /// arc-swap's own drop looks at every thread, even for an empty cell, which owns nothing.
    impl<T> Drop for Swap<T> {
        fn drop(&mut self) {
            if let Some(cell) = self.0.get().filter(|cell| cell.load().is_some()) {
                cell.store(None);
            }
        }
    }

    impl<T> Swap<T> {
        pub(crate) fn new(value: Option<T>) -> Self {
            Self(value.map_or_else(OnceLock::new, |value| Self::cell_of(Some(value)).into()))
        }

        fn cell_of(value: Option<T>) -> ManuallyDrop<ArcSwapOption<T>> {
            ManuallyDrop::new(value.map(Arc::new).into())
        }

        /// Wait-free, except for a thread's first load, which may allocate.
        #[inline(always)]
        pub(crate) fn load(&self) -> Guard<T> {
            step();
            match self.0.get() {
                Some(cell) => cell.load(),
                None => Guard::from_inner(None),
            }
        }

        pub(crate) fn store(&self, value: Option<T>) {
            step();
            let mut unstored = Some(value);
            let cell = self.0.get_or_init(|| Self::cell_of(unstored.take().flatten()));
            if let Some(value) = unstored {
                #[cfg(test)]
                super::SWAPS.set(super::SWAPS.get() + 1);
                cell.store(value.map(Arc::new));
            }
        }

        /// Puts `next` in place of `current`. `false` if another value was there already.
        #[must_use]
        pub(crate) fn replace(&self, current: &Guard<T>, next: Option<Arc<T>>) -> bool {
            step();
            #[cfg(test)]
            super::SWAPS.set(super::SWAPS.get() + 1);
            let previous = self.0.get_or_init(|| Self::cell_of(None)).compare_and_swap(current, next);
            previous.as_ref().map(Arc::as_ptr) == current.as_ref().map(Arc::as_ptr)
        }
    }

    /// Waits for another thread, for the `n`th time. It spins and yields at first, then sleeps for a
    /// millisecond: a thread of real-time priority that only yielded would keep the other one off
    /// the processor.
    pub(crate) fn pause(n: u32) {
        match n {
            0..=6 => (0..1 << n).for_each(|_| std::hint::spin_loop()),
            7..=10 => std::thread::yield_now(),
            _ => std::thread::sleep(std::time::Duration::from_millis(1)),
        }
    }

    /// How many threads can have a row of counts to themselves. Not the number of processors: a
    /// thread keeps its row while it sleeps.
    pub(crate) const OWN_ROWS: usize = 8;

    /// The row that only this thread has, from its first call until it ends. `None` if all are
    /// taken.
    ///
    /// A thread gives its row back with release, and the next one takes it with acquire. So the
    /// next one sees all counts of the row.
    #[inline(always)]
    pub(crate) fn own_row() -> Option<usize> {
        static TAKEN: [AtomicBool; OWN_ROWS] = [const { AtomicBool::new(false) }; OWN_ROWS];
        struct Row(Option<usize>);
        impl Drop for Row {
            fn drop(&mut self) {
                if let Some(row) = self.0 {
                    TAKEN[row].store(false, Ordering::Release);
                }
            }
        }
        thread_local! {
            static ROW: Row = Row(TAKEN.iter().position(|taken| !taken.swap(true, Ordering::Acquire)));
        }
        // A thread that is ending has given its row back.
        ROW.try_with(|row| row.0).unwrap_or(None)
    }

    /// A small number for each thread, given at its first call.
    pub(crate) fn thread_number() -> usize {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        thread_local!(static NUMBER: usize = NEXT.fetch_add(1, Ordering::Relaxed) as usize);
        NUMBER.with(|&number| number)
    }
}

#[cfg(all(test, not(tollgate_loom)))]
thread_local! {
    /// What this thread does before each step.
    pub(crate) static STEP: std::cell::RefCell<Option<Box<dyn FnMut()>>> = const { std::cell::RefCell::new(None) };
    /// The pages of tables that this thread has built.
    pub(crate) static BUILT_PAGES: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
    /// The swaps that it has tried, each of which scans all threads.
    pub(crate) static SWAPS: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

/// Stands before each step by which a thread tells others of its work. Tests stop a thread there.
#[inline(always)]
pub(crate) fn step() {
    #[cfg(all(test, not(tollgate_loom)))]
    STEP.with_borrow_mut(|step| step.as_mut().map(|step| step()));
}

#[cfg(tollgate_loom)]
mod modelled;
#[cfg(tollgate_loom)]
pub(crate) use modelled::*;
#[cfg(not(tollgate_loom))]
pub(crate) use real::*;
