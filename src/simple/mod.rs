//! Two types that hide the engine's handles, seed, clock and sweep. They decide nothing themselves.

#![allow(clippy::needless_pass_by_value, reason = "a key may be a number or a reference")]

mod bloom_filter;
mod clock;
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

pub use bloom_filter::{LayeredBloomFilter, LayeredBloomFilterBuilder};
pub use key::{AsKey, Key, ToKey};
pub use limiter::KeyLimiter;
pub use limiter_builder::KeyLimiterBuilder;
pub use refused::{Reason, Refused};

use crate::config::{MAX_WINDOW_MS, MIN_WINDOW_MS};
use crate::{Config, ConfigBuilder, ConfigError};
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::time::Duration;

/// The settings that both types share.
fn config_builder(window: Duration) -> Result<ConfigBuilder, ConfigError> {
    if window < Duration::from_millis(MIN_WINDOW_MS) || window > Duration::from_millis(MAX_WINDOW_MS) {
        let range = "1 second to 30 days".to_owned();
        return Err(ConfigError { field: "window", value: format!("{window:?}"), range });
    }
    let window_ms = window.as_nanos().div_ceil(1_000_000) as u64;
    // The operating system seeds RandomState, so nobody outside can know this number.
    let seed = if cfg!(test) { 0x5eed } else { RandomState::new().hash_one(0_u64) };
    Ok(Config::builder().seed(seed).monotonic_clock(true).window_ms(window_ms))
}

fn invalid_input(error: ConfigError) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, error)
}
