//! examples/README.md shows output as it was printed. Its commands for the first C and C++ programs
//! work in their order. tests/install/library-page runs each program of docs/library.md.

use crate::program::{Running, printed, program, root, run, rust_program, scratch};
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Command;

const EXAMPLES: &str = "examples/README.md";

/// The contents of each code block of a language.
fn blocks(page: &str, language: &str) -> Vec<String> {
    let doc = read(page);
    let fence = format!("```{language}\n");
    doc.split(&fence).skip(1).map(|rest| rest.split("\n```").next().expect("a fence").to_owned()).collect()
}

pub fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|e| panic!("{path}: {e}"))
}

/// The text with N for each number and one space for each gap, because those differ from run to
/// run.
fn shape(text: &str) -> String {
    let mut shape = String::new();
    for word in text.split_whitespace() {
        for part in word.split_inclusive(|c: char| !c.is_ascii_digit() && c != '.') {
            let rest = part.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
            shape += if rest == part { "" } else { "N" };
            shape += rest;
        }
        shape.push(' ');
    }
    shape.trim_end().to_owned()
}

/// The page links to its programs, so there is no copy that could go stale.
#[test]
fn programs_are_the_compiled_ones() {
    for language in ["c", "cpp", "java"] {
        assert_eq!(blocks(EXAMPLES, language), [""; 0], "{EXAMPLES} has {language} that no test compiles");
    }
}

#[test]
fn small_programs_print_what_is_shown() {
    let text = blocks(EXAMPLES, "text");
    let home = scratch("docs-restart");
    let run_here = |name: &str| printed(&run(Command::new(program(name)).current_dir(&home))).to_owned();
    for name in ["restart", "restart-cpp"] {
        let _ = fs::remove_dir_all(&home);
        fs::create_dir_all(&home).expect("a directory");
        let twice = run_here(name) + &run_here(name);
        assert!(text.contains(&twice.trim_end().to_owned()), "{twice}");
    }
    for name in ["sources", "sizing", "rates"] {
        let lines = run_here(name);
        assert!(text.contains(&lines.trim_end_matches('\n').to_owned()), "{lines}");
    }
}

#[test]
fn the_tour_shows_a_key_expire_and_a_quota_refuse() {
    assert!(blocks("README.md", "sh").contains(&"cargo run --example tour".to_owned()));
    let output = run(&mut Command::new(rust_program("tour", "examples/rust/tour.rs")));
    let answers: Vec<_> = printed(&output).lines().filter_map(|line| line.split(" is ").nth(1)).collect();
    let [new, known] = ["new, and passes", "known, and passes"];
    assert_eq!(answers, ["new", "known", "new", new, new, "refused for 30 minutes", known, new, new]);
}

#[test]
fn gateway_and_load_print_what_is_shown() {
    let mut gateway = Running::start(Command::new(program("gateway")).args(["--threads", "2"]));
    let mut lines = BufReader::new(gateway.0.stdout.take().expect("piped")).lines().map_while(Result::ok);
    let first = lines.next().expect("where it listens");
    let port = first.rsplit(':').next().and_then(|rest| rest.split(',').next()).expect("a port");
    let load =
        run(Command::new(program("load")).args(["--port", port, "--sessions", "4000", "--calls", "20000"]));
    gateway.signal("USR1");
    let stats: Vec<String> = lines.by_ref().take(5).collect();
    let shown = blocks(EXAMPLES, "text")
        .into_iter()
        .find(|text| text.contains("kill -USR1"))
        .expect("the gateway's block");
    let shown: Vec<&str> = shown.lines().filter(|line| !line.starts_with("$ ")).collect();
    let all = [first.as_str(), printed(&load).trim_end(), &stats.join("\n")].join("\n");
    assert_eq!(shape(&all), shape(&shown.join("\n")), "{all}");
}

#[test]
#[ignore = "needs pkg-config and CMake; make test-c-all runs it"]
fn first_program_works_from_install_on() {
    let home = scratch("docs-home");
    let _ = fs::remove_dir_all(&home);
    fs::create_dir_all(home.join("work")).expect("a directory");
    for (from, to) in [
        ("examples/c/login.c", "login.c"),
        ("examples/cpp/login.cpp", "login.cpp"),
        ("examples/cmake/CMakeLists.txt", "CMakeLists.txt"),
    ] {
        fs::copy(root().join(from), home.join("work").join(to)).expect("a copy");
    }
    let mut library_commands = blocks("docs/library.md", "sh").into_iter();
    let install = library_commands.find(|command| command.starts_with("make install")).expect("a command");
    let in_work = blocks(EXAMPLES, "sh")[..3].join("\necho ---\n");
    let script = format!("{install}\ncd $HOME/work\necho ---\n{in_work}");
    let outside = std::env::var("HOME").unwrap_or_default();
    let or_default = |name: &str, below: &str| std::env::var(name).unwrap_or(format!("{outside}/{below}"));
    let output = run(Command::new("bash")
        .current_dir(root())
        .args(["-euo", "pipefail", "-c", &script])
        .env("HOME", &home)
        .env("CARGO_HOME", or_default("CARGO_HOME", ".cargo"))
        .env("RUSTUP_HOME", or_default("RUSTUP_HOME", ".rustup"))
        // A make that runs this test, and cargo's own libtollgate.so, would get in the way.
        .env_remove("MAKEFLAGS")
        .env_remove("MAKELEVEL")
        .env_remove("LD_LIBRARY_PATH")
        .env_remove("DESTDIR"));
    let printed = printed(&output).replace(&home.display().to_string(), "/home/you");
    let parts: Vec<&str> = printed.split("---\n").collect();
    let text = blocks(EXAMPLES, "text");
    assert_eq!(parts.len(), 4, "{printed}");
    assert!(parts[0].trim_end().ends_with(&text[0]), "{}", parts[0]);
    assert_eq!(shape(parts[1]), shape(&text[1]), "C");
    assert_eq!(shape(parts[2]), shape(&text[2]), "C++");
    assert!(shape(parts[3]).ends_with(&shape(&text[1])), "CMake: {}", parts[3]);
}
