//! The settings of a [`KeyLimiter`], and the three ways to create one: empty, from a snapshot, or
//! from a file. The settings include each tenant's [limits](super#terms): the key limit on its
//! active (unexpired) keys, and the quota on its new keys. A limiter wraps an [`Engine`], so the
//! builder turns these settings into the engine's.

use super::KeyLimiter;
use crate::config::Config;
use crate::config::{MAX_MEMORY_BYTES, MAX_PRINCIPALS, MIN_MEMORY_BYTES};
use crate::engine::Engine;
use crate::error::ConfigError;
use crate::error::within;
use crate::file;
use crate::filter;
use crate::quota::Quota;
use crate::settings::{checked_ms, invalid_input};
use crate::snapshot::{self, Restored};
use crate::sync::Arc;
use crate::time::{ClockKind, source::Clock};
use std::io;
use std::path::Path;
use std::time::Duration;

const DEFAULT_WINDOW: Duration = Duration::from_hours(1);
const DEFAULT_TENANTS: u64 = 100_000;
const DEFAULT_MEMORY_BYTES: u64 = 512 << 20;
/// The bytes of the memory limit that are planned for each possible tenant. This is over twice what
/// a tenant with up to 64 keys takes, because as many tenants again may have limits of their own.
const BYTES_PER_TENANT: u64 = 4096;
/// The key limit that the engine gets for an unlimited tenant. It is so high that no memory can
/// hold this many keys.
///
/// The engine stores keys in an exact table only under a key limit. Without one it would use Bloom
/// filters, which cannot remove a key, and which forget active keys when the memory is full.
pub(super) const UNREACHABLE_KEY_LIMIT: u64 = MAX_MEMORY_BYTES;

/// Returns the key limit to give the engine for the user's limit `keys`. If the user has set none,
/// the result is a limit too high to reach. It is never `None`, or the engine would use Bloom
/// filters.
pub(super) fn engine_key_limit(keys: Option<u64>) -> Option<u64> {
    Some(keys.unwrap_or(u64::MAX).min(UNREACHABLE_KEY_LIMIT))
}

/// Builds a [`KeyLimiter`].
#[derive(Clone, Debug, Default)]
pub struct KeyLimiterBuilder {
    key_limit: Option<u64>,
    quota: Option<Quota>,
    window: Option<Duration>,
    max_tenants: Option<u32>,
    max_memory_bytes: Option<u64>,
    pub(crate) clock: Option<Clock>,
    clock_kind: Option<ClockKind>,
}

impl KeyLimiterBuilder {
    /// Sets how many active keys each tenant may have.
    #[must_use]
    pub fn key_limit(mut self, keys: u64) -> Self {
        self.key_limit = Some(keys);
        self
    }

    /// Sets how many new keys each tenant may add per hour, and how many of them at once.
    #[must_use]
    pub fn quota(mut self, quota: Quota) -> Self {
        self.quota = Some(quota);
        self
    }

    /// Sets the minimum time for which a key stays active after its last use, from a second to 30
    /// days. Default: an hour.
    #[must_use]
    pub fn window(mut self, window: Duration) -> Self {
        self.window = Some(window);
        self
    }

    /// Sets the maximum number of tenants at a time, up to a million. As many again may have limits
    /// of their own. Default: 100,000, or one for each 4 KiB of the memory limit if that is fewer.
    ///
    /// Each possible tenant counts 64 bytes against the memory limit from the start. An idle tenant
    /// is dropped only when its quota has refilled and its keys have expired, which can take 4/3 of
    /// a window. So to choose this number, count the different tenants that call within 4/3 of a
    /// window, and add 5 %.
    #[must_use]
    pub fn max_tenants(mut self, tenants: u32) -> Self {
        self.max_tenants = Some(tenants);
        self
    }

    /// Sets the maximum memory of the limiter, in bytes. Default: 512 MiB, or 4 KiB times
    /// `max_tenants` if that is more.
    #[must_use]
    pub fn max_memory_bytes(mut self, bytes: u64) -> Self {
        self.max_memory_bytes = Some(bytes);
        self
    }

    /// Replaces the system's monotonic clock. The function's times count as those of events, unless
    /// [`clock_kind`](Self::clock_kind) says otherwise.
    #[must_use]
    pub fn clock(mut self, clock: impl Fn() -> Duration + Send + Sync + 'static) -> Self {
        self.clock = Some(Clock::Replaced(Arc::new(clock)));
        self
    }

