//! Finds memory for the pages of tables, and publishes them. src/filter/table builds them.

use super::growth::{Growth, Patience};
use super::{Engine, Principal, PrincipalId};
use crate::filter::{HashedKey, Rebuild, Window};
use crate::memory::Reservation;
use crate::sync::Arc;

impl Engine {
    /// Takes one step towards a page with room for a key.
    #[cold]
    pub(super) fn make_room(&self, id: PrincipalId, key: HashedKey, window: Window, growth: &mut Growth) {
        let plan = |principal: &Principal| principal.keys.rebuild_for(key.hash, principal.key_limit, window);
        let Some(plan) = self.registry.with(id, plan).flatten() else { return };
        let reserve = |bytes| {
            if plan.can_do_without_memory() {
                return self.budget.reserve(bytes).map(Arc::new);
            }
            self.reserve(bytes, Patience::Long).map(Arc::new)
        };
        match plan.wanted_bytes(window).map(reserve).collect::<Option<Vec<_>>>() {
            Some(memory) => self.rebuild(id, &plan, &memory),
            None if plan.can_do_without_memory() => self.rebuild(id, &plan, &[]),
            None => {
                plan.give_up(window);
                growth.lacks_page = true;
            }
        }
    }

    /// Gives back the memory of pages that are mostly empty.
    pub(super) fn shrink_pages(&self, principal: &Principal, window: Window) {
        for plan in principal.keys.rebuilds_that_shrink(principal.key_limit, window) {
            self.rebuild(principal.id, &plan, &[]);
        }
    }

    /// Each write to the old page comes with a swap. If this swap succeeds, the copy has them all.
    fn rebuild(&self, id: PrincipalId, plan: &Rebuild, memory: &[Arc<Reservation>]) {
        let is_published = self.registry.change(id, |old| {
            let mut next = old.successor();
            // Read after the value, so that none of its periods begins later.
            let window = self.window(self.time.latest_ms());
            next.keys.rebuild(plan, memory, self.config.seed(), window).then_some(next)
        });
        if is_published && memory.is_empty() {
            plan.free_the_rest(self.window(self.time.latest_ms()));
        }
    }
}
