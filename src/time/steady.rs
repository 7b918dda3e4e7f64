//! The time of a rate or a bucket. It has the rules of [an engine's time](super), but a call that is
//! in time keeps its own time, and does not get the latest one. So an event of a paused thread
//! counts in the sample in which it has happened, as in Kafka.

use super::clock::{MAX_ANY_MS, Patience, Rules};
use super::{ClockKind, EngineTime};

#[derive(Debug)]
pub(crate) struct SteadyTime(EngineTime);

impl SteadyTime {
    /// Creates the time of a real clock, which has had no call.
    pub(crate) fn new() -> Self {
        let rules = Rules { kind: ClockKind::Real, patience: Patience::OF_RATES, max_host_ms: MAX_ANY_MS };
        Self(EngineTime::with(rules, u64::MAX))
    }

    pub(crate) fn set_kind(&mut self, kind: ClockKind) {
        self.0.rules.kind = kind;
    }

    /// Returns the time for the caller's time `now_ms`, and stores nothing. Wait-free.
    #[inline]
    pub(crate) fn at(&self, now_ms: u64) -> u64 {
        self.own_or(self.0.at(now_ms), now_ms)
    }

    /// Returns the time for the caller's time `now_ms`, and advances the latest time. Lock-free.
    #[inline]
    pub(crate) fn advance(&self, now_ms: u64) -> u64 {
        let latest_ms =
            self.0.unchanged_by(now_ms, Patience::OF_RATES).unwrap_or_else(|| self.0.move_to(now_ms));
        self.own_or(latest_ms, now_ms)
    }

    /// Returns a call's own time if that is in time, and otherwise `latest_ms`.
    #[inline]
    fn own_or(&self, latest_ms: u64, now_ms: u64) -> u64 {
        let own_ms = self.0.with_lead(now_ms);
        let is_in_time =
            latest_ms.checked_sub(own_ms).is_some_and(|lag_ms| lag_ms <= Patience::OF_RATES.max_lag_ms);
        if is_in_time { own_ms } else { latest_ms }
    }
}
