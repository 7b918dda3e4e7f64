//! Both types against exact models. These tests are inside the crate, where the seed is fixed.

#[path = "../../tests/shared/binomial.rs"]
mod binomial;
mod bloom_filter;
mod clocks;
mod errors;
mod key;
mod limiter;
mod loads;
mod many;
mod memory;
mod promises;
#[path = "../../tests/shared/random.rs"]
mod random;
mod restarts;
mod saved;
mod saved_filter;
mod tenant_limits;
mod turns;
mod usage;
mod weeks;

use crate::sync::{Arc, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

const WINDOW_MS: u64 = 3_600_000;
const WINDOW: Duration = Duration::from_millis(WINDOW_MS);
const STORED_FILTER: &[u8] = include_bytes!("../../tests/compat/filter-1/908509d0-filter.tollgate");
const STORED_LIMITER: &[u8] = include_bytes!("../../tests/compat/snapshot-5/5af77db7-limiter.tollgate");
/// No key stays for so long.
const LONGEST_MS: u64 = WINDOW_MS / 3 * 4;

#[derive(Clone, Default)]
struct TestClock(Arc<AtomicU64>);

impl TestClock {
    /// Returns the new time.
    fn pass(&self, ms: u64) -> u64 {
        self.0.fetch_add(ms, Relaxed) + ms
    }

    /// Mostly a few seconds pass, and sometimes up to two windows.
    fn pass_some(&self, random: &mut random::Random) -> u64 {
        let most_ms = if random.below(2_000) == 0 { 2 * WINDOW_MS } else { 5_000 };
        self.pass(random.below(most_ms))
    }

    fn reader(&self) -> impl Fn() -> Duration + Send + Sync + 'static + use<> {
        let clock = self.clone();
        move || Duration::from_millis(clock.0.load(Relaxed))
    }
}

/// What `work` returns in each of eight threads, which get their number.
fn in_threads<T: Send>(work: impl Fn(u64) -> T + Sync) -> Vec<T> {
    let work = &work;
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..8).map(|number| scope.spawn(move || work(number))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    })
}
