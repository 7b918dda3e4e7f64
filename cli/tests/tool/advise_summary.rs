//! The first lines of `tollgate advise`, and whether their forecast comes true.

use proptest::prelude::*;
use serde_json::{Value, json};

use crate::common::batch::Batch;
use crate::common::broker::{LogDir, batch, snapshot};
use crate::common::{advice, directory, seeded};

const START_MS: i64 = 1_700_000_000_000;
const MINUTE_MS: i64 = 60_000;
const HOUR_MS: i64 = 60 * MINUTE_MS;
/// It leaves 1 MiB to the entries of a broker without the agent.
const HEAP: &str = "49m";
const ROOM_BYTES: f64 = 1_048_576.0;

/// One producer for each message.
fn leak(from_ms: i64, to_ms: i64, every_ms: i64) -> Vec<Batch> {
    (from_ms..=to_ms).step_by(every_ms as usize).map(|at_ms| batch(at_ms, 0, START_MS + at_ms)).collect()
}

fn log(test: &str, batches: &[Batch]) -> LogDir {
    let log = LogDir::new(directory(test), 1);
    log.segment("clicks-0", 0, batches);
    log
}

fn answer(log: &LogDir, settings: &str) -> Value {
    advice::json(log, &[&log.without_cleaner(settings), "--heap", HEAP])
}

/// The report up to its second heading.
fn summary(log: &LogDir, arguments: &[&str]) -> String {
    let text = advice::text(log, arguments);
    assert!(text.starts_with("Summary as of "), "{text}");
    text.split_once(" The log Read ").unwrap().0.to_owned()
}

fn assert_says(text: &str, sentences: &[&str]) {
    for said in sentences {
        assert!(text.contains(said), "{said}: {text}");
    }
}

#[test]
fn the_report_begins_with_the_leak_the_heap_and_the_agent_and_ends_with_the_quota() {
    let log = log("first", &leak(0, 20 * MINUTE_MS, 100));
    let arguments = ["--heap", "512m"];
    assert_says(
        &summary(&log, &arguments),
        &[
            "Leak: yes, in clicks (12,001 new producer IDs in its busiest hour).",
            "Now: 12,001 producer IDs in 12,001 entries: 3.16 MiB unpacked. clicks has 100.0 % of them.",
            "That does not fill the heap of 512.00 MiB.",
            "With the agent: it would pack entries in about 8h, which loses nothing. It would refuse nobody.",
            "To see what a running agent does, use: java -jar tollgate-kafka-agent.jar status",
            "A restart: fits into the heap, with the agent or without.",
            "A quota: not needed.",
        ],
    );
    assert_says(
        &summary(&log, &["--heap", "256m"]),
        &["Without the agent: the heap of 256.00 MiB would be full in about 8h.", "but may fail without it."],
    );
    assert_says(&summary(&log, &[]), &["the entries take up to 22", "such as --heap 6G"]);
    assert_says(
        &summary(&log, &["--heap", "128M"]),
        &["A restart: does not fit beside the log cleaner's buffer"],
    );
    let text = advice::text(&log, &arguments);
    assert!(text.find("What a restart needs").unwrap() < text.find("Optional quota").unwrap(), "{text}");
}

#[test]
fn a_quota_is_offered_only_for_a_heap_in_danger_and_with_its_risk() {
    let log = log("offer", &leak(0, HOUR_MS, 3_000));
    let settings = log.without_cleaner("");
    let risk = "messages of a throttled producer fail";
    // Of 1,201 producers, the burst admits 100, and the hour about 100 more.
    assert_says(&summary(&log, &[&settings, "--heap", HEAP]), &["A quota: optional.", "throttled 83.", risk]);
    assert_says(&summary(&log, &[]), &["A quota: only if the heap is in danger."]);
    assert_says(&advice::text(&log, &["--heap", "6G"]), &["A quota: not needed.", "does not endanger", risk]);
    for (heap, is_needed) in [(HEAP, true), ("6G", false)] {
        assert_eq!(
            advice::json(&log, &[&settings, "--heap", heap])["recommendation"]["is_needed"],
            is_needed
        );
    }
}

#[test]
fn the_advice_on_quotas_agrees_with_the_summary_about_a_likely_leak() {
    // 220 producers in eight seconds are too few to be certain, but they leave 11,000 entries.
    let log = LogDir::new(directory("likely"), 1);
    for partition in 0..50 {
        log.segment(&format!("orders-{partition}"), 0, &leak(0, 219 * 35, 35));
    }
    for (arguments, quota) in [
        (&["--heap", "512m"][..], "A quota: none offered"),
        (&[], "A quota: none offered"),
        (&["--heap", "64G"], "A quota: not needed"),
    ] {
        let text = advice::text(&log, arguments);
        assert_says(&text, &["Leak: likely.", quota, "A leak is likely", "counts them all as normal load"]);
        assert!(!text.contains("no leak"), "{text}");
    }
}

