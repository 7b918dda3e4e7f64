//! The heap that a broker needs for producer IDs when it starts, and the setting that makes it fit.
//!
//! A starting broker keeps the entries that have not expired by its clock. With the agent, it also
//! loads the agent's files, and leaves on disk what does not fit. All figures are for a start
//! without the agent, except for [`WithAgent`] and the packed entries. Both starts then load the
//! [`TransactionalIds`], which must fit beside the entries.
//!
//! A start without the agent may also have to [`Replay`] a log, which drops no expired entry.

mod can_remove;
pub mod id_room;
mod removal;
mod replay;
mod transactional_ids;

use serde::Serialize;

use self::can_remove::CanRemove;
use self::id_room::{IdRoom, least_heap};
use self::removal::Removal;
use self::replay::Replay;
use self::transactional_ids::TransactionalIds;
use crate::advise::input::broker::Broker;
use crate::advise::scan::Scan;
use crate::advise::scan::coordinator::Coordinator;
use crate::advise::scan::on_disk::{OnDisk, heap_bytes};
use crate::budget::{Budget, cleaner_fits, switched_off};
use crate::report::{Report, Table};
use crate::text::{count, duration, heap_size, thousands, time};

/// The share of the heap that entries and the log cleaner's buffer may take. Reading a snapshot
/// takes more, and the buffer needs one free piece of a heap that loading has broken up.
const HEAP_SHARE: f64 = 0.5;
/// What a small broker needs besides its entries and the log cleaner's buffer.
const BROKER_BYTES: f64 = 64.0 * MIB;
const MIB: f64 = 1_048_576.0;

/// The entries that a start would keep, with one value of producer.id.expiration.ms.
#[derive(Clone, Copy, Serialize)]
struct Choice {
    expiration_ms: u64,
    entries: u64,
    heap_bytes: f64,
    /// With the entries that it reads, and then drops.
    peak_heap_bytes: f64,
}

/// The entries on disk, counted by their age.
#[derive(Serialize)]
struct EntryCounts {
    /// The time of the start.
    at_ms: i64,
    entries_on_disk: u64,
    largest_partition_entries: u64,
    recovery_threads: u64,
    /// Those of the largest partitions, one for each thread and directory.
    entries_read_at_once: u64,
    /// Entries with an open transaction or with a time in the future, and those of a replay.
    entries_not_expiring: u64,
    entries_in_transaction: u64,
    /// Entries that only the agent's files have. No other count includes them.
    packed_entries_on_disk: u64,
    /// Those of them that have not expired.
    packed_entries: u64,
    /// The broker's own expiration, then shorter and shorter ones.
    choices: Vec<Choice>,
}

impl EntryCounts {
    fn new(on_disk: &OnDisk, threads: u64) -> Self {
        let choice = |(index, &expiration_ms): (usize, &u64)| {
            let entries = on_disk.sum(|it| it.kept[index]);
            let peak_heap_bytes = on_disk.peak_bytes(threads, |it| it.kept[index]);
            let heap_bytes = on_disk.kept_bytes(|it| it.kept[index]);
            Choice { expiration_ms, entries, heap_bytes, peak_heap_bytes }
        };
        Self {
            at_ms: on_disk.at_ms,
            entries_on_disk: on_disk.sum(|it| it.all),
            largest_partition_entries: on_disk.largest_partition(),
            recovery_threads: threads,
            entries_read_at_once: on_disk.at_once(threads, |it| it.all),
            entries_not_expiring: on_disk.sum(|it| it.not_expiring),
            entries_in_transaction: on_disk.sum(|it| it.in_transaction),
            packed_entries_on_disk: on_disk.sum(|it| it.packed),
            packed_entries: on_disk.sum(|it| it.packed_kept),
            choices: on_disk.expirations_ms.iter().enumerate().map(choice).collect(),
        }
    }
}

/// The number of entries with one batch that take so much heap. Replayed entries can be larger.
fn as_small_entries(bytes: f64) -> u64 {
    (bytes / heap_bytes(1)).ceil() as u64
}

