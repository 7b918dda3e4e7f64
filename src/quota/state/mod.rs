//! A principal's [quota](super#terms), and the limiter that enforces it: a token bucket or a
//! sliding window. Each new key takes one token.
//!
//! A bucket's *capacity* is the maximum number of its tokens. A sliding window, or *windowed
//! limiter*, counts the keys that it has admitted recently instead.
//!
//! A change of quota applies from the next call, and neither creates nor loses a token. A lower
//! quota cuts a bucket's tokens to the new capacity, and a higher quota keeps them. A windowed
//! limiter keeps counting the keys that it has admitted, or a window could hold more keys than the
//! rate allows.
//!
//! Without a quota no key is throttled or counted. But the last limiter is kept and goes on
//! refilling, and the next quota starts with its tokens. So removing a quota and setting it again
//! gives no new burst.
//!
//! A [`QuotaState`] is a plain value. To admit a key, the engine first asks it for a [`Payment`],
//! and then applies that payment to a copy. To save most of those copies, the engine can also add
//! up payments in a [`Spent`], and apply them later.

mod saved;
#[cfg(test)]
mod tests;

use super::bucket::Refill;
use super::shared_bucket::{Balance, Level, SharedBucket, Spent};
use super::terms::{Limiter, LimiterConfig, Quota};
use super::windowed_limiter::{Span, WindowedLimiter};

/// The state of the limiter that enforces one quota: a token bucket or a sliding window.
#[derive(Clone)]
enum LimiterState {
    Bucket(SharedBucket),
    Window(WindowedLimiter),
}

fn refill(quota: Quota, config: LimiterConfig) -> Refill {
    Refill::new(quota.rate_per_hour(), quota.capacity(config.window_ms))
}

fn span(quota: Quota, config: LimiterConfig) -> Span {
    Span::new(quota.rate_per_hour(), quota.capacity(config.window_ms))
}

impl LimiterState {
    fn full(quota: Quota, config: LimiterConfig, now_ms: u64) -> Self {
        match config.limiter {
            Limiter::TokenBucket => {
                Self::Bucket(SharedBucket::holding(refill(quota, config), Level::FULL, now_ms))
            }
            Limiter::Windowed => Self::Window(WindowedLimiter::after(span(quota, config), &[])),
        }
    }

    /// Returns a limiter for the new `quota` that takes over this limiter's tokens, or its counts
    /// of admitted keys.
    fn next(&self, quota: Quota, config: LimiterConfig, now_ms: u64) -> Self {
        match self {
            Self::Bucket(bucket) => {
                Self::Bucket(SharedBucket::holding(refill(quota, config), bucket.level(now_ms), now_ms))
            }
            Self::Window(window) => Self::Window(window.next(span(quota, config))),
        }
    }

    /// Returns the average milliseconds between two tokens, rounded up.
    fn interval_ms(&self) -> u64 {
        match self {
            Self::Bucket(bucket) => bucket.refill().interval_ms(),
            Self::Window(window) => window.span.interval_ms(),
        }
    }

    fn tokens(&self, now_ms: u64) -> f64 {
        match self {
            Self::Bucket(bucket) => bucket.level(now_ms).bucket,
            Self::Window(window) => window.tokens(now_ms),
        }
    }

    fn whole_tokens(&self, now_ms: u64) -> u64 {
        match self {
            Self::Bucket(bucket) => bucket.whole_tokens(now_ms),
            Self::Window(window) => window.tokens(now_ms) as u64,
        }
    }

    /// Returns whether the limiter has refilled completely, so that it equals a new limiter.
    fn is_full(&self, now_ms: u64) -> bool {
        match self {
            Self::Bucket(bucket) => bucket.is_full(now_ms),
            Self::Window(window) => window.taken(now_ms).is_empty(),
        }
    }
}

/// The answer when there is no token for a key. The next token arrives after `wait_ms`, and then
/// one arrives every `interval_ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Refused {
    pub(crate) wait_ms: u64,
    pub(crate) interval_ms: u64,
}