#[test]
fn no_topic_is_blamed_for_a_leak_that_spreads_over_many() {
    let log = LogDir::new(directory("spread"), 1);
    for tenant in 0..50 {
        let own: Vec<Batch> = (0..220).map(|n| batch(tenant * 1_000 + n, 0, START_MS + 35 * n)).collect();
        log.segment(&format!("tenant{tenant}-0"), 0, &own);
    }
    let text = summary(&log, &["--heap", "512m"]);
    assert_says(
        &text,
        &["New entries keep coming, spread over many topics.", "They are spread over 50 topics."],
    );
    assert!(!text.contains("tenant"), "{text}");
}

#[test]
fn a_deployment_at_the_end_of_a_log_is_no_flood() {
    let old = (0..=24).map(|hour| batch(9_000, 5, START_MS + hour * HOUR_MS));
    let deployed = (0..900).map(|id| batch(id, 0, START_MS + 24 * HOUR_MS));
    let log = log("deployment", &old.chain(deployed).collect::<Vec<_>>());
    assert_says(
        &summary(&log, &[&log.without_cleaner(""), "--heap", HEAP]),
        &[
            "Leak: none found.",
            "That does not fill the heap",
            "so it would pack none.",
            "A quota: not needed.",
        ],
    );
}

#[test]
fn a_leak_that_has_stopped_is_named_with_its_end() {
    let log = log("stopped", &leak(0, 20 * MINUTE_MS, 1_000));
    log.segment("orders-0", 0, &[batch(1, 5, START_MS + 25 * HOUR_MS)]);
    let text = summary(&log, &[&log.without_cleaner(""), "--heap", HEAP]);
    assert_says(
        &text,
        &["busiest hour, the last at 2023-11-14 22:33)", "assume 0 new entries", "does not fill"],
    );
}

/// Leaks in these hours, beside one producer that writes to the end.
fn log_with_pauses(test: &str, hours: &[(i64, i64)], every_ms: i64, end_hour: i64) -> LogDir {
    let leaks = hours.iter().flat_map(|(from, to)| leak(from * HOUR_MS, to * HOUR_MS, every_ms));
    let log = log(test, &leaks.collect::<Vec<_>>());
    log.segment(
        "orders-0",
        0,
        &(0..=end_hour).map(|hour| batch(1, 5, START_MS + hour * HOUR_MS)).collect::<Vec<_>>(),
    );
    log
}

#[test]
fn a_quiet_weekend_is_no_all_clear_if_friday_filled_the_heap() {
    let log = log_with_pauses("weekend", &[(0, 8)], 6_000, 60);
    // The broker's newest snapshot has dropped them all.
    log.write("clicks-0", &format!("{:020}.snapshot", 4_801), &snapshot(1, &[]));
    let share = "producer.id.quota.heap.share=0.001";
    let answer = answer(&log, share);
    assert_eq!(json!([answer["total"]["entries"], answer["forecast"]["peak_entries"]]), json!([1, 4_802]));
    assert_eq!(json!([answer["agent"]["packs"], answer["agent"]["disk_bytes"]]), json!([true, 64 * 4_802]));
    let text = summary(&log, &[&log.without_cleaner(share), "--heap", HEAP]);
    assert_says(
        &text,
        &[
            "1.26 MiB at 2023-11-15 06:13 UTC, would fill the heap",
            "need up to 300.12 KiB of disk",
            "A quota: optional",
        ],
    );
    assert!(!text.contains("does not fill"), "{text}");
}

#[test]
fn a_leak_that_ended_two_hours_ago_fills_no_heap() {
    // Each leaves 3,300 entries, and 3,799 fit.
    for (hours, expiration_hours) in [(1, 24), (6, 24), (16, 24), (60, 168)] {
        let log = log_with_pauses("ended", &[(0, hours)], hours * HOUR_MS / 3_300, hours + 2);
        let answer = answer(&log, &format!("producer.id.expiration.ms={}", expiration_hours * HOUR_MS));
        assert!(answer["forecast"]["heap_full_in_ms"].is_null(), "{hours}: {}", answer["forecast"]);
        assert_eq!(answer["forecast"]["peak_entries"], answer["total"]["entries"]);
    }
}

