//! Finds memory for tables, and publishes their new pages. src/engine/keys/table builds them.
//!
//! A table grows and shrinks by rebuilding one page, and a swap of the whole principal publishes
//! the copy. A table has expired once all its keys have.
//!
//! The page is sealed before it is copied, so other calls cannot invalidate the copy. A call that
//! must write to a sealed page does not wait: it makes the copy too, and the first copy to be
//! published wins.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and
//! [`table`](crate::engine::keys::table#terms).

use super::WaitPolicy;
use crate::engine::Engine;
use crate::engine::keys::table::{Page, RebuildPlan, Resize, Table};
use crate::engine::principal::{PrincipalId, State, Write};
use crate::memory::Reservation;
use crate::ring::{HashedKey, Window};
use crate::sync::Arc;

impl Engine {
    /// Creates the principal's table or rebuilds one page, so that `key` can be written. Does
    /// nothing if `is_missing` returns `false` for the principal's latest state, which means that
    /// the caller no longer needs a page.
    ///
    /// Returns `false` if there is no memory. After either result, the caller must retry its key.
    #[cold]
    pub(crate) fn provide_page(
        &self,
        id: PrincipalId,
        key: HashedKey,
        is_missing: impl Fn(&State<'_>) -> bool,
    ) -> bool {
        let Some(principal) = self.copy_of(id) else { return true };
        let window = self.window(self.time.latest_ms());
        // Another call may have reached the key limit since, and no table should grow beyond that.
        if !is_missing(&State::of_unpublished(&principal, window)) {
            return true;
        }
        let Some(table) = principal.keys.table().filter(|table| !table.has_expired(window)) else {
            self.begin_table(id);
            return true;
        };
        let Some(RebuildPlan { page, large, small, is_live }) =
            table.plan_rebuild(key.hash, principal.key_limit, window)
        else {
            return true;
        };
        drop(principal);
        // A page can grow within the bytes that its table has reserved long ago, so ask each time.
        if !is_live && !self.make_room_in_system() {
            return false;
        }
        if let Some(memory) = self.budget.reserve(large.extra_bytes) {
            self.rebuild(id, Some(&page), large, Some(memory));
        } else if let Some(memory) = self.reserve(small.extra_bytes, WaitPolicy::Long) {
            self.rebuild(id, Some(&page), small, Some(memory));
        } else {
            return false;
        }
        true
    }

    /// Gives a principal an empty table, if it has none or if its table has expired.
    fn begin_table(&self, id: PrincipalId) {
        self.change(id, |next, window| {
            if next.keys.table().is_some_and(|table| !table.has_expired(window)) {
                return None;
            }
            let mut table = Table::empty(next.prepaid_keys.into(), window);
            table.grow_to_prepaid(next.key_limit, &self.budget, window);
            next.keys.table = Some(table);
            Some(())
        });
    }

    /// Shrinks the page that holds `fingerprint`, if the table is half empty. Returns the first
    /// fingerprint of the next page, or `None` if no page is left to shrink.
    ///
    /// To shrink a whole table, start with the fingerprint 0.
    pub(super) fn shrink_page(&self, id: PrincipalId, fingerprint: u64) -> Option<u64> {
        if let Some(resize) = self.read_table(id, Table::begin_shrink).filter(|_| fingerprint == 0) {
            self.rebuild(id, None, resize, None);
        }
        let (page, resize) = self.read_table(id, |table, window| {
            // Another thread may have finished the shrink, and stalled.
            table.give_back_freed();
            Some((table.page_to_shrink(fingerprint)?, table.same_size(window)))
        })?;
        self.rebuild(id, Some(&page), resize, None);
        if page.next().is_none() {
            if let Some(resize) = self.read_table(id, Table::finish_shrink) {
                self.rebuild(id, None, resize, None);
            }
            self.view(id, |view| view.table().map(Table::give_back_freed));
        }
        page.next()
    }

    /// Changes a table's capacity as `resize` says, and rebuilds `page` if one is given. `more` is
    /// the reserved memory by which the table grows, if it does.
    ///
    /// Returns `None` if the resize was not applied, such as when another call was faster.
    fn rebuild(
        &self,
        id: PrincipalId,
        page: Option<&Arc<Page>>,
        resize: Resize,
        more: Option<Reservation>,
    ) -> Option<()> {
        let mut copy = Vec::new();
        if let Some(page) = page {
            page.seal();
            // Publish the seal with an empty change. A call that has missed the seal has read an
            // older descriptor, so it can no longer publish a write.
            self.retry(id, 0, |view| view.write(Write::Pending).then_some(()))?;
            copy = self.read_table(id, |table, window| Some(table.copy_page(page, resize, window)))?;
        }
        let memory = loop {
            // Only the rebuild of another page makes an update out of date.
            // Give up if there is nothing left to do, or if the resize itself is out of date.
            let update = self.read_table(id, |table, _| table.prepare(resize, page, &copy))?;
            let published = self.change(id, |next, _| {
                let table = next.keys.table.as_mut()?;
                table.apply(&update).then(|| table.memory(resize, &self.budget))
            });
            if let Some(memory) = published {
                break memory;
            }
        };
        if let Some((memory, more)) = memory.zip(more) {
            memory.absorb(more);
        }
        Some(())
    }

    /// Calls `read` with a principal's table, and returns its result. Returns `None` if the
    /// principal has no table, or has been dropped.
    pub(super) fn read_table<T>(
        &self,
        id: PrincipalId,
        read: impl Fn(&Table, Window) -> Option<T>,
    ) -> Option<T> {
        self.view(id, |view| read(view.table()?, view.window))?
    }
}
