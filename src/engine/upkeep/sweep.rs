//! Gives back the memory of expired keys and idle principals.

use crate::engine::keys::FINGERPRINT_BITS;
use crate::engine::principal::Principal;
use crate::engine::registry::Slot;
use crate::engine::Engine;
use crate::ring::Window;
use crate::stats::Swept;
use crate::sync::Ordering::Relaxed;

/// A cursor has the number of a slot, and below it the high bits of a fingerprint in its table.
const CURSORS_OF_A_SLOT: u64 = 1 << 40;
const FINGERPRINTS_OF_A_CURSOR: u64 = (1 << FINGERPRINT_BITS) / CURSORS_OF_A_SLOT;
/// If each new principal visits so many slots, all are visited while a 32nd of them is taken.
const SLOTS_FOR_ROOM: u64 = 32;
/// The slots are short when no more than this part of them is free.
const FEW_SLOTS_DIVISOR: u32 = 8;

impl Engine {
    /// Drops expired layers and idle principals. Call it once per layer period.
    pub fn sweep(&self, now_ms: u64) -> Swept {
        let window = self.window(self.time.advance(now_ms));
        let mut swept = Swept::default();
        let mut next = Some(0);
        while let Some(cursor) = next {
            next = self.sweep_at(cursor, window, &mut swept);
        }
        self.budget.releases().finish();
        swept
    }

    /// One step of a sweep, within one slot and one page. A round begins with the cursor 0. Returns
    /// the next cursor, or `None` at the end of the round.
    pub(crate) fn sweep_step(&self, cursor: u64, now_ms: u64) -> Option<u64> {
        self.sweep_at(cursor, self.window(self.time.advance(now_ms)), &mut Swept::default())
    }

    pub(crate) fn is_short_of_slots(&self) -> bool {
        let slots = self.config.max_principals();
        self.registry.principal_count() >= slots - slots / FEW_SLOTS_DIVISOR
    }

    /// Frees what has expired in the next few slots, because the regular sweep may be a whole
    /// period away. It copies no page.
    #[cold]
    pub(crate) fn sweep_for_room(&self, window: Window) {
        let slots = self.registry.slot_count() as u64;
        let first = self.swept_for_room.fetch_add(SLOTS_FOR_ROOM, Relaxed) % slots;
        let numbers = first..first + SLOTS_FOR_ROOM.min(slots);
        for slot in numbers.filter_map(|number| self.registry.slot_at((number % slots) as usize)) {
            drop_expired(&slot, window);
            self.drop_if_idle(&slot, window);
        }
    }

    /// Frees what has expired for one name, without waiting for the next sweep.
    #[cold]
    pub(crate) fn sweep_name(&self, name: &str, now_ms: u64) {
        let window = self.window(self.time.advance(now_ms));
        if let Some(slot) = self.registry.find(name).and_then(|id| self.registry.slot(id)) {
            drop_expired(&slot, window);
            self.drop_if_idle(&slot, window);
        }
    }

    fn drop_if_idle(&self, slot: &Slot, window: Window) -> bool {
        let Some(idle) = slot.retire(self.config.limiter_config(), window) else { return false };
        self.registry.free(&idle.name, idle.id);
        self.keep_counts_of_dropped(&idle, window);
        true
    }

    fn sweep_at(&self, cursor: u64, window: Window, swept: &mut Swept) -> Option<u64> {
        let start = cursor - cursor % CURSORS_OF_A_SLOT;
        let slot = self.registry.slot_at((cursor / CURSORS_OF_A_SLOT) as usize)?;
        if let Some(principal) = slot.load().as_deref() {
            if principal.keys.has_expired_parts(window) {
                swept.layers += drop_expired(&slot, window);
            }
            if principal.keys.has_table() {
                if let Some(next) =
                    self.shrink_page(principal.id, (cursor - start) * FINGERPRINTS_OF_A_CURSOR)
                {
                    return Some(start + next.div_ceil(FINGERPRINTS_OF_A_CURSOR));
                }
            }
        }
        if self.drop_if_idle(&slot, window) {
            swept.principals += 1;
        }
        Some(start + CURSORS_OF_A_SLOT)
    }
}

/// Returns how many layers it has dropped.
pub(crate) fn drop_expired(slot: &Slot, window: Window) -> u32 {
    let pruned = |old: &Principal| {
        if !old.keys.has_expired_parts(window) {
            return None;
        }
        let mut next = old.successor();
        next.keys.drop_expired(window);
        Some(next)
    };
    match slot.change(pruned) {
        Some(before) => before.keys.ring.expired(window) as u32,
        None => 0,
    }
}
