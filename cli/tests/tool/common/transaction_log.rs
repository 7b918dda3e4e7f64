//! Records of `__transaction_state` as a coordinator writes them. java/it checks real ones.

use std::io::Write;

use ruzstd::encoding::{CompressionLevel, compress_to_vec};

use super::batch::Batch;

pub const EMPTY: u8 = 0;

/// A key and a value.
pub type Record = (Vec<u8>, Option<Vec<u8>>);

#[derive(Clone, Debug, Default)]
pub struct State {
    pub version: i16,
    pub epoch: i16,
    pub status: u8,
    pub updated_ms: i64,
    /// The name of each topic, and its number of partitions.
    pub topics: Vec<(String, u32)>,
}

fn unsigned(mut value: u64, out: &mut Vec<u8>) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

fn with_length(bytes: Option<&[u8]>, out: &mut Vec<u8>) {
    unsigned(bytes.map_or(1, |bytes| 2 * bytes.len() as u64), out);
    out.extend(bytes.unwrap_or_default());
}

pub fn tombstone(id: &str) -> Record {
    ([&[0, 0], &(id.len() as u16).to_be_bytes(), id.as_bytes()].concat(), None)
}

impl State {
    pub fn of(&self, id: &str) -> Record {
        let is_flexible = self.version > 0;
        let length = |length: usize, width: usize, out: &mut Vec<u8>| {
            if is_flexible {
                unsigned(length as u64 + 1, out);
            } else {
                out.extend(&(length as u32).to_be_bytes()[4 - width..]);
            }
        };
        // One field with the tag 2 and two bytes.
        let tagged: &[u8] = if is_flexible { &[1, 2, 2, 0, 2] } else { &[] };
        let mut value = self.version.to_be_bytes().to_vec();
        value.extend([7; 8]);
        value.extend(self.epoch.to_be_bytes());
        value.extend([7; 4]);
        value.push(self.status);
        if self.topics.is_empty() && self.status == EMPTY {
            value.extend(if is_flexible { &[0][..] } else { &[0xff; 4] });
        } else {
            length(self.topics.len(), 4, &mut value);
        }
        for (topic, partitions) in &self.topics {
            length(topic.len(), 2, &mut value);
            value.extend(topic.as_bytes());
            length(*partitions as usize, 4, &mut value);
            value.extend((0..*partitions).flat_map(u32::to_be_bytes));
            value.extend(tagged);
        }
        value.extend(self.updated_ms.to_be_bytes());
        value.extend((-1i64).to_be_bytes());
        value.extend(tagged);
        (tombstone(id).0, Some(value))
    }
}

/// `codec` is Kafka's number: none, gzip, snappy, lz4, zstd.
pub fn compress(codec: u16, plain: &[u8]) -> Vec<u8> {
    match codec {
        0 => plain.to_vec(),
        1 => {
            let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            encoder.write_all(plain).unwrap();
            encoder.finish().unwrap()
        }
        2 => {
            let mut framed = b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01".to_vec();
            for block in plain.chunks(500) {
                let block = snap::raw::Encoder::new().compress_vec(block).unwrap();
                framed.extend((block.len() as u32).to_be_bytes());
                framed.extend(block);
            }
            framed
        }
        3 => {
            let mut encoder = lz4_flex::frame::FrameEncoder::new(Vec::new());
            encoder.write_all(plain).unwrap();
            encoder.finish().unwrap()
        }
        _ => compress_to_vec(plain, CompressionLevel::Fastest),
    }
}

pub fn batch_of(codec: u16, records: &[Record]) -> Batch {
    let mut plain = Vec::new();
    for (offset, (key, value)) in (0..).zip(records) {
        let mut fields = vec![0, 0];
        unsigned(2 * offset, &mut fields);
        with_length(Some(key), &mut fields);
        with_length(value.as_deref(), &mut fields);
        fields.push(0);
        with_length(Some(&fields), &mut plain);
    }
    let count = records.len() as i32;
    Batch {
        producer_id: -1,
        time_ms: 1_600_000_000_000,
        attributes: codec,
        records: count,
        last_offset_delta: count - 1,
        body: compress(codec, &plain),
        ..Batch::new(0, 0)
    }
}
