//! Handles: the addresses of the Rust objects that Java objects own.
//!
//! # Why a handle is valid
//!
//! 1. Java passes a handle only to a native *instance* method of its owner. `NativeHandles.java`
//!    gives it to no other object, not even to a copy.
//! 2. The JVM keeps the receiver of a native method reachable until that method returns.
//! 3. An object is freed only once its owner is unreachable: by `NativeHandles.free` after a
//!    phantom reference has said so, or when the JVM unloads the library.
//!
//! The exception is a config. `TollgateConfig.java` creates one, passes it to one static method on
//! the same thread, and then frees it.
//!
//! # Unloading
//!
//! An application may keep an object in a static field, and never close it. That object becomes
//! unreachable only together with its class loader, and then no Java code is left to free it. So
//! the library lists its handles, and frees them when the JVM has collected the class loader.

use super::boundary::{JavaException, JavaResult};
use crate::ffi::boundary::{borrow, catch_panic, drop_raw, into_raw};
use crate::sync::{Mutex, MutexGuard, PoisonError};
use jni::sys::{JNI_VERSION_1_8, jint, jlong};
use std::collections::BTreeMap;
use std::ffi::c_void;
use std::marker::PhantomData;
use std::mem;

/// A parameter of a native method: the handle of a `T`, or 0. Only the JVM creates such a value.
#[repr(transparent)]
pub(super) struct Handle<'call, T>(jlong, PhantomData<&'call T>);

impl<'call, T: Sync> Handle<'call, T> {
    #[cfg(test)]
    pub(super) const NULL: Self = Self(0, PhantomData);

    /// Returns the object, which lives at least until the native method returns.
    #[inline(always)]
    pub(super) fn get(self) -> JavaResult<&'call T> {
        // SAFETY: the Java class that declares the method has got the handle from
        // `into_handle::<T>`, and the top of this file says why nobody frees the object during the
        // call.
        match unsafe { borrow(self.0 as *const T) } {
            Some(object) => Ok(object),
            None => Err(JavaException::NoObject),
        }
    }
}

static HANDLES: Mutex<Handles> = Mutex::new(Handles { loaders: 0, live: BTreeMap::new() });

struct Handles {
    /// The number of class loaders that have this copy of the library. The system gives two of them
    /// the same copy if they load one file under two names.
    loaders: usize,
    /// Each handle that is not freed yet, with the function that drops its type.
    live: BTreeMap<jlong, unsafe fn(jlong)>,
}

fn handles() -> MutexGuard<'static, Handles> {
    HANDLES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Moves `object` to the heap and returns its handle. Java owns the object until it frees the
/// handle, or unloads the library.
pub(super) fn into_handle<T: Send>(object: T) -> jlong {
    let handle = into_raw(object) as jlong;
    handles().live.insert(handle, drop_object::<T>);
    handle
}

/// # Safety
/// `handle` came from [`into_handle`] with the same `T`, is no longer listed, and is not in use.
unsafe fn drop_object<T>(handle: jlong) {
    // SAFETY: `into_raw` has made the pointer, and only the thread that has unlisted it gets here.
    catch_panic((), || unsafe { drop_raw(handle as *mut T) });
}

native_methods! {
    class NativeHandles;

    #[on_error(())]
    fn free(_, handle: jlong) {
        // Unlist first, because another object may get the address as soon as it is free.
        let drop_object = handles().live.remove(&handle).ok_or(JavaException::NoObject)?;
        // SAFETY: the function was listed for this handle's type. Its owner is unreachable, so no
        // call is under way, and none can come.
        unsafe { drop_object(handle) };
        Ok(())
    }
}

#[unsafe(no_mangle)]
extern "system" fn JNI_OnLoad(_: *mut c_void, _: *mut c_void) -> jint {
    handles().loaders += 1;
    JNI_VERSION_1_8
}

#[unsafe(no_mangle)]
extern "system" fn JNI_OnUnload(_: *mut c_void, _: *mut c_void) {
    let mut handles = handles();
    handles.loaders = handles.loaders.saturating_sub(1);
    if handles.loaders > 0 {
        return;
    }
    for (handle, drop_object) in mem::take(&mut handles.live) {
        // SAFETY: the function was listed for this handle's type. The JVM has collected each class
        // loader that had the library, so no call is under way, and none can come.
        unsafe { drop_object(handle) };
    }
}
