//! The quota that `tollgate advise` recommends throttles none but leaks.

use std::collections::BTreeSet;
use std::fs;

use crate::common::advice::{json, text};
use crate::common::application::Application::{self, Flink, Job, Leak, Mirror, Service};
use crate::common::application::{DAY_S, HOUR_S, START_MS};
use crate::common::batch::Batch;
use crate::common::broker::{LogDir, TRANSACTIONAL, batch, snapshot};
use crate::common::directory;
use proptest::prelude::*;
use serde_json::{Value, json};
use tollgate::{Config, Decision, Engine, Quota};

const LEAK: Application = Leak { from_s: 0, per_hour: 3_000 };

fn log(test: &str, applications: &[Application]) -> LogDir {
    let log = LogDir::new(directory(test), 1);
    applications.iter().zip(0..).for_each(|(application, number)| application.write(&log, number));
    log
}

/// Writes a file for `--principals`, and returns its path.
fn list(log: &LogDir, rows: &str) -> String {
    let path = log.0.with_extension("csv");
    fs::write(&path, rows).unwrap();
    path.to_str().unwrap().to_owned()
}

fn rate(log: &LogDir, arguments: &[&str]) -> f64 {
    json(log, arguments)["recommendation"]["producer_ids_rate"].as_f64().unwrap()
}

#[test]
fn topics_are_one_user_unless_the_operator_says_who_writes_what() {
    let log = log("one_user", &[Job { producers: 1, every_s: 900, runs_s: 0 }; 20]);
    assert_eq!([rate(&log, &[]), rate(&log, &["--one-principal"])], [200.0; 2]);
    let report = text(&log, &[]);
    assert!(
        report.contains("assumes that all clients are one user") && report.contains("--principals"),
        "{report}"
    );
    let small = &json(&log, &["--rate", "10"])["candidates"][0];
    assert!(
        small["throttled_ids"] == 0 && small["throttled_ids_as_one_principal"].as_u64() > Some(1_600),
        "{small}"
    );

    let rows: Vec<String> = (0..20).map(|number| format!("app{number},user{number}\n")).collect();
    assert_eq!(rate(&log, &["--principals", &list(&log, &rows.concat())]), 10.0);
    // The two topics that are left out may belong to any of the others.
    let most = list(&log, &rows[2..].concat());
    assert_eq!(rate(&log, &["--principals", &most]), 50.0);
    assert!(text(&log, &["--principals", &most]).contains("leaves out topics"));
}

#[test]
fn flink_gets_the_quota_that_it_needs() {
    let log = log("flink", &[Flink { subtasks: 2, checkpoint_s: 10 }]);
    let report = text(&log, &[]);
    assert_eq!(rate(&log, &[]), 5_000.0);
    assert!(
        report.contains("app0 gets new transactional IDs all the time, up to 720 in an hour"),
        "{report}"
    );
    assert!(report.contains("docs/clients.md") && !report.contains("reuse one producer"), "{report}");
}

#[test]
fn producers_that_ran_one_after_the_other_do_not_add_up() {
    let log = log("job", &[Job { producers: 8, every_s: 900, runs_s: 180 }]);
    assert_eq!(rate(&log, &[]), 100.0);
    assert!(text(&log, &[]).contains("had 32 new producer IDs in the busiest hour"));
}

#[test]
fn a_deployment_may_replace_all_producers_that_ran_together() {
    let log = log("service", &[Service { producers: 450, deployed_s: DAY_S, apart_s: 0 }]);
    assert_eq!(rate(&log, &[]), 1_000.0);
    assert!(text(&log, &[]).contains("up to 450 long-lived producers at a time"));
}

#[test]
fn a_nightly_job_counts_if_only_a_snapshot_has_it() {
    let log = LogDir::new(directory("snapshot"), 1);
    log.segment("events-0", 5_000, &[batch(900, 0, START_MS)]);
    let workers: Vec<_> = (0..80).map(|id| (id, START_MS - 1_000 * (7 * HOUR_S + id))).collect();
    log.write("events-0", "00000000000000005000.snapshot", &snapshot(1, &workers));
    assert_eq!(rate(&log, &[]), 200.0);
}

#[test]
fn a_leak_neither_raises_the_quota_nor_hides_the_others() {
    let service = Service { producers: 200, deployed_s: DAY_S, apart_s: 0 };
    let log = log("leak", &[LEAK, service]);
    assert_eq!([rate(&log, &[]), rate(&log, &["--one-principal"])], [500.0; 2]);
    fs::rename(log.0.join("app1-0"), log.0.join("app0-1")).unwrap();
    assert_eq!(rate(&log, &[]), 500.0, "in the same topic");
    let report = text(&log, &[]);
    assert!(
        report.contains("the same user and address wait with it") && !report.contains("No quota is needed"),
        "{report}"
    );
}

#[test]
fn with_nothing_but_a_leak_the_quota_is_a_guess() {
    assert!(text(&log("only_leak", &[LEAK]), &[]).contains("So 100 is only a guess"));
}

#[test]
fn without_a_leak_no_quota_is_needed() {
    let few = Leak { from_s: 0, per_hour: 99 };
    let log = log("no_leak", &[few, Job { producers: 300, every_s: HOUR_S, runs_s: 20 }]);
    assert_eq!(json(&log, &[])["recommendation"]["is_needed"], false);
    assert!(text(&log, &[]).contains("No quota is needed now"));
}

