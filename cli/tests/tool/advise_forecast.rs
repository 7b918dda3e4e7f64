//! Shows `tollgate advise` the beginning of a workload, and compares its forecast with the rest.

use proptest::prelude::*;
use serde_json::Value;

use crate::common::batch::Batch;
use crate::common::broker::{LogDir, batch};
use crate::common::transaction_log::{State, batch_of, tombstone};
use crate::common::{advice, directory, seeded};

const START_MS: i64 = 1_700_000_000_000;
const MINUTE_MS: i64 = 60_000;
const HOUR_MS: i64 = 60 * MINUTE_MS;
/// A heap of 49 MiB leaves so much to the state of a broker without the agent.
const ROOM_BYTES: f64 = 1_048_576.0;

/// From some time on, jobs start new producers, or take new transactional IDs. Beside them, one
/// producer writes all the time. Times count from `START_MS`.
#[derive(Clone, Debug)]
struct Workload {
    takes_ids: bool,
    from_ms: i64,
    job_every_ms: i64,
    /// A producer writes at its beginning and at its end.
    life_ms: i64,
    expiration_ms: i64,
    /// What the jobs add within one expiration, in rooms.
    rooms: f64,
}

impl Workload {
    fn bytes_each(&self) -> f64 {
        if self.takes_ids { 1_000.0 } else { 317.0 }
    }

    /// When each producer begins.
    fn starts(&self, until_ms: i64) -> Vec<i64> {
        let per_job = self.rooms * ROOM_BYTES / self.bytes_each() * self.job_every_ms as f64
            / self.expiration_ms as f64;
        let start_ms = |n: i64| self.from_ms + (n as f64 / per_job) as i64 * self.job_every_ms;
        (0..).map(start_ms).take_while(|at_ms| *at_ms <= until_ms).collect()
    }

    /// How long after the cut Kafka first keeps more than fits.
    fn full_in_ms(&self, cut_ms: i64) -> Option<i64> {
        let end_ms = cut_ms + 2 * self.expiration_ms;
        let starts = self.starts(end_ms);
        let kept = |at_ms: i64| {
            let expired =
                starts.partition_point(|start_ms| start_ms + self.life_ms + self.expiration_ms <= at_ms);
            starts.partition_point(|start_ms| *start_ms <= at_ms) - expired
        };
        let full_ms = (cut_ms..end_ms)
            .step_by(10_000)
            .find(|at_ms| kept(*at_ms) as f64 * self.bytes_each() > ROOM_BYTES);
        full_ms.map(|at_ms| at_ms - cut_ms)
    }

    fn log(&self, test: &str, cut_ms: i64) -> (LogDir, String) {
        let log = LogDir::new(directory(test), 1);
        let steady =
            (0..=cut_ms).rev().step_by(10 * MINUTE_MS as usize).map(|at_ms| batch(1, 5, START_MS + at_ms));
        log.segment("orders-0", 0, &steady.collect::<Vec<_>>().into_iter().rev().collect::<Vec<_>>());
        let uses = self
            .starts(cut_ms)
            .into_iter()
            .zip(100..)
            .flat_map(|(at_ms, id)| [(at_ms, id, 0), (at_ms + self.life_ms, id, 1)]);
        let mut uses: Vec<(i64, i64, i32)> = uses.filter(|(at_ms, ..)| *at_ms <= cut_ms).collect();
        uses.sort_unstable();
        let as_batch = |&(at_ms, id, sequence): &(i64, i64, i32)| -> Batch {
            let time_ms = START_MS + at_ms;
            if self.takes_ids {
                let record = State { updated_ms: time_ms, ..State::default() }.of(&format!("{id:x<600}"));
                Batch { time_ms, ..batch_of(0, &[record]) }
            } else {
                batch(id, sequence, time_ms)
            }
        };
        let partition = if self.takes_ids { "__transaction_state-0" } else { "events-0" };
        log.segment(partition, 0, &uses.iter().map(as_batch).collect::<Vec<_>>());
        let ms = self.expiration_ms;
        let settings = log
            .without_cleaner(&format!("producer.id.expiration.ms={ms}\ntransactional.id.expiration.ms={ms}"));
        (log, settings)
    }

    fn answer(&self, test: &str, cut_ms: i64) -> Value {
        let (log, settings) = self.log(test, cut_ms);
        advice::json(&log, &[&settings, "--heap", "49m"])
    }

    fn text(&self, test: &str, cut_ms: i64, heap: &str) -> String {
        let (log, settings) = self.log(test, cut_ms);
        advice::text(&log, &[&settings, "--heap", heap])
    }
}

fn workloads() -> impl Strategy<Value = Workload> {
    let rooms = prop_oneof![0.1..0.5, 1.5..6.0];
    let job_every_ms = prop_oneof![1_000..10_000i64, MINUTE_MS..10 * MINUTE_MS];
    (any::<bool>(), 2..48i64, job_every_ms, 0..10 * MINUTE_MS, 12..48i64, rooms).prop_map(
        |(takes_ids, from_hours, job_every_ms, life_ms, expiration_hours, rooms)| Workload {
            takes_ids,
            from_ms: from_hours * HOUR_MS,
            job_every_ms,
            life_ms,
            expiration_ms: expiration_hours * HOUR_MS,
            rooms,
        },
    )
}

