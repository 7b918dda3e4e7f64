//! Many keys in one call, and those of a pinned principal, get the answers of one call for each
//! key.

use super::{HOUR, PERIOD, builder, engine, quota};
use crate::random::Random;
use tollgate::{ConfigBuilder, Decision, Engine, Limiter, Principal};

/// A way to ask about the keys of one request.
type Way = fn(&Engine, &Principal, Option<u64>, &[u64], u64) -> Vec<Decision>;

const ONE_BY_ONE: Way = |engine, id, source, keys, now| {
    let track = |&key: &u64| match source {
        Some(source) => engine.track_from(id, source, key, now),
        None => engine.track(id, key, now),
    };
    keys.iter().map(track).collect()
};

const MANY: Way = |engine, id, source, keys, now| {
    let mut decisions = vec![Decision::Throttled { retry_after_ms: 0 }; keys.len()];
    match source {
        Some(source) => engine.track_many_from(id, source, keys, now, &mut decisions),
        None => engine.track_many(id, keys, now, &mut decisions),
    }
    decisions
};

const PINNED: Way = |engine, id, source, keys, now| {
    let mut pinned = engine.pin(id, now);
    let track = |&key: &u64| match source {
        Some(source) => pinned.track_from(source, key),
        None => pinned.track(key),
    };
    keys.iter().map(track).collect()
};

/// Settings that make false positives, refusals and evictions common.
fn configs() -> Vec<ConfigBuilder> {
    let limited = || builder().default_quota(quota(3_000.0, 0.3));
    vec![
        builder(),
        builder().false_positive_rate(0.5).layers(3),
        limited(),
        builder().default_key_limit(Some(1_500)),
        limited().limiter(Limiter::Windowed),
        builder()
            .window_ms(12 * HOUR)
            .layers(64)
            .false_positive_rate(1e-6)
            .max_principals(3)
            .max_memory_bytes(1 << 20),
    ]
}

/// Gives the same random requests to two engines, and compares all that they say.
fn compare_with_single_calls(way: Way) {
    let mut kinds = std::collections::HashMap::new();
    let mut evicted_layers = 0;
    for (round, config) in (0..).zip(configs()) {
        let engines = [engine(config.clone()), engine(config)];
        let mut random = Random::new(round);
        let ids = ["a", "b", "c"].map(|name| engines[0].intern(name, 0));
        let mut now = HOUR;
        for request in 0..2_500 {
            now += if request % 1200 == 1199 { 3 * HOUR } else { random.below(PERIOD / 150) };
            if request % 400 == 399 {
                assert_eq!(engines[0].sweep(now), engines[1].sweep(now));
            }
            let user = random.below(3) as usize;
            // One user stays in its table, one repeats its keys, and one floods.
            let distinct = [50, 2_000, 1 << 40][user];
            let count = [0, 1, 2, 63, 64, 65, 129, 700][random.below(8) as usize];
            let keys: Vec<_> = (0..count).map(|_| random.below(distinct)).collect();
            let source = Some(random.below(200)).filter(|source| source % 2 == 0);
            let expected = ONE_BY_ONE(&engines[0], &ids[user], source, &keys, now);
            assert_eq!(way(&engines[1], &ids[user], source, &keys, now), expected, "{round}, {request}");
            for decision in &expected {
                *kinds.entry(std::mem::discriminant(decision)).or_insert(0) += 1;
            }
            // No keys are a call, too.
            engines.iter().for_each(|engine| _ = engine.touch(&ids[user], u64::MAX, now));
        }
        let [single, other] = engines.each_ref().map(|engine| format!("{:?}", engine.totals(now)));
        assert_eq!(other, single, "{round}");
        assert!(engines[0].snapshot(now) == engines[1].snapshot(now), "{round}: the snapshots differ");
        evicted_layers += engines[0].totals(now).evicted_layers;
    }
    assert!(kinds.len() == 3 && kinds.values().all(|&count| count > 100), "{kinds:?}");
    assert!(evicted_layers > 0);
}

#[test]
fn many_keys_get_the_answers_of_one_call_each() {
    compare_with_single_calls(MANY);
}

#[test]
fn a_pinned_principal_gets_the_answers_of_one_call_each() {
    compare_with_single_calls(PINNED);
}

#[test]
fn a_pinned_principal_sees_what_other_calls_have_changed() {
    let engine = engine(builder().default_quota(quota(2.0, 1.0)));
    let alice = &engine.intern("alice", 0);
    let mut pinned = engine.pin(alice, 0);
    assert_eq!(engine.track(alice, 1, 0), Decision::Admitted);
    assert_eq!(pinned.track(1), Decision::Known);
    assert_eq!(engine.track(alice, 2, 0), Decision::Admitted);
    std::assert_matches!(pinned.track(3), Decision::Throttled { .. });
    assert_eq!(engine.sweep(5 * HOUR).principals, 1);
    assert_eq!(pinned.track(4), Decision::Admitted);
}