/// The part of a heap that entries may take.
fn room(heap_bytes: f64, cleaner_bytes: f64) -> f64 {
    ((heap_bytes - BROKER_BYTES) * HEAP_SHARE - cleaner_bytes).max(0.0)
}

/// The least heap that has this much [`room`].
fn heap_with_room(room_bytes: f64, cleaner_bytes: f64) -> f64 {
    (room_bytes + cleaner_bytes) / HEAP_SHARE + BROKER_BYTES
}

/// Whether the agent may pack at a start. It loads its files in any mode, and may pack for that.
fn agent_packs(broker: &Broker, on_disk: &EntryCounts) -> bool {
    broker.budget_off.is_none() || on_disk.packed_entries > 0
}

/// A start with the agent, which keeps all entries.
#[derive(Clone, Copy, Serialize)]
struct WithAgent {
    entries: u64,
    /// Only what cannot leave the heap can be too much: open transactions, the store's index,
    /// transactional IDs and the log cleaner's buffer.
    fits: bool,
    /// Whether the first two of those fit.
    #[serde(skip)]
    bears_entries: bool,
}

impl WithAgent {
    fn text(self, open_entries: u64) -> String {
        if !self.bears_entries {
            format!(
                "The agent can't make them fit: {} have an open transaction. Those stay in the heap, and so does the \
                 index of all entries on disk.",
                thousands(open_entries)
            )
        } else if !self.fits {
            "The agent can't make the transactional IDs fit, even though it packs them.".to_owned()
        } else {
            format!("With the agent, the broker starts and keeps all {}.", thousands(self.entries))
        }
    }
}

#[derive(Serialize)]
pub struct Restart {
    /// What the broker keeps if no setting is changed.
    entries: u64,
    heap_bytes: f64,
    #[serde(flatten)]
    on_disk: EntryCounts,
    /// No expiration makes a smaller heap enough.
    least_broker_heap_bytes: f64,
    #[serde(skip)]
    cleaner_bytes: f64,
    #[serde(skip)]
    budget_off: Option<String>,
    /// The most that a clean stop with the agent would leave. `None` if that changes nothing.
    #[serde(skip)]
    entries_after_clean_stop: Option<u64>,
    /// The value of `--heap`. Without it, the next four fields are `None`.
    broker_heap_bytes: Option<u64>,
    /// Otherwise no start fits, whatever is on the disks.
    cleaner_fits: Option<bool>,
    with_agent: Option<WithAgent>,
    /// Without the agent, the entries fit if no setting is changed.
    fits: Option<bool>,
    /// The longest expiration that fits. `None` if only a larger heap helps.
    producer_id_expiration_ms: Option<u64>,
    /// How long the broker must stay stopped, so that enough entries have expired.
    wait_ms: u64,
    /// Without the agent, an expiration would make the entries fit if there were nothing else.
    #[serde(skip)]
    entries_can_fit: bool,
    transactional_ids: TransactionalIds,
    removal: Removal,
    /// `None` if every Kafka can load the snapshots.
    replay: Option<Replay>,
}

impl Restart {
    pub fn new(scan: &Scan, coordinator: &Coordinator, broker: &Broker, budget: Option<Budget>) -> Self {
        let mut restart = Self::with_replays(&scan.on_disk, coordinator, broker, budget);
        restart.removal.can_remove = CanRemove::new(&restart, scan);
        restart
    }

    fn with_replays(
        found: &OnDisk,
        coordinator: &Coordinator,
        broker: &Broker,
        budget: Option<Budget>,
    ) -> Self {
        let without_replay = Self::of_entries(found, coordinator, broker, budget);
        let partitions = found.partitions_to_replay();
        if partitions == 0 {
            return without_replay;
        }
        let found = found.after_replays();
        let mut restart = Self::of_entries(&found, coordinator, broker, budget);
        restart.replay = Some(Replay::new(partitions, found.sum(|it| it.replayed), &without_replay));
        restart.entries_after_clean_stop = without_replay.entries_after_clean_stop;
        // The agent loads a snapshot of any length.
        if agent_packs(broker, &restart.on_disk) {
            restart.with_agent = without_replay.with_agent;
        }
        restart
    }

