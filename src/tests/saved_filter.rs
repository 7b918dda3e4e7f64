use super::bloom_filter::builder;
use super::{LONGEST_MS, TestClock, WINDOW_MS, limiter, random::Random};
use std::collections::HashMap;
use std::fs;
use std::io::ErrorKind;
use std::net::IpAddr;

#[test]
fn keys_and_their_count_agree_with_an_exact_map_across_restores() {
    for seed in 1..=8 {
        let mut random = Random::new(seed);
        let clock = TestClock::default();
        let mut filter = builder(100, &clock).build().unwrap();
        let mut inserted_ms = HashMap::new();
        for _ in 0..12 {
            for _ in 0..random.below(2_000) {
                let key = random.below(20 << seed);
                inserted_ms.insert(key, clock.pass(random.below(2_000)));
                filter.insert(key);
            }
            let snapshot = filter.snapshot().unwrap();
            let now_ms = clock.pass(random.below(WINDOW_MS));
            filter = builder(1 << random.below(14), &clock).restore(&snapshot).unwrap();
            let mut held = 0_u64;
            let mut false_positives = 0;
            for (key, then_ms) in &inserted_ms {
                match (filter.contains(key), now_ms - then_ms) {
                    (true, LONGEST_MS..) => false_positives += 1,
                    (true, _) => held += 1,
                    (false, age_ms) => assert!(age_ms > WINDOW_MS, "seed {seed}: lost after {age_ms} ms"),
                }
            }
            assert!(false_positives <= 3 + inserted_ms.len() / 1000, "seed {seed}");
            assert!(filter.estimated_keys().abs_diff(held) <= 2 + held / 200, "seed {seed}: {held}");
            assert_eq!(filter.lost_keys(), 0, "seed {seed}");
        }
    }
}

#[test]
fn a_restored_filter_sizes_its_layers_like_a_new_one() {
    let settings = builder(100_000, &TestClock::default());
    let new = settings.clone().build().unwrap();
    let restored = settings.restore(&new.snapshot().unwrap()).unwrap();
    assert_eq!(new.insert_many(0..1_000), restored.insert_many(0..1_000));
    assert_eq!(new.memory_bytes(), restored.memory_bytes());
}

#[test]
fn keys_that_no_longer_fit_count_as_lost_also_after_the_next_restore() {
    const KEYS: u64 = 450_000;
    let clock = TestClock::default();
    let large = builder(KEYS, &clock).build().unwrap();
    large.insert_many((0..KEYS).inspect(|_| _ = clock.pass(WINDOW_MS / KEYS)));
    let small = builder(1, &clock).max_memory_bytes(1 << 20).restore(&large.snapshot().unwrap()).unwrap();
    let missing = (0..KEYS).filter(|key| !small.contains(key)).count() as u64;
    assert!(missing.abs_diff(small.lost_keys()) < missing / 100, "{missing}, {small:?}");
    assert!(small.contains(KEYS - 1));
    let again = builder(KEYS, &clock).restore(&small.snapshot().unwrap()).unwrap();
    assert_eq!(again.lost_keys(), small.lost_keys());
}

#[test]
fn a_snapshot_that_is_cut_or_changed_anywhere_is_refused() {
    let settings = builder(1, &TestClock::default());
    let snapshot = settings.clone().build().unwrap().snapshot().unwrap();
    let mut random = Random::new(1);
    for at in 0..snapshot.len() {
        let mut changed = snapshot.clone();
        changed[at] ^= 1 << random.below(8);
        for bytes in [&changed, &snapshot[..at]] {
            let error = settings.clone().restore(bytes).unwrap_err();
            assert!(error.downcast::<crate::SnapshotError>().is_ok(), "byte {at}");
        }
    }
}

#[test]
fn a_file_of_the_other_type_is_named_and_kept() {
    let path = std::env::temp_dir().join(format!("tollgate-filter-{}", std::process::id()));
    let of_filter = builder(1, &TestClock::default());
    let of_limiter = limiter::builder(&TestClock::default()).key_limit(1);
    let filter = of_filter.clone().restore_file(&path).unwrap();
    assert!(filter.insert("order"));
    filter.save(&path).unwrap();
    let error = of_limiter.clone().restore_file(&path).unwrap_err();
    assert_eq!(error.to_string(), "this is a snapshot of a LayeredBloomFilter, not of a KeyLimiter");
    assert!(of_filter.clone().restore_file(&path).unwrap().contains("order"));

    let saved = super::STORED_LIMITER;
    fs::write(&path, saved).unwrap();
    let error = of_filter.restore_file(&path).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::InvalidData);
    assert!(error.to_string().starts_with("this is a snapshot of a KeyLimiter"), "{error}");
    assert_eq!(fs::read(&path).unwrap(), saved);
    fs::remove_file(&path).unwrap();
}

/// Rust wrote the sample, with a window of an hour. C++ and Java open it, too. Never write it
/// again.
///
/// The integers 0 to 199 came 30 minutes before the save. These came just before it: -1, `zoë`,
/// the addresses 192.0.2.1 and 2001:db8::1, and the `u128` 0x00112233445566778899aabbccddeeff.
#[test]
fn a_stored_file_keeps_its_keys_and_their_ages() {
    let clock = TestClock::default();
    // The sample was saved at this time.
    clock.pass(30 * 60_000);
    let filter = builder(1_000, &clock).restore(super::STORED_FILTER).unwrap();
    assert_eq!(filter.contains_many(0..400), [[true; 200], [false; 200]].concat());
    assert_eq!(filter.estimated_keys(), 205);
    clock.pass(WINDOW_MS);
    assert_eq!(filter.estimated_keys(), 5);
    assert!(filter.contains(-1) && filter.contains("zoë"));
    assert!(filter.contains(0x0011_2233_4455_6677_8899_aabb_ccdd_eeff_u128));
    let addresses: [IpAddr; 2] = ["192.0.2.1", "2001:db8::1"].map(|text| text.parse().unwrap());
    assert_eq!(filter.contains_many(addresses.iter()), [true, true]);
}
