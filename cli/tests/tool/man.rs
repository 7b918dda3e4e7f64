//! `tollgate man`: a page for each command.

use std::collections::BTreeSet;
use std::fs;
use std::process::{Command, Output};

use serde_json::Value;

fn tollgate(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_tollgate")).args(arguments).output().unwrap()
}

fn stdout(output: &Output) -> String {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout.clone()).unwrap()
}

#[test]
fn there_is_a_page_for_each_command_which_groff_renders_with_its_examples() {
    // The command must create this directory.
    let directory = crate::common::directory("man").join("share/man1");
    assert_eq!(stdout(&tollgate(&["man", directory.to_str().unwrap()])), "");
    for command in ["", "size", "advise", "replay", "completions", "man"] {
        let name = if command.is_empty() { "tollgate".to_owned() } else { format!("tollgate-{command}") };
        let path = directory.join(format!("{name}.1"));
        assert!(fs::read_to_string(&path).unwrap().contains("SYNOPSIS"), "{name}");
        let Ok(groff) = Command::new("groff").args(["-man", "-ww", "-Tutf8", "-P-cbou"]).arg(&path).output()
        else {
            eprintln!("skipped: no groff here");
            return;
        };
        assert!(groff.status.success() && groff.stderr.is_empty(), "{name}: {groff:?}");
        let text = String::from_utf8(groff.stdout).unwrap();
        let example = format!("\n         tollgate {command}");
        assert!(text.contains(&example) || text.contains(&example.replace("    t", "t")), "{text}");
    }
}

#[test]
fn each_command_has_an_example_in_its_help() {
    for command in ["size", "advise", "replay", "completions", "man"] {
        let help = stdout(&tollgate(&[command, "--help"]));
        assert!(help.contains("\nExample") && help.contains(&format!("\n  tollgate {command} ")), "{help}");
        assert!(stdout(&tollgate(&["--help"])).contains(&format!("\n  {command} ")));
    }
}

#[test]
fn a_directory_that_cannot_be_made_is_named() {
    let file = crate::common::directory("man_refused").join("file");
    fs::write(&file, "").unwrap();
    let output = tollgate(&["man", file.to_str().unwrap()]);
    assert_eq!(output.status.code(), Some(1));
    let message = String::from_utf8(output.stderr).unwrap();
    assert!(message.contains("can't write to ") && message.contains("man_refused/file"), "{message}");
}

/// The fields that a section of a page explains.
fn explained(page: &str, object: &str) -> BTreeSet<String> {
    let section = page.split_once(&format!(".SH \"THE OBJECT {object} IN JSON\"")).expect(object).1;
    let lines = section.lines().take_while(|line| !line.starts_with(".SH"));
    let fields = lines.filter_map(|line| line.strip_prefix(".B ")).flat_map(|line| line.split(", "));
    fields.map(str::to_owned).collect()
}

#[test]
fn the_pages_explain_exactly_the_fields_that_the_objects_of_json_have() {
    let directory = crate::common::directory("man_fields");
    stdout(&tollgate(&["man", directory.to_str().unwrap()]));
    let logs = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/kafka-4.4.0");
    let json = stdout(&tollgate(&["advise", logs, "--heap", "1G", "--json"]));
    let json: Value = serde_json::from_str(&json).unwrap();
    for (page, name, object) in [
        ("tollgate-size.1", "agent", &json["agent"]),
        ("tollgate-advise.1", "forecast", &json["forecast"]),
        ("tollgate-advise.1", "restart", &json["restart"]),
        ("tollgate-advise.1", "removal", &json["restart"]["removal"]),
        ("tollgate-advise.1", "transactional_ids", &json["restart"]["transactional_ids"]),
    ] {
        let printed: BTreeSet<String> = object.as_object().expect(name).keys().cloned().collect();
        assert_eq!(explained(&fs::read_to_string(directory.join(page)).unwrap(), name), printed, "{name}");
    }
}
