//! `tollgate advise` on a broker whose agent has packed producers.

use std::path::{Path, PathBuf};
use std::{fs, io};

use serde_json::{Value, json};

use crate::common::broker::{LogDir, batch, snapshot};
use crate::common::packed::{self, Row, one_shot};
use crate::common::{advice, directory, tollgate};

const AT: [&str; 2] = ["--at", "2023-11-14T22:13:20Z"];
const AT_MS: i64 = 1_700_000_000_000;
const EXPIRED_MS: i64 = AT_MS - 100_000_000;

fn one_shots(ids: impl Iterator<Item = i64>) -> Vec<Row> {
    ids.map(|id| one_shot(id, AT_MS)).collect()
}

/// The snapshot has 10 entries, and the agent's file 1,000 more. Their batches are gone.
fn flooded(test: &str) -> (LogDir, PathBuf) {
    let log = LogDir::new(directory(test), 1);
    let newest: Vec<_> = (1_000..1_010).map(|id| (id, AT_MS)).collect();
    let file = packed::write(&log, "flood-0", 1_010, &newest, &one_shots(0..1_000));
    log.segment("flood-0", 1_010, &[]);
    (log, file)
}

/// What the broker keeps, what Kafka's files have, and what only the agent's files have.
fn entries(answer: &Value) -> Value {
    let restart = &answer["restart"];
    json!([answer["total"]["entries"], restart["entries_on_disk"], restart["packed_entries_on_disk"]])
}

#[test]
fn packed_entries_are_kept_but_only_a_start_with_the_agent_loads_them() {
    let (log, _) = flooded("packed_kept");
    let settings = log.without_cleaner("");
    let arguments = [&AT[..], &[&settings, "--heap", "1m"]].concat();
    let answer = advice::json(&log, &arguments);
    assert_eq!(entries(&answer), json!([1_010, 10, 1_000]));
    assert_eq!([&answer["read"]["packed_files"], &answer["total"]["alive"]], [1, 1_010]);
    assert_eq!([&answer["findings"], &answer["odd_times"]], [&json!([]), &json!({})]);
    assert_eq!([&answer["agent"]["entries"], &answer["agent"]["packs"]], [&json!(1_010), &json!(true)]);
    let restart = &answer["restart"];
    assert_eq!(["entries", "packed_entries", "entries_read_at_once"].map(|it| &restart[it]), [10, 1_000, 10]);
    assert_eq!(restart["with_agent"], json!({"entries": 1_010, "fits": true}));
    let text = advice::text(&log, &arguments);
    for said in [
        "The agent has packed producers in 1 partition.",
        "without the agent keeps 10 of 10 entries on disk: 2.70 KiB of heap. It forgets the packed entries, 1,000 more",
        "With the agent, the broker starts and keeps all 1,010.",
    ] {
        assert!(text.contains(said), "{said}: {text}");
    }
}

#[test]
fn the_idle_file_of_an_older_agent_is_ignored() {
    let (log, _) = flooded("packed_idle");
    log.write("flood-0", "tollgate.idle", b"any content");
    let answer = advice::json(&log, &AT);
    assert_eq!((entries(&answer), &answer["findings"]), (json!([1_010, 10, 1_000]), &json!([])));
}

#[test]
fn kafkas_files_may_have_the_digits_of_its_locale() {
    for zero in ['۰', '٠', '०'] {
        let (log, packed_file) = flooded("packed_digits");
        log.segment("flood-0", 1_010, &[batch(5_000, 0, AT_MS)]);
        let digits: String = format!("{:020}", 1_010)
            .bytes()
            .filter_map(|digit| (zero..).nth((digit - b'0').into()))
            .collect();
        for extension in ["log", "snapshot"] {
            let file = packed_file.with_extension(extension);
            fs::rename(&file, file.with_file_name(&digits).with_extension(extension)).unwrap();
        }
        let answer = advice::json(&log, &AT);
        assert_eq!(
            (entries(&answer), &answer["findings"]),
            (json!([1_011, 11, 1_000]), &json!([])),
            "{zero}"
        );
    }
}

#[test]
fn a_start_with_the_agent_loads_packed_entries_in_any_mode() {
    let (log, _) = flooded("packed_modes");
    let file = log.0.join("server.properties");
    for setting in ["mode=observe", "mode=off", "heap.share=0"] {
        fs::write(&file, format!("producer.id.quota.{setting}")).unwrap();
        let arguments = [&AT[..], &[file.to_str().unwrap(), "--heap", "1G"]].concat();
        assert_eq!(advice::json(&log, &arguments)["restart"]["with_agent"]["entries"], 1_010, "{setting}");
        let text = advice::text(&log, &arguments);
        assert!(text.contains("keeps all 1,010") && !text.contains("like one without it"), "{text}");
    }
}

