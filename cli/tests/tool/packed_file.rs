//! The reader of the agent's file of packed producers.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use proptest::collection::{btree_set, vec};
use proptest::prelude::*;
use proptest::sample::Index;
use tollgate_cli::kafka_log::packed::{self, parse};
use tollgate_cli::kafka_log::producer_snapshot::{self, ProducerEntry};
use tollgate_cli::kafka_log::{File, FindingKind};

use crate::common::packed::{block, file, one_shot, signed, PackedBatch, Row};
use crate::common::seeded;

const OFFSET: u64 = 5_000;

fn read(blocks: &[Vec<u8>]) -> Result<Vec<ProducerEntry>, FindingKind> {
    let (bytes, checksum) = file(OFFSET, blocks);
    parse(&bytes, OFFSET, checksum).map_err(|(kind, ..)| kind)
}

fn long() -> impl Strategy<Value = i64> {
    prop_oneof![-1..300i64, any::<i64>(), Just(i64::MIN), Just(i64::MAX)]
}

fn int() -> impl Strategy<Value = i32> {
    prop_oneof![4 => -1..2, 1 => any::<i32>(), 1 => Just(i32::MIN), 1 => Just(i32::MAX)]
}

fn row(producer_id: i64) -> impl Strategy<Value = Row> {
    let batch =
        (int(), long(), int(), long()).prop_map(|(last_sequence, last_offset, offset_delta, time_ms)| {
            PackedBatch { last_sequence, last_offset, offset_delta, time_ms }
        });
    let fields = (int(), int(), proptest::option::of(long()), vec(batch, 0..=5));
    fields.prop_map(move |(epoch, coordinator_epoch, own_time_ms, batches)| {
        let time_ms = own_time_ms.or(batches.last().map(|last| last.time_ms)).unwrap_or(0);
        Row { producer_id, epoch: epoch as i16, coordinator_epoch, time_ms, batches }
    })
}

fn rows(most: usize) -> impl Strategy<Value = Vec<Row>> {
    btree_set(long(), 1..=most).prop_flat_map(|ids| ids.into_iter().map(row).collect::<Vec<_>>())
}

fn entry(row: &Row) -> ProducerEntry {
    ProducerEntry {
        producer_id: row.producer_id,
        last_offset: row.batches.last().map_or(-1, |last| last.last_offset),
        timestamp_ms: row.time_ms,
        is_in_transaction: false,
    }
}

proptest! {
    #![proptest_config(seeded(100))]

    #[test]
    fn each_entry_comes_back_whatever_its_numbers_are(blocks in vec(rows(128), 0..3)) {
        let bytes: Vec<_> = blocks.iter().map(|rows| block(rows)).collect();
        prop_assert_eq!(read(&bytes), Ok(blocks.iter().flatten().map(entry).collect()));
    }

    #[test]
    fn a_block_that_is_too_short_or_too_long_is_damaged(rows in rows(8), cut: Index, extra: u8) {
        let whole = block(&rows);
        for wrong in [whole[..cut.index(whole.len())].to_vec(), [whole.as_slice(), &[extra]].concat()] {
            prop_assert_eq!(read(&[whole.clone(), wrong]), Err(FindingKind::DamagedPackedFile));
        }
    }

    #[test]
    fn a_changed_block_with_a_right_checksum_is_damaged_or_has_rising_ids(rows in rows(8), changes: [(Index, u8); 2]) {
        let mut bytes = block(&rows);
        for (at, byte) in changes {
            *at.get_mut(&mut bytes) = byte;
        }
        match read(&[bytes]) {
            Ok(entries) => prop_assert!(entries.is_sorted_by(|a, b| a.producer_id < b.producer_id)),
            Err(kind) => prop_assert_eq!(kind, FindingKind::DamagedPackedFile),
        }
    }
}

