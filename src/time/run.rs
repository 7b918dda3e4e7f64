//! A run of calls whose times are out of bounds, with no call in time between them.
//!
//! A run rises in steps. A call that is at least a step ahead of the last step makes the next one.
//! So a run is long only if it has several calls and covers some time. It fits into one word.

/// A time that is late by no more than this is never taken for a corrected clock.
pub(super) const LATE_BOUND_MS: u64 = 10 * 60_000;
/// Steps of a long run.
const LONG_RUN_STEPS: u64 = 5;
const STEPS_MASK: u64 = 0b111;
const STRAY_BIT: u64 = 1 << 3;
const TIME_SHIFT: u32 = 4;
/// Later times count as this one, so that a run fits into a word.
const LAST_MS: u64 = (u64::MAX >> TIME_SHIFT) - 1;

/// How the times of a run must rise.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    shortest_step_ms: u64,
    /// A call that is further ahead does not belong to the run.
    longest_step_ms: u64,
}

impl Pace {
    /// The times could be those of late events, so the run takes five minutes.
    pub(super) const SET_BACK: Self = Self { shortest_step_ms: 60_000, longest_step_ms: u64::MAX };

    /// With a call every ten seconds or more often, the run takes less than a minute.
    pub(super) const FAR_BEHIND: Self = Self { shortest_step_ms: 5_000, longest_step_ms: u64::MAX };

    /// If a host passes nanoseconds, calls that are a millisecond apart make a step too long.
    pub(super) const FAR_AHEAD: Self = Self { longest_step_ms: 600_000, ..Self::FAR_BEHIND };

    /// The least time that a long run covers.
    pub(super) fn long_run_ms(self) -> u64 {
        LONG_RUN_STEPS * self.shortest_step_ms
    }
}

#[derive(Clone, Copy, PartialEq)]
pub(super) struct Run {
    /// The host's time at the last step.
    stepped_ms: u64,
    steps: u64,
    /// The last call did not belong to the run.
    had_stray: bool,
}

impl Run {
    /// The last call was in time.
    pub(super) const NONE: Self = Self::beginning_at(LAST_MS + 1);

    const fn beginning_at(now_ms: u64) -> Self {
        Self { stepped_ms: now_ms, steps: 0, had_stray: false }
    }

    /// The run after one more call.
    pub(super) fn with(self, now_ms: u64, pace: Pace) -> Self {
        let now_ms = now_ms.min(LAST_MS);
        let rise_ms = now_ms.saturating_sub(self.stepped_ms);
        let fall_ms = self.stepped_ms.saturating_sub(now_ms);
        // The times of the new clock may come out of order, like those of any other.
        let is_stray = fall_ms > LATE_BOUND_MS || rise_ms > pace.longest_step_ms;
        if self == Self::NONE || (is_stray && self.had_stray) {
            return Self::beginning_at(now_ms);
        }
        // If one stray began the run again, an old event now and then would stop time for good.
        if is_stray || rise_ms < pace.shortest_step_ms {
            return Self { had_stray: is_stray, ..self };
        }
        Self { stepped_ms: now_ms, steps: self.steps + 1, had_stray: false }
    }

    pub(super) fn is_long(self) -> bool {
        self.steps >= LONG_RUN_STEPS
    }

    #[inline]
    pub(super) fn pack(self) -> u64 {
        debug_assert!(self.steps <= STEPS_MASK);
        let stray = if self.had_stray { STRAY_BIT } else { 0 };
        self.stepped_ms << TIME_SHIFT | stray | self.steps
    }

    pub(super) fn unpack(word: u64) -> Self {
        Self { stepped_ms: word >> TIME_SHIFT, steps: word & STEPS_MASK, had_stray: word & STRAY_BIT != 0 }
    }
}
