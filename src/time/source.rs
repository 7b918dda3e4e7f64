//! The system's monotonic clock, or the one that replaces it.

use super::cached::CachedClock;
use crate::sync::Arc;
use std::fmt;
use std::time::{Duration, Instant, UNIX_EPOCH};

#[derive(Clone)]
pub(crate) enum Clock {
    /// It starts at UTC, so that a restore can tell how much time has passed since the save.
    System {
        start: Instant,
        start_utc_ms: u64,
    },
    /// The same time, on a processor that lets a thread keep its last reading.
    Cached {
        clock: CachedClock,
        /// What to add to the time of `clock`, with wrapping.
        offset_ms: u64,
    },
    Replaced(Arc<dyn Fn() -> Duration + Send + Sync>),
}

impl Clock {
    pub(crate) fn system() -> Self {
        Self::starting_at(utc_ms())
    }

    pub(crate) fn starting_at(start_utc_ms: u64) -> Self {
        match CachedClock::get() {
            Some(clock) => Self::Cached { clock, offset_ms: start_utc_ms.wrapping_sub(clock.now_ms()) },
            None => Self::System { start: Instant::now(), start_utc_ms },
        }
    }

    #[inline]
    pub(crate) fn now_ms(&self) -> u64 {
        match self {
            Self::System { start, start_utc_ms } => start_utc_ms + whole_ms(start.elapsed()),
            Self::Cached { clock, offset_ms } => offset_ms.wrapping_add(clock.now_ms()),
            Self::Replaced(read) => whole_ms(read()),
        }
    }

    /// How far this clock is ahead of one that would start now. The two differ if the machine has
    /// slept, or if its date was set.
    pub(crate) fn drift_ms(&self) -> i64 {
        match self {
            Self::System { .. } | Self::Cached { .. } => self.now_ms().wrapping_sub(utc_ms()) as i64,
            Self::Replaced(_) => 0,
        }
    }
}

impl fmt::Debug for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if matches!(self, Self::Replaced(_)) { "Replaced" } else { "System" })
    }
}

fn utc_ms() -> u64 {
    whole_ms(UNIX_EPOCH.elapsed().unwrap_or_default())
}

#[inline]
pub(super) fn whole_ms(time: Duration) -> u64 {
    time.as_secs().saturating_mul(1000).saturating_add(time.subsec_millis().into())
}
