//! The entries that a starting broker finds on its disks, and the heap that it needs to load them.
//!
//! Each log directory has its own threads. A thread reads all entries of a partition, and only then
//! drops those that have expired. But if Kafka rejects the partition's snapshot as too long, it
//! replays the log, and drops none of the entries that it finds there.

use super::entry::Entry;
use super::producers::{Producer, Producers};
use crate::size::entry_bytes;

/// The expirations to offer. With a shorter one, the broker would expire a producer while that
/// still waits for an answer (request.timeout.ms).
const EXPIRATIONS_MS: [u64; 6] = [86_400_000, 21_600_000, 3_600_000, 600_000, 120_000, 30_000];

/// A snapshot has one batch for each entry. After a crash, the broker writes one and loads that.
pub fn heap_bytes(entries: u64) -> f64 {
    entries as f64 * entry_bytes(1)
}

/// The entries of one partition. Only `packed` and `packed_kept` count those that need the agent.
#[derive(Clone, Default)]
pub struct Entries {
    pub all: u64,
    /// Those with an open transaction or with a time in the future, and those of a replay.
    pub not_expiring: u64,
    pub in_transaction: u64,
    /// Those that stay, for each of [`OnDisk::expirations_ms`].
    pub kept: [u64; 1 + EXPIRATIONS_MS.len()],
    /// Those that only the agent's file has.
    pub packed: u64,
    /// Those of them that stay with the broker's own expiration.
    pub packed_kept: u64,
    /// The heap of all, if the broker has to replay their batches.
    loading_bytes: f64,
    /// Those that stay because Kafka has replayed their batches.
    pub replayed: u64,
    /// The heap of those. Unlike a snapshot, a replay leaves several batches in an entry.
    replayed_bytes: f64,
    /// The entries if Kafka rejects the snapshot as too long. `None` if no version does.
    after_replay: Option<Box<Entries>>,
}

impl Entries {
    fn add_replayed(&mut self, producer: &Producer, one_in: u64) {
        let bytes = one_in as f64 * entry_bytes(producer.batches);
        self.all += one_in;
        self.loading_bytes += bytes;
        self.replayed += one_in;
        self.replayed_bytes += bytes;
        self.not_expiring += one_in;
        self.in_transaction += one_in * u64::from(producer.entry.is_some_and(Entry::is_in_transaction));
        self.kept.iter_mut().for_each(|kept| *kept += one_in);
    }

    /// The heap of so many entries that stay, which include the replayed ones.
    fn kept_bytes(&self, kept: u64) -> f64 {
        heap_bytes(kept - self.replayed) + self.replayed_bytes
    }
}

#[derive(Clone)]
pub struct OnDisk {
    /// The time of the start.
    pub at_ms: i64,
    /// The broker's own expiration, then shorter and shorter ones.
    pub expirations_ms: Vec<u64>,
    /// The newest time of the entries that only the agent's files have, and that have not expired.
    pub newest_packed_ms: Option<i64>,
    /// Some packed entries could not be read, or did not fit into the tool's memory.
    pub has_unseen_packed: bool,
    /// A recovery would begin with a snapshot that lacks entries which have not expired.
    pub has_split_recovery: bool,
    /// The partitions of each log directory.
    directories: Vec<Vec<Entries>>,
}

impl OnDisk {
    pub fn new(at_ms: i64, expiration_ms: u64, directories: usize) -> Self {
        let shorter = EXPIRATIONS_MS.into_iter().filter(|ms| *ms < expiration_ms);
        Self {
            at_ms,
            expirations_ms: [expiration_ms].into_iter().chain(shorter).collect(),
            newest_packed_ms: None,
            has_unseen_packed: false,
            has_split_recovery: false,
            directories: (0..directories).map(|_| Vec::new()).collect(),
        }
    }

