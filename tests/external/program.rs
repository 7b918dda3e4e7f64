//! Builds the library and the programs of examples/, and runs commands.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::{Mutex, OnceLock, PoisonError};

use serde_json::json;

pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("it is tests/external").to_owned()
}

/// A file or directory that a test may write.
pub fn scratch(name: &str) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join(name)
}

/// The folder of the library as it is now. `cargo test` puts none where a linker finds it.
///
/// One build serves all tests, because `inject-panics` does nothing until a test asks for it.
pub fn library() -> &'static Path {
    static BUILT: OnceLock<PathBuf> = OnceLock::new();
    BUILT.get_or_init(|| {
        let target = scratch("c-abi");
        run(Command::new(env!("CARGO"))
            .current_dir(root())
            .args(["rustc", "--quiet", "--locked", "-p", "tollgate", "--lib", "--features", "inject-panics"])
            .args(["--crate-type", "rlib,cdylib,staticlib", "--target-dir"])
            .arg(&target));
        target.join("debug")
    })
}

/// Builds a program in C or C++.
///
/// Make splits paths at spaces, so it gets only relative ones, in a copy of the sources. The name of
/// that folder has a space, so that an absolute path fails on every machine.
pub fn program(name: &str) -> PathBuf {
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let _guard = ONE_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);
    let copy = scratch("examples im Büro");
    std::fs::create_dir_all(&copy).expect("a folder for the copy");
    // With -p, the files keep their times, and make builds only what has changed.
    run(Command::new("cp").current_dir(root()).args(["-Rp", "examples", "include"]).arg(&copy));
    run(Command::new("ln").arg("-sf").arg(library().join("libtollgate.a")).arg(&copy));
    run(Command::new("make")
        .current_dir(copy.join("examples"))
        // If make runs this test, its own settings must not reach this make.
        .env_remove("MAKEFLAGS")
        .args(["--quiet", "CFLAGS=-O0", "CXXFLAGS=-O0", "OUT=../programs"])
        .arg("TOLLGATE_LIBS=../libtollgate.a -lpthread -ldl -lm")
        .arg(format!("../programs/{name}")));
    copy.join("programs").join(name)
}

/// Builds a program as a package of its own, because `cargo build --example` would first build all
/// libraries of the tests.
pub fn rust_program(name: &str, source: &str) -> PathBuf {
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let _guard = ONE_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);
    let package = scratch("rust-programs").join(name);
    let (crate_path, source_path) = (json!(root()), json!(root().join(source)));
    let manifest = format!(
        "package = {{ name = '{name}', edition = '2024' }}\n\
         bin = [{{ name = '{name}', path = {source_path} }}]\n\
         dependencies.tollgate.path = {crate_path}\n\
         profile.dev.debug = false\n\
         [workspace]\n"
    );
    std::fs::create_dir_all(&package).expect("a folder for the package");
    std::fs::write(package.join("Cargo.toml"), manifest).expect("room for the manifest");
    std::fs::copy(root().join("Cargo.lock"), package.join("Cargo.lock")).expect("room for the lock file");
    let target = package.with_file_name("target");
    run(Command::new(env!("CARGO"))
        .current_dir(&package)
        .args(["build", "--quiet", "--offline", "--target-dir"])
        .arg(&target));
    target.join("debug").join(name)
}

/// Runs a command that must succeed.
pub fn run(command: &mut Command) -> Output {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(
        output.status.success(),
        "{command:?}: {}\n{}{}",
        output.status,
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
    output
}

pub fn printed(output: &Output) -> &str {
    std::str::from_utf8(&output.stdout).expect("the programs print UTF-8")
}

pub fn errors(output: &Output) -> &str {
    std::str::from_utf8(&output.stderr).expect("the programs print UTF-8")
}

/// A started program that ends with the test, even when the test fails.
pub struct Running(pub Child);

impl Running {
    pub fn start(command: &mut Command) -> Self {
        let command = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        Self(command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}")))
    }

    pub fn signal(&self, name: &str) {
        run(Command::new("kill").args(["-s", name, &self.0.id().to_string()]));
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // Both calls fail when the program has ended, as it should.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
