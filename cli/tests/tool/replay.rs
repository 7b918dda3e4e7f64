//! Runs `tollgate replay` as an operator would.

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::common::{START, assert_loads_nothing_from_anywhere, directory, tollgate};
use serde_json::Value;

const MINUTE: u64 = 60_000;

fn replay(trace: &Path, arguments: &[&str]) -> Output {
    tollgate("replay").arg(trace).args(arguments).output().unwrap()
}

fn stdout(output: Output) -> String {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn stderr(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).unwrap()
}

fn json(output: Output) -> Value {
    serde_json::from_str(&stdout(output)).unwrap()
}

/// Two days with three principals: an application with ten producers, a batch job whose ten IDs
/// come back every 50 minutes, and a client that makes a producer a minute for two hours and sends
/// with each one twice.
fn sights() -> Vec<(u64, &'static str, u64)> {
    let mut sights = Vec::new();
    for minute in 0..2 * 24 * 60 {
        let now = START + minute * MINUTE;
        sights.extend((0..10).filter(|id| (minute + id) % 5 == 0).map(|id| (now, "app", id)));
        if minute % 50 == 0 {
            sights.extend((100..110).map(|id| (now + 1, "batch <b>", id)));
        }
        if (600..720).contains(&minute) {
            sights.extend([(now + 2, "rogue, \"O\"", minute), (now + 900, "rogue, \"O\"", minute)]);
        }
    }
    sights
}

fn csv(directory: &Path) -> PathBuf {
    let mut text = String::from("time_ms,principal,producer_id\n");
    for (time_ms, principal, id) in sights() {
        writeln!(text, "{time_ms},\"{}\",{id}", principal.replace('"', "\"\"")).unwrap();
    }
    let path = directory.join("trace.csv");
    fs::write(&path, text).unwrap();
    path
}

fn json_lines(directory: &Path) -> PathBuf {
    let mut text = String::new();
    for (time_ms, principal, producer_id) in sights() {
        let line =
            serde_json::json!({"time_ms": time_ms, "principal": principal, "producer_id": producer_id});
        writeln!(text, "{line}").unwrap();
    }
    let path = directory.join("trace.jsonl");
    fs::write(&path, text).unwrap();
    path
}

#[test]
fn one_setting_gives_a_table() {
    let directory = directory("replay-table");
    let text = stdout(replay(&csv(&directory), &["--rate", "20", "--window", "40m"]));
    for line in [
        "6,580 events of 3 users, 2026-11-30 18:25 to 2026-12-02 18:24 UTC",
        "A quota of 20 new producer IDs per hour for each user, window 40m, 4 layers",
        "Users that are throttled most",
    ] {
        assert!(text.lines().any(|printed| printed == line), "{line}\n{text}");
    }
    for start in [
        " new, but taken for known      0",
        "   admitted   ",
        "   throttled  \u{2581}\u{2581}",
        " rogue, \"O\"  ",
    ] {
        assert!(text.lines().any(|printed| printed.starts_with(start)), "{start}\n{text}");
    }
}

#[test]
fn json_has_the_numbers_of_the_trace() {
    let directory = directory("replay-json");
    let answer = json(replay(&csv(&directory), &["--rate", "20", "--json"]));
    assert_eq!((&answer["events"], &answer["skipped_lines"]), (&6_580.into(), &0.into()));
    assert_eq!((&answer["from_ms"], &answer["to_ms"]), (&START.into(), &(START + 2_879 * MINUTE).into()));
    assert_eq!(answer["notes"], serde_json::json!([]));
    let outcome = &answer["outcomes"][0];
    assert_eq!(outcome["rate_per_hour"], 20.0);
    // The IDs of the application and of the batch job are admitted once each, because a window of
    // an hour is longer than 50 minutes. The rogue client gets 20 at once, then one every three
    // minutes.
    let number = |field: &str| outcome[field].as_u64().unwrap();
    let (admitted, throttled) = (number("admitted"), number("throttled"));
    assert_eq!(number("known") + admitted + throttled, 6_580);
    assert!((20 + 20 + 39..=20 + 20 + 41).contains(&admitted), "{outcome}");
    assert_eq!(outcome["worst"][0]["principal"], "rogue, \"O\"");
    assert_eq!((number("principals_throttled"), &outcome["worst"][0]["throttled"]), (1, &throttled.into()));
    assert_eq!(number("throttled_ids"), 120 - (admitted - 20));
    assert_eq!((number("charged_again"), number("wrongly_known")), (0, 0));
    let points = outcome["over_time"].as_array().unwrap();
    assert!((256..=512).contains(&points.len()));
}

