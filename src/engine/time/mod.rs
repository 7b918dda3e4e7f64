//! The engine's time. It is made from the times that callers pass, and only goes forward.
//!
//! A time that is ahead of the latest one means that so much time has passed. A late one counts as
//! the latest. If the host has a monotonic clock, that is all. Any other clock may be wrong, and
//! that must not stop expiry and refill for good:
//!
//! | a call's time is | it means |
//! |---|---|
//! | up to ten minutes late | a thread that slept, or events out of order: the engine's time waits |
//! | later than that | the same, unless a run of such calls goes on for five minutes |
//! | over a year ahead or late | a mistake, unless a run of such calls goes on for most of a minute |
//! | back at the clock that the engine has left | the run was old events: no time has passed |
//!
//! A call in time ends a run (run.rs). After a run that is long enough, the engine follows the new
//! clock: it changes its *lead*, the difference between its own time and the host's.
//!
//! All orderings are relaxed. Only the lead decides what a time means, and it changes by
//! compare-and-swap. A caller that reads an old value of another word answers as if it had come a
//! moment earlier.

mod run;

use crate::sync::{AtomicU64, Ordering::Relaxed};
use run::{Pace, Run};

/// A time that is late by no more than this is never taken for a corrected clock.
const LATE_BOUND_MS: u64 = 10 * 60_000;
/// No host sleeps longer between two calls, and no event is later.
const YEAR_MS: u64 = 366 * 24 * 3_600_000;
/// Later times are in another unit: 4,459 years after any origin. Nanoseconds since 1970 are.
const LAST_REAL_MS: u64 = 1 << 47;
/// A later first time counts as this one, so that time can still go forward from it.
const LAST_START_MS: u64 = 1 << 62;
/// The engine has not left a clock.
const NEVER: u64 = u64::MAX;

pub(crate) struct EngineTime {
    latest_ms: AtomicU64,
    /// How far the engine's time is ahead of the host's clock. Modulo 2^64, because it may be
    /// behind.
    lead_ms: AtomicU64,
    /// A packed [`Run`].
    run: AtomicU64,
    /// What the host's clock showed before it was set back, until the new clock gets there.
    left_clock_ms: AtomicU64,
    /// The lead that belonged to that clock.
    left_lead_ms: AtomicU64,
    is_monotonic: bool,
    jumps: AtomicU64,
}

/// Where a call's time lies from the latest time.
enum Offset {
    /// Ahead by so much. A time that is late within the bound is ahead by 0.
    InTime(u64),
    /// Late beyond the bound.
    Late,
    /// More than a year ahead.
    FarAhead,
    /// More than a year late.
    FarBehind,
}

impl EngineTime {
    pub(crate) fn new(is_monotonic: bool) -> Self {
        Self {
            latest_ms: AtomicU64::new(0),
            lead_ms: AtomicU64::new(0),
            run: AtomicU64::new(Run::NONE.pack()),
            left_clock_ms: AtomicU64::new(NEVER),
            left_lead_ms: AtomicU64::new(0),
            is_monotonic,
            jumps: AtomicU64::new(0),
        }
    }

    /// Goes on from the time and the lead of a snapshot. The host's clock shows `now_ms`.
    pub(crate) fn resume(&self, taken_ms: u64, lead_ms: u64, now_ms: u64) {
        let taken_ms = taken_ms.min(LAST_START_MS);
        self.latest_ms.store(taken_ms, Relaxed);
        self.lead_ms.store(lead_ms, Relaxed);
        if self.is_monotonic && distance(now_ms, lead_ms, taken_ms) < 0 {
            // A monotonic clock begins again when its machine does.
            self.lead_ms.store(taken_ms.wrapping_sub(now_ms), Relaxed);
        }
        self.advance(now_ms);
    }

