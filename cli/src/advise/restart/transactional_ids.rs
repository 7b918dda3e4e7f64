//! What the answer says about the transactional IDs at a start, and what to do if they do not fit.

use serde::Serialize;

use super::id_room::{Fit, MIB, peak_bytes, peak_packed_bytes, size_in};
use crate::advise::scan::coordinator::{Amount, Coordinator};
use crate::report::Report;
use crate::text::{count, duration, heap_size, thousands};

/// Kafka's default is an hour, and its first clean-up comes only then.
const CLEANUP: &str = "transaction.remove.expired.transaction.cleanup.interval.ms=10000";

/// The IDs that a clean-up leaves, with one value of transactional.id.expiration.ms.
#[derive(Serialize)]
struct Choice {
    expiration_ms: u64,
    #[serde(flatten)]
    kept: Amount,
}

/// How a broker gets back to its heap, after a start with a larger one.
#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "snake_case")]
enum Cure {
    /// The IDs that are too many are deleted, but their records are still in the log.
    Compaction,
    Expiration,
    /// Only the larger heap helps.
    None,
}

/// The object `restart.transactional_ids` of the JSON output.
#[derive(Serialize)]
pub struct TransactionalIds {
    ids: u64,
    ids_in_transaction: u64,
    heap_bytes: u64,
    load_buffer_bytes: u64,
    /// With that buffer, and with the IDs that it loads, and then drops.
    peak_heap_bytes: u64,
    /// The same if the agent packs them.
    peak_packed_bytes: u64,
    sampled_one_in: u64,
    has_gaps: bool,
    choices: Vec<Choice>,
    /// The next two fields are `None` without `--heap`.
    room_bytes: Option<u64>,
    fits: Option<bool>,
    /// `None` unless they do not fit.
    advice: Option<Advice>,
}

#[derive(Serialize)]
struct Advice {
    broker_heap_bytes: u64,
    broker_heap_bytes_with_agent: Option<u64>,
    cure: Cure,
    /// `None` unless that is the cure.
    expiration_ms: Option<u64>,
}

impl TransactionalIds {
    pub fn new(coordinator: &Coordinator, fit: Option<&Fit>) -> Self {
        let heap = fit.map_or(0, |fit| fit.heap);
        let peak_heap_bytes = peak_bytes(coordinator, heap);
        let choice = |&(expiration_ms, kept): &(u64, Amount)| Choice {
            expiration_ms,
            kept: Amount { heap_bytes: size_in(heap, kept.heap_bytes), ..kept },
        };
        Self {
            ids: coordinator.all.ids,
            ids_in_transaction: coordinator.open.ids,
            heap_bytes: size_in(heap, coordinator.all.heap_bytes),
            load_buffer_bytes: coordinator.buffer_bytes,
            peak_heap_bytes,
            peak_packed_bytes: peak_packed_bytes(coordinator, heap),
            sampled_one_in: coordinator.one_in,
            has_gaps: coordinator.has_gaps,
            choices: coordinator.kept.iter().map(choice).collect(),
            room_bytes: fit.map(|fit| fit.room_bytes),
            fits: fit.map(|fit| peak_heap_bytes <= fit.room_bytes),
            advice: fit
                .filter(|fit| peak_heap_bytes > fit.room_bytes)
                .map(|fit| Advice::new(coordinator, fit)),
        }
    }

    /// Whether the broker has something to load, or may have.
    pub fn exist(&self) -> bool {
        self.peak_heap_bytes > 0 || self.has_gaps
    }

