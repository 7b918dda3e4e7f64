//! An expiring Bloom filter: an engine with one principal and no limits.

use super::{clock::Clock, config_builder, filter_file, invalid_input, sweeper::Sweeper, Key, ToKey};
use crate::config::MAX_MEMORY_BYTES;
use crate::error::within;
use crate::sync::Arc;
use crate::{snapshot, Config, ConfigError, Decision, Engine, PrincipalId};
use std::path::Path;
use std::time::Duration;
use std::{fmt, io};

/// This principal needs no name, and is never dropped for being idle.
pub(super) const OWNER: PrincipalId = PrincipalId::OVERFLOW;
const MAX_EXPECTED_KEYS: u64 = 10_000_000_000;
/// The default memory limit is so many times what the expected keys take, and at least 64 MiB.
const DEFAULT_MEMORY_TIMES: u64 = 16;
const LEAST_DEFAULT_MEMORY_BYTES: u64 = 64 << 20;

/// A Bloom filter whose keys expire. Any number of threads may share it.
///
/// A key stays for at least the window after its last [`insert`](Self::insert), and at most a third
/// longer. If more keys come than expected, the filter grows and keeps its false-positive rate. At
/// its [memory limit](LayeredBloomFilterBuilder::max_memory_bytes) it forgets its oldest keys
/// early, and counts them in [`lost_keys`](Self::lost_keys).
///
/// # Examples
/// ```
/// use std::time::Duration;
///
/// let seen = tollgate::LayeredBloomFilter::new(1_000_000, Duration::from_secs(3600), 0.001)?;
/// assert!(seen.insert("order-17"));
/// assert!(!seen.insert("order-17"));
/// assert!(seen.contains("order-17") && !seen.contains(17));
/// # Ok::<(), tollgate::ConfigError>(())
/// ```
pub struct LayeredBloomFilter {
    /// Boxed, because a restore has several copies of a filter on a stack that may be small.
    pub(super) engine: Box<Engine>,
    pub(super) clock: Clock,
    pub(super) sweeper: Sweeper,
    lost_before_restore: u64,
}

impl LayeredBloomFilter {
    /// Creates a filter for `expected_keys` different keys in each window.
    ///
    /// # Errors
    /// Returns an error that names the argument that is out of its range: 1 to ten billion keys, a
    /// window of a second to 30 days, and a rate of 0.000001 to 0.5.
    pub fn new(expected_keys: u64, window: Duration, false_positive_rate: f64) -> Result<Self, ConfigError> {
        Self::builder(expected_keys, window, false_positive_rate).build()
    }

    /// Like [`new`](Self::new), but lets you set the memory limit and the clock, or restore a file.
    #[must_use]
    pub fn builder(
        expected_keys: u64,
        window: Duration,
        false_positive_rate: f64,
    ) -> LayeredBloomFilterBuilder {
        LayeredBloomFilterBuilder {
            expected_keys,
            window,
            false_positive_rate,
            max_memory_bytes: None,
            clock: None,
        }
    }

    /// Adds a key, or starts its window again. Returns `true` if the key was new.
    ///
    /// If several threads bring a new key at once, only one gets `true`. A false positive gets
    /// `false`, and stays for a window like any other key.
    #[inline]
    pub fn insert(&self, key: impl ToKey) -> bool {
        key.with_key(|key| self.insert_at(key, self.clock.now_ms()))
    }

    #[inline]
    pub(crate) fn insert_at(&self, key: Key<'_>, now_ms: u64) -> bool {
        self.sweeper.step_if_due(&self.engine, now_ms);
        self.engine.track(OWNER, key.number(&self.engine), now_ms) == Decision::Admitted
    }

    /// Returns `true` if the key is in the filter, or is a false positive. This does not start the
    /// key's window again. It is wait-free, and leaves it to inserts to free expired keys.
    #[must_use]
    #[inline]
    pub fn contains(&self, key: impl ToKey) -> bool {
        key.with_key(|key| self.contains_at(key, || self.clock.now_ms()))
    }

