//! One file of packed producers, in version 1 or 2. Numbers of fixed size are big-endian.
//!
//! Both begin with `TGPK`, the version (2 bytes) and the snapshot's offset (8). The body has
//! [blocks](super::block), each after its length (4).
//!
//! In version 1 the body follows at once, and then the CRC32C of all that (4), which is also the
//! file's ID. Version 2 goes on with the ID (4), the offset and the ID of its base (8, 4), the
//! number of entries (8), their oldest time (8), the body's length and CRC32C (8, 4), and the
//! CRC32C of the header so far (4). Its producer IDs rise through the whole body.

use std::io;
use std::ops::Range;

use super::block::{self, Row, Version};
use crate::kafka_log::FindingKind;
use crate::kafka_log::batch::field;
use crate::kafka_log::producer_snapshot::Fault;
use crate::kafka_log::source::{Buffered, Source};

const MAGIC: &[u8] = b"TGPK";
const VERSION_AT: usize = 4;
const OFFSET_AT: usize = 6;
const LENGTH_BYTES: usize = 4;
const CRC_BYTES: usize = 4;

const HEADER_BYTES_1: usize = 14;
const MOST_BLOCK_BYTES_1: u64 = 65_536;

const ID_AT: usize = 14;
const BASE_OFFSET_AT: usize = 18;
const BASE_ID_AT: usize = 26;
const ENTRIES_AT: usize = 30;
const BODY_BYTES_AT: usize = 46;
const BODY_CRC_AT: usize = 54;
const HEADER_CRC_AT: usize = 58;
const HEADER_BYTES_2: usize = 62;
const NO_BASE: i64 = -1;

/// How a snapshot names its file, and a file its base.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Identity {
    pub offset: u64,
    pub id: u32,
}

pub(super) struct Header {
    pub version: Version,
    pub identity: Identity,
    /// The newer file that has the entries which this one leaves out.
    pub base: Option<Identity>,
    body: Range<u64>,
    /// The next two fields are `None` in version 1.
    body_crc: Option<u32>,
    entries: Option<u64>,
}

pub(super) fn unreadable(error: &io::Error) -> Fault {
    (FindingKind::Unreadable, 0, format!("The agent's file can't be read: {error}."))
}

fn damaged(at: u64, why: &str) -> Fault {
    (FindingKind::DamagedPackedFile, at, format!("The agent's file is damaged: {why}."))
}

fn too_short(length: u64) -> Fault {
    damaged(0, &format!("it has only {length} bytes"))
}

pub(super) fn version(file: &mut Buffered<impl Source>) -> Result<Version, Fault> {
    let start = file.at(0, OFFSET_AT).map_err(|e| unreadable(&e))?;
    if start.len() < OFFSET_AT {
        return Err(too_short(start.len() as u64));
    }
    if !start.starts_with(MAGIC) {
        return Err(damaged(0, "it does not begin with TGPK"));
    }
    match u16::from_be_bytes(field(start, VERSION_AT)) {
        1 => Ok(Version::One),
        2 => Ok(Version::Two),
        other => {
            let text = format!(
                "The agent's file is of version {other}. This tool reads versions 1 and 2: use the one that came \
                 with the agent."
            );
            Err((FindingKind::UnknownPackedFileVersion, VERSION_AT as u64, text))
        }
    }
}

impl Header {
    fn of_version_1(file: &mut Buffered<impl Source>) -> Result<Self, Fault> {
        if file.end < (HEADER_BYTES_1 + CRC_BYTES) as u64 {
            return Err(too_short(file.end));
        }
        let end = file.end - CRC_BYTES as u64;
        let offset = field(file.at(0, HEADER_BYTES_1).map_err(|e| unreadable(&e))?, OFFSET_AT);
        let crc = file.crc(0, end).map_err(|e| unreadable(&e))?;
        let id = u32::from_be_bytes(field(file.at(end, CRC_BYTES).map_err(|e| unreadable(&e))?, 0));
        if crc != Some(id) {
            return Err(damaged(end, "its checksum is wrong"));
        }
        Ok(Self {
            version: Version::One,
            identity: Identity { offset: u64::from_be_bytes(offset), id },
            base: None,
            body: HEADER_BYTES_1 as u64..end,
            body_crc: None,
            entries: None,
        })
    }

