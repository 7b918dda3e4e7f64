//! A token bucket that several sources share, in plain numbers.
//!
//! Beside the bucket there is a reserve of the same size. Calls that name no source use the bucket
//! alone, as if there were no reserve. So does a source while the reserve is full, because nobody
//! else needs it. Otherwise a source that recently brought `c` keys gets another one only while
//! more than `c` tokens are left in both. *Recently* means within the time in which the bucket
//! fills. So a source that is alone gets the whole quota. One that floods leaves as many tokens as
//! it took. A network switch shares one buffer between its ports by this rule (Choudhury and Hahne,
//! "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches", 1998).
//!
//! A source takes from the bucket first. What comes while the bucket is full goes into the reserve.

use super::bucket::{Bucket, Refill, TICKS_PER_MS};

/// What a bucket and its reserve hold.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Level {
    /// Tokens.
    pub(crate) bucket: f64,
    /// The share that is full, 0 to 1. A change of quota keeps the share. If it kept the tokens, a
    /// higher quota would hold back a source that is alone for hours.
    pub(crate) reserve: f64,
}

impl Level {
    /// More than any bucket holds. A new bucket cuts it to what fits.
    pub(crate) const FULL: Self = Self { bucket: f64::INFINITY, reserve: 1.0 };
}

#[derive(Clone, Copy)]
pub(crate) struct SharedBucket {
    bucket: Bucket,
    /// The reserve after the last charge, in ticks.
    reserve: u64,
}

/// What a charge changes, in ticks.
#[derive(Clone, Copy)]
pub(crate) struct Balance {
    empty: u64,
    reserve: u64,
}

/// Tokens that were taken from the bucket itself, and how far they have moved the empty time.
#[derive(Clone, Copy, Default)]
pub(crate) struct Spent {
    pub(crate) tokens: u64,
    pub(crate) ticks: u64,
}

impl SharedBucket {
    pub(crate) fn holding(refill: Refill, level: Level, first_ms: u64) -> Self {
        // Float to integer conversion saturates at 0 and above.
        let reserve = ((level.reserve * refill.full as f64).round() as u64).min(refill.full);
        Self { bucket: Bucket::holding(refill, level.bucket, first_ms), reserve }
    }

    pub(crate) fn refill(&self) -> Refill {
        self.bucket.refill
    }

    /// The engine's time never goes back, but a thread may have slept since it asked for it.
    fn ticks(&self, now_ms: u64) -> u64 {
        self.bucket.ticks(now_ms.max(self.bucket.first_ms))
    }

    fn reserve(&self, now: u64) -> u64 {
        (self.reserve + self.bucket.overflow(now)).min(self.refill().full)
    }

    /// The balance after one more token is taken, or the milliseconds until there is one. `count`
    /// is what the source of the call brought, if the call names one.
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

    /// How far the empty time of a later balance is ahead.
    #[inline]
    pub(crate) fn ticks_to(&self, later: Balance) -> u64 {
        later.empty - self.bucket.empty
    }

    /// The bucket after these charges. Ticks beyond their tokens came while it was full.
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

    /// Milliseconds until there is a token, if `ahead` others come first and nobody else asks.
    pub(crate) fn wait_ms(&self, count: Option<f64>, ahead: u32, now_ms: u64) -> u64 {
        let now = self.ticks(now_ms);
        let Some(count) = count else { return self.bucket.wait_ms(ahead, now) };
        let first = self.wait(0, count, now);
        if ahead == 0 {
            return first;
        }
        // Two estimates, of which the shorter one counts, because each can be too long. The first
        // ignores that the count falls between two keys, the second that there may be tokens for
        // several.
        let one_by_one = self.refill().interval_ms().saturating_mul(ahead.into());
        self.wait(ahead, count, now).min(first.saturating_add(one_by_one))
    }

    /// The rule itself. Returns the time to wait, 0 if the source may take a token now.
    fn wait(&self, ahead: u32, count: f64, now: u64) -> u64 {
        let Refill { interval, full } = self.refill();
        let (bucket, reserve) = (self.bucket.level(now), self.reserve(now));
        let tokens = |ticks: u64| ticks as f64 / interval as f64;
        let (capacity, left) = (tokens(full), tokens(bucket + reserve));
        // Each key ahead takes a token, and is one more that the source brought.
        let needed = 1.0 + 2.0 * f64::from(ahead);
        // Everything below is in intervals. A part of a token in the bucket does not count: a
        // source that takes each token as it comes would get a little more than the rate.
        let next_token = tokens(interval.saturating_sub(bucket));
        let may_stay = tokens(reserve) - needed;
        let from_reserve = if count <= may_stay {
            0.0
        } else if may_stay > 0.0 {
            // The count falls to 1/e while the bucket fills.
            capacity * (count / may_stay).ln()
        } else {
            f64::INFINITY
        };
        let is_first_come = reserve == full && ahead == 0;
        let after = if from_reserve < next_token {
            from_reserve
        } else if is_first_come || needed + count <= left {
            next_token
        } else {
            // How many tokens are missing after some time.
            let missing = |after: f64| needed + count * (-after / capacity).exp() - left - after;
            let mut after = 0.0;
            // Newton's method approaches from below. The last step uses the smallest slope, so it
            // ends above.
            for _ in 0..3 {
                after += missing(after) / (1.0 + count / capacity * (-after / capacity).exp());
            }
            after += missing(after).max(0.0);
            // By then both are full.
            after.min((2.0 * capacity - left).max(0.0) + 2.0 * f64::from(ahead)).max(next_token)
        };
        if after == 0.0 {
            return 0;
        }
        // A microsecond more, for the rounding of doubles.
        ((after * interval as f64 / TICKS_PER_MS as f64 + 1e-3).ceil() as u64).max(1)
    }

    pub(crate) fn level(&self, now_ms: u64) -> Level {
        let (now, refill) = (self.ticks(now_ms), self.refill());
        let reserve = self.reserve(now) as f64 / refill.full as f64;
        Level { bucket: refill.tokens(self.bucket.level(now)), reserve }
    }

    /// Unlike [`level`](Self::level), this counts all that a very fast bucket keeps for a moment.
    pub(crate) fn whole_tokens(&self, now_ms: u64) -> u64 {
        self.bucket.level(self.ticks(now_ms)) / self.refill().interval
    }

    pub(crate) fn is_full(&self, now_ms: u64) -> bool {
        let (now, full) = (self.ticks(now_ms), self.refill().full);
        self.bucket.level(now) >= full && self.reserve(now) == full
    }
}
