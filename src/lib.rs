// The page links to files that rustdoc does not have. The first definition of a label counts.
//! [limits]: limits_guide
//! [cleanup]: limits_guide#the-limiters-cleanup
//! [jar]: limits_guide#the-jar
//! [storage]: limits_guide#storage
//! [platforms]: limits_guide#platforms
//! [engine]: engine_guide
//! [engine-window]: engine_guide#how-long-a-key-is-remembered
//! [rates]: rate
//! [speed]: #other-pages "docs/library-measurements.md"
//! [formats]: #other-pages "docs/library-formats.md"
//! [examples]: #other-pages "examples/README.md"
//!
#![doc = include_str!("../docs/library.md")]
#![allow(clippy::needless_doctest_main, reason = "the page shows whole programs")]
// Only src/ffi, src/jni, src/ring/vector.rs, src/memory/mapped.rs and src/time/ticks.rs allow
// unsafe code.
#![deny(unsafe_code)]

/// How to use [`Engine`], which is below the limiter.
///
/// [library]: crate
/// [quotas]: crate#quotas-and-single-tenants
/// [restarts]: crate#restarts
/// [threads]: crate::limits_guide#many-threads
/// [waits]: crate::limits_guide#when-a-call-can-wait
/// [config]: crate::ClockKind
/// [the-filters-memory]: crate#other-pages "docs/library-measurements.md"
/// [haproxy.cfg]: crate#other-pages "examples/haproxy/haproxy.cfg"
///
#[doc = include_str!("../docs/engine.md")]
#[cfg(doc)]
pub mod engine_guide {}

/// What to know about threads, memory, storage and platforms.
///
/// [library]: crate#limits
/// [engine]: crate::engine_guide
/// [progress]: crate::engine_guide#progress
/// [speed]: crate#other-pages "docs/library-measurements.md"
///
#[doc = include_str!("../docs/library-limits.md")]
#[cfg(doc)]
pub mod limits_guide {}

/// Compiles and runs the programs of docs/rates.md with the other examples.
#[cfg(doctest)]
#[doc = include_str!("../docs/rates.md")]
struct RatesPage;

mod config;
mod decision;
mod error;
mod file;
mod key;
mod memory;
mod settings;
pub mod snapshot;
mod stats;
mod sync;
mod time;

mod engine;
mod filter;
mod limiter;
mod quota;
pub mod rate;
mod ring;
#[cfg(all(test, not(tollgate_loom)))]
mod tests;

#[cfg(all(feature = "ffi", not(tollgate_loom)))]
pub mod ffi;
#[cfg(all(feature = "jni", not(tollgate_loom)))]
mod jni;

pub use config::{Config, ConfigBuilder};
pub use decision::{Decision, ForgetError, Refusal, Touch};
pub use engine::{Engine, FilterSize, Pinned, Principal};
pub use error::ConfigError;
pub use filter::{LayeredBloomFilter, LayeredBloomFilterBuilder};
pub use key::{AsKey, Key, ToKey};
pub use limiter::{KeyLimiter, KeyLimiterBuilder, Reason, Refused, TenantUsage};
pub use quota::{Limiter, Quota, SourceCount};
pub use snapshot::{Restored, SnapshotError};
pub use stats::{Stats, Swept, Totals};
pub use time::ClockKind;
