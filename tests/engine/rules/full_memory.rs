//! Key limits at real size, and when the memory is full.

use super::{HOUR, PERIOD, admitted, builder, engine};
use crate::random::Random;
use std::collections::HashMap;
use std::ops::Range;
use tollgate::{ConfigBuilder, Decision, Engine, Principal, Refusal};

const MEBIBYTE: u64 = 1 << 20;

fn small(key_limit: u64) -> ConfigBuilder {
    builder().max_memory_bytes(MEBIBYTE).max_principals(200).default_key_limit(Some(key_limit))
}

/// How many of the keys pass, in one call.
fn passed(engine: &Engine, id: &Principal, keys: Range<u64>, now: u64) -> u64 {
    let keys: Vec<_> = keys.collect();
    let mut decisions = vec![Decision::Throttled { retry_after_ms: 0 }; keys.len()];
    engine.track_many(id, &keys, now, &mut decisions);
    decisions.iter().filter(|decision| matches!(decision, Decision::Known | Decision::Admitted)).count()
        as u64
}

fn tenants(engine: &Engine, count: u64, now: u64) -> Vec<Principal> {
    (0..count).map(|n| engine.intern(&format!("tenant-{n}"), now)).collect()
}

/// One tenant: its limit, and when each key last passed.
struct Tenant {
    limit: u64,
    passed_ms: HashMap<u64, u64>,
}

impl Tenant {
    fn passed_within(&self, span: u64, now: u64) -> u64 {
        self.passed_ms.values().filter(|&&passed| now - passed < span).count() as u64
    }

    /// Makes a call, and checks its answer. Returns the reason if the key is refused.
    fn track(&mut self, engine: &Engine, id: &Principal, key: u64, now: u64) -> Option<Refusal> {
        let age = self.passed_ms.get(&key).map_or(u64::MAX, |passed| now - passed);
        let decision = engine.track(id, key, now);
        assert!(age > 3 * PERIOD || decision == Decision::Known, "{key} is active: {decision:?}");
        assert!(age < HOUR || decision != Decision::Known, "{key} is a false positive");
        if !matches!(decision, Decision::Throttled { .. }) {
            self.passed_ms.insert(key, now);
            return None;
        }
        let reason = engine.refusal(id, None, key, now).expect("a reason");
        let is_at_limit = engine.stats(id, now).live_pids == self.limit;
        assert_eq!(reason, if is_at_limit { Refusal::KeyLimit } else { Refusal::Memory });
        Some(reason)
    }
}

/// Tenants want more keys than the memory holds. Keys come, go and end, a tenant without a limit
/// floods, and the host restarts. Each answer is compared with an exact model.
#[test]
fn a_full_memory_refuses_only_new_keys_and_says_so() {
    const STEP: u64 = 10 * 60_000;
    let limits = [40, 1_000, 1_000, 3_000, 20_000, 20_000_000, 20_000_000];
    let set_limits = |engine: &Engine, now| {
        for (n, &limit) in limits.iter().enumerate() {
            engine.set_key_limit(&format!("tenant-{n}"), Some(limit), now).unwrap();
        }
        engine.set_key_limit("flood", None, now).unwrap();
    };
    // The slots take a quarter of the memory, so that it is full sooner.
    let mut engine = engine(small(0).max_principals(1_600));
    set_limits(&engine, 0);
    let mut models = limits.map(|limit| Tenant { limit, passed_ms: HashMap::new() });
    let mut random = Random::new(47);
    let mut reasons = Vec::new();
    for step in 0..18 {
        let now = step * STEP;
        passed(&engine, &engine.intern("flood", now), step << 20..(step << 20) + 2_000, now);
        for (model, id) in models.iter_mut().zip(tenants(&engine, 7, now)) {
            let demand = (2 * model.limit).min(60_000);
            for _ in 0..demand / 4 {
                let key = step * demand / 30 + random.below(demand);
                reasons.extend(model.track(&engine, &id, key, now));
                if random.below(50) == 0 {
                    assert_eq!(
                        engine.forget(&id, key, now).unwrap(),
                        model.passed_ms.get(&key) == Some(&now)
                    );
                    model.passed_ms.remove(&key);
                }
            }
            let count = engine.stats(&id, now).live_pids;
            let allowed =
                model.passed_within(3 * PERIOD, now)..=model.passed_within(HOUR, now).min(model.limit);
            assert!(allowed.contains(&count), "step {step}: {count} counted, {allowed:?} active");
        }
        assert!(engine.totals(now).memory_bytes <= MEBIBYTE);
        if step % 3 == 0 {
            engine.sweep(now);
        }
        if step == 11 {
            let for_memory = reasons.iter().filter(|&&reason| reason == Refusal::Memory).count();
            assert!(
                for_memory > 1_000 && reasons.len() - for_memory > 1_000,
                "{for_memory} of {}",
                reasons.len()
            );
            assert_eq!(engine.refused_for_memory(), for_memory as u64);
            engine = Engine::restore(engine.config().clone(), &engine.snapshot(now), now).unwrap().0;
            set_limits(&engine, now);
        }
    }
}

