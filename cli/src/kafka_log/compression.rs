//! Unpacks the records of a batch, with each of Kafka's codecs and up to a limit.

use std::borrow::Cow;
use std::io::{self, Read};

use flate2::read::MultiGzDecoder;
use lz4_flex::frame::FrameDecoder;
use ruzstd::decoding::StreamingDecoder;

use super::cursor::Cursor;

/// The limit for a batch, compressed or not. Kafka's own is 1 MiB by default.
pub const MOST_BYTES: usize = 32 << 20;

/// Why the records of a batch were not read.
#[derive(Debug, PartialEq, Eq)]
pub enum Fault {
    /// Has the cause, as in "its checksum is wrong".
    Damaged(&'static str),
    /// They take more than [`MOST_BYTES`].
    TooLarge,
    Unreadable(io::ErrorKind),
}

/// snappy-java has its own framing: these bytes, two versions, and then blocks with their lengths.
const SNAPPY_MAGIC: &[u8] = b"\x82SNAPPY\0";
const SNAPPY_HEADER_BYTES: usize = 16;
const BROKEN: Fault = Fault::Damaged("its records can't be decompressed");

/// `codec` is the number in the attributes of the batch.
pub(super) fn decompress(codec: u16, body: &[u8]) -> Result<Cow<'_, [u8]>, Fault> {
    let records = match codec {
        0 => return Ok(Cow::Borrowed(body)),
        1 => read(MultiGzDecoder::new(body)),
        2 => snappy(body),
        3 => read(FrameDecoder::new(body)),
        _ => read(StreamingDecoder::new(body).map_err(|_| BROKEN)?),
    };
    records.map(Cow::Owned)
}

fn read(decoder: impl Read) -> Result<Vec<u8>, Fault> {
    let mut records = Vec::new();
    decoder.take(MOST_BYTES as u64 + 1).read_to_end(&mut records).map_err(|_| BROKEN)?;
    if records.len() > MOST_BYTES {
        return Err(Fault::TooLarge);
    }
    Ok(records)
}

fn snappy(body: &[u8]) -> Result<Vec<u8>, Fault> {
    let mut records = Vec::new();
    if !body.starts_with(SNAPPY_MAGIC) {
        append_snappy_block(body, &mut records)?;
        return Ok(records);
    }
    let mut blocks = Cursor(body.get(SNAPPY_HEADER_BYTES..).ok_or(BROKEN)?);
    while !blocks.0.is_empty() {
        let length = blocks.i32().and_then(|length| usize::try_from(length).ok()).ok_or(BROKEN)?;
        append_snappy_block(blocks.bytes(length).ok_or(BROKEN)?, &mut records)?;
    }
    Ok(records)
}

fn append_snappy_block(block: &[u8], records: &mut Vec<u8>) -> Result<(), Fault> {
    if snap::raw::decompress_len(block).map_err(|_| BROKEN)? > MOST_BYTES - records.len() {
        return Err(Fault::TooLarge);
    }
    records.extend(snap::raw::Decoder::new().decompress_vec(block).map_err(|_| BROKEN)?);
    Ok(())
}
