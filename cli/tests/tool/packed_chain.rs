//! Files of packed producers in version 2, which may leave entries to a base, and may go before
//! their snapshot.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use serde_json::{Value, json};
use tollgate_cli::kafka_log::producer_snapshot::Marker;
use tollgate_cli::kafka_log::{File, Finding, FindingKind, packed};

use crate::common::broker::LogDir;
use crate::common::packed::{Header, Row, marked_snapshot, one_shot, tombstone};
use crate::common::{directory, seeded, tollgate};

const AT: [&str; 2] = ["--at", "2023-11-14T22:13:20Z"];
const AT_MS: i64 = 1_700_000_000_000;
const DAY_MS: i64 = 86_400_000;
const PARTITION: &str = "flood-0";
const OWN: Header = Header { offset: 100, id: 0xa, base: Some((200, 0xb)) };
const BASE: Header = Header { offset: 200, id: 0xb, base: None };
const MARKER: Marker = Marker { file_id: OWN.id, entries: 3, newest_ms: Some(AT_MS) };

fn write_snapshot(log: &LogDir, marker: Marker) -> File {
    let path = log.write(PARTITION, &format!("{:020}.snapshot", OWN.offset), &marked_snapshot(marker, &[]));
    File { offset: OWN.offset, path, bytes: 0 }
}

/// The producers 1, 3 and 4 are left. Returns the paths of the snapshot's file and of its base.
fn truncated(test: &str) -> (LogDir, PathBuf, PathBuf) {
    let log = LogDir::new(directory(test), 1);
    write_snapshot(&log, MARKER);
    let own = OWN.write(&log, PARTITION, &[tombstone(2), one_shot(4, AT_MS)]);
    let base = BASE.write(&log, PARTITION, &[1, 2, 3, 100].map(|id| one_shot(id, AT_MS)));
    (log, own, base)
}

/// The exit status, the packed entries and the kinds of findings. Then the whole answer.
fn advise(log: &LogDir) -> (Value, Value) {
    let output = tollgate("advise").arg(&log.0).args(AT).arg("--json").output().unwrap();
    let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
    (json!([output.status.code(), answer["restart"]["packed_entries"], answer["findings_by_kind"]]), answer)
}

/// Producer IDs with their times.
fn read(snapshot: &File, marker: Marker) -> Result<Vec<(i64, i64)>, Finding> {
    let mut found = Vec::new();
    packed::read(snapshot, marker, |entry| found.push((entry.producer_id, entry.timestamp_ms)))?;
    Ok(found)
}

/// For some IDs the offset of a batch, or `None` for a tombstone.
fn differences() -> impl Strategy<Value = BTreeMap<i64, Option<i64>>> {
    btree_map(-200..200i64, proptest::option::weighted(0.8, 90..110i64), 0..300)
}

proptest! {
    #![proptest_config(seeded(60))]

    #[test]
    fn the_first_file_that_has_an_id_decides(files in vec((differences(), any::<bool>()), 1..6)) {
        let log = LogDir::new(directory("chain_drawn"), 1);
        let snapshot = write_snapshot(&log, MARKER);
        let identity = |index: usize| (OWN.offset + index as u64, OWN.id + index as u32);
        let mut first = BTreeMap::new();
        for (index, (differences, is_renamed)) in files.iter().enumerate() {
            // The time tells which file an entry is from.
            let time_ms = 1 + index as i64;
            let row = |(&id, &last_offset): (&i64, &Option<i64>)| -> Row {
                let Some(last_offset) = last_offset else { return tombstone(id) };
                let mut row = one_shot(id, time_ms);
                row.batches[0].last_offset = last_offset;
                row
            };
            let (offset, id) = identity(index);
            let header = Header { offset, id, base: (index + 1 < files.len()).then(|| identity(index + 1)) };
            let path = header.write(&log, PARTITION, &differences.iter().map(row).collect::<Vec<_>>());
            if *is_renamed {
                fs::rename(&path, path.with_file_name(format!("{offset:020}-{id:08x}.tollgate"))).unwrap();
                Header { id: !id, base: None, offset }.write(&log, PARTITION, &[one_shot(0, 99)]);
            }
            for (id, last_offset) in differences {
                first.entry(*id).or_insert(last_offset.filter(|offset| *offset < 100).map(|_| time_ms));
            }
        }
        let expected = first.into_iter().filter_map(|(id, time_ms)| Some((id, time_ms?))).collect();
        prop_assert_eq!(read(&snapshot, MARKER), Ok(expected));
    }
}