#[test]
#[should_panic(expected = "each key needs a place")]
fn too_few_places_for_the_decisions_are_refused() {
    let engine = engine(builder());
    engine.track_many(&engine.intern("alice", 0), &[1, 2], 0, &mut [Decision::Known]);
}

#[test]
fn a_principal_that_is_swept_while_it_is_pinned_counts_for_nobody_else() {
    let engine = engine(builder().max_principals(1));
    let alice = engine.intern("alice", 0);
    let mut pinned = engine.pin(&alice, 0);
    assert_eq!([pinned.track(1), pinned.track(1)], [Decision::Admitted, Decision::Known]);
    assert_eq!(engine.sweep(HOUR).principals, 1);
    let bob = &engine.intern("bob", HOUR);
    assert_eq!(engine.track(bob, 1, HOUR), Decision::Admitted);
    std::assert_matches!(pinned.track(1), Decision::Throttled { .. });
    drop(pinned);
    assert_eq!(engine.stats(bob, HOUR).known, 0);
    assert_eq!(engine.totals(HOUR).stats.known, 1);
}

/// Each wait sleeps a hundred times. Linux counts how often a thread has slept, whatever the load.
#[cfg(target_os = "linux")]
#[test]
fn calls_wait_only_once_for_memory_that_a_pinned_principal_holds() {
    let sleeps = || {
        let status = std::fs::read_to_string("/proc/thread-self/status").unwrap();
        let count = status.lines().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"));
        count.unwrap().trim().parse::<u64>().unwrap()
    };
    let engine = engine(builder().max_principals(1000).max_memory_bytes(1 << 20));
    let [large, small] = ["large", "small"].map(|name| engine.intern(name, 0));
    assert_eq!(engine.track(&small, u64::MAX, 0), Decision::Admitted);
    (0..120_000).for_each(|key| _ = engine.track(&large, key, 0));
    super::fill_with_a_name(&engine, 40, 0);
    let pinned = engine.pin(&large, 0);
    let before = sleeps();
    (0..100).for_each(|key| assert_eq!(engine.track(&small, key, key * 1000), Decision::Admitted));
    let slept = sleeps() - before;
    assert!(slept < 1000, "slept {slept} times");
    assert!(!engine.contains(&small, 99, 99_000), "there was memory, so the test showed nothing");
    drop(pinned);
    assert_eq!([0; 2].map(|_| engine.track(&small, 99, 99_000)), [Decision::Admitted, Decision::Known]);
}

/// A single new key mostly goes through the descriptor, and a call with two keys always takes a
/// swap. Calls with a source then show whether the bucket's reserve is the same, too.
#[test]
fn keys_of_a_descriptor_are_charged_and_counted_like_those_of_a_swap() {
    for seed in 0..60 {
        let mut random = Random::new(seed);
        let per_hour = [1e3, 1e5, 1e7][random.below(3) as usize];
        let burst = [0.0, 0.01, 1.0][random.below(3) as usize];
        let key_limit = [None, Some(200), Some(20_000)][random.below(3) as usize];
        let config = builder().monotonic_clock(true).default_key_limit(key_limit);
        let [single, double] = [0; 2].map(|_| engine(config.clone().default_quota(quota(per_hour, burst))));
        let [alice, _] = [&single, &double].map(|engine| engine.intern("alice", 0));
        let mut now = 0;
        for key in 0..5_000 {
            now += random.below([1, 3, 100, 20_000][key as usize / 250 % 4]);
            if key % 100 >= 90 {
                assert_eq!(
                    single.track_from(&alice, 1, key, now),
                    double.track_from(&alice, 1, key, now),
                    "seed {seed}"
                );
                continue;
            }
            let mut decisions = [Decision::Throttled { retry_after_ms: 0 }; 2];
            double.track_many(&alice, &[key; 2], now, &mut decisions);
            assert_eq!(single.track(&alice, key, now), decisions[0], "seed {seed}, key {key}");
            if key % 10 == 0 {
                let [one, other] = [&single, &double].map(|engine| {
                    let stats = engine.stats(&alice, now);
                    (stats.admitted, stats.live_pids, stats.tokens, engine.wait_ms_from(&alice, 1, 3, now))
                });
                assert_eq!(one, other, "seed {seed}, key {key}");
            }
        }
    }
}
