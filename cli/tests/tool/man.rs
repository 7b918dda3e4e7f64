//! `tollgate man`: a page for each command.

use std::fs;
use std::process::{Command, Output};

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