#[test]
fn the_snapshot_and_later_batches_win_over_the_file() {
    let log = LogDir::new(directory("packed_wins"), 1);
    let rows = [one_shot(1, AT_MS), one_shot(2, EXPIRED_MS), one_shot(3, EXPIRED_MS), one_shot(4, AT_MS)];
    packed::write(&log, "orders-0", 9, &[(1, EXPIRED_MS)], &rows);
    log.segment("orders-0", 9, &[batch(2, 1, AT_MS)]);
    let answer = advice::json(&log, &AT);
    assert_eq!(entries(&answer), json!([2, 2, 2]));
    assert_eq!([&answer["restart"]["entries"], &answer["restart"]["packed_entries"]], [1, 1]);
}

#[test]
fn an_odd_time_in_both_files_is_counted_once() {
    let log = LogDir::new(directory("packed_odd"), 1);
    let micros = AT_MS * 1_000;
    packed::write(&log, "orders-0", 9, &[(1, micros)], &[one_shot(1, micros), one_shot(2, micros)]);
    let answer = advice::json(&log, &AT);
    assert_eq!(answer["odd_times"]["microseconds"]["count"], 2, "{}", answer["odd_times"]);
}

#[test]
fn after_a_crash_a_broker_without_the_agent_replays_the_active_segment() {
    let log = LogDir::new(directory("packed_crash"), 1);
    let batches: Vec<_> = (0..5_000).map(|id| batch(id, 0, AT_MS)).collect();
    log.segment("flood-0", 0, &batches[..1_000]);
    log.segment("flood-0", 1_000, &batches[1_000..]);
    packed::write(&log, "flood-0", 5_000, &[(4_999, AT_MS)], &one_shots(0..4_999));
    let settings = log.without_cleaner("");
    let arguments = [&AT[..], &[&settings, "--heap", "1m"]].concat();
    assert_eq!(entries(&advice::json(&log, &arguments)), json!([5_000, 4_000, 1_000]));
    assert!(
        advice::text(&log, &arguments)
            .contains("remove the agent. Kafka's snapshots then hold at most 595 entries.")
    );
    // A stock broker with this heap might hold them all, so a clean stop leaves whole snapshots.
    let text = advice::text(&log, &[&AT[..], &[&settings, "--heap", "8m"]].concat());
    assert!(text.contains("may fail without it") && !text.contains("then hold at most"), "{text}");

    fs::write(log.0.join(".kafka_cleanshutdown"), "").unwrap();
    let answer = advice::json(&log, &[&AT[..], &[&settings, "--heap", "65m"]].concat());
    assert_eq!((entries(&answer), &answer["restart"]["fits"]), (json!([5_000, 1, 4_999]), &json!(true)));
}

#[test]
fn a_file_that_cannot_be_used_is_named_and_the_snapshot_still_counts() {
    type Spoil = fn(&Path) -> io::Result<()>;
    fn change(file: &Path, at: usize) -> io::Result<()> {
        let mut bytes = fs::read(file)?;
        bytes[at] ^= 3;
        fs::write(file, bytes)
    }
    let cases: [(&str, &str, Spoil); 5] = [
        ("missing-packed-file", "is missing", |file| fs::remove_file(file)),
        ("damaged-packed-file", "its checksum is wrong", |file| change(file, 900)),
        ("unknown-packed-file-version", "of version 769", |file| change(file, 4)),
        ("stale-packed-file", "for another snapshot", |file| fs::write(file, packed::file(1_010, &[]).0)),
        ("unreadable", "not a regular file", |file| {
            fs::remove_file(file).and_then(|()| fs::create_dir(file))
        }),
    ];
    for (kind, said, spoil) in cases {
        let (log, file) = flooded(kind);
        spoil(&file).unwrap();
        let output = tollgate("advise").arg(&log.0).args(AT).arg("--json").output().unwrap();
        let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!((output.status.code(), entries(&answer)), (Some(2), json!([10, 10, 0])), "{kind}");
        assert_eq!(answer["findings_by_kind"], json!({kind: 1}));
        assert_eq!(answer["restart"]["removal"]["has_gaps"], true);
        assert_eq!(answer["findings"][0]["file"], file.to_str().unwrap());
        let text = answer["findings"][0]["text"].as_str().unwrap();
        assert!(text.contains(said) && text.contains("(1,000) count only if"), "{text}");
    }
}

