use super::bloom_filter::builder;
use super::{in_threads, random::Random, TestClock, WINDOW_MS};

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
