//! The rules that turn the time of the host, the calling program, into the [engine's
//! time](super#terms), which only goes forward. They are one pure function: [`ClockState::after`].
//!
//! The *latest time* is the engine's highest time so far. If a call's time is ahead of it, the
//! engine's time advances to it. A call that is late gets the latest time. But a clock may be
//! wrong, and that must not stop keys from expiring and quotas from refilling for good:
//!
//! | a call's time is | the engine assumes |
//! |---|---|
//! | in time: within ten minutes | the clock is right, and only the thread or the event is late |
//! | later than that | a late event, unless a run of such calls goes on for five minutes |
//! | a leap: further ahead | a pause |
//! | over a year ahead or late | a mistake, unless a run of such calls lasts 25 seconds or more |
//! | back at the previous clock | the run consisted of old events, so that clock counts again |
//!
//! A [monotonic](ClockKind) clock is trusted further: its late calls stay late for up to a year,
//! and its leaps may last millennia.
//!
//! A [run](super::run) is a series of calls whose times are all far off, and a call in time ends
//! it. After a run that is long enough, the engine *follows* the new clock: it changes its *lead*,
//! the difference between its own time and the host's. If the clock was set back, the engine also
//! remembers the previous clock.

use super::run::{Run, StepLimits, TOLERANCE_MS};

/// A year in milliseconds. A call that is further ahead or behind is taken for a mistake, because
/// no host pauses that long and no event is that late.
const YEAR_MS: i128 = 366 * 24 * 3_600_000;
/// The highest plausible time in milliseconds: 4,459 years. A higher time is taken to be in the
/// wrong unit, such as nanoseconds since 1970.
pub(crate) const MAX_REAL_MS: u64 = 1 << 47;
/// The highest time at which an engine can start, in milliseconds. A higher first time is cut to
/// this, so that the time can still advance without overflowing.
pub(super) const MAX_START_MS: u64 = 1 << 62;
/// The value of an optional time that is not set. No real clock reaches it.
pub(super) const NEVER: u64 = u64::MAX;

/// What is known about the host's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClockKind {
    /// A clock that may be set, such as the system's date.
    Settable,
    /// A clock that the host has promised never to set, or the time of its events.
    Monotonic,
    /// The default clock of a filter and a limiter. It is monotonic, but each object starts it at
    /// the system's date.
    System,
}

/// A copy of the engine's time, with all the state that the rules need to detect a wrong clock.
#[derive(Clone, Copy)]
pub(super) struct ClockState {
    pub(super) kind: ClockKind,
    /// The highest host's time that counts, in milliseconds. A higher one is ignored.
    pub(super) max_host_ms: u64,
    /// The engine's time: the highest so far, in milliseconds.
    pub(super) latest_ms: u64,
    /// The engine's time minus the host's time, in milliseconds. It is stored modulo 2^64, because
    /// it may be negative.
    pub(super) lead_ms: u64,
    /// The time that the host's clock showed before it was set back, or [`NEVER`]. It lets the
    /// engine notice if the host returns to that clock. It is cleared once the new clock is over
    /// ten minutes past that time.
    pub(super) previous_clock_ms: u64,
    /// The value of `lead_ms` before the host's clock was set back.
    pub(super) previous_lead_ms: u64,
    pub(super) run: Run,
    /// The number of clock jumps that the current call has noticed. The caller adds them to the
    /// engine's statistics.
    pub(super) new_jumps: u64,
}

impl ClockState {
    /// Returns the state after a call with the host's time `now_ms`.
    pub(super) fn after(self, now_ms: u64) -> Self {
        if now_ms > self.max_host_ms {
            return self.with_jump();
        }
        let ahead_ms = self.ahead_ms(now_ms, self.lead_ms);
        let (most_late_ms, longest_leap_ms) = match self.kind {
            ClockKind::Settable => (TOLERANCE_MS.into(), YEAR_MS),
            ClockKind::Monotonic | ClockKind::System => (YEAR_MS, MAX_REAL_MS.into()),
        };
        // An engine accepts any time as its first.
        let is_first = self.latest_ms == 0 && ahead_ms > 0;
        if is_first || (-most_late_ms..=TOLERANCE_MS.into()).contains(&ahead_ms) {
            self.after_call_in_time(now_ms, ahead_ms.clamp(0, MAX_START_MS.into()) as u64)
        } else if ahead_ms < -YEAR_MS {
            self.after_call_of_run(now_ms, StepLimits::FAR_BEHIND)
        } else if ahead_ms < 0 {
            self.after_call_of_run(now_ms, StepLimits::SET_BACK)
        } else if ahead_ms <= longest_leap_ms {
            self.after_leap(now_ms, ahead_ms as u64)
        } else if now_ms <= MAX_REAL_MS {
            self.with_jump().after_call_of_run(now_ms, StepLimits::FAR_AHEAD)
        } else {
            self.with_jump()
        }
    }

