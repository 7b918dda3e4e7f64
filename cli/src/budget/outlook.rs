//! What a [`Budget`] means for one load, as JSON and as a part of a report.

use serde::Serialize;

use super::{Budget, DISK_ENTRY_BYTES, PACKED_ENTRY_BYTES, Settings, Verdict, entry_bytes};
use crate::report::{Report, Table};
use crate::text::{count, heap_size, thousands};

/// The object `agent` of the JSON output.
#[derive(Serialize)]
pub struct Outlook {
    #[serde(flatten)]
    pub thresholds: Thresholds,
    #[serde(flatten)]
    pub verdict: Verdict,
}

/// What holds for any load.
#[derive(Serialize)]
pub struct Thresholds {
    #[serde(flatten)]
    pub budget: Budget,
    partitions_per_id: u64,
    /// What keeps the agent from bounding the heap, such as `producer.id.quota.mode=observe`.
    pub switched_off_by: Option<String>,
    /// In mode `pack`, the refusals only show what mode `enforce` would do.
    pub only_packs: bool,
}

pub const ONLY_PACKS: &str = "With producer.id.quota.mode=pack in server.properties, a running agent refuses nobody, so \
    transaction state can outgrow the heap. It still packs entries and moves them to disk.";

/// Says that this `setting` switches the budget off.
pub fn switched_off(setting: &str) -> String {
    format!("With {setting} in server.properties, the agent does not bound the heap.")
}

impl Thresholds {
    /// Each producer ID writes to `partitions_per_id` partitions of the broker.
    pub fn new(budget: Budget, partitions_per_id: u64) -> Self {
        Self { budget, partitions_per_id, switched_off_by: None, only_packs: false }
    }

    pub fn in_mode(self, switched_off_by: Option<String>, only_packs: bool) -> Self {
        Self { switched_off_by, only_packs, ..self }
    }

    pub fn report(&self, report: &mut Report, worst_case: Option<&Verdict>) {
        let budget = &self.budget;
        report.heading(format!(
            "What the agent would do with {} of heap",
            heap_size(budget.broker_heap_bytes as f64)
        ));
        if let Some(setting) = &self.switched_off_by {
            report.paragraph(format!("{} These figures hold only without that line.", switched_off(setting)));
        } else if self.only_packs {
            report.paragraph(ONLY_PACKS.to_owned());
        }
        let entries = |entries| format!("{} entries", thousands(entries));
        let stored = format!(
            "{}: {} IDs in {} each",
            entries(budget.store_entries),
            thousands(budget.store_entries / self.partitions_per_id),
            count(self.partitions_per_id, "partition")
        );
        let mut table = Table::facts([
            ("heap budget", heap_size(budget.budget_bytes as f64)),
            (
                "packs, and loses nothing, from",
                format!(
                    "{} of {} bytes",
                    entries(budget.packing_entries),
                    entry_bytes(budget.broker_heap_bytes)
                ),
            ),
            ("moves entries to disk from", stored),
            ("then needs on disk", format!("up to {DISK_ENTRY_BYTES} bytes for each entry")),
            (
                "refuses heavy clients from",
                format!(
                    "{} that cannot leave the heap, or a nearly full disk",
                    heap_size(budget.refusal_bytes as f64)
                ),
            ),
            ("keeps whole snapshots up to", entries(budget.whole_snapshot_entries)),
            (
                "beyond that, leaves in them",
                format!("at most {}, for a restart without the agent", entries(budget.snapshot_entries)),
            ),
        ]);
        if let Some((entries, rate)) = worst_case.and_then(|it| it.entries.zip(it.new_entries_per_hour)) {
            let (entries, rate) = (thousands(entries), thousands(rate));
            table.row([
                "the worst case".to_owned(),
                format!("{entries} entries, up to {rate} new ones per hour"),
            ]);
        }
        report.table(table);
        if let Some(text) = worst_case.and_then(Verdict::text) {
            report.paragraph(text);
        }
        if budget.transactional_id_bytes > 0 && self.switched_off_by.is_none() {
            report.paragraph(format!(
                "Transactional IDs take {}, so the agent can pack earlier than the table says. Packed, they take \
                 {}, which cannot leave the heap.",
                heap_size(budget.transactional_id_bytes as f64),
                heap_size(budget.packed_id_bytes() as f64)
            ));
        }
        report.paragraph(format!(
            "{PACKED_ENTRY_BYTES} bytes are enough for most packed entries of producers that sent one batch. One \
             that keeps writing can take more than twice as much."
        ));
        let Settings { heap_share, cleaner_bytes } = budget.settings;
        report.paragraph(format!(
            "This assumes producer.id.quota.heap.share={heap_share} and \
              log.cleaner.dedupe.buffer.size={cleaner_bytes}."
        ));
        if budget.broker_heap_bytes / 2 <= cleaner_bytes {
            report.paragraph(
                "That buffer takes half of this heap or more. Make it smaller, to leave more heap for producers.",
            );
        }
    }
}
