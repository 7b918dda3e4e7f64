//! The reader of one file of packed producers, in version 1 and 2.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use proptest::collection::{btree_set, vec};
use proptest::prelude::*;
use proptest::sample::Index;
use tollgate_cli::kafka_log::packed::{self, parse};
use tollgate_cli::kafka_log::producer_snapshot::{self, ProducerEntry};
use tollgate_cli::kafka_log::{File, FindingKind};

use crate::common::packed::{Header, PackedBatch, Row, block, file, one_shot, signed, unsigned};
use crate::common::seeded;

const OFFSET: u64 = 5_000;
const HEADER: Header = Header { offset: OFFSET, id: 0xc0ff_ee00, base: None };

fn read(blocks: &[Vec<u8>]) -> Result<Vec<ProducerEntry>, FindingKind> {
    let (bytes, checksum) = file(OFFSET, blocks);
    parse(&bytes, OFFSET, checksum).map_err(|(kind, ..)| kind)
}

fn read_version_2(bytes: &[u8]) -> Result<Vec<ProducerEntry>, FindingKind> {
    parse(bytes, OFFSET, HEADER.id).map_err(|(kind, ..)| kind)
}

fn long() -> impl Strategy<Value = i64> {
    prop_oneof![-1..300i64, any::<i64>(), Just(i64::MIN), Just(i64::MAX)]
}

fn int() -> impl Strategy<Value = i32> {
    prop_oneof![4 => -1..2, 1 => any::<i32>(), 1 => Just(i32::MIN), 1 => Just(i32::MAX)]
}

fn row(producer_id: i64, most_batches: usize) -> impl Strategy<Value = Row> {
    let batch =
        (int(), long(), int(), long()).prop_map(|(last_sequence, last_offset, offset_delta, time_ms)| {
            PackedBatch { last_sequence, last_offset, offset_delta, time_ms }
        });
    let fields = (int(), int(), proptest::option::of(long()), vec(batch, 0..=most_batches));
    fields.prop_map(move |(epoch, coordinator_epoch, own_time_ms, batches)| {
        let time_ms = own_time_ms.or(batches.last().map(|last| last.time_ms)).unwrap_or(0);
        Row { producer_id, epoch: epoch as i16, coordinator_epoch, time_ms, batches }
    })
}

