//! What the builders of the filter and the limiter share.

use crate::config::{MAX_WINDOW_MS, MIN_WINDOW_MS};
use crate::error::ConfigError;
use std::io;
use std::time::Duration;

pub(crate) fn checked_ms(window: Duration) -> Result<u64, ConfigError> {
    if window < Duration::from_millis(MIN_WINDOW_MS) || window > Duration::from_millis(MAX_WINDOW_MS) {
        let range = "1 second to 30 days".to_owned();
        return Err(ConfigError { field: "window", value: format!("{window:?}"), range });
    }
    Ok(window.as_nanos().div_ceil(1_000_000) as u64)
}

pub(crate) fn invalid_input(error: ConfigError) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, error)
}
