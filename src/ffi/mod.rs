//! The C interface. `include/tollgate.h` is generated from here; cbindgen.toml holds its
//! introduction.
//!
//! No panic leaves a function. NULL is answered and never followed. Outputs are written only on
//! success. The calls that decide return one packed word and cannot fail.
//!
//! Pointers become references in `boundary` only, so what a caller must promise is written there
//! once. It is what no library can check: a pointer that is not NULL came from the matching `_new`
//! and was not freed, and a length does not exceed its buffer.

#![allow(unsafe_code, reason = "C passes raw pointers")]
#![allow(non_camel_case_types, reason = "types have their C names")]
#![allow(
    clippy::missing_safety_doc,
    reason = "the rules for callers are the same for all functions and stand at the top of the header"
)]

mod bloom_filter;
mod bloom_filter_snapshot;
pub(crate) mod boundary;
mod clock;
mod config;
mod dispatch;
mod engine;
mod gcra;
#[cfg(feature = "inject-panics")]
mod inject;
mod key;
mod limiter;
mod limiter_config;
mod limiter_snapshot;
mod many;
mod many_keys;
pub(crate) mod packed;
mod principals;
mod quota;
mod saved;
mod size;
mod snapshot;
mod stats;
mod status;
mod tenant_limits;
mod tenant_usage;
mod token_bucket;
mod windowed;

/// The exported functions for Rust tests and fuzzing. Hosts in Rust use [`Engine`](crate::Engine).
#[doc(hidden)]
pub mod exported {
    pub use super::{
        bloom_filter::*, bloom_filter_snapshot::*, clock::*, config::*, dispatch::*, engine::*, gcra::*,
        key::*, limiter::*, limiter_config::*, limiter_snapshot::*, many::*, many_keys::*, packed::*,
        principals::*, quota::*, size::*, snapshot::*, stats::*, status::*, tenant_limits::*,
        tenant_usage::*, token_bucket::*, windowed::*,
    };
}
