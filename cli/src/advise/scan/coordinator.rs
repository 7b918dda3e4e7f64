//! Replays `__transaction_state`, to count what the broker's transaction coordinator would load.
//!
//! The broker may come to lead each partition of which it has a replica, so all of them count. It
//! loads one after the other, after its logs, and keeps even expired IDs until its next clean-up.

use std::path::Path;

use serde::Serialize;

use super::findings::Findings;
use super::history::History;
use super::id_table::IdTable;
use super::reading::Options;
use crate::advise::input::broker::Broker;
use crate::advise::times::{HOUR_S, seconds};
use crate::kafka_log::records::{self, Fault, Record};
use crate::kafka_log::transaction_log::{self, Change, Transaction};
use crate::kafka_log::{BatchHeader, Finding, FindingKind, Item, LogDirectory, PartitionFiles, Segment};

/// The expirations to offer. A shorter one would end more producers, and is not needed: once the
/// flood has stopped, all its IDs reach this age.
const EXPIRATIONS_MS: [u64; 3] = [86_400_000, 21_600_000, 3_600_000];

#[derive(Clone, Copy, Default, Serialize)]
pub struct Amount {
    pub ids: u64,
    /// With compressed pointers.
    pub heap_bytes: u64,
}

#[derive(Default)]
pub struct Coordinator {
    pub all: Amount,
    /// Those with an open transaction.
    pub open: Amount,
    /// Those that a clean-up leaves: with the broker's own expiration, then with shorter ones.
    pub kept: Vec<(u64, Amount)>,
    /// The most that one partition holds for a while, because a later record removes it.
    pub passing_bytes: u64,
    /// What `all` take if the agent packs them.
    packed_bytes: u64,
    /// The same for `passing_bytes`.
    packed_passing_bytes: u64,
    /// 0 if there is nothing to load.
    pub buffer_bytes: u64,
    /// If it is more than 1, the counts are estimates.
    pub one_in: u64,
    /// Something was not read, so there may be more IDs.
    pub has_gaps: bool,
    /// In bytes, with compressed pointers.
    pub history: History,
    pub expiration_ms: u64,
}

pub fn partitions(directory: &LogDirectory) -> impl Iterator<Item = &PartitionFiles> {
    directory.partitions.iter().filter(|files| files.topic == transaction_log::TOPIC)
}

impl Coordinator {
    /// The findings are those about records. The scan of all partitions has the others.
    pub fn read(broker: &Broker, options: &Options<'_>) -> (Self, Findings) {
        let own_ms = broker.transactional_id_expiration_ms;
        let expirations_ms = [own_ms].into_iter().chain(EXPIRATIONS_MS.into_iter().filter(|ms| *ms < own_ms));
        let kept = expirations_ms.map(|ms| (ms, Amount::default())).collect();
        let mut coordinator = Self { kept, one_in: 1, expiration_ms: own_ms, ..Self::default() };
        let mut findings = Findings::default();
        let mut history = History::default();
        for directory in &broker.directories {
            for files in partitions(directory) {
                let mut replay = Replay {
                    table: IdTable::new(options.memory_bytes),
                    findings: &mut findings,
                    history: &mut history,
                    largest_batch: None,
                    has_gaps: false,
                };
                files.segments.iter().for_each(|file| replay.segment(&file.path, options));
                replay.add_kept_to_history(seconds(options.start_ms));
                coordinator.add(&replay, broker.load_buffer_bytes, options.start_ms);
                let is_gap = |it: &Finding| it.kind.is_skip() && it.path.starts_with(&files.path);
                coordinator.has_gaps |= directory.findings.iter().any(is_gap);
            }
        }
        (Self { history, ..coordinator }, findings)
    }

    /// The most that the IDs take during a load in which the agent packs them.
    pub fn peak_packed_bytes(&self) -> u64 {
        self.packed_bytes + self.packed_passing_bytes
    }

    /// The part of their heap that the IDs still take once they are packed.
    pub fn packed_share(&self) -> f64 {
        self.peak_packed_bytes() as f64 / (self.all.heap_bytes + self.passing_bytes).max(1) as f64
    }

    fn add(&mut self, replay: &Replay<'_>, buffer_bytes: u64, at_ms: i64) {
        let table = &replay.table;
        for id in table.iter() {
            let add_to = |amount: &mut Amount| {
                amount.ids += table.one_in;
                amount.heap_bytes += table.one_in * u64::from(id.heap_bytes);
            };
            add_to(&mut self.all);
            if id.is_open {
                add_to(&mut self.open);
            }
            for (expiration_ms, kept) in &mut self.kept {
                if id.is_open || id.updated_ms > at_ms.saturating_sub_unsigned(*expiration_ms) {
                    add_to(kept);
                }
            }
        }
        self.passing_bytes = self.passing_bytes.max(table.peak_heap_bytes - table.heap_bytes());
        self.packed_bytes += table.packed_bytes();
        self.packed_passing_bytes =
            self.packed_passing_bytes.max(table.peak_packed_bytes - table.packed_bytes());
        if let Some(batch_bytes) = replay.largest_batch {
            self.buffer_bytes = self.buffer_bytes.max(buffer_bytes).max(batch_bytes);
        }
        self.one_in = self.one_in.max(table.one_in);
        self.has_gaps |= replay.has_gaps;
    }
}

