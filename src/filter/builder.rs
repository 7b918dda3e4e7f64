//! The settings of a filter, and the three ways to create one.

use super::growth::SoleGrowth;
use super::{saved, LayeredBloomFilter, Settings, MOST_BYTES_BESIDE_LAYERS};
use crate::config::{check_false_positive_rate, MAX_MEMORY_BYTES, MIN_MEMORY_BYTES};
use crate::error::within;
use crate::ring::Window;
use crate::settings::{checked_ms, invalid_input, secret_seed};
use crate::sync::Arc;
use crate::time::source::Clock;
use crate::{file, snapshot, ConfigError};
use std::io;
use std::path::Path;
use std::time::Duration;

/// Three periods make the window. A key stays until the end of the fourth.
const PERIODS: u32 = 4;
const MAX_EXPECTED_KEYS: u64 = 10_000_000_000;
/// The default memory limit is so many times what the expected keys take, and at least 64 MiB.
const DEFAULT_MEMORY_TIMES: u64 = 16;
const LEAST_DEFAULT_MEMORY_BYTES: u64 = 64 << 20;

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
    pub(super) fn new(expected_keys: u64, window: Duration, false_positive_rate: f64) -> Self {
        Self { expected_keys, window, false_positive_rate, max_memory_bytes: None, clock: None }
    }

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
        Ok(LayeredBloomFilter::empty(self.checked()?, secret_seed()))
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
    pub fn restore(self, snapshot: &[u8]) -> io::Result<LayeredBloomFilter> {
        saved::read(self.checked().map_err(invalid_input)?, snapshot)
    }

    /// Like [`restore`](Self::restore), from a file that [`LayeredBloomFilter::save`] wrote. If
    /// there is no such file, the filter is empty.
    ///
    /// # Errors
    /// Returns the errors of `restore` and of the file system. The file stays as it is.
    pub fn restore_file(self, path: impl AsRef<Path>) -> io::Result<LayeredBloomFilter> {
        match file::read_if_it_begins_with(saved::MAGIC, path.as_ref()) {
            Ok(bytes) => self.restore(&bytes),
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.build().map_err(invalid_input),
            Err(error) => Err(error),
        }
    }

    fn checked(self) -> Result<Settings, ConfigError> {
        let keys = self.expected_keys;
        within("expected_keys", keys, 1, MAX_EXPECTED_KEYS, "")?;
        let window = Window::keeping(checked_ms(self.window)?, PERIODS);
        check_false_positive_rate(self.false_positive_rate)?;
        let mut growth = Box::new(SoleGrowth::new(keys, self.false_positive_rate, PERIODS));
        // One more layer than is live, which covers an expired one while it is freed.
        let layer_bytes = u64::from(PERIODS + 1) * growth.expected_layer_bytes();
        let needed_bytes = (MOST_BYTES_BESIDE_LAYERS + layer_bytes).max(MIN_MEMORY_BYTES);
        let default_bytes =
            (DEFAULT_MEMORY_TIMES * needed_bytes).clamp(LEAST_DEFAULT_MEMORY_BYTES, MAX_MEMORY_BYTES);
        let max_bytes = self.max_memory_bytes.unwrap_or(default_bytes);
        let unit = format!(" (bytes, for expected_keys = {keys})");
        within("max_memory_bytes", max_bytes, needed_bytes, MAX_MEMORY_BYTES, &unit)?;
        // A mistaken size must show now, and not when a later period needs its layer.
        if !snapshot::can_allocate(layer_bytes) {
            let range = format!("few enough for the system's memory (these need {needed_bytes} bytes)");
            return Err(ConfigError { field: "expected_keys", value: keys.to_string(), range });
        }
        growth.set_limit(max_bytes - MOST_BYTES_BESIDE_LAYERS);
        Ok(Settings { window, growth, clock: self.clock.unwrap_or_else(Clock::system) })
    }
}
