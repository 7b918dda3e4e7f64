//! A clock of the caller, in place of the system's.

use std::os::raw::c_void;
use std::time::Duration;

/// Replaces the system's monotonic clock, in a test for example. It returns milliseconds from any
/// origin. If it goes back by up to a year, time stands still until it has caught up. That also
/// holds across a restore, if the origin is 1970. A clock with a recent origin may begin again.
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
