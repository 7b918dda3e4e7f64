//! `tollgate::rate` as hosts use it: published numbers, a plain model, an exact list of events, and
//! racing threads.

mod cases;
mod clock;
pub mod model;
mod properties;
mod racing;
mod without_burst;

use tollgate::rate::{Policy, WindowedRate};

/// A rate over `samples` samples of `sample_ms` each.
fn rate(policy: Policy, samples: u32, sample_ms: u64) -> WindowedRate {
    WindowedRate::new(policy, samples, sample_ms).unwrap()
}

/// Equal to three decimals, as the published numbers are.
#[track_caller]
fn assert_close(measured: f64, expected: f64) {
    assert!((measured - expected).abs() < 5e-4, "{measured} is not {expected}");
}
