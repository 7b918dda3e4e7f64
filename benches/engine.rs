//! Measures the parts that read no clock: the engine, and the token bucket.

use crate::rings::{RATE, hash};
use crate::streams::Random;
use crate::turns::{best, count, print};
use fastbloom::AtomicBloomFilter;
use governor::{RateLimiter, clock::FakeRelativeClock};
use std::hint::black_box;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tollgate::rate::{Charge, Gcra, Refill};
use tollgate::{Config, Decision, Engine, Quota};

const PER_TURN: usize = 1 << 15;
const KEYS: usize = 128 * PER_TURN;

/// Keys of the newest of four full layers. The peer holds the keys of all four, and never forgets.
pub fn known_keys() {
    const LAYERS: u64 = 4;
    const PER_LAYER: u64 = 250_000;
    const BATCH: usize = 256;
    // The quota only fits the layers to the keys exactly: `remember` charges nothing.
    let quota = Quota::per_hour((LAYERS * PER_LAYER) as f64, 1.0).ok();
    let config = Config::builder().false_positive_rate(RATE).default_quota(quota);
    let engine = Engine::new(config.build().unwrap());
    let alice = engine.intern("alice", 0);
    let peer = AtomicBloomFilter::with_false_pos(RATE).expected_items((LAYERS * PER_LAYER) as usize);
    let time_of = |key| (1 + key / PER_LAYER) * engine.config().layer_period_ms();
    // An earlier period shows how many keys come. It has expired when the measurement begins.
    (0..PER_LAYER).for_each(|key| _ = engine.remember(&alice, key, 0));
    for key in 0..LAYERS * PER_LAYER {
        assert_eq!(engine.remember(&alice, key, time_of(key)), Decision::Known);
        peer.insert_hash(hash(key));
    }
    let newest = (LAYERS - 1) * PER_LAYER..LAYERS * PER_LAYER;
    let now_ms = time_of(newest.start);
    let before = engine.stats(&alice, now_ms);

    let mut decisions = [Decision::Known; BATCH];
    let mut track_batch = |keys: &[u64]| {
        engine.track_many(&alice, keys, now_ms, &mut decisions);
        decisions.iter().filter(|&&decision| decision == Decision::Known).count()
    };
    let [single, many, peers] = best(
        &Random::new().draw(&newest, KEYS),
        PER_TURN,
        100,
        [
            &mut |keys| count(keys, |&key| engine.track(&alice, key, now_ms) == Decision::Known),
            &mut |keys| keys.chunks(BATCH).map(&mut track_batch).sum(),
            &mut |keys| count(keys, |&key| peer.contains_hash(hash(key))),
        ],
    );
    assert_eq!((before.layers, before.re_recorded), (LAYERS, engine.stats(&alice, now_ms).re_recorded));
    print("Engine: track a known key", "fastbloom", "ns", [single, peers]);
    print("Engine: track 256 known keys at once", "fastbloom", "ns", [many, peers]);
}

/// governor gets its cheapest clock, which is one relaxed load. Tollgate pays for such a load, too.
pub fn bucket() {
    const PER_HOUR: u32 = 1_000_000_000;
    const BURST: u32 = 4_000_000_000;
    let clock = black_box(AtomicU64::new(0));
    let ours = Gcra::full(Refill::per_hour(PER_HOUR.into(), BURST.into()).unwrap(), 0);
    let quota =
        governor::Quota::per_hour(PER_HOUR.try_into().unwrap()).allow_burst(BURST.try_into().unwrap());
    let peer = RateLimiter::direct_with_clock(quota, FakeRelativeClock::default());
    let times = best(
        &[(); KEYS],
        PER_TURN,
        100,
        [&mut |calls| count(calls, |()| ours.charge(clock.load(Relaxed)) == Charge::Taken), &mut |calls| {
            count(calls, |()| peer.check().is_ok())
        }],
    );
    print("Gcra: take a token", "governor", "ns", times);
}
