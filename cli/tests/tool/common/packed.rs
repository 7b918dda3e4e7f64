//! Writes the agent's file of packed producers, and the snapshot that names it.

use std::path::PathBuf;

use tollgate_cli::kafka_log::producer_snapshot::Marker;

use super::broker::{LogDir, snapshot};

#[derive(Clone, Copy, Debug)]
pub struct PackedBatch {
    pub last_sequence: i32,
    pub last_offset: i64,
    pub offset_delta: i32,
    pub time_ms: i64,
}

#[derive(Clone, Debug)]
pub struct Row {
    pub producer_id: i64,
    pub epoch: i16,
    pub coordinator_epoch: i32,
    pub time_ms: i64,
    pub batches: Vec<PackedBatch>,
}

/// A producer that sent one record.
pub fn one_shot(producer_id: i64, time_ms: i64) -> Row {
    let batch = PackedBatch { last_sequence: 0, last_offset: producer_id, offset_delta: 0, time_ms };
    Row { producer_id, epoch: 0, coordinator_epoch: -1, time_ms, batches: vec![batch] }
}

/// Hides the entry of a base.
pub fn tombstone(producer_id: i64) -> Row {
    Row { batches: Vec::new(), ..one_shot(producer_id, 0) }
}

pub fn unsigned(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

pub fn signed(out: &mut Vec<u8>, value: i64) {
    unsigned(out, ((value << 1) ^ (value >> 63)) as u64);
}

/// For each batch, how far its sequence is from the one that would follow the batch before.
fn gaps(row: &Row) -> Vec<i64> {
    let mut before = -1;
    let gap = |batch: &PackedBatch| {
        let expected = std::mem::replace(&mut before, i64::from(batch.last_sequence)) + 1;
        i64::from(batch.last_sequence) - i64::from(batch.offset_delta) - expected
    };
    row.batches.iter().map(gap).collect()
}

/// The IDs of the rows must rise.
pub fn block(rows: &[Row]) -> Vec<u8> {
    let mut out = Vec::new();
    unsigned(&mut out, rows.len() as u64);
    let (mut id, mut offset, mut time_ms) = (0, 0, 0);
    for row in rows {
        unsigned(&mut out, row.producer_id.wrapping_sub(id) as u64);
        id = row.producer_id;
    }
    for row in rows {
        let gaps = gaps(row);
        let own_time = row.time_ms.wrapping_sub(row.batches.last().map_or(time_ms, |last| last.time_ms));
        let has_gaps = gaps.iter().any(|gap| *gap != 0);
        let has_deltas = row.batches.iter().any(|batch| batch.offset_delta != 0);
        let flags = [row.epoch != 0, row.coordinator_epoch != -1, own_time != 0, has_gaps, has_deltas];
        let batches = row.batches.len().min(7) as u8;
        out.push((3..).zip(flags).fold(batches, |head, (bit, is)| head | u8::from(is) << bit));
        if batches == 7 {
            unsigned(&mut out, row.batches.len() as u64);
        }
        let mut numbers = Vec::new();
        numbers.extend(flags[0].then_some(i64::from(row.epoch)));
        numbers.extend(flags[1].then_some(i64::from(row.coordinator_epoch)));
        for (batch, gap) in row.batches.iter().zip(gaps) {
            let delta = i64::from(batch.offset_delta);
            numbers.extend(has_deltas.then_some(delta));
            numbers.extend(has_gaps.then_some(gap));
            numbers.push(batch.last_offset.wrapping_sub(offset).wrapping_sub(delta));
            numbers.push(batch.time_ms.wrapping_sub(time_ms));
            (offset, time_ms) = (batch.last_offset, batch.time_ms);
        }
        numbers.extend(flags[2].then_some(own_time));
        numbers.into_iter().for_each(|number| signed(&mut out, number));
    }
    out
}

fn body(blocks: &[Vec<u8>]) -> Vec<u8> {
    blocks.iter().flat_map(|block| [&(block.len() as u32).to_be_bytes(), block.as_slice()].concat()).collect()
}

/// A file of version 1, and its checksum.
pub fn file(offset: u64, blocks: &[Vec<u8>]) -> (Vec<u8>, u32) {
    let mut out = [b"TGPK\0\x01".as_slice(), &offset.to_be_bytes(), &body(blocks)].concat();
    let checksum = crc32c::crc32c(&out);
    out.extend(checksum.to_be_bytes());
    (out, checksum)
}

/// The header of a file of version 2.
#[derive(Clone, Copy)]
pub struct Header {
    pub offset: u64,
    pub id: u32,
    /// Its offset and its ID.
    pub base: Option<(u64, u32)>,
}

impl Header {
    pub fn with_rows(self, rows: &[Row]) -> Vec<u8> {
        self.with_blocks(rows.len() as u64, &rows.chunks(128).map(block).collect::<Vec<_>>())
    }

    pub fn with_blocks(self, entries: u64, blocks: &[Vec<u8>]) -> Vec<u8> {
        let body = body(blocks);
        let (base_offset, base_id) = self.base.unwrap_or((u64::MAX, 0));
        let mut out = b"TGPK\0\x02".to_vec();
        out.extend(self.offset.to_be_bytes());
        out.extend(self.id.to_be_bytes());
        out.extend(base_offset.to_be_bytes());
        out.extend(base_id.to_be_bytes());
        out.extend(entries.to_be_bytes());
        out.extend(0i64.to_be_bytes());
        out.extend((body.len() as u64).to_be_bytes());
        out.extend(crc32c::crc32c(&body).to_be_bytes());
        out.extend(crc32c::crc32c(&out).to_be_bytes());
        out.extend(body);
        out
    }

    pub fn write(self, log: &LogDir, partition: &str, rows: &[Row]) -> PathBuf {
        log.write(partition, &format!("{:020}.tollgate", self.offset), &self.with_rows(rows))
    }
}

/// A snapshot with this marker and these entries.
pub fn marked_snapshot(marker: Marker, entries: &[(i64, i64)]) -> Vec<u8> {
    let mut bytes = snapshot(1, &[&[(-1, 0)], entries].concat());
    let first = &mut bytes[10..56];
    first[8..10].fill(0xff);
    first[10..14].copy_from_slice(&marker.file_id.to_be_bytes());
    first[14..22].copy_from_slice(&marker.newest_ms.unwrap_or(-1).to_be_bytes());
    first[22..26].copy_from_slice(&marker.entries.to_be_bytes());
    first[34..].fill(0xff);
    let crc = crc32c::crc32c(&bytes[6..]);
    bytes[2..6].copy_from_slice(&crc.to_be_bytes());
    bytes
}

/// Writes a snapshot with a marker and `entries`, and beside it a file of version 1 with `rows`.
/// Returns the path of that file.
pub fn write(log: &LogDir, partition: &str, offset: u64, entries: &[(i64, i64)], rows: &[Row]) -> PathBuf {
    let (packed, file_id) = file(offset, &rows.chunks(128).map(block).collect::<Vec<_>>());
    let only_packed = rows.iter().filter(|row| entries.iter().all(|(id, _)| *id != row.producer_id)).count();
    let marker = Marker { file_id, entries: only_packed as u32, newest_ms: None };
    log.write(partition, &format!("{offset:020}.snapshot"), &marked_snapshot(marker, entries));
    log.write(partition, &format!("{offset:020}.tollgate"), &packed)
}