#[test]
fn the_agents_sample_has_the_entries_that_the_agent_reads_from_it() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/compat/packed-1");
    let snapshot = File { offset: 18_053, path: folder.join("00000000000000018053.snapshot"), bytes: 0 };
    let mut found = BTreeMap::new();
    let mut add = |entry: ProducerEntry, file: &'static str| {
        found.entry(entry.producer_id).or_insert((entry, file));
    };
    let read = producer_snapshot::read(&snapshot.path, |entry| add(entry, "snapshot"));
    let marker = read.unwrap().unwrap().marker.unwrap();
    packed::read(&snapshot, marker, |entry| add(entry, "packed")).unwrap();

    let listed = fs::read_to_string(folder.join("entries.txt")).unwrap();
    let expected = listed.lines().filter(|line| !line.starts_with('#')).map(|line| {
        let words: Vec<_> = line.split(' ').collect();
        let [producer_id, last_offset, timestamp_ms, transaction] =
            [0, 3, 5, 7].map(|at| words[at].parse().unwrap());
        (
            ProducerEntry { producer_id, last_offset, timestamp_ms, is_in_transaction: transaction >= 0 },
            words[8],
        )
    });
    assert_eq!(found.into_values().collect::<Vec<_>>(), expected.collect::<Vec<_>>());
    assert_eq!(marker.entries, 294);
}

#[test]
fn each_cut_and_each_flipped_bit_is_found() {
    let (whole, checksum) =
        file(OFFSET, &[block(&[one_shot(1, 9), one_shot(4, 8)]), block(&[one_shot(2, 7)])]);
    let kind = |bytes: &[u8]| parse(bytes, OFFSET, checksum).unwrap_err().0;
    for length in 0..whole.len() {
        assert_eq!(kind(&whole[..length]), FindingKind::DamagedPackedFile, "{length}");
    }
    for bit in 0..whole.len() * 8 {
        let mut bytes = whole.clone();
        bytes[bit / 8] ^= 1 << (bit % 8);
        let is_version = (4..6).contains(&(bit / 8));
        let expected =
            if is_version { FindingKind::UnknownPackedFileVersion } else { FindingKind::DamagedPackedFile };
        assert_eq!(kind(&bytes), expected, "{bit}");
    }
}

#[test]
fn a_file_with_another_offset_or_checksum_is_stale() {
    let (bytes, checksum) = file(OFFSET, &[block(&[one_shot(1, 9)])]);
    for (offset, checksum) in [(OFFSET + 1, checksum), (OFFSET, !checksum)] {
        assert_eq!(parse(&bytes, offset, checksum).unwrap_err().0, FindingKind::StalePackedFile);
    }
}

#[test]
fn what_the_format_forbids_is_damage() {
    let one_row = |head: u8, numbers: &[i64]| {
        let mut bytes = vec![1, 7, head];
        numbers.iter().for_each(|number| signed(&mut bytes, *number));
        bytes
    };
    let many = |ids: &[i64]| block(&ids.iter().map(|id| one_shot(*id, 0)).collect::<Vec<_>>());
    assert!(read(&[one_row(5, &[0; 10]), one_row(0x08, &[32_767])]).is_ok());
    for (what, bytes) in [
        ("no entry", vec![0]),
        ("129 entries", many(&(0..129).collect::<Vec<_>>())),
        ("an ID twice", many(&[3, 3])),
        ("falling IDs", many(&[3, 2])),
        ("six batches", one_row(6, &[0; 12])),
        ("a large epoch", one_row(0x08, &[32_768])),
        ("a large coordinator epoch", one_row(0x10, &[1 << 31])),
        ("a large sequence", one_row(0x41, &[1 << 31, 0, 0])),
        ("a large offset delta", one_row(0xc1, &[1 << 31, -1, 0, 0])),
        ("a number of eleven bytes", [&[1][..], &[0x80; 10], &[0, 0]].concat()),
        ("a block of over 64 KiB", vec![1; 65_537]),
    ] {
        assert_eq!(read(&[bytes]), Err(FindingKind::DamagedPackedFile), "{what}");
    }
}
