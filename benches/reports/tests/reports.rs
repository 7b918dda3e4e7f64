//! What `tollgate-reports` writes.

use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// A new directory with copies of these files.
fn directory(test: &str, files: &[PathBuf]) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).unwrap();
    for file in files {
        fs::copy(file, directory.join(file.file_name().unwrap())).unwrap();
    }
    directory
}

fn run(arguments: &[&str], directory: &Path) -> Output {
    Command::new(env!("CARGO_BIN_EXE_tollgate-reports"))
        .args(arguments)
        .current_dir(directory)
        .env("CARGO_TARGET_DIR", directory)
        .output()
        .unwrap()
}

#[test]
fn a_page_without_markers_is_an_error_and_does_not_change() {
    let directory = directory("markers", &[]);
    fs::write(directory.join("page.md"), "# A page\n").unwrap();
    let message = String::from_utf8(run(&["part", "page.md", "make it"], &directory).stderr).unwrap();
    assert!(message.contains("page.md lacks the lines <!-- made by `make it`"), "{message}");
    assert_eq!(fs::read_to_string(directory.join("page.md")).unwrap(), "# A page\n");
}

/// The directory of the report, after rounds that each wrote this one file.
fn report_after(test: &str, file: &str, rounds: &[Value]) -> PathBuf {
    let directory = directory(test, &[]);
    for (number, results) in (1..).zip(rounds) {
        let round = directory.join(format!("bench/round-{number}"));
        fs::create_dir_all(&round).unwrap();
        fs::write(round.join(file), results.to_string()).unwrap();
    }
    let output = run(&["benchmarks"], &directory);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    directory
}

/// The only row of that report.
fn row_after(test: &str, file: &str, rounds: &[Value]) -> Value {
    let report = fs::read(report_after(test, file, rounds).join("bench/report.json")).unwrap();
    let [row] = serde_json::from_slice(&report).unwrap();
    row
}

#[test]
fn each_contestant_counts_with_its_best_round() {
    let jmh = |method: &str, iterations: [f64; 2]| {
        json!({
            "benchmark": format!("io.tollgate.bench.KnownNewest.{method}"),
            "params": { "perLayer": "1000" },
            "primaryMetric": { "scoreUnit": "ns/op", "rawData": [iterations] },
        })
    };
    let first = json!([jmh("tollgateTrack", [60.0, 70.0]), jmh("caffeine", [45.0, 40.0])]);
    let second = json!([jmh("tollgateTrack", [35.0, 30.0]), jmh("caffeine", [60.0, 70.0])]);
    let row = row_after("best", "jmh.json", &[first, second]);
    assert_eq!(row["ratio"], 0.75);
    assert_eq!(row["spread"], json!([0.5, 1.5]));
    assert_eq!(row["met"], true);
}

#[test]
fn a_slow_run_of_one_thread_does_not_hide_what_two_cost() {
    let round = |alone: f64| {
        json!({
            "known_1000/alone": [alone],
            "known_1000/shared": [30.0],
            "known_1000/fastbloom_alone": [10.0],
            "known_1000/fastbloom_shared": [10.0],
        })
    };
    let row = row_after("slow", "contention.json", &[round(40.0), round(20.0)]);
    assert_eq!(row["ratio"], 1.5);
    assert_eq!(row["met"], false);
}

#[test]
fn the_chart_shows_a_loss_as_large_as_a_win_and_counts_the_rounds() {
    let round = json!({
        "bits/expected/tollgate": [32.0],
        "bits/expected/fastbloom": [64.0],
        "tenants/large/alone/refused/tollgate": [200.0],
        "tenants/large/alone/refused/dashmap": [100.0],
        "tenants/large/alone/first/tollgate": [777.0],
        "tenants/large/alone/first/dashmap": [100.0],
    });
    let directory = report_after("chart", "simple.json", &[round.clone(), round]);
    let chart = fs::read_to_string(directory.join("bench/benchmarks.svg")).unwrap();
    assert!(chart.contains("governor with DashMap"));
    let bar = |colour: &str, attribute: &str| -> f64 {
        let line = chart.lines().find(|line| line.contains(colour)).unwrap();
        line.split_once(attribute).unwrap().1.split('"').nth(1).unwrap().parse().unwrap()
    };
    let [blue, orange] = ["#0072B2", "#D55E00"];
    assert!(bar(blue, "width") > 0.0);
    assert_eq!(bar(blue, "width"), bar(orange, "width"));
    assert_eq!(bar(blue, "x") + bar(blue, "width"), bar(orange, "x"));
    assert_eq!(bar(">0.5</text>", " x="), bar(blue, "x"), "the scale names the end of the bar");
    assert_eq!(bar(">2</text>", " x="), bar(orange, "x") + bar(orange, "width"));
    assert!(!directory.join("docs").exists(), "rows are missing");
    let all_rows = fs::read_to_string(directory.join("bench/report.md")).unwrap();
    for text in ["32.0 bits", "777 ns", "up to the 64th", "Measured in 2 rounds"] {
        assert!(all_rows.contains(text) && !chart.contains(text), "only the report has {text}");
    }

    let report: Value =
        serde_json::from_slice(&fs::read(directory.join("bench/report.json")).unwrap()).unwrap();
    assert_eq!(report[0]["met"], false, "32 bits are too many, whatever the peer takes");
}

