//! The commands in docs/tool.md are valid, and the tool agrees with the figures in docs/.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use crate::common::broker::{LogDir, batch};
use crate::common::{START, advice};

/// Each `$ tollgate …` command of the pages, with the output below it.
fn shown() -> Vec<(String, String)> {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    let pages = fs::read_to_string(docs.join("tool.md")).unwrap();
    let blocks = pages.split("```console\n$ ").skip(1).map(|rest| rest.split("```").next().unwrap());
    blocks.map(|block| block.split_once('\n').unwrap()).map(|(c, o)| (c.to_owned(), o.to_owned())).collect()
}

fn run(command: &str, directory: &Path) -> Output {
    let mut words = command.split_whitespace();
    assert_eq!(words.next(), Some("tollgate"), "{command}");
    Command::new(env!("CARGO_BIN_EXE_tollgate")).args(words).current_dir(directory).output().unwrap()
}

#[test]
fn size_prints_what_the_page_shows() {
    let mut shown = shown();
    shown.retain(|(command, _)| command.starts_with("tollgate size "));
    assert_ne!(shown, []);
    for (command, printed) in shown {
        let output = run(&command, Path::new("."));
        assert_eq!(String::from_utf8(output.stdout).unwrap(), printed, "{command}");
    }
}

/// The demo's data is not there. The tool must get far enough to notice that.
#[test]
fn the_other_commands_are_understood() {
    let directory = crate::common::directory("docs");
    let others = shown().into_iter().filter(|(command, _)| !command.starts_with("tollgate size "));
    let mut commands: Vec<String> = others.map(|(command, _)| command).collect();
    assert!(commands.len() >= 2, "{commands:?}");
    for command in commands.drain(..) {
        let output = run(&command, &directory);
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(said.starts_with("tollgate: ") && said.contains("target/demo/"), "{command}: {said}");
    }
}

#[test]
fn an_entry_counts_as_a_little_more_than_was_measured() {
    let page = include_str!("../../../docs/measurements.md");
    let (_, rest) = page.split_once("A stock entry takes ").unwrap();
    let measured: f64 = rest.split(' ').next().unwrap().parse().unwrap();
    let log = LogDir::new(crate::common::directory("entry"), 1);
    log.segment("orders-0", 0, &[batch(1, 0, START.cast_signed())]);
    let counted = advice::json(&log, &[])["total"]["heap_bytes"].as_f64().unwrap();
    assert!((measured..1.1 * measured).contains(&counted), "{counted} bytes, and {measured} were measured");
}
