//! Gives back the memory of expired keys and idle principals.

use super::{slot::Slot, Engine, Principal};
use crate::filter::Window;
use crate::stats::Swept;

impl Engine {
    /// Drops expired layers and idle principals. Call it once per layer period.
    pub fn sweep(&self, now_ms: u64) -> Swept {
        let window = self.window(self.time.advance(now_ms));
        let mut swept = Swept::default();
        for slot in self.registry.slots() {
            if let Some(principal) = slot.load().as_deref() {
                if principal.keys.has_expired_parts(window) {
                    swept.layers += drop_expired(slot, window);
                }
                self.shrink_pages(principal, window);
            }
            if let Some(idle) = slot.retire(window) {
                self.registry.free(&idle);
                self.keep_counts_of_dropped(&idle, window);
                swept.principals += 1;
            }
        }
        swept
    }
}

/// Returns how many layers it has dropped.
pub(super) fn drop_expired(slot: &Slot, window: Window) -> u32 {
    let pruned = |old: &Principal| {
        if !old.keys.has_expired_parts(window) {
            return None;
        }
        let mut next = old.successor();
        next.keys.drop_expired(window);
        Some(next)
    };
    match slot.change(pruned) {
        Some(before) => before.keys.expired(window) as u32,
        None => 0,
    }
}