    /// Says what a replaced [`clock`](Self::clock) is. Default: [`ClockKind::EventTime`]. Choose
    /// [`ClockKind::Real`] for a date, or for the time since your program's start.
    #[must_use]
    pub fn clock_kind(mut self, kind: ClockKind) -> Self {
        self.clock_kind = Some(kind);
        self
    }

    /// Creates an empty limiter.
    ///
    /// # Errors
    /// Returns an error if a setting is out of its range, or if there is no key limit and no quota.
    pub fn build(self) -> Result<KeyLimiter, ConfigError> {
        let engine = Engine::new(self.config()?);
        Ok(KeyLimiter::new(engine, self.clock.unwrap_or_else(Clock::system), Restored::default()))
    }

    /// Creates a limiter with these settings, and with the keys, own limits and remaining quotas
    /// from a [`KeyLimiter::snapshot`].
    ///
    /// The time since the snapshot counts: keys expire and quotas refill while a program is down.
    /// That time is measured by the system's date, or by the function given to
    /// [`clock`](Self::clock). If the clock has gone back, no time has passed.
    /// [`KeyLimiter::restored`] counts what did not fit into the new settings.
    ///
    /// # Errors
    /// Returns `InvalidInput` with a [`ConfigError`] inside if a setting is invalid, and
    /// `OutOfMemory` if the system has no memory, or the settings have no room for the tenants with
    /// their own limits. Returns `InvalidData` if the bytes are no readable snapshot of a limiter.
    pub fn restore(self, snapshot: &[u8]) -> io::Result<KeyLimiter> {
        let config = self.config().map_err(invalid_input)?;
        filter::refuse_for_limiter(snapshot)?;
        let clock = self.clock.unwrap_or_else(Clock::system);
        let (engine, restored) = Engine::try_restore(config, snapshot, clock.now_ms())?;
        Ok(KeyLimiter::new(engine, clock, restored))
    }

    /// Creates a limiter from a file that [`KeyLimiter::save`] wrote, as [`restore`](Self::restore)
    /// does from bytes. If its folder lacks the file, the limiter is empty.
    ///
    /// # Errors
    /// Returns the errors of `restore` and of the file system. A damaged file stays as it is.
    pub fn restore_file(self, path: impl AsRef<Path>) -> io::Result<KeyLimiter> {
        match file::read_if_saved(snapshot::MAGIC, path.as_ref())? {
            Some(bytes) => self.restore(&bytes),
            None => self.build().map_err(invalid_input),
        }
    }

    fn config(&self) -> Result<Config, ConfigError> {
        if self.key_limit.is_none() && self.quota.is_none() {
            let range = "set, unless there is a quota".to_owned();
            return Err(ConfigError { field: "key_limit", value: "unset".to_owned(), range });
        }
        let (tenants, bytes) = self.tenants_and_bytes()?;
        let config = Config::builder()
            .window_ms(checked_ms(self.window.unwrap_or(DEFAULT_WINDOW))?)
            .default_key_limit(engine_key_limit(self.key_limit))
            .default_quota(self.quota)
            .max_principals(tenants)
            .max_memory_bytes(bytes)
            .build()?;
        let clock_kind = self.clock.as_ref().map_or(ClockKind::Real, |clock| clock.kind(self.clock_kind));
        Ok(config.for_key_limiter(clock_kind))
    }

    /// Returns the maximum number of tenants and the memory limit in bytes, after checking their
    /// ranges. If only one of the two is set, the default of the other is adjusted to fit it.
    fn tenants_and_bytes(&self) -> Result<(u32, u64), ConfigError> {
        let wanted = self.max_tenants.map_or(DEFAULT_TENANTS, u64::from);
        within("max_tenants", wanted, 1, MAX_PRINCIPALS.into(), "")?;
        let bytes = self.max_memory_bytes.unwrap_or(DEFAULT_MEMORY_BYTES.max(wanted * BYTES_PER_TENANT));
        within("max_memory_bytes", bytes, MIN_MEMORY_BYTES, MAX_MEMORY_BYTES, " (bytes)")?;
        let affordable = bytes / BYTES_PER_TENANT;
        if self.max_tenants.is_some() {
            within("max_tenants", wanted, 1, affordable, &format!(" (under max_memory_bytes = {bytes})"))?;
        }
        Ok((wanted.min(affordable) as u32, bytes))
    }
}
