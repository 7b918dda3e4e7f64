//! A producer snapshot (`*.snapshot`): which producer IDs a partition knew as of an offset.
//!
//! Big-endian: version (2 bytes), CRC32C of what follows it (4), count (4), and 46 bytes for each
//! ID.

use super::batch::field;
use super::{Finding, FindingKind};
use std::path::Path;
use std::{fs, io};

const HEAD_BYTES: usize = 10;
const CHECKED_FROM: usize = 6;
const ENTRY_BYTES: usize = 46;
const VERSION: i16 = 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProducerEntry {
    pub producer_id: i64,
    /// Time of its last batch, milliseconds since 1970.
    pub timestamp_ms: i64,
    pub is_in_transaction: bool,
}

/// The entries of a snapshot, or what is wrong with it and where.
pub fn parse(bytes: &[u8]) -> Result<Vec<ProducerEntry>, (FindingKind, u64, String)> {
    let damaged = |at, text| Err((FindingKind::DamagedSnapshot, at, text));
    let Some((head, entries)) = bytes.split_at_checked(HEAD_BYTES) else {
        return damaged(0, format!("The snapshot has only {} bytes.", bytes.len()));
    };
    let version = i16::from_be_bytes(field(head, 0));
    if version != VERSION {
        let text = format!("The snapshot is of version {version}. Only version {VERSION} can be read.");
        return Err((FindingKind::UnknownSnapshotVersion, 0, text));
    }
    let count = i32::from_be_bytes(field(head, 6));
    if i64::from(count) * ENTRY_BYTES as i64 != entries.len() as i64 {
        let text =
            format!("The snapshot should have {count} entries, but has {} bytes for them.", entries.len());
        return damaged(CHECKED_FROM as u64, text);
    }
    if crc32c::crc32c(&bytes[CHECKED_FROM..]) != u32::from_be_bytes(field(head, 2)) {
        return damaged(2, "The checksum of the snapshot is wrong.".to_owned());
    }
    let entry = |entry: &[u8]| ProducerEntry {
        producer_id: i64::from_be_bytes(field(entry, 0)),
        timestamp_ms: i64::from_be_bytes(field(entry, 26)),
        is_in_transaction: i64::from_be_bytes(field(entry, 38)) >= 0,
    };
    Ok(entries.chunks_exact(ENTRY_BYTES).map(entry).collect())
}

/// Reads a snapshot; `None` if the broker has deleted it meanwhile.
pub fn read(path: &Path) -> Result<Option<Vec<ProducerEntry>>, Finding> {
    let finding = |kind, offset, skipped_bytes, text| Finding {
        path: path.to_owned(),
        offset,
        kind,
        skipped_bytes,
        text,
    };
    let bytes = match fs::read(path) {
        Ok(bytes) => bytes,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(e) => {
            return Err(finding(
                FindingKind::Unreadable,
                None,
                0,
                format!("The snapshot can't be read: {e}."),
            ))
        }
    };
    parse(&bytes).map(Some).map_err(|(kind, at, text)| finding(kind, Some(at), bytes.len() as u64, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    const REAL: &[u8] =
        include_bytes!("../../tests/fixtures/kafka-4.4.0/orders-0/00000000000000000016.snapshot");

    #[test]
    fn every_entry_is_what_kafkas_own_tool_says() {
        let entries = [(0, 1_796_054_400_001), (1, 1_796_063_920_498), (2, 1_796_051_040_000)];
        let entries = entries.map(|(producer_id, timestamp_ms)| ProducerEntry {
            producer_id,
            timestamp_ms,
            is_in_transaction: false,
        });
        assert_eq!(parse(REAL).unwrap(), entries);
    }

    #[test]
    fn each_cut_and_each_flipped_bit_is_found() {
        for length in 0..REAL.len() {
            assert_eq!(parse(&REAL[..length]).unwrap_err().0, FindingKind::DamagedSnapshot, "{length}");
        }
        for bit in 0..REAL.len() * 8 {
            let mut bytes = REAL.to_vec();
            bytes[bit / 8] ^= 1 << (bit % 8);
            let kind =
                if bit < 16 { FindingKind::UnknownSnapshotVersion } else { FindingKind::DamagedSnapshot };
            assert_eq!(parse(&bytes).unwrap_err().0, kind, "{bit}");
        }
    }
}
