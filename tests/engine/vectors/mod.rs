//! What rates, buckets, limiters and the dispatch estimator answer, step by step. The tests of
//! every language read the same two files, rates.json and dispatch.json. Their numbers come from
//! plain models, never from the code under test. The files are in tests/vectors, and
//! `TOLLGATE_BLESS=1 cargo test --test engine vectors::` updates them. heap.csv is not written
//! here: it serves the tests of the agent and of the tool.
//!
//! In a step the event comes first and its readings after; a step without an event only reads.
//! Integers must be equal. Doubles may differ by 1e-9 of the expected one, or by 1e-9 where that is
//! less than 1.

mod buckets;
mod dispatch;
mod limiter;
mod replay;
mod windowed;

use serde_json::Value;
use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

/// A sequence of steps.
pub struct Case {
    /// Unique among the cases of its kind.
    pub name: String,
    /// The fields after the name, such as `"samples": 2`.
    pub made: String,
    /// JSON objects.
    pub steps: Vec<String>,
}

/// The text of a file: the cases by kind, with a line for each step.
fn written(kinds: &[(&str, Vec<Case>)]) -> String {
    let case = |case: &Case| {
        let steps = case.steps.join(",\n      ");
        format!("    {{ \"name\": \"{}\", {}, \"steps\": [\n      {steps} ] }}", case.name, case.made)
    };
    let kind = |(name, cases): &(&str, Vec<Case>)| {
        let cases: Vec<_> = cases.iter().map(case).collect();
        format!("  \"{name}\": [\n{} ]", cases.join(",\n"))
    };
    format!("{{\n{}\n}}\n", kinds.iter().map(kind).collect::<Vec<_>>().join(",\n"))
}

fn rates() -> String {
    written(&[
        ("windowed_rate", windowed::cases()),
        ("token_bucket", buckets::token_bucket_cases()),
        ("gcra", buckets::gcra_cases()),
        ("limiter", limiter::cases()),
    ])
}

fn dispatch() -> String {
    written(&[("dispatch_estimator", dispatch::cases())])
}

/// Each file is written only once, however many tests run at the same time.
static RATES: LazyLock<Value> = LazyLock::new(|| committed("rates.json", &rates()));
static DISPATCH: LazyLock<Value> = LazyLock::new(|| committed("dispatch.json", &dispatch()));

/// Reads the committed file, which must be the generated one.
fn committed(name: &str, generated: &str) -> Value {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/vectors").join(name);
    if std::env::var_os("TOLLGATE_BLESS").is_some() {
        fs::write(&path, generated).expect("the file can be written");
    }
    let text = fs::read_to_string(&path).unwrap_or_default();
    assert!(
        text == generated,
        "{name} is out of date: run TOLLGATE_BLESS=1 cargo test --test engine vectors::"
    );
    serde_json::from_str(&text).expect("JSON")
}

/// Runs `replay` on each case of a kind. Fewer than `least` steps mean that the file was cut.
fn each(file: &Value, kind: &str, least: usize, replay: fn(&Value)) {
    let cases = file[kind].as_array().expect("cases");
    cases.iter().for_each(replay);
    let steps: usize = cases.iter().map(|case| case["steps"].as_array().expect("steps").len()).sum();
    assert!(steps >= least, "{kind}: {steps} steps");
}

#[test]
fn windowed_rates_are_the_models() {
    each(&RATES, "windowed_rate", 1800, replay::windowed_rate);
}

#[test]
fn token_buckets_are_the_models() {
    each(&RATES, "token_bucket", 800, replay::token_bucket);
}

#[test]
fn gcras_are_the_models() {
    each(&RATES, "gcra", 600, replay::gcra);
}

#[test]
fn limiters_decide_as_the_models() {
    each(&RATES, "limiter", 800, replay::limiter);
}

#[test]
fn estimators_are_the_models() {
    each(&DISPATCH, "dispatch_estimator", 900, replay::dispatch_estimator);
}

/// Checks the files against published numbers: a wrong model would agree with itself.
#[test]
fn the_files_hold_the_published_numbers() {
    let last = |file: &Value, kind: &str, name: &str, field: &str| {
        let cases = file[kind].as_array().expect("cases");
        let case = cases.iter().find(|case| case["name"] == name).expect(name);
        case["steps"].as_array().expect("steps").last().expect("a step")[field].as_f64().expect("a number")
    };
    for (name, per_second) in
        [("worked_example_grid", 1.980), ("worked_example_overlap", 2.488), ("ten_a_second_grid", 10.0091)]
    {
        let held = last(&RATES, "windowed_rate", name, "per_second");
        assert!((held - per_second).abs() < 5e-4, "{name}: {held}");
    }
    assert_eq!(last(&RATES, "windowed_rate", "throttle_time_grid", "throttle_ms"), 2_100.0);
    assert_eq!(last(&RATES, "token_bucket", "kafkas_strict", "wait_ms"), 3_000.0);
    assert_eq!(last(&DISPATCH, "dispatch_estimator", "from_1000_to_1", "entries_to_read"), 100.0);
}
