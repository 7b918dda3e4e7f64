//! The table of calls in docs/engine.md has each call of the engine in each language, and no
//! other. So a call that one language lacks shows as a gap there.

use super::docs::read;
use crate::program::root;
use std::collections::BTreeSet;
use std::fs;

type Names = BTreeSet<String>;

/// The rows of the table, each with its title and a cell for each language.
fn rows() -> Vec<Vec<String>> {
    let page = read("docs/engine.md");
    let table = page.split_once("| | Rust | C | C++ | Java |\n").expect("the table").1;
    let rows = table.lines().skip(1).take_while(|line| line.starts_with('|'));
    rows.map(|row| row.trim_matches('|').split('|').map(str::to_owned).collect()).collect()
}

fn names_in(cell: &str) -> impl Iterator<Item = String> + '_ {
    cell.split('`').skip(1).step_by(2).map(str::to_owned)
}

/// `plumbing` are functions that only this language needs, such as those that free an object.
fn assert_column(column: usize, mut declared: Names, plumbing: &[&str]) {
    for name in plumbing {
        assert!(declared.remove(*name), "{name} is not declared");
    }
    let listed: Names = rows().iter().flat_map(|row| names_in(&row[column])).collect();
    let differing: Vec<_> = listed.symmetric_difference(&declared).collect();
    assert!(differing.is_empty(), "only in docs/engine.md or only in the code: {differing:?}");
}

/// The word before the first parenthesis of a line.
fn function(line: &str) -> Option<String> {
    let start = line.split_once('(')?.0.trim_end_matches("<'a>");
    start.rsplit([' ', '*']).next().map(str::to_owned)
}

/// The lines from `start` to the next `end`, for each `start` in the source.
fn lines_between<'a>(source: &'a str, start: &'a str, end: &'a str) -> impl Iterator<Item = &'a str> {
    let parts = source.split(start).skip(1);
    parts.flat_map(move |part| part.split(end).next().unwrap_or(part).lines())
}

#[test]
fn no_language_lacks_a_call_of_a_row() {
    // Rust takes `None` where the others have a call of their own.
    let extra = ["pin", "no_default_quota", "set_unlimited", "setUnlimited", "clear_default_quota"];
    let extra =
        [&extra[..], &["clearDefaultQuota", "snapshot_bytes", "bytes", "try_snapshot", "try_restore"]]
            .concat();
    for row in rows() {
        let count = |cell: &String| names_in(cell).filter(|name| !extra.contains(&name.as_str())).count();
        let counts: Vec<usize> = row[1..].iter().map(count).collect();
        assert_eq!(counts, [counts[0].max(1); 4], "{}", row[0]);
    }
}

#[test]
fn the_rust_column_is_true() {
    let mut source = read("src/config.rs");
    let mut paths = vec![root().join("src/engine")];
    while let Some(path) = paths.pop() {
        match fs::read_dir(&path) {
            Ok(files) => paths.extend(files.map(|file| file.expect("a file").path())),
            Err(_) => source += &fs::read_to_string(path).expect("a source"),
        }
    }
    let engine = lines_between(&source, "\nimpl Engine {", "\n}");
    let settings = lines_between(&source, "\nimpl ConfigBuilder {", "\n}");
    let public = engine.chain(settings).filter(|line| line.starts_with("    pub fn "));
    let mut declared: Names = public.filter_map(function).collect();
    for (file, name) in [
        ("src/engine/interned.rs", "name"),
        ("src/engine/size.rs", "size_of_filter"),
        ("src/snapshot.rs", "read_file"),
        ("src/snapshot.rs", "write_file"),
    ] {
        assert!(read(file).contains(&format!("pub fn {name}(")), "{name}");
        declared.insert(name.to_owned());
    }
    // Only tests have `place`.
    assert_column(1, declared, &["build", "config", "place"]);
}

#[test]
fn the_c_column_is_true() {
    let header = read("include/tollgate.h");
    let declarations = header.lines().filter(|line| line.starts_with(char::is_alphabetic));
    let without_engine = ["windowed_rate_", "token_bucket_", "gcra_", "dispatch_estimator_", "decision_"];
    let above_engine = ["bloom_filter_", "key_limiter_", "text", "bytes", "integer"];
    let declared = declarations
        .filter(|line| !line.starts_with("typedef"))
        .filter_map(function)
        .map(|name| name.trim_start_matches("tollgate_").trim_start_matches("config_set_").to_owned())
        .filter(|name| !without_engine.iter().chain(&above_engine).any(|start| name.starts_with(start)));
    let plumbing = [
        "abi_version",
        "version",
        "status_text",
        "config_new",
        "config_free",
        "engine_free",
        "principal_free",
        "snapshot_free",
    ];
    assert_column(2, declared.collect(), &plumbing);
}

#[test]
fn the_cpp_column_is_true() {
    let header = read("include/tollgate.hpp");
    let classes = ["\nclass Config {", "\nclass Snapshot {", "\nclass Engine {"];
    let lines = classes.iter().flat_map(|class| lines_between(&header, class, "\nprivate:"));
    let members =
        lines.filter_map(|line| line.strip_prefix("    ")).filter(|line| !line.starts_with([' ', '/']));
    let (trying, mut declared): (Names, Names) =
        members.filter_map(function).partition(|name| name.starts_with("try_"));
    for name in trying.iter().filter(|name| *name != "try_make") {
        assert!(declared.contains(&name["try_".len()..]), "{name} has no form that throws");
    }
    assert!(
        lines_between(&header, "\nclass Principal {", "\nprivate:").any(|line| line.contains(" name() "))
    );
    declared.insert("name".to_owned());
    assert_column(3, declared, &["adopt", "handle", "release"]);
}

#[test]
fn the_java_column_is_true() {
    let folder = "java/engine/src/main/java/io/tollgate";
    let source = ["Tollgate", "TollgateConfig", "Principal"]
        .map(|class| read(&format!("{folder}/{class}.java")))
        .concat();
    let public = source.lines().filter(|line| line.trim_start().starts_with("public "));
    let plumbing = ["builder", "build", "close", "nativeLibrary", "equals", "hashCode", "toString"];
    assert_column(4, public.filter_map(function).collect(), &plumbing);
}
