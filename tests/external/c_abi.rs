//! The C ABI as a C program sees it: the header compiles without a warning, programs link against
//! both libraries and run, and nothing but our symbols is exported.

use crate::program::{library, root, run, scratch};
use std::path::{Path, PathBuf};
use std::process::Command;

#[derive(Clone, Copy)]
enum Link {
    Static,
    Shared,
}

/// The C compiler with its warnings. They are errors with `WERROR=1`, as in the Makefile.
fn compiler() -> Command {
    let mut cc = Command::new("cc");
    cc.args(["-Wall", "-Wextra", "-pedantic"]);
    if std::env::var("WERROR").is_ok_and(|value| value == "1") {
        cc.arg("-Werror");
    }
    cc
}

/// The C files of a folder, or the one file that `source` names.
fn c_files(source: &Path) -> Vec<PathBuf> {
    if source.is_file() {
        return vec![source.to_owned()];
    }
    let entries = source.read_dir().expect("a file or a folder");
    let files = entries.map(|entry| entry.expect("a readable folder").path());
    files.filter(|file| file.extension().is_some_and(|extension| extension == "c")).collect()
}

/// Compiles `source`, links and runs it. Returns what it printed.
fn compile_and_run(source: &str, standard: &str, link: Link) -> String {
    let libraries = library();
    let name = Path::new(source).file_stem().expect("a file name").to_string_lossy().into_owned();
    let how = match link {
        Link::Static => "static",
        Link::Shared => "shared",
    };
    let program = scratch(&format!("{name}-{standard}-{how}"));
    let mut cc = compiler();
    cc.arg(format!("-std={standard}"))
        .args(["-O1", "-I"])
        .arg(root().join("include"))
        .args(c_files(&root().join(source)))
        .arg("-o")
        .arg(&program);
    match link {
        Link::Static => cc.arg(libraries.join("libtollgate.a")),
        Link::Shared => {
            cc.arg("-L").arg(libraries).arg("-ltollgate").arg(format!("-Wl,-rpath,{}", libraries.display()))
        }
    };
    // The static library needs these; the shared one does not mind.
    cc.args(["-lpthread", "-ldl", "-lm"]);
    run(&mut cc);
    // The smoke test writes here. Each way of linking has a file of its own.
    let file = program.with_extension("snapshot");
    // Cargo's LD_LIBRARY_PATH may lead to an old libtollgate.so.
    let mut program = Command::new(program);
    let printed = run(program.env_remove("LD_LIBRARY_PATH").env("TOLLGATE_SMOKE_FILE", file)).stdout;
    String::from_utf8(printed).expect("the programs print UTF-8")
}

/// The program prints "smoke: N checks". A small N means that a part was skipped.
fn assert_smoke(printed: &str) {
    let checks: u32 = printed
        .strip_prefix("smoke: ")
        .and_then(|rest| rest.strip_suffix(" checks\n"))
        .and_then(|number| number.parse().ok())
        .unwrap_or_else(|| panic!("printed {printed:?}"));
    assert!(checks > 790, "only {checks} checks ran");
}

/// tests/CMakeLists.txt runs it with the static one.
#[test]
fn smoke_with_the_shared_library() {
    assert_smoke(&compile_and_run("tests/c/smoke", "c23", Link::Shared));
}

#[test]
fn the_login_example_works() {
    let printed = compile_and_run("examples/c/login.c", "c99", Link::Static);
    let lines: Vec<_> = printed.lines().collect();
    assert_eq!(lines[..2], ["welcome", "welcome"], "the second is the same device");
    let wait: u32 = lines[2]
        .strip_prefix("refused, again in ")
        .and_then(|rest| rest.strip_suffix(" ms"))
        .and_then(|number| number.parse().ok())
        .unwrap_or_else(|| panic!("printed {printed:?}"));
    assert!((600_000..=1_200_000).contains(&wait), "{wait} ms are not what is left of 20 minutes");
    assert_eq!(lines.len(), 3);
}

/// The names that a shared library exports.
fn exported(library: &Path) -> Vec<String> {
    let listed = run(Command::new("nm").args(["-D", "--defined-only"]).arg(library));
    let listed = String::from_utf8(listed.stdout).expect("nm prints ASCII");
    listed.lines().filter_map(|line| line.split_whitespace().last()).map(str::to_owned).collect()
}

/// Each exported function is called while a panic happens inside. None may get out.
#[test]
fn no_panic_leaves_any_exported_function() {
    let library = library().join("libtollgate.so");
    let functions: Vec<_> =
        exported(&library).into_iter().filter(|name| !name.starts_with("tollgate_test_")).collect();
    assert!(functions.len() > 35, "{functions:?}");
    let program = scratch("panics");
    run(compiler().args(["-std=c23", "-o"]).arg(&program).arg(root().join("tests/c/panics.c")).arg("-ldl"));
    let printed = run(Command::new(program).arg(library).args(&functions)).stdout;
    let printed = String::from_utf8(printed).expect("names and numbers");
    let wanted: Vec<_> = functions.iter().map(|name| format!("{name} 1")).collect();
    assert_eq!(printed.lines().collect::<Vec<_>>(), wanted);
}
