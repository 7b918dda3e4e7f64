//! Loss and memory under long and uneven loads, against a model that only counts keys.
//!
//! `TOLLGATE_LOADS` sets how many loads are drawn.

use super::{LONGEST_MS, TestClock, random::Random};
use crate::LayeredBloomFilter;
use std::f64::consts::TAU;
use std::ops::Range;
use std::time::Duration;

const STEP_MS: u64 = 30 * 60_000;
const STEPS_OF_A_DAY: usize = 48;
const STEPS_OF_A_WINDOW: usize = 12;
/// No key stays for longer.
const STEPS_OF_A_KEY: usize = 16;
/// What a key takes at a rate of 0.001, in a layer that just fits.
const BYTES_PER_KEY: f64 = 2.7;
/// Layers that grow need more bits for a key, and the last of a period may stay empty.
const MOST_OVERHEAD: f64 = 4.0;

#[derive(Debug)]
struct Load {
    expected: u64,
    limit: u64,
    threads: u64,
    new_keys_by_step: Vec<u64>,
}

impl Load {
    /// A day with a curve and bursts, and then a day with the expected keys.
    fn draw(random: &mut Random) -> Self {
        let limit = (1 << 20) + random.below(1 << 19);
        let expected = (limit / 5) >> random.below(9);
        let even = expected / STEPS_OF_A_WINDOW as u64;
        let level = even as f64 * (0.3 + random.below(200) as f64 / 100.0);
        let swing = random.below(100) as f64 / 100.0;
        let phase = random.below(STEPS_OF_A_DAY as u64) as usize;
        let curve = |step| 1.0 + swing * (TAU * (step + phase) as f64 / STEPS_OF_A_DAY as f64).sin();
        let mut new_keys_by_step: Vec<_> =
            (0..STEPS_OF_A_DAY).map(|step| (level * curve(step)) as u64).collect();
        for _ in 0..random.below(4) {
            new_keys_by_step[random.below(STEPS_OF_A_DAY as u64) as usize] += random.below(limit / 6);
        }
        new_keys_by_step.extend([even; STEPS_OF_A_DAY]);
        Self { expected, limit, threads: 1 << random.below(4), new_keys_by_step }
    }

    /// The keys of so many `steps`, up to and including the `last`.
    fn keys(&self, steps: usize, last: usize) -> Range<u64> {
        let before = |step| self.new_keys_by_step[..step].iter().sum();
        before((last + 1).saturating_sub(steps))..before(last + 1)
    }

    fn bytes(&self, steps: usize, last: usize) -> f64 {
        self.keys(steps, last).count() as f64 * BYTES_PER_KEY
    }
}

fn filter(expected: u64, limit: u64, clock: &TestClock) -> LayeredBloomFilter {
    let window = Duration::from_millis(STEPS_OF_A_WINDOW as u64 * STEP_MS);
    let settings = LayeredBloomFilter::builder(expected, window, 0.001);
    settings.max_memory_bytes(limit).clock(clock.reader()).build().unwrap()
}

fn insert(filter: &LayeredBloomFilter, keys: Range<u64>, threads: u64) {
    std::thread::scope(|scope| {
        for thread in 0..threads {
            let own = (keys.start + thread..keys.end).step_by(threads as usize);
            scope.spawn(|| own.for_each(|key| _ = filter.insert(key)));
        }
    });
}

/// Returns whether keys were lost.
fn play(seed: u64) -> bool {
    let load = Load::draw(&mut Random::new(seed));
    let clock = TestClock::default();
    let filter = filter(load.expected, load.limit, &clock);
    let usual_bytes =
        filter.memory_bytes() as f64 + 4096.0 + 1.1 * BYTES_PER_KEY * load.expected as f64 * 4.0 / 3.0;
    let mut last_loss = None;
    for step in 0..load.new_keys_by_step.len() {
        let lost_before = filter.lost_keys();
        insert(&filter, load.keys(1, step), load.threads);
        let context = format!("seed {seed}, step {step}: {filter:?}, {load:?}");
        if filter.lost_keys() > lost_before {
            last_loss = Some(step);
            assert!(
                MOST_OVERHEAD * load.bytes(STEPS_OF_A_KEY, step) > load.limit as f64,
                "needless loss, {context}"
            );
        }
        if last_loss.is_none_or(|then| step - then > STEPS_OF_A_WINDOW) {
            let mut live = load.keys(STEPS_OF_A_WINDOW + 1, step).step_by(97);
            assert!(live.all(|key| filter.contains(key)), "a loss is not counted, {context}");
        }
        let most_bytes = usual_bytes + MOST_OVERHEAD * load.bytes(2 * STEPS_OF_A_KEY, step);
        assert!(filter.memory_bytes() <= load.limit.min(most_bytes as u64), "too much memory, {context}");
        clock.pass(STEP_MS);
    }
    assert!(filter.memory_bytes() <= usual_bytes as u64, "seed {seed}: {filter:?} stays large, {load:?}");
    last_loss.is_some()
}

