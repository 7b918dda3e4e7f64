//! The quota of a principal and the limiter that counts against it, in plain numbers.
//!
//! A change of quota holds from the next call, and neither makes nor loses a token. A lower quota
//! cuts the tokens to its capacity; a higher one keeps them. With a windowed limiter, what was
//! admitted stays counted, or a window could hold more than the rate.
//!
//! Without a quota nobody is throttled and nothing is counted. But the last limiter stays, and the
//! next quota goes on from what it has left by then. So nobody gets a new burst by going unlimited
//! and back.

mod saved;

use super::bucket::Refill;
use super::shared_bucket::{Balance, Level, SharedBucket, Spent};
use super::terms::{Limiter, LimiterConfig, Quota};
use super::windowed_limiter::{Span, WindowedLimiter};
use crate::sync::Arc;
use saved::SetAside;

/// The limiter of one quota.
#[derive(Clone)]
enum Meter {
    Bucket(SharedBucket),
    Window(WindowedLimiter),
}

fn refill(quota: Quota, config: LimiterConfig) -> Refill {
    Refill::new(quota.rate_per_hour(), quota.capacity(config.window_ms))
}

fn span(quota: Quota, config: LimiterConfig) -> Span {
    Span::new(quota.rate_per_hour(), quota.capacity(config.window_ms))
}

/// How many keys a new quota state lets pass at once. A limiter rounds the quota's capacity, so ask
/// one.
pub(crate) fn initial_tokens(quota: Quota, config: LimiterConfig) -> u64 {
    Meter::full(quota, config, 0).whole_tokens(0)
}

impl Meter {
    fn full(quota: Quota, config: LimiterConfig, now_ms: u64) -> Self {
        match config.limiter {
            Limiter::TokenBucket => {
                Self::Bucket(SharedBucket::holding(refill(quota, config), Level::FULL, now_ms))
            }
            Limiter::Windowed => Self::Window(WindowedLimiter::after(span(quota, config), &[])),
        }
    }

    /// The limiter of the next quota, with what this one has left.
    fn next(&self, quota: Quota, config: LimiterConfig, now_ms: u64) -> Self {
        match self {
            Self::Bucket(bucket) => {
                Self::Bucket(SharedBucket::holding(refill(quota, config), bucket.level(now_ms), now_ms))
            }
            Self::Window(window) => Self::Window(window.next(span(quota, config))),
        }
    }

    /// Milliseconds in which one token comes.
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

    /// Whether a new limiter would equal this one.
    fn is_full(&self, now_ms: u64) -> bool {
        match self {
            Self::Bucket(bucket) => bucket.is_full(now_ms),
            Self::Window(window) => window.taken(now_ms).is_empty(),
        }
    }
}

/// There is no token. The next one comes after `wait_ms`, and then one every `interval_ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Refused {
    pub(crate) wait_ms: u64,
    pub(crate) interval_ms: u64,
}

/// What a new key takes from a quota state. It fits into registers, which a whole limiter would
/// not.
#[derive(Clone, Copy)]
#[must_use]
pub(crate) enum Payment {
    Free,
    Token(Balance),
    /// A token that a source gets from the reserve, because the bucket itself is empty.
    FromReserve(Balance),
    Place {
        at_ms: u64,
    },
}

/// A principal's quota at one moment.
#[derive(Clone, Default)]
pub(crate) struct QuotaState {
    /// The quota in force, or else the last one.
    metered: Option<Quota>,
    /// Counts against that quota.
    meter: Option<Meter>,
    is_in_force: bool,
    /// The host has set this quota for the name, or has set that it has none.
    is_own: bool,
    /// What a restore has set aside for the name's next quota.
    set_aside: Option<Arc<SetAside>>,
    /// Tokens that were charged. Only used after a restore.
    charged: u32,
}

impl QuotaState {
    /// The quota in force.
    #[inline]
    pub(crate) fn quota(&self) -> Option<Quota> {
        self.metered.filter(|_| self.is_in_force)
    }

    /// The limiter in force.
    #[inline(always)]
    fn meter(&self) -> Option<&Meter> {
        self.meter.as_ref().filter(|_| self.is_in_force)
    }

    #[inline]
    pub(crate) fn is_windowed(&self) -> bool {
        matches!(self.meter(), Some(Meter::Window(_)))
    }

    /// What one new key would take. `count` is what the key's source brought within
    /// [`period_ms`](Self::period_ms), if the call names a source. `spent` is gone already.
    #[inline(always)]
    pub(crate) fn payment(&self, count: Option<f64>, spent: Spent, now_ms: u64) -> Result<Payment, Refused> {
        let Some(meter) = self.meter() else { return Ok(Payment::Free) };
        let payment = match meter {
            Meter::Bucket(bucket) => {
                let bucket = bucket.after(spent);
                bucket.charge(count, now_ms).map(|balance| match bucket.ticks_to(balance) {
                    0 => Payment::FromReserve(balance),
                    _ => Payment::Token(balance),
                })
            }
            // It promises a bound for every window, and has no reserve to share by source.
            Meter::Window(window) => window.free_place(now_ms).map(|at_ms| Payment::Place { at_ms }),
        };
        payment.map_err(|wait_ms| Refused { wait_ms, interval_ms: meter.interval_ms() })
    }

