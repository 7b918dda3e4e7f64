//! Limits the keys of each owner, such as a tenant's active series or a user's new devices.
//!
//! For each call the engine decides, in nanoseconds and in bounded memory: is this key new to its
//! owner, and if so, may another new one pass? Known keys always pass. docs/library.md has a whole
//! program, and explains the settings.
//!
//! # Vocabulary
//! - *Principal*: an owner of keys, such as a tenant or a user.
//! - *Key*: a 64-bit number that stands for a series, a session or a device. Some public names call
//!   it `pid`.
//! - *Window* (W): how long a key is remembered.
//! - *Layer*: a Bloom filter for the keys of one *layer period*, W/L. L is the layer count.
//! - *Quota*: how many new keys may pass per hour.
//! - *Key limit*: how many keys may be active at a time.
//! - *Ghost*: a new key that was forgotten less than a layer period ago.
//!
//! # Where things are
//! `engine` has the public calls. It finds a principal by its handle and decides. `filter` knows
//! whether a key is new, `quota` whether a new one may pass. The types in [`rate`] work without
//! an engine. docs/design.md says why the engine is built like this.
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
//! These promises hold on processors with atomic words of 128 bits, such as x86-64 and ARM64. On
//! others, a lock guards the word that admits a new key.
//!
//! Each thread that has used an engine makes it a little slower to replace a principal's value.
//! docs/design.md says which calls do that.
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

/// The same for docs/rates.md.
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
    AsKey, Key, KeyLimiter, KeyLimiterBuilder, LayeredBloomFilter, LayeredBloomFilterBuilder, Reason, Refused,
};
pub use snapshot::{Restored, SnapshotError};
pub use stats::{Stats, Swept, Totals};