#[test]
fn each_format_of_the_trace_gives_the_same_result() {
    let directory = directory("replay-forms");
    let (csv, lines) = (csv(&directory), json_lines(&directory));
    let outcomes = |output: Output| json(output)["outcomes"].clone();
    let thousands = replay(&csv, &["--rate", "1,000", "--json"]);
    assert_eq!(outcomes(thousands), outcomes(replay(&csv, &["--rate", "1000", "--json"])));
    let expected = outcomes(replay(&csv, &["--rate", "20", "--json"]));
    assert_eq!(outcomes(replay(&lines, &["--rate", "20", "--json"])), expected);
    let file = fs::File::open(&lines).unwrap();
    let piped = tollgate("replay").args(["-", "--rate", "20", "--json"]).stdin(file).output().unwrap();
    assert_eq!(outcomes(piped), expected);
}

#[test]
#[ignore = "up to half a minute; make test-rust-long runs it"]
fn long_each_combination_of_settings_is_tried_in_one_pass() {
    let directory = directory("replay-compare");
    let trace = csv(&directory);
    let several = [
        "--rate",
        "20",
        "--expiration",
        "0s",
        "--window",
        "30m",
        "--window",
        "1h",
        "--layers",
        "4",
        "--layers",
        "8",
    ];
    let answer = json(replay(&trace, &[&several[..], &["--json"]].concat()));
    let outcomes = answer["outcomes"].as_array().unwrap();
    let settings: Vec<_> =
        outcomes.iter().map(|o| (o["window_ms"].as_u64().unwrap(), o["layers"].as_u64().unwrap())).collect();
    assert_eq!(settings, [(30 * MINUTE, 4), (30 * MINUTE, 8), (60 * MINUTE, 4), (60 * MINUTE, 8)]);
    // The IDs of the batch job are charged each time they come back.
    assert!(outcomes[0]["charged_again"].as_u64().unwrap() > 500, "{}", outcomes[0]["charged_again"]);
    let alone = json(replay(&trace, &["--rate", "20", "--expiration", "0s", "--layers", "8", "--json"]));
    assert_eq!(outcomes[3], alone["outcomes"][0], "as if it were alone");
    let text = stdout(replay(&trace, &several));
    assert!(text.contains("\n    20     30m       4 "), "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= 130), "{text}");
}

#[test]
fn a_bad_line_ends_the_replay_or_is_counted() {
    let directory = directory("replay-bad");
    let trace = directory.join("trace.csv");
    fs::write(&trace, "time_ms,principal,producer_id\n1,alice,1\nsoon,alice,2\n2,alice,-1\n3,alice,3\n")
        .unwrap();
    let output = replay(&trace, &["--rate", "5"]);
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(output.stdout, b"");
    let said = format!(
        "tollgate: {}, line 3: time_ms = 'soon': must be milliseconds since 1970, or a time such as \
         2026-11-30T18:25:00Z (--skip-bad-lines skips such lines)\n",
        trace.display()
    );
    assert_eq!(stderr(&output), said);

    let output = replay(&trace, &["--rate", "5", "--skip-bad-lines", "--json"]);
    assert_eq!(output.status.code(), Some(2));
    assert!(stderr(&output).starts_with("tollgate: skipped "), "{}", stderr(&output));
    let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!((&answer["events"], &answer["skipped_lines"]), (&2.into(), &2.into()));
}

#[test]
fn times_that_look_like_seconds_are_noted() {
    let directory = directory("replay-seconds");
    let trace = directory.join("trace.csv");
    fs::write(&trace, "time_ms,principal,producer_id\n1796063100,alice,1\n").unwrap();
    let note = "The trace begins at 1970-01-21 18:54. Times must be in milliseconds: are these seconds?";
    assert!(stdout(replay(&trace, &[])).contains(note));
    assert_eq!(stderr(&replay(&trace, &[])), format!("tollgate: warning: {note}\n"));
    assert_eq!(json(replay(&trace, &["--json"]))["notes"], serde_json::json!([note]));
}

#[test]
fn errors_are_reported_before_anything_is_written() {
    let directory = directory("replay-refused");
    let trace = directory.join("trace.csv");
    fs::write(&trace, "time_ms,principal,producer_id\n").unwrap();
    let page = directory.join("report.html");
    fs::write(&page, "of yesterday").unwrap();
    let html = page.to_str().unwrap();
    let no_place = directory.join("no/such/report.html");
    let (name, no_place) = (trace.display(), no_place.to_str().unwrap());
    for (arguments, said) in [
        (&["--html", html][..], format!("tollgate: {name} has no events\n")),
        (
            &["--rate", "0"],
            "tollgate: --rate = 0: must be a finite number above 0 (new IDs per hour)\n".to_owned(),
        ),
        (
            &["--window", "5ms"],
            "tollgate: --window = 5: must be 1000 to 2592000000 (milliseconds)\n".to_owned(),
        ),
        (&["--html", "-"], "tollgate: can't write -: must be the name of a regular file\n".to_owned()),
        (&["--layers", "4", "--layers", "2"], "tollgate: --layers = 2: must be 3 to 64\n".to_owned()),
        (
            &["--html", no_place],
            format!("tollgate: can't write {no_place}: No such file or directory (os error 2)\n"),
        ),
    ] {
        let output = replay(&trace, arguments);
        assert_eq!(output.status.code(), Some(1));
        assert_eq!(stderr(&output), said);
    }
    assert_eq!(fs::read_to_string(&page).unwrap(), "of yesterday");
    assert_eq!(fs::read_dir(&directory).unwrap().count(), 2, "no part of a page");
}

#[test]
fn the_page_loads_nothing_and_escapes_names() {
    let directory = directory("replay-page");
    let trace = csv(&directory);
    let page = directory.join("report.html");
    for arguments in
        [&["--rate", "1"][..], &["--rate", "10", "--rate", "20", "--window", "30m", "--window", "1h"]]
    {
        stdout(replay(&trace, &[arguments, &["--html", page.to_str().unwrap()]].concat()));
        let text = fs::read_to_string(&page).unwrap();
        assert_loads_nothing_from_anywhere(&text);
        assert_eq!(text.matches("<figure>").count(), 1, "{arguments:?}");
        assert!(!text.contains("batch <b>"));
        assert_eq!(fs::read_dir(&directory).unwrap().count(), 2);
    }
    stdout(replay(&trace, &["--rate", "1", "--html", page.to_str().unwrap()]));
    assert!(fs::read_to_string(&page).unwrap().contains("batch &lt;b&gt;"));
}

#[test]
fn the_example_of_the_help_runs() {
    let help = stdout(tollgate("replay").arg("--help").output().unwrap());
    let example = help.lines().map(str::trim).find(|line| line.starts_with("printf ")).unwrap();
    let program = Path::new(env!("CARGO_BIN_EXE_tollgate")).parent().unwrap();
    let path = format!("{}:{}", program.display(), std::env::var("PATH").unwrap());
    let text = stdout(Command::new("sh").args(["-c", example]).env("PATH", path).output().unwrap());
    assert!(text.contains(" throttled                     1 (50.0 %): 1 ID of 1 user\n"), "{text}");
}

#[cfg(unix)]
#[test]
fn a_closed_pipe_is_no_error() {
    let directory = directory("replay-pipe");
    let command = format!(
        "'{}' replay '{}' --json | head -c 10; exit ${{PIPESTATUS[0]}}",
        env!("CARGO_BIN_EXE_tollgate"),
        csv(&directory).display()
    );
    let output = Command::new("bash").args(["-c", &command]).output().unwrap();
    assert!(output.status.success(), "{}", stderr(&output));
    assert_eq!(stderr(&output), "");
}
