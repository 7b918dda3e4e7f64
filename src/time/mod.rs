//! The time of an engine or a filter. It is made from the times that callers pass, and only goes
//! forward.
//!
//! [`clock`] has the rules, and this file shares their [`ClockState`] between threads. Each call
//! applies the same rules to that state, so all calls agree on the time. Calls that write to the
//! engine or filter also store the new state.
//!
//! # Terms
//! - The *host's time* is the time that a caller passes, in milliseconds. The *engine's time* is
//!   the result of the rules, and its highest value so far is the *latest time*.
//! - The *lead* is the engine's time minus the host's time. It changes when the engine follows a
//!   host's clock that has jumped. If that clock jumped back, the engine remembers where it stood
//!   before: the *previous clock*.
//! - A call is *in time* if its time plus the lead is within ten minutes of the latest time.
//! - A *leap* is a call that is further ahead than that, by up to a year. A *run* is a series of
//!   calls that are too late, or over a year ahead, with no call in time between them.
//! - A run is *pending* until the engine follows its clock, or a call in time ends it.
//!
//! # Orderings
//! The lead changes by a compare-and-swap with release, which publishes the previous clock to
//! threads that load the lead with acquire. All other orderings are relaxed: a caller that reads an
//! old value answers as if it had come a moment earlier.

mod cached;
mod clock;
mod run;
pub(crate) mod source;
pub(crate) mod steady;
mod ticks;
mod uptime;

pub(crate) use clock::{ClockKind, MAX_REAL_MS};

use crate::sync::AtomicU64;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use clock::{ClockState, MAX_START_MS, NEVER};
use run::{Run, TOLERANCE_MS};

/// The lowest time that counts as a date: 2001, in milliseconds since 1970. No program or machine
/// runs for 31 years.
const FIRST_DATE_MS: u64 = 1_000_000_000_000;

/// The time of an engine or a filter, which all its threads share. It holds the fields of a
/// [`ClockState`], each in an atomic word.
pub(crate) struct EngineTime {
    latest_ms: AtomicU64,
    lead_ms: AtomicU64,
    previous_clock_ms: AtomicU64,
    previous_lead_ms: AtomicU64,
    run: AtomicU64,
    kind: ClockKind,
    max_host_ms: u64,
    jumps: AtomicU64,
}

impl EngineTime {
    /// Creates a time that ignores each host's time above `max_host_ms`.
    pub(crate) fn new(kind: ClockKind, max_host_ms: u64) -> Self {
        Self {
            latest_ms: AtomicU64::new(0),
            lead_ms: AtomicU64::new(0),
            previous_clock_ms: AtomicU64::new(NEVER),
            previous_lead_ms: AtomicU64::new(0),
            run: AtomicU64::new(Run::NONE.pack()),
            kind,
            max_host_ms,
            jumps: AtomicU64::new(0),
        }
    }

    /// Restores the engine's time and the lead from a snapshot that was taken at `taken_ms`. Then
    /// advances the time to match `now_ms`, the host's current time.
    pub(crate) fn resume(&self, taken_ms: u64, lead_ms: u64, now_ms: u64) {
        let taken_ms = taken_ms.min(MAX_START_MS);
        self.latest_ms.store(taken_ms, Relaxed);
        self.lead_ms.store(lead_ms, Relaxed);
        let may_begin_again = match self.kind {
            ClockKind::Settable => false,
            // A clock that shows dates does not start at 0. If it is behind, it is the time of
            // events that are replayed, and will catch up.
            ClockKind::Monotonic => taken_ms.wrapping_sub(lead_ms) < FIRST_DATE_MS,
            ClockKind::System => true,
        };
        if may_begin_again && self.read().ahead_ms(now_ms, lead_ms) < 0 {
            // Go on from the time of the snapshot.
            self.lead_ms.store(taken_ms.wrapping_sub(now_ms), Relaxed);
        }
        self.advance(now_ms);
    }

    /// Advances the engine's time to match the host's time `now_ms`, and returns the engine's time.
    /// Wait-free, except for the first call of a millisecond, and for a call whose time is off by
    /// over ten minutes.
    #[inline]
    pub(crate) fn advance(&self, now_ms: u64) -> u64 {
        self.unchanged_by(now_ms).unwrap_or_else(|| self.move_to(now_ms))
    }

    /// Returns the engine's time for the host's time `now_ms`, without advancing the stored time.
    /// Calls that only read use this in place of [`advance`](Self::advance). Wait-free.
    #[inline]
    pub(crate) fn at(&self, now_ms: u64) -> u64 {
        // Calls that only read do not advance the latest time, so most of them are a little ahead
        // of it.
        let latest_ms = self.latest_ms();
        let ahead_ms = now_ms.wrapping_add(self.lead_ms.load(Relaxed)).wrapping_sub(latest_ms) as i64;
        if ahead_ms.unsigned_abs() <= TOLERANCE_MS {
            return latest_ms + ahead_ms.max(0) as u64;
        }
        self.with_lead_at(now_ms).0
    }

    /// Returns the engine's time and the lead that a call at the host's time `now_ms` would result
    /// in. This stores nothing.
    pub(crate) fn with_lead_at(&self, now_ms: u64) -> (u64, u64) {
        let clock = self.read().after(now_ms);
        (clock.latest_ms, clock.lead_ms)
    }