    fn of_version_2(file: &mut Buffered<impl Source>) -> Result<Self, Fault> {
        let length = file.end;
        let start = file.at(0, HEADER_BYTES_2).map_err(|e| unreadable(&e))?;
        let header = start.get(..HEADER_BYTES_2).ok_or_else(|| too_short(length))?;
        let int = |at| u32::from_be_bytes(field(header, at));
        let long = |at| u64::from_be_bytes(field(header, at));
        if crc32c::crc32c(&header[..HEADER_CRC_AT]) != int(HEADER_CRC_AT) {
            return Err(damaged(HEADER_CRC_AT as u64, "the checksum of its header is wrong"));
        }
        if long(BODY_BYTES_AT) != length - HEADER_BYTES_2 as u64 {
            return Err(damaged(BODY_BYTES_AT as u64, "it is not as long as its header says"));
        }
        let base = match long(BASE_OFFSET_AT).cast_signed() {
            NO_BASE => None,
            // So a chain cannot run in a circle.
            offset if offset <= long(OFFSET_AT).cast_signed() => {
                return Err(damaged(BASE_OFFSET_AT as u64, "its base is not a newer file"));
            }
            offset => Some(Identity { offset: offset.cast_unsigned(), id: int(BASE_ID_AT) }),
        };
        Ok(Self {
            version: Version::Two,
            identity: Identity { offset: long(OFFSET_AT), id: int(ID_AT) },
            base,
            body: HEADER_BYTES_2 as u64..length,
            body_crc: Some(int(BODY_CRC_AT)),
            entries: Some(long(ENTRIES_AT)),
        })
    }
}

/// An open file. It holds the rows of one block at a time.
pub(super) struct PackedFile<S> {
    pub header: Header,
    bytes: Buffered<S>,
    next_block_at: u64,
    /// The rest of the current block, the next row last.
    rows: Vec<Row>,
}

impl<S: Source> PackedFile<S> {
    /// Fails if the file is not the `wanted` one.
    pub fn open(source: S, wanted: Identity) -> Result<Self, Fault> {
        let mut bytes = Buffered::new(source).map_err(|e| unreadable(&e))?;
        let header = match version(&mut bytes)? {
            Version::One => Header::of_version_1(&mut bytes)?,
            Version::Two => Header::of_version_2(&mut bytes)?,
        };
        if header.identity != wanted {
            let id_at = if header.version == Version::One { header.body.end } else { ID_AT as u64 };
            let at = if header.identity.offset == wanted.offset { id_at } else { OFFSET_AT as u64 };
            let text = "The agent's file is stale: it was written for another snapshot.".to_owned();
            return Err((FindingKind::StalePackedFile, at, text));
        }
        Ok(Self { next_block_at: header.body.start, header, bytes, rows: Vec::new() })
    }

    /// Reads the whole body, and then goes back to its beginning.
    pub fn check(&mut self) -> Result<(), Fault> {
        let Range { start, end } = self.header.body;
        if let Some(stored) = self.header.body_crc
            && self.bytes.crc(start, end - start).map_err(|e| unreadable(&e))? != Some(stored)
        {
            return Err(damaged(BODY_CRC_AT as u64, "its checksum is wrong"));
        }
        let (mut entries, mut last_id) = (0, None);
        loop {
            let block_at = self.next_block_at;
            let Some(row) = self.next_row()? else { break };
            if self.header.version == Version::Two && Some(row.entry.producer_id) <= last_id {
                return Err(damaged(block_at, "its producer IDs do not rise"));
            }
            last_id = Some(row.entry.producer_id);
            entries += 1;
        }
        if self.header.entries.is_some_and(|stated| stated != entries) {
            return Err(damaged(ENTRIES_AT as u64, "it has not as many entries as its header says"));
        }
        self.next_block_at = start;
        Ok(())
    }

    pub fn next_row(&mut self) -> Result<Option<Row>, Fault> {
        if self.rows.is_empty() && self.next_block_at < self.header.body.end {
            self.read_block()?;
        }
        Ok(self.rows.pop())
    }

    fn read_block(&mut self) -> Result<(), Fault> {
        let at = self.next_block_at;
        let length = field(self.bytes.at(at, LENGTH_BYTES).map_err(|e| unreadable(&e))?, 0);
        let length = u64::from(u32::from_be_bytes(length));
        let start = at + LENGTH_BYTES as u64;
        let is_too_long = self.header.version == Version::One && length > MOST_BLOCK_BYTES_1;
        if length == 0 || is_too_long || start + length > self.header.body.end {
            return Err(damaged(at, "a block has a wrong length"));
        }
        // A block may have gigabytes, so it is never in memory as a whole.
        let mut error = None;
        let bytes = (start..start + length).map_while(|position| match self.bytes.at(position, 1) {
            Ok(bytes) => bytes.first().copied(),
            Err(e) => {
                error = Some(e);
                None
            }
        });
        let rows = block::decode(bytes, self.header.version);
        if let Some(error) = error {
            return Err(unreadable(&error));
        }
        self.rows = rows.ok_or_else(|| damaged(at, "a block can't be decoded"))?;
        self.rows.reverse();
        self.next_block_at = start + length;
        Ok(())
    }
}