#[test]
fn the_calculated_memory_keeps_each_limit_while_keys_come_and_go() {
    for (count, keys) in [(1_000, 3), (100, 1_000), (20, 5_000), (1, 150_000)] {
        let config = builder().max_principals(count).default_key_limit(Some(keys));
        let bytes = config.clone().build().unwrap().memory_for_keys(count, keys);
        let engine = engine(config.max_memory_bytes(bytes));
        for hour in 0..3 {
            for id in tenants(&engine, count.into(), hour * HOUR) {
                let first = hour << 32;
                assert_eq!(passed(&engine, &id, first..first + keys + 5, hour * HOUR), keys);
            }
        }
        assert_eq!(engine.totals(0).overflow_interns + engine.refused_for_memory(), 0);
    }
}

#[test]
fn an_active_key_takes_at_most_sixteen_bytes_from_a_thousand_on() {
    let engine = engine(builder().default_key_limit(Some(20_000_000)));
    let alice = &engine.intern("alice", 0);
    let mut most = 0.0;
    for keys in (100..=100_000).step_by(100) {
        assert_eq!(passed(&engine, alice, keys - 100..keys, 0), 100);
        if keys >= 1_000 {
            most = f64::max(most, engine.stats(alice, 0).bytes as f64 / keys as f64);
        }
    }
    println!("at most {most:.1} bytes for a key");
    assert!(most <= 16.0, "{most} bytes for a key");
}

/// Chance weighs most if a table has few pages, or small ones after it has shrunk.
#[test]
fn a_table_needs_no_further_byte_while_its_keys_are_replaced() {
    for (seed, (most, keys)) in
        (0..).zip([(4_097, 4_097), (8_000, 8_000), (5_000, 400), (20_000, 128), (20_000, 4_000)])
    {
        let engine = engine(builder().seed(seed).default_key_limit(Some(most)));
        let alice = &engine.intern("alice", 0);
        assert_eq!(passed(&engine, alice, 0..most, 0), most);
        // A sweep leaves room for a third more.
        (keys * 3 / 4..most).for_each(|key| assert!(engine.forget(alice, key, 0).unwrap()));
        engine.sweep(0);
        let bytes = engine.stats(alice, 0).bytes;
        assert_eq!(passed(&engine, alice, 0..keys, 0), keys);
        for key in 0..100_000 {
            assert!(engine.forget(alice, key, 0).unwrap());
            assert_eq!(engine.track(alice, keys + key, 0), Decision::Admitted);
        }
        assert_eq!(engine.stats(alice, 0).bytes, bytes, "{keys} of once {most} keys");
    }
}

/// The limit that the top of src/snapshot.rs states.
#[test]
fn a_table_without_spare_bytes_refuses_few_logins_and_counts_them() {
    const KEYS: u64 = 200_000;
    let before = engine(small(KEYS).max_memory_bytes(4 * MEBIBYTE));
    assert_eq!(passed(&before, &before.intern("alice", 0), 0..KEYS, 0), KEYS);
    let (engine, _) = Engine::restore(small(KEYS).build().unwrap(), &before.snapshot(0), 0).unwrap();
    let alice = &engine.intern("alice", 0);
    let mut refused = 0;
    for key in (0..KEYS / 10).filter(|&key| engine.forget(alice, key, 0).unwrap()) {
        if engine.track(alice, KEYS + key, 0) != Decision::Admitted {
            assert_eq!(engine.refusal(alice, None, KEYS + key, 0), Some(Refusal::Memory));
            refused += 1;
        }
    }
    let live = engine.stats(alice, 0).live_pids;
    println!("{refused} refused, {live} live");
    assert!((1..live / 50).contains(&refused), "{refused} refused, {live} live");
    assert_eq!(engine.refused_for_memory(), refused);
}

