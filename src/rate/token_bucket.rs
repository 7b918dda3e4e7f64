//! A [token bucket](super#terms) in one atomic word, which takes any amount of tokens at once and
//! may go into debt. Kafka's quotas have had such a bucket since KIP-599.
//!
//! The *level* is the number of tokens in the bucket, and is below zero during a debt. The
//! permissive charge always takes its amount, and returns the time until the level is zero again.
//! The strict charge refuses while the level is below zero, and takes nothing then. Kafka's own
//! class gives the same numbers (`KafkaTokenBucketTest` in java/engine). In Kafka the capacity is N
//! x W x Q, for N samples of length W under a quota of Q, and the throttle time is -level / Q.
//!
//! The word holds `used`, as the bits of a double: the tokens taken since the bucket's creation,
//! plus those that were lost because the bucket was full. The level at `now` is
//! `capacity + arrived - used`, where `arrived = rate x (now - first)` is calculated anew each
//! time. So rounding errors do not add up. A charge first raises `used` to `arrived`, or the level
//! would exceed the capacity. No other memory depends on the word, so all orderings are relaxed.
//!
//! Limits: amounts are exact to 1e-16 of `arrived`, and a smaller amount is rounded up to that. For
//! a gigabyte a second, after a year, that is four bytes or 4 ns. A call with an earlier time than
//! the latest sees a lower level, as in Kafka, but no tokens are lost.

use crate::error::{ConfigError, above_zero};
use crate::quota::Charge;
use crate::sync::{AtomicU64, Ordering::Relaxed};
use crate::time::{ClockKind, steady::SteadyTime};

/// The maximum number of tokens in one charge: 2^53, up to which a double holds all whole numbers
/// exactly. A larger amount is cut to this.
const MAX_AMOUNT: f64 = (1_u64 << 53) as f64;

/// A token bucket that takes any amount of tokens at once, and may go into debt. It offers both
/// kinds of quota from Kafka's KIP-599: a permissive charge always takes its tokens, and a strict
/// charge is refused during a debt.
///
/// Any number of threads may use it. Charges are lock-free, other calls wait-free. An amount below
/// zero gives tokens back. NaN counts as zero, and a larger amount than 2^53 counts as 2^53.
///
/// Times are milliseconds from any origin. A time before the bucket's creation counts as the time
/// of creation. A caller whose time is behind finds fewer tokens, because by its clock the latest
/// tokens have not arrived yet. [`ClockKind`] says what becomes of a time that is over a minute
/// behind.
///
/// # Differences from Kafka
/// Tokens and waits are those of Kafka's class `TokenBucket`, except in these cases.
/// `KafkaTokenBucketTest` in java/engine checks both sides of each.
///
/// - Kafka's bucket is empty at time 0, so it is full at any real time since 1970. This bucket
///   starts full at its creation.
/// - Kafka's rounding errors add up, so it can refuse with a wait of 0 ms. Here they do not add up,
///   and a refusal names at least 1 ms.
/// - Kafka rounds the wait of a strict charge, so a retry after it can be refused again. Here it is
///   rounded up.
/// - If a full bucket is read and then the clock goes back, Kafka loses tokens until the clock has
///   caught up. Here a reading changes nothing.
/// - If the clock goes back by over a minute, Kafka's bucket is in debt for that long.
///
/// Kafka's buckets hold at least the tokens of a second. This one may be far smaller, and gain more
/// tokens in one millisecond than its capacity. So that it still reaches its rate, a bucket that
/// was in debt a millisecond ago keeps all tokens that have arrived since. If the clock skips
/// milliseconds, the capacity must hold all tokens that arrive during one step of that clock.
///
/// # Examples
/// ```
/// use tollgate::rate::TokenBucket;
///
/// // As in Kafka: 5 tokens a second, over a hundred samples of a second.
/// let bucket = TokenBucket::full(5.0, 500.0, 0)?;
/// assert_eq!(bucket.charge(560.0, 0), 12_000);
/// assert_eq!(bucket.tokens(0), -60.0);
/// # Ok::<(), tollgate::ConfigError>(())
/// ```
#[derive(Debug)]
pub struct TokenBucket {
    per_second: f64,
    /// The number of tokens that arrive in a millisecond, raised by 0.1 % to cover rounding errors.
    per_ms: f64,
    capacity: f64,
    first_ms: u64,
    time: SteadyTime,
    used: AtomicU64,
}

impl TokenBucket {
    /// Creates a bucket that is full at `now_ms`. It holds up to `capacity` tokens, and gains
    /// `per_second` tokens each second.
    ///
    /// # Errors
    /// Returns an error if the rate or the capacity is not finite and above 0.
    pub fn full(per_second: f64, capacity: f64, now_ms: u64) -> Result<Self, ConfigError> {
        above_zero("rate", per_second, "tokens per second")?;
        above_zero("capacity", capacity, "tokens")?;
        let used = AtomicU64::new(0.0_f64.to_bits());
        let time = SteadyTime::new();
        Ok(Self {
            per_second,
            per_ms: per_second / 999.0,
            capacity,
            first_ms: time.advance(now_ms),
            time,
            used,
        })
    }

