use super::bloom_filter::builder;
use super::{TestClock, WINDOW_MS, in_threads, limiter, random::Random};
use crate::Quota;
use std::collections::HashSet;

#[test]
fn many_keys_get_the_answers_of_single_calls() {
    for seed in 1..=8 {
        let mut random = Random::new(seed);
        let clock = TestClock::default();
        let single = builder(1 << seed, &clock).build().unwrap();
        let many = builder(1 << seed, &clock).build().unwrap();
        for _ in 0..100 {
            clock.pass(random.below(WINDOW_MS / 5));
            let count = [0, 1, 128, 129, random.below(600)][random.below(5) as usize];
            let keys: Vec<_> = (0..count).map(|_| random.below(20 << seed).to_string()).collect();
            let contained: Vec<_> = keys.iter().map(|key| single.contains(key)).collect();
            assert_eq!(many.contains_many(&keys), contained, "seed {seed}");
            if random.below(4) > 0 {
                let new: Vec<_> = keys.iter().map(|key| single.insert(key)).collect();
                assert_eq!(many.insert_many(&keys), new, "seed {seed}");
            }
        }
    }
}

#[test]
fn a_mixed_stream_leaves_the_filter_that_single_inserts_leave() {
    /// A call reads the clock once for so many keys.
    const CHUNK: usize = 128;
    for repeats_percent in [0, 10, 50, 90, 99] {
        let mut random = Random::new(repeats_percent + 1);
        let mut keys = vec![0];
        for new_key in 1..4_000 {
            // A repeat comes from its own group, or from up to several periods ago.
            let reach = [8, 2_000][random.below(2) as usize].min(new_key);
            let earlier_key = keys[(new_key - 1 - random.below(reach)) as usize];
            keys.push(if random.below(100) < repeats_percent { earlier_key } else { new_key });
        }
        // Ten periods end during the stream, which is a single call of `insert_many`.
        let stream = |clock: TestClock| {
            keys.iter().enumerate().map(move |(index, key)| {
                clock.pass(if index % CHUNK == 0 { WINDOW_MS / 9 } else { 0 });
                key
            })
        };
        let clocks = [TestClock::default(), TestClock::default()];
        let [single, many] = clocks.each_ref().map(|clock| builder(300, clock).build().unwrap());
        let new: Vec<_> = stream(clocks[0].clone()).map(|key| single.insert(key)).collect();
        assert_eq!(many.insert_many(stream(clocks[1].clone())), new, "{repeats_percent} % repeats");
        assert_eq!(many.snapshot().unwrap(), single.snapshot().unwrap(), "{repeats_percent} % repeats");
    }
}

#[test]
fn a_key_that_an_earlier_key_of_its_call_evicts_is_new() {
    const OLD_KEYS: u64 = 400_000;
    let clock = TestClock::default();
    let large = builder(3 * OLD_KEYS, &clock).build().unwrap();
    large.insert(0);
    // The restored layer takes all the memory, so it is evicted as soon as it is full.
    let max_bytes = large.memory_bytes() + 2_048;
    large.insert_many(0..OLD_KEYS);
    let snapshot = large.snapshot().unwrap();
    let restored = || builder(1_000, &clock).max_memory_bytes(max_bytes).restore(&snapshot).unwrap();
    let (single, many) = (restored(), restored());
    assert_eq!(many.lost_keys(), 0);

    let keys: Vec<_> = (0..20_000).flat_map(|old_key| [OLD_KEYS + old_key, old_key]).collect();
    let answers = many.insert_many(&keys);
    assert!(many.lost_keys() > 0);
    for (key, is_new) in keys.iter().zip(answers) {
        assert_eq!(is_new, single.insert(key), "key {key}");
    }
}

#[test]
fn a_key_is_new_to_one_of_the_threads_that_bring_many() {
    const KEYS: usize = 20_000;
    let filter = builder(100, &TestClock::default()).build().unwrap();
    let answers = in_threads(|_| filter.insert_many(0..KEYS));
    let winners: Vec<_> = (0..KEYS).map(|key| answers.iter().filter(|new| new[key]).count()).collect();
    assert_eq!(winners.iter().max(), Some(&1));
    assert!(winners.iter().sum::<usize>() > KEYS * 99 / 100);
    assert!(!filter.contains_many(0..KEYS).contains(&false));
}

