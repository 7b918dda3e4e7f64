//! Gives back the memory of expired layers and idle principals.

use super::{slot::Slot, Engine, Principal};
use crate::filter::Window;
use crate::stats::Swept;

impl Engine {
    /// Drops expired layers and idle principals. Call it once per layer period.
    pub fn sweep(&self, now_ms: u64) -> Swept {
        let window = self.window(self.time.advance(now_ms));
        let mut swept = Swept::default();
        for slot in &self.registry.slots {
            swept.layers += drop_expired_layers(slot, window);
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
fn drop_expired_layers(slot: &Slot, window: Window) -> u32 {
    let pruned = |old: &Principal| {
        if old.keys.expired(window) == 0 {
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
