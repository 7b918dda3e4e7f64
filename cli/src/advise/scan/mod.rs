//! Reads all segments and snapshots, several partitions at once.

mod arrival;
pub mod batches;
pub mod coordinator;
mod entry;
mod findings;
pub mod history;
pub mod id_table;
pub mod on_disk;
pub mod producers;
pub mod reading;
pub mod retained;
mod series;

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use jiff::Timestamp;

use self::batches::Batches;
use self::findings::Findings;
use self::history::History;
use self::on_disk::OnDisk;
use self::producers::{Memory, Producers};
use self::reading::{Options, Partition, Reading};
use self::retained::Retained;
use crate::advise::times::{OddTimes, seconds};
use crate::kafka_log::{LogDirectory, PartitionFiles};

pub struct Scan {
    /// Sorted by name.
    pub topics: Vec<String>,
    pub partitions: Vec<Partition>,
    pub producers: Producers,
    pub on_disk: OnDisk,
    pub retained: Retained,
    pub history: History,
    pub batches: Batches,
    pub newest_in_snapshots_ms: Option<i64>,
    pub odd_times: OddTimes,
    pub findings: Findings,
    pub segments: u64,
    pub snapshots: u64,
    pub packed_files: u64,
    /// The length of all segments.
    pub bytes: u64,
}

/// A partition to read.
struct Task<'a> {
    directory: usize,
    files: &'a PartitionFiles,
    /// `None` for a leftover.
    topic: Option<u32>,
}

fn tasks<'a>(directories: &'a [LogDirectory], topics: &[String]) -> Vec<Task<'a>> {
    let mut tasks = Vec::new();
    for (directory, LogDirectory { partitions, leftovers, .. }) in directories.iter().enumerate() {
        for files in partitions {
            let topic = topics.binary_search(&files.topic).expect("all topics are listed");
            tasks.push(Task { directory, files, topic: Some(topic as u32) });
        }
        tasks.extend(leftovers.iter().map(|files| Task { directory, files, topic: None }));
    }
    tasks
}

impl Scan {
    /// `findings` are those so far.
    pub fn new(directories: &[LogDirectory], options: &Options<'_>, findings: Findings) -> Self {
        let partitions = directories.iter().flat_map(|directory| &directory.partitions);
        let mut topics: Vec<String> = partitions.map(|partition| partition.topic.clone()).collect();
        topics.sort_unstable();
        topics.dedup();
        let mut scan = Self {
            topics,
            partitions: Vec::new(),
            producers: Producers::new(Memory::new(options.memory_bytes / 2, 1)),
            on_disk: OnDisk::new(options.start_ms, options.expiration_ms, directories.len()),
            retained: Retained::default(),
            history: History::default(),
            batches: Batches::default(),
            newest_in_snapshots_ms: None,
            odd_times: OddTimes::default(),
            findings,
            segments: 0,
            snapshots: 0,
            packed_files: 0,
            bytes: 0,
        };
        let listed = directories.iter().flat_map(|directory| &directory.findings);
        listed.for_each(|finding| scan.findings.add(finding.clone()));
        let tasks = tasks(directories, &scan.topics);
        let (next, scan) = (AtomicUsize::new(0), Mutex::new(scan));
        // A table that is full stays large, and the others may still reach their part. Together
        // they take at most half of the memory.
        let memory = Memory::new(options.memory_bytes / 4, options.threads);
        thread::scope(|scope| {
            for _ in 0..options.threads {
                scope.spawn(|| {
                    while let Some(task) = tasks.get(next.fetch_add(1, Ordering::Relaxed)) {
                        let is_stopped_cleanly = directories[task.directory].is_stopped_cleanly;
                        let reading = Reading::new(
                            task.files,
                            is_stopped_cleanly,
                            task.topic.unwrap_or(0),
                            memory.clone(),
                            options,
                        );
                        let partition = task.topic.map(|_| reading.partition());
                        scan.lock().expect("no thread panicked").add(task.directory, partition, reading);
                    }
                });
            }
        });
        let mut scan = scan.into_inner().expect("no thread panicked");
        scan.partitions.sort_by_key(|partition| (partition.topic, partition.number));
        scan.findings.listed.sort_by(|a, b| (&a.path, a.offset).cmp(&(&b.path, b.offset)));
        scan
    }

    /// A leftover has no `partition`: it counts only for a restart.
    fn add(&mut self, directory: usize, partition: Option<Partition>, reading: Reading<'_>) {
        let (one_in, now_ms) = (reading.producers.one_in(), Timestamp::now().as_millisecond());
        let has_snapshot = reading.has_snapshot();
        self.on_disk.add_partition(directory, &reading.producers, reading.may_be_replayed(), now_ms);
        self.on_disk.has_unseen_packed |=
            reading.lacks_packed_file || (reading.has_packed_file && one_in > 1);
        let Some(partition) = partition else { return self.findings.merge(reading.findings.skips()) };
        let topic = &self.topics[partition.topic as usize];
        self.retained.add_partition(topic, &reading.producers);
        self.on_disk.has_split_recovery |= reading.has_split_recovery;
        let name = format!("{topic}-{}", partition.number);
        reading.odd_times.into_iter().for_each(|(kind, count)| self.odd_times.add(kind, count, &name));
        self.newest_in_snapshots_ms = self.newest_in_snapshots_ms.max(reading.newest_in_snapshot_ms);
        self.batches.merge(&partition.batches);
        self.partitions.push(partition);
        let latest_s = seconds(now_ms.max(reading.options.start_ms));
        let expiration_s = u32::try_from(reading.options.expiration_ms / 1_000).unwrap_or(u32::MAX);
        for producer in reading.producers.iter() {
            self.history.add_entry(producer, one_in, latest_s, expiration_s);
        }
        self.producers.merge(reading.producers);
        self.findings.merge(reading.findings);
        self.segments += reading.segments;
        self.snapshots += u64::from(has_snapshot);
        self.packed_files += u64::from(reading.has_packed_file);
        self.bytes += reading.bytes;
    }

    /// How many findings mean that something was not read.
    pub fn skipped(&self) -> u64 {
        self.findings.by_kind.iter().filter(|(kind, _)| kind.is_skip()).map(|(_, count)| count).sum()
    }
}
