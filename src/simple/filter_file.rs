//! The header that tells a filter's snapshot from a limiter's. Numbers are little-endian.
//!
//! ```text
//! "TGFILTER"  version u32  lost_keys u64  XXH3-64 of these 20 bytes
//! a snapshot of the engine
//! ```
//!
//! Each later version keeps the checksum in that place, so that a file that is too new does not
//! look damaged.

use crate::snapshot::{out_of_memory, Reader};
use crate::SnapshotError;
use std::error::Error;
use std::io;
use xxhash_rust::xxh3::xxh3_64;

const MAGIC: &[u8; 8] = b"TGFILTER";
const VERSION: u32 = 1;

fn header(version: u32, lost_keys: u64) -> Vec<u8> {
    let mut header = [&MAGIC[..], &version.to_le_bytes(), &lost_keys.to_le_bytes()].concat();
    header.extend(xxh3_64(&header).to_le_bytes());
    header
}

/// Puts the header before an engine's snapshot, without a second copy of it.
pub(super) fn add_header(snapshot: &mut Vec<u8>, lost_keys: u64) -> io::Result<()> {
    let header = header(VERSION, lost_keys);
    let bytes = (header.len() + snapshot.len()) as u64;
    snapshot.try_reserve_exact(header.len()).map_err(|_| out_of_memory("a snapshot", bytes))?;
    snapshot.splice(..0, header);
    Ok(())
}

/// Returns the lost keys, and the engine's snapshot.
pub(super) fn split(bytes: &[u8]) -> io::Result<(u64, &[u8])> {
    let Some(fields) = bytes.strip_prefix(MAGIC) else {
        Reader::new(bytes).map_err(invalid_data)?;
        return Err(invalid_data(
            "this is a snapshot of a KeyLimiter or an Engine, not of a LayeredBloomFilter",
        ));
    };
    let damaged = || invalid_data(SnapshotError::Damaged);
    let (version, fields) = fields.split_first_chunk().ok_or_else(damaged)?;
    let version = u32::from_le_bytes(*version);
    let lost_keys = u64::from_le_bytes(*fields.first_chunk().ok_or_else(damaged)?);
    let snapshot = bytes.strip_prefix(&header(version, lost_keys)[..]).ok_or_else(damaged)?;
    if version != VERSION {
        let why = format!("filter snapshot version {version}: this library reads version {VERSION}");
        return Err(invalid_data(why));
    }
    Ok((lost_keys, snapshot))
}

pub(super) fn refuse_for_limiter(bytes: &[u8]) -> io::Result<()> {
    if bytes.starts_with(MAGIC) {
        return Err(invalid_data("this is a snapshot of a LayeredBloomFilter, not of a KeyLimiter"));
    }
    Ok(())
}

fn invalid_data(why: impl Into<Box<dyn Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_version_is_not_called_damaged() {
        let error = split(&header(2, 0)).unwrap_err();
        assert_eq!(error.to_string(), "filter snapshot version 2: this library reads version 1");
    }
}
