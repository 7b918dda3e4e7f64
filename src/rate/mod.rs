//! Rates of events, and token buckets.
//!
//! | type | answers |
//! |---|---|
//! | [`WindowedRate`] | How many events per second? Over a window of samples, in three variants |
//! | [`Sliding`] | How many events per hour? Each principal has such a rate |
//! | [`Gcra`] | May one more event pass? One token at a time, never below zero, like a quota |
//! | [`TokenBucket`] | How long must this caller wait? For amounts; may go below zero (KIP-599) |
//! | [`DispatchEstimator`] | How many entries should a dispatcher read for a consumer's permits? |
//!
//! Each type works without an engine. Time is an argument in milliseconds. Nothing here blocks.
//! Only constructors and `to_json` allocate.
//!
//! # Terms
//! - A rate is measured over a *window* of recent time. The window is cut into *samples*: short
//!   stretches of time that each have one count of events.
//! - A token bucket gains *tokens* at a steady rate, up to its *capacity*. A *charge* takes tokens
//!   from the bucket.

mod dispatch;
mod sliding;
mod token_bucket;
mod windowed;

pub use crate::quota::{Charge, Gcra, Refill};
pub use dispatch::DispatchEstimator;
pub(crate) use sliding::Samples as SlidingSamples;
pub use sliding::Sliding;
pub use token_bucket::TokenBucket;
pub use windowed::{MAX_SAMPLES, Policy, WindowedRate};
