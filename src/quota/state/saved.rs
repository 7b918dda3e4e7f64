//! Writes a principal's [`QuotaState`] into a snapshot, and reads it back.
//!
//! A *limiter* enforces a quota, and is a token bucket or a sliding window. A snapshot holds the
//! limiter's *balance*: the bucket's tokens, or the window's counts of admitted keys. After a
//! restore, the limiter goes on from that balance. If the engine then has another default quota,
//! that is an ordinary change of quota.
//!
//! But a restore does not bring back a principal's [own quota](crate::quota#terms), which the
//! application has set for its name. The default quota applies until the application sets the own
//! quota again. So the restore *sets aside* the saved balance, and the principal's next own quota
//! goes on from it. That balance is dropped if the principal calls more than a window after the
//! restore, and still has no own quota.

use super::{refill, span, LimiterState, QuotaState};
use crate::quota::shared_bucket::{Level, SharedBucket};
use crate::quota::terms::{Limiter, LimiterConfig, Quota};
use crate::quota::windowed_limiter::{SampleCount, WindowedLimiter};
use crate::snapshot::{Reader, Writer};
use crate::sync::Arc;
use std::ops::Range;

/// The tokens that a limiter had when a snapshot was taken, and the quota that they belong to.
struct SavedBalance {
    /// The time of the snapshot. The balance refills from this time on.
    since_ms: u64,
    /// The quota of the saved limiter, or `None` in two cases. Either the principal had no limiter,
    /// and `level` is NaN. Or the snapshot is older than version 6, and stored tokens but no quota.
    /// Those tokens refill at the rate of the first quota that the principal gets.
    quota: Option<Quota>,
    is_own: bool,
    level: Level,
    /// The admitted keys that a windowed limiter had counted, the oldest first. It is empty for a
    /// token bucket.
    taken: Vec<SampleCount>,
}

/// A saved balance that is kept until the principal's own quota is set again.
pub(super) struct SetAside {
    balance: SavedBalance,
    /// The deadline for setting the own quota again: one window after the restore. If the principal
    /// calls at or after this time, the balance is dropped.
    until_ms: u64,
}

impl SavedBalance {
    fn of(quota_state: &QuotaState, now_ms: u64) -> Self {
        let (level, taken) = match quota_state.last_limiter() {
            Some(LimiterState::Bucket(bucket)) => (bucket.level(now_ms), Vec::new()),
            Some(LimiterState::Window(window)) => {
                (Level { bucket: window.tokens(now_ms), reserve: 0.0 }, window.taken(now_ms).to_vec())
            }
            None => (Level { bucket: f64::NAN, reserve: f64::NAN }, Vec::new()),
        };
        Self { since_ms: now_ms, quota: quota_state.last_quota(), is_own: quota_state.is_own, level, taken }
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
            // No key was admitted after the snapshot, whatever time the bytes claim.
            Some(SampleCount { last_ms: last_ms.min(since_ms), count: count.min(u32::MAX.into()) as u32 })
        })?;
        let quota = Quota::per_hour(per_hour, burst).ok().filter(|_| bucket.is_finite());
        Some(Self { since_ms, quota, is_own, level: Level { bucket, reserve }, taken })
    }

    /// Returns whether the balance has tokens but no quota, as in snapshots before version 6.
    fn lacks_its_quota(&self) -> bool {
        self.quota.is_none() && self.level.bucket.is_finite()
    }

    /// Returns the saved limiter, which has been refilling since the snapshot. Returns `None` if
    /// the balance has no quota.
    fn limiter(&self, config: LimiterConfig) -> Option<LimiterState> {
        self.quota.map(|quota| LimiterState::with(quota, config, self))
    }
}

impl LimiterState {
    /// Creates a limiter for `quota` that had the balance `left` at the time of the snapshot.
    fn with(quota: Quota, config: LimiterConfig, left: &SavedBalance) -> Self {
        match config.limiter {
            Limiter::TokenBucket => {
                Self::Bucket(SharedBucket::holding(refill(quota, config), left.level, left.since_ms))
            }
            Limiter::Windowed => {
                let span = span(quota, config);
                // If a token bucket was saved, count its missing tokens as keys that were all
                // admitted at the time of the snapshot.
                let count = span.limit.saturating_sub(left.level.bucket as u32);
                let spent = [SampleCount { last_ms: left.since_ms, count }];
                let taken = if left.taken.is_empty() && count > 0 { &spent } else { &left.taken[..] };
                Self::Window(WindowedLimiter::after(span, taken))
            }
        }
    }