    #[inline]
    pub(crate) fn contains_at(&self, key: Key<'_>, read_clock_ms: impl FnOnce() -> u64) -> bool {
        self.engine.has_written(OWNER, key.number(&self.engine), read_clock_ms)
    }

    /// Returns the filter as bytes, for [`LayeredBloomFilterBuilder::restore`] in any language.
    ///
    /// Calls may go on, and a key that comes meanwhile may be missing. The bytes take about as much
    /// memory as the filter. Keep them secret, because they hold the seed of the hash.
    ///
    /// # Errors
    /// Returns `OutOfMemory` if the system has no memory for the bytes.
    pub fn snapshot(&self) -> io::Result<Vec<u8>> {
        self.snapshot_at(self.clock.now_ms())
    }

    pub(crate) fn snapshot_at(&self, now_ms: u64) -> io::Result<Vec<u8>> {
        let mut bytes = self.engine.try_snapshot(now_ms)?;
        snapshot::add_to_lead(&mut bytes, self.clock.drift_ms());
        filter_file::add_header(&mut bytes, self.lost_keys())?;
        Ok(bytes)
    }

    /// Writes a snapshot to a file, for [`LayeredBloomFilterBuilder::restore_file`]. After a crash,
    /// the file holds either the old snapshot or the new one.
    ///
    /// # Errors
    /// Returns the error of the file system, or `OutOfMemory`.
    pub fn save(&self, path: impl AsRef<Path>) -> io::Result<()> {
        self.save_at(path.as_ref(), self.clock.now_ms())
    }

    pub(crate) fn save_at(&self, path: &Path, now_ms: u64) -> io::Result<()> {
        snapshot::write_file(path, &self.snapshot_at(now_ms)?)
    }

    /// Returns about how many different keys the filter holds now.
    ///
    /// A key counts once until it expires, however often it comes. False positives make the count
    /// too low, by up to their rate.
    #[must_use]
    pub fn estimated_keys(&self) -> u64 {
        self.estimated_keys_at(self.clock.now_ms())
    }

    pub(crate) fn estimated_keys_at(&self, now_ms: u64) -> u64 {
        self.engine.stats(OWNER, now_ms).map_or(0, |stats| stats.live_pids)
    }

    /// Returns the bytes that the filter holds now.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        self.engine.memory_bytes()
    }

    /// Returns about how many keys were forgotten early to stay within the memory limit. While this
    /// is 0, the filter has had no false negative. The count goes on after a restore.
    #[must_use]
    pub fn lost_keys(&self) -> u64 {
        self.lost_before_restore.saturating_add(self.engine.lost_keys())
    }
}

impl fmt::Debug for LayeredBloomFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LayeredBloomFilter")
            .field("memory_bytes", &self.memory_bytes())
            .field("lost_keys", &self.lost_keys())
            .finish_non_exhaustive()
    }
}

/// Builds a [`LayeredBloomFilter`].
#[derive(Clone, Debug)]
pub struct LayeredBloomFilterBuilder {
    expected_keys: u64,
    window: Duration,
    false_positive_rate: f64,
    max_memory_bytes: Option<u64>,
    clock: Option<Clock>,
}

impl LayeredBloomFilterBuilder {
    /// Sets the limit up to which the filter grows. Default: 16 times what the expected keys take
    /// if they come evenly and once each, but at least 64 MiB.
    ///
    /// At a rate of 0.001 such a key takes under 5 bytes. A key that keeps coming is in every
    /// layer, and takes up to four times as much.
    #[must_use]
    pub fn max_memory_bytes(mut self, bytes: u64) -> Self {
        self.max_memory_bytes = Some(bytes);
        self
    }

    /// Replaces the system's monotonic clock, in a test for example. The clock may have any origin.
    /// If it goes back, the filter's time stands still until the clock has caught up.
    #[must_use]
    pub fn clock(mut self, clock: impl Fn() -> Duration + Send + Sync + 'static) -> Self {
        self.clock = Some(Clock::Replaced(Arc::new(clock)));
        self
    }

