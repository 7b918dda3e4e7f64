//! A block of packed producers: a count, so many IDs, and a row for each.
//!
//! Numbers are LEB128, and signed ones are in zigzag form. Each ID, offset and time is the
//! difference from the one before it in the block. All sums wrap around.

use crate::kafka_log::producer_snapshot::ProducerEntry;
use crate::kafka_log::varint;

const MOST_ENTRIES: usize = 128;
const MOST_BATCHES_IN_VERSION_1: u8 = 5;

// The first byte of a row has the number of batches, and says which numbers follow.
const BATCHES: u8 = 0x07;
/// In place of the number of batches: that number follows.
const MANY_BATCHES: u8 = 7;
const HAS_EPOCH: u8 = 0x08;
const HAS_COORDINATOR_EPOCH: u8 = 0x10;
const HAS_OWN_TIME: u8 = 0x20;
const HAS_SEQUENCES: u8 = 0x40;
const HAS_OFFSET_DELTAS: u8 = 0x80;

/// The version of the file that holds a block.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Version {
    One,
    Two,
}

#[derive(Clone, Copy)]
pub(super) struct Row {
    pub entry: ProducerEntry,
    pub has_batch: bool,
}

/// `None` if the bytes are no block.
pub(super) fn decode(block: impl Iterator<Item = u8>, version: Version) -> Option<Vec<Row>> {
    let mut reader = Reader { rest: block, version, offset: 0, time_ms: 0 };
    let count = reader.unsigned().filter(|count| (1..=MOST_ENTRIES as u64).contains(count))?;
    let ids = &mut [0; MOST_ENTRIES][..count as usize];
    let mut last = 0i64;
    for id in ids.iter_mut() {
        last = last.wrapping_add_unsigned(reader.unsigned()?);
        *id = last;
    }
    if !ids.is_sorted_by(|a, b| a < b) {
        return None;
    }
    let mut rows = Vec::with_capacity(ids.len());
    for id in ids {
        rows.push(reader.row(*id)?);
    }
    reader.byte().is_none().then_some(rows)
}

struct Reader<I> {
    rest: I,
    version: Version,
    /// The last offset and the time of the latest batch, in any row.
    offset: i64,
    time_ms: i64,
}

impl<I: Iterator<Item = u8>> Reader<I> {
    fn row(&mut self, producer_id: i64) -> Option<Row> {
        let head = self.byte()?;
        let batches = match head & BATCHES {
            batches if self.version == Version::One && batches > MOST_BATCHES_IN_VERSION_1 => return None,
            MANY_BATCHES => self.unsigned()?,
            batches => batches.into(),
        };
        // The tool needs no epochs or sequences. It checks their ranges, because the agent does.
        i16::try_from(self.optional(head, HAS_EPOCH)?).ok()?;
        i32::try_from(self.optional(head, HAS_COORDINATOR_EPOCH)?).ok()?;
        let mut sequence: i32 = -1;
        for _ in 0..batches {
            let offset_delta = i64::from(i32::try_from(self.optional(head, HAS_OFFSET_DELTAS)?).ok()?);
            let gap = self.optional(head, HAS_SEQUENCES)?;
            sequence = i32::try_from((i64::from(sequence) + 1 + offset_delta).wrapping_add(gap)).ok()?;
            self.offset = self.offset.wrapping_add(offset_delta).wrapping_add(self.signed()?);
            self.time_ms = self.time_ms.wrapping_add(self.signed()?);
        }
        let entry = ProducerEntry {
            producer_id,
            last_offset: if batches == 0 { -1 } else { self.offset },
            timestamp_ms: self.time_ms.wrapping_add(self.optional(head, HAS_OWN_TIME)?),
            is_in_transaction: false,
        };
        Some(Row { entry, has_batch: batches > 0 })
    }

    /// 0 if the row does not have this number.
    fn optional(&mut self, head: u8, flag: u8) -> Option<i64> {
        if head & flag == 0 {
            return Some(0);
        }
        self.signed()
    }

    fn signed(&mut self) -> Option<i64> {
        varint::signed(&mut self.rest)
    }

    fn unsigned(&mut self) -> Option<u64> {
        varint::unsigned(&mut self.rest)
    }

    fn byte(&mut self) -> Option<u8> {
        self.rest.next()
    }
}
