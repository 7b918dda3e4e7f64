//! Atomics, `Swap` cells and waiting. No other module names `std::sync`, `arc_swap` or a model
//! checker.
//!
//! So a model checker can replace them all. Under the private cfg `tollgate_loom` the atomics are
//! loom's, and with `tollgate_shuttle` shuttle's. What a checker cannot see into has a stand-in in
//! src/sync/modelled.rs.

pub(crate) use std::sync::Arc;

#[cfg(not(tollgate_loom))]
mod real {
    pub(crate) use arc_swap::Guard;
    use arc_swap::{ArcSwapAny, RefCnt};
    use crossbeam_utils::Backoff;
    use std::cell::Cell;
    pub(crate) use std::sync::atomic::{fence, AtomicU32, AtomicU64, Ordering};
    use std::time::Duration;

    /// A cell with a shared immutable value that is replaced as a whole: an `Arc`, or `None`.
    pub(crate) struct Swap<T: RefCnt>(ArcSwapAny<T>);

    impl<T: RefCnt> Swap<T> {
        pub(crate) fn new(value: T) -> Self {
            Self(ArcSwapAny::new(value))
        }

        /// Wait-free.
        #[inline]
        pub(crate) fn load(&self) -> Guard<T> {
            super::step();
            self.0.load()
        }

        pub(crate) fn store(&self, value: T) {
            super::step();
            self.0.store(value);
        }

        /// Puts `next` in place of `current`. If another value was there already, returns that.
        pub(crate) fn replace(&self, current: &Guard<T>, next: T) -> Result<(), Guard<T>> {
            super::step();
            let previous = self.0.compare_and_swap(current, next);
            if T::as_ptr(&previous) == T::as_ptr(current) {
                Ok(())
            } else {
                Err(previous)
            }
        }
    }

    /// Waits for a few instructions of another thread: spins and yields for some microseconds, then
    /// sleeps. A thread of real-time priority that only yielded would keep the other one off the
    /// processor.
    pub(crate) struct Wait {
        backoff: Backoff,
        sleeps: Cell<u32>,
    }

    impl Wait {
        pub(crate) fn new() -> Self {
            Self { backoff: Backoff::new(), sleeps: Cell::new(0) }
        }

        pub(crate) fn pause(&self) {
            if self.backoff.is_completed() {
                self.sleeps.set(self.sleeps.get() + 1);
                std::thread::sleep(Duration::from_millis(1));
            } else {
                self.backoff.snooze();
            }
        }

        /// Whether it has slept `times` times, for at least a millisecond each.
        pub(crate) fn has_slept(&self, times: u32) -> bool {
            self.sleeps.get() >= times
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
    #[inline]
    pub(crate) fn own_row() -> Option<usize> {
        use std::sync::atomic::AtomicBool;
        static TAKEN: [AtomicBool; OWN_ROWS] = [const { AtomicBool::new(false) }; OWN_ROWS];
        struct Row(Option<usize>);
        impl Row {
            fn take() -> Self {
                let mut rows = TAKEN.iter().enumerate();
                Self(rows.find(|(_, taken)| !taken.swap(true, Ordering::Acquire)).map(|(row, _)| row))
            }
        }
        impl Drop for Row {
            fn drop(&mut self) {
                if let Some(row) = self.0 {
                    TAKEN[row].store(false, Ordering::Release);
                }
            }
        }
        thread_local! {
            static ROW: Row = Row::take();
        }
        // A thread that is ending has given its row back.
        ROW.try_with(|row| row.0).unwrap_or(None)
    }

    /// A small number for each thread, given at its first call.
    pub(crate) fn thread_number() -> usize {
        use std::sync::atomic::AtomicUsize;
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        thread_local! {
            static NUMBER: Cell<usize> = const { Cell::new(usize::MAX) };
        }
        NUMBER.with(|number| {
            if number.get() == usize::MAX {
                number.set(NEXT.fetch_add(1, Ordering::Relaxed));
            }
            number.get()
        })
    }
}

/// Stands before each step by which a thread tells others of its work. Tests stop a thread there.
#[inline(always)]
pub(crate) fn step() {
    #[cfg(all(test, not(tollgate_loom)))]
    crate::engine::stopped::step();
}

#[cfg(tollgate_loom)]
mod modelled;
#[cfg(tollgate_loom)]
pub(crate) use modelled::*;
#[cfg(not(tollgate_loom))]
pub(crate) use real::*;
