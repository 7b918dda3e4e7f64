//! Validates the settings of a filter, and creates the filter: empty, from a snapshot, or from a
//! file.
//!
//! A filter cuts time into [periods](crate::ring#terms), and keeps the keys of each period in Bloom
//! filter layers of their own. The builder checks that the layers for the expected keys fit into
//! the memory limit.

use super::growth::FilterGrowth;
use super::{LayeredBloomFilter, MAX_BYTES_BESIDE_LAYERS, Settings, saved};
use crate::config::{MAX_MEMORY_BYTES, MIN_MEMORY_BYTES, check_false_positive_rate, secret_seed};
use crate::error::ConfigError;
use crate::error::within;
use crate::file;
use crate::memory;
use crate::ring::Window;
use crate::settings::{checked_ms, invalid_input};
use crate::sync::Arc;
use crate::time::{ClockKind, source::Clock};
use std::io;
use std::path::Path;
use std::time::Duration;

/// The number of periods for which a layer is kept: the one in which it takes keys, and three more.
/// A period is a third of the caller's window. So even a key that comes at the very end of its
/// period stays for a whole window.
const PERIODS: u32 = 4;
const MAX_EXPECTED_KEYS: u64 = 10_000_000_000;
/// The multiple of the expected keys' bytes that stands in for a missing memory limit where a flood
/// makes layers grow fast. A flood that ends suddenly wastes at most an eighth of those bytes.
const FLOOD_MEMORY_FACTOR: u64 = 16;
/// The lower bound of those bytes: 64 MiB.
const MIN_FLOOD_MEMORY_BYTES: u64 = 64 << 20;

/// Builds a [`LayeredBloomFilter`].
#[derive(Clone, Debug)]
pub struct LayeredBloomFilterBuilder {
    expected_keys: u64,
    window: Duration,
    false_positive_rate: f64,
    max_memory_bytes: Option<u64>,
    clock: Option<Clock>,
    clock_kind: Option<ClockKind>,
}

impl LayeredBloomFilterBuilder {
    pub(super) fn new(expected_keys: u64, window: Duration, false_positive_rate: f64) -> Self {
        Self {
            expected_keys,
            window,
            false_positive_rate,
            max_memory_bytes: None,
            clock: None,
            clock_kind: None,
        }
    }

    /// Sets a memory limit in bytes, at which the filter forgets its oldest keys early. By default
    /// it grows as a set would, for as long as the system has memory.
    ///
    /// At a false-positive rate of 0.001, a key that comes once takes under 5 bytes. A key that is
    /// inserted again and again is stored in the layers of all four periods, and takes up to four
    /// times as much.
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

    /// Creates an empty filter.
    ///
    /// # Errors
    /// Returns an error that names the setting that is out of its range. It is also an error if the
    /// expected keys do not fit into the memory limit, or into the system's memory.
    pub fn build(self) -> Result<LayeredBloomFilter, ConfigError> {
        Ok(LayeredBloomFilter::empty(self.checked()?, secret_seed()))
    }

    /// Creates a filter with this builder's settings and the keys of a
    /// [`LayeredBloomFilter::snapshot`].
    ///
    /// The time since the snapshot counts, so keys also expire while a program is down. That time
    /// is measured by the system's date, or by the function given to [`clock`](Self::clock). If the
    /// date or that function's time has gone back, no time has passed.
    ///
    /// The settings may differ from those of the saved filter. Saved keys keep their old
    /// false-positive rate. Those that do not fit into the new memory limit are dropped, and count
    /// in [`lost_keys`](LayeredBloomFilter::lost_keys).
    ///
    /// # Errors
    /// Returns `InvalidInput` with a [`ConfigError`] inside if a setting is out of its range, and
    /// `OutOfMemory` if the system has no memory for the keys. Returns `InvalidData` if the bytes
    /// are damaged, too new, or not a snapshot of a filter.
    pub fn restore(self, snapshot: &[u8]) -> io::Result<LayeredBloomFilter> {
        saved::read(self.checked().map_err(invalid_input)?, snapshot)
    }

    /// Creates a filter from a file that [`LayeredBloomFilter::save`] wrote, as
    /// [`restore`](Self::restore) does from bytes. If its folder lacks the file, the filter is
    /// empty.
    ///
    /// # Errors
    /// Returns the errors of `restore` and of the file system. The file stays as it is.
    pub fn restore_file(self, path: impl AsRef<Path>) -> io::Result<LayeredBloomFilter> {
        match file::read_if_saved(saved::MAGIC, path.as_ref())? {
            Some(bytes) => self.restore(&bytes),
            None => self.build().map_err(invalid_input),
        }
    }

    /// Returns the validated settings with their defaults filled in, or an error that names the
    /// first setting that is out of its range.
    fn checked(self) -> Result<Settings, ConfigError> {
        let keys = self.expected_keys;
        within("expected_keys", keys, 1, MAX_EXPECTED_KEYS, "")?;
        let window = Window::keeping(checked_ms(self.window)?, PERIODS);
        check_false_positive_rate(self.false_positive_rate)?;
        let mut growth = Box::new(FilterGrowth::new(keys, self.false_positive_rate, PERIODS));
        // One layer for each period, and one more for an expired layer that is still being freed.
        let layer_bytes = u64::from(PERIODS + 1) * growth.expected_layer_bytes();
        let needed_bytes = (MAX_BYTES_BESIDE_LAYERS + layer_bytes).max(MIN_MEMORY_BYTES);
        let max_bytes = self.max_memory_bytes.unwrap_or(MAX_MEMORY_BYTES);
        let unit = format!(" (bytes, for expected_keys = {keys})");
        within("max_memory_bytes", max_bytes, needed_bytes, MAX_MEMORY_BYTES, &unit)?;
        // A size that is too large must fail now, and not when a later period needs its layer.
        if !memory::can_allocate(layer_bytes) {
            let range = format!("few enough for the system's memory (these need {needed_bytes} bytes)");
            return Err(ConfigError { field: "expected_keys", value: keys.to_string(), range });
        }
        let flood_bytes =
            self.max_memory_bytes.unwrap_or((FLOOD_MEMORY_FACTOR * needed_bytes).max(MIN_FLOOD_MEMORY_BYTES));
        growth.set_limits(max_bytes - MAX_BYTES_BESIDE_LAYERS, flood_bytes - MAX_BYTES_BESIDE_LAYERS);
        let clock = self.clock.unwrap_or_else(Clock::system);
        Ok(Settings { window, growth, clock_kind: clock.kind(self.clock_kind), clock })
    }
}
