//! Reads one partition: its newest snapshot, the agent's file beside that, and then its segments.

use std::collections::BTreeMap;
use std::path::Path;

use indicatif::ProgressBar;
use jiff::Timestamp;

use super::arrival::Arrivals;
use super::batches::Batches;
use super::entry::Entry;
use super::findings::Findings;
use super::producers::{Memory, Producers};
use crate::advise::census::counts::{Counts, LastUses, Summary};
use crate::advise::census::period::Span;
use crate::advise::times::{HOUR_MS, OddTime, interpret, seconds};
use crate::kafka_log::producer_snapshot::{self, MAX_ENTRIES, Marker, ProducerEntry};
use crate::kafka_log::{BatchHeader, File, Finding, FindingKind, Item, PartitionFiles, Segment, packed};

/// Where transactions write the offsets of consumers. A batch there always has the sequence number
/// 0, so it does not show the age of a producer ID.
const OFFSETS: &str = "__consumer_offsets";
/// Bytes between two updates of the progress bar.
const PROGRESS_STEP: u64 = 4 << 20;

pub struct Options<'a> {
    pub threads: usize,
    pub check_crc: bool,
    /// When the broker would start again.
    pub start_ms: i64,
    /// Memory for the producers.
    pub memory_bytes: usize,
    pub expiration_ms: u64,
    pub progress: &'a ProgressBar,
}

pub struct Partition {
    pub topic: u32,
    pub number: u32,
    pub batches: Batches,
    /// `alive` is 0 here: it is known only after all partitions were read.
    pub counts: Counts,
    pub last_uses: LastUses,
    pub span: Option<Span>,
}

#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Reading<'a> {
    files: &'a PartitionFiles,
    pub options: &'a Options<'a>,
    topic: u32,
    batches: Batches,
    /// When the current file was opened. A running broker goes on writing during a long scan.
    now_ms: i64,
    /// A start takes the entries of earlier batches from the snapshot.
    replayed_from: i64,
    /// The offset of the snapshot whose entries were read.
    snapshot_offset: Option<u64>,
    /// Where Kafka's replay begins if it rejects a snapshot as too long.
    fallback_offset: i64,
    next_offset: i64,
    /// The time of the latest batch whose predecessor is gone.
    gap_ms: Option<i64>,
    /// That snapshot has over [`MAX_ENTRIES`].
    has_long_snapshot: bool,
    /// The snapshot names a file of the agent, and that could be read.
    pub has_packed_file: bool,
    /// It names one that could not be read, and whose entries may not have expired.
    pub lacks_packed_file: bool,
    /// The snapshot at which the active segment begins lacks entries that have not expired.
    pub has_split_recovery: bool,
    pub newest_in_snapshot_ms: Option<i64>,
    pub producers: Producers,
    pub odd_times: BTreeMap<OddTime, u64>,
    pub findings: Findings,
    pub segments: u64,
    pub bytes: u64,
}

/// After a crash, Kafka loads the snapshot at which the active segment begins.
fn has_split_recovery(files: &PartitionFiles, options: &Options<'_>) -> bool {
    let active = files.segments.last().map(|file| file.offset);
    let snapshot = files.snapshots.iter().find(|file| Some(file.offset) == active);
    // Only a snapshot with a packed file is worth reading again.
    snapshot
        .filter(|file| files.packed.contains_key(&file.offset))
        .and_then(|file| producer_snapshot::read(&file.path, |_| {}).ok()??.marker)
        .is_some_and(|marker| !marker.has_expired(options.start_ms, options.expiration_ms))
}

impl<'a> Reading<'a> {
    pub fn new(
        files: &'a PartitionFiles,
        is_stopped_cleanly: bool,
        topic: u32,
        memory: Memory,
        options: &'a Options<'a>,
    ) -> Self {
        let mut reading = Self {
            files,
            options,
            topic,
            batches: Batches::default(),
            now_ms: Timestamp::now().as_millisecond(),
            replayed_from: i64::MIN,
            snapshot_offset: None,
            fallback_offset: i64::MIN,
            next_offset: 0,
            gap_ms: None,
            has_long_snapshot: false,
            has_packed_file: false,
            lacks_packed_file: false,
            has_split_recovery: has_split_recovery(files, options),
            newest_in_snapshot_ms: None,
            producers: Producers::new(memory),
            odd_times: BTreeMap::new(),
            findings: Findings::default(),
            segments: 0,
            bytes: 0,
        };
        let snapshot = files.snapshots.iter().rev().find(|file| reading.snapshot(file, is_stopped_cleanly));
        reading.snapshot_offset = snapshot.map(|file| file.offset);
        reading.has_long_snapshot = snapshot.is_some_and(|file| producer_snapshot::is_too_long(&file.path));
        if let Some(fallback) = reading.fallback(is_stopped_cleanly) {
            reading.fallback_offset = fallback.offset.cast_signed();
        }
        for (offset, path) in &files.packed {
            if files.snapshots.binary_search_by_key(offset, |file| file.offset).is_err() {
                reading.unnamed_file(path);
            }
        }
        for (index, file) in files.segments.iter().enumerate() {
            reading.segment(file, files.segments[..index].last());
        }
        reading
    }

