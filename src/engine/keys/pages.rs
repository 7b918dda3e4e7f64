//! Begins a principal's table, and lets the engine replace it.

use super::{Keys, Need, Room, Table};
use crate::memory::Reservation;
use crate::ring::{KeyHash, Window};
use crate::sync::Arc;

impl Keys {
    pub(crate) fn table(&self) -> Option<&Table> {
        self.table.as_deref()
    }

    pub(crate) fn set_table(&mut self, table: Table) {
        self.table = Some(Arc::new(table));
    }

    /// `None` if the key can have a word now. The table must be settled.
    pub(crate) fn need_for(&self, hash: KeyHash, key_limit: u64, window: Window) -> Option<Need> {
        match &self.table {
            Some(table) => table.need_for(hash, key_limit, window),
            None => Some(Need::Table(Room::of_first_page(key_limit, window))),
        }
    }

    /// The set's recent keys move in, so that calls need not search both. The first period begins
    /// with the oldest of them. Older keys would not stay for their window there.
    pub(crate) fn begin_table(&mut self, room: Room, memory: Arc<Reservation>, seed: u64, window: Window) {
        let recent = self.small.entries().filter(|&(_, recorded_ms)| window.is_recent(recorded_ms));
        let moving: Vec<_> = recent.take(room.keys as usize).collect();
        let start_ms = moving.iter().map(|&(_, recorded_ms)| recorded_ms).fold(window.now_ms, u64::min);
        moving.iter().for_each(|&(key, _)| self.small.remove(key));
        let hashes = moving.iter().map(|&(key, _)| KeyHash::new(key, seed));
        self.set_table(Table::first(hashes, start_ms, room, memory));
    }
}
