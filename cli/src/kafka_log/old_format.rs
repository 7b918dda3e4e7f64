//! Messages from before Kafka 0.11 (magic 0 and 1): offset (8 bytes), size (4), CRC-32 (4), magic,
//! attributes, a timestamp in magic 1 (8), then key and value, each after its length (4).

use super::batch::{LENGTH_FROM, MAGIC_AT, field};
use super::source::{Buffered, Source};
use std::io;

/// The size of a message of magic 0 without key and value.
const LEAST_BYTES: u64 = 26;
const MOST_ATTRIBUTES: [u8; 2] = [0b011, 0b1011];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum OldMessage {
    /// A whole message, and its length.
    Whole(u64),
    /// The file ends within the message. This is its length.
    Cut(u64),
    /// The lengths of key and value don't fit, so this is no old message.
    Not,
}

pub(super) fn message<S: Source>(file: &mut Buffered<S>, position: u64) -> io::Result<OldMessage> {
    let end = file.end;
    let head = file.at(position, LEAST_BYTES as usize + 8)?;
    let (Some(magic @ (0 | 1)), Some(attributes)) = (head.get(MAGIC_AT), head.get(MAGIC_AT + 1)) else {
        return Ok(OldMessage::Not);
    };
    // -1 stands for no key and no value.
    let length = |bytes| u64::try_from(i32::from_be_bytes(bytes)).unwrap_or(0);
    let least = LEAST_BYTES + 8 * u64::from(*magic);
    let bytes = LENGTH_FROM + length(field(head, 8));
    if bytes < least || *attributes > MOST_ATTRIBUTES[usize::from(*magic)] || attributes & 0b111 > 3 {
        return Ok(OldMessage::Not);
    }
    if position + bytes > end {
        return Ok(OldMessage::Cut(bytes));
    }
    let key = length(field(head, least as usize - 8));
    if least + key > bytes {
        return Ok(OldMessage::Not);
    }
    let value = length(field(file.at(position + least - 4 + key, 4)?, 0));
    Ok(if least + key + value == bytes { OldMessage::Whole(bytes) } else { OldMessage::Not })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Written by the library of Kafka 3.9.1: two messages of magic 0, one of them without a value;
    /// two of magic 1; one of magic 1 with three gzipped ones in it; a batch; one more of magic 1.
    const REAL: &[u8] = include_bytes!("../../tests/fixtures/kafka-old/00000000000000000000.log");
    const BATCH_AT: u64 = 297;

    fn at(bytes: &[u8], position: u64) -> OldMessage {
        message(&mut Buffered::new(bytes).unwrap(), position).unwrap()
    }

    #[test]
    fn messages_are_as_long_as_kafkas_own_tool_says() {
        let lengths = [(0, 31), (31, 31), (62, 28), (90, 41), (131, 40), (171, 126), (BATCH_AT + 88, 39)];
        for (position, bytes) in lengths {
            assert_eq!(at(REAL, position), OldMessage::Whole(bytes), "{position}");
        }
        assert_eq!([at(&REAL[..30], 0), at(&REAL[..10], 0)], [OldMessage::Cut(31), OldMessage::Not]);
    }

    #[test]
    fn a_batch_with_a_wrong_magic_is_not_taken_for_an_old_message() {
        for magic in [0, 1, 2, 3] {
            let mut bytes = REAL.to_vec();
            bytes[BATCH_AT as usize + MAGIC_AT] = magic;
            assert_eq!(at(&bytes, BATCH_AT), OldMessage::Not, "{magic}");
        }
    }
}