    fn of_entries(
        found: &OnDisk,
        coordinator: &Coordinator,
        broker: &Broker,
        budget: Option<Budget>,
    ) -> Self {
        let broker_heap_bytes = budget.map(|budget| budget.broker_heap_bytes);
        let cleaner_bytes = broker.budget_settings.cleaner_bytes as f64;
        let on_disk = EntryCounts::new(found, broker.recovery_threads);
        let (unchanged, shortest) = (on_disk.choices[0], on_disk.choices[on_disk.choices.len() - 1]);
        let least_peak_bytes = found.peak_bytes(broker.recovery_threads, |it| it.not_expiring);
        let least_kept = as_small_entries(found.kept_bytes(|it| it.not_expiring));
        let agent_packs = agent_packs(broker, &on_disk);
        let ids = IdRoom {
            coordinator,
            settings: broker.budget_settings,
            has_budget: agent_packs,
            entries: as_small_entries(unchanged.heap_bytes),
            packed_entries: on_disk.packed_entries,
            open_entries: on_disk.entries_in_transaction,
        };
        let room = |heap: u64| room(heap as f64, cleaner_bytes);
        let cleaner_fits =
            broker_heap_bytes.map(|heap| cleaner_fits(heap, broker.budget_settings.cleaner_bytes));
        let entries_can_fit = cleaner_fits == Some(true)
            && broker_heap_bytes.is_some_and(|heap| least_peak_bytes <= room(heap));
        let ids_can_fit = |heap: u64| ids.fits_beside(heap, least_kept);
        let setting = broker_heap_bytes.filter(|heap| entries_can_fit && ids_can_fit(*heap)).map(|heap| {
            let fits = |it: &&Choice| {
                it.peak_heap_bytes <= room(heap) && ids.fits_beside(heap, as_small_entries(it.heap_bytes))
            };
            match on_disk.choices.iter().find(fits) {
                Some(choice) => (choice.expiration_ms, 0),
                None => (shortest.expiration_ms, shortest.expiration_ms),
            }
        });
        let is_stopped_cleanly = broker.directories.iter().all(|it| it.is_stopped_cleanly);
        let fits = setting == Some((unchanged.expiration_ms, 0));
        let with_agent = broker_heap_bytes.map(|heap| {
            let entries = unchanged.entries + on_disk.packed_entries;
            if !agent_packs {
                return WithAgent { entries, fits, bears_entries: true };
            }
            let bears_entries = ids.bears_entries(heap);
            let fits = bears_entries && cleaner_fits == Some(true) && ids.fits_with_agent(heap);
            WithAgent { entries, fits, bears_entries }
        });
        let entries_after_clean_stop = budget
            .filter(|_| broker.budget_off.is_none())
            .filter(|budget| unchanged.entries + on_disk.packed_entries > budget.whole_snapshot_entries)
            .map(|budget| budget.snapshot_entries + on_disk.entries_in_transaction)
            .filter(|entries| !is_stopped_cleanly && *entries < on_disk.entries_on_disk);
        // If the entries alone are too many, that says nothing about the IDs.
        let staying = if entries_can_fit { least_kept } else { 0 };
        let heap_for_entries = heap_with_room(unchanged.peak_heap_bytes, cleaner_bytes) as u64;
        let fit = broker_heap_bytes.map(|heap| ids.fit(heap, staying, heap_for_entries));
        let mut least_broker_heap_bytes = heap_with_room(least_peak_bytes, cleaner_bytes);
        if !ids_can_fit(least_broker_heap_bytes as u64) {
            least_broker_heap_bytes = least_heap(least_broker_heap_bytes as u64, ids_can_fit) as f64;
        }
        Self {
            entries: unchanged.entries,
            heap_bytes: unchanged.heap_bytes,
            with_agent,
            on_disk,
            least_broker_heap_bytes,
            cleaner_bytes,
            budget_off: broker.budget_off.clone(),
            entries_after_clean_stop,
            broker_heap_bytes,
            cleaner_fits,
            fits: broker_heap_bytes.map(|_| fits),
            producer_id_expiration_ms: setting.map(|(expiration_ms, _)| expiration_ms),
            wait_ms: setting.map_or(0, |(_, wait_ms)| wait_ms),
            entries_can_fit,
            transactional_ids: TransactionalIds::new(coordinator, fit.as_ref()),
            removal: Removal::new(found, is_stopped_cleanly),
            replay: None,
        }
    }