    pub fn report_count(&self, report: &mut Report) {
        if !self.exist() {
            return;
        }
        report.paragraph(format!(
            "It also loads {} if it leads all its partitions of __transaction_state: {} of heap, and {} while it \
             loads them. The agent can pack them, and then needs {}.",
            count(self.ids, "transactional ID"),
            heap_size(self.heap_bytes as f64),
            heap_size(self.peak_heap_bytes as f64),
            heap_size(self.peak_packed_bytes as f64)
        ));
        if self.sampled_one_in > 1 {
            report.paragraph(format!(
                "Only one in {} transactional IDs fitted into the tool's memory, so these are estimates. For exact \
                 counts, raise --memory.",
                thousands(self.sampled_one_in)
            ));
        }
        if self.has_gaps {
            report.paragraph(
                "A part of __transaction_state could not be read, so a restart may need more heap than this report says.",
            );
        }
    }

    pub fn report_advice(&self, report: &mut Report, has_cleaner: bool) {
        let Some((advice, room_bytes)) = self.advice.as_ref().zip(self.room_bytes) else { return };
        report.heading("The transactional IDs do not fit");
        let smaller = advice.broker_heap_bytes_with_agent.filter(|heap| *heap < advice.broker_heap_bytes);
        report.paragraph(format!(
            "Unpacked, they need {} while they load, and this heap leaves them {}. Start the broker with at least \
             -Xmx{}m{}.",
            heap_size(self.peak_heap_bytes as f64),
            heap_size(room_bytes as f64),
            advice.broker_heap_bytes / MIB,
            smaller.map_or(String::new(), |heap| format!(", or -Xmx{}m with the agent", heap / MIB))
        ));
        if let Some(expiration_ms) = advice.expiration_ms {
            report_expiration(report, expiration_ms);
        }
        report.paragraph(match advice.cure {
            Cure::Expiration => "Without the agent, go back to the old heap only when this command says that they fit."
                .to_owned(),
            Cure::Compaction => "Kafka has deleted enough of them, but at startup it keeps each one until it reads its \
                                 deletion. Keep the larger heap or the agent until __transaction_state is compacted. To hasten that, \
                                 set max.compaction.lag.ms=60000 on that topic until then."
                .to_owned(),
            Cure::None if self.load_buffer_bytes <= room_bytes => format!(
                "No expiration makes them fit now. {} of them have an open transaction, which Kafka aborts at its \
                 timeout. Keep the larger heap, and run this command again after that.",
                thousands(self.ids_in_transaction)
            ),
            Cure::None => "No expiration makes them fit, so keep the larger heap.".to_owned(),
        });
        if !has_cleaner {
            report.paragraph("The log cleaner is off. Switch it on, or deleted IDs never leave the log.");
        }
    }
}

fn report_expiration(report: &mut Report, expiration_ms: u64) {
    report.paragraph(
        "You can keep that heap. To get back to this one without the agent, stop the client that creates the IDs, and add this to \
         server.properties before the restart:",
    );
    report.code(format!("transactional.id.expiration.ms={expiration_ms}\n{CLEANUP}"));
    report.paragraph(format!(
        "Kafka then deletes each ID that is idle for {}, but none with an open transaction. A producer whose ID was \
         deleted gets an error at its next transaction, and its application must create a new one. So choose a \
         longer time if yours pause for that long.",
        duration(expiration_ms)
    ));
}

impl Advice {
    fn new(coordinator: &Coordinator, fit: &Fit) -> Self {
        let fits = |amount: Amount| {
            size_in(fit.heap, amount.heap_bytes) + coordinator.buffer_bytes <= fit.room_bytes
        };
        let (cure, expiration_ms) = if fits(coordinator.all) {
            (Cure::Compaction, None)
        } else if fits(coordinator.open) {
            // If all of them are young, the broker runs with the larger heap until they are not.
            let longest = coordinator.kept.iter().find(|(_, kept)| fits(*kept));
            (Cure::Expiration, longest.or(coordinator.kept.last()).map(|(ms, _)| *ms))
        } else {
            (Cure::None, None)
        };
        Self {
            broker_heap_bytes: fit.heap_without_agent.max(fit.heap_with_agent.unwrap_or(0)),
            broker_heap_bytes_with_agent: fit.heap_with_agent,
            cure,
            expiration_ms,
        }
    }
}
