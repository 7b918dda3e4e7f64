//! The state that the log itself shows. What has happened once can happen again.

use serde::Serialize;

use crate::advise::restart::id_room::size_in;
use crate::advise::scan::history::History;
use crate::budget::Budget;

/// The state of a broker without the agent at one time.
#[derive(Clone, Copy, Default, Serialize)]
pub struct Level {
    pub at_ms: i64,
    pub entries: u64,
    pub transactional_id_bytes: u64,
    /// Of both.
    pub heap_bytes: u64,
}

/// The history of both kinds of state.
pub struct Past<'a> {
    pub entries: &'a History,
    pub ids: &'a History,
    pub budget: Option<Budget>,
}

impl Past<'_> {
    pub fn at(&self, at_s: i64) -> Level {
        let entries = self.entries.level(at_s);
        let entry_bytes = self.entries.entry_bytes / self.entries.seen.until(i64::MAX).max(1) as f64;
        let transactional_id_bytes = self.id_size(self.ids.level(at_s));
        let heap_bytes = (entries as f64 * entry_bytes) as u64 + transactional_id_bytes;
        Level { at_ms: at_s * 1_000, entries, transactional_id_bytes, heap_bytes }
    }

    pub fn id_size(&self, bytes: u64) -> u64 {
        size_in(self.budget.map_or(0, |budget| budget.broker_heap_bytes), bytes)
    }

    /// The level after each rise up to `end_s`, in no order.
    pub fn levels(&self, end_s: i64) -> Vec<Level> {
        let times_s = self.entries.seen.times().chain(self.ids.seen.times());
        times_s.map(|at_s| self.at(end_s.min(at_s.into()))).collect()
    }
}

impl Level {
    /// Whether the agent would refuse a kind of state at this level.
    pub fn is_refused(&self, budget: Budget) -> bool {
        let budget = budget.beside_transactional_ids(self.transactional_id_bytes);
        budget.refuses_entries(self.entries) || budget.refuses_transactional_ids(self.entries)
    }
}