#[test]
fn the_chart_shows_the_losses_of_ordinary_streams() {
    let round = json!({
        "million/recent/tollgate": [150.0],
        "million/recent/fastbloom": [100.0],
        "small/repeats_50/tollgate": [120.0],
        "small/repeats_50/fastbloom": [100.0],
        "strings/zipf/tollgate": [110.0],
        "strings/zipf/fastbloom": [100.0],
    });
    let directory = report_after("streams", "simple.json", &[round]);
    let chart = fs::read_to_string(directory.join("bench/benchmarks.svg")).unwrap();
    for text in ["a recent key", "10,000 keys", "UUID"] {
        assert!(chart.contains(text), "the chart lacks {text}");
    }
    assert_eq!(chart.matches("#D55E00").count(), 3, "each has the colour of a loss");
}

#[test]
fn more_throughput_on_two_threads_is_a_win() {
    let round = json!({ "filter_new/tollgate": [100.0], "filter_new/tollgate_two": [120.0] });
    let row = row_after("throughput", "simple.json", &[round]);
    assert_eq!(row["ratio"], 0.6);
    assert_eq!(row["met"], false, "each thread is a fifth slower");
}

#[test]
fn the_limiter_has_a_column_and_a_target_for_each_case() {
    let round = json!({
        "tenants/small/alone/tenant/tollgate": [400.0],
        "tenants/small/alone/tenant/dashmap": [100.0],
        "tenants/small/sleepers/tenant/tollgate": [3000.0],
        "tenants/small/sleepers/tenant/dashmap": [200.0],
        "tenants/large/alone/bytes/counted": [9000.0],
        "tenants/large/alone/bytes/dashmap": [100.0],
    });
    let directory = report_after("tenants", "simple.json", &[round]);
    let report = fs::read_to_string(directory.join("bench/report.md")).unwrap();
    let report = report.split_whitespace().collect::<Vec<_>>().join(" ");
    for text in [
        "| add a tenant | 4.00 | 15.00 | | |",
        "| a tenant's memory, counted | | | 9000 bytes | |",
        "≤ 3.00 **missed**",
        "2 targets met, 1 missed",
    ] {
        assert!(report.contains(text), "the report lacks {text}: {report}");
    }
}

#[test]
fn logins_in_java_are_compared_by_cpu_time() {
    let jmh = |method: &str, iterations: [f64; 2]| {
        json!({
            "benchmark": format!("io.tollgate.bench.LimiterLogins.{method}"),
            "primaryMetric": { "scoreUnit": "ns/op", "rawData": [[100.0, 100.0]] },
            "secondaryMetrics": { "cpuNanos": { "rawData": [iterations] } },
        })
    };
    let round = json!([jmh("tollgate", [250.0, 200.0]), jmh("caffeine", [100.0, 110.0])]);
    let row = row_after("cpu", "jmh.json", &[round]);
    assert_eq!(row["ratio"], 2.0);
    assert_eq!(row["met"], false);
}

#[test]
fn the_demo_gets_a_page_with_its_results_and_a_picture() {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    let directory = directory("demo", &["report.json", "samples.json"].map(|file| fixtures.join(file)));
    let output = run(&["demo", "."], &directory);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let page = fs::read_to_string(directory.join("report.html")).unwrap();
    for text in [
        "out of memory",
        "so nothing restarts it",
        "346,923",
        "243.1 ms",
        "Kafka 4.4.0",
        "45 of 45",
        "5,807 of 5,807",
        "Tollgate packs producers",
        "Tollgate moves producers to disk",
        "moved 210,000 of those to disk",
        "a retry of its first batch was recognised",
        "broker restarted: the same retry",
    ] {
        assert!(page.contains(text), "the page lacks {text}");
    }
    assert_eq!(page.matches("<svg ").count(), 3);
    let picture = fs::read_to_string(directory.join("demo.svg")).unwrap();
    assert!(picture.contains("which failed after 47 s"));
    assert!(picture.contains("which refused nobody"));
    assert!(picture.contains("moved to disk"));

    let results = fs::read_to_string(directory.join("report.json")).unwrap();
    let worse = results
        .replace("\"refused\": 0", "\"refused\": 89")
        .replace("recognised\": true", "recognised\": false");
    fs::write(directory.join("report.json"), worse).unwrap();
    assert!(run(&["demo", "."], &directory).status.success());
    let page = fs::read_to_string(directory.join("report.html")).unwrap();
    assert!(page.contains("refused 89 requests") && page.contains("was not recognised"));
    assert!(!page.contains("refused nobody"));

    fs::write(directory.join("samples.json"), "{").unwrap();
    let message = String::from_utf8(run(&["demo", "."], &directory).stderr).unwrap();
    assert!(message.contains("samples.json does not have the expected fields"), "{message}");
}
