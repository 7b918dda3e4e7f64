//! The quota of a principal and the limiter that counts against it, in plain numbers.
//!
//! A change of quota holds from the next call, and neither makes nor loses a token. A lower quota
//! cuts the tokens to its capacity; a higher one keeps them. With a windowed limiter, what was
//! admitted stays counted, or a window could hold more than the rate.
//!
//! Without a quota nobody is throttled and nothing is counted. But the last limiter stays, and the
//! next quota goes on from what it has left by then. So nobody gets a new burst by going unlimited
//! and back.
//!
//! A snapshot keeps no quotas. So after a restore the default holds, until the host sets a name's
//! quota again. A smaller default cuts tokens, and one with a shorter window drops admissions. The
//! name's first quota within a window of the restore undoes both: the gate remembers what the
//! snapshot had left, and what was charged since. Later changes only see the limiter in force.

use super::bucket::Refill;
use super::shared_bucket::{Balance, Level, SharedBucket, Spent};
use super::terms::{Limiter, LimiterConfig, Quota};
use super::windowed_limiter::{SampleCount, Span, WindowedLimiter};
use crate::snapshot::{Reader, Writer};
use crate::sync::Arc;

/// What a limiter had left when a snapshot was taken.
struct SavedBalance {
    since_ms: u64,
    /// Until then, it counts for the first quota that the host sets for the name.
    until_ms: u64,
    level: Level,
    /// What a windowed limiter had counted, the oldest sample first.
    taken: Vec<SampleCount>,
}

const FULL: SavedBalance =
    SavedBalance { since_ms: 0, until_ms: u64::MAX, level: Level::FULL, taken: Vec::new() };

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

impl Meter {
    fn with(quota: Quota, config: LimiterConfig, left: &SavedBalance) -> Self {
        match config.limiter {
            Limiter::TokenBucket => {
                Self::Bucket(SharedBucket::holding(refill(quota, config), left.level, left.since_ms))
            }
            Limiter::Windowed => {
                let span = span(quota, config);
                // What a bucket had spent becomes one sample, as if all of it had come last.
                let count = span.limit.saturating_sub(left.level.bucket as u32);
                let spent = [SampleCount { last_ms: left.since_ms, count }];
                let taken = if left.taken.is_empty() && count > 0 { &spent } else { &left.taken[..] };
                Self::Window(WindowedLimiter::after(span, taken))
            }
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
}

/// There is no token. The next one comes after `wait_ms`, and then one every `interval_ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Refused {
    pub(crate) wait_ms: u64,
    pub(crate) interval_ms: u64,
}

/// What a new key takes from a gate. It fits into registers, which a whole limiter would not.
#[derive(Clone, Copy)]
#[must_use]
pub(crate) enum Payment {
    Free,
    Token(Balance),
    Place { at_ms: u64 },
}

/// A principal's quota at one moment.
#[derive(Clone, Default)]
pub(crate) struct Gate {
    pub(crate) quota: Option<Quota>,
    /// Counts against the quota. Without one, it is the limiter of the last quota, if any.
    meter: Option<Meter>,
    restored: Option<Arc<SavedBalance>>,
    /// Tokens that were charged, modulo 2^32. Only used after a restore.
    charged: u32,
}

impl Gate {
    /// A gate without a quota. Its first one goes on with what was left at `since_ms`.
    pub(crate) fn read(reader: &mut Reader<'_>, since_ms: u64, until_ms: u64) -> Option<Self> {
        let [bucket, reserve] = [reader.numbers::<1>()?[0], reader.number_since(4)?].map(f64::from_bits);
        let taken = reader.list(|reader| {
            let [last_ms, count] = reader.numbers()?;
            // Nothing was taken after the snapshot, whatever it says.
            Some(SampleCount { last_ms: last_ms.min(since_ms), count: count.min(u32::MAX.into()) as u32 })
        })?;
        let left = SavedBalance { since_ms, until_ms, level: Level { bucket, reserve }, taken };
        Some(Self { restored: bucket.is_finite().then(|| Arc::new(left)), ..Self::default() })
    }

