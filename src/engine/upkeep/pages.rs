//! Finds memory for tables, and publishes their pages. src/engine/keys/table builds them.
//!
//! A page is *sealed* before it is copied, and takes no write from then on. So other swaps cannot
//! spoil the copy. A call that must write to a sealed page does not wait: it makes the copy, too,
//! and the first one counts.

use super::{Growth, Patience};
use crate::engine::keys::{Need, Page, Resize, Room, Table};
use crate::engine::principal::{Principal, PrincipalId};
use crate::engine::Engine;
use crate::memory::Reservation;
use crate::ring::{HashedKey, Window};
use crate::sync::Arc;
use std::cell::Cell;

impl Engine {
    /// Takes one step towards a page with room for a key.
    #[cold]
    pub(crate) fn make_room(&self, id: PrincipalId, key: HashedKey, window: Window, growth: &mut Growth) {
        let need = |principal: &Principal| principal.keys.need_for(key.hash, principal.key_limit, window);
        match self.registry.with(id, need).flatten() {
            None => {}
            Some(Need::Copy(page)) => self.rebuild(id, &page),
            Some(Need::Table(room)) => match self.reserve(room.bytes, Patience::Long) {
                Some(memory) => self.begin_table(id, room, &Arc::new(memory)),
                None => growth.lacks_page = true,
            },
            Some(Need::Memory { large, small }) => {
                if let Some(memory) = self.budget.reserve(large.wanted_bytes()) {
                    self.resize(id, large, Some(memory));
                } else if let Some(memory) = self.reserve(small.wanted_bytes(), Patience::Long) {
                    self.resize(id, small, Some(memory));
                } else {
                    growth.lacks_page = true;
                }
            }
        }
    }

    /// Shrinks the page of a fingerprint, if the table is half empty. A pass begins with 0. Returns
    /// the first fingerprint of the next page, or `None` at the end.
    pub(crate) fn shrink_page(&self, id: PrincipalId, fingerprint: u64) -> Option<u64> {
        if fingerprint == 0 {
            if let Some(resize) = self.read_table(id, Table::lower) {
                self.resize(id, resize, None);
            }
        }
        let page = self.read_table(id, |table, window| table.page_to_shrink(fingerprint, window))?;
        self.rebuild(id, &page);
        if page.next().is_none() {
            self.resize(id, self.read_table(id, Table::trim)?, None);
        }
        page.next()
    }

    /// Gives all restored tables their spare bytes, or none: if they took the last of a short
    /// memory, the host could not set its limits again.
    pub(crate) fn top_up_tables(&self) {
        let top_ups = || {
            let ids = self.registry.principals().map(|principal| principal.id);
            ids.filter_map(|id| Some((id, self.read_table(id, Table::top_up)?)))
        };
        if !self.budget.has_free(top_ups().map(|(_, resize)| resize.wanted_bytes()).sum()) {
            return;
        }
        for (id, resize) in top_ups() {
            let Some(memory) = self.budget.reserve(resize.wanted_bytes()) else { return };
            self.resize(id, resize, Some(memory));
        }
    }

    /// Replaces a page by a copy of its live keys, unless another call is faster.
    #[cold]
    pub(crate) fn rebuild(&self, id: PrincipalId, page: &Page) {
        page.seal();
        // This swap publishes the seal, and carries out the last writes. A call that has missed the
        // seal holds an older value, and can publish nothing.
        self.registry.change(id, |old| Some(old.successor()));
        let Some(copy) = self.read_table(id, |table, window| table.copy(page, window)) else { return };
        // Only the rebuild of another page spoils a graft. So the swap is as short as any other.
        while let Some(graft) = self.read_table(id, |table, window| table.graft(page, &copy, window)) {
            if self.change_table(id, |table, window| table.grafted(&graft, window)) {
                return;
            }
        }
    }

    fn begin_table(&self, id: PrincipalId, room: Room, memory: &Arc<Reservation>) {
        self.registry.change(id, |old| {
            if old.keys.has_table() {
                return None;
            }
            let mut next = old.successor();
            next.keys.begin_table(room, Arc::clone(memory), self.config.seed(), self.latest_window());
            Some(next)
        });
    }

    /// `more` has the bytes that the plan wants.
    fn resize(&self, id: PrincipalId, resize: Resize, more: Option<Reservation>) {
        let memory = Cell::new(None);
        let is_published = self.change_table(id, |table, window| {
            memory.set(Some(table.memory()));
            table.resized(resize, window)
        });
        let Some(memory) = memory.take().filter(|_| is_published) else { return };
        match more {
            Some(more) => memory.absorb(more),
            None => memory.give_back(resize.freed_bytes()),
        }
    }

    fn read_table<T>(&self, id: PrincipalId, read: impl FnOnce(&Table, Window) -> Option<T>) -> Option<T> {
        self.registry.with(id, |principal| read(principal.keys.table()?, self.latest_window())).flatten()
    }

    fn change_table(&self, id: PrincipalId, change: impl Fn(&Table, Window) -> Option<Table>) -> bool {
        self.registry.change(id, |old| {
            let mut next = old.successor();
            next.keys.set_table(change(next.keys.table()?, self.latest_window())?);
            Some(next)
        })
    }

    /// Read it after a value, so that none of that value's periods begins later.
    fn latest_window(&self) -> Window {
        self.window(self.time.latest_ms())
    }
}
