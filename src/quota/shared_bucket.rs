//! A token bucket that keeps one [source](super#terms), such as an IP address, from taking the
//! tokens of all others.
//!
//! Beside the main bucket there is a *reserve* of the same capacity. Tokens that arrive while the
//! main bucket is full go into the reserve. A source takes from the main bucket first.
//!
//! - A call that names no source uses only the main bucket.
//! - While the reserve is full, no other source is short of tokens. Then any source may empty the
//!   main bucket, so a source that is alone gets the whole quota.
//! - Otherwise, a source that has recently added `count` keys gets a token only while the main
//!   bucket and the reserve together hold more than `count` tokens. So a source that floods leaves
//!   as many tokens as it took. *Recently* means within the time in which the bucket fills.
//!
//! A network switch shares one buffer between its ports by this rule (Choudhury and Hahne, "Dynamic
//! Queue Length Thresholds for Shared-Memory Packet Switches", 1998).
//!
//! As in [`bucket`](super::bucket), times are in *ticks* of 2^-20 ms. An amount of tokens is in
//! ticks, too: the time that those tokens take to arrive. The main bucket is stored as its *empty
//! time*, at which it had or would have had no token. A *charge* takes one token, and so moves the
//! empty time forward.

use super::bucket::{Bucket, Refill, TICKS_PER_MS};

/// How full the main bucket and the reserve are. Unlike ticks, these numbers do not depend on the
/// quota's rate, so they can be carried over to another quota.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Level {
    /// The number of tokens in the main bucket.
    pub(crate) bucket: f64,
    /// How full the reserve is, from 0 to 1. A change of quota keeps this fraction. If it kept the
    /// number of tokens instead, the larger reserve of a higher quota would be partly empty. A
    /// source may empty the main bucket only while the reserve is full, so even a lone source would
    /// then be throttled for hours.
    pub(crate) reserve: f64,
}

impl Level {
    /// The level of a full bucket and a full reserve, whatever their capacity.
    pub(crate) const FULL: Self = Self { bucket: f64::INFINITY, reserve: 1.0 };
}

/// A main token bucket and its reserve, as a plain value without atomics.
#[derive(Clone, Copy)]
pub(crate) struct SharedBucket {
    bucket: Bucket,
    /// The content of the reserve after the last charge, in ticks.
    reserve: u64,
}

/// The new state of a [`SharedBucket`] after a token is taken: the time at which the main bucket
/// was empty, and the content of the reserve. Both are in ticks.
#[derive(Clone, Copy)]
pub(crate) struct Balance {
    empty: u64,
    reserve: u64,
}

/// A sum of charges to the main bucket that are not yet applied to its [`SharedBucket`]. The engine
/// keeps this sum in an atomic word, so that it need not copy the bucket for each key.
#[derive(Clone, Copy, Default)]
pub(crate) struct Spent {
    /// The number of tokens that the charges took.
    pub(crate) tokens: u64,
    /// How far the charges move the main bucket's empty time forward, in ticks.
    pub(crate) ticks: u64,
}

impl SharedBucket {
    /// Creates a bucket and a reserve that are filled to `level` at the time `first_ms`. Tokens
    /// beyond the capacity are dropped.
    pub(crate) fn holding(refill: Refill, level: Level, first_ms: u64) -> Self {
        // Float to integer conversion saturates at 0 and above.
        let reserve = ((level.reserve * refill.full as f64).round() as u64).min(refill.full);
        Self { bucket: Bucket::holding(refill, level.bucket, first_ms), reserve }
    }

    pub(crate) fn refill(&self) -> Refill {
        self.bucket.refill
    }

    /// Converts `now_ms` to the bucket's time in ticks. A time before the bucket's creation counts
    /// as the time of creation, because a thread may have been paused since it read the time.
    fn ticks(&self, now_ms: u64) -> u64 {
        self.bucket.ticks(now_ms.max(self.bucket.first_ms))
    }

    /// Returns the content of the reserve at `now`, in ticks. It includes the tokens that have
    /// overflowed from the main bucket since the last charge.
    fn reserve(&self, now: u64) -> u64 {
        (self.reserve + self.bucket.overflow(now)).min(self.refill().full)
    }

    /// Returns the state that the main bucket and the reserve would have after taking one token.
    /// This changes neither of them. If the caller may not take a token, the error is the
    /// milliseconds to wait.
    ///
    /// `count` is the number of keys that the caller's source has added recently, or `None` if the
    /// call names no source.
    #[inline(always)]
    pub(crate) fn charge(&self, count: Option<f64>, now_ms: u64) -> Result<Balance, u64> {
        let now = self.ticks(now_ms);
        let reserve = self.reserve(now);
        if let Some(count) = count {
            let wait_ms = self.wait(0, count, now);
            if wait_ms > 0 {
                return Err(wait_ms);
            }
            let interval = self.refill().interval;
            if self.bucket.level(now) < interval {
                return Ok(Balance { empty: self.bucket.empty, reserve: reserve.saturating_sub(interval) });
            }
        }
        Ok(Balance { empty: self.bucket.charge(now)?, reserve })
    }

    /// Returns by how many ticks a charge moves the main bucket's empty time forward. `later` is
    /// the state after that charge. The result is 0 if the token came from the reserve.
    #[inline]
    pub(crate) fn ticks_to(&self, later: Balance) -> u64 {
        later.empty - self.bucket.empty
    }

