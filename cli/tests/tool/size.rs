//! Runs `tollgate size` as an operator would.

use std::process::{Command, Output};

fn run(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_tollgate")).arg("size").args(arguments).output().unwrap()
}

fn stdout(output: Output) -> String {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_table_answers_an_operators_questions() {
    let text = stdout(run(&["--rate", "1000", "--principals", "200", "--partitions", "50"]));
    for line in [
        "A quota of 1,000 new producer IDs per hour for each user",
        " at once, after a quiet time      1,000 from one address, 2,000 from all",
        " then one more every              3s 600ms",
        " a producer ID is remembered for  45m to 1h after its last use",
        " heap          107.23 GiB",
    ] {
        assert!(text.lines().any(|printed| printed == line), "{line}\n{text}");
    }
}

#[test]
fn a_rate_is_taken_as_it_is_printed() {
    let text = stdout(run(&["--rate", "1,000"]));
    assert!(text.starts_with("A quota of 1,000 new producer IDs per hour for each user\n"), "{text}");
    assert_eq!(text, stdout(run(&["--rate", "1000"])));
    let output = run(&["--rate", "abc"]);
    assert_eq!(output.status.code(), Some(1));
    let message = String::from_utf8(output.stderr).unwrap();
    let said = "error: invalid value 'abc' for '--rate <RATE>': 'abc' is not a rate; write 50 or 1,000\n";
    assert!(message.starts_with(said), "{message}");
}

#[test]
fn json_has_the_same_numbers_with_their_units_in_the_names() {
    let arguments = ["--rate", "50", "--window", "30m", "--layers", "8", "--expiration", "1h", "--json"];
    let answer: serde_json::Value = serde_json::from_str(&stdout(run(&arguments))).unwrap();
    assert_eq!(answer["window_ms"], 1_800_000);
    assert_eq!(answer["layers_held"], 9);
    assert_eq!(answer["burst_pids"], 25.0);
    assert_eq!(answer["remembered_least_ms"], 1_575_000);
    // Two bursts, and what comes in 70 minutes: IDs expire after an hour, and the broker looks for
    // expired ones every ten minutes.
    let held = 2.0 * 25.0 + 50.0 * (70.0 / 60.0);
    assert!((answer["broker_entries"].as_f64().unwrap() - held).abs() < 1e-9, "{answer}");
}

#[test]
fn a_refused_option_is_named_with_value_and_range() {
    for (arguments, said) in [
        (&["--rate", "0"][..], "tollgate: --rate = 0: must be a finite number above 0 (new IDs per hour)\n"),
        (
            &["--rate", "1", "--burst", "2"],
            "tollgate: --burst = 2: must be 0 to 1 (share of a window's worth)\n",
        ),
        (&["--rate", "1", "--layers", "2"], "tollgate: --layers = 2: must be 3 to 64\n"),
        (
            &["--rate", "1", "--window", "5ms"],
            "tollgate: --window = 5: must be 1000 to 2592000000 (milliseconds)\n",
        ),
        (
            &["--rate", "1", "--false-positive-rate", "2"],
            "tollgate: --false-positive-rate = 2: must be 0.000001 to 0.5\n",
        ),
    ] {
        let output = run(arguments);
        assert_eq!(output.status.code(), Some(1));
        assert_eq!(String::from_utf8(output.stderr).unwrap(), said);
    }
}

#[test]
fn tenants_of_a_key_limit_get_the_settings_that_the_manual_shows() {
    let printed = stdout(run(&["--tenants", "6000", "--keys", "1000"]));
    let shown = format!("$ tollgate size --tenants 6000 --keys 1000\n{printed}```");
    assert!(include_str!("../../../docs/engine.md").contains(&shown), "{printed}");
    assert!(stdout(run(&["--keys", "5", "--json"])).contains("\"max_memory_bytes\": 1048576"));
    for arguments in [["--keys", "5", "--heap", "1G"], ["--tenants", "5", "--rate", "1"]] {
        assert_eq!(run(&arguments).status.code(), Some(1), "{arguments:?}");
    }
}

#[test]
fn a_heap_needs_no_quota() {
    let answer: serde_json::Value =
        serde_json::from_str(&stdout(run(&["--heap", "-Xmx6g", "--partitions", "50", "--json"]))).unwrap();
    let agent = &answer["agent"];
    assert_eq!(agent["budget_bytes"], 1_536 << 20);
    assert_eq!([&agent["packing_entries"], &agent["store_entries"]], [3_660_483, 50_331_648]);
    assert_eq!(agent["refusal_entries"], 13_743_895_347u64);
    assert_eq!(agent["packed_bytes_at_refusal"], 219_902_325_555u64);
    assert!(
        agent["packs"].is_null() && agent["step"].is_null() && answer.get("rate_per_hour").is_none(),
        "{answer}"
    );
    for needs_a_rate in [&[][..], &["--heap", "6G", "--principals", "5"]] {
        let output = run(needs_a_rate);
        assert_eq!(output.status.code(), Some(1));
        assert!(String::from_utf8(output.stderr).unwrap().contains("--rate <RATE>"));
    }
}

#[test]
fn the_worst_case_of_a_quota_is_compared_with_the_budget() {
    for (arguments, step, said) in [
        ("--rate 1000", "none", "the agent changes nothing"),
        ("--rate 10000", "none", "the agent packs entries. The agent refuses nobody."),
        (
            "--rate 275000",
            "none",
            "moves them to disk. At their peak, the entries need up to 21.45 GiB of disk",
        ),
        ("--rate 275000 --active 1006500", "none", "up to 24.44 GiB of disk"),
        ("--rate 275000 --leaders 3", "none", "up to 64.34 GiB of disk"),
        ("--rate 5500000", "none", "of disk. The agent refuses nobody."),
        ("--rate 11000000", "none", "refuses new producers only if many users use their burst"),
        ("--rate 16500000", "refuse", "Their index is too large for this heap"),
        ("--rate 1 --active 5500000", "none", "of disk. The agent refuses nobody."),
        ("--rate 1e30 --principals 1000000", "refuse", "the agent refuses new producers"),
    ] {
        let mut arguments: Vec<&str> =
            arguments.split(' ').chain(["--heap", "6G", "--partitions", "50"]).collect();
        let text = stdout(run(&arguments)).replace('\n', " ");
        assert!(text.contains(said), "{arguments:?}: {text}");
        arguments.push("--json");
        let answer: serde_json::Value = serde_json::from_str(&stdout(run(&arguments))).unwrap();
        assert_eq!(answer["agent"]["step"], step, "{arguments:?}");
        assert_eq!(answer["agent"]["packs"], !said.contains("changes nothing"), "{arguments:?}");
        assert_eq!(answer["agent"]["disk_bytes"] != 0, text.contains("moves them to disk"), "{arguments:?}");
        assert_eq!(answer["agent"]["refuses_bursts"], said.contains("burst"), "{arguments:?}");
    }
}