#[test]
fn a_flood_gains_no_key() {
    let engine = engine(builder().default_key_limit(Some(50_000)).false_positive_rate(0.5));
    let alice = &engine.intern("alice", 0);
    assert_eq!(passed(&engine, alice, 0..1_000_000, 0), 50_000);
}

/// A page has stamps for about a thousand periods, and must then be rebuilt.
#[test]
fn active_keys_last_for_weeks_in_a_memory_without_a_free_byte() {
    let engine = engine(small(MEBIBYTE));
    let [alice, bob] = ["alice", "bob"].map(|name| engine.intern(name, 0));
    assert_eq!(passed(&engine, &alice, 0..200, 0), 200);
    passed(&engine, &bob, 0..70_000, 0);
    super::fill_with_a_name(&engine, 0, 0);
    assert_eq!(engine.totals(0).memory_bytes, MEBIBYTE);
    for now in (1..2_500).map(|period| period * PERIOD) {
        // Bob keeps his table, and with it the memory.
        assert_eq!(engine.track(&bob, 69_999, now), Decision::Known);
        assert_eq!(admitted(&engine, &alice, 0..200, now), 0);
        assert_eq!(engine.stats(&alice, now).live_pids, 200);
    }
    assert_eq!(engine.totals(0).stats.throttled, 0);
}

#[test]
fn memory_comes_back_when_keys_expire_with_or_without_a_sweep() {
    for is_swept in [false, true] {
        let engine = engine(small(MEBIBYTE));
        let [alice, bob] = ["alice", "bob"].map(|name| engine.intern(name, 0));
        assert!(passed(&engine, &alice, 0..130_000, 0) < 130_000);
        assert!(passed(&engine, &bob, 0..50_000, 0) < 50_000);
        if is_swept {
            assert_eq!(passed(&engine, &alice, 0..100, 3 * PERIOD), 100);
            engine.sweep(HOUR);
            assert!((0..100).all(|key| engine.contains(&alice, key, HOUR)));
        }
        assert_eq!(passed(&engine, &engine.intern("bob", HOUR), 0..50_000, HOUR), 50_000);
    }
}

#[test]
fn keys_that_came_before_the_limit_are_not_evicted_and_count_once() {
    let engine = engine(small(0).default_key_limit(None).false_positive_rate(1e-6));
    let [alice, flood] = ["alice", "flood"].map(|name| engine.intern(name, 0));
    assert_eq!(admitted(&engine, &alice, 0..20_000, 0), 20_000);
    engine.set_key_limit("alice", Some(20_000), 0).unwrap();
    for period in 0..6 {
        let now = period * PERIOD;
        passed(&engine, &flood, period << 20..(period << 20) + 60_000, now);
        assert_eq!(passed(&engine, &alice, 20_000..21_000, now), 0);
        assert_eq!(passed(&engine, &alice, 0..20_000, now), 20_000);
        assert_eq!(engine.stats(&alice, now).live_pids, 20_000);
    }
    assert!(engine.totals(0).evicted_layers > 0);
    // Without the limit they stay known, too.
    engine.clear_key_limit("alice", 0);
    for now in (6..12).map(|period| period * PERIOD) {
        assert_eq!(admitted(&engine, &alice, 0..20_000, now), 0);
    }
}

#[test]
fn a_restore_with_less_memory_keeps_the_newest_keys_of_each_tenant() {
    for key_limit in [None, Some(10_000)] {
        let config = || builder().max_principals(100).default_key_limit(key_limit).false_positive_rate(1e-6);
        let before = engine(config());
        for period in 0..4 {
            for id in tenants(&before, 100, period * PERIOD) {
                passed(&before, &id, period * 400..(period + 1) * 400, period * PERIOD);
            }
        }
        let now = 3 * PERIOD;
        let less = config().max_memory_bytes(MEBIBYTE).build().unwrap();
        let (after, restored) = Engine::restore(less, &before.snapshot(now), now).unwrap();
        assert!(restored.principals_left_out == 0 && restored.layers_left_out > 0, "{restored:?}");
        for id in tenants(&after, 100, now) {
            assert!((1_200..1_600).all(|key| after.contains(&id, key, now)));
        }
    }
}

