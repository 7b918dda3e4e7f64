//! The memory that a *restore*, which creates an engine from a saved snapshot, sets aside for the
//! limits of individual principals: their quotas, and their caps on the number of keys.
//!
//! A snapshot does not hold those limits. The *host*, the program that calls the engine, sets them
//! again after the restore, and that must succeed even if the restored keys fill the memory.
//!
//! Setting a principal's limits takes their bytes from this reservation. The host may never set
//! them all, so the rest expires one window after the restore.

use crate::memory::NameMemory;
use crate::ring::Window;

/// The memory that is still set aside for limits, and the time at which it was reserved.
pub(in crate::engine) struct ReservedForLimits {
    pub(in crate::engine) memory: NameMemory,
    /// The time of the restore, by the engine's clock.
    pub(in crate::engine) restored_ms: u64,
}

impl ReservedForLimits {
    /// Returns the bytes that are still set aside, for a snapshot to pass on to the next restore.
    /// Returns 0 if the reservation has expired, or if any principal was used after the restore:
    /// `last_call_ms` is the time of the latest use.
    pub(super) fn bytes_to_save(&self, last_call_ms: u64, window: Window) -> u64 {
        // A snapshot has no field for the expiry time, so each restore keeps the bytes for a whole
        // new window. If every snapshot passed them on, frequent restarts would keep them for ever.
        // But an engine that is still unused passes them on, since its host may not have set the
        // limits yet.
        if last_call_ms <= self.restored_ms && window.is_live(self.restored_ms) {
            self.memory.bytes()
        } else {
            0
        }
    }

    /// Frees the rest of the reservation if a window has passed since the restore.
    pub(in crate::engine) fn free_if_expired(&self, window: Window) {
        let bytes = self.memory.bytes();
        if bytes > 0 && !window.is_live(self.restored_ms) {
            // This fails if another thread has just taken some bytes. The next sweep tries again.
            drop(self.memory.split_off(bytes));
        }
    }
}
