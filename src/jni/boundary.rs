//! The helpers that every native method uses at the boundary between Java and Rust. They catch
//! panics, turn handles into references, turn errors into Java exceptions, and convert numbers.
//!
//! A *handle* is the address of a boxed Rust object, which Java keeps in a `long`. [`into_handle`]
//! creates it, and [`drop_handle`] frees the object once. `NativeObject.java` keeps the handle's
//! owner reachable during every call, and frees the handle only once the owner is unreachable. So
//! no call can see a freed handle.
//!
//! Java has no unsigned numbers. IDs keep their bits. Java rejects a negative time. A negative
//! setting is rejected, and the error shows the number that Java passed. A result that is too large
//! for its Java type saturates.

pub(super) use super::handles::{drop_handle, into_handle};
use crate::ffi::boundary as ffi;
use crate::rate::Charge;
use crate::{ClockKind, ConfigError, ForgetError};
use jni::errors::{Error, ErrorPolicy};
use jni::strings::JNIString;
use jni::sys::jlong;
use jni::{Env, EnvUnowned, jni_str};
use std::any::Any;
use std::ffi::c_void;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// The type of a JNI environment or class parameter that a native method does not use.
pub(super) type Unused = *mut c_void;

/// The result after an internal error, from a method that cannot throw and otherwise returns 0 or
/// more. It equals `NativeEngine.FAULT` in Java.
pub(super) const FAULT: jlong = -2;

/// The error of a native method, which is thrown as a Java exception. Each `String` is the
/// exception's message.
#[derive(Debug)]
pub(super) enum JavaException {
    /// The Java caller passed an invalid argument. Throws `IllegalArgumentException`.
    IllegalArgument(String),
    /// The engine has reached one of its limits. Throws `IllegalStateException`.
    Full(String),
    /// The engine cannot remove a key. Throws `IllegalStateException`.
    Forget(ForgetError),
    /// The object, of the named Java class, has just been closed. Throws `IllegalStateException`.
    Closed(&'static str),
    /// Native memory or the Java heap cannot hold a snapshot or a key. Throws `OutOfMemoryError`.
    OutOfMemory(String),
    /// A file cannot be read or written, or a snapshot is invalid. Throws `IOException`.
    Io(String),
    /// A bug in Tollgate, or a failed JNI call. Throws `TollgateNativeException`.
    Internal(String),
}

impl fmt::Display for JavaException {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Closed(class) => write!(f, "this {class} is closed"),
            Self::Forget(error) => error.fmt(f),
            Self::IllegalArgument(text)
            | Self::Full(text)
            | Self::OutOfMemory(text)
            | Self::Io(text)
            | Self::Internal(text) => f.write_str(text),
        }
    }
}

impl std::error::Error for JavaException {}

impl From<Error> for JavaException {
    fn from(error: Error) -> Self {
        Self::Internal(format!("a JNI call failed: {error}"))
    }
}

impl From<ConfigError> for JavaException {
    fn from(error: ConfigError) -> Self {
        Self::IllegalArgument(error.to_string())
    }
}

/// The error policy that throws a [`JavaException`] or a panic as a Java exception, unless another
/// exception is already pending.
struct Throw;

impl Throw {
    fn raise(env: &mut Env<'_>, exception: &JavaException) {
        if env.exception_check() {
            return;
        }
        let name = match exception {
            JavaException::IllegalArgument(_) => jni_str!("java/lang/IllegalArgumentException"),
            JavaException::Full(_) | JavaException::Forget(_) | JavaException::Closed(_) => {
                jni_str!("java/lang/IllegalStateException")
            }
            JavaException::OutOfMemory(_) => jni_str!("java/lang/OutOfMemoryError"),
            JavaException::Io(_) => jni_str!("java/io/IOException"),
            JavaException::Internal(_) => jni_str!("io/tollgate/TollgateNativeException"),
        };
        let text = JNIString::from(exception.to_string());
        // Look the class up first. Given only a name, `throw_new` would ask the thread's class
        // loader, which can have another class of that name. The result is ignored, because
        // `throw_new` reports the exception that it throws as an error.
        let _ = env.find_class(name).and_then(|class| env.throw_new(class, text));
    }
}

impl<T: Default> ErrorPolicy<T, JavaException> for Throw {
    type Captures<'frame: 'method, 'method> = ();

    fn on_error<'frame: 'method, 'method>(
        env: &mut Env<'frame>,
        (): &mut (),
        exception: JavaException,
    ) -> jni::errors::Result<T> {
        Self::raise(env, &exception);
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
        // Leak the payload: dropping it could panic again.
        std::mem::forget(payload);
        Self::raise(
            env,
            &JavaException::Internal(format!(
                "internal error of the native engine ({what}): please report it"
            )),
        );
        Ok(T::default())
    }
}