#[test]
fn long_pauses_of_transactions_get_a_longer_window_and_a_smaller_burst() {
    let log = LogDir::new(directory("window"), 1);
    let transaction =
        |n| Batch { attributes: TRANSACTIONAL, ..batch(1, n, START_MS + i64::from(n) * 7_000_000) };
    log.segment("orders-0", 0, &(0..=20).map(transaction).collect::<Vec<_>>());
    let settings = "rate=10 producer.id.quota.window.size.seconds=14400 producer.id.quota.burst=0.25 ";
    assert!(text(&log, &[]).contains(settings));
    let trace = log.0.with_extension("csv");
    let said =
        crate::common::tollgate("advise").arg(&log.0).arg("--trace").arg(trace).output().unwrap().stderr;
    assert!(String::from_utf8(said).unwrap().contains("--rate 10 --window 4h --burst 0.25"));
}

fn application() -> impl Strategy<Value = Application> {
    let runs_s = prop::sample::select(&[0, 20, 180, 2_000][..]);
    prop_oneof![
        (0..20 * HOUR_S, 1_000..3_000i64).prop_map(|(from_s, per_hour)| Leak { from_s, per_hour }),
        (1..12i64, 300..HOUR_S, runs_s.clone()).prop_map(|(producers, every_s, runs_s)| Job {
            producers,
            every_s,
            runs_s
        }),
        (50..400i64, 4 * HOUR_S..DAY_S, runs_s).prop_map(|(producers, every_s, runs_s)| Job {
            producers,
            every_s,
            runs_s
        }),
        (1..200i64, 0..DAY_S, 0..60i64).prop_map(|(producers, deployed_s, apart_s)| Service {
            producers,
            deployed_s,
            apart_s
        }),
        (1..4i64, 20..600i64).prop_map(|(subtasks, checkpoint_s)| Flink { subtasks, checkpoint_s }),
        (1..30i64, HOUR_S..DAY_S, 0..3 * DAY_S).prop_map(|(tasks, every_s, lag_s)| Mirror {
            tasks,
            every_s,
            lag_s
        }),
    ]
}

/// The applications that the engine throttles, by the times at which their producers really began.
/// Each has an address of its own.
fn throttled(applications: &[(Application, usize)], recommended: &Value) -> BTreeSet<usize> {
    let number = |field: &str| recommended[field].as_f64().unwrap();
    let quota = Quota::per_hour(number("producer_ids_rate"), number("burst")).unwrap();
    let config = Config::builder().window_ms(number("window_ms") as u64).default_quota(Some(quota)).seed(1);
    let engine = Engine::new(config.build().unwrap());
    let mut starts = Vec::new();
    for (index, (application, _)) in applications.iter().enumerate() {
        starts.extend(
            application.lives().iter().filter(|life| life.from_s >= 0).map(|life| (life.from_s, index)),
        );
    }
    starts.sort_unstable();
    let mut throttled = BTreeSet::new();
    for ((at_s, index), id) in starts.into_iter().zip(0..) {
        let now_ms = (START_MS + 1_000 * at_s) as u64;
        let user = &engine.intern(&format!("user{}", applications[index].1), now_ms);
        if let Decision::Throttled { .. } = engine.track_from(user, index as u64, id, now_ms) {
            throttled.insert(index);
        }
    }
    throttled
}

proptest! {
    #![proptest_config(crate::common::seeded(40))]

    #[test]
    fn the_recommended_quota_throttles_none_but_the_leaks(
        applications in prop::collection::vec((application(), 0..4usize), 1..7),
        users in prop::sample::select(&[1, 4][..]),
        listed in 0..7usize,
    ) {
        let applications: Vec<_> = applications.into_iter().map(|(it, user)| (it, user % users)).collect();
        let log = log("any", &applications.iter().map(|it| it.0).collect::<Vec<_>>());
        let rows = applications.iter().enumerate().take(listed).map(|(index, (_, user))| format!("app{index},user{user}\n"));
        let list = list(&log, &rows.collect::<Vec<_>>().concat());
        let arguments = if listed == 0 { &[][..] } else { &["--principals", &list] };
        let recommended = &json(&log, arguments)["recommendation"];

        let leaks: BTreeSet<usize> = (0..applications.len()).filter(|index| applications[*index].0.is_leak()).collect();
        let mut named: Vec<&str> = recommended["leaking_topics"].as_array().unwrap().iter().filter_map(Value::as_str).collect();
        named.sort_unstable();
        prop_assert_eq!(json!(named), json!(leaks.iter().map(|index| format!("app{index}")).collect::<Vec<_>>()));
        let throttled = throttled(&applications, recommended);
        prop_assert!(throttled.is_subset(&leaks), "{throttled:?} by {recommended}");
        // One burst and two hours of the rate pass.
        let passing = 3 * recommended["producer_ids_rate"].as_f64().unwrap() as usize;
        let mut large = leaks.iter().filter(|index| applications[**index].0.lives().len() > passing + 10);
        prop_assert!(large.all(|index| throttled.contains(index)), "{throttled:?} by {recommended}");
    }
}