    /// Says what the times of the calls are. Default: [`ClockKind::Real`].
    #[must_use]
    pub fn clock_kind(mut self, kind: ClockKind) -> Self {
        self.time.set_kind(kind);
        self
    }

    /// Returns the number of tokens that have arrived since the bucket's creation, including those
    /// that did not fit.
    fn arrived(&self, time_ms: u64) -> f64 {
        // A signed integer converts to a double in one instruction.
        let elapsed = time_ms.saturating_sub(self.first_ms).min(i64::MAX as u64) as i64;
        // Keep the result finite, or the bucket would be in debt for ever at any earlier time.
        (elapsed as f64 / 1000.0 * self.per_second).min(f64::MAX)
    }

    fn level(&self, used: f64, arrived: f64) -> f64 {
        (self.capacity + (arrived - used)).min(self.capacity)
    }

    /// Takes `amount` tokens if `may` returns true for the current level. Returns the level
    /// afterwards, and whether the tokens were taken.
    #[inline]
    fn take_if(&self, amount: f64, time_ms: u64, may: impl Fn(f64) -> bool) -> (f64, bool) {
        let amount = if amount.is_nan() { 0.0 } else { amount.clamp(-MAX_AMOUNT, MAX_AMOUNT) };
        let arrived = self.arrived(time_ms);
        // If `used` is above this limit, the level was below zero a millisecond ago. The limit may
        // be negative. As signed bits it is then below those of any `used`, as it should be.
        let owing_bits = (self.capacity + (arrived - self.per_ms)).to_bits() as i64;
        let mut bits = self.used.load(Relaxed);
        loop {
            let used = f64::from_bits(bits);
            let level = self.level(used, arrived);
            if !may(level) {
                return (level, false);
            }
            // The bits of doubles from 0 on have the order of the doubles, and compare faster.
            let has_just_owed = bits as i64 > owing_bits;
            let from = f64::from_bits(if has_just_owed { bits } else { bits.max(arrived.to_bits()) });
            // Kafka cuts the level at the capacity after the charge too, when an amount below zero
            // gives tokens back.
            let next = if amount >= 0.0 { from + amount } else { (from + amount).max(arrived) };
            // An amount that is lost in rounding would be free. So raise `used` by the smallest
            // step that a double allows.
            let next = if amount > 0.0 && next == from {
                f64::from_bits(from.to_bits() + 1).min(f64::MAX)
            } else {
                next
            };
            match self.used.compare_exchange_weak(bits, next.to_bits(), Relaxed, Relaxed) {
                Ok(_) => return (self.level(next, arrived), true),
                Err(held) => bits = held,
            }
        }
    }

    /// Returns the milliseconds until the bucket has refilled from `level` to zero, rounded as in
    /// Kafka. Returns 0 if `level` is not below zero.
    fn debt_ms(&self, level: f64) -> u64 {
        if level >= 0.0 {
            return 0;
        }
        // Float to integer conversion saturates.
        (-level / self.per_second * 1000.0).round() as u64
    }

    /// Takes `amount` tokens, even if the bucket is in debt. Returns the milliseconds until the
    /// debt is paid off, or 0 if there is no debt.
    #[inline]
    pub fn charge(&self, amount: f64, now_ms: u64) -> u64 {
        self.debt_ms(self.take_if(amount, self.time.advance(now_ms), |_| true).0)
    }

    /// Takes `amount` tokens, even if that puts the bucket into debt. But if the bucket is in debt
    /// already, this takes nothing, and returns how long to wait until the debt is paid off.
    #[inline]
    pub fn charge_strict(&self, amount: f64, now_ms: u64) -> Charge {
        let time_ms = self.time.advance(now_ms);
        let (level, is_taken) = self.take_if(amount, time_ms, |level| level >= 0.0);
        if is_taken {
            return Charge::Taken;
        }
        // The rounded wait may end just before the debt does.
        let wait_ms = self.debt_ms(level);
        let is_too_short = self.tokens_at(time_ms.saturating_add(wait_ms)) < 0.0;
        Charge::Refused { wait_ms: wait_ms.saturating_add(is_too_short.into()).max(1) }
    }

    /// Returns the number of tokens at `now_ms`. It is at most the capacity, and below zero while
    /// the bucket is in debt.
    #[must_use]
    pub fn tokens(&self, now_ms: u64) -> f64 {
        self.tokens_at(self.time.at(now_ms))
    }

