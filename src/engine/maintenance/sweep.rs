//! Gives back the memory of expired keys and idle principals.

use crate::engine::keys::table::FINGERPRINT_BITS;
use crate::engine::principal::{PrincipalId, View};
use crate::engine::registry::Slot;
use crate::engine::Engine;
use crate::stats::Swept;
use crate::sync::Ordering::Relaxed;

/// A cursor has the number of a slot, and below it the high bits of a fingerprint in its table.
const CURSORS_PER_SLOT: u64 = 1 << 40;
const FINGERPRINTS_PER_CURSOR: u64 = (1 << FINGERPRINT_BITS) / CURSORS_PER_SLOT;

impl Engine {
    /// Drops expired layers and idle principals. Call it once per layer period.
    pub fn sweep(&self, now_ms: u64) -> Swept {
        self.time.advance(now_ms);
        let mut swept = Swept::default();
        let mut next = Some(0);
        while let Some(cursor) = next {
            next = self.sweep_step(cursor, &mut swept);
        }
        self.budget.releases().finish();
        swept
    }

    /// One step of a sweep, within one slot and one page. A round begins with the cursor 0. Returns
    /// the next cursor, or `None` at the end of the round.
    pub(crate) fn sweep_step(&self, cursor: u64, swept: &mut Swept) -> Option<u64> {
        if let Some(reserved) = &self.limits.reserved {
            reserved.free_if_expired(self.window(self.time.latest_ms()));
        }
        let start = cursor - cursor % CURSORS_PER_SLOT;
        let slot = self.registry.slot_at((cursor / CURSORS_PER_SLOT) as usize)?;
        if let Some(id) = self.principal_to_sweep(&slot) {
            self.drop_expired(id, swept);
            if let Some(next) = self.shrink_page(id, (cursor - start) * FINGERPRINTS_PER_CURSOR) {
                return Some(start + next.div_ceil(FINGERPRINTS_PER_CURSOR));
            }
        }
        Some(start + CURSORS_PER_SLOT)
    }

    pub(crate) fn is_between_slots(cursor: u64) -> bool {
        cursor.is_multiple_of(CURSORS_PER_SLOT)
    }

    /// The principal of a slot, unless the slot shows that it has nothing to free. Among many small
    /// tenants, that saves the cache misses of nearly all.
    fn principal_to_sweep(&self, slot: &Slot) -> Option<PrincipalId> {
        let is_small = self.config.has_only_tables && !slot.has_grown.load(Relaxed);
        if is_small && !slot.is_idle(self.window(self.time.latest_ms())) {
            return None;
        }
        slot.handle()
    }

    /// Drops a principal, or else its expired parts, with one swap.
    fn drop_expired(&self, id: PrincipalId, swept: &mut Swept) {
        if let Some(layers) = self.drop_if_idle(id) {
            swept.principals += 1;
            swept.layers += layers;
        } else if self.view(id, |view| view.has_expired_parts()) == Some(true) {
            swept.layers += self.drop_expired_parts(id).unwrap_or(0);
        }
    }

    /// Returns how many layers it has dropped.
    pub(crate) fn drop_expired_parts(&self, id: PrincipalId) -> Option<u32> {
        self.change(id, |next, window| {
            let layers = next.keys.ring.expired(window) as u32;
            next.keys.drop_expired(window);
            Some(layers)
        })
    }

    /// Drops a principal if it had no call for a window, and a new one would equal it. Returns how
    /// many expired layers it had.
    ///
    /// The time of the last call is read after the descriptor, and a call notes its time before it
    /// changes that. So if a key was admitted meanwhile, this sees the call's time, or fails to
    /// remove.
    #[cold]
    pub(crate) fn drop_if_idle(&self, id: PrincipalId) -> Option<u32> {
        let slot = self.registry.slot(id).filter(|slot| id != PrincipalId::OVERFLOW && slot.is_listed(id))?;
        self.view(id, |view| {
            let is_idle = slot.is_idle(view.window);
            if !is_idle || !view.quota_state().is_as_new(self.config.limiter_config(), view.window.now_ms) {
                return None;
            }
            self.drop_principal(view)
        })?
    }

    /// Returns how many expired layers it had. `None` if another call has changed it.
    pub(crate) fn drop_principal(&self, view: &View<'_>) -> Option<u32> {
        if !view.remove() {
            return None;
        }
        let last = view.copy();
        self.registry.free(&last.name, last.id);
        self.keep_counts_of_dropped(&last, view.window);
        Some(last.keys.ring.expired(view.window) as u32)
    }
}
