//! What the agent would do with one load.

use serde::Serialize;

use super::{Budget, Step};
use crate::text::heap_size;

/// The default stands for a load that is not known.
#[derive(Default, Serialize)]
pub struct Verdict {
    pub entries: Option<u64>,
    pub new_entries_per_hour: Option<u64>,
    pub packs: Option<bool>,
    pub step: Option<Step>,
    /// Also `None` if the entries grow without end.
    pub disk_bytes: Option<u64>,
    /// The steady load passes, but not the bursts of all principals at once.
    pub refuses_bursts: bool,
    pub refuses_transactional_ids: bool,
}

/// Says how much disk the entries need.
pub fn disk_text(disk_bytes: u64) -> String {
    let size = heap_size(disk_bytes as f64);
    format!("At their peak, the entries need up to {size} of disk.")
}

impl Verdict {
    /// `steady_entries` are the `entries` without the bursts of all principals.
    pub fn new(budget: &Budget, entries: u64, steady_entries: u64, new_entries_per_hour: u64) -> Self {
        let refuses = budget.refuses_entries(steady_entries);
        Self {
            entries: Some(entries),
            new_entries_per_hour: Some(new_entries_per_hour),
            packs: Some(entries > budget.unpacked_entries()),
            step: Some(if refuses { Step::Refuse } else { Step::None }),
            disk_bytes: Some(budget.disk_bytes(entries)),
            refuses_bursts: !refuses && budget.refuses_entries(entries),
            refuses_transactional_ids: false,
        }
    }

    pub(super) fn text(&self) -> Option<String> {
        if !self.packs? {
            return Some("That is within the budget: the agent changes nothing.".to_owned());
        }
        let disk = match self.disk_bytes? {
            0 => ".".to_owned(),
            bytes => format!(" and moves them to disk. {}", disk_text(bytes)),
        };
        let refused = match self.step? {
            Step::Refuse => {
                "Their index is too large for this heap, so the agent refuses new producers from the heaviest clients."
            }
            Step::None if self.refuses_bursts => {
                "The agent refuses new producers only if many users use their burst at once."
            }
            Step::None => "The agent refuses nobody.",
        };
        Some(format!("That is over the budget, so the agent packs entries{disk} {refused}"))
    }
}
