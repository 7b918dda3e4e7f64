//! An engine, filter or limiter that Java can close while other threads are in a call.
//!
//! The handle leads to a cell, which lives until the Cleaner frees it. Each call loads the object
//! from there, and `close` empties the cell. So the object's memory goes with the last call that is
//! under way, and that call ends as usual.

use super::boundary::{JavaException, call_no_throw, into_handle, try_borrow_handle};
use crate::Engine;
use crate::sync::{Guard, Swap};
use jni::sys::jlong;
use std::ops::Deref;

pub(super) type Closable<T = Engine> = Swap<T>;

/// Keeps an object alive for one call.
pub(super) struct Open<T>(Guard<T>);

impl<T> Deref for Open<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_deref().expect("`open_as` has checked it")
    }
}

pub(super) fn engine_into_handle(engine: Engine) -> jlong {
    into_handle(Closable::new(Some(engine)))
}

/// The engine behind a handle, for methods that may throw.
///
/// # Safety
/// `handle` is 0, or came from [`engine_into_handle`] and was not freed.
pub(super) unsafe fn open(handle: jlong) -> Result<Open<Engine>, JavaException> {
    // SAFETY: this function's own contract.
    unsafe { open_as(handle, "Tollgate") }
}

/// Like [`open`], for an object of the Java class `class`.
///
/// # Safety
/// `handle` is 0, or came from [`into_handle`] with a `Closable<T>` and was not freed.
#[inline(always)]
pub(super) unsafe fn open_as<T: Send + Sync>(
    handle: jlong,
    class: &'static str,
) -> Result<Open<T>, JavaException> {
    // SAFETY: this function's own contract.
    let loaded = unsafe { try_borrow_handle::<Closable<T>>(handle) }?.load();
    if loaded.is_none() {
        return Err(JavaException::Closed(class));
    }
    Ok(Open(loaded))
}

/// Runs `call` on the engine like [`call_no_throw`]. Also returns `on_fault` if the engine is
/// closed.
///
/// # Safety
/// As for [`open`].
#[inline(always)]
pub(super) unsafe fn if_open<R: Copy>(handle: jlong, on_fault: R, call: impl FnOnce(&Engine) -> R) -> R {
    // SAFETY: this function's own contract.
    unsafe {
        call_no_throw(handle, on_fault, |cell: &Closable| cell.load().as_deref().map_or(on_fault, call))
    }
}
