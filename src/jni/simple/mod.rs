//! The native methods of `io.tollgate.LayeredBloomFilter` and `io.tollgate.KeyLimiter`.
//!
//! Their answers have no room for a fault, so each of them throws after an internal error.

mod bloom_filter;
mod limiter;
mod many;
mod tenant_limits;
mod tenant_usage;
mod text;

use super::boundary::{JavaException, JavaResult, with_original_value};
use super::closable::Closable;
use super::handles::into_handle;
use super::snapshot::{copy_of, text_of};
use crate::ConfigError;
use crate::time::source::Clock;
use jni::EnvUnowned;
use jni::objects::{JByteArray, JString};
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

/// What a new filter or limiter begins with.
enum Start {
    Empty,
    Snapshot(Vec<u8>),
    File(String),
}

/// Returns the handle of the object that `make` creates from `snapshot` or from `path`. If both are
/// null, the object is empty. `numbers` are those of [`with_original_value`].
fn create<T: Send>(
    env: &EnvUnowned<'_>,
    (snapshot, path): (&JByteArray<'_>, &JString<'_>),
    numbers: &[(&str, jlong)],
    make: impl FnOnce(&Start) -> io::Result<T>,
) -> JavaResult<jlong> {
    let start = match (snapshot.is_null(), path.is_null()) {
        (false, _) => Start::Snapshot(copy_of(env, snapshot)?),
        (_, false) => Start::File(text_of(env, path)?),
        _ => Start::Empty,
    };
    let object = make(&start).map_err(|failed| match (failed.downcast::<ConfigError>(), &start) {
        (Ok(error), _) => with_original_value(error, numbers).into(),
        (Err(failed), Start::File(path)) => JavaException::Io(format!("{path}: {failed}")),
        (Err(failed), _) => JavaException::Io(failed.to_string()),
    })?;
    Ok(into_handle(Closable::new(object)))
}
