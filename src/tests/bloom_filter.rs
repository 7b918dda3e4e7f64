use super::{LONGEST_MS, TestClock, WINDOW, WINDOW_MS, in_threads, random::Random};
use crate::{LayeredBloomFilter, LayeredBloomFilterBuilder};
use std::collections::{HashMap, HashSet};
use std::time::Duration;

pub(super) fn builder(expected_keys: u64, clock: &TestClock) -> LayeredBloomFilterBuilder {
    LayeredBloomFilter::builder(expected_keys, WINDOW, 0.001).clock(clock.reader())
}

#[test]
fn without_a_memory_limit_a_filter_grows_and_loses_no_key() {
    const KEYS: u64 = 8_000_000;
    let clock = TestClock::default();
    let filter = LayeredBloomFilter::builder(1_000, WINDOW, 0.000_001).clock(clock.reader()).build().unwrap();
    (0..KEYS).for_each(|key| _ = filter.insert(key));
    assert_eq!(filter.lost_keys(), 0);
    assert!((0..KEYS).step_by(1_000).all(|key| filter.contains(key)));
    assert!((64 << 20..40 * KEYS).contains(&filter.memory_bytes()), "{}", filter.memory_bytes());
}

#[test]
fn answers_agree_with_an_exact_map() {
    for seed in 1..=12 {
        let mut random = Random::new(seed);
        let clock = TestClock::default();
        clock.pass(random.below(1 << 50));
        let filter = builder(1 << random.below(12), &clock).build().unwrap();
        let mut inserted_ms = HashMap::new();
        let mut absent = 0;
        let mut false_positives = 0;
        for _ in 0..20_000 {
            let now_ms = clock.pass_some(&mut random);
            let key = random.below(8 << seed);
            let age_ms = inserted_ms.get(&key).map_or(u64::MAX, |then_ms| now_ms - then_ms);
            let is_contained = filter.contains(key);
            assert!(is_contained || age_ms > WINDOW_MS, "seed {seed}: lost after {age_ms} ms");
            if age_ms >= LONGEST_MS {
                absent += 1;
                false_positives += u64::from(is_contained);
            }
            if random.below(3) > 0 {
                assert_eq!(filter.insert(key), !is_contained, "seed {seed}");
                inserted_ms.insert(key, now_ms);
            }
        }
        assert!(false_positives <= 5 + absent / 1000, "seed {seed}: {false_positives} of {absent}");
        assert_eq!(filter.lost_keys(), 0, "seed {seed}");
    }
}

#[test]
fn the_last_key_of_a_period_stays_for_the_whole_window() {
    for window_ms in [1_000_u64, 1_001, 30 * 24 * WINDOW_MS] {
        let clock = TestClock::default();
        let window = Duration::from_millis(window_ms);
        let filter = LayeredBloomFilter::builder(1_000, window, 0.001).clock(clock.reader()).build().unwrap();
        (0..100).for_each(|key| _ = filter.insert(key));
        clock.pass(window_ms.div_ceil(3) - 1);
        assert!(filter.insert("last"));
        clock.pass(window_ms);
        assert!(filter.contains("last") && filter.contains(b"last"), "{window:?}");
        clock.pass(3);
        assert!(!filter.contains("last"), "{window:?}");
    }
}

#[test]
fn the_expected_keys_fit_into_the_least_limit_and_an_insert_frees_them() {
    const KEYS: u64 = 360_000;
    let clock = TestClock::default();
    let error = builder(KEYS, &clock).max_memory_bytes(1 << 20).build().unwrap_err();
    let least_bytes = error.range.split(' ').next().unwrap().parse().unwrap();
    assert!(least_bytes < 5 * KEYS, "{error}");
    let filter = builder(KEYS, &clock).max_memory_bytes(least_bytes).build().unwrap();
    filter.insert(0);
    let bytes_with_one_key = filter.memory_bytes();
    for key in 0..3 * KEYS {
        clock.pass(WINDOW_MS / KEYS);
        filter.insert(key);
        assert!(filter.contains(key.saturating_sub(KEYS)));
    }
    assert_eq!(filter.lost_keys(), 0);
    clock.pass(2 * WINDOW_MS);
    assert!(!filter.contains(0) && filter.insert(0));
    assert_eq!(filter.memory_bytes(), bytes_with_one_key);
}

