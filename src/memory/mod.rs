//! Keeps an engine within its memory limit.
//!
//! The engine reserves bytes from its [`Budget`] before it allocates them. The [`Reservation`]
//! lives as long as the allocation, and returns the bytes when it is dropped. So the used bytes
//! never exceed the limit, and they cover all the current state of the engine.
//!
//! One kind of allocation is not counted. To change a page of a principal's hash table of keys, a
//! call copies the page. Only one of the two copies counts against the limit, so each running call
//! may hold one page beyond the limit.
//!
//! An engine without a limit grows for as long as the system has memory. Rust ends a process whose
//! small allocation fails, so such an engine stops growing while [`SPARE_BYTES`] are still left.
//!
//! # Terms
//!
//! - A *reader* is a running call that has loaded a Bloom filter [layer](crate::ring#terms). An
//!   evicted layer stays allocated until its last reader is done. Until then its bytes are
//!   *leaving*.
//! - *Name memory* is what a principal's name takes, with the state and the limits that belong to
//!   the name. It has a smaller budget of its own within the engine's budget.

mod mapped;
mod release;

pub(crate) use mapped::Mapping;
pub(crate) use release::Releases;

use crate::config::MAX_MEMORY_BYTES;
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed, step};

/// The bytes that an engine without a memory limit leaves to the system. They cover the copy of a
/// table's largest page, and the small allocations of the engine and its host.
pub(crate) const SPARE_BYTES: u64 = 1 << 20;

/// A memory limit, and the count of the bytes that are reserved under it.
pub(crate) struct Budget {
    /// The maximum number of bytes that can be reserved.
    pub(crate) limit: u64,
    /// Whether the user has set no limit, so that only the system stops the engine's growth.
    is_unlimited: bool,
    counts: Arc<Counts>,
}

/// The state that a [`Budget`] shares with its reservations, which may outlive it.
struct Counts {
    /// The bytes of all reservations together.
    used: AtomicU64,
    /// The part of `used` that belongs to evicted layers, in bytes. It comes free when their last
    /// readers are done.
    leaving: AtomicU64,
    /// The queue of dropped layers whose memory is still being returned to the operating system.
    /// Their bytes no longer count in `used`.
    releases: Releases,
}

impl Budget {
    pub(crate) fn new(limit: u64) -> Self {
        let counts =
            Counts { used: AtomicU64::new(0), leaving: AtomicU64::new(0), releases: Releases::new() };
        Self { limit, is_unlimited: false, counts: Arc::new(counts) }
    }

    /// Creates the budget of an engine without a memory limit.
    pub(crate) fn unlimited() -> Self {
        Self { is_unlimited: true, ..Self::new(MAX_MEMORY_BYTES) }
    }

    /// Whether the system lets the engine grow: it still has [`SPARE_BYTES`]. Under a memory limit
    /// this is always `true`, because the user has said how much memory there is.
    pub(crate) fn system_has_room(&self) -> bool {
        !self.is_unlimited || can_allocate(SPARE_BYTES)
    }

    #[inline]
    pub(crate) fn releases(&self) -> &Releases {
        &self.counts.releases
    }

    /// Returns the bytes that are reserved now.
    pub(crate) fn used(&self) -> u64 {
        self.counts.used.load(Relaxed)
    }

    /// Returns the reserved bytes of evicted layers that still have readers.
    pub(crate) fn leaving(&self) -> u64 {
        self.counts.leaving.load(Relaxed)
    }

    /// Whether `bytes` more fit under the limit now, and the system lets the engine grow.
    pub(crate) fn has_free(&self, bytes: u64) -> bool {
        self.used().saturating_add(bytes) <= self.limit && self.system_has_room()
    }

    /// Whether `bytes` more will fit under the limit once all readers of evicted layers are done.
    pub(crate) fn will_fit(&self, bytes: u64) -> bool {
        // An estimate: at worst, bytes that come free meanwhile cost one eviction too many.
        let leaving = self.leaving();
        self.used().saturating_sub(leaving).saturating_add(bytes) <= self.limit
    }