    pub(crate) fn write(&self, writer: &mut Writer, now_ms: u64) {
        let (level, taken) = match (&self.meter, self.restored.as_deref()) {
            (Some(Meter::Bucket(bucket)), _) => (bucket.level(now_ms), &[][..]),
            (Some(Meter::Window(window)), _) => {
                (Level { bucket: window.tokens(now_ms), reserve: 0.0 }, window.taken(now_ms))
            }
            (None, Some(left)) if now_ms < left.until_ms => (left.level, &left.taken[..]),
            (None, _) => (Level { bucket: f64::NAN, reserve: f64::NAN }, &[][..]),
        };
        writer.numbers([level.bucket, level.reserve].map(f64::to_bits));
        writer.list(taken.iter().map(|taken| [taken.last_ms, taken.count.into()]), Writer::numbers);
    }

    /// The limiter in force.
    #[inline(always)]
    fn meter(&self) -> Option<&Meter> {
        self.quota.and(self.meter.as_ref())
    }

    /// What one new key would take. `count` is what the key's source brought within
    /// [`period_ms`](Self::period_ms), if the call names a source. `spent` is gone already.
    #[inline(always)]
    pub(crate) fn payment(&self, count: Option<f64>, spent: Spent, now_ms: u64) -> Result<Payment, Refused> {
        let Some(meter) = self.meter() else { return Ok(Payment::Free) };
        let payment = match meter {
            Meter::Bucket(bucket) => bucket.after(spent).charge(count, now_ms).map(Payment::Token),
            // It promises a bound for every window, and has no reserve to share by source.
            Meter::Window(window) => window.free_place(now_ms).map(|at_ms| Payment::Place { at_ms }),
        };
        payment.map_err(|wait_ms| Refused { wait_ms, interval_ms: meter.interval_ms() })
    }

    /// The payment must come from this gate, or from the one that it is a copy of.
    #[inline(always)]
    pub(crate) fn pay(&mut self, payment: Payment) {
        match (payment, &mut self.meter) {
            (Payment::Free, _) => return,
            (Payment::Token(balance), Some(Meter::Bucket(bucket))) => bucket.set(balance),
            (Payment::Place { at_ms }, Some(Meter::Window(window))) => window.take(at_ms),
            _ => unreachable!("the payment is of another gate"),
        }
        self.charged = self.charged.wrapping_add(1);
    }

    /// The ticks that are spent after a payment of a call without a source. `None` for a windowed
    /// limiter, whose samples no number can hold.
    #[inline(always)]
    pub(crate) fn ticks_after(&self, payment: Payment) -> Option<u64> {
        match (payment, &self.meter) {
            (Payment::Free, _) => Some(0),
            (Payment::Token(balance), Some(Meter::Bucket(bucket))) => Some(bucket.ticks_to(balance)),
            _ => None,
        }
    }

    /// Makes all the payments that `spent` stands for.
    pub(crate) fn spend(&mut self, spent: Spent) {
        if let (Some(_), Some(Meter::Bucket(bucket))) = (self.quota, &mut self.meter) {
            *bucket = bucket.after(spent);
            self.charged = self.charged.wrapping_add(spent.tokens as u32);
        }
    }

    /// The gate with another quota. `is_own` if that was set for its name.
    pub(crate) fn changed(
        &self,
        quota: Option<Quota>,
        is_own: bool,
        config: LimiterConfig,
        now_ms: u64,
    ) -> Self {
        let Some(new) = quota else { return Self { quota, ..self.clone() } };
        let meter = match (&self.meter, self.restored.as_deref()) {
            (Some(meter), Some(restored)) if is_own && now_ms < restored.until_ms => {
                self.corrected(meter.next(new, config, now_ms), restored, new, config, now_ms)
            }
            (Some(meter), _) if self.quota == quota => meter.clone(),
            (Some(meter), _) => meter.next(new, config, now_ms),
            (None, Some(restored)) => Meter::with(new, config, restored),
            (None, None) => Meter::with(new, config, &SavedBalance { since_ms: now_ms, ..FULL }),
        };
        Self { quota, meter: Some(meter), restored: self.restored.clone().filter(|_| !is_own), ..*self }
    }

