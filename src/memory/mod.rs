//! Keeps an engine within its memory limit.
//!
//! Bytes are reserved before they are allocated, and given back when the allocation is dropped. So
//! `used` is never above the limit, and covers all that the newest values hold. Of a page and its
//! copies only one is counted, so each call that is under way may hold a page beyond that.

mod mapped;
mod release;

pub(crate) use mapped::Mapping;
pub(crate) use release::Releases;

use crate::sync::{step, Arc, AtomicU64, Ordering::Relaxed};

/// A limit and what is used of it.
pub(crate) struct Budget {
    pub(crate) limit: u64,
    counts: Arc<Counts>,
}

struct Counts {
    used: AtomicU64,
    /// The part of `used` that is evicted, and comes free when its last reader is done.
    leaving: AtomicU64,
    /// Dropped layers on their way back to the system. They are no part of `used`.
    releases: Releases,
}

impl Budget {
    pub(crate) fn new(limit: u64) -> Self {
        let counts =
            Counts { used: AtomicU64::new(0), leaving: AtomicU64::new(0), releases: Releases::new() };
        Self { limit, counts: Arc::new(counts) }
    }

    #[inline]
    pub(crate) fn releases(&self) -> &Releases {
        &self.counts.releases
    }

    pub(crate) fn used(&self) -> u64 {
        self.counts.used.load(Relaxed)
    }

    pub(crate) fn leaving(&self) -> u64 {
        self.counts.leaving.load(Relaxed)
    }

    pub(crate) fn has_free(&self, bytes: u64) -> bool {
        self.used().saturating_add(bytes) <= self.limit
    }

    /// Whether `bytes` fit once all readers of evicted layers are done.
    pub(crate) fn will_fit(&self, bytes: u64) -> bool {
        // An estimate: at worst, bytes that come free meanwhile cost one eviction too many.
        let leaving = self.leaving();
        self.used().saturating_sub(leaving).saturating_add(bytes) <= self.limit
    }

    /// Takes `bytes`, or nothing if they do not fit. Lock-free.
    pub(crate) fn reserve(&self, bytes: u64) -> Option<Reservation> {
        step();
        let more = |used: u64| used.checked_add(bytes).filter(|&used| used <= self.limit);
        self.counts.used.fetch_update(Relaxed, Relaxed, more).ok()?;
        Some(Reservation { budget: Arc::clone(&self.counts), bytes: AtomicU64::new(bytes) })
    }
}

const LEAVING: u64 = 1 << 63;

/// Bytes taken from a [`Budget`]; dropping it gives them back.
pub(crate) struct Reservation {
    budget: Arc<Counts>,
    /// With the bit `LEAVING` once only readers hold them.
    bytes: AtomicU64,
}

impl Reservation {
    pub(crate) fn releases(&self) -> &Releases {
        &self.budget.releases
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Relaxed) & !LEAVING
    }

    /// Takes over the bytes of another reservation from the same budget.
    pub(crate) fn absorb(&self, mut other: Self) {
        self.bytes.fetch_add(other.bytes(), Relaxed);
        other.bytes = AtomicU64::new(0);
    }

    /// Not for bytes that may be evicted. It may overtake the call that absorbs them: the count
    /// wraps around, and is right again before that call lets go of this reservation.
    pub(crate) fn give_back(&self, bytes: u64) {
        self.bytes.fetch_sub(bytes, Relaxed);
        self.budget.used.fetch_sub(bytes, Relaxed);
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

/// Bytes that belong to a name. They count twice: in the names' part of the memory, and in all of
/// it.
pub(crate) struct NameMemory {
    /// Not a second `Reservation`: a larger principal would not fit where older releases' did.
    names_part: Option<Arc<Counts>>,
    in_total: Reservation,
}

impl Drop for NameMemory {
    fn drop(&mut self) {
        if let Some(names_part) = &self.names_part {
            names_part.used.fetch_sub(self.bytes(), Relaxed);
        }
    }
}

impl NameMemory {
    /// Takes over two reservations of the same size.
    pub(crate) fn new(mut in_names_part: Reservation, in_total: Reservation) -> Self {
        debug_assert_eq!(in_names_part.bytes(), in_total.bytes());
        // From here on this value gives the bytes back.
        in_names_part.bytes = AtomicU64::new(0);
        Self { names_part: Some(Arc::clone(&in_names_part.budget)), in_total }
    }

    /// For the overflow principal, which has no name.
    pub(crate) fn outside_names_part(in_total: Reservation) -> Self {
        Self { names_part: None, in_total }
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.in_total.bytes()
    }

    /// Hands over some of its bytes, if it has so many. They are never free in between.
    pub(crate) fn split_off(&self, bytes: u64) -> Option<Self> {
        self.in_total.bytes.fetch_update(Relaxed, Relaxed, |held| held.checked_sub(bytes)).ok()?;
        let in_total =
            Reservation { budget: Arc::clone(&self.in_total.budget), bytes: AtomicU64::new(bytes) };
        Some(Self { names_part: self.names_part.clone(), in_total })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn used_never_passes_the_limit_and_comes_back() {
        let budget = Budget::new(100);
        let first = budget.reserve(60).unwrap();
        assert!(budget.reserve(41).is_none());
        assert!(budget.reserve(u64::MAX).is_none());
        let second = budget.reserve(40).unwrap();
        assert_eq!(budget.used(), 100);
        drop(first);
        assert_eq!(budget.used(), 40);
        drop(second);
        assert_eq!(budget.used(), 0);
    }
}
