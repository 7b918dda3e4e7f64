//! Restores the files in tests/compat that earlier commits of the library have saved.
//! `make test-compat` selects the modules by their names.

mod stored_engine;
mod stored_filter;
mod stored_limiter;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The time at which each filter and each limiter was saved, in seconds since 1970.
const SAVED_S: u64 = 1_796_004_200;

fn compat() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat")
}

/// The bytes of a sample. They are read here, because `restore_file` takes a missing file for an
/// empty one.
fn sample(name: &str) -> Vec<u8> {
    std::fs::read(compat().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// A clock that a test sets, so that the samples do not age. It starts two seconds after the save.
struct Clock(Arc<AtomicU64>);

impl Clock {
    fn new() -> Self {
        Self(Arc::new(AtomicU64::new(SAVED_S + 2)))
    }

    fn set(&self, seconds: u64) {
        self.0.store(seconds, Relaxed);
    }

    fn reader(&self) -> impl Fn() -> Duration + Send + Sync + 'static + use<> {
        let seconds = Arc::clone(&self.0);
        move || Duration::from_secs(seconds.load(Relaxed))
    }
}