    /// Reserves `bytes`. Returns `None`, and reserves nothing, if they do not fit under the limit.
    /// Lock-free.
    pub(crate) fn reserve(&self, bytes: u64) -> Option<Reservation> {
        step();
        let more = |used: u64| used.checked_add(bytes).filter(|&used| used <= self.limit);
        self.counts.used.try_update(Relaxed, Relaxed, more).ok()?;
        Some(Reservation { budget: Arc::clone(&self.counts), bytes: AtomicU64::new(bytes) })
    }
}

/// The flag that is set in a [`Reservation`]'s byte count once its layer has been evicted.
const LEAVING: u64 = 1 << 63;

/// Bytes that are reserved from a [`Budget`]. Dropping the reservation returns them to the budget.
pub(crate) struct Reservation {
    budget: Arc<Counts>,
    /// The number of reserved bytes. The top bit is the flag [`LEAVING`], which is set on eviction.
    bytes: AtomicU64,
}

impl Reservation {
    pub(crate) fn releases(&self) -> &Releases {
        &self.budget.releases
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Relaxed) & !LEAVING
    }

    /// Moves the bytes of `other`, a reservation from the same budget, into this reservation.
    pub(crate) fn absorb(&self, mut other: Self) {
        self.bytes.fetch_add(other.bytes(), Relaxed);
        other.bytes = AtomicU64::new(0);
    }

    /// Shrinks this reservation by `bytes`, and returns them to the budget. Do not call it on a
    /// layer's reservation: a layer can be evicted, and this does not lower the budget's count of
    /// leaving bytes.
    ///
    /// `bytes` may exceed what this reservation holds so far. That happens if another thread has
    /// reserved them separately, and has yet to move them into this reservation with
    /// [`absorb`](Self::absorb). The count then wraps around below zero, which is harmless: that
    /// thread adds the bytes before it lets go of the reservation, so the count is right when it is
    /// dropped.
    pub(crate) fn give_back(&self, bytes: u64) {
        self.bytes.fetch_sub(bytes, Relaxed);
        self.budget.used.fetch_sub(bytes, Relaxed);
    }

    /// Counts the reserved bytes as leaving: their layer is evicted, and only readers still hold
    /// it. A thread that needs memory then waits for these bytes to come free, instead of evicting
    /// another layer. The evicting thread calls this once.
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

/// A reservation of name memory. Its bytes count in two budgets: the one for names, and the one for
/// the whole engine. Dropping it returns them to both.
pub(crate) struct NameMemory {
    /// The counters of the budget for names, or `None` if the bytes do not count there.
    ///
    /// This is not a second `Reservation`, which would make each principal larger. An older
    /// release's snapshot that filled the memory limit might then no longer fit into the same
    /// limit.
    names_part: Option<Arc<Counts>>,
    /// The reservation in the budget for the whole engine.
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
    /// Combines two reservations of the same size: one from the budget for names, and one from the
    /// budget for the whole engine.
    pub(crate) fn new(mut in_names_part: Reservation, in_total: Reservation) -> Self {
        debug_assert_eq!(in_names_part.bytes(), in_total.bytes());
        // From here on, the `NameMemory` returns these bytes when it is dropped.
        in_names_part.bytes = AtomicU64::new(0);
        Self { names_part: Some(Arc::clone(&in_names_part.budget)), in_total }
    }

    /// Returns a reservation of no bytes, for a principal that is never published.
    pub(crate) fn none(budget: &Budget) -> Self {
        let in_total = Reservation { budget: Arc::clone(&budget.counts), bytes: AtomicU64::new(0) };
        Self { names_part: None, in_total }
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.in_total.bytes()
    }
}

/// Whether the system would give so many bytes now. An `Arc` can't be allocated in a way that may
/// fail, so this tries, and gives them back.
pub(crate) fn can_allocate(bytes: u64) -> bool {
    let mut trial = Vec::<u8>::new();
    let is_given = usize::try_from(bytes).is_ok_and(|bytes| trial.try_reserve_exact(bytes).is_ok());
    drop(std::hint::black_box(trial));
    is_given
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