    /// Returns how many milliseconds `now_ms` plus `lead_ms` is ahead of the latest time. The
    /// result is negative for a late call.
    pub(super) fn ahead_ms(self, now_ms: u64, lead_ms: u64) -> i128 {
        i128::from(now_ms) + i128::from(lead_ms as i64) - i128::from(self.latest_ms)
    }

    fn after_call_in_time(self, now_ms: u64, passed_ms: u64) -> Self {
        let has_passed_previous_clock = now_ms > self.previous_clock_ms.saturating_add(TOLERANCE_MS);
        let previous_clock_ms = if has_passed_previous_clock { NEVER } else { self.previous_clock_ms };
        Self { previous_clock_ms, ..self.moved_by(passed_ms) }
    }

    fn after_call_of_run(self, now_ms: u64, limits: StepLimits) -> Self {
        let run = self.run.with(now_ms, limits);
        if !run.is_long() {
            return Self { run, ..self };
        }
        let old_clock_ms = self.latest_ms.wrapping_sub(self.lead_ms);
        let previous_clock_ms = if now_ms < old_clock_ms { old_clock_ms } else { NEVER };
        // By the new clock, at least `long_run_ms` have passed during the run.
        Self {
            previous_clock_ms,
            previous_lead_ms: self.lead_ms,
            ..self.following(now_ms, limits.long_run_ms())
        }
    }

    /// Returns the state after a call that is `ahead_ms` ahead, which is over ten minutes.
    ///
    /// If the host's clock was set back earlier, such a leap can have two causes: the host has
    /// returned to its previous clock, or it has paused. Each cause implies how much time has
    /// really passed, and the engine assumes the one that implies less.
    fn after_leap(self, now_ms: u64, ahead_ms: u64) -> Self {
        let by_previous_clock_ms =
            self.passed_by_previous_clock_ms(now_ms).filter(|&passed_ms| passed_ms < ahead_ms);
        match by_previous_clock_ms {
            // Keep `previous_clock_ms`: a racing call that has read the old lead needs it, too.
            Some(passed_ms) => self.following(now_ms, passed_ms),
            None => self.after_call_in_time(now_ms, ahead_ms),
        }
    }

    /// Assumes that the host has returned to the clock that it had before it was set back, and
    /// returns how many milliseconds `now_ms` is then ahead of the latest time. Returns `None` if
    /// that cannot be so: no previous clock is remembered, or `now_ms` is over ten minutes before
    /// its last time.
    fn passed_by_previous_clock_ms(self, now_ms: u64) -> Option<u64> {
        let fits =
            self.previous_clock_ms != NEVER && now_ms >= self.previous_clock_ms.saturating_sub(TOLERANCE_MS);
        fits.then(|| self.ahead_ms(now_ms, self.previous_lead_ms).clamp(0, MAX_START_MS.into()) as u64)
    }

    /// Returns the state after the engine has followed a new clock that shows `now_ms`. The
    /// engine's time advances by `passed_ms`, and the lead changes to match the new clock.
    fn following(self, now_ms: u64, passed_ms: u64) -> Self {
        let moved = self.with_jump().moved_by(passed_ms);
        Self { lead_ms: moved.latest_ms.wrapping_sub(now_ms), ..moved }
    }

    fn moved_by(self, passed_ms: u64) -> Self {
        Self { latest_ms: self.latest_ms + passed_ms, run: Run::NONE, ..self }
    }

    fn with_jump(self) -> Self {
        Self { new_jumps: self.new_jumps + 1, ..self }
    }
}
