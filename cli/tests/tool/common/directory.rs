//! Directories that tests may write to.

use std::fs;
use std::path::{Path, PathBuf};

/// Makes an empty directory for one test.
pub fn directory(test: &str) -> PathBuf {
    // The thread has the name of its test, which begins with the module.
    let thread = std::thread::current();
    let module = thread.name().unwrap_or_default().split("::").next().unwrap();
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(module).join(test);
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(&directory).unwrap();
    directory
}