    /// Returns this bucket with the charges in `spent` applied. Tokens that arrived between those
    /// charges while the main bucket was full go into the reserve.
    #[inline]
    pub(crate) fn after(self, spent: Spent) -> Self {
        let overflow = spent.ticks - spent.tokens * self.refill().interval;
        let bucket = Bucket { empty: self.bucket.empty + spent.ticks, ..self.bucket };
        Self { bucket, reserve: (self.reserve + overflow).min(self.refill().full) }
    }

    #[inline]
    pub(crate) fn set(&mut self, balance: Balance) {
        self.bucket.empty = balance.empty;
        self.reserve = balance.reserve;
    }

    /// Returns the milliseconds until a caller gets a token, if `ahead` other callers of the same
    /// source each take one first, and nobody else takes any.
    ///
    /// `count` is the number of keys that the source has added recently, or `None` without a
    /// source.
    pub(crate) fn wait_ms(&self, count: Option<f64>, ahead: u32, now_ms: u64) -> u64 {
        let now = self.ticks(now_ms);
        let Some(count) = count else { return self.bucket.wait_ms(ahead, now) };
        let first = self.wait(0, count, now);
        if ahead == 0 {
            return first;
        }
        // Take the shorter of two estimates, because each can be too long. The first ignores that
        // the source's count decays between two keys. The second ignores that there may be tokens
        // for several callers at once.
        let one_by_one = self.refill().interval_ms().saturating_mul(ahead.into());
        self.wait(ahead, count, now).min(first.saturating_add(one_by_one))
    }

    /// Returns the milliseconds until the rule at the top of this file gives a token to a source
    /// that has recently added `count` keys, or 0 if it does so now. `ahead` other keys of that
    /// source take their tokens first.
    // Inlined, its logarithm would be computed ahead of time, also by calls without a source.
    #[inline(never)]
    fn wait(&self, ahead: u32, count: f64, now: u64) -> u64 {
        let Refill { interval, full } = self.refill();
        let (bucket, reserve) = (self.bucket.level(now), self.reserve(now));
        let tokens = |ticks: u64| ticks as f64 / interval as f64;
        let (capacity, left) = (tokens(full), tokens(bucket + reserve));
        // Each key ahead counts twice: it takes a token, and it raises the source's count.
        let needed = 1.0 + 2.0 * f64::from(ahead);
        // All times below are in token intervals. A fraction of a token in the main bucket does not
        // count, or a source that takes each token as it arrives would slightly exceed the rate.
        let next_token = tokens(interval.saturating_sub(bucket));
        let max_count = tokens(reserve) - needed;
        let from_reserve = if count <= max_count {
            0.0
        } else if max_count > 0.0 {
            // Wait until the count has decayed to `max_count`. It falls to 1/e in the time in which
            // the bucket fills.
            capacity * (count / max_count).ln()
        } else {
            f64::INFINITY
        };
        let is_first_come = reserve == full && ahead == 0;
        let after = if from_reserve < next_token {
            from_reserve
        } else if is_first_come || needed + count <= left {
            next_token
        } else {
            // The number of tokens that are still missing after `after` intervals.
            let missing = |after: f64| needed + count * (-after / capacity).exp() - left - after;
            let mut after = 0.0;
            // Newton's method approaches the solution from below. The last step uses the smallest
            // possible slope, so the result is never too short.
            for _ in 0..3 {
                after += missing(after) / (1.0 + count / capacity * (-after / capacity).exp());
            }
            after += missing(after).max(0.0);
            // Wait no longer than the main bucket and the reserve take to fill, because any source
            // gets a token then.
            after.min((2.0 * capacity - left).max(0.0) + 2.0 * f64::from(ahead)).max(next_token)
        };
        if after == 0.0 {
            return 0;
        }
        // Add a microsecond, to cover the rounding of doubles.
        ((after * interval as f64 / TICKS_PER_MS as f64 + 1e-3).ceil() as u64).max(1)
    }

    pub(crate) fn level(&self, now_ms: u64) -> Level {
        let (now, refill) = (self.ticks(now_ms), self.refill());
        let reserve = self.reserve(now) as f64 / refill.full as f64;
        Level { bucket: refill.tokens(self.bucket.level(now)), reserve }
    }

    /// Returns the number of whole tokens in the main bucket. This can exceed the capacity: a
    /// bucket that fills within a millisecond keeps all tokens of the last millisecond, or it could
    /// not reach its rate.
    pub(crate) fn whole_tokens(&self, now_ms: u64) -> u64 {
        self.bucket.level(self.ticks(now_ms)) / self.refill().interval
    }

    pub(crate) fn is_full(&self, now_ms: u64) -> bool {
        let (now, full) = (self.ticks(now_ms), self.refill().full);
        self.bucket.level(now) >= full && self.reserve(now) == full
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_source_gets_a_token_after_its_wait_and_not_much_earlier() {
        // One token a second, and a capacity of 100.
        let refill = Refill::new(3600.0, 100.0);
        // The first source waits until enough tokens have arrived, and the second until its count
        // has decayed. The third is so heavy that it waits until the reserve is full.
        for (bucket, reserve, count) in [(0.0, 0.3, 80.0), (0.0, 0.5, 49.2), (50.0, 0.5, 1000.0)] {
            let shared = SharedBucket::holding(refill, Level { bucket, reserve }, 0);
            let charge = |now_ms: u64| {
                let decayed = count * (-(now_ms as f64) / refill.period_ms()).exp();
                shared.charge(Some(decayed), now_ms).map(drop)
            };
            let wait_ms = charge(0).unwrap_err();
            assert_eq!(charge(wait_ms), Ok(()), "count {count}, after {wait_ms} ms");
            assert!(charge(wait_ms * 99 / 100).is_err(), "count {count}, before {wait_ms} ms");
        }
    }
}