    /// The payment must come from this quota state, or from the one that it is a copy of.
    #[inline(always)]
    pub(crate) fn pay(&mut self, payment: Payment) {
        match (payment, &mut self.meter) {
            (Payment::Free, _) => return,
            (Payment::Token(balance) | Payment::FromReserve(balance), Some(Meter::Bucket(bucket))) => {
                bucket.set(balance);
            }
            (Payment::Place { at_ms }, Some(Meter::Window(window))) => window.take(at_ms),
            _ => unreachable!("the payment is of another quota state"),
        }
        self.charged = self.charged.saturating_add(1);
    }

    /// What is spent after one more key, for which the bucket itself must have a token. Not for
    /// a windowed limiter, whose samples no number can hold.
    #[inline(always)]
    pub(crate) fn one_more(&self, spent: Spent, now_ms: u64) -> Spent {
        let ticks = match self.meter() {
            Some(Meter::Bucket(bucket)) => {
                bucket.ticks_to(bucket.after(spent).charge(None, now_ms).expect("the key was admitted"))
            }
            _ => 0,
        };
        Spent { tokens: spent.tokens + 1, ticks }
    }

    /// Makes all the payments that `spent` stands for.
    pub(crate) fn spend(&mut self, spent: Spent) {
        if let (true, Some(Meter::Bucket(bucket))) = (self.is_in_force, &mut self.meter) {
            *bucket = bucket.after(spent);
            self.charged = self.charged.saturating_add(spent.tokens as u32);
        }
    }

    /// The quota state with another quota. `is_own` if that was set for its name.
    pub(crate) fn changed(
        &self,
        quota: Option<Quota>,
        is_own: bool,
        config: LimiterConfig,
        now_ms: u64,
    ) -> Self {
        let running = self.with_quota(quota, config, now_ms);
        let next = if is_own { self.resumed(running, config, now_ms) } else { running };
        Self { is_own, ..next }
    }

    fn with_quota(&self, quota: Option<Quota>, config: LimiterConfig, now_ms: u64) -> Self {
        let Some(new) = quota else { return Self { is_in_force: false, ..self.clone() } };
        let meter = match &self.meter {
            Some(meter) if self.metered == quota => meter.clone(),
            Some(meter) => meter.next(new, config, now_ms),
            None => self.first_meter(new, config, now_ms),
        };
        Self { metered: quota, meter: Some(meter), is_in_force: true, ..self.clone() }
    }

    /// Milliseconds until there is a token beyond those for `ahead` others. 0 without a quota.
    pub(crate) fn wait_ms(&self, count: Option<f64>, ahead: u32, now_ms: u64) -> u64 {
        match self.meter() {
            None => 0,
            Some(Meter::Bucket(bucket)) => bucket.wait_ms(count, ahead, now_ms),
            Some(Meter::Window(window)) => window.wait_ms(ahead, now_ms),
        }
    }

    /// The time for which a source's keys count: in which the bucket fills, or the window.
    pub(crate) fn period_ms(&self, window_ms: u64) -> f64 {
        match self.meter() {
            Some(Meter::Bucket(bucket)) => bucket.refill().period_ms(),
            _ => window_ms as f64,
        }
    }

    /// Tokens now. `None` without a quota.
    pub(crate) fn tokens(&self, now_ms: u64) -> Option<f64> {
        self.meter().map(|meter| meter.tokens(now_ms))
    }

    /// Whether a new quota state would equal this one, so that forgetting it hands out no token.
    pub(crate) fn is_as_new(&self, config: LimiterConfig, now_ms: u64) -> bool {
        self.is_full(now_ms) && self.is_set_aside_full(config, now_ms)
    }

    fn is_full(&self, now_ms: u64) -> bool {
        self.meter.as_ref().is_none_or(|meter| meter.is_full(now_ms))
    }

