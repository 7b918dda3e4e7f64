//! Walks over the batches of a segment (`*.log`), from header to header.
//!
//! The checksum of a batch covers neither its length nor its offset. Only the next header shows
//! whether these were right. So each batch is held back until the next header was seen. If there is
//! none, the checksum of the held batch tells which of the two is damaged.
//!
//! After damage, the walk goes on at the next header whose checksum is right.

use super::batch::{BatchHeader, CHECKED_FROM, HEADER_BYTES, MAGIC_AT};
use super::old_format::{self, OldMessage};
use super::records::{Fault, MOST_BYTES};
use super::source::{Buffered, Source};
use super::{Finding, FindingKind, directory};
use crate::text::{count, thousands};
use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// How often to wait for a write that has begun: two seconds in all.
const MOST_WAITS: u32 = 100;
/// A file with more faults than this is damaged, whatever the broker is writing.
const MOST_SECOND_LOOKS: u32 = 16;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Item {
    Batch {
        /// Where it starts in the file.
        position: u64,
        header: BatchHeader,
    },
    Finding(Finding),
}

/// A batch that waits for the next header.
#[derive(Clone, Copy)]
struct WaitingBatch {
    position: u64,
    header: BatchHeader,
    is_checked: bool,
}

/// Consecutive messages from before Kafka 0.11.
#[derive(Default)]
struct OldMessages {
    position: u64,
    bytes: u64,
    messages: u64,
}

/// Offsets that compaction removed.
#[derive(Default)]
struct Gaps {
    /// `None` after bytes that could not be read.
    expected: Option<i64>,
    first_at: Option<u64>,
    missing: u64,
}

/// What the file has at a position.
enum Content {
    Batch(BatchHeader),
    OldMessage(u64),
    Zeros,
    /// The beginning of something that should end at `to`.
    Cut {
        to: u64,
        text: String,
    },
    Damage(&'static str),
    End,
}

pub struct Segment<S = fs::File> {
    file: Buffered<S>,
    path: PathBuf,
    check_crc: bool,
    position: u64,
    /// The last offset of the batches that were returned.
    last_offset: i64,
    held: Option<WaitingBatch>,
    old: OldMessages,
    gaps: Gaps,
    /// Bytes that may still be read for checksums that turn out wrong. Without this limit, a file
    /// full of false headers would take hours.
    budget: u64,
    /// Faults that may still be read again. Only a file with reserved space changes in place.
    second_looks: u32,
    /// Items to return before the walk goes on.
    ready: VecDeque<Item>,
    is_done: bool,
}

impl Segment {
    /// Opens a file; `None` if the broker has deleted it. `check_crc` reads the records too, to
    /// check the checksum of each batch.
    pub fn open(path: &Path, check_crc: bool) -> Result<Option<Segment>, Finding> {
        match fs::File::open(path).and_then(|file| Segment::new(file, path, check_crc)) {
            Ok(segment) => Ok(Some(segment)),
            Err(e) if e.kind() == io::ErrorKind::NotFound => match path.extension() {
                // The broker has completed the swap meanwhile.
                Some(extension) if extension == "swap" => Segment::open(&path.with_extension(""), check_crc),
                _ => Ok(None),
            },
            Err(e) => Err(Finding {
                path: path.to_owned(),
                offset: None,
                kind: FindingKind::Unreadable,
                skipped_bytes: fs::metadata(path).map_or(0, |file| file.len()),
                text: format!("The segment can't be read: {e}."),
            }),
        }
    }
}

impl<S: Source> Segment<S> {
    pub fn new(source: S, path: &Path, check_crc: bool) -> io::Result<Segment<S>> {
        let file = Buffered::new(source)?;
        let base_offset = directory::base_offset(path);
        Ok(Segment {
            budget: file.end.saturating_mul(4).saturating_add(1 << 20),
            second_looks: if file.ends_in_zeros() { MOST_SECOND_LOOKS } else { 0 },
            file,
            path: path.to_owned(),
            check_crc,
            position: 0,
            last_offset: base_offset - 1,
            held: None,
            old: OldMessages::default(),
            gaps: Gaps { expected: Some(base_offset), ..Gaps::default() },
            ready: VecDeque::new(),
            is_done: false,
        })
    }

