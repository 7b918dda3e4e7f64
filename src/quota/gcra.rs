//! A strict token bucket in one atomic word. src/quota/bucket.rs has its arithmetic.
//!
//! The word is the bucket's empty time, and nothing else depends on it. So all orderings are
//! relaxed.
//!
//! A bucket that never owes cannot become empty in the future. So if the empty time is ahead of
//! `now`, the caller's time is behind: its thread has slept, or the clock was set back.

use super::bucket::{Bucket, Refill, TICKS_PER_MS};
use crate::sync::{AtomicU64, Ordering::Relaxed};

/// Ticks of a minute. A time that is further behind than this is not from a thread that slept.
const SET_BACK: u64 = 60_000 * TICKS_PER_MS;

/// The result of a charge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Charge {
    /// The tokens were taken.
    Taken,
    /// Nothing was taken.
    Refused {
        /// Milliseconds until there is a token, at least 1.
        wait_ms: u64,
    },
}

/// A strict token bucket: a charge takes one token, or is refused and told when to come back.
///
/// The bucket is one atomic word, the virtual scheduling form of GCRA (ITU-T I.371).
/// [`TokenBucket`](crate::rate::TokenBucket) takes amounts and may owe.
///
/// # Time
/// Times are milliseconds from any origin. A caller whose time is behind finds fewer tokens,
/// because the latest ones have not come yet by its clock. No token is lost by that.
///
/// A bucket that had no token a millisecond ago keeps all that have come since. So its rate holds
/// even if its capacity is smaller than that, but only with a clock that shows each millisecond.
/// With a coarser clock, the capacity must hold the tokens of one step of that clock.
///
/// For example, at 5,000 events a second and without a burst, five events may pass together. With
/// a clock that moves in steps of 4 ms, only 250 of 50,000 events a second pass.
///
/// If a time is behind by more than a minute, and by more than the bucket takes to fill, then the
/// clock was set back. An empty bucket fills from the new time on. So the clocks of threads must
/// not differ that much, or they would refill the bucket in turn.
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
    first: Bucket,
    empty: AtomicU64,
}

impl Gcra {
    /// Creates a full bucket. Its time begins at `first_ms`.
    #[must_use]
    pub fn full(refill: Refill, first_ms: u64) -> Self {
        let first = Bucket::holding(refill, f64::INFINITY, first_ms);
        // It is also full for callers that slept a little.
        Self { first, empty: AtomicU64::new(first.empty - SET_BACK) }
    }

    fn bucket(&self) -> Bucket {
        Bucket { empty: self.empty.load(Relaxed), ..self.first }
    }

    /// Takes one token, or says when there is one. Lock-free.
    #[inline]
    pub fn charge(&self, now_ms: u64) -> Charge {
        let (mut bucket, now) = (self.bucket(), self.first.ticks(now_ms));
        loop {
            match bucket.charge(now) {
                Ok(next) => match self.empty.compare_exchange_weak(bucket.empty, next, Relaxed, Relaxed) {
                    Ok(_) => return Charge::Taken,
                    Err(held) => bucket.empty = held,
                },
                Err(wait_ms) => {
                    self.follow_clock(bucket, now);
                    return Charge::Refused { wait_ms };
                }
            }
        }
    }

    /// Empties the bucket at `now` if the clock was set back, instead of refusing until the clock
    /// is there again.
    fn follow_clock(&self, bucket: Bucket, now: u64) {
        if bucket.empty.saturating_sub(now) > bucket.refill.full.max(SET_BACK) {
            // Fails if another thread has set it.
            let _ = self.empty.compare_exchange(bucket.empty, now, Relaxed, Relaxed);
        }
    }

    /// Returns the tokens at `now_ms` with fractions, from 0 to the capacity. Takes none.
    /// Wait-free.
    #[must_use]
    pub fn tokens(&self, now_ms: u64) -> f64 {
        self.first.refill.tokens(self.bucket().level(self.first.ticks(now_ms)))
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
            assert!(matches!(bucket.charge(0), Charge::Refused { .. }));
            let taken = (0..600).filter(|n| bucket.charge(n * 100) == Charge::Taken).count();
            assert!((598..=600).contains(&taken), "{taken} in a minute, of 600");
        }
    }

    #[test]
    fn threads_that_disagree_about_the_time_make_no_token() {
        let bucket = Gcra::full(Refill::new(36_000.0, 10.0), 0);
        (0..10).for_each(|_| assert_eq!(bucket.charge(60_000), Charge::Taken));
        for late in [59_999, 59_000, 30_000, 1, 0] {
            assert!(matches!(bucket.charge(late), Charge::Refused { .. }), "{late}");
            assert!(matches!(bucket.charge(60_000), Charge::Refused { wait_ms: 100 }), "{late}");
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
