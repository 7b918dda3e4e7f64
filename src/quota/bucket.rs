//! The arithmetic of a strict token bucket, in plain numbers.
//!
//! A bucket is its *empty time*: the moment at which it had, or would have had, no token. So the
//! tokens at `now` are `min(capacity, (now - empty) / interval)`, and a charge moves the empty time
//! forward by one interval. This is GCRA in its virtual scheduling form (ITU-T I.371), seen from
//! the other end. `Gcra` keeps the empty time in an atomic word, the engine as a part of a
//! principal.
//!
//! Moments are in ticks of 2^-20 ms, counted from `ORIGIN` ticks before the bucket's first moment.
//! So a bucket that begins at time 0 can be full.
//!
//! Callers pass whole milliseconds. So a bucket that had no token a millisecond ago keeps all that
//! has come since, even beyond its capacity. Otherwise one without a burst would miss its rate.
//!
//! Limits: an interval is a whole number of ticks. At 10^9 tokens an hour that is exact to 1 in
//! 3,775; above that it gets coarser. An interval is at most 2^60 ticks (35 years). The bucket
//! refills for 139 years after its first moment and then stands still.

use crate::error::{above_zero, ConfigError};

pub(crate) const TICKS_PER_MS: u64 = 1 << 20;
const MAX_INTERVAL: u64 = 1 << 60;
const ORIGIN: u64 = 1 << 62;
/// The bucket's time ends here, so that no sum of two moments overflows.
const LAST_MS: u64 = ORIGIN / TICKS_PER_MS - 1;

/// How fast a [`Gcra`](crate::rate::Gcra) fills, and how many tokens it holds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Refill {
    /// Ticks in which one token comes.
    pub(super) interval: u64,
    /// Ticks in which the bucket fills.
    pub(super) full: u64,
}

impl Refill {
    /// Creates a refill of `rate` tokens per hour, up to `capacity` tokens.
    ///
    /// Both may have fractions. A capacity below 1 counts as 1. One token takes at most 35 years,
    /// and so does a full bucket. If the rate is lower, it counts as one token in 35 years; if the
    /// capacity is larger, it is cut.
    ///
    /// # Errors
    /// Returns an error if the rate or the capacity is not finite and above 0.
    pub fn per_hour(rate: f64, capacity: f64) -> Result<Self, ConfigError> {
        above_zero("rate", rate, "tokens per hour")?;
        above_zero("capacity", capacity, "tokens")?;
        Ok(Self::new(rate, capacity))
    }

    /// `per_hour` tokens an hour, at most `capacity` at once (at least 1). Both are finite and
    /// positive.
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

    /// At most the capacity.
    pub(crate) fn tokens(self, ticks: u64) -> f64 {
        ticks.min(self.full) as f64 / self.interval as f64
    }

    /// Up to so many ticks after the empty time, nothing runs over.
    #[inline]
    fn kept(self) -> u64 {
        self.full.max(self.interval + TICKS_PER_MS - 1)
    }

    /// Milliseconds in which the bucket fills.
    pub(crate) fn period_ms(self) -> f64 {
        self.full as f64 / TICKS_PER_MS as f64
    }

    /// Milliseconds in which one token comes, rounded up.
    pub(crate) fn interval_ms(self) -> u64 {
        self.interval.div_ceil(TICKS_PER_MS)
    }
}

/// A token bucket at one moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bucket {
    pub(crate) refill: Refill,
    pub(crate) first_ms: u64,
    /// The empty time, in ticks.
    pub(crate) empty: u64,
}

impl Bucket {
    /// A bucket with `tokens`, at least 0 and at most the capacity.
    pub(crate) fn holding(refill: Refill, tokens: f64, first_ms: u64) -> Self {
        // Float to integer conversion saturates at 0 and above.
        let level = ((tokens * refill.interval as f64).round() as u64).min(refill.full);
        Self { refill, first_ms, empty: ORIGIN - level }
    }

    pub(crate) fn ticks(&self, now_ms: u64) -> u64 {
        // The clock may have been ahead when the bucket was made, and be right by now.
        let before = self.first_ms.saturating_sub(now_ms).min(LAST_MS / 2);
        let since = now_ms.saturating_sub(self.first_ms).min(LAST_MS);
        ORIGIN - before * TICKS_PER_MS + since * TICKS_PER_MS
    }

    /// Ticks in the bucket at `now`.
    pub(crate) fn level(&self, now: u64) -> u64 {
        now.saturating_sub(self.empty) - self.overflow(now)
    }

    /// Ticks that came while the bucket was full, since its last charge or its start.
    pub(crate) fn overflow(&self, now: u64) -> u64 {
        let came = now.saturating_sub(self.empty);
        if came <= self.refill.kept() {
            return 0;
        }
        came - self.refill.full
    }

    /// The empty time after one more token is taken, or the milliseconds until there is one.
    #[inline]
    pub(crate) fn charge(&self, now: u64) -> Result<u64, u64> {
        let Refill { interval, full } = self.refill;
        // A bucket cannot have been empty longer ago than it takes to fill. Two branches instead of
        // a maximum: what follows then only waits for one addition.
        let has_kept_all = self.empty >= now - self.refill.kept();
        let next = if has_kept_all { self.empty + interval } else { now - full + interval };
        if next <= now {
            Ok(next)
        } else {
            Err((next - now).min(interval).div_ceil(TICKS_PER_MS))
        }
    }

    /// Milliseconds until there is a token beyond those for `ahead` others; 0 if there is one now.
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
