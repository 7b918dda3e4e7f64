//! Whom a broker forgets if it starts without the agent.
//!
//! Forgetting harms only a producer that comes back. So the operator needs to know for how long the
//! youngest of them has been idle.

use serde::Serialize;

use super::can_remove::CanRemove;
use crate::advise::scan::on_disk::OnDisk;
use crate::report::Report;
use crate::text::duration;

/// The object `restart.removal` of the JSON output.
#[derive(Serialize)]
pub struct Removal {
    /// `None` if no producer would be forgotten.
    youngest_idle_ms: Option<u64>,
    is_stopped_cleanly: bool,
    /// A packed entry may be younger: a file could not be read, or only a sample of its IDs.
    has_gaps: bool,
    #[serde(flatten)]
    pub can_remove: CanRemove,
}

impl Removal {
    pub fn new(on_disk: &OnDisk, is_stopped_cleanly: bool) -> Self {
        // A time in the future counts as now.
        let idle_ms = |newest_ms: i64| on_disk.at_ms.saturating_sub(newest_ms).max(0).unsigned_abs();
        Self {
            youngest_idle_ms: on_disk.newest_packed_ms.map(idle_ms),
            is_stopped_cleanly,
            has_gaps: on_disk.has_unseen_packed,
            can_remove: CanRemove::default(),
        }
    }

    pub fn report(&self, report: &mut Report) {
        let mut text = match self.youngest_idle_ms {
            Some(idle_ms) => format!(
                "The youngest producer that removing the agent would forget has been idle for {}. That goes by \
                 the timestamps of the records, which the clients choose.",
                duration(idle_ms / 1_000 * 1_000)
            ),
            None if self.has_gaps => {
                "The tool found no producer that removing the agent would forget.".to_owned()
            }
            None => "Removing the agent would forget no producer.".to_owned(),
        };
        if self.has_gaps {
            text += " The tool has not seen all packed entries, and the others may be in use.";
        }
        if !self.is_stopped_cleanly {
            text += " This is exact only after a clean shutdown, but the broker is running or has crashed.";
        }
        report.paragraph(text);
    }
}