    /// Creates an empty filter.
    ///
    /// # Errors
    /// Returns an error that names the setting that is out of its range. It is also an error if the
    /// expected keys do not fit into the memory limit, or into the system's memory.
    pub fn build(self) -> Result<LayeredBloomFilter, ConfigError> {
        let engine = Box::new(Engine::new(self.config()?));
        Ok(self.finish(engine, 0))
    }

    /// Creates a filter with these settings that knows what a [`LayeredBloomFilter::snapshot`]
    /// holds.
    ///
    /// The time since the snapshot counts, by the system's date or else by the replaced clock. If
    /// that has gone back, no time has passed. The settings may differ from the old ones. Saved
    /// keys keep their old false-positive rate, and those that no longer fit count in
    /// [`lost_keys`](LayeredBloomFilter::lost_keys).
    ///
    /// # Errors
    /// Returns `InvalidInput` with a [`ConfigError`] inside, `OutOfMemory`, or `InvalidData` if the
    /// bytes are damaged, too new, or no snapshot of a filter.
    pub fn restore(mut self, snapshot: &[u8]) -> io::Result<LayeredBloomFilter> {
        let config = self.config().map_err(invalid_input)?;
        let (lost_keys, snapshot) = filter_file::split(snapshot)?;
        let now_ms = self.clock.get_or_insert_with(Clock::system).now_ms();
        let (engine, _) = Engine::try_restore(config, snapshot, now_ms)?;
        Ok(self.finish(Box::new(engine), lost_keys))
    }

    /// Like [`restore`](Self::restore), from a file that [`LayeredBloomFilter::save`] wrote. If
    /// there is no such file, the filter is empty.
    ///
    /// # Errors
    /// Returns the errors of `restore` and of the file system. The file stays as it is.
    pub fn restore_file(self, path: impl AsRef<Path>) -> io::Result<LayeredBloomFilter> {
        match snapshot::read_file(path.as_ref()) {
            Ok(bytes) => self.restore(&bytes),
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.build().map_err(invalid_input),
            Err(error) => Err(error),
        }
    }

    fn finish(self, mut engine: Box<Engine>, lost_before_restore: u64) -> LayeredBloomFilter {
        engine.expect_keys(self.expected_keys);
        let clock = self.clock.unwrap_or_else(Clock::system);
        LayeredBloomFilter { engine, clock, sweeper: Sweeper::default(), lost_before_restore }
    }

    fn config(&self) -> Result<Config, ConfigError> {
        let keys = self.expected_keys;
        within("expected_keys", keys, 1, MAX_EXPECTED_KEYS, "")?;
        let settings =
            config_builder(self.window)?.false_positive_rate(self.false_positive_rate).max_principals(1);
        let needed_bytes = Engine::bytes_to_expect(&settings.clone().build()?, keys);
        let default_bytes =
            (DEFAULT_MEMORY_TIMES * needed_bytes).clamp(LEAST_DEFAULT_MEMORY_BYTES, MAX_MEMORY_BYTES);
        let max_bytes = self.max_memory_bytes.unwrap_or(default_bytes);
        let unit = format!(" (bytes, for expected_keys = {keys})");
        within("max_memory_bytes", max_bytes, needed_bytes, MAX_MEMORY_BYTES, &unit)?;
        if !can_allocate(needed_bytes) {
            let range = format!("few enough for the system's memory (these need {needed_bytes} bytes)");
            return Err(ConfigError { field: "expected_keys", value: keys.to_string(), range });
        }
        Ok(settings.max_memory_bytes(max_bytes).build()?.with_extra_period())
    }
}

/// A layer that cannot be allocated would end the process, so a mistaken size must show earlier.
fn can_allocate(bytes: u64) -> bool {
    let mut trial = Vec::<u8>::new();
    let is_given = usize::try_from(bytes).is_ok_and(|bytes| trial.try_reserve_exact(bytes).is_ok());
    drop(std::hint::black_box(trial));
    is_given
}
