//! The engine's time. It is made from the times that callers pass, and only goes forward.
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
//! The lead changes by compare-and-swap, and publishes the clock that is left. All other orderings
//! are relaxed: a caller that reads an old value answers as if it had come a moment earlier.

mod run;

use crate::sync::AtomicU64;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use run::{Pace, Run};

/// A time that is late by no more than this is never taken for a corrected clock.
const LATE_BOUND_MS: u64 = 10 * 60_000;
/// A host that has called for so long is busy.
const BUSY_AFTER_MS: u64 = 5 * 60_000;
/// A longer pause ends that.
const LONGEST_BUSY_PAUSE_MS: u64 = 2 * 60_000;
/// A leap counts after this time. The calls of one request share their time, so they prove nothing.
const LASTING_LEAP_MS: u64 = 5_000;
/// No host sleeps longer between two calls, and no event is later.
const YEAR_MS: u64 = 366 * 24 * 3_600_000;
/// Later times are in another unit: 4,459 years after any origin. Nanoseconds since 1970 are.
const LAST_REAL_MS: u64 = 1 << 47;
/// A later first time counts as this one, so that time can still go forward from it.
const LAST_START_MS: u64 = 1 << 62;
/// The engine has not left a clock, or no leap is in doubt.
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
    /// The end of the last pause that was too long for a busy host.
    calling_since_ms: AtomicU64,
    /// The host's time at the first call of a leap that is in doubt.
    leap_ms: AtomicU64,
    is_monotonic: bool,
    jumps: AtomicU64,
}

/// A call's time, and the engine's as that call has read it.
#[derive(Clone, Copy)]
#[allow(clippy::struct_field_names, reason = "each names its unit")]
struct Reading {
    now_ms: u64,
    lead_ms: u64,
    latest_ms: u64,
}

impl Reading {
    /// How far the call is ahead of the latest time. Below 0 if it is late.
    #[inline]
    fn ahead_ms(self) -> i128 {
        i128::from(self.now_ms) + i128::from(self.lead_ms as i64) - i128::from(self.latest_ms)
    }
}

