//! Catches panics, turns handles into references and refusals into Java exceptions. The methods of
//! this folder do none of that themselves.
//!
//! A handle is the address of a boxed object. [`give`] makes it, [`free`] frees it once.
//! `NativeObject.java` keeps its owner reachable during every call and frees from a Cleaner, so no
//! call can meet a freed handle.
//!
//! Java has no unsigned numbers. IDs keep their bits. Times below 0 count as 0. Settings below 0
//! are refused with the number that was given. Results that are too large for a Java number become
//! the largest one.

use crate::ffi::boundary::{self as ffi, guard};
use crate::rate::Charge;
use crate::ConfigError;
use jni::errors::{Error, ErrorPolicy};
use jni::strings::JNIString;
use jni::sys::jlong;
use jni::{jni_str, Env, EnvUnowned};
use std::any::Any;
use std::ffi::c_void;
use std::fmt;
use std::panic::{catch_unwind, resume_unwind, AssertUnwindSafe};

/// A JNI environment or class that a method is given and does not use.
pub(super) type Untouched = *mut c_void;

/// `Tollgate.STALE`, from a method that otherwise returns 0 or more.
pub(super) const STALE: jlong = -1;
/// `NativeEngine.FAULT`, from such a method after an internal error.
pub(super) const FAULT: jlong = -2;

/// Why a native method has no answer.
#[derive(Debug)]
pub(super) enum Refused {
    /// The caller's fault: IllegalArgumentException.
    Argument(String),
    /// A limit of the engine: IllegalStateException.
    Full(String),
    /// An object of this class was closed a moment ago: IllegalStateException.
    Closed(&'static str),
    /// The system or the heap has no room for a snapshot or a key: OutOfMemoryError.
    Memory(String),
    /// A file or a snapshot that cannot be used: IOException.
    Io(String),
    /// Ours: TollgateNativeException.
    Defect(String),
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Closed(class) => write!(f, "this {class} is closed"),
            Self::Argument(text)
            | Self::Full(text)
            | Self::Memory(text)
            | Self::Io(text)
            | Self::Defect(text) => f.write_str(text),
        }
    }
}

impl std::error::Error for Refused {}

impl From<Error> for Refused {
    fn from(error: Error) -> Self {
        Self::Defect(format!("a JNI call failed: {error}"))
    }
}

impl From<ConfigError> for Refused {
    fn from(error: ConfigError) -> Self {
        Self::Argument(error.to_string())
    }
}

/// Turns a refusal or a panic into a Java exception, unless one is pending already.
struct Throw;

impl Throw {
    fn raise(env: &mut Env<'_>, refused: &Refused) {
        if env.exception_check() {
            return;
        }
        let name = match refused {
            Refused::Argument(_) => jni_str!("java/lang/IllegalArgumentException"),
            Refused::Full(_) | Refused::Closed(_) => jni_str!("java/lang/IllegalStateException"),
            Refused::Memory(_) => jni_str!("java/lang/OutOfMemoryError"),
            Refused::Io(_) => jni_str!("java/io/IOException"),
            Refused::Defect(_) => jni_str!("io/tollgate/TollgateNativeException"),
        };
        let text = JNIString::from(refused.to_string());
        // Given a name, `throw_new` would ask the thread's class loader, which can have another
        // class of that name. It reports the thrown exception as an error, so there is nothing to
        // check.
        let _ = env.find_class(name).and_then(|class| env.throw_new(class, text));
    }
}

impl<T: Default> ErrorPolicy<T, Refused> for Throw {
    type Captures<'frame: 'method, 'method> = ();

    fn on_error<'frame: 'method, 'method>(
        env: &mut Env<'frame>,
        (): &mut (),
        refused: Refused,
    ) -> jni::errors::Result<T> {
        Self::raise(env, &refused);
        Ok(T::default())
    }

    fn on_panic<'frame: 'method, 'method>(
        env: &mut Env<'frame>,
        (): &mut (),
        payload: Box<dyn Any + Send + 'static>,
    ) -> jni::errors::Result<T> {
        let what = match (payload.downcast_ref::<&str>(), payload.downcast_ref::<String>()) {
            (Some(text), _) => (*text).to_owned(),
            (_, Some(text)) => text.clone(),
            _ => "no text".to_owned(),
        };
        // Dropping the payload could panic again. So it leaks.
        std::mem::forget(payload);
        Self::raise(
            env,
            &Refused::Defect(format!("internal error of the native engine ({what}): please report it")),
        );
        Ok(T::default())
    }
}