#[test]
fn beyond_the_limit_the_loss_is_counted() {
    const KEYS: u64 = 500_000;
    const LIMIT: u64 = 1 << 20;
    let filter = builder(1_000, &TestClock::default()).max_memory_bytes(LIMIT).build().unwrap();
    let mut most_bytes = 0;
    for key in 0..KEYS {
        filter.insert(key);
        most_bytes = most_bytes.max(filter.memory_bytes());
        assert!(filter.lost_keys() == 0 || most_bytes > LIMIT / 4 * 3);
    }
    assert!(most_bytes <= LIMIT);
    let missing = (0..KEYS).filter(|key| !filter.contains(key)).count() as u64;
    assert!(missing > 0 && missing.abs_diff(filter.lost_keys()) < missing / 100, "{missing}, {filter:?}");
    assert!((KEYS..KEYS + 100_000).filter(|key| filter.contains(key)).count() <= 100);
}

#[test]
fn a_key_is_new_to_one_thread_while_layers_grow_and_rotate() {
    const KEYS: u64 = 50_000;
    let clock = TestClock::default();
    let filter = builder(100, &clock).build().unwrap();
    let insert = |key: &u64| {
        clock.pass(WINDOW_MS / KEYS / 8);
        filter.insert(key)
    };
    let new = in_threads(|_| (0..KEYS).filter(insert).collect::<Vec<_>>()).concat();
    assert_eq!(new.len(), new.iter().collect::<HashSet<_>>().len());
    assert!(new.len() as u64 > KEYS * 99 / 100);
    assert!((0..KEYS).all(|key| filter.contains(key)));
}

#[test]
fn errors_name_the_argument() {
    let error = |keys, window, rate| LayeredBloomFilter::new(keys, window, rate).unwrap_err().to_string();
    assert_eq!(error(0, WINDOW, 0.01), "expected_keys = 0: must be 1 to 10000000000");
    assert_eq!(error(1, Duration::from_millis(5), 0.01), "window = 5ms: must be 1 second to 30 days");
    assert!(error(1, Duration::MAX, 0.01).starts_with("window = "));
    assert_eq!(error(1, WINDOW, f64::NAN), "false_positive_rate = NaN: must be 0.000001 to 0.5");
}

#[test]
fn lookups_free_each_expired_layer_of_a_filter_that_gets_no_inserts() {
    const PERIOD_MS: u64 = WINDOW_MS / 3;
    let lookups: [fn(&LayeredBloomFilter, u64) -> bool; 2] =
        [|filter, key| filter.contains(key), |filter, key| filter.contains_many([key, key])[0]];
    for contains in lookups {
        let clock = TestClock::default();
        let filter = builder(100_000, &clock).build().unwrap();
        let empty_bytes = filter.memory_bytes();
        filter.insert(1);
        clock.pass(PERIOD_MS);
        filter.insert(2);
        let full_bytes = filter.memory_bytes();
        clock.pass(3 * PERIOD_MS);
        assert!(!contains(&filter, 1) && contains(&filter, 2));
        assert!(filter.memory_bytes() < full_bytes * 2 / 3);
        assert_eq!(filter.estimated_keys(), 1);
        clock.pass(PERIOD_MS);
        assert!(!contains(&filter, 2));
        assert_eq!((filter.memory_bytes(), filter.lost_keys()), (empty_bytes, 0));
        assert!(filter.insert(2) && !filter.insert(2));
        assert_eq!(filter.estimated_keys(), 1);
    }
}

/// A swap is not wait-free.
#[test]
fn a_lookup_takes_no_swap_for_a_third_of_a_window_after_an_insert() {
    const PERIOD_MS: u64 = WINDOW_MS / 3;
    let clock = TestClock::default();
    let filter = builder(100, &clock).build().unwrap();
    filter.insert(1);
    clock.pass(3 * PERIOD_MS);
    filter.insert(2);
    clock.pass(PERIOD_MS - 1);
    filter.insert(3);
    clock.pass(PERIOD_MS);
    let swaps = crate::sync::SWAPS.get();
    assert!(!filter.contains(1) && filter.contains_many([2, 3]) == [true, true]);
    assert_eq!(crate::sync::SWAPS.get(), swaps);
}
