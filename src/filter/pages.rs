//! Begins a principal's table, and replaces its pages. table/rebuild.rs plans and makes the copies.

use super::hash::KeyHash;
use super::keys::Keys;
use super::table::Rebuild;
use super::window::Window;
use crate::memory::Reservation;
use crate::sync::Arc;

impl Keys {
    /// The rebuild that makes room for a key. `None` if there is room.
    pub(crate) fn rebuild_for(&self, hash: KeyHash, key_limit: u64, window: Window) -> Option<Rebuild> {
        match &self.table {
            Some(table) => table.rebuild_for(hash, key_limit, window),
            None => Some(Rebuild::of_first_page(key_limit)),
        }
    }

    /// The rebuilds of all pages that are at least twice as large as their keys need.
    pub(crate) fn rebuilds_that_shrink(&self, key_limit: u64, window: Window) -> Vec<Rebuild> {
        self.table.as_ref().map_or_else(Vec::new, |table| table.rebuilds_that_shrink(key_limit, window))
    }

    /// Puts the copy in place of the old page, in a value that `successor` has made. `memory` is
    /// for [`Rebuild::wanted_bytes`], or empty to do without. `false` if the plan is out of date.
    pub(crate) fn rebuild(&mut self, plan: &Rebuild, memory: &[Arc<Reservation>], window: Window) -> bool {
        let Some(rebuilt) = plan.carry_out(self.table.as_deref(), memory, window) else { return false };
        self.table = Some(Arc::new(rebuilt));
        true
    }
}
