//! `tollgate replay` while it reads: a trace larger than memory, and Ctrl-C.

use std::fmt::Write as _;
use std::fs;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::common::{START, directory, tollgate};

/// Memory depends on the number of IDs in a window, not on the length of the trace.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "up to half a minute; make test-rust-long runs it"]
fn long_a_trace_longer_than_memory_streams() {
    let mut child = tollgate("replay")
        .args(["-", "--window", "1m", "--expiration", "0s", "--rate", "100000"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdin = child.stdin.take().unwrap();
    stdin.write_all(b"time_ms,principal,producer_id\n").unwrap();
    let mut text = String::new();
    for part in 0..100_u64 {
        text.clear();
        for id in part * 20_000..(part + 1) * 20_000 {
            writeln!(text, "{},alice,{id}", START + id * 5).unwrap();
        }
        stdin.write_all(text.as_bytes()).unwrap();
    }
    // By now everything is read, except what fits into a pipe.
    let status = fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap();
    let most = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    let kilobytes: u64 = most.trim().trim_end_matches(" kB").parse().unwrap();
    drop(stdin);
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.starts_with("2,000,000 events of 1 user"), "{text}");
    // A window has about fifteen thousand IDs. Two million would take a hundred megabytes.
    assert!(kilobytes < 32_000, "{kilobytes} kB");
}

/// A flood within the expiration, and an application whose IDs only the exact list remembers.
#[test]
fn a_full_list_drops_throttled_ids_first_and_says_so() {
    let trace = directory("replay-full").join("trace.csv");
    let mut text = "time_ms,principal,producer_id\n".to_owned();
    for n in 0..40_000 {
        let (name, id) = if n % 20_000 < 50 { ("app", n % 20_000) } else { ("flood", n) };
        writeln!(text, "{},{name},{id}", START + n * 500).unwrap();
    }
    fs::write(&trace, text).unwrap();
    let replay = |rate, memory| -> serde_json::Value {
        let output =
            tollgate("replay").arg(&trace).args(["--json", "--rate", rate, "--memory", memory]).output();
        serde_json::from_slice(&output.unwrap().stdout).unwrap()
    };
    let (exact, small) = (replay("100", "512"), replay("100", "1"));
    assert_eq!((&exact["outcomes"], &exact["notes"]), (&small["outcomes"], &serde_json::json!([])));
    assert!(small["notes"][0].as_str().unwrap().contains("no decision changed"));
    assert!(replay("none", "1")["notes"][0].as_str().unwrap().contains("too many may be charged"));
}

#[test]
fn engines_that_outgrow_the_memory_end_the_run() {
    let trace = directory("replay-engines").join("trace.csv");
    let mut text = "time_ms,principal,producer_id\n".to_owned();
    (0..1 << 18).for_each(|n| writeln!(text, "{START},user{},{n}", n % 50_000).unwrap());
    fs::write(&trace, text).unwrap();
    let output = tollgate("replay").arg(&trace).args(["--memory", "1"]).output().unwrap();
    let said = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.code() == Some(1) && said.contains("more than 8 times --memory 1"), "{said}");
}

#[cfg(unix)]
#[test]
fn ctrl_c_leaves_the_older_page() {
    use std::os::unix::process::ExitStatusExt;

    let directory = directory("replay-ctrl-c");
    let page = directory.join("report.html");
    fs::write(&page, "of yesterday").unwrap();
    let mut child = tollgate("replay")
        .args(["-", "--html", page.to_str().unwrap()])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdin = child.stdin.take().unwrap();
    // More than a pipe holds, so that the tool has read a part of it.
    stdin.write_all(b"time_ms,principal,producer_id\n").unwrap();
    stdin.write_all(format!("{START},alice,1\n").repeat(10_000).as_bytes()).unwrap();
    assert!(Command::new("kill").args(["-INT", &child.id().to_string()]).status().unwrap().success());
    let output = child.wait_with_output().unwrap();
    drop(stdin);
    assert_eq!((output.status.code(), output.status.signal()), (Some(130), None));
    assert_eq!(
        String::from_utf8(output.stderr).unwrap(),
        "tollgate: stopped; no output file is incomplete\n"
    );
    assert_eq!(fs::read_dir(&directory).unwrap().count(), 1);
    assert_eq!(fs::read_to_string(&page).unwrap(), "of yesterday");
}

/// script(1) provides the terminal.
#[cfg(target_os = "linux")]
#[test]
fn ctrl_c_on_a_terminal_erases_the_bar_and_says_that_it_stopped() {
    let directory = directory("replay-terminal");
    let pipe = directory.join("trace");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let said = directory.join("said");
    let command = format!("'{}' replay '{}'", env!("CARGO_BIN_EXE_tollgate"), pipe.display());
    let script = Command::new("script")
        .args(["-qefc", &command])
        .arg(&said)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn();
    let mut script = script.expect("script(1), of Debian's bsdutils");
    let mut keys = script.stdin.take().unwrap();
    let mut trace = fs::File::options().write(true).open(&pipe).unwrap();
    trace.write_all(b"time_ms,principal,producer_id\n").unwrap();
    let end = Instant::now() + Duration::from_secs(30);
    let mut id = 0;
    while !fs::read_to_string(&said).is_ok_and(|said| said.contains("events replayed")) {
        assert!(Instant::now() < end, "no bar");
        for _ in 0..5_000 {
            id += 1;
            writeln!(trace, "{START},alice,{id}").unwrap();
        }
    }
    keys.write_all(b"\x03").unwrap();
    assert_eq!(script.wait().unwrap().code(), Some(130));
    let said = fs::read_to_string(&said).unwrap();
    let end = "\r\u{1b}[2Ktollgate: stopped; no output file is incomplete\r\n";
    let (_, after) = said.split_once(end).unwrap_or_else(|| panic!("{said:?}"));
    assert!(!after.contains("events replayed"), "{said:?}");
}