fn rows(most: usize, most_batches: usize) -> impl Strategy<Value = Vec<Row>> {
    btree_set(long(), 1..=most)
        .prop_flat_map(move |ids| ids.into_iter().map(|id| row(id, most_batches)).collect::<Vec<_>>())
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
    fn each_entry_comes_back_whatever_its_numbers_are(blocks in vec(rows(128, 5), 0..3)) {
        let bytes: Vec<_> = blocks.iter().map(|rows| block(rows)).collect();
        prop_assert_eq!(read(&bytes), Ok(blocks.iter().flatten().map(entry).collect()));
    }

    #[test]
    fn version_2_gives_back_the_entries_from_before_its_offset(rows in rows(200, 12)) {
        let is_kept = |row: &&Row| row.batches.last().map_or(row.time_ms != 0, |last| last.last_offset < 5_000);
        prop_assert_eq!(read_version_2(&HEADER.with_rows(&rows)), Ok(rows.iter().filter(is_kept).map(entry).collect()));
    }

    #[test]
    fn a_changed_block_of_version_2_is_damaged_or_has_rising_ids(rows in rows(8, 12), changes: [(Index, u8); 2]) {
        let mut blocks: Vec<_> = rows.chunks(3).map(block).collect();
        for (at, byte) in changes {
            *at.get_mut(at.get_mut(&mut blocks).as_mut_slice()) = byte;
        }
        match read_version_2(&HEADER.with_blocks(rows.len() as u64, &blocks)) {
            Ok(entries) => prop_assert!(entries.is_sorted_by(|a, b| a.producer_id < b.producer_id)),
            Err(kind) => prop_assert_eq!(kind, FindingKind::DamagedPackedFile),
        }
    }

    #[test]
    fn a_block_that_is_too_short_or_too_long_is_damaged(rows in rows(8, 5), cut: Index, extra: u8) {
        let whole = block(&rows);
        for wrong in [whole[..cut.index(whole.len())].to_vec(), [whole.as_slice(), &[extra]].concat()] {
            prop_assert_eq!(read(&[whole.clone(), wrong]), Err(FindingKind::DamagedPackedFile));
        }
    }

    #[test]
    fn a_changed_block_with_a_right_checksum_is_damaged_or_has_rising_ids(rows in rows(8, 5), changes: [(Index, u8); 2]) {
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
fn the_agents_samples_have_the_entries_that_the_agent_reads_from_them() {
    assert_sample("packed-1", 18_053);
    assert_sample("packed-2", 1_000);
}

fn assert_sample(name: &str, offset: u64) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/compat").join(name);
    let snapshot = File { offset, path: folder.join(format!("{offset:020}.snapshot")), bytes: 0 };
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
    assert_eq!(found.into_values().collect::<Vec<_>>(), expected.collect::<Vec<_>>(), "{name}");
    assert_eq!(
        marker.entries as usize,
        listed.lines().filter(|line| line.ends_with(" packed")).count(),
        "{name}"
    );
}

/// The same entries in each version, with the file's ID.
fn both_versions() -> [(Vec<u8>, u32); 2] {
    let blocks = [block(&[one_shot(1, 9), one_shot(2, 8)]), block(&[one_shot(4, 7)])];
    [file(OFFSET, &blocks), (HEADER.with_blocks(3, &blocks), HEADER.id)]
}

#[test]
fn each_cut_and_each_flipped_bit_is_found() {
    for (whole, id) in both_versions() {
        assert_eq!(parse(&whole, OFFSET, id).unwrap().len(), 3);
        let kind = |bytes: &[u8]| parse(bytes, OFFSET, id).unwrap_err().0;
        for length in 0..whole.len() {
            assert_eq!(kind(&whole[..length]), FindingKind::DamagedPackedFile, "{length}");
        }
        assert_eq!(kind(&[whole.as_slice(), &[0]].concat()), FindingKind::DamagedPackedFile);
        for bit in 0..whole.len() * 8 {
            let mut bytes = whole.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            let is_version = (4..6).contains(&(bit / 8));
            let expected = if is_version {
                FindingKind::UnknownPackedFileVersion
            } else {
                FindingKind::DamagedPackedFile
            };
            assert_eq!(kind(&bytes), expected, "{bit}");
        }
    }
}

#[test]
fn a_file_with_another_offset_or_id_is_stale() {
    for (bytes, id) in both_versions() {
        for (offset, id) in [(OFFSET + 1, id), (OFFSET, !id)] {
            assert_eq!(parse(&bytes, offset, id).unwrap_err().0, FindingKind::StalePackedFile);
        }
    }
}

#[test]
fn version_2_may_be_empty_or_have_a_block_of_any_size() {
    assert_eq!(read_version_2(&HEADER.with_rows(&[])), Ok(Vec::new()));
    let mut large = one_shot(1, 9);
    large.batches = large.batches.repeat(100_000);
    let rows = [large, one_shot(2, 8)];
    assert!(block(&rows).len() > 3 * 65_536);
    assert_eq!(read_version_2(&HEADER.with_rows(&rows)), Ok(rows.iter().map(entry).collect()));
}

#[test]
fn what_version_2_forbids_is_damage() {
    let of_id = |id| block(&[one_shot(id, 9)]);
    let mut endless = vec![1, 7, 7];
    unsigned(&mut endless, u64::MAX);
    for (what, bytes) in [
        ("an ID in two blocks", HEADER.with_blocks(2, &[of_id(3), of_id(3)])),
        ("falling blocks", HEADER.with_blocks(2, &[of_id(3), of_id(-2)])),
        ("an empty block", HEADER.with_blocks(0, &[Vec::new()])),
        ("a wrong number of entries", HEADER.with_blocks(2, &[of_id(3)])),
        ("more batches than bytes", HEADER.with_blocks(1, &[endless])),
        ("itself as its base", Header { base: Some((OFFSET, HEADER.id)), ..HEADER }.with_rows(&[])),
        ("an older base", Header { base: Some((OFFSET - 1, 1)), ..HEADER }.with_rows(&[])),
    ] {
        assert_eq!(read_version_2(&bytes), Err(FindingKind::DamagedPackedFile), "{what}");
    }
}

#[test]
fn what_version_1_forbids_is_damage() {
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
