//! The JNI interface: one thin function for each native method of `io.tollgate`.
//!
//! [`native_methods!`] writes each entry point, so to find the Java method `trackFrom`, search for
//! `fn trackFrom`. handles.rs says why the object behind a handle is alive during a call.
//!
//! No panic reaches the JVM. After an internal error, the engine's calls about one key and the
//! calls of the rates return a fixed value, and calls with many keys write a packed Fault for each.
//! The other calls throw: an IllegalArgumentException with the engine's own words for a refused
//! setting, and a TollgateNativeException for an internal error.

#![allow(unsafe_code, reason = "the JVM passes raw pointers")]
#![allow(non_snake_case, reason = "each entry point has the name of its Java method")]

/// Defines the entry points of the native methods of one class in `io.tollgate`.
///
/// Each `fn` has the name and the parameters of its Java method, after a pattern for the JNI
/// environment. A `u64` takes a Java `long` with the same bits. The body returns a `Result`. An
/// error or a panic is thrown, unless `#[on_error]` names a value to return instead.
macro_rules! native_methods {
    (class $class:ident; $(
        $(#[doc = $doc:literal])*
        $(#[on_error($fault:expr)])?
        fn $name:ident($env:pat_param $(, $parameter:ident: $type:ty)* $(,)?) $(-> $result:ty)? $body:block
    )+) => {$(
        $(#[doc = $doc])*
        #[unsafe(export_name = concat!("Java_io_tollgate_", stringify!($class), "_", stringify!($name)))]
        #[allow(clippy::elidable_lifetime_names, reason = "some results need the name")]
        extern "system" fn $name<'frame>(
            env: jni::EnvUnowned<'frame>,
            _receiver: *mut std::ffi::c_void,
            $($parameter: $type),*
        ) $(-> $result)? {
            $crate::jni::boundary::enter(&env, None$(.or(Some($fault)))?, #[inline(always)] |$env| $body)
        }
    )+};
}

mod arrays;
mod boundary;
mod closable;
mod config;
mod dispatch;
mod engine;
mod gcra;
mod handles;
mod key;
mod many;
mod principal;
mod quota;
mod simple;
mod snapshot;
mod stats;
mod token_bucket;
mod windowed_rate;
