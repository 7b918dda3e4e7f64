//! Two types that read the clock, choose a seed and clean up by themselves. `LayeredBloomFilter` is
//! a ring of layers, and `KeyLimiter` an engine.

#![allow(clippy::needless_pass_by_value, reason = "a key may be a number or a reference")]

mod bloom_filter;
mod bloom_filter_builder;
mod clock;
mod exact_keys;
mod filter_file;
mod key;
mod limiter;
mod limiter_builder;
pub(crate) mod many;
mod refused;
mod sweeper;
mod tenant;
pub(crate) mod tenant_limits;
#[cfg(all(test, not(tollgate_loom)))]
mod tests;
mod usage;

pub use bloom_filter::LayeredBloomFilter;
pub use bloom_filter_builder::LayeredBloomFilterBuilder;
pub use key::{AsKey, Key, ToKey};
pub use limiter::KeyLimiter;
pub use limiter_builder::KeyLimiterBuilder;
pub use refused::{Reason, Refused};
pub use usage::TenantUsage;

use crate::config::{MAX_WINDOW_MS, MIN_WINDOW_MS};
use crate::ConfigError;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::time::Duration;

fn checked_ms(window: Duration) -> Result<u64, ConfigError> {
    if window < Duration::from_millis(MIN_WINDOW_MS) || window > Duration::from_millis(MAX_WINDOW_MS) {
        let range = "1 second to 30 days".to_owned();
        return Err(ConfigError { field: "window", value: format!("{window:?}"), range });
    }
    Ok(window.as_nanos().div_ceil(1_000_000) as u64)
}

fn secret_seed() -> u64 {
    if cfg!(any(test, tollgate_loom)) {
        return 0x5eed;
    }
    // The operating system seeds RandomState, so nobody outside can know this number.
    RandomState::new().hash_one(0_u64)
}

fn invalid_input(error: ConfigError) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, error)
}