#[test]
fn files_without_a_snapshot_are_no_finding() {
    let (log, ..) = truncated("chain_normal");
    let unused = Header { offset: 50, id: 1, base: None };
    unused.write(&log, PARTITION, &[one_shot(9, AT_MS)]);
    log.write(
        PARTITION,
        "00000000000000000050-00000002.tollgate",
        &Header { id: 2, ..unused }.with_rows(&[]),
    );
    log.write(PARTITION, "tollgate.tmp", b"TGP");
    log.write(PARTITION, "tollgate.idle", include_bytes!("../../../tests/compat/idle-1/tollgate.idle"));
    fs::write(log.0.join("tollgate.packed"), "").unwrap();
    assert_eq!(advise(&log).0, json!([0, 3, {}]));
}

#[test]
fn a_base_that_cannot_be_used_is_named_and_no_entry_of_the_chain_counts() {
    let whole = BASE.with_rows(&[one_shot(1, AT_MS)]);
    for (kind, bytes) in [
        ("missing-packed-file", None),
        ("damaged-packed-file", Some([&whole[..whole.len() - 1], &[0xff]].concat())),
        ("stale-packed-file", Some(Header { id: 0xc, ..BASE }.with_rows(&[]))),
        ("unknown-packed-file-version", Some(b"TGPK\0\x03".to_vec())),
    ] {
        let (log, _, base) = truncated("chain_broken");
        bytes.map_or_else(|| fs::remove_file(&base), |bytes| fs::write(&base, bytes)).unwrap();
        let (verdict, answer) = advise(&log);
        assert_eq!(verdict, json!([2, 0, {kind: 1}]));
        assert_eq!(answer["findings"][0]["file"], base.to_str().unwrap());
        let text = answer["findings"][0]["text"].as_str().unwrap();
        assert!(text.contains("a base of 00000000000000000100.tollgate"), "{text}");
        assert!(text.contains("replays the log"), "{text}");
    }
}

#[test]
fn a_file_may_be_gone_once_all_its_entries_have_expired() {
    let (log, own, _) = truncated("chain_expired");
    fs::remove_file(own).unwrap();
    let missing = json!([2, 0, {"missing-packed-file": 1}]);
    for (newest_ms, verdict) in [
        (Some(AT_MS - DAY_MS), &json!([0, 0, {}])),
        (Some(AT_MS - DAY_MS + 1), &missing),
        (Some(i64::MAX), &missing),
        (None, &missing),
    ] {
        write_snapshot(&log, Marker { newest_ms, ..MARKER });
        assert_eq!(&advise(&log).0, verdict, "{newest_ms:?}");
    }
}

#[test]
fn an_empty_file_may_stand_for_an_expired_one_of_version_1() {
    let log = LogDir::new(directory("chain_emptied"), 1);
    write_snapshot(&log, Marker { newest_ms: None, ..MARKER });
    Header { base: None, ..OWN }.write(&log, PARTITION, &[]);
    assert_eq!(advise(&log).0, json!([0, 0, {}]));
}

#[test]
fn what_the_broker_replaces_after_the_snapshot_was_read_is_not_damage() {
    let (log, own, _) = truncated("chain_replaced");
    let snapshot = write_snapshot(&log, Marker { file_id: 0xc, ..MARKER });
    Header { id: 0xc, ..OWN }.write(&log, PARTITION, &[]);
    assert_eq!(read(&snapshot, MARKER).unwrap_err().kind, FindingKind::ReplacedPackedFile);
    fs::remove_file(own).and_then(|()| fs::remove_file(&snapshot.path)).unwrap();
    assert_eq!(read(&snapshot, MARKER).unwrap_err().kind, FindingKind::ReplacedPackedFile);
}

#[test]
fn files_that_go_while_their_entries_are_read_are_read_to_the_end() {
    let log = LogDir::new(directory("chain_deleted"), 1);
    let snapshot = write_snapshot(&log, MARKER);
    let rows: Vec<Row> = (-50_000..0).map(|id| one_shot(id, AT_MS)).collect();
    let mut files = vec![OWN.write(&log, PARTITION, &[]), BASE.write(&log, PARTITION, &rows)];
    let mut entries = 0;
    let read = packed::read(&snapshot, MARKER, |_| {
        files.drain(..).for_each(|file| fs::remove_file(file).unwrap());
        entries += 1;
    });
    assert_eq!((read, entries), (Ok(()), 50_000));
}
