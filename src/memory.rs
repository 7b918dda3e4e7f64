//! Keeps an engine within its memory limit.
//!
//! Bytes are reserved before they are allocated, and given back when the allocation is dropped. So
//! `used` is never below what is held, and never above the limit.

use crate::sync::{step, Arc, AtomicU64, Ordering::Relaxed};

/// A limit and what is used of it.
pub(crate) struct Budget {
    limit: u64,
    used: AtomicU64,
    /// The part of `used` that comes free when its last reader is done.
    leaving: AtomicU64,
}

impl Budget {
    pub(crate) fn new(limit: u64) -> Self {
        Self { limit, used: AtomicU64::new(0), leaving: AtomicU64::new(0) }
    }

    pub(crate) fn limit(&self) -> u64 {
        self.limit
    }

    pub(crate) fn used(&self) -> u64 {
        self.used.load(Relaxed)
    }

    /// Evicted bytes that still have a reader.
    pub(crate) fn leaving(&self) -> u64 {
        self.leaving.load(Relaxed)
    }

    /// What must still be evicted so that `bytes` fit once all readers of evicted layers are done.
    pub(crate) fn missing(&self, bytes: u64) -> u64 {
        // In this order, so that bytes which come free in between do not count as staying.
        let leaving = self.leaving();
        self.used().saturating_sub(leaving).saturating_add(bytes).saturating_sub(self.limit)
    }

    /// Takes `bytes`, or nothing if they do not fit. Lock-free.
    pub(crate) fn reserve(budget: &Arc<Self>, bytes: u64) -> Option<Reservation> {
        step();
        budget
            .used
            .fetch_update(Relaxed, Relaxed, |used| {
                used.checked_add(bytes).filter(|&used| used <= budget.limit)
            })
            .ok()
            .map(|_| Reservation { budget: Arc::clone(budget), bytes: AtomicU64::new(bytes) })
    }
}

const LEAVING: u64 = 1 << 63;

/// Bytes taken from a [`Budget`]; dropping it gives them back.
pub(crate) struct Reservation {
    budget: Arc<Budget>,
    /// With the bit `LEAVING` once only readers hold them.
    bytes: AtomicU64,
}

impl Reservation {
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Relaxed) & !LEAVING
    }

    /// Notes that only readers still hold the bytes, so that nothing else is evicted in their
    /// place. The thread that evicts them calls this, once.
    pub(crate) fn leave(&self) {
        self.budget.leaving.fetch_add(self.bytes(), Relaxed);
        self.bytes.fetch_or(LEAVING, Relaxed);
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let bytes = self.bytes();
        self.budget.used.fetch_sub(bytes, Relaxed);
        if self.bytes.load(Relaxed) & LEAVING != 0 {
            self.budget.leaving.fetch_sub(bytes, Relaxed);
        }
    }
}

/// Bytes of a principal. They count against the whole budget, and against the part of it that
/// principals may take.
pub(crate) struct Held {
    _share: Option<Reservation>,
    total: Reservation,
}

impl Held {
    pub(crate) fn within(share: Reservation, total: Reservation) -> Self {
        Self { _share: Some(share), total }
    }

    /// Bytes that count against the whole budget only.
    pub(crate) fn outside(total: Reservation) -> Self {
        Self { _share: None, total }
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.total.bytes()
    }
}

/// Gives out memory, and makes room for it if need be.
pub(crate) trait Room {
    /// Reserves `bytes`, after evicting layers if need be. They come free when their last reader is
    /// done, so this tries for some microseconds. A patient caller tries for a tenth of a second,
    /// and in the end evicts others in place of those with readers.
    fn reserve(&self, bytes: u64, is_patient: bool) -> Option<Reservation>;

    /// Like [`reserve`](Self::reserve), within the part that names and principals may take.
    fn reserve_for_principal(&self, bytes: u64) -> Option<Held>;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn used_never_passes_the_limit_and_comes_back() {
        let budget = Arc::new(Budget::new(100));
        let first = Budget::reserve(&budget, 60).unwrap();
        assert!(Budget::reserve(&budget, 41).is_none());
        assert!(Budget::reserve(&budget, u64::MAX).is_none());
        let second = Budget::reserve(&budget, 40).unwrap();
        assert_eq!(budget.used(), 100);
        drop(first);
        assert_eq!(budget.used(), 40);
        drop(second);
        assert_eq!(budget.used(), 0);
    }
}