    /// The position that the walk has reached.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Where the file ended when it was opened, or earlier if the broker has cut it since.
    pub fn end(&self) -> u64 {
        self.file.end
    }

    /// The bytes after the header of a batch that the walk has returned, if its checksum is right.
    pub fn body(&mut self, position: u64, header: &BatchHeader) -> Result<Vec<u8>, Fault> {
        if header.bytes > MOST_BYTES as u64 {
            return Err(Fault::TooLarge);
        }
        let checked = self.file.copy(position + CHECKED_FROM, (header.bytes - CHECKED_FROM) as usize);
        let mut checked = checked.map_err(|e| Fault::Unreadable(e.kind()))?;
        if crc32c::crc32c(&checked) != header.crc {
            return Err(Fault::Damaged("its checksum is wrong"));
        }
        checked.drain(..checked.len().min(HEADER_BYTES - CHECKED_FROM as usize));
        Ok(checked)
    }

    /// Looks at one position. Returns the batch before it if nothing is wrong.
    fn step(&mut self) -> io::Result<Option<Item>> {
        let content = self.look()?;
        if let Content::OldMessage(bytes) = content {
            self.release();
            if self.old.messages == 0 {
                self.old.position = self.position;
            }
            self.old.messages += 1;
            self.old.bytes += bytes;
            self.position += bytes;
            return Ok(None);
        }
        self.end_old_messages();
        match content {
            Content::Batch(header) => return self.batch(header),
            Content::Zeros => self.zeros()?,
            Content::Cut { to, text } if !self.grows_to(to)? => {
                self.fault(FindingKind::HalfWritten, &text)?;
            }
            Content::Damage(text) => self.fault(FindingKind::DamagedBatch, text)?,
            // A batch that the broker is writing now.
            Content::Cut { .. } | Content::End | Content::OldMessage(_) => self.finish(),
        }
        Ok(None)
    }

    fn look(&mut self) -> io::Result<Content> {
        let position = self.position;
        let head = self.file.at(position, HEADER_BYTES)?;
        let (length, header) = (head.len(), head.first_chunk::<HEADER_BYTES>().copied());
        if length == 0 {
            return Ok(Content::End);
        }
        if head.iter().take(MAGIC_AT).all(|byte| *byte == 0) {
            return Ok(Content::Zeros);
        }
        if head.get(MAGIC_AT).is_some_and(|magic| *magic < 2) {
            return Ok(match old_format::message(&mut self.file, position)? {
                OldMessage::Whole(bytes) => Content::OldMessage(bytes),
                OldMessage::Cut(bytes) => {
                    let text = "A message from before Kafka 0.11 ends after the end of the file".to_owned();
                    Content::Cut { to: position + bytes, text }
                }
                OldMessage::Not => Content::Damage("A batch is damaged: its format is unknown"),
            });
        }
        let Some(header) = header else {
            let text = format!("The last {length} bytes of the file are too few for a batch");
            return Ok(Content::Cut { to: position + HEADER_BYTES as u64, text });
        };
        let Some(batch) = BatchHeader::parse(&header) else {
            return Ok(Content::Damage("A batch is damaged: its header is invalid"));
        };
        if position + batch.bytes > self.file.end {
            let there = thousands(self.file.end - position);
            let text = format!("Only {there} of {} bytes of a batch are in the file", thousands(batch.bytes));
            return Ok(Content::Cut { to: position + batch.bytes, text });
        }
        Ok(Content::Batch(batch))
    }

    /// Waits for the rest of a batch, at most two seconds: a large write becomes visible in pieces,
    /// and a busy disk can stop the broker between them.
    fn grows_to(&self, to: u64) -> io::Result<bool> {
        for _ in 0..MOST_WAITS {
            if self.file.source.length()? >= to {
                return Ok(true);
            }
            if !self.file.source.wait() {
                break;
            }
        }
        Ok(self.file.source.length()? >= to)
    }