#[test]
fn only_a_start_with_the_agent_finds_the_entries_of_a_lost_file_in_the_log() {
    let (log, file) = flooded("packed_lost");
    let batches: Vec<_> = (400..1_010).map(|id| batch(id, 0, AT_MS)).collect();
    log.segment("flood-0", 400, &batches);
    fs::remove_file(file).unwrap();
    let output = tollgate("advise").arg(&log.0).args(AT).arg("--json").output().unwrap();
    assert_eq!(entries(&serde_json::from_slice(&output.stdout).unwrap()), json!([610, 10, 600]));
}

/// A broker without the agent has written the snapshot again, and has deleted an older one.
#[test]
fn a_file_that_no_snapshot_names_is_a_leftover() {
    let (log, file) = flooded("packed_leftover");
    log.write("flood-0", "00000000000000001010.snapshot", &snapshot(1, &[(1_009, AT_MS)]));
    log.write("flood-0", "00000000000000000500.tollgate", &fs::read(file).unwrap());
    let answer = advice::json(&log, &AT);
    assert_eq!((entries(&answer), &answer["findings_by_kind"]), (json!([1, 1, 0]), &json!({"leftover": 2})));
}

#[test]
fn after_a_damaged_snapshot_the_older_one_and_its_file_are_read() {
    let (log, _) = flooded("packed_older");
    log.write("flood-0", "00000000000000002000.snapshot", b"cut");
    let output = tollgate("advise").arg(&log.0).args(AT).arg("--json").output().unwrap();
    assert_eq!(entries(&serde_json::from_slice(&output.stdout).unwrap()), json!([1_010, 10, 1_000]));
}

#[test]
fn more_packed_entries_than_the_memory_holds_are_estimated() {
    let log = LogDir::new(directory("packed_many"), 1);
    packed::write(&log, "flood-0", 100_000, &[], &one_shots(0..100_000));
    let answer = advice::json(&log, &[&AT[..], &["--memory", "1"]].concat());
    assert!(answer["sampled_one_in"].as_u64().unwrap() >= 32, "{}", answer["sampled_one_in"]);
    let entries = answer["restart"]["packed_entries"].as_u64().unwrap();
    assert!((95_000..105_000).contains(&entries), "{entries}");
    assert_eq!(answer["restart"]["removal"]["has_gaps"], true);
}

#[test]
fn a_removal_forgets_only_what_neither_the_snapshot_nor_the_log_brings_back() {
    let log = LogDir::new(directory("packed_removal"), 1);
    let minutes_ago = |minutes: i64| AT_MS - minutes * 60_000;
    let rows = [(1, 90), (2, 40), (3, 5), (4, 1)].map(|(id, minutes)| one_shot(id, minutes_ago(minutes)));
    packed::write(&log, "orders-0", 5, &[(4, minutes_ago(1))], &rows);
    log.segment("orders-0", 3, &[batch(3, 0, minutes_ago(5)), batch(4, 0, minutes_ago(1))]);
    packed::write(&log, "older-0", 5, &[], &[one_shot(1, minutes_ago(60))]);
    let removal = || {
        let removal = advice::json(&log, &AT)["restart"]["removal"].take();
        json!(["youngest_idle_ms", "is_stopped_cleanly", "has_gaps"].map(|field| &removal[field]))
    };
    assert_eq!(removal(), json!([2_400_000, false, false]));
    let text = advice::text(&log, &AT);
    assert!(
        text.contains("has been idle for 40m.") && text.contains("exact only after a clean shutdown"),
        "{text}"
    );

    fs::write(log.0.join(".kafka_cleanshutdown"), "").unwrap();
    assert_eq!(removal(), json!([300_000, true, false]));
    assert!(!advice::text(&log, &AT).contains("exact only"));
}

#[test]
fn a_removal_forgets_no_expired_producer_and_one_from_the_future_is_not_idle() {
    for (time_ms, idle_ms, said) in
        [(EXPIRED_MS, None, "would forget no producer."), (AT_MS * 1_000, Some(0), "has been idle for 0s.")]
    {
        let log = LogDir::new(directory("packed_removal_times"), 1);
        packed::write(&log, "orders-0", 5, &[(2, AT_MS)], &[one_shot(1, time_ms)]);
        assert_eq!(advice::json(&log, &AT)["restart"]["removal"]["youngest_idle_ms"], json!(idle_ms));
        assert!(advice::text(&log, &AT).contains(said), "{said}");
    }
}
