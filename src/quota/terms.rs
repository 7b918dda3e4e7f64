//! A quota, and what a limiter needs to know besides.

use crate::error::{above_zero, within, ConfigError, Double};

/// The kind of limiter that enforces the quotas of an engine.
///
/// Both kinds let as many keys through at once as [`Quota::capacity`] says, and on average no more
/// than the quota's rate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Limiter {
    /// A token bucket that fills at the quota's rate, up to the capacity. After an idle time a
    /// burst passes, and then keys at the rate. So a window may see up to one capacity more than
    /// its rate.
    #[default]
    TokenBucket,
    /// In any stretch of time that is long enough to refill the capacity, at most one capacity of
    /// keys passes. With a burst of 1 that is at most a window's worth in any window. If keys come
    /// evenly and all the time, at least eight ninths of the rate pass.
    Windowed,
}

/// What a quota state needs to make a limiter.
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
    /// A rate of 0.5 is one key every two hours. `burst` is the share of a window's worth that may
    /// come at once. With 1 all of it may, as in Kafka's quotas. With 0 keys may come one at a
    /// time, evenly spaced. A small burst keeps its rate only with a fine clock: if the clock moves
    /// in steps of several milliseconds, the burst must hold the keys of one step.
    ///
    /// # Errors
    /// Returns an error if the rate is not finite and above 0, or if the burst is not from 0 to 1.
    pub fn per_hour(rate: f64, burst: f64) -> Result<Self, ConfigError> {
        above_zero("quota", rate, "new IDs per hour")?;
        within("burst", Double(burst), Double(0.0), Double(1.0), " (share of a window's worth)")?;
        Ok(Self { per_hour: rate, burst })
    }

    /// Returns the new keys per hour.
    #[must_use]
    pub fn rate_per_hour(&self) -> f64 {
        self.per_hour
    }

    /// Returns the share of a window's worth that may come at once.
    #[must_use]
    pub fn burst(&self) -> f64 {
        self.burst
    }

    /// Returns how many keys may come at once with this window, at least 1.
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
