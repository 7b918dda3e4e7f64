//! The rules of the engine's time, as a plain value and one function: [`Clock::after`].
//!
//! A time that is ahead of the latest one means that so much time has passed. A late one counts as
//! the latest. If the host has a monotonic clock, that is all. Any other clock may be wrong, and
//! that must not stop expiry and refill for good:
//!
//! | a call's time is | it means |
//! |---|---|
//! | up to ten minutes late | a slow thread or a late event: the engine's time waits |
//! | later than that | the same, unless a run of such calls goes on for five minutes |
//! | over ten minutes ahead | a pause. But on a busy host a mistake, unless it lasts five seconds |
//! | over a year ahead or late | a mistake, unless a run of them lasts 25 seconds or more |
//! | back at the clock that the engine has left | the run was old events: that clock counts again |
//!
//! A call in time ends a run (run.rs). After a run that is long enough, the engine follows the new
//! clock: it changes its *lead*, the difference between its own time and the host's.
//!
//! A host is *busy* once it has called for five minutes without a pause of over two. There one
//! wrong time would expire the keys of all principals, and a call in time soon shows the mistake. A
//! host that calls seldom could never show that, so its leaps count at once.
//!
//! Calls within those five seconds count as calls at the old time. If the leap was a pause, their
//! keys are as old as that pause afterwards. No later call is affected.

use super::run::{Pace, Run, LATE_BOUND_MS};

/// A host that has called for so long is busy.
const BUSY_AFTER_MS: u64 = 5 * 60_000;
/// A longer pause ends that.
const LONGEST_BUSY_PAUSE_MS: u64 = 2 * 60_000;
/// A leap counts after this time. The calls of one request share their time, so they prove nothing.
const LASTING_LEAP_MS: u64 = 5_000;
/// No host sleeps longer between two calls, and no event is later.
const YEAR_MS: i128 = 366 * 24 * 3_600_000;
/// Later times are in another unit: 4,459 years after any origin. Nanoseconds since 1970 are.
const LAST_REAL_MS: u64 = 1 << 47;
/// A later first time counts as this one, so that time can still go forward from it.
pub(super) const LAST_START_MS: u64 = 1 << 62;
/// A time that no clock reaches.
pub(super) const NEVER: u64 = u64::MAX;

/// All that the engine knows about time, at one moment.
#[derive(Clone, Copy)]
pub(super) struct Clock {
    pub(super) is_monotonic: bool,
    pub(super) latest_ms: u64,
    /// How far the engine's time is ahead of the host's clock. Modulo 2^64, because it may be
    /// behind.
    pub(super) lead_ms: u64,
    /// What the host's clock showed before it was set back, until the new clock gets there.
    pub(super) left_clock_ms: u64,
    /// The lead that belonged to that clock.
    pub(super) left_lead_ms: u64,
    /// The end of the last pause that was too long for a busy host.
    pub(super) calling_since_ms: u64,
    pub(super) run: Run,
    /// The host's time at the first call of a leap that is in doubt, or [`NEVER`].
    pub(super) leap_ms: u64,
    /// What the calls since the reading add to the count of jumps.
    pub(super) new_jumps: u64,
}

impl Clock {
    /// The clock after a call with the host's time `now_ms`.
    pub(super) fn after(self, now_ms: u64) -> Self {
        let ahead_ms = self.ahead_ms(now_ms, self.lead_ms);
        // The first time of an engine may be any. No clock leaps by millennia, not even a monotonic
        // one.
        let is_first = self.latest_ms == 0 && ahead_ms > 0;
        let is_trusted = is_first || (self.is_monotonic && ahead_ms <= LAST_REAL_MS.into());
        if is_trusted || ahead_ms.abs() <= LATE_BOUND_MS.into() {
            self.after_call_in_time(now_ms, ahead_ms.clamp(0, LAST_START_MS.into()) as u64)
        } else if ahead_ms < -YEAR_MS {
            self.after_call_of_run(now_ms, Pace::FAR_BEHIND)
        } else if ahead_ms < 0 {
            self.after_call_of_run(now_ms, Pace::SET_BACK)
        } else if ahead_ms <= YEAR_MS {
            self.after_leap(now_ms, ahead_ms as u64)
        } else if now_ms <= LAST_REAL_MS {
            self.with_jump().after_call_of_run(now_ms, Pace::FAR_AHEAD)
        } else {
            self.with_jump()
        }
    }

