//! Limits how many new keys each principal may bring, such as new producer IDs of a Kafka user.
//!
//! For each call the engine decides, in nanoseconds and in bounded memory: is this key new to its
//! principal, and if so, may another new one pass?
//!
//! It was written to protect Apache Kafka brokers. Each idempotent producer has a producer ID, and
//! for each ID and partition the broker keeps state for a day. A client that creates producers in a
//! loop fills the heap until the broker dies. KIP-936 proposes a quota for that. This crate is the
//! engine of such a quota, and any program can use it that admits keys for principals.
//!
//! # Vocabulary
//! - *Principal*: an owner of keys, such as a Kafka user or a tenant.
//! - *Key*: a 64-bit number, such as a producer ID. Some public names call it `pid`.
//! - *Window* (W): how long a key is remembered.
//! - *Layer*: a Bloom filter for the keys of one *layer period*, W/L. L is the layer count.
//! - *Quota*: how many new keys may pass per hour.
//! - *Key limit*: how many keys may be active at a time.
//! - *Ghost*: a new key that was forgotten less than a layer period ago.
//!
//! # Where things are
//! `engine` has the public calls. It finds a principal by its handle and decides. `filter` knows
//! whether a key is new, `quota` whether a new one may pass. The types in [`rate`] work without
//! an engine. docs/architecture.md lists the rules that the engine keeps, and the file that keeps
//! each.
//!
//! # Progress
//!
//! | call | progress |
//! |---|---|
//! | `track`, `touch`: key recorded within the last layer period | wait-free |
//! | `track_many` and [`Pinned`], for such keys | wait-free |
//! | `contains`, `key_of`, `is_live`, `wait_ms`, `intern` of a known name | wait-free |
//! | all others, and a principal's first call in each millisecond | lock-free |
//!
//! A thread that is stopped anywhere holds up no other, except for two waits for memory. The
//! allocator may lock, also when the last reader of an old value frees it. And a call that needs a
//! layer can wait for a thread that makes it, or that still reads evicted ones. Each such wait ends
//! after about a tenth of a second.
//!
//! Each thread that has used an engine makes it a little slower to admit a key, with a quota or
//! without: see docs/engine.md.
//!
//! # `fork()`
//! The child has a copy of each engine and may use it, even if other threads of the parent were in
//! a call. What these threads held never comes free. So if the memory was full, new names and keys
//! can go on waiting for it. To avoid that, create the child's engine after the fork, with
//! [`Engine::restore`] if it should know what the parent's engine knew.
//!
//! # Example
//! ```
//! use tollgate::{Config, Decision, Engine, Quota};
//!
//! let quota = Quota::per_hour(2.0, 1.0)?;
//! let engine = Engine::new(Config::builder().seed(0x5eed).default_quota(Some(quota)).build()?);
//! let alice = engine.intern("alice", 0);
//! assert_eq!(engine.track(alice, 7, 0), Decision::Admitted);
//! assert_eq!(engine.track(alice, 7, 1), Decision::Known);
//! assert_eq!(engine.track(alice, 8, 2), Decision::Admitted);
//! assert!(matches!(engine.track(alice, 9, 3), Decision::Throttled { .. }));
//! # Ok::<(), tollgate::ConfigError>(())
//! ```
// Only src/ffi, src/jni and src/filter/vector.rs allow unsafe code.
#![deny(unsafe_code)]

/// Compiles and runs the program of docs/library.md with the other examples.
#[cfg(doctest)]
#[doc = include_str!("../docs/library.md")]
struct RustPage;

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
pub use snapshot::{Restored, SnapshotError};
pub use stats::{Stats, Swept, Totals};
