//! Creates and frees handles, and frees the rest when Java unloads the library.
//!
//! An application may keep an object in a static field, and never close it. That object becomes
//! unreachable only together with its class loader, and then no Java code is left to free it. So
//! the library lists its handles, and frees them when the JVM has collected the class loader.

use super::boundary::Unused;
use crate::ffi::boundary::{catch_panic, drop_raw, into_raw};
use crate::sync::{Mutex, MutexGuard, PoisonError};
use jni::sys::{JNI_VERSION_1_8, jint, jlong};
use std::collections::BTreeMap;
use std::mem;

static HANDLES: Mutex<Handles> = Mutex::new(Handles { loaders: 0, live: BTreeMap::new() });

struct Handles {
    /// The number of class loaders that have this copy of the library. The system gives two of them
    /// the same copy if they load one file under two names.
    loaders: usize,
    /// Each handle that is not freed yet, with the function that frees it.
    live: BTreeMap<jlong, unsafe fn(jlong)>,
}

fn handles() -> MutexGuard<'static, Handles> {
    HANDLES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Moves `object` to the heap and returns its handle. Java owns the object until it passes the
/// handle to [`drop_handle`], or unloads the library.
pub(super) fn into_handle<T: Send>(object: T) -> jlong {
    let handle = into_raw(object) as jlong;
    handles().live.insert(handle, free::<T>);
    handle
}

/// Drops the object that `handle` refers to, and catches any panic. Does nothing for 0.
///
/// # Safety
/// `handle` is 0, or came from [`into_handle`] with the same `T`, was not dropped yet, and nobody
/// uses it any more.
pub(super) unsafe fn drop_handle<T>(handle: jlong) {
    // First, because another object may get the address as soon as it is free.
    handles().live.remove(&handle);
    // SAFETY: this function's own contract.
    unsafe { free::<T>(handle) };
}

/// # Safety
/// As for [`drop_handle`], and the handle is no longer listed.
unsafe fn free<T>(handle: jlong) {
    // SAFETY: this function's own contract.
    catch_panic((), || unsafe { drop_raw(handle as *mut T) });
}

#[unsafe(no_mangle)]
extern "system" fn JNI_OnLoad(_: Unused, _: Unused) -> jint {
    handles().loaders += 1;
    JNI_VERSION_1_8
}

#[unsafe(no_mangle)]
extern "system" fn JNI_OnUnload(_: Unused, _: Unused) {
    let mut handles = handles();
    handles.loaders = handles.loaders.saturating_sub(1);
    if handles.loaders > 0 {
        return;
    }
    for (handle, free) in mem::take(&mut handles.live) {
        // SAFETY: the handle was listed with the function for its type. The JVM has collected each
        // class loader that had the library, so no call is under way, and none can come.
        unsafe { free(handle) };
    }
}
