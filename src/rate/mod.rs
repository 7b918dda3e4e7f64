//! Rates of events, and token buckets.
//!
//! | type | answers |
//! |---|---|
//! | [`WindowedRate`] | How many events per second? Over N samples of W, by one of three policies |
//! | [`Sliding`] | How many events per hour? In six words of memory; each principal has one |
//! | [`Gcra`] | May one more pass? One token at a time, never below zero, like a quota |
//! | [`TokenBucket`] | How long must this one wait? For amounts; may owe (KIP-599) |
//!
//! Each type works without an engine. Time is an argument in milliseconds. Nothing here blocks.
//! Only constructors and `to_json` allocate.

mod dispatch;
mod sliding;
mod token_bucket;
mod windowed;

pub use crate::quota::{Charge, Gcra, Refill};
pub use dispatch::DispatchEstimator;
pub use sliding::Sliding;
pub use token_bucket::TokenBucket;
pub use windowed::{Policy, WindowedRate, MAX_SAMPLES};
