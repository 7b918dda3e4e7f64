//! A producer snapshot (`*.snapshot`): which producer IDs a partition knew as of an offset.
//!
//! Big-endian: version (2 bytes), CRC32C of what follows it (4), count (4), and 46 bytes for each
//! ID. The first entry may be the agent's [`Marker`].

use super::batch::field;
use super::source::{Buffered, Source};
use super::{Finding, FindingKind};
use std::path::Path;
use std::{fs, io};

const HEAD_BYTES: usize = 10;
const CHECKED_FROM: u64 = 6;
const ENTRY_BYTES: usize = 46;
const VERSION: i16 = 1;
const NO_PRODUCER_ID: i64 = -1;

/// The most entries that every Kafka loads from a snapshot (`MessageUtil.MAX_ARRAY_LENGTH`). The
/// [`LIMITED_VERSIONS`] take a longer one for corrupt, and delete it.
pub const MAX_ENTRIES: u64 = 1_000_000;
pub const LIMITED_VERSIONS: &str = "Kafka 4.2.2, 4.3.2, 4.4.0 and the candidates of 3.9.3";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProducerEntry {
    pub producer_id: i64,
    pub last_offset: i64,
    /// Time of its last batch, milliseconds since 1970.
    pub timestamp_ms: i64,
    pub is_in_transaction: bool,
}

/// An entry without a producer, which every Kafka drops as expired. With it, the agent says that
/// further entries are [packed](super::packed).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Marker {
    /// The ID of the agent's file. In version 1, that is its checksum.
    pub file_id: u32,
    /// Those that only the agent's file has.
    pub entries: u32,
    /// No packed entry is newer. `None` if the file was written in version 1.
    pub newest_ms: Option<i64>,
}

impl Marker {
    /// Whether all packed entries have expired. The agent then deletes the file, and keeps the
    /// snapshot.
    pub fn has_expired(self, at_ms: i64, expiration_ms: u64) -> bool {
        let age_ms = self.newest_ms.and_then(|newest_ms| u64::try_from(at_ms.checked_sub(newest_ms)?).ok());
        age_ms.is_some_and(|age_ms| age_ms >= expiration_ms)
    }
}

/// A snapshot that was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Snapshot {
    pub marker: Option<Marker>,
}

/// What is wrong with a file, and where.
pub(super) type Fault = (FindingKind, u64, String);

fn unreadable(error: &io::Error) -> Fault {
    (FindingKind::Unreadable, 0, format!("The snapshot can't be read: {error}."))
}

/// Whether the file has room for over [`MAX_ENTRIES`], including the agent's [`Marker`].
pub fn is_too_long(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|file| file.len() > HEAD_BYTES as u64 + MAX_ENTRIES * ENTRY_BYTES as u64)
}

/// The entries of a snapshot in memory.
pub fn parse(bytes: &[u8]) -> Result<Vec<ProducerEntry>, Fault> {
    let mut entries = Vec::new();
    walk(bytes, |entry| entries.push(entry))?;
    Ok(entries)
}

/// Checks the whole snapshot, and then reads it again for its entries. After a flood it may have
/// hundreds of megabytes.
fn walk(source: impl Source, mut each: impl FnMut(ProducerEntry)) -> Result<Snapshot, Fault> {
    let damaged = |at, text| Err((FindingKind::DamagedSnapshot, at, text));
    let mut file = Buffered::new(source).map_err(|e| unreadable(&e))?;
    let head: &[u8; HEAD_BYTES] = &field(file.at(0, HEAD_BYTES).map_err(|e| unreadable(&e))?, 0);
    let end = file.end;
    let Some(entries_bytes) = end.checked_sub(HEAD_BYTES as u64) else {
        return damaged(0, format!("The snapshot has only {end} bytes."));
    };
    let version = i16::from_be_bytes(field(head, 0));
    if version != VERSION {
        let text = format!("The snapshot is of version {version}. Only version {VERSION} can be read.");
        return Err((FindingKind::UnknownSnapshotVersion, 0, text));
    }
    let count = i32::from_be_bytes(field(head, 6));
    if i64::from(count) * ENTRY_BYTES as i64 != entries_bytes as i64 {
        let text =
            format!("The snapshot should have {count} entries, but has {entries_bytes} bytes for them.");
        return damaged(CHECKED_FROM, text);
    }
    let crc = file.crc(CHECKED_FROM, end - CHECKED_FROM).map_err(|e| unreadable(&e))?;
    if crc != Some(u32::from_be_bytes(field(head, 2))) {
        return damaged(2, "The checksum of the snapshot is wrong.".to_owned());
    }
    let mut marker = None;
    for position in (HEAD_BYTES as u64..end).step_by(ENTRY_BYTES) {
        let entry = file.at(position, ENTRY_BYTES).map_err(|e| unreadable(&e))?;
        if entry.len() < ENTRY_BYTES {
            return damaged(position, "The snapshot was cut while it was read.".to_owned());
        }
        let producer_id = i64::from_be_bytes(field(entry, 0));
        if producer_id == NO_PRODUCER_ID {
            if position == HEAD_BYTES as u64 {
                // They stand in place of the last sequence, the offset delta and the last offset.
                let [file_id, entries] = [10, 22].map(|at| u32::from_be_bytes(field(entry, at)));
                let newest_ms = Some(i64::from_be_bytes(field(entry, 14))).filter(|ms| *ms >= 0);
                marker = Some(Marker { file_id, entries, newest_ms });
            }
            continue;
        }
        each(ProducerEntry {
            producer_id,
            last_offset: i64::from_be_bytes(field(entry, 14)),
            timestamp_ms: i64::from_be_bytes(field(entry, 26)),
            is_in_transaction: i64::from_be_bytes(field(entry, 38)) >= 0,
        });
    }
    Ok(Snapshot { marker })
}

/// Calls `each` for the entries of a snapshot. Returns `None` if the broker has deleted it.
pub fn read(path: &Path, each: impl FnMut(ProducerEntry)) -> Result<Option<Snapshot>, Finding> {
    let read = match fs::File::open(path) {
        Ok(file) => walk(file, each).map(Some),
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(e) => Err(unreadable(&e)),
    };
    read.map_err(|(kind, at, text)| Finding {
        path: path.to_owned(),
        offset: (kind != FindingKind::Unreadable).then_some(at),
        kind,
        skipped_bytes: fs::metadata(path).map_or(0, |file| file.len()),
        text,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const REAL: &[u8] =
        include_bytes!("../../tests/fixtures/kafka-4.4.0/orders-0/00000000000000000016.snapshot");

    #[test]
    fn every_entry_is_what_kafkas_own_tool_says() {
        let entries = [(0, 15, 1_796_054_400_001), (1, -1, 1_796_063_920_498), (2, 13, 1_796_051_040_000)];
        let entries = entries.map(|(producer_id, last_offset, timestamp_ms)| ProducerEntry {
            producer_id,
            last_offset,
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
