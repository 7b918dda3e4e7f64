//! The settings of a limit on new keys: the [`Quota`], and the kind of [`Limiter`] that enforces
//! it.
//!
//! A quota has a *rate* in keys per hour, and a *capacity*: the number of keys that may come at
//! once. The capacity is set by the *burst*, as a fraction of the keys that the rate allows in one
//! window. That window is the time for which the engine remembers a key.

use crate::error::{ConfigError, Double, above_zero, within};

/// The kind of limiter that enforces the quotas of an engine.
///
/// Both kinds admit up to [`Quota::capacity`] new keys at once, and on average no more than the
/// quota's rate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Limiter {
    /// A token bucket that fills at the quota's rate, up to the quota's capacity. After an idle
    /// time it admits a burst of that many keys, and then keys at the rate. So one window can have
    /// all the keys that the rate allows, plus that burst.
    #[default]
    TokenBucket,
    /// A sliding window that admits at most [`Quota::capacity`] keys in any span of
    /// `capacity / rate` hours. With a burst of 1, that span is the engine's window, so no window
    /// has more keys than the rate allows. Keys are counted in batches and can stay counted a
    /// little too long, so a steady stream gets between eight ninths of the rate and all of it.
    Windowed,
}

/// The engine's settings that are needed to create a limiter for a quota.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LimiterConfig {
    pub(crate) limiter: Limiter,
    pub(crate) window_ms: u64,
}

/// How many new keys may pass per hour, and how many of them at once.
///
/// # Examples
/// ```
/// let quota = tollgate::Quota::per_hour(100.0, 0.5)?;
/// // With a window of one hour, 50 keys may come at once.
/// assert_eq!(quota.capacity(3_600_000), 50.0);
/// # Ok::<(), tollgate::ConfigError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Quota {
    per_hour: f64,
    burst: f64,
}

impl Quota {
    /// Creates a quota of `rate` new keys per hour.
    ///
    /// A rate of 0.5 is one key every two hours. `burst` is the fraction of one window's keys that
    /// may come at once. With 1 all of them may, as in Kafka's quotas. With 0 keys may only come
    /// one at a time, evenly spaced. If the clock moves in steps of several milliseconds, all keys
    /// of one step seem to come at once. The burst must then allow that many keys, or fewer than
    /// `rate` will pass.
    ///
    /// # Errors
    /// Returns an error if the rate is not finite and above 0, or if the burst is not from 0 to 1.
    pub fn per_hour(rate: f64, burst: f64) -> Result<Self, ConfigError> {
        above_zero("quota", rate, "new IDs per hour")?;
        within("burst", Double(burst), Double(0.0), Double(1.0), " (share of a window's worth)")?;
        Ok(Self { per_hour: rate, burst })
    }

    /// Returns how many new keys the quota allows per hour.
    #[must_use]
    pub fn rate_per_hour(&self) -> f64 {
        self.per_hour
    }

    /// Returns the fraction of one window's keys that may come at once, from 0 to 1.
    #[must_use]
    pub fn burst(&self) -> f64 {
        self.burst
    }

    /// Returns how many new keys may come at once, if the window lasts `window_ms`. That is the
    /// rate times the window times the burst, but at least 1.
    #[must_use]
    pub fn capacity(&self, window_ms: u64) -> f64 {
        (self.per_hour * (window_ms as f64 / 3_600_000.0) * self.burst).clamp(1.0, f64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refused_rates_are_named() {
        for rate in [0.0, -1.0, f64::NAN, f64::INFINITY, f64::NEG_INFINITY] {
            let said = Quota::per_hour(rate, 1.0).unwrap_err().to_string();
            assert_eq!(said, format!("quota = {rate}: must be a finite number above 0 (new IDs per hour)"));
        }
        for burst in [-0.1, 1.1, f64::NAN] {
            let said = Quota::per_hour(1.0, burst).unwrap_err().to_string();
            assert_eq!(said, format!("burst = {burst}: must be 0 to 1 (share of a window's worth)"));
        }
    }
}
