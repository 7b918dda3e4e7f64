//! The agent's file of packed producers (`*.tollgate`): the entries that did not fit into the
//! snapshot beside it. A broker without the agent does not load them.
//!
//! Big-endian: `TGPK`, version (2 bytes), the snapshot's offset (8), blocks with their length (4)
//! before each, and the CRC32C of all that (4). The snapshot's [`Marker`] has the same checksum.

use std::path::Path;
use std::{fs, io};

use super::batch::field;
use super::packed_block;
use super::producer_snapshot::{Fault, Marker, ProducerEntry};
use super::source::{Buffered, Source};
use super::{File, Finding, FindingKind};
use crate::text::thousands;

pub(super) const EXTENSION: &str = "tollgate";
const MAGIC: &[u8] = b"TGPK";
const VERSION: u16 = 1;
const VERSION_AT: usize = 4;
const OFFSET_AT: usize = 6;
const HEAD_BYTES: usize = 14;
const LENGTH_BYTES: usize = 4;
const CRC_BYTES: usize = 4;
const MOST_BLOCK_BYTES: usize = 65_536;

fn unreadable(error: &io::Error) -> Fault {
    (FindingKind::Unreadable, 0, format!("The agent's file can't be read: {error}."))
}

fn damaged(at: u64, why: &str) -> Fault {
    (FindingKind::DamagedPackedFile, at, format!("The agent's file is damaged: {why}."))
}

/// The entries of a file in memory, for the snapshot with this offset and this checksum in its
/// marker.
pub fn parse(bytes: &[u8], offset: u64, checksum: u32) -> Result<Vec<ProducerEntry>, Fault> {
    let mut entries = Vec::new();
    walk(bytes, offset, checksum, |entry| entries.push(entry))?;
    Ok(entries)
}

/// Checks the whole file before it gives out an entry, because a damaged one counts as lost.
fn walk(
    source: impl Source,
    offset: u64,
    checksum: u32,
    mut each: impl FnMut(ProducerEntry),
) -> Result<(), Fault> {
    let mut file = Buffered::new(source).map_err(|e| unreadable(&e))?;
    let end = check(&mut file, offset, checksum)?;
    blocks(&mut file, end, &mut |_| {})?;
    blocks(&mut file, end, &mut each)
}

/// Returns where the blocks end.
fn check(file: &mut Buffered<impl Source>, offset: u64, checksum: u32) -> Result<u64, Fault> {
    let length = file.end;
    let start = file.at(0, HEAD_BYTES).map_err(|e| unreadable(&e))?;
    if start.len() >= OFFSET_AT {
        if !start.starts_with(MAGIC) {
            return Err(damaged(0, "it does not begin with TGPK"));
        }
        let version = u16::from_be_bytes(field(start, VERSION_AT));
        if version != VERSION {
            let text = format!(
                "The agent's file is of version {version}. This tool reads only version {VERSION}: use the one \
                 that came with the agent."
            );
            return Err((FindingKind::UnknownPackedFileVersion, VERSION_AT as u64, text));
        }
    }
    let own_offset = u64::from_be_bytes(field(start, OFFSET_AT));
    if length < (HEAD_BYTES + CRC_BYTES) as u64 {
        return Err(damaged(0, &format!("it has only {length} bytes")));
    }
    let end = length - CRC_BYTES as u64;
    let crc = file.crc(0, end).map_err(|e| unreadable(&e))?;
    let stored = u32::from_be_bytes(field(file.at(end, CRC_BYTES).map_err(|e| unreadable(&e))?, 0));
    if crc != Some(stored) {
        return Err(damaged(end, "its checksum is wrong"));
    }
    if (own_offset, stored) != (offset, checksum) {
        let at = if own_offset == offset { end } else { OFFSET_AT as u64 };
        let text = "The agent's file is stale: it was written for another snapshot.".to_owned();
        return Err((FindingKind::StalePackedFile, at, text));
    }
    Ok(end)
}

fn blocks(
    file: &mut Buffered<impl Source>,
    end: u64,
    each: &mut impl FnMut(ProducerEntry),
) -> Result<(), Fault> {
    let mut position = HEAD_BYTES as u64;
    while position < end {
        let length = field(file.at(position, LENGTH_BYTES).map_err(|e| unreadable(&e))?, 0);
        let length = u32::from_be_bytes(length) as usize;
        let start = position + LENGTH_BYTES as u64;
        if !(1..=MOST_BLOCK_BYTES).contains(&length) || start + length as u64 > end {
            return Err(damaged(position, "a block has a wrong length"));
        }
        let block = file.at(start, length).map_err(|e| unreadable(&e))?.get(..length);
        if block.and_then(|block| packed_block::decode(block, each)).is_none() {
            return Err(damaged(position, "a block can't be decoded"));
        }
        position = start + length as u64;
    }
    Ok(())
}

fn open(path: &Path) -> Result<fs::File, Fault> {
    let opened = fs::metadata(path).and_then(|it| {
        // Opening a pipe would wait forever.
        if it.is_file() {
            fs::File::open(path)
        } else {
            Err(io::Error::other("it is not a regular file"))
        }
    });
    opened.map_err(|e| match e.kind() {
        io::ErrorKind::NotFound => {
            (FindingKind::MissingPackedFile, 0, "The agent's file is missing.".to_owned())
        }
        _ => unreadable(&e),
    })
}

/// Calls `each` for the entries in the file of a snapshot. The snapshot may have some of their IDs,
/// too, and then its entries count.
pub fn read(snapshot: &File, marker: Marker, each: impl FnMut(ProducerEntry)) -> Result<(), Finding> {
    let path = snapshot.path.with_extension(EXTENSION);
    let read = open(&path).and_then(|file| walk(file, snapshot.offset, marker.checksum, each));
    read.map_err(|(kind, at, why)| {
        let entries = thousands(marker.entries.into());
        let has_place = !matches!(kind, FindingKind::Unreadable | FindingKind::MissingPackedFile);
        let may_load = matches!(kind, FindingKind::Unreadable | FindingKind::UnknownPackedFileVersion);
        let loss = if may_load { "" } else { ", and a start forgets them" };
        Finding {
            offset: has_place.then_some(at),
            kind,
            skipped_bytes: fs::metadata(&path).map_or(0, |file| file.len()),
            text: format!("{why} Its packed entries ({entries}) are not counted{loss}."),
            path,
        }
    })
}
