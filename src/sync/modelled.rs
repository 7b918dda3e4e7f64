//! Stand-ins for atomics and libraries under a model checker.
//!
//! The atomics are the checker's. It cannot see into arc-swap. So its stand-in keeps its contents
//! behind a std mutex, and publishes them by one of the checker's atomics with exactly the orderings
//! that the library gives: release to put something in, acquire to get it out.
//!
//! The checker must not see the mutex, because a lock that it sees would hide a missing ordering.
//! So no atomic is touched and nothing is dropped while a mutex is held: either may switch to
//! another of the checker's threads.

use Ordering::{AcqRel, Acquire};
use std::ops::Deref;
use std::sync::{Arc, Mutex};

pub(crate) use checker::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering, fence};
#[cfg(not(tollgate_shuttle))]
use loom as checker;
#[cfg(tollgate_shuttle)]
use shuttle as checker;

/// A loaded value, and its number in the cell.
pub(crate) struct Guard<T>(u64, Option<Arc<T>>);

impl<T> Deref for Guard<T> {
    type Target = Option<Arc<T>>;
    fn deref(&self) -> &Self::Target {
        &self.1
    }
}

/// Stands in for arc-swap: loads acquire, exchanges acquire and release. Holds the values of one
/// cell by number, and the number of the current one.
pub(crate) struct Swap<T> {
    current: AtomicU64,
    values: Mutex<Vec<Option<Option<Arc<T>>>>>,
}

impl<T> Swap<T> {
    pub(crate) fn new(value: Option<T>) -> Self {
        Self { current: AtomicU64::new(0), values: Mutex::new(vec![Some(value.map(Arc::new))]) }
    }

    pub(crate) fn load(&self) -> Guard<T> {
        let number = self.current.load(Acquire);
        let value = self.values.lock().unwrap()[number as usize].clone();
        value.map_or_else(|| self.load(), |value| Guard(number, value))
    }

    fn add(&self, value: Option<Arc<T>>) -> u64 {
        let mut values = self.values.lock().unwrap();
        values.push(Some(value));
        values.len() as u64 - 1
    }

    /// loom keeps each value, because a late load may still return it. shuttle's loads are never
    /// late, so there a value goes with its last reader, as in arc-swap.
    fn retire(&self, number: u64) {
        if cfg!(tollgate_shuttle) {
            let _dropped_without_the_mutex = self.values.lock().unwrap()[number as usize].take();
        }
    }

    pub(crate) fn store(&self, value: Option<T>) {
        // arc-swap stores by an exchange too.
        self.retire(self.current.swap(self.add(value.map(Arc::new)), AcqRel));
    }

    pub(crate) fn replace(&self, current: &Guard<T>, next: Option<Arc<T>>) -> bool {
        let next = self.add(next);
        let replaced = self.current.compare_exchange(current.0, next, AcqRel, Acquire);
        self.retire(replaced.unwrap_or(next));
        replaced.is_ok()
    }
}

/// The checkers have no atomic of 128 bits. This one holds the number of its value, and passes the
/// caller's orderings on. The top bit stands beside that number, so that one step can set it.
pub(crate) struct AtomicU128 {
    current: AtomicU64,
    /// Each once, so that equal values have one number.
    values: Mutex<Vec<u128>>,
}

const TOP_BIT: u128 = 1 << 127;

impl AtomicU128 {
    pub(crate) fn new(value: u128) -> Self {
        Self { current: AtomicU64::new((value >> 127) as u64), values: Mutex::new(vec![value & !TOP_BIT]) }
    }

    fn number_of(&self, value: u128) -> u64 {
        let top_bit = (value >> 127) as u64;
        let value = value & !TOP_BIT;
        let mut values = self.values.lock().unwrap();
        if !values.contains(&value) {
            values.push(value);
        }
        values.iter().take_while(|&&held| held != value).count() as u64 * 2 + top_bit
    }

    fn value_of(&self, number: u64) -> u128 {
        self.values.lock().unwrap()[number as usize / 2] | u128::from(number % 2) << 127
    }

    pub(crate) fn load(&self, order: Ordering) -> u128 {
        self.value_of(self.current.load(order))
    }

    pub(crate) fn compare_exchange(
        &self,
        old: u128,
        new: u128,
        success: Ordering,
        failure: Ordering,
    ) -> Result<u128, u128> {
        let replaced =
            self.current.compare_exchange(self.number_of(old), self.number_of(new), success, failure);
        replaced.map(|_| old).map_err(|number| self.value_of(number))
    }

    pub(crate) fn fetch_or(&self, bits: u128, order: Ordering) -> u128 {
        assert_eq!(bits & !TOP_BIT, 0);
        self.value_of(self.current.fetch_or((bits >> 127) as u64, order))
    }
}

pub(crate) fn pause(_n: u32) {
    checker::thread::yield_now();
}

/// All threads share a row.
pub(crate) const OWN_ROWS: usize = 1;

pub(crate) fn own_row() -> Option<usize> {
    None
}

pub(crate) fn thread_number() -> usize {
    0
}
