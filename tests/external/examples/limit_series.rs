//! Runs examples/rust/limit_series on scrapes of a real broker. scrapes/record says how they were
//! made.

use crate::program::{errors, printed, root, run, rust_program, scratch};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::OnceLock;

fn program() -> &'static Path {
    static BUILT: OnceLock<PathBuf> = OnceLock::new();
    BUILT.get_or_init(|| rust_program("limit_series", "examples/rust/limit_series/main.rs"))
}

/// A state file that does not exist yet.
fn new_state(name: &str) -> PathBuf {
    let state = scratch(name);
    let _ = fs::remove_file(&state);
    state
}

fn limit(state: &Path, job: &str, most: usize, scrape: &[u8]) -> Output {
    let input = state.with_extension("input");
    fs::write(&input, scrape).expect("a scratch file");
    let mut command = Command::new(program());
    command.arg(state).arg(job).arg(most.to_string()).stdin(File::open(input).expect("just written"));
    command.output().expect("it runs")
}

fn recorded(name: &str) -> String {
    let file = root().join(format!("tests/external/examples/scrapes/{name}.txt.gz"));
    printed(&run(Command::new("gzip").arg("-dc").arg(file))).to_owned()
}

/// The exporter always spells a series the same way, so this needs no parser.
fn series(scrape: &str) -> BTreeSet<&str> {
    let samples = scrape.lines().filter(|line| !line.starts_with('#'));
    samples.map(|line| line.rsplit_once(' ').expect("a number").0).collect()
}

#[test]
fn old_series_go_on_the_explosion_is_cut_and_other_jobs_notice_nothing() {
    let calm = recorded("calm");
    let exploded = recorded("exploded");
    let old = series(&calm);
    let offered = series(&exploded);
    let most = old.len() + 500;
    assert!(offered.len() > most + 1_000, "{} series are no explosion", offered.len());
    let state = new_state("limit_series-real");
    assert_eq!(printed(&limit(&state, "kafka", most, calm.as_bytes())), calm);

    let first = limit(&state, "kafka", most, exploded.as_bytes());
    let passed = series(printed(&first));
    print!("{} old series, {} offered, limit {most}; {}", old.len(), offered.len(), errors(&first));
    assert!(old.intersection(&offered).all(|series| passed.contains(series)));
    assert_eq!(passed.union(&old).count(), most);
    assert!(errors(&first).ends_with(" refused, 0 malformed\n"), "{}", errors(&first));

    // The series that got in stay in, and no further one does, in whichever order they come.
    let reversed: String = exploded.split_inclusive('\n').rev().collect();
    assert_eq!(series(printed(&limit(&state, "kafka", most, reversed.as_bytes()))), passed);

    let other = limit(&state, "other", most, calm.as_bytes());
    assert_eq!(printed(&other), calm);
    assert_eq!(errors(&other), format!("other: 0 known, {} new, 0 refused, 0 malformed\n", old.len()));
}

#[test]
fn malformed_long_and_cut_lines_are_left_out() {
    let long = format!("long{{a=\"{}\"}} 1\n", "x".repeat(200_000));
    let scrape = [b"a 1\nb{ 1\n", long.as_bytes(), b"c{d=\"\xff\"} 1\n# EOF\na{} 2\nf 1\ncut 12"].concat();
    let output = limit(&new_state("limit_series-malformed"), "job", 1, &scrape);
    assert_eq!(printed(&output), "a 1\n# EOF\na{} 2\n");
    assert!(errors(&output).starts_with("job: 1 known, 1 new, 1 refused, 4 malformed\n"));
    assert_eq!(output.status.code(), Some(1));
}

#[test]
fn a_file_that_is_no_snapshot_is_not_replaced() {
    let state = new_state("limit_series-mistaken");
    fs::write(&state, "notes").expect("a scratch file");
    let output = limit(&state, "job", 1, b"a 1\n");
    assert_eq!((output.status.code(), printed(&output)), (Some(1), ""));
    assert!(errors(&output).contains("no snapshot"), "{}", errors(&output));
    assert_eq!(fs::read_to_string(&state).expect("still there"), "notes");
}