#[test]
fn a_restore_with_a_tenth_less_memory_takes_a_little_from_each_of_the_largest_tenants() {
    for sizes in [vec![200_000], vec![2_000; 100], [vec![200_000], vec![500; 20]].concat()] {
        let config = || builder().max_principals(100).default_key_limit(Some(200_000));
        let before = engine(config());
        for (id, &keys) in tenants(&before, 100, 0).into_iter().zip(&sizes) {
            assert_eq!(admitted(&before, &id, 0..keys, 0), keys);
        }
        let snapshot = before.snapshot(0);
        let (whole, _) = Engine::restore(config().build().unwrap(), &snapshot, 0).unwrap();
        // With a byte less, the tables do without their spare bytes, and still hold all keys.
        let barely = config().max_memory_bytes(whole.totals(0).memory_bytes - 1).build().unwrap();
        let (tight, restored) = Engine::restore(barely, &snapshot, 0).unwrap();
        assert_eq!(restored.layers_left_out, 0);
        let less = config().max_memory_bytes(tight.totals(0).memory_bytes / 10 * 9).build().unwrap();
        let (after, restored) = Engine::restore(less, &snapshot, 0).unwrap();
        assert!(restored.layers_left_out > 0, "{restored:?}");
        for (id, &keys) in tenants(&after, 100, 0).into_iter().zip(&sizes) {
            let kept = (0..keys).filter(|&key| after.contains(&id, key, 0)).count() as u64;
            assert!(kept >= if keys == sizes[0] { keys * 3 / 4 } else { keys }, "{kept} of {keys}");
            assert_eq!(after.stats(&id, 0).live_pids, kept);
        }
    }
}

#[test]
fn the_snapshot_of_a_full_memory_opens_whole() {
    let before = engine(small(MEBIBYTE));
    let alice = &before.intern("alice", 0);
    let keys = passed(&before, alice, 0..140_000, 0);
    assert!(before.refused_for_memory() > 0);
    // Logouts and logins change the sizes of the pages.
    for key in 0..20_000 {
        assert!(
            before.forget(alice, key, 0).unwrap()
                && before.track(alice, 1 << 40 | key, 0) == Decision::Admitted
        );
    }
    let (after, _) = Engine::restore(before.config().clone(), &before.snapshot(0), 0).unwrap();
    assert_eq!(after.stats(&after.intern("alice", 0), 0).live_pids, keys);
}

/// Leaves only a few bytes free. A table takes most, and the quota of the returned name the rest.
fn fill_memory(engine: &Engine, now: u64) -> String {
    engine.set_key_limit("large", Some(60_000), now).unwrap();
    assert_eq!(passed(engine, &engine.intern("large", now), 0..60_000, now), 60_000);
    let name = super::fill_with_a_name(engine, 40, now);
    assert_eq!(engine.totals(now).memory_bytes, MEBIBYTE - 40);
    name
}

#[test]
fn a_tenant_without_memory_for_a_table_keeps_its_set_and_grows_later() {
    let engine = engine(small(1_000));
    let alice = &super::place(&engine, "alice", 0).unwrap();
    let filler = fill_memory(&engine, 0);
    assert_eq!(admitted(&engine, alice, 0..100, 0), 63);
    assert_eq!(engine.refusal(alice, None, 64, 0), Some(Refusal::Memory));
    assert_eq!(passed(&engine, alice, 0..64, PERIOD), 64);
    engine.clear_quota(&filler, PERIOD);
    assert_eq!(admitted(&engine, alice, 0..100, PERIOD), 36);
}

#[test]
fn keys_that_came_before_the_limit_pass_without_memory_for_a_table() {
    let engine = engine(small(0).default_key_limit(None).false_positive_rate(1e-6));
    let alice = &engine.intern("alice", 0);
    assert_eq!(admitted(&engine, alice, 0..500, 0), 500);
    engine.set_key_limit("alice", Some(1_000), 0).unwrap();
    fill_memory(&engine, 0);
    for key in 0..500 {
        assert_eq!(engine.track(alice, key, PERIOD), Decision::Known);
    }
    assert_eq!(engine.stats(alice, PERIOD).live_pids, 500);
    assert_eq!(admitted(&engine, alice, 500..501, PERIOD), 0, "there was memory");
}

#[test]
fn no_live_layer_is_evicted_if_expired_ones_free_enough() {
    let engine = engine(small(0).default_key_limit(None));
    let [idle, busy] = ["idle", "busy"].map(|name| engine.intern(name, 0));
    admitted(&engine, &idle, 0..3_000, 0);
    admitted(&engine, &busy, 0..3_000, 2 * PERIOD);
    fill_memory(&engine, 2 * PERIOD);
    assert!(super::place(&engine, "new", HOUR).is_some());
    assert!((0..3_000).all(|key| engine.contains(&busy, key, HOUR)));
}