    fn tokens_at(&self, time_ms: u64) -> f64 {
        self.level(f64::from_bits(self.used.load(Relaxed)), self.arrived(time_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_runs_over_is_lost_and_what_is_given_back_too() {
        let bucket = TokenBucket::full(10.0, 100.0, 0).unwrap();
        assert_eq!(bucket.charge(30.0, 0), 0);
        assert_eq!(bucket.tokens(60_000), 100.0);
        assert_eq!(bucket.charge(30.0, 60_000), 0);
        assert_eq!(bucket.tokens(60_000), 70.0);
        assert_eq!(bucket.charge(-50.0, 60_000), 0);
        assert_eq!(bucket.tokens(60_000), 100.0);
    }

    #[test]
    fn a_strict_charge_passes_after_its_wait_and_not_before() {
        for per_second in [0.3, 3.0, 7.0, 333.0] {
            let bucket = TokenBucket::full(per_second, 1.0, 0).unwrap();
            let mut now_ms = 0;
            assert_eq!(bucket.charge_strict(2.0, now_ms), Charge::Taken);
            for round in 0..1_000 {
                let Charge::Refused { wait_ms } = bucket.charge_strict(1.0, now_ms) else {
                    panic!("{round}")
                };
                now_ms += wait_ms;
                assert!(bucket.tokens(now_ms - 1) < 0.0, "{per_second}, {round}");
                assert_eq!(bucket.charge_strict(1.0, now_ms), Charge::Taken, "{per_second}, {round}");
            }
        }
    }

    #[test]
    fn a_year_idle_a_day_back_and_rates_from_1e_minus_9_to_1e12() {
        const DAY: u64 = 24 * 3_600_000;
        for rate in [1e-9, 5.0, 1e12] {
            let bucket = TokenBucket::full(rate, rate * 10.0, 0).unwrap();
            assert_eq!(bucket.charge(rate * 10.0, 0), 0);
            assert_eq!(bucket.tokens(365 * DAY), rate * 10.0);
            assert_eq!(bucket.charge(rate * 20.0, 365 * DAY), 10_000);
            assert!(bucket.tokens(364 * DAY) < 0.0);
            // Exact to 1e-16 of what has come in a year.
            let level = bucket.tokens(365 * DAY + 15_000) / rate;
            assert!((level - 5.0).abs() < 1e-7, "{rate}: {level}");
            assert!(bucket.tokens(u64::MAX).is_finite() && bucket.tokens(0).is_finite());
        }
    }

    #[test]
    fn ends_of_time_and_rates_stay_finite() {
        for rate in [1e-300, 1.0, 1e300, f64::MAX] {
            let bucket = TokenBucket::full(rate, rate, 0).unwrap();
            for now in [0, 1, u64::MAX, 0, 1 << 42, u64::MAX] {
                let _ = bucket.charge(1.0, now);
                let _ = bucket.charge_strict(f64::MAX, now);
                assert!(bucket.tokens(now).is_finite(), "{rate} at {now}: {}", bucket.tokens(now));
                assert!(bucket.tokens(0).is_finite(), "{rate} at {now}: {}", bucket.tokens(0));
            }
        }
    }

    #[test]
    fn small_amounts_are_never_free_however_much_has_come() {
        const DAY: u64 = 24 * 3_600_000;
        // 1 GB a second. After a year the least amount is four bytes.
        let bucket = TokenBucket::full(1e9, 1_000.0, 0).unwrap();
        let taken = (0..10_000).filter(|_| bucket.charge_strict(1.0, 365 * DAY) == Charge::Taken).count();
        assert_eq!(taken, 1_000 / 4 + 1);
        let bucket = TokenBucket::full(1e9, 1_000.0, 0).unwrap();
        let taken = (0..10_000).filter(|_| bucket.charge_strict(4.0, 365 * DAY) == Charge::Taken).count();
        assert_eq!(taken, 1_000 / 4 + 1);
    }

    #[test]
    fn amounts_that_mean_nothing_do_no_harm() {
        let bucket = TokenBucket::full(1.0, 10.0, 0).unwrap();
        assert_eq!(bucket.charge(f64::NAN, 0), 0);
        assert_eq!(bucket.tokens(0), 10.0);
        let most = bucket.charge(f64::INFINITY, 0);
        assert_eq!(most, bucket.charge(0.0, 0));
        assert_eq!(bucket.charge(f64::NEG_INFINITY, 0), 0);
        assert_eq!(bucket.tokens(0), 10.0);
    }

    #[test]
    fn rates_and_capacities_that_mean_nothing_are_refused() {
        for value in [0.0, -1.0, f64::NAN, f64::INFINITY] {
            let said = TokenBucket::full(value, 1.0, 0).unwrap_err().to_string();
            assert_eq!(said, format!("rate = {value}: must be a finite number above 0 (tokens per second)"));
            let said = TokenBucket::full(1.0, value, 0).unwrap_err().to_string();
            assert_eq!(said, format!("capacity = {value}: must be a finite number above 0 (tokens)"));
        }
    }

    #[test]
    fn racing_charges_are_all_taken() {
        let bucket = TokenBucket::full(1.0, 1_000.0, 0).unwrap();
        std::thread::scope(|scope| {
            (0..4).for_each(|_| drop(scope.spawn(|| (0..500).map(|_| bucket.charge(1.0, 0)).max())));
        });
        assert_eq!(bucket.tokens(0), -1_000.0);
    }
}
