//! The JNI interface: one thin function for each native method of `io.tollgate`.
//!
//! No panic reaches the JVM. The engine's calls about one key take and return primitives and never
//! touch the JNI environment. After an internal error, or with a null handle, each returns a fixed
//! value: a packed Fault, false, NaN or 0. Calls with many keys write a packed Fault for each. The
//! other calls throw: an IllegalArgumentException with the engine's own words for a refused
//! setting, a TollgateNativeException for an internal error.

#![allow(unsafe_code, reason = "the JVM passes raw pointers")]
#![allow(non_snake_case, reason = "the JVM finds native methods by these names")]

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
