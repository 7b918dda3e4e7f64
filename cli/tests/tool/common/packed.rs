//! Writes the agent's file of packed producers, and the snapshot that names it.

use std::path::PathBuf;

use super::broker::{snapshot, LogDir};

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

fn unsigned(out: &mut Vec<u8>, mut value: u64) {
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
        out.push(
            (3..).zip(flags).fold(row.batches.len() as u8, |head, (bit, is)| head | u8::from(is) << bit),
        );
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

/// A file and its checksum.
pub fn file(offset: u64, blocks: &[Vec<u8>]) -> (Vec<u8>, u32) {
    let mut out = [b"TGPK\0\x01".as_slice(), &offset.to_be_bytes()].concat();
    for block in blocks {
        out.extend((block.len() as u32).to_be_bytes());
        out.extend(block);
    }
    let checksum = crc32c::crc32c(&out);
    out.extend(checksum.to_be_bytes());
    (out, checksum)
}

/// Writes a snapshot with a marker and `entries`, and beside it a file with `rows`. Returns the
/// path of that file.
pub fn write(log: &LogDir, partition: &str, offset: u64, entries: &[(i64, i64)], rows: &[Row]) -> PathBuf {
    let (packed, checksum) = file(offset, &rows.chunks(128).map(block).collect::<Vec<_>>());
    let only_packed = rows.iter().filter(|row| entries.iter().all(|(id, _)| *id != row.producer_id)).count();
    let mut bytes = snapshot(1, &[&[(-1, 0)], entries].concat());
    let marker = &mut bytes[10..56];
    marker[8..22].fill(0xff);
    marker[10..14].copy_from_slice(&checksum.to_be_bytes());
    marker[22..26].copy_from_slice(&(only_packed as u32).to_be_bytes());
    marker[34..].fill(0xff);
    let crc = crc32c::crc32c(&bytes[6..]);
    bytes[2..6].copy_from_slice(&crc.to_be_bytes());
    log.write(partition, &format!("{offset:020}.snapshot"), &bytes);
    log.write(partition, &format!("{offset:020}.tollgate"), &packed)
}