/// The reading of one partition.
struct Replay<'a> {
    table: IdTable,
    findings: &'a mut Findings,
    history: &'a mut History,
    largest_batch: Option<u64>,
    has_gaps: bool,
}

/// What is odd about a batch.
type Note = (FindingKind, String);

impl Replay<'_> {
    fn segment(&mut self, path: &Path, options: &Options<'_>) {
        let Ok(Some(mut segment)) = Segment::open(path, options.check_crc) else {
            // If it is gone, the log cleaner may have moved its records into a file that was read.
            self.has_gaps = true;
            return;
        };
        while let Some(item) = segment.next() {
            match item {
                Item::Finding(finding) => self.has_gaps |= finding.kind.is_skip(),
                Item::Batch { header, .. } if header.is_control() => {}
                Item::Batch { position, header } => {
                    let body = segment.body(position, &header);
                    if let Some((kind, text)) = self.batch(&header, body) {
                        self.has_gaps |= kind.is_skip();
                        let (path, offset) = (path.to_owned(), Some(position));
                        self.findings.add(Finding { path, offset, kind, skipped_bytes: 0, text });
                    }
                }
            }
        }
        options.progress.inc(segment.end());
    }

    fn batch(&mut self, header: &BatchHeader, body: Result<Vec<u8>, Fault>) -> Option<Note> {
        self.largest_batch = self.largest_batch.max(Some(header.bytes));
        let mut worst: Option<Note> = None;
        let each = |record: Record<'_>| {
            let note = self.record(&record, seconds(header.max_timestamp_ms));
            if note.is_some() && !worst.as_ref().is_some_and(|(kind, _)| kind.is_skip()) {
                worst = note;
            }
        };
        let read = body.and_then(|body| records::read(header, &body, each));
        read.err().map(|fault| note(&fault)).or(worst)
    }

    fn add_kept_to_history(&mut self, now_s: u32) {
        let end_s = self.table.iter().map(|id| seconds(id.updated_ms)).max().unwrap_or(0);
        for id in self.table.iter() {
            let bytes = self.table.one_in * u64::from(id.heap_bytes);
            self.history.begin(id.first.at_s.min(now_s), bytes, id.first.at_s <= now_s && id.is_new(end_s));
            // Kafka removes IDs once an hour, so each counts as used an hour later.
            let used_s = if id.is_open { now_s } else { seconds(id.updated_ms).min(now_s) };
            self.history.last_used.add(used_s.saturating_add(HOUR_S), bytes);
        }
    }

    fn remove(&mut self, name: &str, at_s: u32) {
        let Some(id) = self.table.remove(name) else { return };
        let bytes = self.table.one_in * u64::from(id.heap_bytes);
        self.history.begin(id.first.at_s.min(at_s), bytes, id.is_new(at_s));
        self.history.expired.add(at_s, bytes);
    }

    fn record(&mut self, record: &Record<'_>, at_s: u32) -> Option<Note> {
        match transaction_log::change(record) {
            Ok(Change::Put(id, transaction)) => self.table.put(&id, &transaction),
            Ok(Change::Remove(id)) => self.remove(&id, at_s),
            Ok(Change::UnknownKey(version)) => {
                let text = format!("A key has the unknown version {version}. Kafka ignores its record, too.");
                return Some((FindingKind::UnknownKeyVersion, text));
            }
            Ok(Change::UnknownValue(id, version)) => {
                // The Kafka that wrote it also loads it.
                self.table.put(&id, &Transaction { updated_ms: i64::MAX, ..Transaction::default() });
                let text = format!(
                    "A value has the unknown version {version}, from a Kafka after 4.4. Its transactional ID is \
                     counted without its partitions and its age."
                );
                return Some((FindingKind::UnknownValueVersion, text));
            }
            Err(cause) => return Some(note(&Fault::Damaged(cause))),
        }
        None
    }
}

fn note(fault: &Fault) -> Note {
    let (kind, what) = match fault {
        Fault::Damaged(cause) => (FindingKind::DamagedBatch, format!("is damaged: {cause}")),
        Fault::TooLarge => {
            (FindingKind::Unreadable, format!("has more than {} MiB of records", records::MOST_BYTES >> 20))
        }
        Fault::Unreadable(error) => (FindingKind::Unreadable, format!("can't be read: {error}")),
    };
    (kind, format!("A batch {what}. Transactional IDs in it may not be counted."))
}
