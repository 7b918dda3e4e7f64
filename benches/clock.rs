//! The system's clock, which a benchmark can move on for Tollgate and its peers alike.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

pub const WINDOW: Duration = Duration::from_hours(1);
pub const PERIOD_SECONDS: u64 = WINDOW.as_secs() / 3;

static SKIPPED_SECONDS: AtomicU64 = AtomicU64::new(0);

#[inline]
pub fn since(start: Instant) -> Duration {
    start.elapsed() + Duration::from_secs(SKIPPED_SECONDS.load(Relaxed))
}

pub fn next_period() {
    SKIPPED_SECONDS.fetch_add(PERIOD_SECONDS, Relaxed);
}
