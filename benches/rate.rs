//! Measures the types of `tollgate::rate`: an event in a windowed rate of each policy, and a charge
//! of each bucket beside governor's limiter. common/turns.rs has the method.
//!
//! The peer of the rates is Kafka's Sensor. JMH measures it (java/bench, RateRecord) with the same
//! window and the same clock, which counts the calls. governor gets its cheapest clock,
//! FakeRelativeClock. It reads the time with one relaxed load, and neither side asks the system.

mod common;

use common::turns::{Results, compare, key_count, take_turns};
use governor::RateLimiter;
use governor::clock::FakeRelativeClock;
use std::hint::black_box;
use std::num::NonZeroU32;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tollgate::rate::{Charge, Gcra, Policy, Refill, Sliding, TokenBucket, WindowedRate};

/// Eleven samples of a second, as Kafka's client quotas have it.
const WINDOW_MS: u64 = 11_000;
const SAMPLES: u32 = 11;
const EVENTS_PER_MS: u64 = 1_024;
/// Tokens per hour. No measurement uses up the burst.
const RATE: u32 = 1_000_000_000;
const BURST: u32 = 4_000_000_000;

/// Times `record` with the time of each event. Returns the results, and the time of the last event.
fn events(comparison: &str, name: &str, record: impl Fn(u64)) -> (Results, u64) {
    let mut calls = 0;
    let mut request = |request: &[()]| {
        for () in request {
            record(black_box(calls / EVENTS_PER_MS));
            calls += 1;
        }
    };
    // A little more than a window, so that the rate can be checked.
    let all = vec![(); ((WINDOW_MS + WINDOW_MS / 2) * EVENTS_PER_MS) as usize];
    (take_turns(comparison, &all, &mut [(name, &mut request)]), calls / EVENTS_PER_MS)
}

fn check(name: &str, per_second: f64) {
    let expected = EVENTS_PER_MS as f64 * 1e3;
    assert!((per_second / expected - 1.0).abs() < 0.001, "{name}: {per_second} a second, not {expected}");
}

fn sliding() -> Results {
    let rate = Sliding::new();
    let (results, now) = events("sliding_record", "tollgate", |now| rate.record(now, WINDOW_MS));
    check("Sliding", rate.per_hour(now, WINDOW_MS) / 3600.0);
    results
}

fn windowed() -> Results {
    let measure = |(name, policy)| {
        let rate = WindowedRate::new(policy, SAMPLES, WINDOW_MS / u64::from(SAMPLES)).unwrap();
        let (results, now) = events("windowed_record", name, |now| rate.record(1, now));
        check(name, rate.per_second(now));
        results
    };
    [("grid", Policy::Grid), ("overlap", Policy::Overlap), ("sliding", Policy::Sliding)]
        .into_iter()
        .flat_map(measure)
        .collect()
}

/// A contestant that makes a call for each key of a request, and checks its answer.
fn each(is_right: impl Fn() -> bool) -> impl FnMut(&[()]) {
    move |request| request.iter().for_each(|()| assert!(is_right()))
}

fn bucket() -> Results {
    let number = |n| NonZeroU32::new(n).unwrap();
    let calls = vec![(); key_count()];
    // What governor's fake clock costs: one relaxed load.
    let clock = black_box(AtomicU64::new(0));
    let ours = Gcra::full(Refill::per_hour(f64::from(RATE), f64::from(BURST)).unwrap(), 0);
    let amounts = TokenBucket::full(f64::from(RATE) / 3600.0, f64::from(BURST), 0).unwrap();
    let quota = governor::Quota::per_hour(number(RATE)).allow_burst(number(BURST));
    let theirs = RateLimiter::direct_with_clock(quota, FakeRelativeClock::default());
    let mut results = take_turns(
        "bucket_charge",
        &calls,
        &mut [
            ("tollgate", &mut each(|| ours.charge(clock.load(Relaxed)) == Charge::Taken)),
            ("tollgate_amounts", &mut each(|| amounts.charge(1.0, clock.load(Relaxed)) == 0)),
            ("governor", &mut each(|| theirs.check().is_ok())),
        ],
    );

    let ours = Gcra::full(Refill::per_hour(1.0, 1.0).unwrap(), 0);
    let theirs =
        RateLimiter::direct_with_clock(governor::Quota::per_hour(number(1)), FakeRelativeClock::default());
    assert!(ours.charge(0) == Charge::Taken && theirs.check().is_ok());
    results.extend(take_turns(
        "bucket_refuse",
        &calls,
        &mut [
            ("tollgate", &mut each(|| ours.charge(clock.load(Relaxed)) != Charge::Taken)),
            ("governor", &mut each(|| theirs.check().is_err())),
        ],
    ));
    results
}

fn main() {
    compare("rate", &[("sliding", sliding), ("windowed", windowed), ("bucket", bucket)]);
}
