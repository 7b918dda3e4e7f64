//! The rules that turn the time of the host, the calling program, into the [engine's
//! time](super#terms), which only goes forward. They are one pure function: [`ClockState::after`].
//!
//! | a call's time is | the engine's time |
//! |---|---|
//! | unusable | stands still |
//! | ahead | advances by as much, unless the host has returned to its previous clock |
//! | late | stands still |
//! | far behind, and so is a whole run of calls | follows that clock, if it is a real one |
//!
//! No rule guesses what a clock is from the size of its times. The host says so: [`ClockKind`].

use super::ClockKind;

/// The longest time that can pass, in milliseconds: 4,459 years. A time that is further ahead is in
/// another unit, such as nanoseconds.
pub(crate) const MAX_REAL_MS: u64 = 1 << 47;
/// The highest time that is not a negative number which was cast.
pub(crate) const MAX_ANY_MS: u64 = i64::MAX as u64;
/// The highest time at which an engine can start, in milliseconds, so that its time can still
/// advance without overflowing. A higher first time gets a lead.
pub(super) const MAX_START_MS: u64 = 1 << 62;
/// The value of an optional time that is not set. No real clock reaches it.
pub(super) const NEVER: u64 = u64::MAX;
/// The lead while the host's clock has no time yet. With it, each usable time is far from the
/// latest time, so that no call skips the rules. Snapshots store it like any other lead.
const NO_TIME_YET: u64 = 1 << 63;

/// How long a real clock may be behind before it counts as set back.
#[derive(Clone, Copy, Debug)]
pub(super) struct Patience {
    /// The most milliseconds by which a call may be late, and still be in time.
    pub(super) max_lag_ms: u64,
    /// The milliseconds that a run must cover, by its own clock, until the engine follows it.
    pub(super) run_ms: u64,
}

impl Patience {
    /// That of an object with keys, whose window is usually an hour.
    pub(super) const OF_KEYS: Self = Self { max_lag_ms: 10 * 60_000, run_ms: 5 * 60_000 };
    /// That of a rate or a bucket, which may hold only a second's worth of events.
    pub(super) const OF_RATES: Self = Self { max_lag_ms: 60_000, run_ms: 60_000 };
}

/// The settings of an engine's time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rules {
    pub(super) kind: ClockKind,
    pub(super) patience: Patience,
    /// The highest host's time that is usable, in milliseconds.
    pub(super) max_host_ms: u64,
}

/// A copy of the engine's time, with all the state that the rules need.
#[derive(Clone, Copy)]
pub(super) struct ClockState {
    pub(super) rules: Rules,
    /// The engine's time: the highest so far, in milliseconds.
    pub(super) latest_ms: u64,
    /// The engine's time minus the host's time, in milliseconds. It is stored modulo 2^64, because
    /// it may be negative.
    pub(super) lead_ms: u64,
    /// The lowest time that was in time before the host's clock was set back, or [`NEVER`].
    pub(super) previous_clock_ms: u64,
    /// The value of `lead_ms` before the host's clock was set back.
    pub(super) previous_lead_ms: u64,
    /// The lowest host's time of the pending run, or [`NEVER`].
    pub(super) run_since_ms: u64,
    /// Whether the current call has shown that the host's clock is wrong, or was set.
    pub(super) has_jumped: bool,
}

impl ClockState {
    /// Returns the state after a call with the host's time `now_ms`.
    pub(super) fn after(self, now_ms: u64) -> Self {
        let ahead_ms = self.ahead_ms(now_ms, self.lead_ms);
        // The first time may have any origin.
        let is_first = self.latest_ms == 0 && self.lead_ms == 0;
        if now_ms > self.rules.max_host_ms || !is_first && ahead_ms > MAX_REAL_MS.into() {
            let lead_ms = if is_first { NO_TIME_YET } else { self.lead_ms };
            Self { lead_ms, has_jumped: true, ..self }
        } else if self.lead_ms == NO_TIME_YET {
            self.following(now_ms, 0)
        } else if is_first {
            self.following(now_ms, now_ms.min(MAX_START_MS))
        } else if self.is_back_at_previous_clock(now_ms, ahead_ms) {
            let passed_ms = self.ahead_ms(now_ms, self.previous_lead_ms).clamp(0, ahead_ms);
            Self { has_jumped: true, ..self.following(now_ms, passed_ms as u64) }
        } else if ahead_ms >= -i128::from(self.rules.patience.max_lag_ms) {
            Self { latest_ms: self.latest_ms + ahead_ms.max(0) as u64, run_since_ms: NEVER, ..self }
        } else if self.rules.kind == ClockKind::Real {
            self.after_call_of_run(now_ms)
        } else {
            self
        }
    }

    /// Returns the state after a restore at the host's time `now_ms`, before that time counts. A
    /// real clock that is behind the snapshot has begun again, or was set back.
    pub(super) fn after_restore(self, now_ms: u64) -> Self {
        let is_behind = self.lead_ms != NO_TIME_YET && self.ahead_ms(now_ms, self.lead_ms) < 0;
        if is_behind && self.rules.kind == ClockKind::Real { self.set_back(now_ms, 0) } else { self }
    }

    /// Returns how many milliseconds `now_ms` plus `lead_ms` is ahead of the latest time. The
    /// result is negative for a late call.
    fn ahead_ms(self, now_ms: u64, lead_ms: u64) -> i128 {
        i128::from(now_ms) + i128::from(lead_ms as i64) - i128::from(self.latest_ms)
    }

    /// Returns whether a call jumps from before the previous clock to that clock. A pause of that
    /// length looks the same. But to take a return for a pause would end all keys early.
    fn is_back_at_previous_clock(self, now_ms: u64, ahead_ms: i128) -> bool {
        ahead_ms > self.rules.patience.max_lag_ms.into()
            && now_ms >= self.previous_clock_ms
            && self.ahead_ms(self.previous_clock_ms, self.lead_ms) > 0
    }

    fn after_call_of_run(self, now_ms: u64) -> Self {
        let run_ms = self.rules.patience.run_ms;
        let run_since_ms = self.run_since_ms.min(now_ms);
        let covered_ms = now_ms - run_since_ms;
        if covered_ms < run_ms {
            return Self { run_since_ms, ..self };
        }
        // The run's time has really passed, if its calls have come close together. Two that are far
        // apart may be two mistakes, and must refill nothing.
        let passed_ms = if covered_ms < 2 * run_ms { run_ms } else { 0 };
        Self { has_jumped: true, ..self.set_back(now_ms, passed_ms) }
    }

    /// Returns the state after the engine has followed a clock that was set back to `now_ms`.
    fn set_back(self, now_ms: u64, passed_ms: u64) -> Self {
        let old_clock_ms = self.latest_ms.wrapping_sub(self.lead_ms);
        Self {
            previous_clock_ms: old_clock_ms.saturating_sub(self.rules.patience.max_lag_ms),
            previous_lead_ms: self.lead_ms,
            ..self.following(now_ms, passed_ms)
        }
    }

    /// Returns the state after the engine has followed a clock that shows `now_ms`. The engine's
    /// time advances by `passed_ms`, and the lead changes to match that clock.
    fn following(self, now_ms: u64, passed_ms: u64) -> Self {
        let latest_ms = self.latest_ms + passed_ms;
        Self { latest_ms, lead_ms: latest_ms.wrapping_sub(now_ms), run_since_ms: NEVER, ..self }
    }
}
