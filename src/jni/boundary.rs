//! The boundary between Java and Rust: it catches panics, turns errors into Java exceptions, and
//! converts numbers.
//!
//! Java has no unsigned numbers. IDs keep their bits. Java rejects a negative time. A negative
//! setting is rejected, and the error shows the number that Java passed. A result that is too large
//! for its Java type saturates.

use crate::rate::Charge;
use crate::{ClockKind, ConfigError};
use jni::errors::Error;
use jni::strings::JNIString;
use jni::sys::jlong;
use jni::{Env, EnvUnowned, Outcome, jni_str};
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The error of a native method, which is thrown as a Java exception. Each `String` is the
/// exception's message.
pub(super) enum JavaException {
    IllegalArgument(String),
    /// The engine has reached one of its limits, or cannot remove a key.
    IllegalState(String),
    /// The object, of the named Java class, has just been closed. Throws `IllegalStateException`.
    Closed(&'static str),
    /// Native memory or the Java heap cannot hold a snapshot or a key.
    OutOfMemory(String),
    /// A file cannot be read or written, or a snapshot is invalid.
    Io(String),
    /// Java has passed the handle 0. Throws `TollgateNativeException`.
    NoObject,
    /// A JNI call has failed, as for a principal that a serializer has left without a name. Throws
    /// `TollgateNativeException`, also from a method that answers other errors with a fault.
    Jni(String),
    /// A bug in Tollgate. Throws `TollgateNativeException`.
    Internal(String),
}

pub(super) type JavaResult<T> = Result<T, JavaException>;

impl JavaException {
    pub(super) fn illegal_state(error: impl std::error::Error) -> Self {
        Self::IllegalState(error.to_string())
    }

    #[cold]
    fn of_panic(payload: Box<dyn Any + Send>) -> Self {
        // Leak the payload: dropping it could panic again.
        let payload = &*Box::leak(payload);
        let text = payload.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| payload.downcast_ref::<&str>().copied()).unwrap_or("no text");
        Self::Internal(format!("internal error of the native engine ({text}): please report it"))
    }

    /// Throws this exception, unless another one is pending.
    #[cold]
    fn throw(self, env: &EnvUnowned<'_>) {
        let illegal_state = jni_str!("java/lang/IllegalStateException");
        let internal = jni_str!("io/tollgate/TollgateNativeException");
        let (name, text) = match self {
            Self::IllegalArgument(text) => (jni_str!("java/lang/IllegalArgumentException"), text),
            Self::IllegalState(text) => (illegal_state, text),
            Self::Closed(class) => (illegal_state, format!("this {class} is closed")),
            Self::OutOfMemory(text) => (jni_str!("java/lang/OutOfMemoryError"), text),
            Self::Io(text) => (jni_str!("java/io/IOException"), text),
            Self::NoObject => (internal, "a native object's handle is 0".to_owned()),
            Self::Jni(text) | Self::Internal(text) => (internal, text),
        };
        // The result is ignored, because `throw_new` reports the exception that it throws as an
        // error.
        let _ = with_env(env, |env| {
            if !env.exception_check() {
                // Look the class up first. Given only a name, `throw_new` would ask the thread's
                // class loader, which can have another class of that name.
                let class = env.find_class(name)?;
                env.throw_new(class, JNIString::from(text))?;
            }
            Ok(())
        });
    }
}

impl From<Error> for JavaException {
    fn from(error: Error) -> Self {
        Self::Jni(format!("a JNI call failed: {error}"))
    }
}

impl From<ConfigError> for JavaException {
    fn from(error: ConfigError) -> Self {
        Self::IllegalArgument(error.to_string())
    }
}

/// Runs the `body` of a native method, and returns its value. If it fails or panics, returns
/// `on_error`. Without that, throws, and returns a value that Java never sees.
#[inline(always)]
pub(super) fn enter<'frame, T: Default>(
    env: &EnvUnowned<'frame>,
    on_error: Option<T>,
    body: impl FnOnce(&EnvUnowned<'frame>) -> JavaResult<T>,
) -> T {
    let exception = match catch_unwind(AssertUnwindSafe(
        #[inline(always)]
        || body(env),
    )) {
        Ok(Ok(answer)) => return answer,
        Ok(Err(exception)) => exception,
        Err(panic) => JavaException::of_panic(panic),
    };
    on_error.filter(|_| !matches!(exception, JavaException::Jni(_))).unwrap_or_else(|| {
        exception.throw(env);
        T::default()
    })
}

/// Runs `call` with a whole JNI [`Env`]. Frequent calls do without one, because to set it up takes
/// longer than a key's lookup.
pub(super) fn with_env<'frame, T>(
    env: &EnvUnowned<'frame>,
    call: impl FnOnce(&mut Env<'frame>) -> JavaResult<T>,
) -> JavaResult<T> {
    // SAFETY: `env` proves that the pointer is valid on this thread for all of `'frame`, and the
    // copy does not leave this function.
    let mut copy: EnvUnowned<'frame> = unsafe { EnvUnowned::from_raw(env.as_raw()) };
    match copy.with_env(call).into_outcome() {
        Outcome::Ok(value) => Ok(value),
        Outcome::Err(exception) => Err(exception),
        Outcome::Panic(panic) => Err(JavaException::of_panic(panic)),
    }
}

/// Returns `error` with the negative number that Java passed for the rejected setting, in place of
/// the 0 that the engine saw. `given` lists the name and the Java value of each setting.
pub(super) fn with_original_value(mut error: ConfigError, given: &[(&str, jlong)]) -> ConfigError {
    if let Some((_, value)) = given.iter().find(|(field, value)| *field == error.field && *value < 0) {
        error.value = value.to_string();
    }
    error
}

/// Converts the result of `ClockKind.isEventTime`.
pub(super) fn to_clock_kind(is_event_time: bool) -> ClockKind {
    if is_event_time { ClockKind::EventTime } else { ClockKind::Real }
}

/// Converts a Java setting or amount. A negative one becomes 0, which is out of range for each such
/// setting. So the engine rejects it under its own name.
#[inline(always)]
pub(super) fn to_unsigned<S, U: TryFrom<S> + Default>(value: S) -> U {
    U::try_from(value).unwrap_or_default()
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
    use crate::jni::handles::Handle;

    #[test]
    fn a_method_that_must_not_throw_answers_a_panic_and_a_null_handle_with_its_fault() {
        // SAFETY: nothing reads the pointer, because nothing is thrown.
        let env = unsafe { EnvUnowned::from_raw(std::ptr::dangling_mut()) };
        assert_eq!(enter(&env, Some(255), |_| panic!("on purpose")), 255);
        assert_eq!(enter(&env, Some(255), |_| Handle::<u64>::NULL.get().copied()), 255);
        assert_eq!(enter(&env, Some(255), |_| Ok(7)), 7);
    }

    #[test]
    fn amounts_below_zero_count_as_zero() {
        assert_eq!([-1, i64::MIN, 5].map(to_unsigned::<_, u64>), [0, 0, 5]);
    }

    #[test]
    fn counts_beyond_java_saturate() {
        assert_eq!((to_jlong(u64::MAX), to_jlong(7)), (i64::MAX, 7));
    }
}
