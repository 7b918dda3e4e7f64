//! Whether the agent can be removed. The conditions are those of the agent's `RemovalCheck`.

use serde::Serialize;

use super::Restart;
use crate::advise::scan::Scan;
use crate::budget::safe_entries;
use crate::text::{duration, thousands, time};

/// Further fields of the object `restart.removal` of the JSON output.
#[derive(Default, Serialize)]
pub struct CanRemove {
    /// `None` without `--heap`, or if something could not be read.
    #[serde(rename = "can_remove")]
    answer: Option<bool>,
    retained_producers: u64,
    /// `None` without `--heap`.
    safe_producers: Option<u64>,
    /// The answer for people. `None` without `--heap`.
    #[serde(skip)]
    pub text: Option<String>,
}

impl CanRemove {
    pub fn new(restart: &Restart, scan: &Scan) -> Self {
        let retained_producers = scan.retained.count();
        let Some(heap) = restart.broker_heap_bytes else {
            return Self { retained_producers, ..Self::default() };
        };
        let safe = safe_entries(heap, restart.cleaner_bytes as u64);
        let (answer, text) = match obstacle(restart, scan, safe) {
            Some(reason) => (Some(false), format!("no. {reason}")),
            None if scan.skipped() > 0 || scan.on_disk.has_unseen_packed => {
                (None, "unknown, because the tool has not read all producers.".to_owned())
            }
            None => (
                Some(true),
                "yes, also if the broker then crashes, or a stock broker copies its logs.".to_owned(),
            ),
        };
        Self { answer, retained_producers, safe_producers: Some(safe), text: Some(text) }
    }
}

/// Returns what must happen first, for a broker that can safely replay `safe` entries.
fn obstacle(restart: &Restart, scan: &Scan, safe: u64) -> Option<String> {
    let expiration = duration(scan.on_disk.expirations_ms[0]);
    let entries = restart.entries + restart.on_disk.packed_entries;
    let retained = &scan.retained;
    if restart.on_disk.packed_entries > 0 || entries > safe {
        Some(format!(
            "The broker has more producers than a stock broker could safely load. Stop the leak. Kafka expires \
             its producers after {expiration}. Its records must go too."
        ))
    } else if retained.count() > safe {
        Some(format!(
            "The logs have {} producers, and a stock broker could safely replay {}. Most are in topic {}. \
             Retention or compaction must first delete the records up to {} UTC.",
            thousands(retained.count()),
            thousands(safe),
            retained.top_topic().unwrap_or_default(),
            time(retained.time_of_at_most(safe).unwrap_or_default())
        ))
    } else if restart.fits != Some(true) {
        Some("A restart without the agent may not fit into this heap.".to_owned())
    } else if scan.on_disk.has_split_recovery {
        Some(format!(
            "After a crash, a stock broker would forget producers. That ends when their partitions roll a \
             segment, or within {expiration}."
        ))
    } else {
        None
    }
}
