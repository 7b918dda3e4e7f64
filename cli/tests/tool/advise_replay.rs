//! What `tollgate advise` says if some versions of Kafka reject a snapshot as too long, and replay
//! the log. `LongSnapshotIT` in java/it compares it with a real broker.

use std::fs;
use std::ops::Range;

use serde_json::{Value, json};

use crate::common::batch::Batch;
use crate::common::broker::{LogDir, batch, snapshot};
use crate::common::{advice, directory};

const AT: &str = "2023-11-14T22:13:20Z";
const AT_MS: i64 = 1_700_000_000_000;
const EXPIRED_MS: i64 = AT_MS - 100_000_000;
const LIMIT: i64 = 1_000_000;
const PARTITION: &str = "flood-0";
/// Enough memory for exact counts.
const EXACT: [&str; 4] = ["--at", AT, "--memory", "4096"];

fn restart(log: &LogDir, arguments: &[&str]) -> Value {
    advice::json(log, &[&EXACT, arguments].concat())["restart"].take()
}

fn stop_cleanly(log: &LogDir) {
    fs::write(log.0.join(".kafka_cleanshutdown"), "").unwrap();
}

fn write_snapshot(log: &LogDir, offset: i64, ids: Range<i64>, time_ms: i64) {
    let entries: Vec<_> = ids.map(|id| (id, time_ms)).collect();
    log.write(PARTITION, &format!("{offset:020}.snapshot"), &snapshot(1, &entries));
}

/// Each producer has one expired batch, whose offset is its ID.
fn write_segment(log: &LogDir, ids: Range<i64>) {
    let batches: Vec<Batch> = ids.clone().map(|id| batch(id, 0, EXPIRED_MS)).collect();
    log.segment(PARTITION, ids.start, &batches);
}

#[test]
fn a_long_snapshot_brings_back_all_producers_since_the_last_good_one() {
    let log = LogDir::new(directory("replay_fallback"), 1);
    stop_cleanly(&log);
    for first in [0, 100, 200] {
        write_segment(&log, first..first + 100);
    }
    // Kafka cannot start from a damaged snapshot, nor from one of an earlier clean stop.
    write_snapshot(&log, 100, 0..100, EXPIRED_MS);
    log.write(PARTITION, "00000000000000000200.snapshot", b"damaged");
    write_snapshot(&log, 250, 0..250, EXPIRED_MS);

    write_snapshot(&log, 300, 1_000..1_000 + LIMIT, EXPIRED_MS);
    let at_limit = restart(&log, &[]);
    assert_eq!(json!([at_limit["entries"], at_limit["replay"]]), json!([0, null]));

    write_snapshot(&log, 300, 1_000..1_001 + LIMIT, EXPIRED_MS);
    let beyond = restart(&log, &["--heap", "1G"]);
    assert_eq!(
        json!([beyond["entries"], beyond["fits"], beyond["with_agent"]["entries"]]),
        json!([200, true, 0])
    );
    let other_versions =
        json!({"entries": 0, "fits": true, "producer_id_expiration_ms": 86_400_000, "wait_ms": 0});
    assert_eq!(beyond["replay"], json!({"partitions": 1, "entries": 200, "other_versions": other_versions}));
}

/// A snapshot of the running broker is short, but a recovery adds the active segment to it.
#[test]
fn a_recovery_can_write_a_long_snapshot() {
    let log = LogDir::new(directory("replay_recovery"), 1);
    write_snapshot(&log, LIMIT - 10, 0..LIMIT - 10, EXPIRED_MS);
    write_segment(&log, LIMIT - 10..LIMIT);
    assert_eq!(restart(&log, &[])["replay"], Value::Null);
    // A count from a sample is not exact enough to rule it out.
    let sampled = advice::json(&log, &["--at", AT, "--memory", "64"]);
    assert_eq!(sampled["restart"]["replay"]["partitions"], 1);

    write_segment(&log, LIMIT - 10..LIMIT + 1);
    assert_eq!(restart(&log, &[])["entries"], 11);
}

/// A recovery ignores the snapshot of an earlier clean stop, which had dropped these producers.
#[test]
fn a_crash_brings_back_the_flood_of_the_active_segment() {
    let log = LogDir::new(directory("replay_crash"), 1);
    write_snapshot(&log, 0, 0..0, EXPIRED_MS);
    write_segment(&log, 0..100);
    write_snapshot(&log, 100, 100..LIMIT + 50, EXPIRED_MS);
    assert_eq!(restart(&log, &[])["entries"], 100);
    stop_cleanly(&log);
    assert_eq!(restart(&log, &[])["entries"], 0);
}

#[test]
fn no_expiration_is_recommended_for_entries_that_a_replay_keeps() {
    let log = LogDir::new(directory("replay_advice"), 1);
    stop_cleanly(&log);
    // Each has five batches, and takes 440 bytes after a replay.
    let batches: Vec<Batch> = (0..50_000).map(|n| batch(n / 5, (n % 5) as i32, EXPIRED_MS)).collect();
    log.segment(PARTITION, 0, &batches);
    write_snapshot(&log, 50_000, 10_000..10_001 + LIMIT, AT_MS - 1_000_000);
    log.segment("young-0", 0, &(0..5_000).map(|id| batch(id, 0, AT_MS - 1_000_000)).collect::<Vec<_>>());

    // The snapshot takes 263.2 MiB while it loads, the replay 4.2 MiB, and the other partition 1.3 MiB.
    let file = log.without_cleaner("num.recovery.threads.per.data.dir=1");
    let small = restart(&log, &[&file, "--heap", "592m"]);
    assert_eq!(json!([small["fits"], small["producer_id_expiration_ms"]]), json!([false, null]));
    assert_eq!(small["choices"].as_array().unwrap().last().unwrap()["heap_bytes"], 4.4e6);
    assert_eq!(small["replay"]["other_versions"]["producer_id_expiration_ms"], 600_000);

    let text = advice::text(&log, &[&EXACT[..], &[&file, "--heap", "592m"]].concat());
    for words in [
        "over 1,000,000 entries in 1 partition. Kafka 4.2.2, 4.3.2, 4.4.0 and",
        "For it, an expiration of 10m is enough.",
        "a replay of the log keeps 10,000 entries, expired or not. Give the broker at least -Xmx599m",
        "keep that heap until",
    ] {
        assert!(text.contains(words), "{words}: {text}");
    }
    assert!(!text.contains("producer.id.expiration.ms="), "{text}");
    assert_eq!(restart(&log, &[&file, "--heap", "599m"])["producer_id_expiration_ms"], 600_000);
}