    /// Says whether the agent can be removed. `None` without `--heap`.
    pub fn can_remove(&self) -> Option<String> {
        self.removal.can_remove.text.clone()
    }

    /// `None` without `--heap`.
    ///
    /// `is_full` says that the summary has just called the heap of a running stock broker full.
    pub fn summary(&self, is_full: bool) -> Option<String> {
        let text = match (self.cleaner_fits?, self.with_agent?.fits, self.fits?) {
            (false, ..) => {
                let buffer = heap_size(self.cleaner_bytes);
                return Some(format!(
                    "does not fit beside the log cleaner's buffer of {buffer}. If yours is smaller, name your \
                     server.properties."
                ));
            }
            (true, true, true) if self.on_disk.packed_entries > 0 => {
                let packed = thousands(self.on_disk.packed_entries);
                return Some(format!(
                    "fits into the heap with the agent. Without it, the broker starts only because it forgets \
                     {packed} packed entries."
                ));
            }
            (true, true, true) if is_full => {
                let kept = thousands(self.entries);
                return Some(format!(
                    "fits into the heap, with the agent or without. It needs less than a running broker: it keeps \
                     only the {kept} entries that have not expired by then, and only their last batches."
                ));
            }
            (true, true, true) => return Some("fits into the heap, with the agent or without.".to_owned()),
            (true, true, false) => "fits into the heap with the agent, but may fail without it.",
            (true, false, true) => "fits into the heap without the agent, but may fail with it.",
            (true, false, false) => "may fail for lack of heap, with the agent or without.",
        };
        Some(format!("{text} See \"What a restart needs\"."))
    }

    pub fn report(&self, report: &mut Report) {
        if self.on_disk.entries_on_disk + self.on_disk.packed_entries_on_disk == 0
            && !self.transactional_ids.exist()
            && self.broker_heap_bytes.is_none()
        {
            return;
        }
        report.heading("What a restart needs");
        report.paragraph(format!(
            "A restart at {} UTC without the agent keeps {} of {} entries on disk: {} of heap.",
            time(self.on_disk.at_ms),
            thousands(self.entries),
            thousands(self.on_disk.entries_on_disk),
            heap_size(self.heap_bytes)
        ));
        if let Some(replay) = &self.replay {
            replay.report(report);
        }
        if self.on_disk.packed_entries > 0 {
            report.paragraph(format!(
                "It forgets the packed entries, {} more. A restart with the agent loads them, in any mode.",
                thousands(self.on_disk.packed_entries)
            ));
        }
        self.transactional_ids.report_count(report);
        self.removal.report(report);
        if self.cleaner_fits == Some(false) {
            self.smaller_buffer(report);
        } else {
            self.report_starts(report);
        }
        self.transactional_ids.report_advice(report, self.cleaner_bytes > 0.0);
    }

