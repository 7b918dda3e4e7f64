// The page links to files that rustdoc does not have. The first definition of a label counts.
//! [engine]: engine_guide
//! [rates]: rate
//! [speed]: #other-pages "docs/library-measurements.md"
//! [examples]: #other-pages "examples/README.md"
//!
#![doc = include_str!("../docs/library.md")]
#![allow(clippy::needless_doctest_main, reason = "the page shows whole programs")]
// Only src/ffi, src/jni, src/ring/vector.rs and src/memory/mapped.rs allow unsafe code.
#![deny(unsafe_code)]

/// How to use [`Engine`], which is below the limiter.
///
/// [library]: crate
/// [the-engines-speed]: crate#other-pages "docs/library-measurements.md"
/// [the-filters-memory]: crate#other-pages "docs/library-measurements.md"
/// [time]: crate#other-pages "src/time/clock.rs"
/// [install]: crate#other-pages "docs/tool.md"
/// [haproxy.cfg]: crate#other-pages "examples/haproxy/haproxy.cfg"
///
#[doc = include_str!("../docs/engine.md")]
#[cfg(doc)]
pub mod engine_guide {}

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
mod small_map;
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

#[cfg(not(tollgate_loom))]
pub mod ffi;
#[cfg(all(feature = "jni", not(tollgate_loom)))]
mod jni;

pub use config::{Config, ConfigBuilder};
pub use decision::{
    Decision, Refusal, Touch, KIND_ADMITTED, KIND_FAULT, KIND_KNOWN, KIND_NEW, KIND_STALE, KIND_THROTTLED,
};
pub use engine::{Engine, FilterSize, Pinned, PrincipalId};
pub use error::ConfigError;
pub use filter::{LayeredBloomFilter, LayeredBloomFilterBuilder};
pub use key::{AsKey, Key, ToKey};
pub use limiter::{KeyLimiter, KeyLimiterBuilder, Reason, Refused, TenantUsage};
pub use quota::{Limiter, Quota, SourceCount};
pub use rate::DispatchEstimator;
pub use snapshot::{Restored, SnapshotError};
pub use stats::{Stats, Swept, Totals};
