//! A clock of the caller in place of the system's, and the two kinds of clock.

use super::status::refused;
use crate::{ClockKind, ConfigError};
use std::ffi::c_void;
use std::time::Duration;

/// What the times of a caller are. "Time" at the top of this file has the rules for both kinds.
/// Numbers are never reused.
#[repr(u32)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_clock_kind {
    /// A clock that runs at the pace of real time, such as CLOCK_REALTIME or CLOCK_MONOTONIC. It
    /// may be set, and it may begin again at a restore.
    ///
    /// If the clock is set back, time stands still for a few minutes, and then goes on at its pace.
    /// That takes at most two minutes in a rate or a bucket, and ten elsewhere. If the clock returns
    /// to its earlier time, that is no pause. If it is behind the snapshot at a restore, time goes
    /// on from the snapshot at once.
    Real = 0,
    /// The time of events, or a stream's watermark. It only goes forward: time stands still until
    /// the events have caught up, however late they are. That also holds across a restore.
    ///
    /// So a single time in the future stops expiry and refill until then. Check the times that
    /// strangers send.
    EventTime = 1,
}

pub(super) const REAL: u32 = tollgate_clock_kind::Real as u32;
pub(super) const EVENT_TIME: u32 = tollgate_clock_kind::EventTime as u32;

pub(super) fn kind_of(number: u32) -> Result<ClockKind, ConfigError> {
    match number {
        REAL => Ok(ClockKind::Real),
        EVENT_TIME => Ok(ClockKind::EventTime),
        _ => Err(refused("clock_kind", number, "0 (real) or 1 (event time)")),
    }
}

/// Replaces the system's monotonic clock. It returns milliseconds from any origin, or UINT64_MAX
/// while it has no time yet. Its times count as those of events, unless you name another
/// tollgate_clock_kind.
///
/// Each thread that uses the filter or limiter calls it, so it must be thread-safe. It must return:
/// no exception and no longjmp. Its `context` must live until the filter or limiter is freed.
pub type tollgate_clock = Option<unsafe extern "C" fn(context: *mut c_void) -> u64>;

/// The clock as the builders take it. `None` for NULL.
///
/// # Safety
/// Any thread may call `clock` with `context`, for as long as the result is called.
pub(super) unsafe fn reader(
    clock: tollgate_clock,
    context: *mut c_void,
) -> Option<impl Fn() -> Duration + Send + Sync + 'static> {
    let clock = clock?;
    // Unlike a pointer, an address is `Send` and `Sync`.
    let address = context as usize;
    // SAFETY: this function's own contract.
    Some(move || Duration::from_millis(unsafe { clock(address as *mut c_void) }))
}
