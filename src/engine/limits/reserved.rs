//! The memory that a restore reserves for the limits that the host will set again.
//!
//! The host may never set them. So the reservation ends a window after the restore. A snapshot has
//! no field for that time, and so it saves the reservation only until the engine's first call.

use crate::memory::NameMemory;
use crate::ring::Window;

pub(in crate::engine) struct ReservedForLimits {
    pub(in crate::engine) memory: NameMemory,
    /// The engine's time at the restore.
    pub(in crate::engine) restored_ms: u64,
}

impl ReservedForLimits {
    /// Returns the bytes that a snapshot saves. `last_call_ms` is the latest call of any principal.
    pub(super) fn bytes_to_save(&self, last_call_ms: u64, window: Window) -> u64 {
        if last_call_ms <= self.restored_ms && window.is_live(self.restored_ms) {
            self.memory.bytes()
        } else {
            0
        }
    }

    /// Frees the memory that no limit has taken within a window.
    pub(in crate::engine) fn free_if_expired(&self, window: Window) {
        let bytes = self.memory.bytes();
        if bytes > 0 && !window.is_live(self.restored_ms) {
            // This fails if another thread has just taken some bytes. The next sweep tries again.
            drop(self.memory.split_off(bytes));
        }
    }
}
