//! The time of an engine, a filter or a rate. It is made from the times that callers pass, and only
//! goes forward.
//!
//! [`clock`] has the rules, and this file shares their [`ClockState`] between threads. Each call
//! applies the same rules to that state, so all calls agree on the time. Calls that write to the
//! object also store the new state.
//!
//! # Terms
//! - The *host's time* is the time that a caller passes, in milliseconds. The *engine's time* is
//!   the result of the rules, and its highest value so far is the *latest time*.
//! - The *lead* is the engine's time minus the host's time. It changes when the engine follows a
//!   host's clock that was set back. The engine then remembers where that clock stood before: the
//!   *previous clock*.
//! - A call is *in time* unless it is late by more than the [`Patience`] allows.
//! - A *run* is a series of calls that are later than that, with no call in time between them. It
//!   is *pending* until the engine follows its clock, or a call in time ends it.
//! - A *leap* is a call that is over a window ahead, and so ends all keys.
//!
//! # Orderings
//! A change stores the previous clock, the lead and the latest time in this order, and the rules
//! load them in the opposite order. Each store with release publishes those before it. All other
//! orderings are relaxed: a caller that reads an old value answers as if it had come a moment
//! earlier.

mod cached;
mod clock;
mod kind;
pub(crate) mod source;
pub(crate) mod steady;
mod ticks;
mod uptime;

pub(crate) use clock::{MAX_ANY_MS, MAX_REAL_MS};
pub use kind::ClockKind;

use crate::sync::AtomicU64;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use clock::{ClockState, MAX_START_MS, NEVER, Patience, Rules};

/// The time of an engine, a filter or a rate, which all its threads share. It holds the fields of a
/// [`ClockState`], each in an atomic word.
#[derive(Debug)]
pub(crate) struct EngineTime {
    latest_ms: AtomicU64,
    lead_ms: AtomicU64,
    run_since_ms: AtomicU64,
    previous_clock_ms: AtomicU64,
    previous_lead_ms: AtomicU64,
    rules: Rules,
    /// The most milliseconds that can pass at once without counting as a leap.
    max_pause_ms: u64,
    jumps: AtomicU64,
}

impl EngineTime {
    /// Creates the time of an object whose keys stay for `window_ms`. It ignores each host's time
    /// above `max_host_ms`.
    pub(crate) fn new(kind: ClockKind, max_host_ms: u64, window_ms: u64) -> Self {
        let rules = Rules { kind, patience: Patience::OF_KEYS, max_host_ms };
        // A window can be as short as a second, and any pause would then count.
        Self::with(rules, window_ms.max(rules.patience.max_lag_ms))
    }

    fn with(rules: Rules, max_pause_ms: u64) -> Self {
        Self {
            latest_ms: AtomicU64::new(0),
            lead_ms: AtomicU64::new(0),
            run_since_ms: AtomicU64::new(NEVER),
            previous_clock_ms: AtomicU64::new(NEVER),
            previous_lead_ms: AtomicU64::new(0),
            rules,
            max_pause_ms,
            jumps: AtomicU64::new(0),
        }
    }

    /// Restores the engine's time and the lead from a snapshot that was taken at `taken_ms`. Then
    /// advances the time to match `now_ms`, the host's current time. No other thread may have the
    /// object yet.
    pub(crate) fn resume(&self, taken_ms: u64, lead_ms: u64, now_ms: u64) {
        let saved = ClockState { latest_ms: taken_ms.min(MAX_START_MS), lead_ms, ..self.read() };
        // The time in which the program was down is no jump.
        let clock = saved.after_restore(now_ms).after(now_ms);
        self.previous_clock_ms.store(clock.previous_clock_ms, Relaxed);
        self.previous_lead_ms.store(clock.previous_lead_ms, Relaxed);
        self.lead_ms.store(clock.lead_ms, Relaxed);
        self.latest_ms.store(clock.latest_ms, Relaxed);
    }

    /// Advances the engine's time to match the host's time `now_ms`, and returns the engine's time.
    /// Wait-free, except for the first call of a millisecond, and for a call that is not in time.
    #[inline]
    pub(crate) fn advance(&self, now_ms: u64) -> u64 {
        self.unchanged_by(now_ms, Patience::OF_KEYS).unwrap_or_else(|| self.move_to(now_ms))
    }

