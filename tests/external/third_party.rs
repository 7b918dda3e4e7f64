//! THIRD-PARTY.txt names every crate that is linked into the library, with the text of its licence
//! unless that is Apache-2.0. cli/THIRD-PARTY.txt does so for the tool, and a file in packaging for
//! the libraries for macOS and Windows. `make header` updates all three.

use crate::program::root;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::process::Command;

const HEAD: &str = "\
Crates linked into Tollgate's native library (libtollgate), from crates.io. Crates that offer Apache-2.0 are used under
Apache-2.0, and LICENSE has its text. The licences of the others follow below. The Rust standard library is also used
under Apache-2.0.
";

const TOOL_HEAD: &str = "\
Crates linked into the tool tollgate, from crates.io. Crates that offer Apache-2.0 are used under Apache-2.0, as is the
Rust standard library. The other licences follow below. The released programs also contain the C library musl.
";

const OTHER_SYSTEMS_HEAD: &str = "\
What the libraries for macOS and Windows contain, beside the crates of THIRD-PARTY.txt. Crates that offer Apache-2.0 are
used under Apache-2.0. The library for Windows also contains the startup code of MinGW-w64, whose licence follows below,
and LLVM's libunwind and compiler-rt, under Apache-2.0 WITH LLVM-exception.
";

const LINUX: &str = "x86_64-unknown-linux-musl";
const LIBRARY: &[&str] = &["tollgate", "--features", "jni"];

fn cargo(arguments: &[&str]) -> String {
    let output =
        Command::new(env!("CARGO")).current_dir(root()).args(arguments).output().expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("cargo prints UTF-8")
}

/// "name version" of each crate that ends up in a package's binary, so no procedural macros.
fn linked(target: &str, package: &[&str]) -> BTreeSet<String> {
    let tree = ["tree", "--locked", "-e", "normal,no-proc-macro", "--prefix", "none", "--format", "{p}"];
    cargo(&[&tree[..], &["--target", target, "-p"], package].concat())
        .lines()
        .map(|line| line.trim_end_matches(" (*)").replacen(" v", " ", 1))
        .filter(|package| !package.starts_with("tollgate"))
        .collect()
}

/// Licence and manifest of each package that cargo knows, by "name version".
fn packages() -> BTreeMap<String, (String, String)> {
    let metadata: Value =
        serde_json::from_str(&cargo(&["metadata", "--locked", "--all-features", "--format-version", "1"]))
            .unwrap();
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    metadata["packages"]
        .as_array()
        .unwrap()
        .iter()
        .map(|package| {
            let name = format!("{} {}", text(&package["name"]), text(&package["version"]));
            (name, (text(&package["license"]), text(&package["manifest_path"])))
        })
        .collect()
}

/// With `all`, the texts of all licences but Apache-2.0. Otherwise one of them.
fn licence_text(manifest: &str, all: bool) -> String {
    let folder = Path::new(manifest).parent().unwrap();
    let mut files: Vec<_> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| {
            let name = path.file_name().unwrap().to_string_lossy().to_uppercase();
            (name.starts_with("LICENSE") || name.starts_with("COPYING")) && !name.contains("APACHE")
        })
        .collect();
    // Where there are several licences, MIT comes first.
    files.sort_by_key(|path| (!path.to_string_lossy().ends_with("MIT"), path.clone()));
    assert!(!files.is_empty(), "{manifest}: no licence file");
    let files = if all { &files[..] } else { &files[..1] };
    files.iter().map(|file| fs::read_to_string(file).unwrap()).collect::<Vec<_>>().join("\n")
}

fn notice(head: &str, crates: BTreeSet<String>) -> String {
    let packages = packages();
    let (mut list, mut texts) = (String::new(), String::new());
    for package in crates {
        let (licence, manifest) = &packages[&package];
        writeln!(list, "{package}: {licence}").unwrap();
        let all_apply = licence.contains(" AND ");
        if all_apply || !licence.contains("Apache-2.0") {
            let text = licence_text(manifest, all_apply).replace("\r\n", "\n");
            write!(texts, "\n---- {package} ----\n\n{}\n", text.trim()).unwrap();
        }
    }
    format!("{head}\n{list}{texts}")
}

fn assert_up_to_date(file: &str, notice: &str) {
    let path = root().join(file);
    if std::env::var_os("TOLLGATE_BLESS").is_some() {
        fs::write(&path, notice).unwrap();
    }
    let committed = fs::read_to_string(&path).unwrap_or_default();
    assert!(committed == notice, "{file} is not up to date: run `make header`");
}

#[test]
fn every_linked_crate_is_named_with_its_licence() {
    assert_up_to_date("THIRD-PARTY.txt", &notice(HEAD, linked(LINUX, LIBRARY)));
}

#[test]
fn what_only_macos_and_windows_get_is_named_too() {
    let all = &linked("aarch64-apple-darwin", LIBRARY) | &linked("x86_64-pc-windows-gnu", LIBRARY);
    let crates = notice(OTHER_SYSTEMS_HEAD, &all - &linked(LINUX, LIBRARY));
    let mingw = include_str!("../../packaging/mingw-licence.txt");
    assert_up_to_date(
        "packaging/THIRD-PARTY-macos-windows.txt",
        &format!("{crates}\n---- MinGW-w64 ----\n\n{mingw}"),
    );
}

/// The tool is released as a bare program, so its notice has the text of Apache-2.0, too.
#[test]
fn the_notice_of_the_tool_has_all_licences() {
    let (musl, apache) = (include_str!("../../packaging/musl-licence.txt"), include_str!("../../LICENSE"));
    let crates = notice(TOOL_HEAD, linked(LINUX, &["tollgate-cli"]));
    assert_up_to_date(
        "cli/THIRD-PARTY.txt",
        &format!("{crates}\n---- musl ----\n\n{musl}\n---- Apache-2.0 ----\n\n{apache}"),
    );
}
