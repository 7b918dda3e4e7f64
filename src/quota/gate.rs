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
//! A snapshot has the limiter with its quota, so it goes on as if nothing had happened. But the
//! host keeps the quotas of names. Until it has set one again, the default holds. If that is not
//! the saved quota, the gate sets the saved limiter aside, and the name's next quota goes on from
//! it.

use super::bucket::Refill;
use super::shared_bucket::{Balance, Level, SharedBucket, Spent};
use super::terms::{Limiter, LimiterConfig, Quota};
use super::windowed_limiter::{SampleCount, Span, WindowedLimiter};
use crate::snapshot::{Reader, Writer};
use crate::sync::Arc;
use std::ops::Range;

/// What a limiter had left when a snapshot was taken.
struct SavedBalance {
    since_ms: u64,
    /// `None` if there was no limiter, and then the level is full. Snapshots before version 6 have
    /// none either: such a balance refills under the quota that it gets.
    quota: Option<Quota>,
    /// From then on it no longer counts, unless it has its quota and nothing was charged since.
    until_ms: u64,
    level: Level,
    /// What a windowed limiter had counted, the oldest sample first.
    taken: Vec<SampleCount>,
}

const FULL: SavedBalance =
    SavedBalance { since_ms: 0, quota: None, until_ms: u64::MAX, level: Level::FULL, taken: Vec::new() };

impl SavedBalance {
    fn lacks_its_quota(&self) -> bool {
        self.quota.is_none() && self.level.bucket.is_finite()
    }

    /// The saved limiter, which has gone on since.
    fn meter(&self, config: LimiterConfig) -> Option<Meter> {
        self.quota.map(|quota| Meter::with(quota, config, self))
    }
}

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

