//! The native methods of `io.tollgate.LayeredBloomFilter` and `io.tollgate.KeyLimiter`.
//!
//! Their answers have no room for a fault, so each of them throws after an internal error.

mod bloom_filter;
mod key;
mod limiter;

use jni::sys::{jint, jlong};
use std::time::Duration;

/// The reading of a clock that Java has replaced. `None` for `ClockReading.SYSTEM`.
#[inline(always)]
fn replaced_time(now_ms: jlong) -> Option<u64> {
    u64::try_from(now_ms).ok()
}

/// A negative duration becomes 0, which is out of range for a window.
fn window(seconds: jlong, nanos: jint) -> Duration {
    u64::try_from(seconds).map_or(Duration::ZERO, |seconds| Duration::new(seconds, nanos as u32))
}