/// Makes a call that may throw.
pub(super) fn cold<'frame, T: Default>(
    env: &mut EnvUnowned<'frame>,
    call: impl FnOnce(&mut Env<'frame>) -> Result<T, Refused>,
) -> T {
    env.with_env(call).resolve::<Throw>()
}

/// Like [`cold`], but sets up an [`Env`] only to throw. That takes longer than a look-up.
#[inline(always)]
pub(super) fn warm<T: Default>(
    env: &mut EnvUnowned<'_>,
    call: impl FnOnce(&EnvUnowned<'_>) -> Result<T, Refused>,
) -> T {
    match catch_unwind(AssertUnwindSafe(|| call(env))) {
        Ok(Ok(answer)) => answer,
        Ok(Err(refused)) => cold(env, |_| Err(refused)),
        Err(panic) => cold(env, |_| resume_unwind(panic)),
    }
}

/// Gives an object to Java as a handle, until [`free`].
pub(super) fn give<T>(object: T) -> jlong {
    ffi::give(object) as jlong
}

/// Takes an object back and drops it; 0 does nothing.
///
/// # Safety
/// `handle` is 0, or came from [`give`] with this very `T`, was not freed yet, and nobody uses it
/// any more.
pub(super) unsafe fn free<T>(handle: jlong) {
    guard((), || {
        // SAFETY: this function's own contract.
        unsafe { ffi::take(handle as *mut T) };
    });
}

/// The object behind a handle; `None` for 0.
///
/// # Safety
/// `handle` is 0, or came from [`give`] with this very `T` and was not freed.
#[inline(always)]
pub(super) unsafe fn behind<'a, T: Sync>(handle: jlong) -> Option<&'a T> {
    // SAFETY: by this function's contract a handle that is not 0 is the address of a live T, which
    // is Sync.
    unsafe { ffi::shared(handle as *const T) }
}

/// Like [`behind`], for methods that may throw.
///
/// # Safety
/// As for [`behind`].
pub(super) unsafe fn behind_or_defect<'a, T: Sync>(handle: jlong) -> Result<&'a T, Refused> {
    // SAFETY: this function's own contract.
    unsafe { behind(handle) }.ok_or_else(|| Refused::Defect("a native object's handle is 0".to_owned()))
}

/// Makes a call that must not throw. Returns `on_fault` for a null handle and after a panic.
///
/// # Safety
/// As for [`behind`].
#[inline(always)]
pub(super) unsafe fn hot<T: Sync, R: Copy>(handle: jlong, on_fault: R, call: impl FnOnce(&T) -> R) -> R {
    // SAFETY: this function's own contract.
    unsafe { ffi::ask(handle as *const T, on_fault, call) }
}

/// The engine was given 0 for a negative number. This puts the number that Java gave into the
/// error.
pub(super) fn as_given(mut error: ConfigError, given: &[(&str, jlong)]) -> ConfigError {
    if let Some((_, value)) = given.iter().find(|(field, value)| *field == error.field && *value < 0) {
        error.value = value.to_string();
    }
    error
}

/// Milliseconds. A time below 0 would be read as the far future, so it counts as 0.
#[inline(always)]
pub(super) fn time(now_ms: jlong) -> u64 {
    now_ms.max(0) as u64
}

/// Events, messages or entries. The Java side has refused negative ones.
#[inline(always)]
pub(super) fn amount(value: jlong) -> u64 {
    value.max(0) as u64
}

/// 0 if it was taken, otherwise the milliseconds to wait.
pub(super) fn wait(charge: Charge) -> jlong {
    match charge {
        Charge::Taken => 0,
        Charge::Refused { wait_ms } => count(wait_ms),
    }
}

pub(super) fn count(value: u64) -> jlong {
    jlong::try_from(value).unwrap_or(jlong::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_below_zero_count_as_zero() {
        assert_eq!((time(-1), time(i64::MIN), time(5)), (0, 0, 5));
    }

    #[test]
    fn counts_beyond_java_saturate() {
        assert_eq!((count(u64::MAX), count(7)), (i64::MAX, 7));
    }
}