#[test]
fn a_nightly_job_fills_the_heap_only_if_its_runs_pile_up() {
    let nights = [(0, 1), (24, 25), (48, 49)];
    for end_hour in [51, 60, 71] {
        let large = answer(&log_with_pauses("nightly", &nights, 1_200, end_hour), "");
        assert!(large["forecast"]["heap_full_in_ms"].is_null(), "{}", large["forecast"]);
        let week = "producer.id.expiration.ms=604800000";
        let small = answer(&log_with_pauses("nightly", &nights, 4_000, end_hour), week);
        assert!(small["forecast"]["heap_full_in_ms"].as_u64() > Some(0), "{}", small["forecast"]);
    }
}

#[test]
fn a_new_leak_shows_its_pace_beside_an_old_one() {
    let log = log("second", &leak(0, 50 * HOUR_MS, 30_000));
    log.segment("views-0", 0, &leak(49 * HOUR_MS + 1, 50 * HOUR_MS + 1, 6_000));
    assert_eq!(answer(&log, "")["forecast"]["new_entries_per_hour"], 120 + 600);
}

#[test]
fn a_leak_of_a_few_minutes_is_not_spread_over_the_whole_log() {
    let log = log("young", &leak(23 * HOUR_MS, 23 * HOUR_MS + 6 * MINUTE_MS, 200));
    log.segment("orders-0", 0, &[0, 12, 23].map(|hour| batch(1, 5, START_MS + hour * HOUR_MS)));
    let per_hour = answer(&log, "")["forecast"]["new_entries_per_hour"].as_u64().unwrap();
    assert!(per_hour.abs_diff(18_000) < 200, "{per_hour}");
}

#[test]
fn the_timestamps_of_a_leak_decide_whether_it_fills_the_heap() {
    let full_in_hours = |unit: fn(i64) -> i64| {
        let slow = leak(0, HOUR_MS, 30_000).into_iter().map(|it| Batch { time_ms: unit(it.time_ms), ..it });
        let forecast = answer(&log("units", &slow.collect::<Vec<_>>()), "")["forecast"].take();
        (forecast["heap_full_in_ms"].as_i64().map(|ms| ms / HOUR_MS), forecast["peak_entries"].is_null())
    };
    assert_eq!(full_in_hours(|ms| ms), (None, false));
    // 3,799 entries fit, and 120 come in an hour.
    assert_eq!(full_in_hours(|ms| ms * 1_000), (Some(30), true));
    assert_eq!(full_in_hours(|ms| ms / 1_000), (None, false));
}

#[test]
fn each_action_of_the_agent_has_its_time() {
    // Entries move to disk from 1,605, and the index of 438,442 reaches the refusal threshold.
    let share = "producer.id.quota.heap.share=0.001";
    let minutes = |log: &LogDir| {
        let forecast = answer(log, share)["forecast"].take();
        let times = ["packs_in_ms", "moves_to_disk_in_ms", "refuses_in_ms"];
        json!(times.map(|it| forecast[it].as_i64().map(|ms| ms / MINUTE_MS)))
    };
    let said = |log: &LogDir| summary(log, &[&log.without_cleaner(share), "--heap", HEAP]);

    let slow = log("slow", &leak(0, 20 * MINUTE_MS, 1_000));
    assert_eq!(minutes(&slow), json!([0, 6, null]));
    assert_says(&said(&slow), &["It would move entries to disk in about 7m.", "It would refuse nobody."]);

    let fast = log("fast", &leak(0, 3 * MINUTE_MS, 100));
    assert_eq!(minutes(&fast), json!([0, 0, 731]));
    assert_says(&said(&fast), &["heaviest clients in about 12h."]);

    let busy = log("busy", &(0..9_000).map(|id| batch(id, 7, START_MS)).collect::<Vec<_>>());
    assert_eq!(minutes(&busy), json!([0, 0, null]));
    assert_says(&said(&busy), &["would be full already.", "It would move entries to disk already."]);
}

proptest! {
    #![proptest_config(seeded(12))]

    /// The leak goes on, and a later run counts what the broker then keeps.
    #[test]
    fn the_heap_is_full_when_the_forecast_said_so(
        every_ms in 1_000..6_000i64,
        ran_minutes in 16..60i64,
        expiration_minutes in 60..300i64,
    ) {
        let settings = format!("producer.id.expiration.ms={}", expiration_minutes * MINUTE_MS);
        let after = |ms: i64| answer(&log("comes_true", &leak(0, ran_minutes * MINUTE_MS + ms, every_ms)), &settings);
        let filled = |ms: i64| after(ms)["total"]["heap_bytes"].as_f64().unwrap() / ROOM_BYTES;
        if let Some(in_ms) = after(0)["forecast"]["heap_full_in_ms"].as_i64() {
            let filled = filled(in_ms);
            prop_assert!((0.95..1.05).contains(&filled), "{filled}");
        } else {
            prop_assert!(filled(expiration_minutes * MINUTE_MS) < 1.0);
        }
    }
}
