//! Writes a quota state into a snapshot, and reads it.
//!
//! A snapshot has the whole quota state, which goes on as if nothing had happened. Another default
//! at the restore is an ordinary change of quota.
//!
//! But the host keeps the quotas of names, and the default holds until it has set one again. So a
//! restore *sets aside* the balance of such a quota, and the name's next quota goes on from it. The
//! wait ends when the name calls more than a window after that restore.

use super::{refill, span, Meter, QuotaState};
use crate::quota::shared_bucket::{Level, SharedBucket};
use crate::quota::terms::{Limiter, LimiterConfig, Quota};
use crate::quota::windowed_limiter::{SampleCount, WindowedLimiter};
use crate::snapshot::{Reader, Writer};
use crate::sync::Arc;
use std::ops::Range;

/// What a limiter had left when a snapshot was taken.
struct SavedBalance {
    since_ms: u64,
    /// `None` if there was no limiter, and then the level is not a number. Snapshots before version
    /// 6 have none either: such a balance refills under the quota that it gets.
    quota: Option<Quota>,
    is_own: bool,
    level: Level,
    /// What a windowed limiter had counted, the oldest sample first.
    taken: Vec<SampleCount>,
}

pub(super) struct SetAside {
    balance: SavedBalance,
    /// A window after the restore that has set it aside.
    until_ms: u64,
}

impl SavedBalance {
    fn of(quota_state: &QuotaState, now_ms: u64) -> Self {
        let (level, taken) = match &quota_state.meter {
            Some(Meter::Bucket(bucket)) => (bucket.level(now_ms), Vec::new()),
            Some(Meter::Window(window)) => {
                (Level { bucket: window.tokens(now_ms), reserve: 0.0 }, window.taken(now_ms).to_vec())
            }
            None => (Level { bucket: f64::NAN, reserve: f64::NAN }, Vec::new()),
        };
        Self { since_ms: now_ms, quota: quota_state.metered, is_own: quota_state.is_own, level, taken }
    }

    fn write(&self, writer: &mut Writer) {
        let [per_hour, burst] =
            self.quota.map_or([f64::NAN; 2], |quota| [quota.rate_per_hour(), quota.burst()]);
        writer.numbers([self.level.bucket, self.level.reserve, per_hour, burst].map(f64::to_bits));
        writer.byte(self.is_own.into());
        writer.list(self.taken.iter().map(|taken| [taken.last_ms, taken.count.into()]), Writer::numbers);
    }

    fn read(reader: &mut Reader<'_>, since_ms: u64) -> Option<Self> {
        let [bucket, reserve] = [reader.numbers::<1>()?[0], reader.number_since(4)?].map(f64::from_bits);
        let [per_hour, burst] = [reader.number_since(6)?, reader.number_since(6)?].map(f64::from_bits);
        let is_own = reader.version >= 6 && reader.flag()?;
        let taken = reader.list(|reader| {
            let [last_ms, count] = reader.numbers()?;
            // Nothing was taken after the snapshot, whatever it says.
            Some(SampleCount { last_ms: last_ms.min(since_ms), count: count.min(u32::MAX.into()) as u32 })
        })?;
        let quota = Quota::per_hour(per_hour, burst).ok().filter(|_| bucket.is_finite());
        Some(Self { since_ms, quota, is_own, level: Level { bucket, reserve }, taken })
    }

    fn lacks_its_quota(&self) -> bool {
        self.quota.is_none() && self.level.bucket.is_finite()
    }

    /// The saved limiter, which has gone on since.
    fn meter(&self, config: LimiterConfig) -> Option<Meter> {
        self.quota.map(|quota| Meter::with(quota, config, self))
    }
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

impl QuotaState {
    pub(crate) fn write(&self, writer: &mut Writer, now_ms: u64) {
        SavedBalance::of(self, now_ms).write(writer);
        writer.byte(self.set_aside.is_some().into());
        if let Some(SetAside { balance, until_ms }) = self.set_aside.as_deref() {
            writer.numbers([balance.since_ms, *until_ms, self.charged.into()]);
            balance.write(writer);
        }
    }

    /// A quota state without a quota in force. It will get the `default`. `kept_ms` is the time
    /// from the snapshot until a window after the restore.
    pub(crate) fn read(
        reader: &mut Reader<'_>,
        config: LimiterConfig,
        default: Option<Quota>,
        kept_ms: Range<u64>,
    ) -> Option<Self> {
        let balance = SavedBalance::read(reader, kept_ms.start)?;
        let mut quota_state =
            Self { metered: balance.quota, meter: balance.meter(config), ..Self::default() };
        // Under another quota, a windowed limiter may drop admissions that the next one must count.
        let may_forget =
            config.limiter == Limiter::Windowed && balance.quota.is_some() && balance.quota != default;
        if reader.version >= 7 && reader.flag()? {
            let [since_ms, until_ms, charged] = reader.numbers()?;
            let balance = SavedBalance::read(reader, since_ms.min(kept_ms.start))?;
            quota_state.set_aside = Some(Arc::new(SetAside { balance, until_ms: until_ms.min(kept_ms.end) }));
            quota_state.charged = charged.try_into().ok()?;
        } else if balance.is_own || balance.lacks_its_quota() || may_forget {
            quota_state.set_aside = Some(Arc::new(SetAside { balance, until_ms: kept_ms.end }));
        }
        Some(quota_state)
    }

    /// Gives the whole burst of the next default to an idle name that a sweep could have dropped.
    pub(crate) fn renew_if_full(&mut self, now_ms: u64) {
        if self.is_full(now_ms) {
            self.metered = None;
            self.meter = None;
        }
    }

    /// Drops what is set aside if the name has gone on without its quota.
    pub(crate) fn end_wait(&mut self, last_call_ms: u64) {
        self.set_aside.take_if(|aside| last_call_ms >= aside.until_ms);
    }

    /// The limiter of a quota state that has had none.
    pub(super) fn first_meter(&self, quota: Quota, config: LimiterConfig, now_ms: u64) -> Meter {
        match self.set_aside.as_deref() {
            Some(SetAside { balance, .. }) if balance.lacks_its_quota() => {
                Meter::with(quota, config, balance)
            }
            _ => Meter::full(quota, config, now_ms),
        }
    }

    /// The quota state for a quota of the name itself, which `running` has already.
    pub(super) fn resumed(&self, running: Self, config: LimiterConfig, now_ms: u64) -> Self {
        let Some(SetAside { balance, .. }) = self.set_aside.as_deref() else { return running };
        let aside = Self { metered: balance.quota, meter: balance.meter(config), ..self.clone() };
        let next = aside.with_quota(running.quota(), config, now_ms);
        let meter = match (next.meter, running.meter) {
            (Some(saved), Some(meter)) if self.charged > 0 && running.is_in_force => {
                Some(saved.less(self.charged, meter, now_ms))
            }
            (saved, _) => saved,
        };
        Self { meter, set_aside: None, ..next }
    }

    /// `true` if nothing is set aside. A balance that no quota refills is full after a window.
    pub(super) fn is_set_aside_full(&self, config: LimiterConfig, now_ms: u64) -> bool {
        let Some(SetAside { balance, until_ms }) = self.set_aside.as_deref() else { return true };
        match balance.meter(config) {
            Some(meter) => meter.is_full(now_ms),
            None => self.meter.is_some() || !balance.lacks_its_quota() || now_ms >= *until_ms,
        }
    }
}
