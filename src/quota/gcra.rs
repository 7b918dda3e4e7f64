//! A strict token bucket whose level is one atomic word. [`bucket`](super::bucket) has its arithmetic.
//!
//! The word is the bucket's *empty time*: the time at which it had, or would have had, no token. No
//! other memory depends on the word, so all orderings are relaxed.
//!
//! The bucket never goes below zero tokens, so its empty time is never in the future. If the empty
//! time is ahead of `now`, the caller's thread was paused after it read the clock.

use super::bucket::{Bucket, Refill, TICKS_PER_MS};
use crate::sync::{AtomicU64, Ordering::Relaxed};
use crate::time::{ClockKind, steady::SteadyTime};

/// The maximum lag of a caller's time that is put down to a paused thread: a minute, in ticks of
/// 2^-20 ms.
const MAX_LAG_TICKS: u64 = 60_000 * TICKS_PER_MS;

/// The result of an attempt to take tokens from a bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Charge {
    /// The tokens were taken.
    Taken,
    /// No token was taken, so the caller must wait.
    Refused {
        /// Milliseconds until there is a token, at least 1.
        wait_ms: u64,
    },
}

/// A strict token bucket: a charge takes one token, or is refused and told when to come back.
///
/// Its level is one atomic word, the virtual scheduling form of GCRA (ITU-T I.371). To take
/// several tokens at once, or to go below zero, use [`TokenBucket`](crate::rate::TokenBucket).
///
/// # Time
/// Times are milliseconds from any origin. A caller whose time is behind finds fewer tokens,
/// because by its clock the latest tokens have not arrived yet. Those tokens are not lost.
/// [`ClockKind`] says what becomes of a time that is over a minute behind.
///
/// A small, fast bucket may gain more tokens in one millisecond than its capacity. So that it still
/// reaches its rate, a bucket that had no token a millisecond ago keeps all tokens that have
/// arrived since. That works only with a clock that shows each millisecond. With a coarser clock,
/// the capacity must hold all tokens that arrive during one step of that clock.
///
/// For example, take a capacity of 1. At a rate of 5,000 events a second, five events may then pass
/// in the same millisecond. But if the clock moves in steps of 4 ms, only one event passes in each
/// step: 250 a second, even at a rate of 50,000.
///
/// # Examples
/// ```
/// use tollgate::rate::{Gcra, Charge, Refill};
///
/// let bucket = Gcra::full(Refill::per_hour(3600.0, 2.0)?, 0);
/// assert_eq!(bucket.charge(0), Charge::Taken);
/// assert_eq!(bucket.charge(0), Charge::Taken);
/// assert_eq!(bucket.charge(400), Charge::Refused { wait_ms: 600 });
/// assert_eq!(bucket.charge(1000), Charge::Taken);
/// # Ok::<(), tollgate::ConfigError>(())
/// ```
#[derive(Debug)]
pub struct Gcra {
    /// The bucket as it was created. It supplies the rate, the capacity and the start time.
    first: Bucket,
    /// The current empty time, in the bucket's ticks of 2^-20 ms.
    empty: AtomicU64,
    time: SteadyTime,
}

impl Gcra {
    /// Creates a bucket that is full at the time `first_ms`.
    #[must_use]
    pub fn full(refill: Refill, first_ms: u64) -> Self {
        let time = SteadyTime::new();
        let first = Bucket::holding(refill, f64::INFINITY, time.advance(first_ms));
        // Move the empty time back, so that the bucket is also full for a caller whose time is up
        // to a minute behind.
        Self { first, empty: AtomicU64::new(first.empty - MAX_LAG_TICKS), time }
    }

    /// Says what the times of the calls are. Default: [`ClockKind::Real`].
    #[must_use]
    pub fn clock_kind(mut self, kind: ClockKind) -> Self {
        self.time.set_kind(kind);
        self
    }

    fn bucket(&self) -> Bucket {
        Bucket { empty: self.empty.load(Relaxed), ..self.first }
    }

    /// Takes one token, or returns how long to wait for the next one. Lock-free.
    #[inline]
    pub fn charge(&self, now_ms: u64) -> Charge {
        let (mut bucket, now) = (self.bucket(), self.first.ticks(self.time.advance(now_ms)));
        loop {
            match bucket.charge(now) {
                Ok(next) => match self.empty.compare_exchange_weak(bucket.empty, next, Relaxed, Relaxed) {
                    Ok(_) => return Charge::Taken,
                    Err(held) => bucket.empty = held,
                },
                Err(wait_ms) => return Charge::Refused { wait_ms },
            }
        }
    }