#[test]
fn keys_are_lost_only_to_other_keys_and_memory_follows_them() {
    let seeds = std::env::var("TOLLGATE_LOADS").map_or(20, |count| count.parse().unwrap());
    let with_loss = (0..seeds).filter(|&seed| play(seed)).count() as u64;
    assert!((1..seeds * 2 / 3).contains(&with_loss), "{with_loss} of {seeds} loads have filled the memory");
}

#[test]
fn a_burst_that_has_fitted_stays_while_few_keys_follow() {
    let mut fitted = 0;
    for expected in [1_000, 200_000] {
        for burst in (100_000..300_000).step_by(40_000) {
            let clock = TestClock::default();
            let filter = filter(expected, 1 << 20, &clock);
            insert(&filter, 0..burst, 1);
            let lost_in_burst = filter.lost_keys();
            fitted += u32::from(lost_in_burst == 0);
            for first in (burst..).step_by(50).take(STEPS_OF_A_KEY) {
                clock.pass(STEP_MS);
                insert(&filter, first..first + 50, 1);
            }
            assert_eq!(filter.lost_keys(), lost_in_burst, "{burst} keys for {expected} expected");
        }
    }
    assert!((4..10).contains(&fitted), "{fitted} bursts have fitted");
}

#[test]
fn a_filter_that_stays_overloaded_makes_good_use_of_its_memory() {
    const KEYS_PER_WINDOW: u64 = 500_000;
    const LIMIT: u64 = 1 << 20;
    let clock = TestClock::default();
    let filter = filter(10_000, LIMIT, &clock);
    for key in 0..3 * KEYS_PER_WINDOW {
        filter.insert(key);
        clock.pass(STEPS_OF_A_WINDOW as u64 * STEP_MS / KEYS_PER_WINDOW);
    }
    let held = 100 * (0..3 * KEYS_PER_WINDOW).step_by(100).filter(|key| filter.contains(key)).count();
    assert!(2.0 * held as f64 * BYTES_PER_KEY > LIMIT as f64, "{held} keys");
}

#[test]
fn a_key_takes_30_bits_and_33_if_a_twentieth_more_come() {
    const EXPECTED: u64 = 120_000;
    for (keys, most_bits) in [(EXPECTED, 30.0), (EXPECTED / 20 * 21, 33.0)] {
        let clock = TestClock::default();
        let filter = filter(EXPECTED, 64 << 20, &clock);
        let empty_bytes = filter.memory_bytes();
        let time_of = |key| key * STEPS_OF_A_WINDOW as u64 * STEP_MS / keys;
        let mut most_bytes = 0;
        for key in 0..3 * keys {
            filter.insert(key);
            clock.pass(time_of(key + 1) - time_of(key));
            most_bytes = most_bytes.max(filter.memory_bytes() - empty_bytes);
        }
        let bits = 8.0 * most_bytes as f64 / keys as f64;
        assert!(bits <= most_bits, "{bits} bits for each of {keys} keys");
    }
}

/// Each tenant comes once, and 95 % of the slots hold one whose key has not expired.
#[test]
fn expired_tenants_make_room_for_new_ones() {
    let clock = TestClock::default();
    let limiter = super::limiter::builder(&clock).max_tenants(5_000).key_limit(1).build().unwrap();
    for tenant in 0..20_000 {
        clock.pass(LONGEST_MS / 4_750);
        assert!(limiter.check(tenant, 0).is_ok(), "tenant {tenant}");
    }
    assert!((4_750..=5_000).contains(&limiter.tenants()));
}