    /// The time of a call that changes something. Wait-free, except for the first call of a
    /// millisecond and for a time that is out of bounds.
    #[inline]
    pub(crate) fn advance(&self, now_ms: u64) -> u64 {
        let latest_ms = self.latest_ms();
        // A time that is ahead wraps around to far more than the bound.
        let late_by_ms = latest_ms.wrapping_sub(now_ms.wrapping_add(self.lead_ms()));
        if late_by_ms <= LATE_BOUND_MS && self.run.load(Relaxed) == Run::NONE.pack() {
            return latest_ms;
        }
        self.move_to(now_ms)
    }

    #[cold]
    fn move_to(&self, now_ms: u64) -> u64 {
        let latest_ms = self.latest_ms();
        let lead_ms = self.lead_ms();
        let pace = match self.offset(now_ms, lead_ms, latest_ms) {
            Offset::InTime(ahead_ms) => return self.move_by(ahead_ms, now_ms, lead_ms, latest_ms),
            Offset::Late => Pace::SET_BACK,
            Offset::FarBehind => Pace::FAR_BEHIND,
            Offset::FarAhead => {
                self.jumps.fetch_add(1, Relaxed);
                if now_ms > LAST_REAL_MS {
                    return latest_ms;
                }
                Pace::FAR_AHEAD
            }
        };
        // Of racing calls one may be lost. That makes a run longer, never shorter.
        let run = Run::unpack(self.run.load(Relaxed)).with(now_ms, pace);
        if !run.is_long() {
            self.run.store(run.pack(), Relaxed);
            return latest_ms;
        }
        // The run has shown that at least so much time has passed.
        let resumed_ms = latest_ms + pace.long_run_ms();
        if !self.follow(now_ms, lead_ms, resumed_ms) {
            return latest_ms;
        }
        let left_clock_ms = latest_ms.wrapping_sub(lead_ms);
        self.left_lead_ms.store(lead_ms, Relaxed);
        self.left_clock_ms.store(if now_ms < left_clock_ms { left_clock_ms } else { NEVER }, Relaxed);
        self.raise_latest(resumed_ms)
    }

    /// Takes the time of a call that is in time.
    fn move_by(&self, ahead_ms: u64, now_ms: u64, lead_ms: u64, latest_ms: u64) -> u64 {
        self.run.store(Run::NONE.pack(), Relaxed);
        if self.is_left_clock(ahead_ms, now_ms, latest_ms) {
            // The mark stays: a racing call that has read the old lead must find it, too.
            self.follow(now_ms, lead_ms, latest_ms);
            return latest_ms;
        }
        let left_clock_ms = self.left_clock_ms.load(Relaxed);
        if now_ms > left_clock_ms.saturating_add(LATE_BOUND_MS) {
            self.left_clock_ms.store(NEVER, Relaxed);
        }
        self.raise_latest(latest_ms + ahead_ms)
    }

    /// Whether a time leaps ahead to where the clock that the engine has left would be by now.
    fn is_left_clock(&self, ahead_ms: u64, now_ms: u64, latest_ms: u64) -> bool {
        if ahead_ms <= LATE_BOUND_MS {
            return false;
        }
        let left_clock_ms = self.left_clock_ms.load(Relaxed);
        if left_clock_ms == NEVER {
            return false;
        }
        let earliest_ms = left_clock_ms.saturating_sub(LATE_BOUND_MS);
        let ahead_by_left_clock = distance(now_ms, self.left_lead_ms.load(Relaxed), latest_ms);
        now_ms >= earliest_ms && ahead_by_left_clock <= LATE_BOUND_MS.into()
    }

    /// Lets the host's `now_ms` mean the engine's `engine_ms`. `false` if another thread has
    /// changed the lead since it was read.
    fn follow(&self, now_ms: u64, lead_ms: u64, engine_ms: u64) -> bool {
        let next_lead_ms = engine_ms.wrapping_sub(now_ms);
        if self.lead_ms.compare_exchange(lead_ms, next_lead_ms, Relaxed, Relaxed).is_err() {
            return false;
        }
        self.run.store(Run::NONE.pack(), Relaxed);
        self.jumps.fetch_add(1, Relaxed);
        true
    }