proptest! {
    #![proptest_config(seeded(60))]

    #[test]
    fn a_full_heap_is_foreseen_and_state_that_levels_off_is_no_alarm(
        workload in workloads(),
        ran_minutes in 45..400i64,
    ) {
        let cut_ms = workload.from_ms + ran_minutes * MINUTE_MS;
        let answer = workload.answer("drawn", cut_ms);
        let said_ms = answer["forecast"]["heap_full_in_ms"].as_i64();
        let real_ms = workload.full_in_ms(cut_ms);
        prop_assert_eq!(said_ms.is_some(), real_ms.is_some(), "{}", &answer["forecast"]);
        if let Some((said_ms, real_ms)) = said_ms.zip(real_ms) {
            // It may be earlier by more than it may be later. One job and one life make the rest.
            let rest_ms = workload.job_every_ms + workload.life_ms;
            prop_assert!((real_ms / 2 - rest_ms..=real_ms * 5 / 4 + rest_ms).contains(&said_ms), "{said_ms} {real_ms}");
        }
        prop_assert_eq!(&answer["agent"]["new_entries_per_hour"], &answer["forecast"]["new_entries_per_hour"]);
    }
}

const JOBS: Workload = Workload {
    takes_ids: false,
    from_ms: 30 * HOUR_MS,
    job_every_ms: 5 * MINUTE_MS,
    life_ms: 90_000,
    expiration_ms: 24 * HOUR_MS,
    rooms: 20.0,
};

#[test]
fn a_leak_is_named_however_long_its_producers_live() {
    let text = JOBS.text("lives", 31 * HOUR_MS, "49m");
    assert!(text.contains("Leak: likely. New entries keep coming, and events has most"), "{text}");
    assert!(text.contains("A quota: none offered"), "{text}");
    assert!(!text.contains("the times below are rough"), "{text}");
}

#[test]
fn after_the_first_job_the_log_is_too_short_to_tell() {
    let text = JOBS.text("first_job", 30 * HOUR_MS + 2 * MINUTE_MS, "49m");
    assert!(text.contains("the times below are rough"), "{text}");
}

#[test]
fn a_new_transactional_id_for_each_event_is_a_leak_that_ends_in_refusals() {
    let events = Workload { takes_ids: true, job_every_ms: 1_000, life_ms: 0, rooms: 96.0, ..JOBS };
    // Two budgets are 36 MiB here, and an hour adds four, or 2.55 after packing.
    let text = events.text("ids", 31 * HOUR_MS, "96m");
    for said in [
        "Leak: likely. Transactional IDs keep growing",
        "The log does not show racks.",
        "It would refuse new transactional IDs in about 13h.",
    ] {
        assert!(text.contains(said), "{said}: {text}");
    }
    assert!(!text.contains("refuse nobody") && !text.contains("no leak"), "{text}");
}

#[test]
fn the_report_has_one_pace_and_one_verdict() {
    let text = Workload { rooms: 200.0, ..JOBS }.text("one", 30 * HOUR_MS + 30 * MINUTE_MS, "16m");
    assert_eq!(text.matches("move entries to disk in about").count(), 1, "{text}");
    assert!(!text.contains("That is over the budget") && !text.contains("new ones per hour"), "{text}");
}

#[test]
fn transactional_ids_that_kafka_has_deleted_still_count_for_the_peak() {
    let names = (0..2_000).map(|n| format!("{n:x<600}"));
    let state = State { updated_ms: START_MS, ..State::default() };
    let (created, deleted): (Vec<_>, Vec<_>) = names.map(|name| (state.of(&name), tombstone(&name))).unzip();
    let batches = [(0, created), (170, deleted)]
        .map(|(hours, records)| Batch { time_ms: START_MS + hours * HOUR_MS, ..batch_of(0, &records) });
    let log = LogDir::new(directory("deleted_peak"), 1);
    log.segment("__transaction_state-0", 0, &batches);
    let answer =
        advice::json(&log, &[&log.without_cleaner("producer.id.quota.heap.share=0.001"), "--heap", "49m"]);
    assert_eq!(answer["agent"]["transactional_id_bytes"], 0);
    assert_eq!(answer["agent"]["step"], "refuse");
    assert_eq!(answer["forecast"]["peak_transactional_id_bytes"], 2_000_000);
    assert_eq!(answer["forecast"]["log_peak_fills_heap"], true);
}

#[test]
fn a_job_does_not_look_slower_just_before_its_next_run() {
    for runs in [5, 6, 12] {
        let answer = JOBS.answer("between_runs", JOBS.from_ms + runs * JOBS.job_every_ms - 20_000);
        let said = answer["forecast"]["new_entries_per_hour"].as_f64().unwrap();
        let real = JOBS.starts(JOBS.from_ms + HOUR_MS - 1).len() as f64;
        assert!((0.9..1.1).contains(&(said / real)), "{runs}: {said} {real}");
    }
}
