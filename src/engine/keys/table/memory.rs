//! The memory that a table has reserved beyond its prepaid bytes.
//!
//! Bytes that a shrink frees may go back to the budget only once the smaller table is published.
//! The thread that has published it may stall right then, and a full engine would refuse keys
//! meanwhile. So the smaller table names those bytes, and any thread that sweeps it returns them.

use crate::memory::Reservation;
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed};

/// A table's reservation. All copies of the table share this value, until the table shrinks.
pub(crate) struct TableMemory {
    reservation: Arc<Reservation>,
    /// The bytes that the last shrink has freed, until a thread gives them back.
    freed_bytes: AtomicU64,
}

impl TableMemory {
    pub(super) fn new(reservation: Reservation) -> Arc<Self> {
        Arc::new(Self { reservation: Arc::new(reservation), freed_bytes: AtomicU64::new(0) })
    }

    /// Returns the memory for a copy of the table that needs `freed_bytes` less. If that copy is
    /// never published, the bytes stay reserved.
    pub(super) fn shrunk(&self, freed_bytes: u64) -> Arc<Self> {
        self.give_back_freed();
        let reservation = Arc::clone(&self.reservation);
        Arc::new(Self { reservation, freed_bytes: AtomicU64::new(freed_bytes) })
    }

    /// Adds the bytes by which the table has grown.
    pub(crate) fn absorb(&self, more: Reservation) {
        self.reservation.absorb(more);
    }

    /// Returns the freed bytes to the budget. The table must have been published.
    pub(super) fn give_back_freed(&self) {
        // Relaxed, because the swap only chooses the one thread that returns them.
        match self.freed_bytes.swap(0, Relaxed) {
            0 => {}
            bytes => self.reservation.give_back(bytes),
        }
    }
}