    /// The limiter of the first quota that is set for the name after a restore. `next` is made from
    /// what the limiter in force has left.
    fn corrected(
        &self,
        next: Meter,
        restored: &SavedBalance,
        quota: Quota,
        config: LimiterConfig,
        now_ms: u64,
    ) -> Meter {
        // As if the quota had been in force since the snapshot, without a charge.
        let before = Meter::with(quota, config, restored);
        match (next, &before) {
            // A smaller default quota has cut the tokens.
            (Meter::Bucket(bucket), _) => {
                let level = bucket.level(now_ms);
                let tokens = (before.tokens(now_ms) - f64::from(self.charged)).max(level.bucket);
                let level = Level { bucket: tokens, ..level };
                Meter::Bucket(SharedBucket::holding(bucket.refill(), level, now_ms))
            }
            // A default quota with a shorter window has dropped older admissions. Add them back.
            (Meter::Window(window), Meter::Window(before)) => {
                let count = self.charged.min(window.span.limit - window.tokens(now_ms) as u32);
                let taken = [before.taken(now_ms), &[SampleCount { last_ms: now_ms, count }]].concat();
                let both = WindowedLimiter::after(window.span, &taken);
                Meter::Window(if both.tokens(now_ms) < window.tokens(now_ms) { both } else { window })
            }
            (next, _) => next,
        }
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

    /// Whether a new gate would equal this one, so that forgetting it hands out no token.
    pub(crate) fn is_as_new(&self, now_ms: u64) -> bool {
        match &self.meter {
            Some(Meter::Bucket(bucket)) => bucket.is_full(now_ms),
            Some(Meter::Window(window)) => window.taken(now_ms).is_empty(),
            None => self.restored.as_ref().is_none_or(|left| now_ms >= left.until_ms),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000;
    const BUCKET: LimiterConfig = LimiterConfig { limiter: Limiter::TokenBucket, window_ms: HOUR };
    const WINDOWED: LimiterConfig = LimiterConfig { limiter: Limiter::Windowed, window_ms: HOUR };

    fn quota(rate: f64, burst: f64) -> Option<Quota> {
        Some(Quota::per_hour(rate, burst).unwrap())
    }

    struct Test {
        gate: Gate,
        config: LimiterConfig,
    }

    impl Test {
        fn new(rate: f64, burst: f64, config: LimiterConfig) -> Self {
            Self { gate: Gate::default().changed(quota(rate, burst), false, config, 0), config }
        }

        fn admits(&mut self, now_ms: u64) -> bool {
            self.gate.payment(None, Spent::default(), now_ms).map(|payment| self.gate.pay(payment)).is_ok()
        }

        fn admitted(&mut self, tries: u32, now_ms: u64) -> usize {
            (0..tries).filter(|_| self.admits(now_ms)).count()
        }

        fn set(&mut self, quota: Option<Quota>, is_own: bool, now_ms: u64) {
            self.gate = self.gate.changed(quota, is_own, self.config, now_ms);
        }

        fn tokens(&self, now_ms: u64) -> f64 {
            self.gate.tokens(now_ms).unwrap()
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
        let mut test = Test { gate: Gate { restored: Some(FULL.into()), ..Gate::default() }, config: BUCKET };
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
            assert_eq!((test.admitted(1000, 0), test.gate.tokens(0)), (1000, None));
            assert!(!test.gate.is_as_new(0), "{config:?}: a new one would be full");
            test.set(None, false, 0);
            test.set(quota(10.0, 1.0), true, 0);
            assert!((test.tokens(0) - 3.0).abs() < 1e-6, "{config:?}");
        }
    }
}