    /// Returns the engine's time for the host's time `now_ms`, without advancing the stored time.
    /// Calls that only read use this in place of [`advance`](Self::advance). Wait-free.
    #[inline]
    pub(crate) fn at(&self, now_ms: u64) -> u64 {
        // Calls that only read do not advance the latest time, so most of them are a little ahead
        // of it.
        let latest_ms = self.latest_ms();
        let ahead_ms = self.with_lead(now_ms).wrapping_sub(latest_ms) as i64;
        if ahead_ms.unsigned_abs() <= self.rules.patience.max_lag_ms {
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

    #[inline]
    fn with_lead(&self, now_ms: u64) -> u64 {
        now_ms.wrapping_add(self.lead_ms.load(Relaxed))
    }

    /// Returns the latest time if a call at `now_ms` would change nothing: the call is in time, it
    /// is not ahead of the latest time, and no run is pending. Otherwise returns `None`. The
    /// patience is an argument, so that it is a constant in this hot path.
    #[inline]
    fn unchanged_by(&self, now_ms: u64, patience: Patience) -> Option<u64> {
        let latest_ms = self.latest_ms();
        let is_in_time =
            latest_ms.checked_sub(self.with_lead(now_ms)).is_some_and(|lag_ms| lag_ms <= patience.max_lag_ms);
        (is_in_time && self.run_since_ms.load(Relaxed) == NEVER).then_some(latest_ms)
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
        // would take a call with the previous clock's time for a pause.
        let change_lead = || self.lead_ms.compare_exchange(before.lead_ms, after.lead_ms, Release, Relaxed);
        if after.lead_ms != before.lead_ms && change_lead().is_err() {
            // Another thread has changed the lead, so treat this call as a late one.
            return before.latest_ms;
        }
        self.update_run(before.run_since_ms, after.run_since_ms);
        let mut earlier_ms = before.latest_ms;
        if after.latest_ms != earlier_ms {
            // Release: a thread that reads this time must also see the lead that goes with it. With
            // the old lead, it would add the step of a returning clock once more.
            earlier_ms = self.latest_ms.fetch_max(after.latest_ms, Release);
        }
        // Of the threads that race with a leap, only the first moves the time that far. That one
        // counts it, also if it is a clock's return that another thread has noticed.
        let is_leap_from = |ms: u64| ms > 0 && after.latest_ms.saturating_sub(ms) > self.max_pause_ms;
        if is_leap_from(earlier_ms) || after.has_jumped && !is_leap_from(before.latest_ms) {
            self.jumps.fetch_add(1, Relaxed);
        }
        earlier_ms.max(after.latest_ms)
    }

    /// Changes the pending run from `before` to `after`. Its end is always stored. Any other change
    /// is stored only if the run is still `before`, so that a slow thread cannot bring back a run
    /// that has ended.
    fn update_run(&self, before: u64, after: u64) {
        if after == before {
            return;
        }
        if after == NEVER {
            self.run_since_ms.store(after, Relaxed);
        } else {
            let _ = self.run_since_ms.compare_exchange(before, after, Relaxed, Relaxed);
        }
    }

    fn read(&self) -> ClockState {
        ClockState {
            rules: self.rules,
            // Acquire, and before the lead is loaded: a new latest time publishes its lead.
            latest_ms: self.latest_ms.load(Acquire),
            // Acquire, and before the previous clock is loaded: a new lead publishes that clock.
            lead_ms: self.lead_ms.load(Acquire),
            previous_clock_ms: self.previous_clock_ms.load(Relaxed),
            previous_lead_ms: self.previous_lead_ms.load(Relaxed),
            run_since_ms: self.run_since_ms.load(Relaxed),
            has_jumped: false,
        }
    }

    #[inline]
    pub(crate) fn latest_ms(&self) -> u64 {
        self.latest_ms.load(Relaxed)
    }

    /// Returns how often the host's clock has jumped. Each leap counts, each unusable time, and each
    /// time that a real clock was set back or has returned.
    pub(crate) fn jumps(&self) -> u64 {
        self.jumps.load(Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const MINUTE: u64 = 60_000;
    const HOUR: u64 = 60 * MINUTE;
    const TODAY: u64 = 1_800_000_000_000;
    const KINDS: [ClockKind; 2] = [ClockKind::Real, ClockKind::EventTime];

    fn time(kind: ClockKind) -> EngineTime {
        EngineTime::new(kind, MAX_ANY_MS, HOUR)
    }

    #[test]
    fn a_real_clock_is_followed_within_minutes_after_any_single_reading() {
        for wrong in [0, 1, HOUR, TODAY / 2, TODAY + HOUR, 2 * TODAY, TODAY * 1_000_000, u64::MAX] {
            for every in [1_000, 4_999, MINUTE, 10 * MINUTE] {
                for earlier_calls in [0, 1] {
                    let time = time(ClockKind::Real);
                    (0..earlier_calls).for_each(|_| _ = time.advance(TODAY));
                    time.advance(wrong);
                    (0..=10 * MINUTE / every).for_each(|n| _ = time.advance(TODAY + n * every));
                    let then = time.advance(TODAY + 10 * MINUTE);
                    assert_eq!(time.advance(TODAY + 11 * MINUTE), then + MINUTE, "{wrong}, {every}");
                }
            }
        }
    }

    #[test]
    fn a_clock_that_passes_its_earlier_time_in_long_steps_loses_only_two_of_them() {
        let time = time(ClockKind::Real);
        let start = time.advance(TODAY + 24 * HOUR);
        let times: Vec<_> = (0..=72).map(|hour| time.advance(TODAY + hour * HOUR)).collect();
        // One hour went before the clock was followed, and one where it looked like a return.
        assert_eq!(times[72] - start, 70 * HOUR);
    }

    #[test]
    fn two_wrong_times_in_a_row_pass_no_time() {
        let time = time(ClockKind::Real);
        for second in 0..100 {
            let now = TODAY + second * 1000;
            assert_eq!(time.advance(now), now);
            assert_eq!([0, now / 1000].map(|wrong| time.advance(wrong)), [now; 2]);
        }
    }

    #[test]
    fn time_begins_with_the_first_usable_reading_also_after_a_restore() {
        for kind in KINDS {
            for no_time in [1 << 63, u64::MAX] {
                let before = time(kind);
                assert_eq!(before.advance(no_time), 0);
                let (taken_ms, lead_ms) = before.with_lead_at(no_time);
                let [early, late] = [no_time, TODAY].map(|now_ms| {
                    let restored = time(kind);
                    restored.resume(taken_ms, lead_ms, now_ms);
                    restored
                });
                for time in [before, early, late] {
                    assert_eq!((time.at(TODAY), time.advance(TODAY)), (0, 0));
                    assert_eq!(time.advance(TODAY + MINUTE), MINUTE);
                }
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
            kind in prop::sample::select(&KINDS),
            jumps in prop::collection::vec((-2..=2_i64, -1..=1_i64, 0..100_u64), 20),
        ) {
            let time = time(kind);
            let mut now_ms = TODAY;
            for (bounds, further_ms, calls) in jumps {
                let lag_ms = Patience::OF_KEYS.max_lag_ms as i64;
                let start_ms = now_ms.wrapping_add_signed(bounds * lag_ms + further_ms);
                for call in 0..=calls {
                    now_ms = start_ms + call * 5_000;
                    prop_assert_eq!(time.at(now_ms), time.advance(now_ms));
                }
            }
        }

        /// No rule may depend on the size of a time.
        #[test]
        fn another_origin_changes_nothing_also_across_a_restore(
            kind in prop::sample::select(&KINDS),
            origin in prop::sample::select(vec![HOUR, TODAY, 1 << 61]),
            calls in prop::collection::vec((0..100 * HOUR, prop::bool::weighted(0.1)), 1..50),
        ) {
            let passed_from = |origin: u64| {
                let mut time = time(kind);
                time.advance(origin);
                let mut passed = Vec::new();
                for &(now_ms, restores) in &calls {
                    if restores {
                        let (taken_ms, lead_ms) = time.with_lead_at(u64::MAX);
                        time = self::time(kind);
                        time.resume(taken_ms, lead_ms, origin + now_ms);
                    }
                    passed.push(time.advance(origin + now_ms) - origin);
                }
                passed
            };
            prop_assert_eq!(passed_from(origin), passed_from(1_000 * HOUR));
        }

        #[test]
        fn event_time_is_the_highest_so_far(calls in prop::collection::vec(0..2 * TODAY, 1..50)) {
            let time = time(ClockKind::EventTime);
            let mut highest = 0;
            for now_ms in calls {
                highest = highest.max(now_ms);
                prop_assert_eq!(time.advance(now_ms), highest);
            }
        }

        #[test]
        fn no_times_take_it_back_or_overflow_it(
            kind in prop::sample::select(&KINDS),
            (taken_ms, lead_ms) in any::<(u64, u64)>(),
            calls in prop::collection::vec((any::<u64>(), 0..64_u32), 1..50),
        ) {
            let time = time(kind);
            time.resume(taken_ms, lead_ms, calls[0].0 >> calls[0].1);
            for (bits, shift) in calls {
                let before = time.latest_ms();
                prop_assert!((before..=MAX_ANY_MS).contains(&time.advance(bits >> shift)));
            }
        }
    }

    #[test]
    fn times_in_another_unit_are_not_followed() {
        for kind in KINDS {
            let time = time(kind);
            time.advance(TODAY);
            for n in 0..1_000 {
                // The largest number, nanoseconds and microseconds.
                for wrong in [u64::MAX, (TODAY + n) * 1_000_000, (TODAY + n) * 1_000] {
                    assert_eq!(time.advance(wrong), TODAY);
                }
            }
        }
    }
}
