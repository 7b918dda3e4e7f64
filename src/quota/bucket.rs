//! The arithmetic of a strict token bucket, which never goes below zero tokens.
//!
//! The bucket's whole state is its *empty time*: the time at which it had, or would have had, no
//! token. One token arrives in each *interval*. So the tokens at `now` are
//! `min(capacity, (now - empty) / interval)`, and taking a token moves the empty time forward by
//! one interval. This is equivalent to the virtual scheduling form of GCRA (ITU-T I.371). `Gcra`
//! keeps the empty time in an atomic word, and the engine keeps it in a principal.
//!
//! Times are in [ticks](super#terms) of 2^-20 ms. A number of tokens is in ticks, too: the time in
//! which those tokens arrive. The bucket's clock starts at `ORIGIN` ticks, so that a bucket that is
//! created at time 0 can be full.
//!
//! Callers pass whole milliseconds. So a bucket that had no token a millisecond ago keeps all
//! tokens that have arrived since, even beyond its capacity. Otherwise a fast bucket with a small
//! capacity would not reach its rate.
//!
//! Limits: an interval is a whole number of ticks. At 10^9 tokens an hour the rate is exact to 1 in
//! 3,775, and higher rates are less exact. An interval is at most 2^60 ticks (35 years). The bucket
//! stops refilling 139 years after its creation.

use crate::error::{ConfigError, above_zero};

pub(crate) const TICKS_PER_MS: u64 = 1 << 20;
/// The maximum time for one token or a full bucket to arrive, in ticks: 35 years.
const MAX_INTERVAL: u64 = 1 << 60;
/// The time on a bucket's clock at its creation, in ticks. The empty time of a bucket that starts
/// full lies before its creation, so the clock starts far above 0 to keep that time positive.
const ORIGIN: u64 = 1 << 62;
/// The milliseconds after its creation at which a bucket's clock stops: 139 years. The limit keeps
/// sums of times from overflowing.
const MAX_ELAPSED_MS: u64 = ORIGIN / TICKS_PER_MS - 1;

/// The settings of a token bucket such as [`Gcra`](crate::rate::Gcra): how fast it fills, and how
/// many tokens it can hold.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Refill {
    /// The time in which one token arrives, in ticks.
    pub(super) interval: u64,
    /// The time in which an empty bucket fills, in ticks.
    pub(super) full: u64,
}

impl Refill {
    /// Creates a refill of `rate` tokens per hour, up to `capacity` tokens.
    ///
    /// The rate and the capacity may have fractions. A capacity below 1 counts as 1. A rate below
    /// one token in 35 years counts as that rate. The capacity is cut to the tokens that arrive in
    /// 35 years.
    ///
    /// # Errors
    /// Returns an error if the rate or the capacity is not finite and above 0.
    pub fn per_hour(rate: f64, capacity: f64) -> Result<Self, ConfigError> {
        above_zero("rate", rate, "tokens per hour")?;
        above_zero("capacity", capacity, "tokens")?;
        Ok(Self::new(rate, capacity))
    }

    /// Creates a refill of `per_hour` tokens per hour, up to `capacity` tokens. A capacity below 1
    /// counts as 1. The caller must have checked that both numbers are finite and positive.
    pub(crate) fn new(per_hour: f64, capacity: f64) -> Self {
        // Float to integer conversion saturates.
        let interval = ((3_600_000.0 * TICKS_PER_MS as f64 / per_hour).round() as u64).clamp(1, MAX_INTERVAL);
        // Whole tokens are multiplied as integers: a double cannot hold the product for a long
        // interval, and the last token would be missing.
        let capacity = capacity.max(1.0);
        let part = (capacity.fract() * interval as f64).round() as u64;
        let full = (capacity as u64).saturating_mul(interval).saturating_add(part).min(MAX_INTERVAL);
        Self { interval, full }
    }

    /// Returns the number of tokens that arrive in `ticks`, but at most the capacity.
    pub(crate) fn tokens(self, ticks: u64) -> f64 {
        ticks.min(self.full) as f64 / self.interval as f64
    }

    /// Returns for how many ticks after its empty time the bucket keeps all arriving tokens. After
    /// that it overflows, and holds only its capacity.
    ///
    /// That is normally the time in which the bucket fills. But a small, fast bucket can fill
    /// within a millisecond, and callers cannot take its tokens any sooner, because their times are
    /// whole milliseconds. So the result is at least one interval plus almost a millisecond.
    #[inline]
    fn overflow_threshold(self) -> u64 {
        self.full.max(self.interval + TICKS_PER_MS - 1)
    }

    /// Returns the milliseconds in which an empty bucket fills.
    pub(crate) fn period_ms(self) -> f64 {
        self.full as f64 / TICKS_PER_MS as f64
    }

    /// Returns the milliseconds in which one token arrives, rounded up.
    pub(crate) fn interval_ms(self) -> u64 {
        self.interval.div_ceil(TICKS_PER_MS)
    }
}

/// The state of a token bucket, as a plain value without atomics.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bucket {
    pub(crate) refill: Refill,
    /// The caller's time at which the bucket was created, in milliseconds.
    pub(crate) first_ms: u64,
    /// The time at which the bucket had, or would have had, no token, in ticks.
    pub(crate) empty: u64,
}

