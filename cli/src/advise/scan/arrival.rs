//! Estimates when a batch without a usable timestamp was written, from its position between the
//! nearest known times. These are other batches, or else the times of the files.

use std::fs;
use std::io;
use std::path::Path;
use std::time::SystemTime;

use jiff::Timestamp;

use crate::advise::times::{HOUR_MS, OddTime, interpret};
use crate::kafka_log::{File, Item, Segment};

/// If two times are further apart, one is probably that of a copy.
const LONGEST_SPAN_MS: i64 = 30 * 24 * HOUR_MS;

/// A position in the segment, and its time.
type Anchor = (u64, i64);

pub struct Arrivals<'a> {
    file: &'a File,
    previous_file: Option<&'a File>,
    now_ms: i64,
    /// The last batch with a time.
    before: Option<Anchor>,
    modified_ms: Option<i64>,
    /// The anchors around the current batches without a time.
    span: Option<(Anchor, Anchor)>,
    /// A second walk that looks for the next batch with a time. Few files need it.
    ahead: Option<Segment>,
}

impl<'a> Arrivals<'a> {
    pub fn new(file: &'a File, previous_file: Option<&'a File>, now_ms: i64) -> Self {
        let modified_ms = file_ms(&file.path, fs::Metadata::modified, now_ms);
        Self { file, previous_file, now_ms, before: None, modified_ms, span: None, ahead: None }
    }

    /// Like [`interpret`]. But an uptime of about three weeks looks like seconds since 1970, so a
    /// time in seconds must be near that of the batch before it, or of the file.
    pub fn interpret(&self, timestamp: i64) -> (Option<i64>, Option<OddTime>) {
        let interpreted = interpret(timestamp, self.now_ms);
        let (Some(time_ms), Some(OddTime::Seconds)) = interpreted else { return interpreted };
        let mut known_ms = self.before.map(|anchor| anchor.1).into_iter().chain(self.modified_ms);
        if known_ms.any(|known_ms| (known_ms - time_ms).abs() <= LONGEST_SPAN_MS) {
            return interpreted;
        }
        (None, Some(OddTime::Uptime))
    }

    /// Positions must rise from call to call, here and in `estimate`.
    pub fn known(&mut self, position: u64, time_ms: i64) {
        (self.before, self.span) = (Some((position, time_ms)), None);
    }

    pub fn estimate(&mut self, position: u64) -> i64 {
        let (from, to) = self.span.unwrap_or_else(|| self.span_around(position));
        self.span = Some((from, to));
        let share = (position - from.0) as f64 / (to.0 - from.0) as f64;
        from.1 + (share.min(1.0) * (to.1 - from.1) as f64) as i64
    }

    fn span_around(&mut self, position: u64) -> (Anchor, Anchor) {
        let to = self.next_anchor(position);
        let from = self.before.unwrap_or_else(|| {
            let rolled =
                self.previous_file.and_then(|file| file_ms(&file.path, fs::Metadata::modified, self.now_ms));
            (
                0,
                rolled
                    .or_else(|| file_ms(&self.file.path, fs::Metadata::created, self.now_ms))
                    .unwrap_or(to.1),
            )
        });
        if (0..=LONGEST_SPAN_MS).contains(&(to.1 - from.1)) {
            return (from, to);
        }
        let (_, time_ms) = self.before.unwrap_or(to);
        ((from.0, time_ms), (to.0, time_ms))
    }

    fn next_anchor(&mut self, after: u64) -> Anchor {
        if self.ahead.is_none() {
            self.ahead = Segment::open(&self.file.path, false).ok().flatten();
        }
        let mut last = after + 1;
        while let Some(item) = self.ahead.as_mut().and_then(Iterator::next) {
            let Item::Batch { position, header } = item else { continue };
            match self.interpret(header.max_timestamp_ms) {
                (Some(time_ms), _) if position > after => return (position, time_ms),
                _ => last = last.max(position),
            }
        }
        (last, self.modified_ms.unwrap_or(self.now_ms))
    }
}

fn file_ms(path: &Path, which: fn(&fs::Metadata) -> io::Result<SystemTime>, now_ms: i64) -> Option<i64> {
    let time = Timestamp::try_from(which(&fs::metadata(path).ok()?).ok()?).ok()?;
    interpret(time.as_millisecond(), now_ms).0
}