/// What a call's time means.
enum Meaning {
    /// So much time has passed. A time that is late within the bound is ahead by 0.
    InTime { ahead_ms: u64 },
    /// The clock that the engine has left is back, and by that clock so much time has passed.
    LeftClock { ahead_ms: u64 },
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
            calling_since_ms: AtomicU64::new(0),
            leap_ms: AtomicU64::new(NEVER),
            is_monotonic,
            jumps: AtomicU64::new(0),
        }
    }

    /// Goes on from the time and the lead of a snapshot. The host's clock shows `now_ms`.
    pub(crate) fn resume(&self, taken_ms: u64, lead_ms: u64, now_ms: u64) {
        let taken_ms = taken_ms.min(LAST_START_MS);
        self.latest_ms.store(taken_ms, Relaxed);
        self.calling_since_ms.store(taken_ms, Relaxed);
        self.lead_ms.store(lead_ms, Relaxed);
        if self.is_monotonic && self.read(now_ms).ahead_ms() < 0 {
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
        let late_by_ms = latest_ms.wrapping_sub(now_ms.wrapping_add(self.lead_ms.load(Relaxed)));
        if late_by_ms <= LATE_BOUND_MS && self.run.load(Relaxed) == Run::NONE.pack() {
            return latest_ms;
        }
        self.move_to(now_ms)
    }

    #[cold]
    fn move_to(&self, now_ms: u64) -> u64 {
        let reading = self.read(now_ms);
        match self.meaning_of(reading) {
            Meaning::InTime { ahead_ms } | Meaning::LeftClock { ahead_ms }
                if self.is_in_doubt(reading, ahead_ms) && !self.confirms_leap(now_ms) =>
            {
                reading.latest_ms
            }
            Meaning::InTime { ahead_ms } => self.move_by(reading, ahead_ms),
            // The mark of that clock stays: a racing call with the same reading must find it, too.
            Meaning::LeftClock { ahead_ms } => self.follow(reading, ahead_ms),
            Meaning::Late => self.extend_run(reading, Pace::SET_BACK),
            Meaning::FarBehind => self.extend_run(reading, Pace::FAR_BEHIND),
            Meaning::FarAhead => {
                self.jumps.fetch_add(1, Relaxed);
                if now_ms > LAST_REAL_MS {
                    return reading.latest_ms;
                }
                self.extend_run(reading, Pace::FAR_AHEAD)
            }
        }
    }

    /// The time of a call that only reads. Wait-free.
    #[inline]
    pub(crate) fn at(&self, now_ms: u64) -> u64 {
        let reading = self.read(now_ms);
        match self.meaning_of(reading) {
            Meaning::InTime { ahead_ms } | Meaning::LeftClock { ahead_ms } => reading.latest_ms + ahead_ms,
            Meaning::Late | Meaning::FarAhead | Meaning::FarBehind => reading.latest_ms,
        }
    }

    /// Like [`at`](Self::at), but a leap that is in doubt does not count. For a reading that lasts.
    pub(crate) fn without_leap(&self, now_ms: u64) -> u64 {
        let reading = self.read(now_ms);
        let ahead_ms = self.at(now_ms).saturating_sub(reading.latest_ms);
        if self.is_in_doubt(reading, ahead_ms) {
            return reading.latest_ms;
        }
        reading.latest_ms + ahead_ms
    }

    /// Whether the time leaps ahead on a busy host.
    fn is_in_doubt(&self, reading: Reading, ahead_ms: u64) -> bool {
        if self.is_monotonic || ahead_ms <= LATE_BOUND_MS {
            return false;
        }
        reading.latest_ms.saturating_sub(self.calling_since_ms.load(Relaxed)) >= BUSY_AFTER_MS
    }

    /// Whether earlier calls have leapt, too, and for long enough. If none has, this one is noted.
    fn confirms_leap(&self, now_ms: u64) -> bool {
        let first_ms = self.leap_ms.load(Relaxed);
        // A first call that was far ahead of the others must not keep them waiting until its time.
        if now_ms.saturating_add(LASTING_LEAP_MS) >= first_ms {
            return now_ms.saturating_sub(first_ms) >= LASTING_LEAP_MS;
        }
        self.leap_ms.store(now_ms, Relaxed);
        self.jumps.fetch_add(1, Relaxed);
        // While there is a run, the next call in time takes the slow way, and ends the leap.
        let run = Run::NONE.with(now_ms, Pace::FAR_AHEAD);
        let _ = self.run.compare_exchange(Run::NONE.pack(), run.pack(), Relaxed, Relaxed);
        false
    }

    #[inline]
    fn read(&self, now_ms: u64) -> Reading {
        Reading { now_ms, latest_ms: self.latest_ms(), lead_ms: self.lead_ms() }
    }

    #[inline]
    fn meaning_of(&self, reading: Reading) -> Meaning {
        let ahead_ms = reading.ahead_ms();
        // The first time of an engine may be any. No clock leaps by millennia, not even a monotonic
        // one.
        let is_first = reading.latest_ms == 0 && ahead_ms > 0;
        if is_first || (self.is_monotonic && ahead_ms <= LAST_REAL_MS.into()) {
            return Meaning::InTime { ahead_ms: ahead_ms.clamp(0, LAST_START_MS.into()) as u64 };
        }
        if ahead_ms > YEAR_MS.into() {
            Meaning::FarAhead
        } else if ahead_ms > LATE_BOUND_MS.into() {
            self.meaning_of_leap(reading, ahead_ms as u64)
        } else if -ahead_ms > YEAR_MS.into() {
            Meaning::FarBehind
        } else if -ahead_ms > LATE_BOUND_MS.into() {
            Meaning::Late
        } else {
            Meaning::InTime { ahead_ms: ahead_ms.max(0) as u64 }
        }
    }

    /// After the engine has left a clock, a leap ahead can have two causes: that clock is back, or
    /// the host has paused. The engine assumes the cause by which less time has passed.
    #[cold]
    fn meaning_of_leap(&self, reading: Reading, ahead_ms: u64) -> Meaning {
        let left_clock_ms = self.left_clock_ms.load(Relaxed);
        if left_clock_ms == NEVER || reading.now_ms < left_clock_ms.saturating_sub(LATE_BOUND_MS) {
            return Meaning::InTime { ahead_ms };
        }
        let by_left_clock = Reading { lead_ms: self.left_lead_ms.load(Relaxed), ..reading };
        if by_left_clock.ahead_ms() >= ahead_ms.into() {
            return Meaning::InTime { ahead_ms };
        }
        Meaning::LeftClock { ahead_ms: by_left_clock.ahead_ms().max(0) as u64 }
    }

    /// Takes the time of a call that is in time.
    fn move_by(&self, reading: Reading, ahead_ms: u64) -> u64 {
        self.run.store(Run::NONE.pack(), Relaxed);
        let left_clock_ms = self.left_clock_ms.load(Relaxed);
        if reading.now_ms > left_clock_ms.saturating_add(LATE_BOUND_MS) {
            self.left_clock_ms.store(NEVER, Relaxed);
        }
        self.raise_latest(reading, ahead_ms)
    }

    /// Adds a call that is out of bounds to the run, and follows its clock if the run is long.
    fn extend_run(&self, reading: Reading, pace: Pace) -> u64 {
        let before = self.run.load(Relaxed);
        let run = Run::unpack(before).with(reading.now_ms, pace);
        if !run.is_long() {
            // If another call was faster, this one does not count. So no reset is undone.
            let _ = self.run.compare_exchange(before, run.pack(), Relaxed, Relaxed);
            return reading.latest_ms;
        }
        let left_clock_ms = reading.latest_ms.wrapping_sub(reading.lead_ms);
        let is_set_back = reading.now_ms < left_clock_ms;
        self.left_lead_ms.store(reading.lead_ms, Relaxed);
        self.left_clock_ms.store(if is_set_back { left_clock_ms } else { NEVER }, Relaxed);
        // By the new clock, at least so much time has passed during the run.
        self.follow(reading, pace.long_run_ms())
    }

    /// Changes the lead, so that the call is `ahead_ms` ahead of the latest time. If another thread
    /// has changed it since it was read, the call counts as late.
    fn follow(&self, reading: Reading, ahead_ms: u64) -> u64 {
        let engine_ms = reading.latest_ms + ahead_ms;
        let lead_ms = engine_ms.wrapping_sub(reading.now_ms);
        // Whoever reads the new lead must see the clock that is left, or its calls would leap.
        if self.lead_ms.compare_exchange(reading.lead_ms, lead_ms, Release, Relaxed).is_err() {
            return reading.latest_ms;
        }
        self.run.store(Run::NONE.pack(), Relaxed);
        self.jumps.fetch_add(1, Relaxed);
        self.raise_latest(reading, ahead_ms)
    }

    fn raise_latest(&self, reading: Reading, ahead_ms: u64) -> u64 {
        let engine_ms = reading.latest_ms + ahead_ms;
        if self.leap_ms.load(Relaxed) != NEVER {
            self.leap_ms.store(NEVER, Relaxed);
        }
        if ahead_ms > LONGEST_BUSY_PAUSE_MS {
            self.calling_since_ms.fetch_max(engine_ms, Relaxed);
        }
        self.latest_ms.fetch_max(engine_ms, Relaxed).max(engine_ms)
    }

    #[inline]
    pub(crate) fn latest_ms(&self) -> u64 {
        self.latest_ms.load(Relaxed)
    }

    #[inline]
    pub(crate) fn lead_ms(&self) -> u64 {
        self.lead_ms.load(Acquire)
    }

    /// Times that were ignored as too far ahead, leaps that were in doubt, and changes of the lead.
    pub(crate) fn jumps(&self) -> u64 {
        self.jumps.load(Relaxed)
    }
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