    /// Returns the limiter to use once the principal's own quota is set again. That is `self`, the
    /// limiter from the set-aside balance, minus the `charged` tokens that the principal has taken
    /// since the restore. `running` is the limiter that was in use meanwhile, and supplied those
    /// tokens.
    fn minus_charged(self, charged: u32, running: Self, now_ms: u64) -> Self {
        match (self, running) {
            // The running bucket may have refilled while the saved one was full, so take the higher
            // number of tokens.
            (Self::Bucket(saved), Self::Bucket(running)) => {
                let level = running.level(now_ms);
                let tokens = (saved.level(now_ms).bucket - f64::from(charged)).max(level.bucket);
                Self::Bucket(SharedBucket::holding(
                    running.refill(),
                    Level { bucket: tokens, ..level },
                    now_ms,
                ))
            }
            // If the default quota has a shorter span, the running limiter has dropped older
            // admissions. Add them back.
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

    /// Reads a quota state from a snapshot, or returns `None` if the bytes are invalid. No quota is
    /// enforced in the result yet.
    ///
    /// `default` is the default quota, which the caller applies next. The range `kept_ms` starts at
    /// the time of the snapshot. It ends one window after the restore, which is the deadline for a
    /// balance that is set aside.
    pub(crate) fn read(
        reader: &mut Reader<'_>,
        config: LimiterConfig,
        default: Option<Quota>,
        kept_ms: Range<u64>,
    ) -> Option<Self> {
        let balance = SavedBalance::read(reader, kept_ms.start)?;
        let mut quota_state = Self { last: balance.quota.zip(balance.limiter(config)), ..Self::default() };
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

    /// Drops the limiter if it has all its tokens, so that the next quota starts with all of its
    /// own, even if it is a higher quota. A restore calls this for an idle principal. Such a
    /// principal could have been dropped and created anew, and must not get fewer tokens because it
    /// was kept.
    pub(crate) fn renew_if_full(&mut self, now_ms: u64) {
        if self.is_full(now_ms) {
            self.last = None;
        }
    }

    /// Drops the set-aside balance if the principal's last call came a window or more after the
    /// restore. Its own quota is then no longer expected to be set again.
    pub(crate) fn end_wait(&mut self, last_call_ms: u64) {
        self.set_aside.take_if(|aside| last_call_ms >= aside.until_ms);
    }

    /// Creates the limiter for a state that has none yet. It normally starts with all its tokens.
    /// But a snapshot before version 6 stored tokens without their quota, and if such tokens are
    /// set aside, the limiter starts with them.
    pub(super) fn first_limiter(&self, quota: Quota, config: LimiterConfig, now_ms: u64) -> LimiterState {
        match self.set_aside.as_deref() {
            Some(SetAside { balance, .. }) if balance.lacks_its_quota() => {
                LimiterState::with(quota, config, balance)
            }
            _ => LimiterState::full(quota, config, now_ms),
        }
    }

    /// Returns the state after the principal's own quota has been set. `running` is a copy of this
    /// state that has the new quota already. If a balance is set aside, the result goes on from
    /// that balance, minus the tokens taken since the restore. Otherwise the result is `running`.
    pub(super) fn resumed(&self, running: Self, config: LimiterConfig, now_ms: u64) -> Self {
        let Some(SetAside { balance, .. }) = self.set_aside.as_deref() else { return running };
        let aside = Self { last: balance.quota.zip(balance.limiter(config)), ..self.clone() };
        let next = aside.with_quota(running.quota(), config, now_ms);
        let last = match (next.last, running.last) {
            (Some((quota, saved)), Some((_, limiter))) if self.charged > 0 && running.is_in_force => {
                Some((quota, saved.minus_charged(self.charged, limiter, now_ms)))
            }
            (saved, _) => saved,
        };
        Self { last, set_aside: None, ..next }
    }

    /// Returns whether the set-aside balance has refilled completely, or there is no such balance.
    /// A balance from a snapshot before version 6 has no quota, and so cannot refill. It counts as
    /// full one window after the restore, or once a limiter has taken it over.
    pub(super) fn is_set_aside_full(&self, config: LimiterConfig, now_ms: u64) -> bool {
        let Some(SetAside { balance, until_ms }) = self.set_aside.as_deref() else { return true };
        match balance.limiter(config) {
            Some(limiter) => limiter.is_full(now_ms),
            None => self.last.is_some() || !balance.lacks_its_quota() || now_ms >= *until_ms,
        }
    }
}