/// The change that admitting one new key makes to a [`QuotaState`]. The check returns this instead
/// of a changed copy of the limiter, because it is small enough to fit into registers.
#[derive(Clone, Copy)]
#[must_use]
pub(crate) enum Payment {
    /// The key costs nothing, because the principal has no quota.
    Free,
    /// A token from the token bucket. The value is the bucket's state after the token is taken.
    Token(Balance),
    /// A token from the bucket's reserve: extra tokens for callers that have added few keys
    /// recently. The reserve is used only if the main bucket is empty. The value is the bucket's
    /// state after the token is taken.
    FromReserve(Balance),
    /// One more key that a windowed limiter counts, at the time `at_ms`.
    Place { at_ms: u64 },
}

/// A principal's quota and the state of its limiter, as a plain value without atomics.
#[derive(Clone, Default)]
pub(crate) struct QuotaState {
    /// The quota that was set last, and the limiter that counts its tokens. They stay here after
    /// the quota's removal, when `is_in_force` is false.
    last: Option<(Quota, LimiterState)>,
    /// Whether the last quota is enforced. If not, the principal has no quota.
    is_in_force: bool,
}

impl QuotaState {
    /// Returns the quota that is enforced now, or `None` if the principal has no quota.
    #[inline]
    pub(crate) fn quota(&self) -> Option<Quota> {
        self.last_quota().filter(|_| self.is_in_force)
    }

    /// Returns the limiter that is enforced now, or `None` if the principal has no quota.
    #[inline(always)]
    fn limiter(&self) -> Option<&LimiterState> {
        self.last_limiter().filter(|_| self.is_in_force)
    }

    #[inline(always)]
    fn last_quota(&self) -> Option<Quota> {
        self.last.as_ref().map(|&(quota, _)| quota)
    }

    #[inline(always)]
    fn last_limiter(&self) -> Option<&LimiterState> {
        self.last.as_ref().map(|(_, limiter)| limiter)
    }

    #[inline]
    pub(crate) fn is_windowed(&self) -> bool {
        matches!(self.limiter(), Some(LimiterState::Window(_)))
    }

    /// Returns the payment that would admit one new key, or how long the key must wait. This
    /// changes nothing.
    ///
    /// `count` is the number of keys that the caller's source, such as its IP address, has added
    /// recently. It is `None` if the call names no source. `spent` holds earlier payments that are
    /// not yet applied to this state.
    #[inline(always)]
    pub(crate) fn payment(&self, count: Option<f64>, spent: Spent, now_ms: u64) -> Result<Payment, Refused> {
        let Some(limiter) = self.limiter() else { return Ok(Payment::Free) };
        let payment = match limiter {
            LimiterState::Bucket(bucket) => {
                let bucket = bucket.after(spent);
                bucket.charge(count, now_ms).map(|balance| match bucket.ticks_to(balance) {
                    0 => Payment::FromReserve(balance),
                    _ => Payment::Token(balance),
                })
            }
            // A windowed limiter ignores sources: a reserve would break its bound on each window.
            LimiterState::Window(window) => window.free_place(now_ms).map(|at_ms| Payment::Place { at_ms }),
        };
        payment.map_err(|wait_ms| Refused { wait_ms, interval_ms: limiter.interval_ms() })
    }

    /// Applies a payment. [`payment`](Self::payment) must have returned it for this state, or for
    /// the state that this one was copied from.
    #[inline(always)]
    pub(crate) fn pay(&mut self, payment: Payment) {
        match (payment, &mut self.last) {
            (Payment::Free, _) => {}
            (
                Payment::Token(balance) | Payment::FromReserve(balance),
                Some((_, LimiterState::Bucket(bucket))),
            ) => {
                bucket.set(balance);
            }
            (Payment::Place { at_ms }, Some((_, LimiterState::Window(window)))) => window.take(at_ms),
            _ => unreachable!("the payment is of another quota state"),
        }
    }

