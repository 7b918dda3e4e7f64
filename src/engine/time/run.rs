//! A run of calls whose times are out of bounds, with no call in time between them.
//!
//! A run rises in steps. A call that is at least a step ahead of the last step makes the next one.
//! So a run is long only if it has several calls and covers some time. It fits into one word.

use super::LATE_BOUND_MS;

/// Steps of a long run.
const LONG_RUN_STEPS: u64 = 5;
const STEP_BITS: u32 = 3;
/// Later times count as this one, so that a time and the steps fit into a word.
const LAST_MS: u64 = (u64::MAX >> STEP_BITS) - 1;

/// How the times of a run must rise.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    shortest_step_ms: u64,
    /// After a longer step the run begins again.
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
}

impl Run {
    /// The last call was in time.
    pub(super) const NONE: Self = Self { stepped_ms: LAST_MS + 1, steps: 0 };

    /// The run after one more call.
    pub(super) fn with(self, now_ms: u64, pace: Pace) -> Self {
        let now_ms = now_ms.min(LAST_MS);
        let rise_ms = now_ms.saturating_sub(self.stepped_ms);
        let fall_ms = self.stepped_ms.saturating_sub(now_ms);
        // The times of the new clock may come out of order, like those of any other.
        if self == Self::NONE || fall_ms > LATE_BOUND_MS || rise_ms > pace.longest_step_ms {
            return Self { stepped_ms: now_ms, steps: 0 };
        }
        if rise_ms < pace.shortest_step_ms {
            return self;
        }
        Self { stepped_ms: now_ms, steps: self.steps + 1 }
    }

    pub(super) fn is_long(self) -> bool {
        self.steps >= LONG_RUN_STEPS
    }

    #[inline]
    pub(super) fn pack(self) -> u64 {
        debug_assert!(self.steps < 1 << STEP_BITS);
        self.stepped_ms << STEP_BITS | self.steps
    }

    pub(super) fn unpack(word: u64) -> Self {
        Self { stepped_ms: word >> STEP_BITS, steps: word & ((1 << STEP_BITS) - 1) }
    }
}