    pub fn has_snapshot(&self) -> bool {
        self.snapshot_offset.is_some()
    }

    /// Returns the newest snapshot that every Kafka can start from.
    ///
    /// A start deletes the snapshots at which no segment begins, except for that of a clean stop.
    fn fallback(&self, is_stopped_cleanly: bool) -> Option<&'a File> {
        self.files.snapshots.iter().rev().find(|file| {
            let was_read = self.snapshot_offset == Some(file.offset);
            let begins_segment =
                self.files.segments.binary_search_by_key(&file.offset, |it| it.offset).is_ok();
            let stays = begins_segment || (was_read && is_stopped_cleanly);
            let is_whole = || was_read || matches!(producer_snapshot::read(&file.path, |_| {}), Ok(Some(_)));
            stays && !producer_snapshot::is_too_long(&file.path) && is_whole()
        })
    }

    /// Whether a start may meet a snapshot of over [`MAX_ENTRIES`]. That is the newest one, or the
    /// one that a recovery writes and then loads.
    pub fn may_be_replayed(&self) -> bool {
        let one_in = self.producers.one_in();
        let recovered =
            self.producers.iter().filter(|it| it.is_replayed || (it.entry.is_some() && !it.is_packed));
        // A count from a sample can be a little too low.
        let limit = if one_in > 1 { MAX_ENTRIES - MAX_ENTRIES / 100 } else { MAX_ENTRIES };
        self.has_long_snapshot
            || (recovered.count() as u64 * one_in > limit && self.producers.iter().any(|it| it.is_replayed))
    }

    /// Returns whether it could be read.
    fn snapshot(&mut self, file: &File, is_stopped_cleanly: bool) -> bool {
        let snapshot = match producer_snapshot::read(&file.path, |entry| self.entry(&entry, false)) {
            Ok(Some(snapshot)) => snapshot,
            Ok(None) => return false,
            Err(finding) => {
                self.findings.add(finding);
                return false;
            }
        };
        self.replayed_from = file.offset.cast_signed();
        if let Some(marker) = snapshot.marker {
            self.packed_file(file, marker, is_stopped_cleanly);
        } else if let Some(path) = self.files.packed.get(&file.offset) {
            self.unnamed_file(path);
        }
        true
    }

    /// A broker without the agent leaves the agent's files behind.
    fn unnamed_file(&mut self, path: &Path) {
        if packed::needs_snapshot(path) {
            self.findings.add(Finding {
                path: path.to_owned(),
                offset: None,
                kind: FindingKind::Leftover,
                skipped_bytes: 0,
                text: "No snapshot names this file of the agent, so no start loads it.".to_owned(),
            });
        }
    }

    fn packed_file(&mut self, snapshot: &File, marker: Marker, is_stopped_cleanly: bool) {
        match packed::read(snapshot, marker, |entry| self.entry(&entry, true)) {
            Ok(()) => self.has_packed_file = true,
            Err(_) if marker.has_expired(self.options.start_ms, self.options.expiration_ms) => {}
            Err(finding) => {
                self.lacks_packed_file = true;
                self.findings.add(finding);
            }
        }
        // After a crash, Kafka replays the whole active segment, also the part before the snapshot.
        // So it finds packed entries again, even without the agent.
        if let Some(active) = self.files.segments.last().filter(|_| !is_stopped_cleanly) {
            self.replayed_from = self.replayed_from.min(active.offset.cast_signed());
        }
    }

    fn entry(&mut self, entry: &ProducerEntry, is_packed: bool) {
        let (time_ms, odd) = interpret(entry.timestamp_ms, self.now_ms);
        self.newest_in_snapshot_ms = self.newest_in_snapshot_ms.max(time_ms);
        let mut is_used = false;
        self.producers.update(entry.producer_id, self.topic, |producer| {
            is_used = !is_packed || producer.entry.is_none();
            if is_used {
                producer.entry = Some(Entry::of_snapshot(entry));
                producer.is_packed = is_packed;
            }
        });
        let first_offset = self.files.segments.first().map_or(i64::MAX, |file| file.offset.cast_signed());
        // Only the IDs in the table show whether the snapshot had them, too.
        let times = if is_packed { u64::from(is_used) * self.producers.one_in() } else { 1 };
        // Otherwise its batch is counted.
        self.count(odd.filter(|_| entry.last_offset < first_offset && times > 0), times);
    }

    fn segment(&mut self, file: &File, previous: Option<&File>) {
        let mut segment = match Segment::open(&file.path, self.options.check_crc) {
            Ok(Some(segment)) => segment,
            Ok(None) => return,
            Err(finding) => return self.findings.add(finding),
        };
        self.now_ms = Timestamp::now().as_millisecond();
        let mut arrivals = Arrivals::new(file, previous, self.now_ms);
        let mut shown = 0;
        while let Some(item) = segment.next() {
            match item {
                Item::Finding(finding) => self.findings.add(finding),
                Item::Batch { position, header } => self.batch(position, &header, &mut arrivals),
            }
            if segment.position() >= shown + PROGRESS_STEP {
                self.options.progress.inc(segment.position() - shown);
                shown = segment.position();
            }
        }
        self.options.progress.inc(segment.end().saturating_sub(shown));
        self.segments += 1;
        self.bytes += segment.end();
    }

    fn batch(&mut self, position: u64, header: &BatchHeader, arrivals: &mut Arrivals<'_>) {
        let (given_ms, odd) = arrivals.interpret(header.max_timestamp_ms);
        self.batches.add(header, given_ms);
        if let Some(time_ms) = given_ms {
            arrivals.known(position, time_ms);
        }
        if header.base_offset > self.next_offset {
            self.gap_ms = Some(given_ms.unwrap_or_else(|| arrivals.estimate(position)));
        }
        self.next_offset = header.last_offset() + 1;
        if header.producer_id < 0 {
            return;
        }
        let time_ms = given_ms.unwrap_or_else(|| arrivals.estimate(position));
        self.batches.cover(time_ms);
        let is_late = self.batches.newest_given_ms > Some(time_ms + HOUR_MS);
        self.count(odd.or(is_late.then_some(OddTime::EventTime)), 1);
        // An entry from before an older gap would have expired by now.
        let follows_gap = self.gap_ms > Some(time_ms.saturating_sub_unsigned(self.options.expiration_ms));
        self.producers.update(header.producer_id, self.topic, |producer| {
            producer.batch(header, seconds(time_ms), self.files.topic != OFFSETS, follows_gap);
            producer.is_replayed |= header.base_offset >= self.fallback_offset;
            if header.base_offset >= self.replayed_from {
                producer.entry = Some(Entry::of_batch(header));
                producer.is_packed = false;
            } else if self.lacks_packed_file && (producer.is_packed || producer.entry.is_none()) {
                // The agent replays these batches, but a broker without it trusts the snapshot.
                producer.entry = Some(Entry::of_batch(header));
                producer.is_packed = true;
            }
        });
    }

    fn count(&mut self, odd: Option<OddTime>, times: u64) {
        if let Some(kind) = odd {
            *self.odd_times.entry(kind).or_default() += times;
        }
    }

    pub fn partition(&self) -> Partition {
        let one_in = self.producers.one_in();
        // The report is for a time between these two.
        let earliest_ms = self.batches.newest_given_ms.unwrap_or(0).min(self.now_ms);
        let latest_ms = self.options.start_ms.max(self.now_ms) + 24 * HOUR_MS;
        let undecided_s =
            seconds(earliest_ms.saturating_sub_unsigned(self.options.expiration_ms))..=seconds(latest_ms);
        Partition {
            topic: self.topic,
            number: self.files.partition,
            counts: Summary::new(self.producers.iter(), self.batches.period_s(), one_in, i64::MAX).counts,
            last_uses: LastUses::new(self.producers.iter(), one_in, undecided_s),
            batches: self.batches.clone(),
            span: Span::new(
                self.producers.iter(),
                self.files.segments.first().is_some_and(|file| file.offset > 0),
            ),
        }
    }
}
