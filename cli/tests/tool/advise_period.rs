//! The time that `tollgate advise` takes a log to cover.

use crate::common::advice::{json, text};
use crate::common::batch::Batch;
use crate::common::broker::{LogDir, batch};
use crate::common::directory;

const HOUR: i64 = 3_600_000;
const DAY: i64 = 24 * HOUR;
const END: i64 = 1_700_000_000_000 / HOUR * HOUR;
const TOO_SHORT: &str = "too short to show what is usual";

/// A new producer each hour, up to `END`.
fn hourly(first_id: i64, hours: i64) -> Vec<Batch> {
    (0..=hours).map(|hour| batch(first_id + hour, 0, END - (hours - hour) * HOUR)).collect()
}

/// The hours from the beginning of the report to its end, and those that it takes as covered.
fn hours(log: &LogDir) -> [i64; 2] {
    let answer = json(log, &[]);
    let ms = |field: &str| answer[field].as_i64().unwrap();
    [ms("to_ms") - ms("from_ms"), ms("covered_ms")].map(|ms| ms / HOUR)
}

#[test]
fn a_week_of_kafkas_own_topics_does_not_hide_a_short_retention() {
    let log = LogDir::new(directory("own_topics"), 1);
    log.segment("events-0", 5_000, &hourly(0, 3));
    log.segment("__cluster_metadata-0", 0, &[batch(-1, -1, END - 7 * DAY), batch(-1, -1, END)]);
    log.segment("__consumer_offsets-0", 0, &hourly(1_000, 168));
    assert_eq!(hours(&log), [3, 3]);
    assert!(text(&log, &[]).contains(&format!("The log covers only 3h, which is {TOO_SHORT}")));
}

#[test]
fn one_topic_does_not_decide_however_many_partitions_it_has() {
    for (usual, odd) in [(3, 168), (168, 3)] {
        let log = LogDir::new(directory("one_topic"), 1);
        log.segment("a-0", 0, &hourly(0, usual));
        log.segment("b-0", 0, &hourly(1_000, usual));
        for partition in 0..5 {
            log.segment(&format!("odd-{partition}"), 0, &hourly(2_000, odd));
        }
        assert_eq!(hours(&log), [usual; 2]);
        assert_eq!(text(&log, &[]).contains(TOO_SHORT), usual == 3);
    }
}

#[test]
fn a_topic_with_a_short_retention_is_named() {
    let log = LogDir::new(directory("named"), 1);
    log.segment("a-0", 0, &hourly(0, 168));
    log.segment("b-0", 70, &hourly(1_000, 168));
    log.segment("clicks-0", 70, &hourly(2_000, 3));
    assert!(text(&log, &[]).contains("In 1 topic, such as clicks, the log covers less than a day"));
}

#[test]
fn one_record_does_not_decide() {
    let uptime = 20 * DAY;
    for time_ms in [uptime, END - 800 * DAY, END - 2 * DAY] {
        for (producer_id, partition) in [(-1, "dlq-0"), (999, "dlq-0"), (999, "orders-0"), (0, "orders-0")] {
            let log = LogDir::new(directory("one_record"), 1);
            log.segment("orders-0", 0, &hourly(0, 5));
            let file = std::fs::File::open(log.segment(partition, 6, &[batch(producer_id, 0, time_ms)]));
            let written = std::time::UNIX_EPOCH + std::time::Duration::from_millis(END as u64);
            file.unwrap().set_modified(written).unwrap();
            assert_eq!(hours(&log), [5, 5], "{time_ms} of {producer_id} in {partition}");
        }
    }
}

/// Taken for seconds, these ten minutes would be a week.
#[test]
fn an_uptime_of_three_weeks_is_not_taken_for_seconds() {
    let log = LogDir::new(directory("uptime"), 1);
    log.segment("a-0", 0, &(0..600).map(|id| batch(id, 0, 19 * DAY + id * 1_000)).collect::<Vec<_>>());
    let answer = json(&log, &[]);
    assert_eq!(answer["odd_times"]["uptime"]["count"], 600);
    assert!(answer["total"]["new_per_hour"]["most"].as_u64() >= Some(300), "{}", answer["total"]);
}
