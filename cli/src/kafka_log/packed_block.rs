//! A block of [packed producers](super::packed): a count, so many IDs, and a row for each.
//!
//! Numbers are LEB128, and signed ones are in zigzag form. Each ID, offset and time is the
//! difference from the one before it in the block. All sums wrap around.

use super::producer_snapshot::ProducerEntry;

const MOST_ENTRIES: usize = 128;
const MOST_BATCHES: u8 = 5;

// The first byte of a row has the number of batches, and says which numbers follow.
const BATCHES: u8 = 0x07;
const HAS_EPOCH: u8 = 0x08;
const HAS_COORDINATOR_EPOCH: u8 = 0x10;
const HAS_OWN_TIME: u8 = 0x20;
const HAS_SEQUENCES: u8 = 0x40;
const HAS_OFFSET_DELTAS: u8 = 0x80;

/// `None` if the bytes are no block. Some entries may have been given out by then.
pub(super) fn decode(block: &[u8], each: &mut impl FnMut(ProducerEntry)) -> Option<()> {
    let mut reader = Reader { rest: block, offset: 0, time_ms: 0 };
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
    for id in ids {
        each(reader.row(*id)?);
    }
    reader.rest.is_empty().then_some(())
}

struct Reader<'a> {
    rest: &'a [u8],
    /// The last offset and the time of the latest batch, in any row.
    offset: i64,
    time_ms: i64,
}

impl Reader<'_> {
    fn row(&mut self, producer_id: i64) -> Option<ProducerEntry> {
        let head = self.byte()?;
        let batches = head & BATCHES;
        if batches > MOST_BATCHES {
            return None;
        }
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
        Some(ProducerEntry {
            producer_id,
            last_offset: if batches == 0 { -1 } else { self.offset },
            timestamp_ms: self.time_ms.wrapping_add(self.optional(head, HAS_OWN_TIME)?),
            is_in_transaction: false,
        })
    }

    /// 0 if the row does not have this number.
    fn optional(&mut self, head: u8, flag: u8) -> Option<i64> {
        if head & flag == 0 {
            return Some(0);
        }
        self.signed()
    }

    fn signed(&mut self) -> Option<i64> {
        let zigzag = self.unsigned()?;
        Some((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed())
    }

    fn unsigned(&mut self) -> Option<u64> {
        let mut value = 0;
        for shift in (0..u64::BITS).step_by(7) {
            let byte = self.byte()?;
            value |= u64::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                return Some(value);
            }
        }
        None
    }

    fn byte(&mut self) -> Option<u8> {
        self.rest.split_off_first().copied()
    }
}
