//! What `tollgate advise --heap` says about the agent's heap budget.

use std::fs;

use crate::common::batch::Batch;
use crate::common::broker::{LogDir, TRANSACTIONAL, batch};
use crate::common::{directory, tollgate};
use serde_json::{Value, json};

const AT: &str = "2023-11-14T22:13:20Z";
const AT_MS: i64 = 1_700_000_000_000;
const MINUTE_MS: i64 = 60_000;
/// With this share of the heap, as many packed entries fit as unpacked ones with the default.
const SHARE: f64 = 0.25 * 16.0 / 440.0;
/// With that share, entries move to disk from 1,191.
const SMALL: &str = "4m";

/// The JSON and the text.
fn advise(log: &LogDir, arguments: &[&str]) -> (Value, String) {
    let run = |more: &[&str]| {
        let output =
            tollgate("advise").arg(&log.0).args(["--at", AT]).args(arguments).args(more).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    (
        serde_json::from_str(&run(&["--json"])).unwrap(),
        run(&[]).split_whitespace().collect::<Vec<_>>().join(" "),
    )
}

/// With the share [`SHARE`].
fn advise_with_small_share(log: &LogDir, arguments: &[&str]) -> (Value, String) {
    let file = log.without_cleaner(&format!("producer.id.quota.heap.share={SHARE}"));
    advise(log, &[&[file.as_str()], arguments].concat())
}

/// 1,000 producer IDs, each in ten partitions.
fn log(test: &str, batch: impl Fn(i64) -> Batch) -> LogDir {
    let log = LogDir::new(directory(test), 1);
    let batches: Vec<Batch> = (0..1_000).map(batch).collect();
    for partition in 0..10 {
        log.segment(&format!("flood-{partition}"), 0, &batches);
    }
    log
}

fn one_id_a_minute(id: i64) -> Batch {
    batch(id, 0, AT_MS - (999 - id) * MINUTE_MS)
}

fn verdict(answer: &Value) -> Value {
    json!(["step", "disk_bytes", "new_entries_per_hour"].map(|field| &answer["agent"][field]))
}

#[test]
fn within_the_budget_nothing_changes() {
    let log = log("heap_within", one_id_a_minute);
    let (answer, text) = advise(&log, &["--heap", "6G"]);
    assert_eq!(verdict(&answer), json!(["none", 0, 600]));
    assert_eq!(answer["restart"]["with_agent"], json!({"entries": 10_000, "fits": true}));
    for said in [
        "3,660,483 entries of 440 bytes",
        "50,331,648 entries: 5,033,164 IDs in 10 partitions each",
        "so it would pack none. It would refuse nobody.",
        "producer.id.quota.heap.share=0.25",
        "the broker starts and keeps all 10,000",
    ] {
        assert!(text.contains(said), "{said}: {text}");
    }
    let (answer, text) = advise(&log, &[]);
    assert!(answer["agent"].is_null() && answer["restart"]["with_agent"].is_null(), "{answer}");
    assert!(text.contains("such as --heap 6G"), "{text}");
    // That mode switches the budget off, so the report may only warn of it.
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let warning = "protects the heap meanwhile, but not with producer.id.quota.mode=observe";
    assert!(!words.replace(warning, "").contains("observe"), "{text}");
}

#[test]
fn over_the_budget_all_producers_stay_packed() {
    let (answer, text) = advise(&log("heap_packs", one_id_a_minute), &["--heap", SMALL]);
    assert_eq!((verdict(&answer), &answer["agent"]["packs"]), (json!(["none", 0, 600]), &json!(true)));
    assert_eq!(answer["restart"]["with_agent"]["entries"], 10_000);
    assert!(
        text.contains("it would pack entries already, which loses nothing. It would refuse nobody."),
        "{text}"
    );
}

#[test]
fn over_the_budget_when_packed_entries_move_to_disk() {
    let log = log("heap_over", one_id_a_minute);
    let page = directory("heap_over_page").join("report.html");
    let (answer, text) = advise_with_small_share(&log, &["--heap", SMALL, "--html", page.to_str().unwrap()]);
    // At the peak, the broker keeps the IDs of 1,441 minutes.
    assert_eq!(verdict(&answer), json!(["none", 64 * 14_410, 600]));
    assert_eq!(answer["restart"]["with_agent"], json!({"entries": 10_000, "fits": true}));
    let page = fs::read_to_string(page).unwrap();
    for said in [
        "It would move entries to disk already. At their peak, the entries need up to 900.62 KiB of disk",
        "It would refuse nobody.",
        "the broker starts and keeps all 10,000",
    ] {
        assert!(text.contains(said) && page.contains(said), "{said}: {text}");
    }
}

/// The index of this flood would outgrow the tiny budget if the flood went on.
#[test]
fn a_flood_of_a_few_minutes_keeps_its_pace_unless_it_is_over() {
    let flood = |until_ms: i64| log("heap_flood", |id| batch(id, 0, until_ms - (999 - id) * 100));
    let (answer, text) = advise_with_small_share(&flood(AT_MS), &["--heap", "8m"]);
    assert_eq!(answer["agent"]["step"], "refuse");
    // The tool counts by whole seconds, and the flood lasts for 100.
    assert!(answer["agent"]["new_entries_per_hour"].as_u64().unwrap().abs_diff(360_000) <= 3_600, "{answer}");
    assert!(text.contains("It would refuse new producers from the heaviest clients in about"), "{text}");

    let over = flood(AT_MS - 58 * MINUTE_MS);
    let (answer, text) = advise_with_small_share(&over, &["--heap", "8m"]);
    assert_eq!(answer["agent"]["step"], "none");
    assert!(text.contains("Leak: yes, in flood") && text.contains("times below are rough"), "{text}");
    assert!(!text.contains("early to tell"), "two verdicts: {text}");
    assert!(text.contains("(100.0 % of those old enough to tell)"), "{text}");
}

#[test]
fn too_many_long_lived_producers_need_disk() {
    let (answer, text) =
        advise_with_small_share(&log("heap_active", |id| batch(id, 7, AT_MS)), &["--heap", SMALL]);
    assert_eq!(verdict(&answer), json!(["none", 640_000, 0]));
    assert!(text.contains("It would move entries to disk already"), "{text}");
}

#[test]
fn a_start_with_the_agent_has_room_for_entries_with_future_times_but_not_for_open_transactions() {
    let future = log("heap_future", |id| batch(id, 0, AT_MS * 1_000));
    let (answer, text) = advise_with_small_share(&future, &["--heap", SMALL]);
    assert_eq!(answer["restart"]["with_agent"], json!({"entries": 10_000, "fits": true}));
    assert!(answer["agent"]["disk_bytes"].is_null() && text.contains("more and more disk"), "{text}");
    let open = log("heap_open", |id| Batch { attributes: TRANSACTIONAL, ..batch(id, 0, AT_MS) });
    let (answer, text) = advise(&open, &[&open.without_cleaner(""), "--heap", SMALL]);
    assert_eq!(answer["restart"]["with_agent"], json!({"entries": 10_000, "fits": false}));
    assert!(text.contains("10,000 have an open transaction"), "{text}");
}