    fn raise_latest(&self, engine_ms: u64) -> u64 {
        self.latest_ms.fetch_max(engine_ms, Relaxed).max(engine_ms)
    }

    /// The time of a call that only reads. Wait-free.
    #[inline]
    pub(crate) fn at(&self, now_ms: u64) -> u64 {
        let latest_ms = self.latest_ms();
        match self.offset(now_ms, self.lead_ms(), latest_ms) {
            Offset::InTime(ahead_ms) if !self.is_left_clock(ahead_ms, now_ms, latest_ms) => {
                latest_ms + ahead_ms
            }
            _ => latest_ms,
        }
    }

    #[inline]
    fn offset(&self, now_ms: u64, lead_ms: u64, latest_ms: u64) -> Offset {
        let ahead_ms = distance(now_ms, lead_ms, latest_ms);
        // The first time of an engine may be any.
        if self.is_monotonic || (latest_ms == 0 && ahead_ms > 0) {
            let room_ms = LAST_START_MS.saturating_sub(latest_ms);
            return Offset::InTime(ahead_ms.clamp(0, room_ms.into()) as u64);
        }
        if ahead_ms > YEAR_MS.into() {
            Offset::FarAhead
        } else if -ahead_ms > YEAR_MS.into() {
            Offset::FarBehind
        } else if -ahead_ms > LATE_BOUND_MS.into() {
            Offset::Late
        } else {
            Offset::InTime(ahead_ms.max(0) as u64)
        }
    }

    #[inline]
    pub(crate) fn latest_ms(&self) -> u64 {
        self.latest_ms.load(Relaxed)
    }

    #[inline]
    pub(crate) fn lead_ms(&self) -> u64 {
        self.lead_ms.load(Relaxed)
    }

    /// Times that were ignored as too far ahead, and changes of the lead.
    pub(crate) fn jumps(&self) -> u64 {
        self.jumps.load(Relaxed)
    }
}

/// How far the host's `now_ms` is ahead of the engine's `latest_ms`. Below 0 if it is late.
#[inline]
fn distance(now_ms: u64, lead_ms: u64, latest_ms: u64) -> i128 {
    i128::from(now_ms) + i128::from(lead_ms as i64) - i128::from(latest_ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000;
    const TODAY: u64 = 1_800_000_000_000;

    #[test]
    fn a_right_clock_is_followed_within_a_minute_after_one_that_was_years_off() {
        for wrong in [0, 1, 5_000, HOUR, TODAY / 2, 2 * TODAY, TODAY * 1_000_000, u64::MAX] {
            for every in [1, 1_000, 4_999, 7_000, 10_000] {
                let time = EngineTime::new(false);
                let first = time.advance(wrong);
                (0..=60_000 / every).for_each(|n| _ = time.advance(TODAY + n * every));
                let then = time.at(TODAY + 60_000);
                assert!(first == 0 || (first..=first + 60_000).contains(&then), "{wrong}, {every}");
                assert_eq!(time.advance(TODAY + 60_000 + HOUR), then + HOUR, "{wrong}, {every}");
            }
        }
    }

    #[test]
    fn wrong_times_ahead_are_not_followed() {
        let time = EngineTime::new(false);
        time.advance(TODAY);
        for n in 0..200_000 {
            // The largest number, nanoseconds, and nanoseconds since the host started.
            for wrong in [u64::MAX, (TODAY + n) * 1_000_000, (HOUR + n) * 1_000_000] {
                assert_eq!(time.advance(wrong), TODAY);
            }
        }
        // Some callers have a clock that is ahead, and others are right.
        for second in 0..1_000 {
            assert_eq!(time.advance(2 * TODAY + second * 1000), TODAY);
            assert_eq!(time.advance(TODAY), TODAY);
        }
    }
}
