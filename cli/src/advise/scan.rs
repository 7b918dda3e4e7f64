//! Reads all segments and snapshots, several partitions at once.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::Mutex;
use std::thread;

use indicatif::ProgressBar;
use jiff::Timestamp;
use serde::Serialize;

use super::counts::{Counts, LastUses, Summary};
use super::entry::Entry;
use super::producers::{Memory, Producers};
use super::restart::EntryCounts;
use crate::kafka_log::{
    snapshot, BatchHeader, Finding, FindingKind, Item, LogDirectory, PartitionFiles, Segment,
};
use crate::text::EARLIEST_PLAUSIBLE_MS;

/// A timestamp that is more than an hour ahead is wrong.
const MOST_AHEAD_MS: i64 = 3_600_000;
/// Where transactions write the offsets of consumers. A batch there always has the sequence number
/// 0, so it does not show the age of a producer ID.
const OFFSETS: &str = "__consumer_offsets";
/// Batches between two updates of the progress bar.
const PROGRESS_STEP: u64 = 4_096;
/// Findings of each kind that are listed. All are counted.
const MOST_OF_A_KIND: u64 = 1_000;

pub struct Options<'a> {
    pub threads: usize,
    pub check_crc: bool,
    pub now_ms: i64,
    /// When the broker would start again.
    pub start_ms: i64,
    /// Memory for the producers.
    pub memory_bytes: usize,
    pub expiration_ms: u64,
    pub progress: &'a ProgressBar,
}

#[derive(Clone, Debug, Default, Serialize)]
#[expect(clippy::struct_field_names, reason = "they are the names in JSON")]
pub struct Batches {
    pub batches: u64,
    pub records: u64,
    pub control_batches: u64,
    pub batches_without_producer_id: u64,
    pub batches_without_time: u64,
    pub first_ms: Option<i64>,
    pub last_ms: Option<i64>,
}

impl Batches {
    /// Counts a batch, and returns its time. A batch without a credible time counts as old as the
    /// one before it in the segment.
    fn add(&mut self, header: &BatchHeader, before_ms: Option<i64>, now_ms: i64) -> Option<i64> {
        self.batches += 1;
        self.records += u64::from(header.records.unsigned_abs());
        self.control_batches += u64::from(header.is_control());
        self.batches_without_producer_id += u64::from(header.producer_id < 0);
        // Some clients send seconds or microseconds.
        let given = header.max_timestamp_ms;
        let time_ms = [given, given.saturating_mul(1_000), given / 1_000]
            .into_iter()
            .find(|ms| is_credible(*ms, now_ms));
        if time_ms.is_none() {
            self.batches_without_time += 1;
            return before_ms;
        }
        self.first_ms = self.first_ms.min(time_ms).or(time_ms);
        self.last_ms = self.last_ms.max(time_ms);
        time_ms
    }

    fn merge(&mut self, other: &Batches) {
        self.batches += other.batches;
        self.records += other.records;
        self.control_batches += other.control_batches;
        self.batches_without_producer_id += other.batches_without_producer_id;
        self.batches_without_time += other.batches_without_time;
        self.first_ms = self.first_ms.into_iter().chain(other.first_ms).min();
        self.last_ms = self.last_ms.max(other.last_ms);
    }

    /// The first and the last second.
    pub fn period_s(&self) -> (u32, u32) {
        (seconds(self.first_ms.unwrap_or(0)), seconds(self.last_ms.unwrap_or(0)))
    }
}

fn is_credible(time_ms: i64, now_ms: i64) -> bool {
    (EARLIEST_PLAUSIBLE_MS..=now_ms + MOST_AHEAD_MS).contains(&time_ms)
}

fn seconds(ms: i64) -> u32 {
    (ms / 1_000) as u32
}

pub struct Partition {
    pub topic: u32,
    pub number: u32,
    pub batches: Batches,
    /// `alive` is 0 here: it is known only after all partitions were read.
    pub counts: Counts,
    pub last_uses: LastUses,
}

pub struct Scan {
    /// Sorted by name.
    pub topics: Vec<String>,
    pub partitions: Vec<Partition>,
    pub producers: Producers,
    pub on_disk: EntryCounts,
    pub batches: Batches,
    pub findings: Vec<Finding>,
    pub findings_by_kind: BTreeMap<FindingKind, u64>,
    pub segments: u64,
    pub snapshots: u64,
    /// The length of all segments.
    pub bytes: u64,
}