    /// Adds the payment for one more key at `now_ms` to `spent`, the sum of the payments that are
    /// not yet applied to this state. Returns the new sum.
    ///
    /// The caller must have checked that the bucket has a token for that key, not counting its
    /// reserve. Do not call this for a windowed limiter: it needs the time of each admission, which
    /// a [`Spent`] cannot hold.
    #[inline(always)]
    pub(crate) fn one_more(&self, spent: Spent, now_ms: u64) -> Spent {
        let ticks = match self.limiter() {
            Some(LimiterState::Bucket(bucket)) => {
                bucket.ticks_to(bucket.after(spent).charge(None, now_ms).expect("the key was admitted"))
            }
            _ => 0,
        };
        Spent { tokens: spent.tokens + 1, ticks }
    }

    /// Applies all the payments that are added up in `spent`.
    pub(crate) fn spend(&mut self, spent: Spent) {
        if let (true, Some((_, LimiterState::Bucket(bucket)))) = (self.is_in_force, &mut self.last) {
            *bucket = bucket.after(spent);
        }
    }

    /// Returns this state after a change to `quota`, where `None` means no quota.
    pub(crate) fn changed(&self, quota: Option<Quota>, config: LimiterConfig, now_ms: u64) -> Self {
        let Some(new) = quota else { return Self { is_in_force: false, ..self.clone() } };
        let limiter = match self.last_limiter() {
            Some(limiter) if self.last_quota() == quota => limiter.clone(),
            Some(limiter) => limiter.next(new, config, now_ms),
            None => LimiterState::full(new, config, now_ms),
        };
        Self { last: Some((new, limiter)), is_in_force: true }
    }

    /// Returns the milliseconds until a caller gets a token, if `ahead` other callers each take one
    /// first. Returns 0 without a quota.
    ///
    /// `count` is the number of keys that the caller's source, such as its IP address, has added
    /// recently. It is `None` if the call names no source.
    pub(crate) fn wait_ms(&self, count: Option<f64>, ahead: u32, now_ms: u64) -> u64 {
        match self.limiter() {
            None => 0,
            Some(LimiterState::Bucket(bucket)) => bucket.wait_ms(count, ahead, now_ms),
            Some(LimiterState::Window(window)) => window.wait_ms(ahead, now_ms),
        }
    }

    /// Returns for how long a key counts as recently added by its source, such as an IP address, in
    /// milliseconds. Each source's count of keys decays exponentially, to 1/e within this time. It
    /// is the time in which the token bucket fills, or `window_ms` if no bucket is enforced.
    pub(crate) fn period_ms(&self, window_ms: u64) -> f64 {
        match self.limiter() {
            Some(LimiterState::Bucket(bucket)) => bucket.refill().period_ms(),
            _ => window_ms as f64,
        }
    }

    /// Returns the number of tokens at `now_ms`, with fractions, or `None` without a quota.
    pub(crate) fn tokens(&self, now_ms: u64) -> Option<f64> {
        self.limiter().map(|limiter| limiter.tokens(now_ms))
    }

    /// Drops the limiter if it has all its tokens, so that the next quota starts with all of its
    /// own, even if it is a higher quota.
    pub(crate) fn renew_if_full(&mut self, now_ms: u64) {
        if self.is_full(now_ms) {
            *self = Self::default();
        }
    }

    /// Returns whether the limiter has refilled completely. Only then may the engine drop the
    /// principal. A new principal starts with all tokens, so an earlier drop would give it tokens
    /// for free.
    pub(crate) fn is_full(&self, now_ms: u64) -> bool {
        self.last_limiter().is_none_or(|limiter| limiter.is_full(now_ms))
    }

    /// Returns how many new keys the quota would admit in a row at `now_ms`, or `None` without a
    /// quota.
    pub(crate) fn whole_tokens(&self, now_ms: u64) -> Option<u64> {
        self.limiter().map(|limiter| limiter.whole_tokens(now_ms))
    }
}
