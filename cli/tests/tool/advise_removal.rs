//! Whether `tollgate advise` lets the agent go. java/it compares that with `status`.

use std::fs;

use serde_json::{Value, json};
use tollgate_cli::kafka_log::producer_snapshot::Marker;

use crate::common::broker::{LogDir, batch, snapshot};
use crate::common::packed::{self, Header, one_shot};
use crate::common::{advice, directory, tollgate};

const VECTORS: &str = include_str!("../../../tests/vectors/removal.csv");
const AT_MS: i64 = 1_700_000_000_000;
const HOUR_MS: i64 = 3_600_000;
const AT: [&str; 2] = ["--at", "2023-11-14T22:13:20Z"];

/// Returns `can_remove` and the report, for a heap that can safely replay 39,718 producers.
fn answer(log: &LogDir) -> (Value, String) {
    let settings = log.without_cleaner("");
    let arguments = [&AT[..], &[&settings, "--heap", "80m"]].concat();
    (advice::json(log, &arguments)["restart"]["removal"]["can_remove"].take(), advice::text(log, &arguments))
}

fn stopped(test: &str) -> LogDir {
    let log = LogDir::new(directory(test), 1);
    fs::write(log.0.join(".kafka_cleanshutdown"), "").unwrap();
    log
}

#[test]
fn an_expired_leak_means_no_until_enough_of_its_records_are_gone() {
    let log = stopped("removal_retained");
    let leak =
        |first: i64, time_ms| (first..first + 20_000).map(|id| batch(id, 0, time_ms)).collect::<Vec<_>>();
    let older = log.segment("orders-0", 0, &leak(0, AT_MS - 72 * HOUR_MS));
    log.segment("orders-0", 20_000, &leak(20_000, AT_MS - 48 * HOUR_MS));
    log.write("orders-0", "00000000000000040000.snapshot", &snapshot(1, &[]));
    log.segment("calm-0", 0, &[batch(1, 0, AT_MS)]);
    let (can_remove, text) = answer(&log);
    assert_eq!(can_remove, false);
    let said = "Can the agent go: no. The logs have 40,001 producers, and a stock broker could safely replay 39,718. \
                Most are in topic orders. Retention or compaction must first delete the records up to 2023-11-11 22:13";
    assert!(text.contains(said), "{text}");

    fs::remove_file(older).unwrap();
    let (can_remove, text) = answer(&log);
    assert_eq!(can_remove, true);
    assert!(text.contains("Can the agent go: yes"), "{text}");
    assert_eq!(advice::json(&log, &AT)["restart"]["removal"]["can_remove"], json!(null), "without --heap");
}

#[test]
fn packed_entries_mean_no_and_the_summary_does_not_call_their_loss_a_fit() {
    let log = stopped("removal_packed");
    packed::write(&log, "orders-0", 5, &[(2, AT_MS)], &[one_shot(1, AT_MS)]);
    let (can_remove, text) = answer(&log);
    assert_eq!(can_remove, false);
    assert!(text.contains("Without it, the broker starts only because it forgets 1 packed"), "{text}");
}

#[test]
fn a_recovery_must_not_begin_with_a_split_snapshot() {
    for (time_ms, expected) in [(AT_MS, false), (AT_MS - 48 * HOUR_MS, true)] {
        let log = stopped("removal_recovery");
        let marker = Marker { file_id: 7, entries: 1, newest_ms: Some(time_ms) };
        log.write("orders-0", "00000000000000000005.snapshot", &packed::marked_snapshot(marker, &[]));
        Header { offset: 5, id: 7, base: None }.write(&log, "orders-0", &[one_shot(1, time_ms)]);
        log.segment("orders-0", 5, &[batch(2, 0, AT_MS)]);
        log.write("orders-0", "00000000000000000006.snapshot", &snapshot(1, &[(1, time_ms), (2, AT_MS)]));
        let (can_remove, text) = answer(&log);
        assert_eq!(can_remove, expected, "{text}");
        assert_eq!(text.contains("no. After a crash"), !expected, "{text}");
    }
}

#[test]
fn a_log_that_cannot_be_read_never_means_yes() {
    let log = stopped("removal_damaged");
    log.write("orders-0", "00000000000000000000.log", &[0x80; 200]);
    log.segment("orders-0", 9, &[batch(1, 0, AT_MS)]);
    let output = tollgate("advise").arg(&log.0).args(["--heap", "1G", "--json"]).output().unwrap();
    let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(answer["restart"]["removal"].get("can_remove"), Some(&Value::Null));
}

#[test]
fn the_limit_is_that_of_the_agent() {
    let log = stopped("removal_vectors");
    let file = log.0.join("server.properties");
    let rows: Vec<_> = VECTORS.lines().skip(1).filter(|line| !line.starts_with('#')).collect();
    assert!(rows.len() >= 8);
    for row in rows {
        let [heap, cleaner, safe] = row.split(',').collect::<Vec<_>>()[..] else { panic!("{row}") };
        fs::write(&file, format!("log.cleaner.dedupe.buffer.size={cleaner}")).unwrap();
        let answer = advice::json(&log, &[file.to_str().unwrap(), "--heap", heap]);
        assert_eq!(answer["restart"]["removal"]["safe_producers"].to_string(), safe, "{row}");
    }
}
