//! The sweep, which frees the memory of expired keys and idle principals.
//!
//! A sweep visits each slot, and drops its principal if that is idle. From any other principal it
//! drops the *expired parts*: layers and tables whose keys have expired. It also shrinks a
//! half-empty table, one page at a time.
//!
//! A *cursor* is a sweep's position. It holds the number of a slot, and a position in the table of
//! that slot's principal. A table is ordered by fingerprint.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and
//! [`table`](crate::engine::keys::table#terms).

use crate::engine::Engine;
use crate::engine::keys::table::FINGERPRINT_BITS;
use crate::engine::principal::{PrincipalId, View};
use crate::engine::registry::Slot;
use crate::stats::Swept;
use crate::sync::Ordering::Relaxed;

/// The number of cursor values for each slot. A cursor is `slot * CURSORS_PER_SLOT + position`.
const CURSORS_PER_SLOT: u64 = 1 << 40;
/// The factor that turns a cursor's position into a fingerprint. A cursor has room for only the
/// high bits of a fingerprint.
const FINGERPRINTS_PER_CURSOR: u64 = (1 << FINGERPRINT_BITS) / CURSORS_PER_SLOT;

impl Engine {
    /// Frees the memory of expired keys, and drops idle principals.
    ///
    /// Call it every [`Config::layer_period_ms`](crate::Config::layer_period_ms) milliseconds.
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

    /// Sweeps the first allocated slot from `cursor` on, and adds what it drops to `swept`. Returns
    /// the next cursor, or `None` after the last slot. A sweep starts with the cursor 0.
    pub(crate) fn sweep_step(&self, cursor: u64, swept: &mut Swept) -> Option<u64> {
        let (number, slot) = self.registry.next_slot((cursor / CURSORS_PER_SLOT) as usize)?;
        let start = number as u64 * CURSORS_PER_SLOT;
        if let Some(id) = self.principal_to_sweep(&slot) {
            self.drop_expired(id, swept);
            // One step shrinks at most one page, so a large table takes several steps.
            if let Some(next) = self.shrink_page(id, cursor % CURSORS_PER_SLOT * FINGERPRINTS_PER_CURSOR) {
                return Some(start + next.div_ceil(FINGERPRINTS_PER_CURSOR));
            }
        }
        Some(start + CURSORS_PER_SLOT)
    }

    /// Returns whether a cursor points to the start of a slot, and not into a table.
    pub(crate) fn is_between_slots(cursor: u64) -> bool {
        cursor.is_multiple_of(CURSORS_PER_SLOT)
    }

    /// Returns the ID of a slot's principal, or `None` if the sweep can skip this slot.
    fn principal_to_sweep(&self, slot: &Slot) -> Option<PrincipalId> {
        // In a `KeyLimiter`, a principal whose keys never outgrew its first reservation has nothing
        // to free until it is idle. The slot alone shows that. Among many small principals, not
        // loading them saves nearly all cache misses.
        let is_small = self.config.has_only_tables && !slot.has_grown.load(Relaxed);
        if is_small && !slot.is_idle(self.window(self.time.latest_ms())) {
            return None;
        }
        slot.handle()
    }

    /// Drops an idle principal, or the expired parts of any other. Adds what it drops to `swept`.
    fn drop_expired(&self, id: PrincipalId, swept: &mut Swept) {
        if let Some(layers) = self.drop_if_idle(id) {
            swept.principals += 1;
            swept.layers += layers;
        } else if self.view(id, |view| view.has_expired_parts()) == Some(true) {
            swept.layers += self.drop_expired_parts(id).unwrap_or(0);
        }
    }

    /// Drops a principal's expired parts. Returns the number of dropped layers, or `None` if the
    /// principal no longer exists.
    pub(crate) fn drop_expired_parts(&self, id: PrincipalId) -> Option<u32> {
        self.change(id, |next, window| Some(next.drop_expired_parts(window) as u32))
    }

    /// Drops a principal if it is idle, has no limits of its own, and its quota has refilled.
    /// Returns the number of expired layers that it had, or `None` if it was not dropped.
    #[cold]
    pub(crate) fn drop_if_idle(&self, id: PrincipalId) -> Option<u32> {
        let slot = self.registry.slot(id).filter(|slot| slot.is_listed(id))?;
        // The order matters. The view reads the principal's descriptor (principal/view.rs), and
        // only then does `is_idle` read `last_call_ms`. A call writes the two in the opposite
        // order. So if a key was admitted meanwhile, either `is_idle` sees that call's time, or the
        // removal fails.
        self.view(id, |view| {
            let is_idle = slot.is_idle(view.window);
            // Wait for the quota to refill, or a new principal of this name would gain tokens.
            if !is_idle || view.own_limits().any() || !view.quota_state().is_full(view.window.now_ms) {
                return None;
            }
            self.drop_principal(view)
        })?
    }

    /// Drops a principal that only its own limits have kept: it has no live key, and its quota has
    /// refilled.
    pub(crate) fn drop_if_unused(&self, id: PrincipalId) {
        self.view(id, |view| {
            let window = view.window;
            let is_empty = view.live_count() == 0 && view.quota_state().is_full(window.now_ms);
            // A key in a live layer is not published, so it could go with the principal.
            let has_live_layer = view.layers().first().is_some_and(|newest| window.is_live(newest.start_ms));
            let may_go = is_empty && !has_live_layer && !view.own_limits().any();
            may_go.then(|| self.drop_principal(view))
        });
    }

    /// Drops the principal that `view` has read, and returns the number of expired layers that it
    /// had. Returns `None` and drops nothing if another call has changed the principal meanwhile.
    pub(crate) fn drop_principal(&self, view: &View<'_>) -> Option<u32> {
        if !view.remove() {
            return None;
        }
        let last = view.copy();
        // Free the name and the slot, but keep the counters for `Engine::totals`.
        self.registry.free(&last.name, last.id);
        self.keep_counts_of_dropped(&last, view.window);
        Some(last.keys.ring.expired(view.window) as u32)
    }
}
