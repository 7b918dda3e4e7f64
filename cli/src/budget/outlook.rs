//! What a [`Budget`] means for one load, as JSON and as a part of a report.

use serde::Serialize;

use super::{entry_bytes, Budget, Demand, Settings, Step, PACKED_ENTRY_BYTES};
use crate::report::{Report, Table};
use crate::text::{count, duration, heap_size, thousands};

/// The object `agent` of the JSON output.
#[derive(Serialize)]
pub struct Outlook {
    #[serde(flatten)]
    pub budget: Budget,
    partitions_per_id: u64,
    absorbed_ids_per_hour: u64,
    /// The next five fields are `None` if the load is not known.
    pub entries: Option<u64>,
    pub new_entries_per_hour: Option<u64>,
    pub packs: Option<bool>,
    pub step: Option<Step>,
    pub idle_kept_ms: Option<u64>,
    /// The steady load passes, but not the bursts of all principals at once.
    refuses_bursts: bool,
    pub refuses_transactional_ids: bool,
    /// What keeps the agent from bounding the heap, such as `producer.id.quota.mode=observe`.
    pub switched_off_by: Option<String>,
    /// In mode `pack`, the steps only show what mode `enforce` would do.
    pub only_packs: bool,
}

impl Budget {
    /// Each producer ID writes to `partitions_per_id` partitions of the broker.
    pub fn outlook(self, partitions_per_id: u64, demand: Option<&Demand>) -> Outlook {
        let step = demand.map(|demand| self.step(demand));
        let idle_kept_ms = match step {
            Some(Step::ForgetIdle) => {
                demand.map(|demand| demand.fitting_idle_ms.max(self.settings.min_idle_ms))
            }
            Some(Step::Refuse) => Some(self.settings.min_idle_ms),
            _ => None,
        };
        let step_in_burst = demand.map(|demand| {
            let in_use = demand.in_use.saturating_add(demand.burst);
            self.step(&Demand { in_use, added: demand.added.saturating_add(demand.burst), ..*demand })
        });
        Outlook {
            budget: self,
            partitions_per_id,
            absorbed_ids_per_hour: self.absorbed_entries_per_hour / partitions_per_id,
            entries: demand.map(|demand| demand.entries),
            new_entries_per_hour: demand.map(|demand| self.settings.per_hour(demand.added)),
            packs: demand.map(|demand| demand.entries > self.unpacked_entries()),
            step,
            idle_kept_ms,
            refuses_bursts: step == Some(Step::ForgetIdle) && step_in_burst == Some(Step::Refuse),
            refuses_transactional_ids: self.refuses_transactional_ids(demand),
            switched_off_by: None,
            only_packs: false,
        }
    }
}

pub const ONLY_PACKS: &str =
    "With producer.id.quota.mode=pack in server.properties, a running agent only packs, so \
    the state can outgrow the heap. All beyond packing holds only in mode enforce.";

/// Says that this `setting` switches the budget off.
pub fn switched_off(setting: &str) -> String {
    format!("With {setting} in server.properties, the agent does not bound the heap.")
}

impl Outlook {
    /// The thresholds stay, to show what the budget would do.
    pub fn switch_off(&mut self, setting: &str) {
        self.switched_off_by = Some(setting.to_owned());
        self.packs = Some(false);
        self.step = Some(Step::None);
        self.idle_kept_ms = None;
        self.refuses_transactional_ids = false;
    }