    /// Whether the broker has written a good batch here since the place was read. With
    /// `log.preallocate` it writes over zeros, so the file's length does not tell.
    fn is_written_since(&mut self) -> io::Result<bool> {
        if self.second_looks == 0 {
            return Ok(false);
        }
        self.second_looks -= 1;
        for _ in 0..MOST_WAITS {
            let bytes = self.fresh_header()?.map_or(HEADER_BYTES as u64, |header| header.bytes);
            // The broker writes in order. If anything follows the batch, its write has ended.
            let end = self.position + bytes;
            let may_be_unfinished = end < self.file.end && self.file.is_zero_from(end)?;
            if let Some(header) = self.fresh_header()? {
                let crc = self.file.crc(self.position + CHECKED_FROM, header.bytes - CHECKED_FROM)?;
                if crc == Some(header.crc) {
                    return Ok(header.base_offset > self.last_offset_seen());
                }
            }
            if !may_be_unfinished || !self.file.source.wait() {
                break;
            }
        }
        Ok(false)
    }

    fn fresh_header(&mut self) -> io::Result<Option<BatchHeader>> {
        self.file.discard_buffer();
        Ok(self.file.at(self.position, HEADER_BYTES)?.first_chunk().and_then(BatchHeader::parse))
    }

    fn last_offset_seen(&self) -> i64 {
        self.held.map_or(self.last_offset, |held| held.header.last_offset())
    }

    fn batch(&mut self, header: BatchHeader) -> io::Result<Option<Item>> {
        let position = self.position;
        let is_checked = self.check_crc || header.is_unusual();
        if is_checked && !self.has_right_crc(position, &header)? {
            self.fault(FindingKind::DamagedBatch, "A batch is damaged: its checksum is wrong")?;
            return Ok(None);
        }
        if header.base_offset > self.last_offset_seen() {
            return Ok(self.hold(WaitingBatch { position, header, is_checked }));
        }
        // Offsets must rise, so one of the two is wrong. It is probably the held one if that
        // skipped offsets, and this one fits into the gap.
        let text = "A batch is damaged: its offset does not fit";
        if let Some(held) = self.held {
            let leaves_gap = held.header.base_offset > self.last_offset + 1;
            let fits = header.base_offset > self.last_offset;
            if leaves_gap && fits && !self.held_is_wrong()? && self.has_right_crc(position, &header)? {
                self.held = None;
                self.skip(held.position, position, FindingKind::DamagedBatch, text);
                self.hold(WaitingBatch { position, header, is_checked: true });
                return Ok(None);
            }
        }
        self.fault(FindingKind::DamagedBatch, text)?;
        Ok(None)
    }

    /// Holds a batch back, and returns the one before it.
    fn hold(&mut self, held: WaitingBatch) -> Option<Item> {
        let released = self.held.replace(held).map(|before| self.give(&before));
        self.position = held.position + held.header.bytes;
        released
    }

    fn release(&mut self) {
        if let Some(held) = self.held.take() {
            let item = self.give(&held);
            self.ready.push_back(item);
        }
    }

    fn give(&mut self, &WaitingBatch { position, header, .. }: &WaitingBatch) -> Item {
        let gap = self.gaps.expected.map_or(0, |expected| (header.base_offset - expected).max(0));
        let missing = gap.unsigned_abs() + header.missing();
        if missing > 0 {
            self.gaps.first_at.get_or_insert(position);
            self.gaps.missing += missing;
        }
        self.last_offset = header.last_offset();
        self.gaps.expected = Some(self.last_offset + 1);
        Item::Batch { position, header }
    }

    fn has_right_crc(&mut self, position: u64, header: &BatchHeader) -> io::Result<bool> {
        let is_right =
            self.file.crc(position + CHECKED_FROM, header.bytes - CHECKED_FROM)? == Some(header.crc);
        if !is_right {
            self.budget = self.budget.saturating_sub(header.bytes);
        }
        Ok(is_right)
    }

    fn held_is_wrong(&mut self) -> io::Result<bool> {
        let Some(held) = self.held.filter(|held| !held.is_checked) else { return Ok(false) };
        let is_right = self.has_right_crc(held.position, &held.header)?;
        self.held = Some(WaitingBatch { is_checked: is_right, ..held });
        Ok(!is_right)
    }