    fn report_starts(&self, report: &mut Report) {
        if let Some(with_agent) = self.with_agent {
            let text = with_agent.text(self.on_disk.entries_in_transaction);
            report.paragraph(match &self.budget_off {
                None => text,
                Some(setting) if self.on_disk.packed_entries > 0 => {
                    format!("{} But it does at startup. {text}", switched_off(setting))
                }
                Some(setting) => {
                    format!("{} So a restart with it is like one without it.", switched_off(setting))
                }
            });
            report.heading("A restart without the agent");
        }
        if self.entries > 0 && self.fits != Some(true) {
            let mut table =
                Table::new(0, &["producer.id.expiration.ms", "", "entries", "heap", "while it loads"]);
            for &Choice { expiration_ms: ms, entries, heap_bytes, peak_heap_bytes } in &self.on_disk.choices {
                table.row([
                    ms.to_string(),
                    duration(ms),
                    thousands(entries),
                    heap_size(heap_bytes),
                    heap_size(peak_heap_bytes),
                ]);
            }
            report.table(table);
        }
        match (self.fits, self.producer_id_expiration_ms) {
            (None, _) => report.paragraph(
                "Add the broker's heap, such as --heap 6G, to see what the agent does with it, and which setting \
                 makes them fit without the agent.",
            ),
            (Some(true), _) => report.paragraph("They fit into the heap. No setting has to change."),
            (Some(false), Some(expiration_ms)) => self.shorter_expiration(report, expiration_ms),
            (Some(false), None) if self.entries_can_fit => {
                report.paragraph("No producer.id.expiration.ms frees enough heap for the transactional IDs.");
            }
            (Some(false), None) => self.larger_heap(report),
        }
        if let Some(entries) = self.entries_after_clean_stop.filter(|_| self.fits == Some(false)) {
            report.paragraph(format!(
                "The broker is running, or has crashed. If it has the agent, stop it cleanly before you remove the \
                 agent. Kafka's snapshots then hold at most {} entries.",
                thousands(entries)
            ));
        }
        if self.broker_heap_bytes.is_some() {
            report.paragraph(format!(
                "This assumes that the broker loads {} at once in each directory (num.recovery.threads.per.data.dir), \
                 and that log.cleaner.dedupe.buffer.size is {}. The tool reads both from a server.properties.",
                count(self.on_disk.recovery_threads, "partition"),
                self.cleaner_bytes
            ));
        }
    }

    fn smaller_buffer(&self, report: &mut Report) {
        report.paragraph(format!(
            "The log cleaner's buffer of {} leaves a broker too little of this heap, with the agent or without. If \
             your broker has a smaller one, name its server.properties. Otherwise lower \
             log.cleaner.dedupe.buffer.size or give the broker at least -Xmx{}m, and run this command again.",
            heap_size(self.cleaner_bytes),
            (self.least_broker_heap_bytes / MIB).ceil()
        ));
    }

    fn shorter_expiration(&self, report: &mut Report, expiration_ms: u64) {
        report.paragraph("They take too much of the heap. For this restart, add this to server.properties:");
        report.code(format!("producer.id.expiration.ms={expiration_ms}"));
        if self.wait_ms > 0 {
            let wait = duration(self.wait_ms);
            report
                .paragraph(format!("Leave the broker stopped for {wait} first, so that they have expired."));
        }
        report.paragraph(
            "The broker then expires producers that are idle for that long. Remove the line when it is healthy. \
             A dynamic config can override this line (docs/out-of-memory.md).",
        );
    }

    fn larger_heap(&self, report: &mut Report) {
        let (staying, read) = (self.on_disk.entries_not_expiring, self.on_disk.entries_read_at_once);
        let replayed = self.replay.as_ref().map_or(0, |replay| replay.entries);
        let why = if replayed > 0 {
            format!("a replay of the log keeps {} entries, expired or not", thousands(replayed))
        } else if staying >= read {
            format!("{} entries have a time in the future or an open transaction", thousands(staying))
        } else {
            let plural = if read > self.on_disk.largest_partition_entries { "s" } else { "" };
            format!(
                "the broker reads all {} entries of its largest partition{plural} before it drops any",
                thousands(read)
            )
        };
        let mib = (self.least_broker_heap_bytes / MIB).ceil();
        report.paragraph(format!(
            "No expiration makes them fit into the heap: {why}. Give the broker at least -Xmx{mib}m, and run this \
             command again with that --heap."
        ));
        if replayed > 0 {
            report.paragraph(
                "The next restart can replay the log again, most of all after a crash. So keep that heap until this \
                 command says of the running broker that the old one fits.",
            );
        }
    }
}