/// Runs `call` with a JNI [`Env`] and returns its value. If `call` fails or panics, throws a Java
/// exception and returns `T::default()`, which Java never sees.
pub(super) fn call_with_env<'frame, T: Default>(
    env: &mut EnvUnowned<'frame>,
    call: impl FnOnce(&mut Env<'frame>) -> Result<T, JavaException>,
) -> T {
    env.with_env(call).resolve::<Throw>()
}

/// Runs `call` and throws like [`call_with_env`], but sets up an [`Env`] only if there is something
/// to throw. Frequent calls use this, because that setup takes longer than a key's lookup.
#[inline(always)]
pub(super) fn call_lazy_env<T: Default>(
    env: &mut EnvUnowned<'_>,
    call: impl FnOnce(&EnvUnowned<'_>) -> Result<T, JavaException>,
) -> T {
    match catch_unwind(AssertUnwindSafe(|| call(env))) {
        Ok(Ok(answer)) => answer,
        Ok(Err(exception)) => call_with_env(env, |_| Err(exception)),
        Err(panic) => call_with_env(env, |_| resume_unwind(panic)),
    }
}

/// Returns the object that `handle` refers to, or `None` for 0.
///
/// # Safety
/// `handle` is 0, or came from [`into_handle`] with the same `T` and was not dropped.
#[inline(always)]
pub(super) unsafe fn borrow_handle<'a, T: Sync>(handle: jlong) -> Option<&'a T> {
    // SAFETY: by this function's contract a handle that is not 0 is the address of a live T, which
    // is Sync.
    unsafe { ffi::borrow(handle as *const T) }
}

/// Returns the object that `handle` refers to, or an internal error for 0. Methods that may throw
/// use this.
///
/// # Safety
/// `handle` meets the contract of [`borrow_handle`].
pub(super) unsafe fn try_borrow_handle<'a, T: Sync>(handle: jlong) -> Result<&'a T, JavaException> {
    // SAFETY: this function's own contract.
    unsafe { borrow_handle(handle) }
        .ok_or_else(|| JavaException::Internal("a native object's handle is 0".to_owned()))
}

/// Runs `call` on the object that `handle` refers to, and returns its value. Never throws and needs
/// no JNI environment: returns `on_fault` if the handle is 0 or `call` panics.
///
/// # Safety
/// `handle` meets the contract of [`borrow_handle`].
#[inline(always)]
pub(super) unsafe fn call_no_throw<T: Sync, R: Copy>(
    handle: jlong,
    on_fault: R,
    call: impl FnOnce(&T) -> R,
) -> R {
    // SAFETY: this function's own contract.
    unsafe { ffi::call_or(handle as *const T, on_fault, call) }
}

/// Returns `error` with the negative number that Java passed for the rejected setting, in place of
/// the 0 that the engine saw. `given` lists the name and the Java value of each setting.
pub(super) fn with_original_value(mut error: ConfigError, given: &[(&str, jlong)]) -> ConfigError {
    if let Some((_, value)) = given.iter().find(|(field, value)| *field == error.field && *value < 0) {
        error.value = value.to_string();
    }
    error
}

/// Converts a Java time in milliseconds. A negative time becomes 0, because a plain cast would put
/// it in the far future.
#[inline(always)]
pub(super) fn to_time_ms(now_ms: jlong) -> u64 {
    now_ms.max(0) as u64
}

/// Converts the result of `ClockKind.isEventTime`.
pub(super) fn to_clock_kind(is_event_time: bool) -> ClockKind {
    if is_event_time { ClockKind::EventTime } else { ClockKind::Real }
}

/// Converts a Java amount, such as a number of events, keys or bytes. A negative amount becomes 0.
#[inline(always)]
pub(super) fn to_amount(value: jlong) -> u64 {
    value.max(0) as u64
}

/// Converts the result of charging a token bucket for Java: 0 if the tokens were taken, and
/// otherwise the milliseconds to wait.
pub(super) fn to_wait_ms(charge: Charge) -> jlong {
    match charge {
        Charge::Taken => 0,
        Charge::Refused { wait_ms } => to_jlong(wait_ms),
    }
}

/// Converts an unsigned result for Java, saturating at `Long.MAX_VALUE`.
pub(super) fn to_jlong(value: u64) -> jlong {
    jlong::try_from(value).unwrap_or(jlong::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_below_zero_count_as_zero() {
        assert_eq!((to_time_ms(-1), to_time_ms(i64::MIN), to_time_ms(5)), (0, 0, 5));
    }

    #[test]
    fn counts_beyond_java_saturate() {
        assert_eq!((to_jlong(u64::MAX), to_jlong(7)), (i64::MAX, 7));
    }
}