    /// Returns the latest time if a call at `now_ms` would change nothing: the call is in time, it
    /// is not ahead of the latest time, and no run is pending. Otherwise returns `None`.
    #[inline]
    fn unchanged_by(&self, now_ms: u64) -> Option<u64> {
        let latest_ms = self.latest_ms();
        // A time that is ahead wraps around to far more than the bound.
        let late_by_ms = latest_ms.wrapping_sub(now_ms.wrapping_add(self.lead_ms.load(Relaxed)));
        (late_by_ms <= TOLERANCE_MS && self.run.load(Relaxed) == Run::NONE.pack()).then_some(latest_ms)
    }

    #[cold]
    fn move_to(&self, now_ms: u64) -> u64 {
        let before = self.read();
        let after = before.after(now_ms);
        if (after.previous_clock_ms, after.previous_lead_ms)
            != (before.previous_clock_ms, before.previous_lead_ms)
        {
            self.previous_lead_ms.store(after.previous_lead_ms, Relaxed);
            self.previous_clock_ms.store(after.previous_clock_ms, Relaxed);
        }
        // Release: a thread that reads the new lead must also see the previous clock. Otherwise it
        // would take a call with the previous clock's time for a leap.
        let change_lead = || self.lead_ms.compare_exchange(before.lead_ms, after.lead_ms, Release, Relaxed);
        if after.lead_ms != before.lead_ms && change_lead().is_err() {
            // Another thread has changed the lead, so treat this call as a late one.
            return before.latest_ms;
        }
        self.update_run(before.run, after.run);
        if after.new_jumps > 0 {
            self.jumps.fetch_add(after.new_jumps, Relaxed);
        }
        if after.latest_ms == before.latest_ms {
            return before.latest_ms;
        }
        self.latest_ms.fetch_max(after.latest_ms, Relaxed).max(after.latest_ms)
    }

    /// Changes the pending run from `before` to `after`. Its end is always stored. Any other change
    /// is stored only if the run is still `before`, so that a slow thread cannot bring back a run
    /// that has ended.
    fn update_run(&self, before: Run, after: Run) {
        if after == before {
            return;
        }
        if after == Run::NONE {
            self.run.store(after.pack(), Relaxed);
        } else {
            let _ = self.run.compare_exchange(before.pack(), after.pack(), Relaxed, Relaxed);
        }
    }

    fn read(&self) -> ClockState {
        ClockState {
            kind: self.kind,
            max_host_ms: self.max_host_ms,
            latest_ms: self.latest_ms(),
            // Acquire, and before the previous clock is loaded: a new lead publishes that clock.
            lead_ms: self.lead_ms.load(Acquire),
            previous_clock_ms: self.previous_clock_ms.load(Relaxed),
            previous_lead_ms: self.previous_lead_ms.load(Relaxed),
            run: Run::unpack(self.run.load(Relaxed)),
            new_jumps: 0,
        }
    }

    #[inline]
    pub(crate) fn latest_ms(&self) -> u64 {
        self.latest_ms.load(Relaxed)
    }

    /// Returns how often the host's clock has seemed wrong. Two things count: a call that was
    /// ignored because it was over a year ahead, and a change of the lead.
    pub(crate) fn jumps(&self) -> u64 {
        self.jumps.load(Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const HOUR: u64 = 3_600_000;
    const TODAY: u64 = 1_800_000_000_000;

    #[test]
    fn a_right_clock_is_followed_within_a_minute_after_one_that_was_years_off() {
        for wrong in [0, 1, 5_000, HOUR, TODAY / 2, 2 * TODAY, TODAY * 1_000_000, u64::MAX] {
            for every in [1, 1_000, 4_999, 7_000, 10_000] {
                let time = EngineTime::new(ClockKind::Settable, u64::MAX);
                let first = time.advance(wrong);
                (0..=60_000 / every).for_each(|n| _ = time.advance(TODAY + n * every));
                let then = time.at(TODAY + 60_000);
                assert!(first == 0 || (first..=first + 60_000).contains(&then), "{wrong}, {every}");
                assert_eq!(time.advance(TODAY + 60_000 + HOUR), then + HOUR, "{wrong}, {every}");
            }
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: prop::test_runner::RngSeed::Fixed(7),
            ..ProptestConfig::default()
        })]

        /// The host's clock jumps, and then runs for long enough that the engine may follow it.
        #[test]
        fn a_call_that_only_reads_gets_the_same_time_as_one_that_writes(
            kind in prop::sample::select(&[ClockKind::Settable, ClockKind::Monotonic]),
            jumps in prop::collection::vec((-2..=2_i64, -1..=1_i64, 0..100_u64), 20),
        ) {
            let time = EngineTime::new(kind, u64::MAX);
            let mut now_ms = TODAY;
            for (bounds, further_ms, calls) in jumps {
                let start_ms = now_ms.wrapping_add_signed(bounds * TOLERANCE_MS as i64 + further_ms);
                for call in 0..=calls {
                    now_ms = start_ms + call * 5_000;
                    prop_assert_eq!(time.at(now_ms), time.advance(now_ms));
                }
            }
        }
    }

    #[test]
    fn wrong_times_ahead_are_not_followed() {
        let time = EngineTime::new(ClockKind::Settable, u64::MAX);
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
