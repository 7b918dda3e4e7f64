//! Reads random bytes as a producer snapshot: as they are, and with the right count and checksum.

use tollgate_cli::kafka_log::producer_snapshot::parse;

const HEAD_BYTES: usize = 10;
const ENTRY_BYTES: usize = 46;

/// Leaves out the agent's marker.
fn with_producer_id(entries: &[u8]) -> impl Iterator<Item = &[u8; ENTRY_BYTES]> {
    entries.as_chunks().0.iter().filter(|entry| entry[..8] != [0xff; 8])
}

/// Nothing may panic. There must be one entry for each 46 bytes with a producer ID, or none.
pub fn producer_snapshot(data: &[u8]) {
    if let Ok(entries) = parse(data) {
        assert_eq!((data.len() - HEAD_BYTES) % ENTRY_BYTES, 0);
        assert_eq!(entries.len(), with_producer_id(&data[HEAD_BYTES..]).count());
    }
    let count = data.len() / ENTRY_BYTES;
    let mut bytes = vec![0, 1, 0, 0, 0, 0];
    bytes.extend_from_slice(&(count as u32).to_be_bytes());
    bytes.extend_from_slice(&data[..count * ENTRY_BYTES]);
    let crc = crc32c::crc32c(&bytes[6..]);
    bytes[2..6].copy_from_slice(&crc.to_be_bytes());
    let entries = parse(&bytes).expect("all is as it should be");
    assert_eq!(entries.len(), with_producer_id(data).count());
    for (entry, bytes) in entries.iter().zip(with_producer_id(data)) {
        assert_eq!(entry.producer_id.to_be_bytes(), bytes[..8]);
        assert_eq!(entry.timestamp_ms.to_be_bytes(), bytes[26..34]);
    }
}