    /// `load` says where the entries and their rate come from. Without it, there is no verdict.
    pub fn report(&self, report: &mut Report, load: Option<&str>) {
        let budget = &self.budget;
        report.heading(format!(
            "What the agent does with {} of heap",
            heap_size(budget.broker_heap_bytes as f64)
        ));
        if let Some(setting) = &self.switched_off_by {
            report.paragraph(format!("{} These figures hold only without that line.", switched_off(setting)));
        } else if self.only_packs {
            report.paragraph(ONLY_PACKS.to_owned());
        }
        let entries = |entries| format!("{} entries", thousands(entries));
        let absorbed = format!(
            "{} new entries per hour: {} IDs in {} each",
            thousands(budget.absorbed_entries_per_hour),
            thousands(self.absorbed_ids_per_hour),
            count(self.partitions_per_id, "partition")
        );
        let mut table = Table::facts([
            ("budget", heap_size(budget.budget_bytes as f64)),
            (
                "packs, and loses nothing, from",
                format!(
                    "{} of {} bytes",
                    entries(budget.packing_entries),
                    entry_bytes(budget.broker_heap_bytes)
                ),
            ),
            (
                "forgets idle producers from",
                format!("{} of {PACKED_ENTRY_BYTES} bytes", entries(budget.budget_entries)),
            ),
            ("absorbs without a refusal", absorbed),
            ("refuses a faster flood from", entries(budget.refusal_entries)),
            ("forgets active producers from", entries(budget.last_resort_entries)),
            (
                "leaves in Kafka's snapshots",
                format!("at most {}, for a start without the agent", entries(budget.snapshot_entries)),
            ),
        ]);
        if let (Some(load), Some(entries), Some(rate)) = (load, self.entries, self.new_entries_per_hour) {
            let (entries, rate) = (thousands(entries), thousands(rate));
            table.row([load.to_owned(), format!("{entries} entries, up to {rate} new ones per hour")]);
        }
        report.table(table);
        if let Some(step) = self.step.filter(|_| load.is_some()) {
            report.paragraph(self.verdict(step));
        }
        if budget.transactional_id_bytes > 0 && self.switched_off_by.is_none() {
            report.paragraph(format!(
                "Transactional IDs take {}, and the agent can neither pack nor forget them. So its steps can come \
                 earlier than the table says.",
                heap_size(budget.transactional_id_bytes as f64)
            ));
        }
        report.paragraph(format!(
            "{PACKED_ENTRY_BYTES} bytes are enough for most packed entries of producers that sent one batch. One \
             that keeps writing can take more than twice as much."
        ));
        let Settings { heap_share, cleaner_bytes, min_idle_ms } = budget.settings;
        report.paragraph(format!(
            "This assumes producer.id.quota.heap.share={heap_share}, producer.id.quota.min.idle.ms={min_idle_ms}, \
             and Kafka's log.cleaner.dedupe.buffer.size={cleaner_bytes}."
        ));
        if budget.broker_heap_bytes / 2 <= cleaner_bytes {
            report.paragraph(
                "That buffer takes half of this heap or more. Make it smaller, to leave room for producers.",
            );
        }
    }

    fn verdict(&self, step: Step) -> String {
        let min_idle = duration(self.budget.settings.min_idle_ms);
        match step {
            Step::None if self.packs == Some(true) => {
                "That is over the budget, so the agent packs producers. It forgets none, and refuses nobody.".to_owned()
            }
            Step::None => "That is within the budget: the agent changes nothing.".to_owned(),
            Step::ForgetIdle => {
                let whole_minutes_ms = self.idle_kept_ms.unwrap_or(0) / 60_000 * 60_000;
                let is_too_fast = self.new_entries_per_hour > Some(self.budget.absorbed_entries_per_hour);
                let refused = if is_too_fast {
                    "new ones only if the heap is nearly full"
                } else if self.refuses_bursts {
                    "new ones only if many principals use their burst at once"
                } else {
                    "nobody"
                };
                let kept = duration(whole_minutes_ms.max(self.budget.settings.min_idle_ms));
                format!("That is over the budget even when packed: the agent keeps idle producers for about {kept}. It refuses {refused}.")
            }
            Step::Refuse => format!(
                "That is too fast: the agent refuses new producers of the clients that add most entries. It keeps \
                 idle producers for {min_idle}."
            ),
            Step::LastResort => format!(
                "That is too much for this heap: the agent also forgets producers that were used within {min_idle}. \
                 Their retries can then be stored twice. Give the broker more heap."
            ),
        }
    }
}
