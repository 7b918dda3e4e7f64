//! `tollgate advise` on logs with odd timestamps. `OddLogsIT` shows that brokers keep the same IDs.

use std::collections::HashMap;
use std::fs::File;
use std::time::{Duration, UNIX_EPOCH};

use crate::common::broker::{LogDir, batch, snapshot};
use crate::common::{directory, tollgate};
use proptest::prelude::*;
use serde_json::{Value, json};

const HOUR: i64 = 3_600_000;
const DAY: i64 = 24 * HOUR;
const END: i64 = 1_700_000_000_000 / HOUR * HOUR;
/// The kind, a timestamp, and whether the broker keeps its producer at `END`.
const TIMES: [(&str, i64, bool); 11] = [
    ("missing", -1, false),
    ("missing", 0, false),
    ("missing", i64::MIN, false),
    ("uptime", 5 * DAY, false),
    ("seconds", END / 1_000, false),
    ("microseconds", (END - 3 * DAY) * 1_000, true),
    ("nanoseconds", END * 1_000_000, true),
    ("future", 4 * END, true),
    ("future", i64::MAX, true),
    ("event-time", END - 5 * HOUR, true),
    ("event-time", END - DAY, false),
];

fn text(log: &LogDir, arguments: &[&str]) -> String {
    let output = tollgate("advise").arg(&log.0).args(arguments).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn advise(log: &LogDir) -> Value {
    serde_json::from_str(&text(log, &["--json"])).unwrap()
}

#[test]
fn each_kind_has_one_warning_with_a_count() {
    for (kind, time, is_kept) in TIMES {
        let log = LogDir::new(directory("times_kinds"), 1);
        log.segment("a-0", 0, &[batch(1, 0, END), batch(2, 0, time), batch(3, 0, time)]);
        log.segment("b-0", 0, &[batch(1, 0, END), batch(4, 0, time)]);
        let answer = advise(&log);
        assert_eq!(answer["odd_times"], json!({kind: {"count": 3, "partition": "a-0"}}));
        assert_eq!(
            [&answer["total"]["new"], &answer["total"]["alive"]],
            [4, if is_kept { 4 } else { 1 }],
            "{time}"
        );
        assert_eq!(text(&log, &[]).matches(": 3, such as in a-0.").count(), 1);
    }
}

#[test]
fn batches_without_times_are_spread_between_the_times_of_the_files() {
    let log = LogDir::new(directory("times_files"), 1);
    let timeless: Vec<_> = (0..1_000).map(|id| batch(id, 0, -1)).collect();
    for (offset, batches, ms) in [(0, &[batch(-1, -1, -1)][..], END - 10 * HOUR), (1, &timeless, END - 1)] {
        let file = File::open(log.segment("a-0", offset, batches)).unwrap();
        file.set_modified(UNIX_EPOCH + Duration::from_millis(ms as u64)).unwrap();
    }
    assert_eq!(advise(&log)["new_by_hour"], json!({"first_hour_ms": END - 10 * HOUR, "new": vec![100; 10]}));
}

#[test]
fn batches_without_times_are_spread_between_their_neighbours() {
    let log = LogDir::new(directory("times_neighbours"), 1);
    let time = |id| if id % 16 == 0 { END + id * HOUR / 8 } else { -1 };
    log.segment("a-0", 0, &(0..=32).map(|id| batch(id, 0, time(id))).collect::<Vec<_>>());
    assert_eq!(advise(&log)["new_by_hour"]["new"], json!([8, 8, 8, 8, 1]));
}

#[test]
fn a_clock_that_is_ahead_does_not_expire_other_producers() {
    let log = LogDir::new(directory("times_ahead"), 1);
    let now = jiff::Timestamp::now().as_millisecond();
    log.segment("a-0", 0, &[batch(1, 0, now), batch(2, 0, now + 55 * 60_000)]);
    assert!(text(&log, &["--expiration", "30m"]).contains(" 2 in 2 entries"));
}

#[test]
fn producers_of_years_ago_change_neither_the_usual_hour_nor_the_quota() {
    let log = LogDir::new(directory("times_old"), 1);
    log.segment("a-0", 0, &(0..2_000).map(|id| batch(id, 0, END + id * HOUR / 20)).collect::<Vec<_>>());
    log.segment(
        "a-1",
        0,
        &(0..60).map(|n| batch(5_000 + n, 0, END - (1_100 - 10 * n) * DAY)).collect::<Vec<_>>(),
    );
    let answer = advise(&log);
    assert_eq!(answer["total"]["new_per_hour"], json!({"hours": 160, "median": 20, "p95": 20, "most": 20}));
    assert_eq!(
        [&answer["candidates"][0]["rate_per_hour"], &answer["candidates"][0]["throttled_share"]],
        [50.0, 0.0]
    );
}

proptest! {
    #![proptest_config(crate::common::seeded(40))]

    #[test]
    fn the_last_timestamp_of_an_id_decides_in_batches_and_in_snapshots(
        uses in prop::collection::vec((0..12i64, prop::sample::select(&TIMES[..])), 1..40),
        roll: prop::sample::Index,
        is_deleted: bool,
    ) {
        let log = LogDir::new(directory("times_random"), 1);
        log.segment("clock-0", 0, &[batch(-1, -1, END)]);
        let batches: Vec<_> = uses.iter().map(|(id, time)| batch(*id, 0, time.1)).collect();
        let (old, new) = batches.split_at(roll.index(batches.len()));
        if !is_deleted {
            log.segment("a-0", 0, old);
        }
        let state: HashMap<_, _> = old.iter().map(|it| (it.producer_id, it.time_ms)).collect();
        log.write("a-0", &format!("{:020}.snapshot", old.len()), &snapshot(1, &Vec::from_iter(state)));
        log.segment("a-0", old.len() as i64, new);
        let kept = HashMap::<_, _>::from_iter(uses).values().filter(|time| time.2).count();
        let total = &advise(&log)["total"];
        prop_assert_eq!([&total["entries"], &total["alive"]], [kept; 2]);
    }
}