    /// There is no batch here. Reports what is damaged, and goes on at the next good batch. If
    /// there is none, the finding is of this `kind`.
    fn fault(&mut self, kind: FindingKind, text: &str) -> io::Result<()> {
        if self.is_written_since()? {
            self.finish();
            return Ok(());
        }
        let (mut from, mut kind, mut text) = (self.position, kind, text);
        if self.held_is_wrong()?
            && let Some(held) = self.held.take()
        {
            (from, kind) = (held.position, FindingKind::DamagedBatch);
            text = "A batch is damaged: its checksum is wrong, and no batch follows it";
        }
        self.release();
        if let Some(next) = self.search(from + 1)? {
            self.skip(from, next.position, FindingKind::DamagedBatch, text);
            self.hold(next);
            return Ok(());
        }
        let why = if self.budget > 0 {
            "no good batch follows"
        } else {
            "the search for the next good batch took too long"
        };
        self.skip(from, self.file.end, kind, &format!("{text}, and {why}"));
        self.finish();
        Ok(())
    }

    /// The next batch with a right checksum, and with offsets after those that were returned.
    fn search(&mut self, mut from: u64) -> io::Result<Option<WaitingBatch>> {
        while self.budget > 0 {
            let bytes = self.file.at(from, HEADER_BYTES)?;
            if bytes.len() < HEADER_BYTES {
                return Ok(None);
            }
            let headers = bytes.windows(HEADER_BYTES).enumerate();
            let mut possible = headers.filter(|(_, header)| header[MAGIC_AT] == 2);
            let found =
                possible.find_map(|(at, header)| Some((at, BatchHeader::parse(header.first_chunk()?)?)));
            let Some((at, header)) = found else {
                from += (bytes.len() - HEADER_BYTES + 1) as u64;
                continue;
            };
            let position = from + at as u64;
            from = position + 1;
            let is_possible =
                header.base_offset > self.last_offset && position + header.bytes <= self.file.end;
            if is_possible && self.has_right_crc(position, &header)? {
                return Ok(Some(WaitingBatch { position, header, is_checked: true }));
            }
        }
        Ok(None)
    }

    /// Reports bytes that are not read, and adds their number to the `text`.
    fn skip(&mut self, from: u64, to: u64, kind: FindingKind, text: &str) {
        let skipped_bytes = to.saturating_sub(from);
        let text = format!("{text} ({} bytes skipped).", thousands(skipped_bytes));
        self.report(from, kind, skipped_bytes, text);
        self.gaps.expected = None;
    }

    fn report(&mut self, offset: u64, kind: FindingKind, skipped_bytes: u64, text: String) {
        let path = self.path.clone();
        self.ready.push_back(Item::Finding(Finding {
            path,
            offset: Some(offset),
            kind,
            skipped_bytes,
            text,
        }));
    }

    fn end_old_messages(&mut self) {
        let OldMessages { position, bytes, messages } = std::mem::take(&mut self.old);
        if messages > 0 {
            let messages = count(messages, "message");
            self.skip(
                position,
                position + bytes,
                FindingKind::OldFormat,
                &format!("{messages} from before Kafka 0.11, without producer IDs"),
            );
        }
    }

    fn zeros(&mut self) -> io::Result<()> {
        if !self.file.is_zero_from(self.position)? {
            return self.fault(FindingKind::DamagedBatch, "Zeros where a batch should be");
        }
        self.release();
        // A file that has grown since ends in a batch whose offset begins with zeros.
        if self.file.source.length()? <= self.file.end {
            let text = "Zeros up to the end of the file: the broker has reserved this space.".to_owned();
            self.report(self.position, FindingKind::Preallocated, 0, text);
        }
        self.finish();
        Ok(())
    }

    fn finish(&mut self) {
        self.release();
        if let Some(first_at) = self.gaps.first_at {
            let missing = count(self.gaps.missing, "offset");
            self.report(
                first_at,
                FindingKind::Compacted,
                0,
                format!("{missing} missing from here on: the log was compacted."),
            );
        }
        self.position = self.file.end;
        self.is_done = true;
    }
}

impl<S: Source> Iterator for Segment<S> {
    type Item = Item;