impl Bucket {
    /// Creates a bucket that holds `tokens` at the time `first_ms`. The number of tokens is clamped
    /// between 0 and the capacity.
    pub(crate) fn holding(refill: Refill, tokens: f64, first_ms: u64) -> Self {
        // Float to integer conversion saturates at 0 and above.
        let level = ((tokens * refill.interval as f64).round() as u64).min(refill.full);
        Self { refill, first_ms, empty: ORIGIN - level }
    }

    /// Converts the caller's time in milliseconds to the bucket's time in ticks.
    pub(crate) fn ticks(&self, now_ms: u64) -> u64 {
        // `now_ms` can be before `first_ms`, if the caller's clock was ahead when the bucket was
        // created and has been corrected since.
        let before = self.first_ms.saturating_sub(now_ms).min(MAX_ELAPSED_MS / 2);
        let since = now_ms.saturating_sub(self.first_ms).min(MAX_ELAPSED_MS);
        ORIGIN - before * TICKS_PER_MS + since * TICKS_PER_MS
    }

    /// Returns the bucket's content at `now`, in ticks: the number of its tokens times the
    /// interval.
    pub(crate) fn level(&self, now: u64) -> u64 {
        now.saturating_sub(self.empty) - self.overflow(now)
    }

    /// Returns for how many ticks the bucket has been full at `now`, since its last charge or its
    /// creation. The tokens that arrived in that time did not fit.
    pub(crate) fn overflow(&self, now: u64) -> u64 {
        let came = now.saturating_sub(self.empty);
        if came <= self.refill.overflow_threshold() {
            return 0;
        }
        came - self.refill.full
    }

    /// Returns the new empty time after taking one token at `now`. If there is no token, the error
    /// is the milliseconds until the next one. The bucket itself does not change.
    #[inline]
    pub(crate) fn charge(&self, now: u64) -> Result<u64, u64> {
        let Refill { interval, full } = self.refill;
        // The empty time counts as no earlier than `now - full`, because a full bucket gains no
        // tokens. A branch is faster than `max` here: the next instructions wait for only one
        // addition.
        let has_not_overflowed = self.empty >= now - self.refill.overflow_threshold();
        let next = if has_not_overflowed { self.empty + interval } else { now - full + interval };
        if next <= now { Ok(next) } else { Err((next - now).min(interval).div_ceil(TICKS_PER_MS)) }
    }

    /// Returns the milliseconds until a caller gets a token, if `ahead` other callers each take one
    /// first. Returns 0 if the bucket has enough tokens now.
    pub(crate) fn wait_ms(&self, ahead: u32, now: u64) -> u64 {
        let needed = self.refill.interval.saturating_mul(u64::from(ahead) + 1);
        needed.saturating_sub(self.level(now)).div_ceil(TICKS_PER_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_and_capacities_that_mean_nothing_are_refused() {
        for value in [0.0, -1.0, f64::NAN, f64::INFINITY] {
            let said = Refill::per_hour(value, 1.0).unwrap_err().to_string();
            assert_eq!(said, format!("rate = {value}: must be a finite number above 0 (tokens per hour)"));
            let said = Refill::per_hour(1.0, value).unwrap_err().to_string();
            assert_eq!(said, format!("capacity = {value}: must be a finite number above 0 (tokens)"));
        }
    }

    #[test]
    fn the_wait_is_the_one_that_a_charge_has() {
        let mut bucket = Bucket::holding(Refill::new(3600.0, 3.0), 3.0, 0);
        let wait = |bucket: &Bucket, ahead, now_ms| bucket.wait_ms(ahead, bucket.ticks(now_ms));
        assert_eq!([0, 2, 3, 5].map(|ahead| wait(&bucket, ahead, 0)), [0, 0, 1000, 3000]);
        (0..3).for_each(|_| bucket.empty = bucket.charge(bucket.ticks(0)).unwrap());
        for now_ms in [0, 1, 400, 999] {
            assert_eq!(bucket.charge(bucket.ticks(now_ms)), Err(wait(&bucket, 0, now_ms)));
        }
        assert_eq!([0, 1].map(|ahead| wait(&bucket, ahead, 1000)), [0, 1000]);
        assert!(bucket.charge(bucket.ticks(1000)).is_ok());
        let slow = Bucket::holding(Refill::new(f64::MIN_POSITIVE, 1.0), 0.0, 0);
        assert!(wait(&slow, u32::MAX, 0) > 1 << 40, "saturates");
    }

    #[test]
    fn a_full_bucket_holds_its_capacity() {
        for rate in [1e-3, 1.7e-4, 1e-4, 3.3e-5, 1e-5, 0.5, 7.0, 1e9] {
            for capacity in [1_u32, 2, 3, 5, 7] {
                let refill = Refill::new(rate, capacity.into());
                let level = Bucket::holding(refill, f64::INFINITY, 0).level(ORIGIN);
                assert!(
                    level / refill.interval == u64::from(capacity) || refill.full == MAX_INTERVAL,
                    "{rate}"
                );
            }
        }
    }

    #[test]
    fn a_new_bucket_cuts_what_does_not_fit() {
        for (tokens, held) in [(9.0, 5.0), (3.5, 3.5), (-1.0, 0.0)] {
            let refill = Refill::new(3600.0, 5.0);
            assert_eq!(refill.tokens(Bucket::holding(refill, tokens, 0).level(ORIGIN)), held);
        }
    }
}
