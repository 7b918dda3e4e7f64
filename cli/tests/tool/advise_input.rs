//! The ways to tell `tollgate advise` which broker to read.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;

use crate::common::broker::{LogDir, batch};
use crate::common::{directory, tollgate};
use serde_json::{Value, json};

/// A home with the log directories `a`, `b`, `c,d` and `dé`. Each has one producer.
fn home(test: &str) -> PathBuf {
    let home = directory(test);
    for (name, id) in ["a", "b", "c,d", "d\u{e9}"].into_iter().zip(0..) {
        LogDir::new(home.join(name), 1).segment(
            &format!("orders-{id}"),
            0,
            &[batch(id, 0, 1_700_000_000_000)],
        );
    }
    home
}

fn run(home: &Path, arguments: &[&str]) -> Output {
    tollgate("advise").current_dir(home).args(arguments).arg("--json").output().unwrap()
}

/// The directories and the expiration that were used.
fn used(home: &Path, arguments: &[&str]) -> Value {
    let output = run(home, arguments);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(answer["total"]["new"], answer["read"]["directories"].as_array().unwrap().len());
    json!([answer["read"]["directories"], answer["expiration_ms"]])
}

#[test]
fn log_dirs_may_be_pasted_with_its_commas() {
    let home = home("commas");
    for words in [&["a,b"][..], &["a, b,"], &["a,", "b"], &["log.dirs=a,b"]] {
        assert_eq!(used(&home, words), json!([["a", "b"], 86_400_000]), "{words:?}");
    }
    assert_eq!(used(&home, &["c,d"])[0], json!(["c,d"]));
}

#[test]
fn server_properties_names_the_directories_and_the_expiration_however_it_was_saved() {
    let home = home("saved");
    let clean = "log.dirs=a,d\u{e9}\nproducer.id.expiration.ms=60000\n";
    let untidy =
        "#log.dirs=b\r\nlog.dir=b\r\n log.dirs = a, \\\r\n  d\\u00e9 \r\nproducer.id.expiration.ms: 60000 ";
    let utf16 = format!("\u{feff}{clean}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    // Without a byte order mark, the file is Latin-1, as it is for Kafka.
    let latin1 = clean.chars().map(|c| u8::try_from(c).unwrap()).collect();
    for bytes in [latin1, untidy.into(), format!("\u{feff}{clean}").into_bytes(), utf16] {
        fs::write(home.join("server.properties"), &bytes).unwrap();
        assert_eq!(used(&home, &["server.properties"]), json!([["a", "d\u{e9}"], 60_000]), "{bytes:?}");
    }
    let said = String::from_utf8(run(&home, &["server.properties"]).stderr).unwrap();
    assert!(said.contains("byte order mark"), "{said}");
}

#[test]
fn the_command_line_wins_over_the_file() {
    let home = home("wins");
    fs::write(home.join("server.properties"), "log.dir=a\nproducer.id.expiration.ms=60000\n").unwrap();
    assert_eq!(used(&home, &["server.properties", "b"]), json!([["b"], 60_000]));
    assert_eq!(used(&home, &["server.properties", "--expiration", "1h"]), json!([["a"], 3_600_000]));
}

#[test]
fn a_file_that_does_not_serve_is_refused_with_the_cause() {
    let home = home("refused");
    for (text, cause) in [
        ("node.id=1", "sets neither log.dirs nor log.dir"),
        ("log.dirs=a,${env:DATA}", "the log directories are unknown"),
        ("log.dirs=gone", "That is from log.dirs in server.properties"),
        (
            "log.dirs=a\nproducer.id.expiration.ms=1h",
            "line 2: producer.id.expiration.ms = '1h': must be a whole number from 1 to 2147483647",
        ),
        (&"#\n".repeat(1 << 20), "over 1 MiB"),
    ] {
        fs::write(home.join("server.properties"), text).unwrap();
        let output = run(&home, &["server.properties"]);
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(1) && said.contains(cause), "{said}");
    }
    fs::write(home.join("server.properties"), "log.dirs=a").unwrap();
    let said =
        String::from_utf8(run(&home, &["server.properties", "--html", "a/report.html"]).stderr).unwrap();
    assert!(said.contains("it is inside the log directory a"), "{said}");
}

#[test]
fn an_address_is_pointed_to_the_status_command() {
    let home = home("address");
    for word in ["localhost:9092", "127.0.0.1:9092,127.0.0.2:9092", "[::1]:9999", "SSL://localhost:9093"] {
        let output = run(&home, &[word]);
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(1) && said.contains("agent.jar status HOST:JMX_PORT"), "{said}");
    }
    fs::rename(home.join("a"), home.join("disk:1")).unwrap();
    assert_eq!(used(&home, &["disk:1"])[0], json!(["disk:1"]));
}