    fn next(&mut self) -> Option<Item> {
        while self.ready.is_empty() && !self.is_done {
            match self.step() {
                Ok(Some(batch)) => return Some(batch),
                Ok(None) => {}
                Err(e) => {
                    self.end_old_messages();
                    self.release();
                    self.skip(
                        self.position,
                        self.file.end,
                        FindingKind::Unreadable,
                        &format!("The file can't be read from here on: {e}"),
                    );
                    self.finish();
                }
            }
        }
        self.ready.pop_front()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn items(file: &str, check_crc: bool) -> Vec<Item> {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(file);
        Segment::open(&path, check_crc).unwrap().unwrap().collect()
    }

    /// Position, offsets, records, producer ID, base sequence, control, time and length.
    type Row = (u64, i64, i64, i32, i64, i32, bool, i64, u64);

    fn row(item: &Item) -> Row {
        let Item::Batch { position, header: h } = item else { panic!("{item:?}") };
        let (id, times) = ((h.producer_id, h.base_sequence), (h.max_timestamp_ms, h.bytes));
        (*position, h.base_offset, h.last_offset(), h.records, id.0, id.1, h.is_control(), times.0, times.1)
    }

    #[test]
    fn every_batch_is_what_kafkas_own_tool_says() {
        for check_crc in [false, true] {
            let items = items("kafka-4.4.0/orders-0/00000000000000000000.log", check_crc);
            let rows: Vec<Row> = items.iter().map(row).collect();
            assert_eq!(
                rows,
                [
                    (0, 0, 2, 3, 0, 0, false, 1_796_050_800_002, 103),
                    (103, 3, 3, 1, 0, 3, false, 1_796_050_801_000, 76),
                    (179, 4, 4, 1, 1, 0, false, 1_796_050_860_000, 91),
                    (270, 5, 5, 1, 1, 1, false, 1_796_050_860_001, 91),
                    (361, 6, 6, 1, 1, -1, true, 1_796_063_920_477, 78),
                    (439, 7, 7, 1, 1, 0, false, 1_796_050_920_000, 89),
                    (528, 8, 8, 1, 1, -1, true, 1_796_063_920_498, 78),
                    (606, 9, 12, 4, -1, -1, false, 1_796_050_980_003, 147),
                    (753, 13, 13, 1, 2, 0, false, 1_796_051_040_000, 94),
                    (847, 14, 15, 2, 0, 4, false, 1_796_054_400_001, 99),
                ]
            );
        }
    }

    #[test]
    fn compaction_is_reported_once_at_the_first_gap() {
        let items = items("kafka-4.4.0/accounts-0/00000000000000000000.log", true);
        let [batches @ .., Item::Finding(note)] = &items[..] else { panic!("{items:?}") };
        let rows: Vec<_> = batches.iter().map(row).map(|row| (row.1, row.2, row.3, row.4)).collect();
        assert_eq!(rows, [(2, 2, 0, 3), (7, 8, 0, 4), (15, 17, 0, 5), (26, 29, 4, 6)]);
        assert_eq!((note.kind, note.offset, note.skipped_bytes), (FindingKind::Compacted, Some(0), 0));
        // Of 30 offsets, four have a record.
        assert_eq!(note.text, "26 offsets missing from here on: the log was compacted.");
    }

    #[test]
    fn zeros_at_the_end_are_reserved_space() {
        let items = items("kafka-4.4.0/clicks-0/00000000000000000000.log", true);
        let [first, second, Item::Finding(note)] = &items[..] else { panic!("{items:?}") };
        assert_eq!((row(first).0, row(second).0), (0, 89));
        assert_eq!((note.kind, note.offset, note.skipped_bytes), (FindingKind::Preallocated, Some(164), 0));
    }

    #[test]
    fn old_messages_are_counted_and_skipped() {
        let items = items("kafka-old/00000000000000000000.log", true);
        let [Item::Finding(six), batch, Item::Finding(one)] = &items[..] else { panic!("{items:?}") };
        assert_eq!((six.kind, six.offset, six.skipped_bytes), (FindingKind::OldFormat, Some(0), 297));
        assert_eq!(six.text, "6 messages from before Kafka 0.11, without producer IDs (297 bytes skipped).");
        assert_eq!((row(batch).0, row(batch).1), (297, 8));
        assert_eq!((one.kind, one.offset, one.skipped_bytes), (FindingKind::OldFormat, Some(385), 39));
    }

    #[test]
    fn a_deleted_segment_is_not_an_error() {
        assert!(Segment::open(Path::new("gone.log"), false).unwrap().is_none());
    }
}
