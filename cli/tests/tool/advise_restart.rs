//! What `tollgate advise` says about a restart. java/it compares it with real brokers.
//!
//! With Kafka's default buffer, entries may take half of what a heap has above 320 MiB.

use std::fs;

use crate::common::batch::Batch;
use crate::common::broker::{CONTROL, LogDir, TRANSACTIONAL, batch, snapshot};
use crate::common::{directory, tollgate};
use serde_json::{Value, json};

const AT: &str = "2023-11-14T22:13:20Z";
const AT_MS: i64 = 1_700_000_000_000;

/// The JSON and the text.
fn restart(log: &LogDir, arguments: &[&str]) -> (Value, String) {
    let run = |more: &[&str]| {
        let output =
            tollgate("advise").arg(&log.0).args(["--at", AT]).args(arguments).args(more).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    (serde_json::from_str::<Value>(&run(&["--json"])).unwrap()["restart"].take(), run(&[]).replace('\n', " "))
}

/// 10,000 entries, which take 2.63 MiB.
fn flood(test: &str, partitions: i64, time_ms: fn(i64) -> i64) -> LogDir {
    let log = LogDir::new(directory(test), 1);
    let batches: Vec<Batch> = (0..10_000 / partitions).map(|id| batch(id, 0, time_ms(id))).collect();
    for partition in 0..partitions {
        log.segment(&format!("flood-{partition}"), 0, &batches);
    }
    log
}

fn verdict(restart: &Value) -> Value {
    json!([restart["fits"], restart["producer_id_expiration_ms"], restart["wait_ms"]])
}

#[test]
fn the_longest_expiration_that_fits_is_recommended() {
    let log = flood("restart_fits", 10, |id| AT_MS - (999 - id) * 1_000);
    let (unknown, text) = restart(&log, &[]);
    let entries: Vec<_> = unknown["choices"].as_array().unwrap().iter().map(|it| &it["entries"]).collect();
    assert_eq!(entries, [10_000, 10_000, 10_000, 6_000, 1_200, 300]);
    assert_eq!((&unknown["heap_bytes"], verdict(&unknown)), (&json!(2.76e6), json!([null, null, 0])));
    assert!(text.contains("keeps 10,000 of 10,000 entries on disk: 2.63 MiB of heap"), "{text}");
    assert_eq!(verdict(&restart(&log, &["--heap", "326m"]).0), json!([true, 86_400_000, 0]));
    let (small, text) = restart(&log, &["--heap", "-Xmx324M"]);
    assert_eq!(verdict(&small), json!([false, 600_000, 0]));
    assert!(text.contains(" producer.id.expiration.ms=600000 "), "{text}");
}

#[test]
fn right_after_a_flood_the_broker_must_wait() {
    let (answer, text) = restart(&flood("restart_wait", 10, |_| AT_MS), &["--heap", "322m"]);
    assert_eq!(verdict(&answer), json!([false, 30_000, 30_000]));
    assert!(text.contains("stopped for 30s"), "{text}");
}

#[test]
fn only_more_heap_helps_with_future_times_or_one_large_partition() {
    for (log, why) in [
        (flood("restart_future", 10, |_| AT_MS * 1_000), "10,000 entries have a time in the future"),
        (flood("restart_large", 1, |_| AT_MS - 3_600_000), "all 10,000 entries of its largest partition"),
    ] {
        let (answer, text) = restart(&log, &["--heap", "322m"]);
        assert_eq!(verdict(&answer), json!([false, null, 0]));
        assert!(text.contains(why) && text.contains("-Xmx326m"), "{text}");
        assert!(restart(&log, &["--heap", "325m"]).0["producer_id_expiration_ms"].is_null());
        assert_eq!(verdict(&restart(&log, &["--heap", "326m"]).0), json!([true, 86_400_000, 0]));
    }
}

#[test]
fn the_entries_are_those_of_the_snapshot_and_of_the_batches_after_it() {
    let log = LogDir::new(directory("restart_snapshot"), 1);
    let old = |id, attributes| Batch { attributes, ..batch(id, 0, AT_MS - 100_000_000) };
    // The broker has dropped 1. The last batch of 2 is old, and the transaction of 4 is open.
    log.segment("orders-0", 5, &[batch(1, 0, AT_MS), batch(2, 0, AT_MS)]);
    log.write("orders-0", "00000000000000000007.snapshot", &snapshot(1, &[(2, AT_MS), (3, AT_MS)]));
    log.segment(
        "orders-0",
        7,
        &[old(2, 0), old(4, TRANSACTIONAL), old(5, TRANSACTIONAL), old(5, TRANSACTIONAL | CONTROL)],
    );
    let (answer, _) = restart(&log, &[]);
    assert_eq!(["entries_on_disk", "entries", "entries_not_expiring"].map(|field| &answer[field]), [4, 2, 1]);
}

#[test]
fn each_thread_of_each_directory_reads_a_whole_partition() {
    let home = directory("restart_threads");
    let [first, second] = ["a", "b"].map(|name| LogDir::new(home.join(name), 1));
    for (log, partition, ids) in [(&first, 0, 400), (&first, 1, 3_000), (&first, 2, 2_000), (&second, 3, 50)]
    {
        let expired: Vec<Batch> = (0..ids).map(|id| batch(id, 0, AT_MS - 100_000_000)).collect();
        log.segment(&format!("flood-{partition}"), 0, &expired);
    }
    let file = home.join("server.properties");
    let threads = |threads| format!("num.recovery.threads.per.data.dir={threads}");
    for (setting, at_once, fits) in
        [(threads(1), 3_050, true), (String::new(), 5_050, false), (threads(8), 5_450, false)]
    {
        fs::write(&file, setting).unwrap();
        let (answer, _) =
            restart(&first, &[second.0.to_str().unwrap(), file.to_str().unwrap(), "--heap", "322m"]);
        assert_eq!(
            json!([answer["entries"], answer["entries_read_at_once"], answer["fits"]]),
            json!([0, at_once, fits])
        );
    }
}

/// Each of the two alone would fit into the smaller heap.
#[test]
fn entries_that_stay_and_entries_that_are_read_share_the_heap() {
    let log = LogDir::new(directory("restart_shared"), 1);
    for (partition, age_ms) in [("young-0", 1_000_000), ("expired-0", 100_000_000)] {
        log.segment(partition, 0, &(0..3_000).map(|id| batch(id, 0, AT_MS - age_ms)).collect::<Vec<_>>());
    }
    assert_eq!(verdict(&restart(&log, &["--heap", "324m"]).0), json!([true, 86_400_000, 0]));
    assert_eq!(restart(&log, &["--heap", "322m"]).0["fits"], false);
}

#[test]
fn a_start_also_loads_partitions_that_serve_no_clients() {
    let log = LogDir::new(directory("restart_stray"), 1);
    let batches: Vec<Batch> = (0..100).map(|id| batch(id, 0, AT_MS)).collect();
    for name in ["flooded-0.0f-stray", "flooded-1.0f-delete", "orders-0.0f-future"] {
        log.segment(name, 0, &batches);
    }
    log.segment("orders-0", 0, &batches[..1]);
    let (answer, text) = restart(&log, &[]);
    assert_eq!(answer["entries"], 301);
    assert!(text.contains(" 1 in 1 batches"), "{text}");
}

#[test]
fn no_start_fits_beside_a_buffer_that_fills_the_heap() {
    let log = LogDir::new(directory("restart_buffer"), 1);
    let starts =
        |restart: &Value| json!([restart["cleaner_fits"], restart["fits"], restart["with_agent"]["fits"]]);
    for batches in [&[][..], &[batch(1, 0, AT_MS)]] {
        log.segment("orders-0", 0, batches);
        for heap in ["64M", "128M", "129M"] {
            let (answer, text) = restart(&log, &["--heap", heap]);
            assert_eq!(starts(&answer), json!([false, false, false]), "{heap}");
            assert!(answer["producer_id_expiration_ms"].is_null(), "{answer}");
            assert!(text.contains("buffer of 128.00 MiB leaves a broker too little"), "{text}");
            assert!(!text.contains("They fit") && !text.contains("the broker starts"), "{text}");
        }
    }
    let file = log.0.join("server.properties");
    fs::write(&file, "log.cleaner.dedupe.buffer.size=2097152").unwrap();
    let (answer, text) = restart(&log, &[file.to_str().unwrap(), "--heap", "128M"]);
    assert_eq!(starts(&answer), json!([true, true, true]));
    assert!(text.contains("They fit into the heap"), "{text}");
}
