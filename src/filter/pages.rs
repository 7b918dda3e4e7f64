//! Begins a principal's table, and replaces its pages. table/rebuild.rs plans and makes the copies.

use super::hash::KeyHash;
use super::keys::Keys;
use super::table::{Rebuild, Table};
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
    pub(crate) fn rebuild(
        &mut self,
        plan: &Rebuild,
        memory: &[Arc<Reservation>],
        seed: u64,
        window: Window,
    ) -> bool {
        let rebuilt = match &self.table {
            Some(table) => plan.carry_out(table, memory, window),
            None => self.first_table(plan, memory, seed, window),
        };
        let Some(rebuilt) = rebuilt else { return false };
        self.table = Some(Arc::new(rebuilt));
        true
    }

    /// The set's recent keys move in, so that calls need not search both. The first period begins
    /// with the oldest of them. Older keys would not stay for their window there.
    fn first_table(
        &mut self,
        plan: &Rebuild,
        memory: &[Arc<Reservation>],
        seed: u64,
        window: Window,
    ) -> Option<Table> {
        let recent = self.small.entries().filter(|&(_, recorded_ms)| window.is_recent(recorded_ms));
        let moving: Vec<_> = recent.take(plan.room_of_first_page()?).collect();
        let start_ms = moving.iter().map(|&(_, recorded_ms)| recorded_ms).fold(window.now_ms, u64::min);
        moving.iter().for_each(|&(key, _)| self.small.remove(key));
        let hashes = moving.iter().map(|&(key, _)| KeyHash::new(key, seed));
        Some(plan.first_table(hashes, start_ms, Arc::clone(&memory[0])))
    }
}