    /// How far a call is ahead of the latest time, under a lead. Below 0 if it is late.
    pub(super) fn ahead_ms(self, now_ms: u64, lead_ms: u64) -> i128 {
        i128::from(now_ms) + i128::from(lead_ms as i64) - i128::from(self.latest_ms)
    }

    fn after_call_in_time(self, now_ms: u64, passed_ms: u64) -> Self {
        let has_passed_left_clock = now_ms > self.left_clock_ms.saturating_add(LATE_BOUND_MS);
        let left_clock_ms = if has_passed_left_clock { NEVER } else { self.left_clock_ms };
        Self { left_clock_ms, ..self.moved_by(passed_ms) }
    }

    fn after_call_of_run(self, now_ms: u64, pace: Pace) -> Self {
        let run = self.run.with(now_ms, pace);
        if !run.is_long() {
            return Self { run, ..self };
        }
        let old_clock_ms = self.latest_ms.wrapping_sub(self.lead_ms);
        let left_clock_ms = if now_ms < old_clock_ms { old_clock_ms } else { NEVER };
        // By the new clock, at least so much time has passed during the run.
        Self { left_clock_ms, left_lead_ms: self.lead_ms, ..self.following(now_ms, pace.long_run_ms()) }
    }

    /// After the engine has left a clock, a leap can have two causes: that clock is back, or the
    /// host has paused. The engine assumes the cause by which less time has passed.
    fn after_leap(self, now_ms: u64, ahead_ms: u64) -> Self {
        let by_left_clock_ms = self.passed_by_left_clock_ms(now_ms).filter(|&passed_ms| passed_ms < ahead_ms);
        let is_busy = self.latest_ms.saturating_sub(self.calling_since_ms) >= BUSY_AFTER_MS;
        if is_busy && by_left_clock_ms.unwrap_or(ahead_ms) > LATE_BOUND_MS {
            // The leap begins here if there is none yet. It also begins again if its first call
            // was far ahead of this one, which would otherwise have to wait for that time.
            if now_ms.saturating_add(LASTING_LEAP_MS) < self.leap_ms {
                return Self { leap_ms: now_ms.min(LAST_START_MS), ..self.with_jump() };
            }
            if now_ms < self.leap_ms.saturating_add(LASTING_LEAP_MS) {
                return self;
            }
        }
        match by_left_clock_ms {
            // The mark of that clock stays: a racing call with the same reading must find it, too.
            Some(passed_ms) => self.following(now_ms, passed_ms),
            None => self.after_call_in_time(now_ms, ahead_ms),
        }
    }

    /// `None` if the engine has left no clock, or the time is too early for it.
    fn passed_by_left_clock_ms(self, now_ms: u64) -> Option<u64> {
        let fits = self.left_clock_ms != NEVER && now_ms >= self.left_clock_ms.saturating_sub(LATE_BOUND_MS);
        fits.then(|| self.ahead_ms(now_ms, self.left_lead_ms).clamp(0, LAST_START_MS.into()) as u64)
    }

    /// Changes the lead, so that `passed_ms` have passed when the host's clock shows `now_ms`.
    fn following(self, now_ms: u64, passed_ms: u64) -> Self {
        let moved = self.with_jump().moved_by(passed_ms);
        Self { lead_ms: moved.latest_ms.wrapping_sub(now_ms), ..moved }
    }

    fn moved_by(self, passed_ms: u64) -> Self {
        let latest_ms = self.latest_ms + passed_ms;
        let pause_ended_ms = if passed_ms > LONGEST_BUSY_PAUSE_MS { latest_ms } else { 0 };
        let calling_since_ms = self.calling_since_ms.max(pause_ended_ms);
        Self { latest_ms, calling_since_ms, run: Run::NONE, leap_ms: NEVER, ..self }
    }

    fn with_jump(self) -> Self {
        Self { new_jumps: self.new_jumps + 1, ..self }
    }
}
