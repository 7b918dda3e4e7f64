//! The native methods of `io.tollgate.LayeredBloomFilter` and `io.tollgate.KeyLimiter`.
//!
//! Their answers have no room for a fault, so each of them throws after an internal error.

mod bloom_filter;
mod limiter;
mod many;
mod tenant_limits;
mod tenant_usage;

use super::boundary::{JavaException, with_original_value};
use crate::ConfigError;
use crate::time::source::Clock;
use jni::sys::{jint, jlong};
use std::io;
use std::time::Duration;

/// `ClockReading.SYSTEM`.
const SYSTEM_CLOCK: jlong = -1;

/// The reading of a clock that Java has replaced, or `None` for the system's clock.
/// `Long.MIN_VALUE` keeps its bits, which mean that the clock has no time yet.
#[inline(always)]
fn replaced_time(now_ms: jlong) -> Option<u64> {
    (now_ms != SYSTEM_CLOCK).then_some(now_ms as u64)
}

/// The time of a call: what Java has passed, or else what the system's `clock` shows.
///
/// An object cannot read a clock that Java has replaced. Its own `clock` then keeps showing the time
/// of its creation, so each call must pass this time instead.
#[inline(always)]
fn call_time(now_ms: jlong, clock: &Clock) -> u64 {
    replaced_time(now_ms).unwrap_or_else(|| clock.now_ms())
}

/// A negative duration becomes 0, which is out of range for a window.
fn window(seconds: jlong, nanos: jint) -> Duration {
    u64::try_from(seconds).map_or(Duration::ZERO, |seconds| Duration::new(seconds, nanos as u32))
}

/// The exception for a restore that failed. `numbers` are those of [`with_original_value`].
fn not_restored(failed: io::Error, path: Option<&str>, numbers: &[(&str, jlong)]) -> JavaException {
    match (failed.downcast::<ConfigError>(), path) {
        (Ok(error), _) => with_original_value(error, numbers).into(),
        (Err(failed), Some(path)) => JavaException::Io(format!("{path}: {failed}")),
        (Err(failed), None) => JavaException::Io(failed.to_string()),
    }
}