impl Scan {
    pub fn new(directories: &[LogDirectory], options: &Options<'_>) -> Self {
        let partitions: Vec<_> = directories.iter().flat_map(|directory| &directory.partitions).collect();
        let mut topics: Vec<String> = partitions.iter().map(|partition| partition.topic.clone()).collect();
        topics.sort_unstable();
        topics.dedup();
        let mut scan = Self {
            topics,
            partitions: Vec::new(),
            producers: Producers::new(Memory::new(options.memory_bytes / 2, 1)),
            on_disk: EntryCounts::new(options.start_ms, options.expiration_ms),
            batches: Batches::default(),
            findings: Vec::new(),
            findings_by_kind: BTreeMap::new(),
            segments: 0,
            snapshots: 0,
            bytes: 0,
        };
        let listed = directories.iter().flat_map(|directory| &directory.findings);
        listed.for_each(|finding| scan.report(finding.clone()));
        let (topics, next, scan) = (scan.topics.clone(), AtomicUsize::new(0), Mutex::new(scan));
        // A table that is full stays large, and the others may still reach their part. Together
        // they take at most half of the memory.
        let memory = Memory::new(options.memory_bytes / 4, options.threads);
        thread::scope(|scope| {
            for _ in 0..options.threads {
                scope.spawn(|| {
                    while let Some(partition) = partitions.get(next.fetch_add(1, Ordering::Relaxed)) {
                        let topic = topics.binary_search(&partition.topic).expect("all topics are listed");
                        let reading = Reading::new(partition, topic as u32, memory.clone(), options);
                        scan.lock().expect("no thread panicked").add(reading);
                    }
                });
            }
        });
        let mut scan = scan.into_inner().expect("no thread panicked");
        scan.partitions.sort_by_key(|partition| (partition.topic, partition.number));
        scan.findings.sort_by(|a, b| (&a.path, a.offset).cmp(&(&b.path, b.offset)));
        scan
    }

    fn report(&mut self, finding: Finding) {
        let count = self.findings_by_kind.entry(finding.kind).or_default();
        *count += 1;
        if *count <= MOST_OF_A_KIND {
            self.findings.push(finding);
        }
    }

    fn add(&mut self, reading: Reading) {
        self.batches.merge(&reading.partition.batches);
        self.partitions.push(reading.partition);
        let entries = reading.producers.iter().filter_map(|producer| producer.entry);
        self.on_disk.add_partition(entries, reading.producers.one_in(), Timestamp::now().as_millisecond());
        self.producers.merge(reading.producers);
        reading.findings.into_iter().for_each(|finding| self.report(finding));
        self.segments += reading.segments;
        self.snapshots += reading.snapshots;
        self.bytes += reading.bytes;
    }

    /// How many findings mean that something was not read.
    pub fn skipped(&self) -> u64 {
        self.findings_by_kind.iter().filter(|(kind, _)| kind.is_skip()).map(|(_, count)| count).sum()
    }
}

/// What one thread has read of a partition.
struct Reading {
    partition: Partition,
    producers: Producers,
    findings: Vec<Finding>,
    segments: u64,
    snapshots: u64,
    bytes: u64,
}

impl Reading {
    fn new(files: &PartitionFiles, topic: u32, memory: Memory, options: &Options<'_>) -> Self {
        let mut producers = Producers::new(memory);
        let mut batches = Batches::default();
        let (mut findings, mut segments, mut snapshots, mut bytes) = (Vec::new(), 0, 0, 0);
        let has_data = files.topic != OFFSETS;
        // The newest snapshot knows IDs whose batches are gone.
        let mut snapshot_offset = 0;
        for file in files.snapshots.iter().rev() {
            match snapshot::read(&file.path) {
                Ok(None) => {}
                Ok(Some(entries)) => {
                    for entry in &entries {
                        producers.update(entry.producer_id, topic, |producer| {
                            producer.entry = Some(Entry::of_snapshot(entry));
                            if is_credible(entry.timestamp_ms, options.now_ms) {
                                producer.in_snapshot(seconds(entry.timestamp_ms));
                            }
                        });
                    }
                    (snapshots, snapshot_offset) = (1, file.offset.cast_signed());
                    break;
                }
                Err(finding) => findings.push(finding),
            }
        }
        for file in &files.segments {
            let mut segment = match Segment::open(&file.path, options.check_crc) {
                Ok(Some(segment)) => segment,
                Ok(None) => continue,
                Err(finding) => {
                    findings.push(finding);
                    continue;
                }
            };
            let (mut time_ms, mut read, mut shown) = (None, 0, 0);
            while let Some(item) = segment.next() {
                match item {
                    Item::Finding(finding) => findings.push(finding),
                    Item::Batch { header, .. } => {
                        time_ms = batches.add(&header, time_ms, options.now_ms);
                        if header.producer_id >= 0 {
                            producers.update(header.producer_id, topic, |producer| {
                                if let Some(ms) = time_ms {
                                    producer.batch(&header, seconds(ms), has_data);
                                }
                                if header.base_offset >= snapshot_offset {
                                    producer.entry = Some(Entry::of_batch(&header));
                                }
                            });
                        }
                    }
                }
                read += 1;
                if read % PROGRESS_STEP == 0 {
                    options.progress.inc(segment.position() - shown);
                    shown = segment.position();
                }
            }
            options.progress.inc(segment.end().saturating_sub(shown));
            (segments, bytes) = (segments + 1, bytes + segment.end());
        }
        let one_in = producers.one_in();
        let partition = Partition {
            topic,
            number: files.partition,
            counts: Summary::new(producers.iter(), batches.period_s(), one_in, i64::MAX).counts,
            last_uses: LastUses::new(producers.iter(), one_in, options.expiration_ms),
            batches,
        };
        Self { partition, producers, findings, segments, snapshots, bytes }
    }
}
