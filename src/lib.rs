// The page links to files that rustdoc does not have. The first definition of a label counts.
//! [tollgate.h]: #other-pages "include/tollgate.h"
//! [tollgate.hpp]: #other-pages "include/tollgate.hpp"
//! [examples]: #other-pages "examples/README.md"
//! [series.rs]: #other-pages "examples/rust/series.rs"
//! [series.c]: #other-pages "examples/c/series.c"
//! [series.cpp]: #other-pages "examples/cpp/series.cpp"
//! [Series.java]: #other-pages "examples/java/Series.java"
//! [the-engines-speed]: #other-pages "docs/measurements.md"
//! [time]: #other-pages "src/engine/time/clock.rs"
//! [install]: #other-pages "docs/tool.md"
//! [the-filters-memory]: #other-pages "docs/measurements.md"
//! [haproxy.cfg]: #other-pages "examples/haproxy/haproxy.cfg"
//! [rates.md]: #other-pages "docs/rates.md"
//!
#![doc = include_str!("../docs/library.md")]
//!
//! ## Progress
//!
//! | call | progress |
//! |---|---|
//! | `track`, `touch`: key recorded within the last layer period | wait-free |
//! | `track_many` and [`Pinned`], for such keys | wait-free |
//! | `contains`, `key_of`, `is_live`, `wait_ms`, `intern` of a known name | wait-free |
//! | the calls of [`KeyLimiter`] and [`LayeredBloomFilter`], which also clean up | lock-free |
//! | all others, and a principal's first call in each millisecond | lock-free |
//!
//! A thread that is stopped anywhere holds up no other, except for two waits for memory. The
//! allocator may lock, also when the last reader of an old value frees it. And a call that needs a
//! layer can wait for a thread that makes it, or that still reads evicted ones. Each such wait ends
//! after about a tenth of a second.
//!
//! These promises hold on processors with atomic words of 128 bits, such as x86-64 and ARM64. On
//! others, a lock guards the word that admits a new key. On ARM64 without LSE2, such as Graviton2,
//! a load of that word is a loop. There `wait_ms`, `contains`, `is_live` and `intern` are only
//! lock-free.
//!
//! The time to replace a principal's value grows with the most threads that ever used engines at
//! once, even after they have ended. After 2,000 threads, it took 116 µs instead of 1.
//! [The rules](#rules) say which calls replace the value.
//!
//! ## `fork()`
//! The child has a copy of each engine and may use it, even if other threads of the parent were in
//! a call. What these threads held never comes free. So if the memory was full, new names and keys
//! can go on waiting for it. To avoid that, create the child's engine after the fork, with
//! [`Engine::restore`] if it should know what the parent's engine knew.
//!
//! ## Other pages
//! The examples, the C headers and the other pages are in the repository, in `examples`, `include`
//! and `docs`. Some public names call a key `pid`, after Kafka's producer IDs.
#![allow(clippy::needless_doctest_main, reason = "the page shows whole programs")]
// Only src/ffi, src/jni and src/filter/vector.rs allow unsafe code.
#![deny(unsafe_code)]

/// Compiles and runs the programs of docs/rates.md with the other examples.
#[cfg(doctest)]
#[doc = include_str!("../docs/rates.md")]
struct RatesPage;

mod config;
mod decision;
mod error;
mod memory;
mod small_map;
pub mod snapshot;
mod stats;
mod sync;

mod engine;
mod filter;
mod quota;
pub mod rate;
mod simple;

#[cfg(not(tollgate_loom))]
pub mod ffi;
#[cfg(all(feature = "jni", not(tollgate_loom)))]
mod jni;

pub use config::{Config, ConfigBuilder};
pub use decision::{
    Decision, Refusal, Touch, KIND_ADMITTED, KIND_FAULT, KIND_KNOWN, KIND_NEW, KIND_STALE, KIND_THROTTLED,
};
pub use engine::{Engine, Pinned, PrincipalId};
pub use error::ConfigError;
pub use filter::FilterSize;
pub use quota::{Limiter, Quota, SourceCount};
pub use rate::DispatchEstimator;
pub use simple::{
    AsKey, Key, KeyLimiter, KeyLimiterBuilder, LayeredBloomFilter, LayeredBloomFilterBuilder, Reason,
    Refused, ToKey,
};
pub use snapshot::{Restored, SnapshotError};
pub use stats::{Stats, Swept, Totals};
