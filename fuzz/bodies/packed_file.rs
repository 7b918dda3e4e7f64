//! Reads random bytes as the agent's file of packed producers: as they are, as the blocks of a file
//! with the right checksum, and as one block.

use tollgate_cli::kafka_log::packed::parse;
use tollgate_cli::kafka_log::producer_snapshot::ProducerEntry;
use tollgate_cli::kafka_log::FindingKind;

const OFFSET: u64 = 7;

fn parse_blocks(blocks: &[u8]) -> Option<Vec<ProducerEntry>> {
    let mut bytes = [b"TGPK\0\x01".as_slice(), &OFFSET.to_be_bytes(), blocks].concat();
    let checksum = crc32c::crc32c(&bytes);
    bytes.extend(checksum.to_be_bytes());
    match parse(&bytes, OFFSET, checksum) {
        Ok(entries) => {
            // An entry takes at least a byte for its ID, and one for its row.
            assert!(2 * entries.len() <= blocks.len());
            Some(entries)
        }
        Err((kind, at, _)) => {
            assert!(kind == FindingKind::DamagedPackedFile && at < bytes.len() as u64);
            None
        }
    }
}

/// Nothing may panic. A block has 1 to 128 rising IDs, and does not depend on the one before it.
pub fn packed_file(data: &[u8]) {
    let checksum = data.last_chunk().map_or(0, |last| u32::from_be_bytes(*last));
    let _ = parse(data, OFFSET, checksum);
    parse_blocks(data);
    let block = [&(data.len() as u32).to_be_bytes(), data].concat();
    if let Some(entries) = parse_blocks(&block) {
        assert!((1..=128).contains(&entries.len()));
        assert!(entries.is_sorted_by(|a, b| a.producer_id < b.producer_id));
        assert_eq!(parse_blocks(&block.repeat(2)), Some(entries.repeat(2)));
    }
}
