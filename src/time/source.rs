//! The clock that a filter or a limiter reads: the system's monotonic clock, or a function that the
//! user has supplied in its place.

use super::ClockKind;
use super::cached::CachedClock;
use super::uptime::{Uptime, whole_ms};
use crate::sync::Arc;
use std::fmt;
use std::time::{Duration, UNIX_EPOCH};

#[derive(Clone)]
pub(crate) enum Clock {
    /// The system's monotonic clock, shifted so that it starts at the current UTC time. So the time
    /// in a snapshot can be compared with the clock of another process, which tells a restore how
    /// much time has passed since the save.
    System {
        start: Uptime,
        start_utc_ms: u64,
    },
    /// The same time as `System`, but faster to read, because each thread caches its last reading.
    /// Only some processors support this.
    Cached {
        clock: CachedClock,
        /// The difference between UTC and `clock` at this clock's creation, in milliseconds. Adding
        /// it to a reading of `clock` gives UTC. A negative difference wraps around.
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
            None => Self::System { start: Uptime::now(), start_utc_ms },
        }
    }

    /// Returns the kind of this clock. A user's clock has the kind `named`, or else event time.
    pub(crate) fn kind(&self, named: Option<ClockKind>) -> ClockKind {
        match self {
            Self::System { .. } | Self::Cached { .. } => ClockKind::Real,
            Self::Replaced(_) => named.unwrap_or(ClockKind::EventTime),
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

    /// Returns how many milliseconds this clock is ahead of the system's UTC time, or 0 for a
    /// user's clock. This clock starts at UTC, but is monotonic. So the two drift apart if the
    /// machine's date is set.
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