/// How many keys a new gate lets pass at once. A limiter rounds the quota's capacity, so ask one.
pub(crate) fn initial_tokens(quota: Quota, config: LimiterConfig) -> u64 {
    Meter::with(quota, config, &FULL).whole_tokens(0)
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

    /// The limiter that a restore has set aside, less the keys that the `running` one has
    /// `charged`.
    fn less(self, charged: u32, running: Self, now_ms: u64) -> Self {
        match (self, running) {
            // The running one may have refilled while the other was full, so the higher one counts.
            (Self::Bucket(saved), Self::Bucket(running)) => {
                let level = running.level(now_ms);
                let tokens = (saved.level(now_ms).bucket - f64::from(charged)).max(level.bucket);
                Self::Bucket(SharedBucket::holding(
                    running.refill(),
                    Level { bucket: tokens, ..level },
                    now_ms,
                ))
            }
            // A default quota with a shorter window has dropped older admissions. Add them back.
            (Self::Window(saved), Self::Window(running)) => {
                let count = charged.min(running.span.limit - running.tokens(now_ms) as u32);
                let taken = [saved.taken(now_ms), &[SampleCount { last_ms: now_ms, count }]].concat();
                let both = WindowedLimiter::after(running.span, &taken);
                Self::Window(if both.tokens(now_ms) < running.tokens(now_ms) { both } else { running })
            }
            (_, running) => running,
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
    /// The quota in force, or else the last one.
    metered: Option<Quota>,
    /// Counts against that quota.
    meter: Option<Meter>,
    is_in_force: bool,
    /// The host has set this quota for the name, or has set that it has none.
    is_own: bool,
    /// What a restore has set aside for the name's next quota.
    restored: Option<Arc<SavedBalance>>,
    /// Tokens that were charged. Only used after a restore.
    charged: u32,
}

impl Gate {
    /// A gate without a quota in force. It will get the `default`. `kept_ms` is the time from the
    /// snapshot until a window after the restore.
    pub(crate) fn read(
        reader: &mut Reader<'_>,
        config: LimiterConfig,
        default: Option<Quota>,
        kept_ms: Range<u64>,
    ) -> Option<Self> {
        let Range { start: since_ms, end: until_ms } = kept_ms;
        let [bucket, reserve] = [reader.numbers::<1>()?[0], reader.number_since(4)?].map(f64::from_bits);
        let [per_hour, burst] = [reader.number_since(6)?, reader.number_since(6)?].map(f64::from_bits);
        let was_own = reader.version >= 6 && reader.flag()?;
        let taken = reader.list(|reader| {
            let [last_ms, count] = reader.numbers()?;
            // Nothing was taken after the snapshot, whatever it says.
            Some(SampleCount { last_ms: last_ms.min(since_ms), count: count.min(u32::MAX.into()) as u32 })
        })?;
        let quota = Quota::per_hour(per_hour, burst).ok();
        let saved = if bucket.is_finite() {
            SavedBalance { since_ms, quota, until_ms, level: Level { bucket, reserve }, taken }
        } else {
            SavedBalance { since_ms, until_ms, ..FULL }
        };
        let (metered, meter) = (saved.quota, saved.meter(config));
        let is_default =
            !was_own && !saved.lacks_its_quota() && saved.quota.is_none_or(|quota| Some(quota) == default);
        let restored = (!is_default).then(|| Arc::new(saved));
        Some(Self { metered, meter, restored, ..Self::default() })
    }

    pub(crate) fn write(&self, writer: &mut Writer, config: LimiterConfig, now_ms: u64) {
        const NONE: Level = Level { bucket: f64::NAN, reserve: f64::NAN };
        // What is set aside must outlast any number of restarts, until the host sets the quota.
        let (quota, meter, is_own) = match self.untouched() {
            Some(saved) => (saved.quota, saved.meter(config), true),
            None => (self.metered, self.meter.clone(), self.is_own),
        };
        let (level, taken) = match (&meter, self.set_aside(now_ms)) {
            (Some(Meter::Bucket(bucket)), _) => (bucket.level(now_ms), &[][..]),
            (Some(Meter::Window(window)), _) => {
                (Level { bucket: window.tokens(now_ms), reserve: 0.0 }, window.taken(now_ms))
            }
            (None, Some(saved)) if saved.lacks_its_quota() => (saved.level, &saved.taken[..]),
            (None, _) => (NONE, &[][..]),
        };
        let [per_hour, burst] = quota.map_or([f64::NAN; 2], |quota| [quota.rate_per_hour(), quota.burst()]);
        writer.numbers([level.bucket, level.reserve, per_hour, burst].map(f64::to_bits));
        writer.byte(is_own.into());
        writer.list(taken.iter().map(|taken| [taken.last_ms, taken.count.into()]), Writer::numbers);
    }

    /// The saved balance, as long as it is exact: the snapshot named its quota, and no key has been
    /// charged since the restore. Such a balance never expires.
    fn untouched(&self) -> Option<&SavedBalance> {
        self.restored.as_deref().filter(|saved| self.charged == 0 && !saved.lacks_its_quota())
    }

    /// The saved balance. One that is no longer exact expires a window after the restore.
    fn set_aside(&self, now_ms: u64) -> Option<&SavedBalance> {
        self.untouched().or(self.restored.as_deref().filter(|saved| now_ms < saved.until_ms))
    }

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
        self.charged = self.charged.saturating_add(1);
    }

    /// What is spent after one more key without a source, for which there must be a token. Not for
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

    /// The gate with another quota. `is_own` if that was set for its name.
    pub(crate) fn changed(
        &self,
        quota: Option<Quota>,
        is_own: bool,
        config: LimiterConfig,
        now_ms: u64,
    ) -> Self {
        let running = self.with_quota(quota, config, now_ms);
        let next = match self.set_aside(now_ms).filter(|_| is_own) {
            Some(saved) => self.resumed(saved, running, config, now_ms),
            None => running,
        };
        Self { is_own, restored: self.restored.clone().filter(|_| !is_own), ..next }
    }

    fn with_quota(&self, quota: Option<Quota>, config: LimiterConfig, now_ms: u64) -> Self {
        let Some(new) = quota else { return Self { is_in_force: false, ..self.clone() } };
        let meter = match (&self.meter, self.restored.as_deref()) {
            (Some(meter), _) if self.metered == quota => meter.clone(),
            (Some(meter), _) => meter.next(new, config, now_ms),
            (None, Some(saved)) if saved.lacks_its_quota() => Meter::with(new, config, saved),
            (None, _) => Meter::with(new, config, &SavedBalance { since_ms: now_ms, ..FULL }),
        };
        Self { metered: quota, meter: Some(meter), is_in_force: true, ..self.clone() }
    }

    /// The gate for the name's first quota after a restore, which `running` has already.
    fn resumed(&self, saved: &SavedBalance, running: Self, config: LimiterConfig, now_ms: u64) -> Self {
        let aside = Self { metered: saved.quota, meter: saved.meter(config), ..self.clone() };
        let mut next = aside.with_quota(running.quota(), config, now_ms);
        if self.charged == 0 {
            return next;
        }
        next.meter = match (next.meter, running.meter) {
            (Some(saved), Some(meter)) if running.is_in_force => {
                Some(saved.less(self.charged, meter, now_ms))
            }
            (saved, _) => saved,
        };
        next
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
    pub(crate) fn is_as_new(&self, config: LimiterConfig, now_ms: u64) -> bool {
        let is_saved_as_new = |saved: &SavedBalance| match saved.meter(config) {
            Some(meter) => meter.is_full(now_ms),
            None => self.meter.is_some() || !saved.lacks_its_quota(),
        };
        self.meter.as_ref().is_none_or(|meter| meter.is_full(now_ms))
            && self.set_aside(now_ms).is_none_or(is_saved_as_new)
    }

    /// How many keys pass now, one after the other. `None` without a quota.
    pub(crate) fn whole_tokens(&self, now_ms: u64) -> Option<u64> {
        self.meter().map(|meter| meter.whole_tokens(now_ms))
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
            assert!(!test.gate.is_as_new(config, 0), "{config:?}: a new one would be full");
            test.set(None, false, 0);
            test.set(quota(10.0, 1.0), true, 0);
            assert!((test.tokens(0) - 3.0).abs() < 1e-6, "{config:?}");
        }
    }
}
