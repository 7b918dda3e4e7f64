//! Reads random bytes as the agent's file of packed producers: as they are, as the blocks of a file
//! with the right checksums, and as one block. It tries both versions.

use tollgate_cli::kafka_log::FindingKind;
use tollgate_cli::kafka_log::packed::parse;
use tollgate_cli::kafka_log::producer_snapshot::ProducerEntry;

const OFFSET: u64 = 7;
/// Version 2 drops the entries from its offset on.
const LATE_OFFSET: u64 = i64::MAX as u64;
const ID: u32 = 1;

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

fn parse_version_2(entries: u64, body: &[u8]) -> Option<Vec<ProducerEntry>> {
    let mut bytes = b"TGPK\0\x02".to_vec();
    bytes.extend(LATE_OFFSET.to_be_bytes());
    bytes.extend(ID.to_be_bytes());
    // No base.
    bytes.extend((-1i64).to_be_bytes());
    bytes.extend(0u32.to_be_bytes());
    bytes.extend(entries.to_be_bytes());
    bytes.extend(0i64.to_be_bytes());
    bytes.extend((body.len() as u64).to_be_bytes());
    bytes.extend(crc32c::crc32c(body).to_be_bytes());
    bytes.extend(crc32c::crc32c(&bytes).to_be_bytes());
    bytes.extend(body);
    match parse(&bytes, LATE_OFFSET, ID) {
        Ok(found) => {
            assert!(found.len() as u64 <= entries);
            assert!(found.is_sorted_by(|a, b| a.producer_id < b.producer_id));
            Some(found)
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
    if let Some((entries, body)) = data.split_first() {
        parse_version_2((*entries).into(), body);
    }
    let stated = data.first().map_or(0, |count| u64::from(*count));
    parse_version_2(stated, &block);
    if let Some(entries) = parse_blocks(&block) {
        // Version 2 takes each block of version 1, but no ID twice.
        let count = entries.len() as u64;
        assert!(
            parse_version_2(count, &block).is_some_and(|kept| kept.iter().all(|it| entries.contains(it)))
        );
        assert_eq!(parse_version_2(2 * count, &block.repeat(2)), None);
        assert!((1..=128).contains(&entries.len()));
        assert!(entries.is_sorted_by(|a, b| a.producer_id < b.producer_id));
        assert_eq!(parse_blocks(&block.repeat(2)), Some(entries.repeat(2)));
    }
}
