//! Writes a principal's [`QuotaState`] into a snapshot, and reads it back.
//!
//! A *limiter* enforces a quota, and is a token bucket or a sliding window. A snapshot holds the
//! limiter's *balance*: the bucket's tokens, or the window's counts of admitted keys. After a
//! restore, the limiter goes on from that balance. If the engine then has another default quota,
//! that is an ordinary change of quota.

use super::{LimiterState, QuotaState, refill, span};
use crate::quota::shared_bucket::{Level, SharedBucket};
use crate::quota::terms::{Limiter, LimiterConfig, Quota};
use crate::quota::windowed_limiter::{SampleCount, WindowedLimiter};
use crate::snapshot::{Reader, Writer};

/// The tokens that a limiter had when a snapshot was taken, and the quota that they belong to.
struct SavedBalance {
    /// The time of the snapshot. The balance refills from this time on.
    since_ms: u64,
    /// The quota of the saved limiter, or `None` in two cases. Either the principal had no limiter,
    /// and `level` is NaN. Or the snapshot is older than version 6, and stored tokens but no quota.
    quota: Option<Quota>,
    is_own: bool,
    level: Level,
    /// The admitted keys that a windowed limiter had counted, the oldest first. It is empty for a
    /// token bucket.
    taken: Vec<SampleCount>,
}

impl SavedBalance {
    fn of(quota_state: &QuotaState, is_own: bool, now_ms: u64) -> Self {
        let (level, taken) = match quota_state.last_limiter() {
            Some(LimiterState::Bucket(bucket)) => (bucket.level(now_ms), Vec::new()),
            Some(LimiterState::Window(window)) => {
                (Level { bucket: window.tokens(now_ms), reserve: 0.0 }, window.taken(now_ms).to_vec())
            }
            None => (Level { bucket: f64::NAN, reserve: f64::NAN }, Vec::new()),
        };
        Self { since_ms: now_ms, quota: quota_state.last_quota(), is_own, level, taken }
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

    /// Reads the second balance that version 7 may have. It has the tokens of an own quota that the
    /// host had not set again after a restore, and the number of keys that were admitted since.
    fn read_waiting(reader: &mut Reader<'_>, taken_ms: u64) -> Option<Self> {
        let [since_ms, _until_ms, admitted] = reader.numbers()?;
        let mut balance = Self::read(reader, since_ms.min(taken_ms))?;
        let count = u32::try_from(admitted).ok()?;
        balance.level.bucket = (balance.level.bucket - f64::from(count)).max(0.0);
        if !balance.taken.is_empty() && count > 0 {
            balance.taken.push(SampleCount { last_ms: taken_ms, count });
        }
        Some(balance)
    }

    /// Returns the quota under which the balance refills, or `None` if there is no balance. Tokens
    /// from before version 6 have none, and take `default`. Without a default, they get a quota
    /// with room for one more token, which keeps them for the first quota that the host sets.
    fn quota_or(&self, default: Option<Quota>, config: LimiterConfig) -> Option<Quota> {
        let keeping =
            || Quota::per_hour((self.level.bucket + 1.0) * 3_600_000.0 / config.window_ms as f64, 1.0).ok();
        self.quota.or(default).or_else(keeping).filter(|_| self.level.bucket.is_finite())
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
}

impl QuotaState {
    /// Writes this state. `is_own` says whether its quota, or the lack of one, is the principal's
    /// own.
    pub(crate) fn write(&self, writer: &mut Writer, is_own: bool, now_ms: u64) {
        SavedBalance::of(self, is_own, now_ms).write(writer);
        writer.byte(self.is_in_force.into());
    }

    /// Reads a quota state from a snapshot that was taken at `taken_ms`, and whether its quota is
    /// the principal's own. Returns `None` if the bytes are invalid. `default` is the default
    /// quota, which the caller applies next to a principal without its own.
    pub(crate) fn read(
        reader: &mut Reader<'_>,
        config: LimiterConfig,
        default: Option<Quota>,
        taken_ms: u64,
    ) -> Option<(Self, bool)> {
        let mut balance = SavedBalance::read(reader, taken_ms)?;
        if reader.version == 7 && reader.flag()? {
            let waiting = SavedBalance::read_waiting(reader, taken_ms)?;
            balance = if waiting.is_own && waiting.quota.is_some() { waiting } else { balance };
        }
        let is_in_force = reader.version < 8 || reader.flag()?;
        let last = balance
            .quota_or(default, config)
            .map(|quota| (quota, LimiterState::with(quota, config, &balance)));
        Some((Self { last, is_in_force }, balance.is_own))
    }
}