    /// `read_ms` is when the partition was read: a running broker has gone on writing since `at_ms`.
    pub fn add_partition(
        &mut self,
        directory: usize,
        producers: &Producers,
        may_be_replayed: bool,
        read_ms: i64,
    ) {
        let one_in = producers.one_in();
        let mut entries = Entries::default();
        for producer in producers.iter() {
            let Some(entry) = producer.entry.filter(|_| producer.is_packed) else { continue };
            entries.packed += one_in;
            if entry.is_kept(self.at_ms, self.expirations_ms[0]) {
                entries.packed_kept += one_in;
                self.newest_packed_ms = self.newest_packed_ms.max(Some(entry.idle_since_ms));
            }
        }
        if may_be_replayed {
            let mut after_replay = entries.clone();
            for producer in producers.iter() {
                if producer.is_replayed {
                    after_replay.add_replayed(producer, one_in);
                } else {
                    self.add_loaded(&mut after_replay, producer, one_in, read_ms);
                }
            }
            entries.after_replay = Some(Box::new(after_replay));
        }
        for producer in producers.iter() {
            self.add_loaded(&mut entries, producer, one_in, read_ms);
        }
        self.directories[directory].push(entries);
    }

    /// Counts an entry that Kafka loads from a snapshot, and drops if it has expired.
    fn add_loaded(&self, entries: &mut Entries, producer: &Producer, one_in: u64, read_ms: i64) {
        let Some(entry) = producer.entry.filter(|_| !producer.is_packed) else { return };
        entries.all += one_in;
        entries.loading_bytes += one_in as f64 * entry_bytes(producer.batches);
        entries.not_expiring += one_in * u64::from(entry.is_kept(self.at_ms.max(read_ms), 0));
        entries.in_transaction += one_in * u64::from(entry.is_in_transaction());
        for (kept, expiration_ms) in entries.kept.iter_mut().zip(&self.expirations_ms) {
            *kept += one_in * u64::from(entry.is_kept(self.at_ms, *expiration_ms));
        }
    }

    /// The number of partitions whose snapshot some versions of Kafka reject as too long.
    pub fn partitions_to_replay(&self) -> u64 {
        self.sum(|entries| u64::from(entries.after_replay.is_some()))
    }

    /// Returns the same disks, with the entries that those versions find.
    pub fn after_replays(&self) -> Self {
        let mut replayed = self.clone();
        for entries in replayed.directories.iter_mut().flatten() {
            if let Some(after_replay) = entries.after_replay.take() {
                *entries = *after_replay;
            }
        }
        replayed
    }

    pub fn sum(&self, count: impl Fn(&Entries) -> u64) -> u64 {
        self.directories.iter().flatten().map(count).sum()
    }

    /// The sum over those partitions that have the most, if each thread loads one.
    pub fn at_once(&self, threads: u64, count: impl Fn(&Entries) -> u64) -> u64 {
        let largest = |partitions: &Vec<Entries>| {
            let mut counts: Vec<u64> = partitions.iter().map(&count).collect();
            counts.sort_unstable();
            counts.iter().rev().take(threads as usize).sum::<u64>()
        };
        self.directories.iter().map(largest).sum()
    }

    pub fn largest_partition(&self) -> u64 {
        self.directories.iter().flatten().map(|entries| entries.all).max().unwrap_or(0)
    }

    /// The heap that entries take after a start, if those that `kept` counts stay.
    pub fn kept_bytes(&self, kept: impl Fn(&Entries) -> u64) -> f64 {
        self.sum(|entries| entries.kept_bytes(kept(entries)) as u64) as f64
    }

    /// The most heap that entries take during a start, if those that `kept` counts stay.
    pub fn peak_bytes(&self, threads: u64, kept: impl Fn(&Entries) -> u64) -> f64 {
        let passing = self
            .at_once(threads, |entries| (entries.loading_bytes - entries.kept_bytes(kept(entries))) as u64);
        self.kept_bytes(kept) + passing as f64
    }
}