    /// How many keys pass now, one after the other. `None` without a quota.
    pub(crate) fn whole_tokens(&self, now_ms: u64) -> Option<u64> {
        self.meter().map(|meter| meter.whole_tokens(now_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::snapshot::{Reader, Writer, VERSION};

    const HOUR: u64 = 3_600_000;
    const BUCKET: LimiterConfig = LimiterConfig { limiter: Limiter::TokenBucket, window_ms: HOUR };
    const WINDOWED: LimiterConfig = LimiterConfig { limiter: Limiter::Windowed, window_ms: HOUR };

    fn quota(rate: f64, burst: f64) -> Option<Quota> {
        Some(Quota::per_hour(rate, burst).unwrap())
    }

    struct Test {
        quota_state: QuotaState,
        config: LimiterConfig,
    }

    impl Test {
        fn new(rate: f64, burst: f64, config: LimiterConfig) -> Self {
            Self { quota_state: QuotaState::default().changed(quota(rate, burst), false, config, 0), config }
        }

        fn admits(&mut self, now_ms: u64) -> bool {
            self.quota_state
                .payment(None, Spent::default(), now_ms)
                .map(|payment| self.quota_state.pay(payment))
                .is_ok()
        }

        fn admitted(&mut self, tries: u32, now_ms: u64) -> usize {
            (0..tries).filter(|_| self.admits(now_ms)).count()
        }

        fn set(&mut self, quota: Option<Quota>, is_own: bool, now_ms: u64) {
            self.quota_state = self.quota_state.changed(quota, is_own, self.config, now_ms);
        }

        fn tokens(&self, now_ms: u64) -> f64 {
            self.quota_state.tokens(now_ms).unwrap()
        }
    }

    #[test]
    fn a_burst_comes_at_once_or_evenly_spaced() {
        for config in [BUCKET, WINDOWED] {
            assert_eq!(Test::new(100.0, 1.0, config).admitted(200, 0), 100);
            let mut even = Test::new(3600.0, 0.0, config);
            let passed: Vec<_> = (0..10_000).filter(|&now| even.admits(now)).collect();
            assert_eq!(passed, (0..10).map(|n| n * 1000).collect::<Vec<_>>());
        }
    }

    #[test]
    fn only_a_window_never_holds_more_than_the_rate() {
        let mut windowed = Test::new(100.0, 1.0, WINDOWED);
        let passed: Vec<_> = (0..4 * 3600).map(|s| s * 1000).filter(|&now| windowed.admits(now)).collect();
        let within = |start| passed.iter().filter(|&&now| now >= start && now < start + HOUR).count();
        assert_eq!(passed.iter().map(|&start| within(start)).max(), Some(100));
        // The bucket lets nearly twice the rate into the first hour: its burst and the rate.
        let mut bucket = Test::new(100.0, 1.0, BUCKET);
        assert_eq!((0..3600).filter(|s| bucket.admits(s * 1000)).count(), 199);
    }

    #[test]
    fn a_names_quota_gets_the_restored_tokens_even_if_it_equals_the_default() {
        let mut writer = Writer::new(VERSION, 0);
        QuotaState::default().changed(None, true, BUCKET, 0).write(&mut writer, 0);
        let bytes = writer.finish().unwrap();
        let quota_state = QuotaState::read(&mut Reader::new(&bytes).unwrap(), BUCKET, None, 0..HOUR).unwrap();
        let mut test = Test { quota_state, config: BUCKET };
        test.set(quota(10.0, 1.0), false, 0);
        test.set(quota(100.0, 1.0), false, 0);
        assert_eq!(test.tokens(0), 10.0);
        test.set(quota(100.0, 1.0), true, 0);
        assert_eq!(test.tokens(0), 100.0);
    }

    #[test]
    fn windowed_what_was_admitted_stays_counted() {
        let mut test = Test::new(100.0, 1.0, WINDOWED);
        assert_eq!((test.admitted(40, 0), test.tokens(0)), (40, 60.0));
        test.set(quota(1000.0, 1.0), true, 0);
        assert_eq!(test.tokens(0), 960.0);
        test.set(quota(10.0, 1.0), true, 0);
        assert_eq!((test.tokens(HOUR - 1), test.tokens(HOUR)), (0.0, 10.0));
    }

    #[test]
    fn windowed_changes_do_not_stop_what_comes_back() {
        // One a second. A controller sets a slightly different rate every 100 ms.
        let mut test = Test::new(3600.0, 0.0, WINDOWED);
        let mut passed = 0;
        for now in (0..60_000).step_by(100) {
            test.set(quota(3600.0 + f64::from(now as u32 / 100 % 2), 0.0), true, now);
            passed += u32::from(test.admits(now));
        }
        assert!((48..=61).contains(&passed), "{passed} in a minute");
    }

    #[test]
    fn lowering_cuts_and_raising_keeps() {
        let mut test = Test::new(100.0, 1.0, BUCKET);
        assert_eq!((test.admitted(40, 0), test.tokens(0)), (40, 60.0));
        for rate in [1000.0, 2000.0] {
            test.set(quota(rate, 1.0), true, 0);
            assert!((test.tokens(0) - 60.0).abs() < 1e-6);
        }
        test.set(quota(10.0, 1.0), true, 0);
        assert_eq!((test.tokens(0), test.admitted(50, 0)), (10.0, 10));
    }

    #[test]
    fn without_a_quota_nothing_is_throttled_and_the_next_one_goes_on() {
        for config in [BUCKET, WINDOWED] {
            let mut test = Test::new(10.0, 1.0, config);
            assert_eq!(test.admitted(7, 0), 7);
            test.set(None, true, 0);
            assert_eq!((test.admitted(1000, 0), test.quota_state.tokens(0)), (1000, None));
            assert!(!test.quota_state.is_as_new(config, 0), "{config:?}: a new one would be full");
            test.set(None, false, 0);
            test.set(quota(10.0, 1.0), true, 0);
            assert!((test.tokens(0) - 3.0).abs() < 1e-6, "{config:?}");
        }
    }
}