    /// Returns the number of tokens at `now_ms`, with fractions, from 0 to the capacity. This takes
    /// no token. Wait-free.
    #[must_use]
    pub fn tokens(&self, now_ms: u64) -> f64 {
        self.first.refill.tokens(self.bucket().level(self.first.ticks(self.time.at(now_ms))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fraction_of_one_per_hour_works() {
        let bucket = Gcra::full(Refill::new(0.5, 1.0), 0);
        assert_eq!(bucket.charge(0), Charge::Taken);
        assert_eq!(bucket.charge(0), Charge::Refused { wait_ms: 7_200_000 });
        assert_eq!(bucket.charge(7_199_999), Charge::Refused { wait_ms: 1 });
        assert_eq!(bucket.charge(7_200_000), Charge::Taken);
    }

    #[test]
    fn extreme_times_and_rates_do_not_overflow() {
        for rate in [1e-300, 1e-9, 1.0, 1e12, f64::MAX] {
            for first in [0, 1, u64::MAX] {
                let bucket = Gcra::full(Refill::new(rate, (rate / 4.0).max(1.0)), first);
                for now in [0, 1, 1 << 42, u64::MAX, 0] {
                    let _ = bucket.charge(now);
                    assert!(bucket.tokens(now).is_finite());
                }
            }
        }
    }

    #[test]
    fn a_bucket_made_while_the_clock_was_ahead_refills_once_it_is_right() {
        const DAY: u64 = 24 * 3_600_000;
        for spent in [0, 10] {
            let bucket = Gcra::full(Refill::new(36_000.0, 10.0), DAY);
            (0..spent).for_each(|_| assert_eq!(bucket.charge(DAY), Charge::Taken));
            let taken_in = |minute: u64| {
                let times = (0..600).map(|n| minute * 60_000 + n * 100);
                times.filter(|&now_ms| bucket.charge(now_ms) == Charge::Taken).count()
            };
            assert_eq!([0, 1, 2].map(taken_in), [10 - spent, 600, 600]);
        }
    }

    #[test]
    fn threads_that_disagree_about_the_time_make_no_token() {
        let bucket = Gcra::full(Refill::new(36_000.0, 10.0), 0);
        (0..10).for_each(|_| assert_eq!(bucket.charge(60_000), Charge::Taken));
        for late in [59_999, 59_000, 30_000, 1, 0] {
            std::assert_matches!(bucket.charge(late), Charge::Refused { .. }, "{late}");
            std::assert_matches!(bucket.charge(60_000), Charge::Refused { wait_ms: 100 }, "{late}");
        }
    }

    #[test]
    fn three_limits_after_a_night() {
        const MINUTE: f64 = 60.0;
        // 300 a second, 14,500 a minute and 700,000 an hour. The tightest is asked first.
        let limits = [(300.0 * 3600.0, 300.0), (14_500.0 * MINUTE, 14_500.0), (700_000.0, 700_000.0)]
            .map(|(per_hour, capacity)| Gcra::full(Refill::new(per_hour, capacity), 0));
        let now = 12 * 3_600_000;
        let passes = || limits.iter().all(|limit| limit.charge(now) == Charge::Taken);
        assert_eq!((0..300).filter(|_| passes()).count(), 300);
        assert!(!passes());
    }

    #[test]
    fn idle_for_a_year_and_back_a_day() {
        const DAY: u64 = 24 * 3_600_000;
        // At 1e-9 an hour, a token counts as one in 35 years.
        for (rate, capacity, after_a_year) in [(1e-9, 1.0, 1.0 / 34.84), (5.0, 3.0, 3.0), (1e12, 3.0, 3.0)] {
            let bucket = Gcra::full(Refill::new(rate, 3.0), 0);
            assert_eq!(bucket.tokens(0), capacity);
            while bucket.charge(0) == Charge::Taken {}
            let year = 365 * DAY;
            let tokens = bucket.tokens(year);
            assert!((tokens - after_a_year).abs() < 1e-4, "{rate}: {tokens}");
            let _ = bucket.charge(year - DAY);
            let back = bucket.tokens(year - DAY);
            assert!((0.0..=capacity).contains(&back), "{rate}: {back}");
        }
    }
}
