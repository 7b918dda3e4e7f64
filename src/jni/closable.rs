//! An engine that Java can close while other threads are in a call.
//!
//! The handle leads to a cell, which lives until the Cleaner frees it. Each call loads the engine
//! from there, and `close` empties the cell. So the engine's memory goes with the last call that is
//! under way, and that call ends as usual.

use super::boundary::{behind_or_defect, give, hot, Refused};
use crate::sync::{Guard, Swap};
use crate::Engine;
use jni::sys::jlong;
use std::ops::Deref;

pub(super) type Closable = Swap<Engine>;

/// Keeps an engine alive for one call.
pub(super) struct Open(Guard<Engine>);

impl Deref for Open {
    type Target = Engine;

    fn deref(&self) -> &Engine {
        self.0.as_deref().expect("`open` has checked it")
    }
}

pub(super) fn give_engine(engine: Engine) -> jlong {
    give(Closable::new(Some(engine)))
}

/// The engine behind a handle, for methods that may throw.
///
/// # Safety
/// `handle` is 0, or came from [`give_engine`] and was not freed.
pub(super) unsafe fn open(handle: jlong) -> Result<Open, Refused> {
    // SAFETY: this function's own contract.
    let loaded = unsafe { behind_or_defect::<Closable>(handle) }?.load();
    if loaded.is_none() {
        return Err(Refused::Closed);
    }
    Ok(Open(loaded))
}

/// Makes a call that must not throw. Returns `on_fault` like [`hot`], and for a closed engine.
///
/// # Safety
/// As for [`open`].
#[inline(always)]
pub(super) unsafe fn if_open<R: Copy>(handle: jlong, on_fault: R, call: impl FnOnce(&Engine) -> R) -> R {
    // SAFETY: this function's own contract.
    unsafe { hot(handle, on_fault, |cell: &Closable| cell.load().as_deref().map_or(on_fault, call)) }
}