#[test]
fn the_last_key_of_a_slow_iterator_stays_for_its_window() {
    let clock = TestClock::default();
    let filter = builder(100, &clock).build().unwrap();
    filter.insert_many((0..200).inspect(|_| _ = clock.pass(WINDOW_MS)));
    clock.pass(WINDOW_MS);
    assert!(filter.contains(199));
}

#[test]
fn many_keys_of_a_limiter_get_the_answers_of_single_checks() {
    let long_name = "a".repeat(100);
    let mut reasons = HashSet::new();
    for seed in 1..=12 {
        let mut random = Random::new(seed);
        let clock = TestClock::default();
        let limit = [0, 5, 64, 400, 20_000, 1 << 30][seed as usize % 6];
        let mut settings = limiter::builder(&clock).key_limit(limit).max_tenants(2).max_memory_bytes(1 << 20);
        if seed > 6 {
            settings = settings.quota(Quota::per_hour(300.0, 0.5).unwrap());
        }
        let [single, mut many] = [(); 2].map(|()| settings.clone().build().unwrap());
        for round in 0..150 {
            // Without a pause, the largest limit fills the memory.
            let most_ms = [1, WINDOW_MS / 20, WINDOW_MS / 20, WINDOW_MS][random.below(4) as usize];
            clock.pass(if limit > 20_000 { 0 } else { random.below(most_ms) });
            let tenant = ["acme", "acme", &long_name, "globex"][random.below(4) as usize];
            let count = [0, 1, 2, 64, 65, random.below(3 + limit.min(20_000))][random.below(6) as usize];
            let keys: Vec<_> = (0..count).map(|_| random.below(3 + 2 * limit)).collect();
            let answers: Vec<_> = keys.iter().map(|key| single.insert(tenant, key)).collect();
            let are_same = if round % 2 == 0 {
                many.check_many(tenant, &keys).into_iter().eq(answers.iter().map(|answer| answer.map(drop)))
            } else {
                many.insert_many(tenant, &keys) == answers
            };
            assert!(are_same, "seed {seed}, round {round}");
            assert_eq!(many.usage(tenant), single.usage(tenant), "seed {seed}, round {round}");
            assert_eq!(many.refused_for_room(), single.refused_for_room(), "seed {seed}, round {round}");
            reasons.extend(answers.iter().filter_map(|answer| Some(answer.err()?.reason())));
            for key in keys.iter().take(3) {
                assert_eq!(many.forget(tenant, key), single.forget(tenant, key));
            }
        }
        // Both have renewed the same keys.
        many = settings.restore(&many.snapshot().unwrap()).unwrap();
        clock.pass(WINDOW_MS);
        assert_eq!(many.usage("acme").active_keys, single.usage("acme").active_keys, "seed {seed}");
    }
    assert_eq!(reasons.len(), 4, "{reasons:?}");
}

#[test]
fn threads_that_bring_many_keys_fill_a_key_limit_exactly() {
    let limiter = limiter::builder(&TestClock::default()).key_limit(5_000).build().unwrap();
    let answers = in_threads(|_| limiter.check_many("acme", 0..20_000));
    for of_thread in &answers {
        assert!(of_thread.iter().enumerate().all(|(key, answer)| answer.is_ok() == (key < 5_000)));
    }
    assert_eq!(limiter.usage("acme").refusals, 15_000 * answers.len() as u64);
}

#[test]
fn each_of_many_keys_is_new_to_one_thread() {
    let limiter = limiter::builder(&TestClock::default()).key_limit(u64::MAX).build().unwrap();
    let answers = in_threads(|_| limiter.insert_many("acme", 0..5_000));
    for key in 0..5_000 {
        assert_eq!(answers.iter().filter(|of_thread| of_thread[key] == Ok(true)).count(), 1);
    }
}

#[test]
fn the_last_key_of_a_slow_iterator_stays_active_for_its_window() {
    let clock = TestClock::default();
    let limiter = limiter::builder(&clock).key_limit(1_000).build().unwrap();
    let _ = limiter.check_many("acme", (0..200).inspect(|_| _ = clock.pass(WINDOW_MS)));
    clock.pass(WINDOW_MS);
    assert!(limiter.is_active("acme", 199));
}
