//! The header of a record batch: 61 bytes, big-endian (Kafka's `DefaultRecordBatch`).

pub const HEADER_BYTES: usize = 61;
/// The length field counts the bytes after it, which begin here.
pub(super) const LENGTH_FROM: u64 = 12;
/// The checksum covers the batch from its attributes on.
pub(super) const CHECKED_FROM: u64 = 21;
/// The version of the format is at the same place in old and new formats.
pub(super) const MAGIC_AT: usize = 16;

const TRANSACTIONAL: u16 = 1 << 4;
const CONTROL: u16 = 1 << 5;
const CODEC: u16 = 0b111;
/// Codec, type of timestamp, transactional, control, delete horizon.
const KNOWN: u16 = 0b111_1111;
/// none, gzip, snappy, lz4, zstd
const CODECS: u16 = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BatchHeader {
    pub base_offset: i64,
    /// Length of the whole batch in the file.
    pub bytes: u64,
    pub leader_epoch: i32,
    /// CRC32C
    pub crc: u32,
    pub attributes: u16,
    pub last_offset_delta: i32,
    /// Milliseconds since 1970, -1 for none.
    pub max_timestamp_ms: i64,
    /// Negative for none.
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// Sequence number of the first record, -1 for none.
    pub base_sequence: i32,
    /// After a compaction, a batch has fewer records than offsets.
    pub records: i32,
}

/// `N` bytes at a fixed place of a header.
pub(super) fn field<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    bytes.get(at..).and_then(<[u8]>::first_chunk).copied().unwrap_or([0; N])
}

impl BatchHeader {
    /// `None` if a broker would never write such a header.
    pub fn parse(header: &[u8; HEADER_BYTES]) -> Option<BatchHeader> {
        let length = i32::from_be_bytes(field(header, 8));
        let parsed = BatchHeader {
            base_offset: i64::from_be_bytes(field(header, 0)),
            bytes: LENGTH_FROM + u64::from(length.max(0).unsigned_abs()),
            leader_epoch: i32::from_be_bytes(field(header, 12)),
            crc: u32::from_be_bytes(field(header, 17)),
            attributes: u16::from_be_bytes(field(header, 21)),
            last_offset_delta: i32::from_be_bytes(field(header, 23)),
            max_timestamp_ms: i64::from_be_bytes(field(header, 35)),
            producer_id: i64::from_be_bytes(field(header, 43)),
            producer_epoch: i16::from_be_bytes(field(header, 51)),
            base_sequence: i32::from_be_bytes(field(header, 53)),
            records: i32::from_be_bytes(field(header, 57)),
        };
        let offsets = i64::from(parsed.last_offset_delta) + 1;
        let is_possible = header[MAGIC_AT] == 2
            && parsed.bytes >= HEADER_BYTES as u64
            && parsed.attributes & CODEC < CODECS
            && parsed.base_offset >= 0
            && parsed.last_offset_delta >= 0
            && parsed.base_offset.checked_add(offsets).is_some()
            && (0..=offsets).contains(&i64::from(parsed.records));
        is_possible.then_some(parsed)
    }

    /// A broker stores such a header if a client sends it. But more often, it is damaged.
    pub(super) fn is_unusual(&self) -> bool {
        self.attributes & !KNOWN != 0
            || self.producer_id < -1
            || self.producer_epoch < -1
            || self.base_sequence < -1
    }

    /// Part of a transaction, or the marker that ends one.
    pub fn is_transactional(&self) -> bool {
        self.attributes & TRANSACTIONAL != 0
    }

    /// Written by the broker itself, such as the marker that ends a transaction.
    pub fn is_control(&self) -> bool {
        self.attributes & CONTROL != 0
    }

    pub(super) fn codec(&self) -> u16 {
        self.attributes & CODEC
    }

    pub fn last_offset(&self) -> i64 {
        self.base_offset + i64::from(self.last_offset_delta)
    }

    /// Offsets without a record.
    pub(super) fn missing(&self) -> u64 {
        (i64::from(self.last_offset_delta) + 1 - i64::from(self.records)).unsigned_abs()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The marker that committed a transaction, as Kafka 4.4.0 wrote it.
    fn marker() -> [u8; HEADER_BYTES] {
        let segment = include_bytes!("../../tests/fixtures/kafka-4.4.0/orders-0/00000000000000000000.log");
        segment[361..361 + HEADER_BYTES].try_into().unwrap()
    }

    #[test]
    fn every_field_is_what_kafkas_own_tool_says() {
        let header = BatchHeader {
            base_offset: 6,
            bytes: 78,
            leader_epoch: 0,
            crc: 1_762_080_444,
            attributes: 0x30,
            last_offset_delta: 0,
            max_timestamp_ms: 1_796_063_920_477,
            producer_id: 1,
            producer_epoch: 1,
            base_sequence: -1,
            records: 1,
        };
        assert_eq!(BatchHeader::parse(&marker()), Some(header));
        assert!(header.is_transactional() && header.is_control());
        assert_eq!((header.last_offset(), header.missing()), (6, 0));
    }

    #[test]
    fn an_impossible_header_is_refused() {
        for (at, bytes) in [
            (0, &[0x80, 0, 0, 0, 0, 0, 0, 0][..]),
            (0, &[0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]),
            (8, &[0, 0, 0, 48]),
            (8, &[0xff; 4]),
            (16, &[3]),
            (21, &[0, 5]),
            (23, &[0xff; 4]),
            (57, &[0, 0, 0, 2]),
            (57, &[0xff; 4]),
        ] {
            let mut header = marker();
            header[at..at + bytes.len()].copy_from_slice(bytes);
            assert_eq!(BatchHeader::parse(&header), None, "{at}: {bytes:?}");
        }
    }
}
