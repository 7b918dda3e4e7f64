//! Threads that start each step together.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};

/// Makes threads start each step together, so that they race. Spins: waking up from a lock would
/// take longer than the race.
pub struct InStep {
    arrived: AtomicU64,
    threads: u64,
}

impl InStep {
    pub fn new(threads: u64) -> Self {
        Self { arrived: AtomicU64::new(0), threads }
    }

    /// Returns when all threads have reached `step`. Steps count from 0.
    pub fn wait(&self, step: u64) {
        self.arrived.fetch_add(1, SeqCst);
        let since = Instant::now();
        while self.arrived.load(SeqCst) < (step + 1) * self.threads {
            assert!(since.elapsed() < Duration::from_mins(1), "another thread has ended early");
            std::thread::yield_now();
        }
    }
}
