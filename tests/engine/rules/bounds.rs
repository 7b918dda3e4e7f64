//! What is dropped and when, the limits of memory and principals, and clocks that are wrong.

use super::{HOUR, PERIOD, admitted, builder, engine, has_place, place, quota, remember};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;
use std::time::Duration;
use tollgate::{Decision, Engine, Principal};

#[test]
fn sweep_drops_expired_layers_and_idle_principals() {
    let engine = engine(builder());
    let (alice, bob) = (&engine.intern("alice", 0), &engine.intern("bob", 0));
    admitted(&engine, alice, 0..1000, 0);
    assert_eq!(engine.track(bob, 1, HOUR - 1), Decision::Admitted);
    assert_eq!(engine.sweep(HOUR - 1).principals, 0);
    assert_eq!(engine.sweep(HOUR).principals, 1);
    assert!(!has_place(&engine, alice) && has_place(&engine, bob));
    assert_eq!(engine.track(alice, 1, HOUR), Decision::Admitted);
    // Counters of dropped principals stay in the totals.
    assert_eq!(engine.totals(HOUR).stats.admitted, 1002);
}

/// KIP-936's prototype drops live layers here: its comparison is the wrong way round.
#[test]
fn a_sweep_drops_no_live_layer() {
    let engine = engine(builder().false_positive_rate(1e-6));
    let alice = &engine.intern("alice", 0);
    let mut dropped = 0;
    for step in 0..200u64 {
        let now = step * PERIOD / 10;
        // Before the new IDs: the layer that they open would drop the expired ones.
        dropped += engine.sweep(now).layers;
        assert_eq!(admitted(&engine, alice, step * 100..step * 100 + 100, now), 100);
        // The IDs of the last W(L-1)/L.
        let first = step.saturating_sub(30);
        assert!((first * 100..step * 100 + 100).all(|pid| engine.contains(alice, pid, now)), "step {step}");
    }
    assert!(dropped > 10, "{dropped} layers dropped");
}

/// KIP-936's prototype throws here: one id in a window of four layers is a quarter of an id for
/// each.
#[test]
fn a_quota_of_less_than_an_id_a_layer_works() {
    for rate in [1.0, 0.001, f64::MIN_POSITIVE] {
        let engine = engine(builder().default_quota(quota(rate, 1.0)));
        let alice = &engine.intern("alice", 0);
        assert_eq!(admitted(&engine, alice, 0..100, 0), 1, "{rate} an hour");
        // Beyond the table, into layers that start with room for one.
        remember(&engine, alice, 0..1000, 0);
        assert!((0..1000).all(|pid| engine.track(alice, pid, 1) == Decision::Known), "{rate} an hour");
    }
}

#[test]
fn reads_never_see_an_expired_layer_though_no_sweep_ran() {
    let engine = engine(builder());
    let alice = &engine.intern("alice", 0);
    admitted(&engine, alice, 0..1000, 0);
    assert!((0..1000).all(|pid| !engine.contains(alice, pid, HOUR)));
    assert_eq!(engine.stats(alice, HOUR).layers, 0);
}

#[test]
fn dropping_hands_out_no_token() {
    // One id every two hours: after an idle hour the bucket is not full, so the principal must
    // stay.
    let engine = engine(builder().default_quota(quota(0.5, 1.0)));
    let alice = &engine.intern("alice", 0);
    assert_eq!(engine.track(alice, 1, 0), Decision::Admitted);
    assert_eq!(engine.sweep(HOUR).principals, 0);
    std::assert_matches!(engine.track(&engine.intern("alice", HOUR), 2, HOUR), Decision::Throttled { .. });
    assert_eq!(engine.sweep(2 * HOUR).principals, 1);
}

#[test]
fn memory_stays_under_its_limit_and_evictions_are_counted() {
    let limit = 1 << 20;
    let engine = engine(builder().max_memory_bytes(limit).max_principals(100));
    let ids: Vec<_> = (0..20).map(|n| engine.intern(&format!("user-{n}"), 0)).collect();
    for round in 0..50u64 {
        for (n, id) in ids.iter().enumerate() {
            for pid in 0..1000 {
                let decision = engine.track(id, round * 1000 + pid + n as u64 * 1_000_000, round);
                std::assert_matches!(decision, Decision::Known | Decision::Admitted);
            }
            assert!(engine.totals(round).memory_bytes <= limit);
        }
    }
    let totals = engine.totals(50);
    assert!(totals.evicted_layers > 0);
    assert_eq!(totals.stats.known + totals.stats.admitted, 1_000_000);
}

#[test]
fn a_name_that_gets_no_slot_evicts_nothing() {
    let limit = 1 << 20;
    let engine = engine(builder().max_principals(1).max_memory_bytes(limit));
    let alice = &engine.intern("alice", 0);
    let mut pids = 0..1000;
    while engine.totals(0).memory_bytes < limit * 9 / 16 {
        admitted(&engine, alice, pids.clone(), 0);
        pids = pids.end..pids.end + 1000;
    }
    // A long name takes the rest of the memory, all but a few bytes.
    super::fill_with_a_name(&engine, 40, 0);
    let before = engine.totals(0);
    assert!(before.memory_bytes > limit - 100);
    assert_eq!(place(&engine, "bob", 0), None);
    assert_eq!(engine.totals(0).evicted_layers, before.evicted_layers);
}

#[test]
fn eviction_takes_what_is_missing_and_spares_the_smaller() {
    let limit = 4 << 20;
    let engine = engine(builder().max_principals(10).max_memory_bytes(limit));
    let (large, small) = (&engine.intern("large", 0), &engine.intern("small", 0));
    admitted(&engine, small, 0..20_000, 0);
    let small_before = engine.stats(small, 0);
    let mut pid = 0;
    while engine.totals(0).evicted_layers == 0 {
        admitted(&engine, large, pid..pid + 1000, 0);
        pid += 1000;
    }
    let small_after = engine.stats(small, 0);
    assert_eq!((small_after.live_pids, small_after.layers), (small_before.live_pids, small_before.layers));
    let after = engine.totals(0);
    assert!(after.memory_bytes > limit / 2, "{} bytes left of {limit}", after.memory_bytes);
    assert!(engine.stats(large, 0).live_pids > pid / 3, "the large one lost nearly all");
}

/// Runs `call` while four threads flood one principal with new IDs and the memory is full.
fn during_a_flood<T>(engine: &Engine, flooded: &Principal, call: impl FnOnce() -> T) -> T {
    let is_over = AtomicBool::new(false);
    thread::scope(|scope| {
        for thread in 0..4u64 {
            let is_over = &is_over;
            scope.spawn(move || {
                let ids = (thread << 32..).take_while(|_| !is_over.load(Relaxed));
                ids.for_each(|pid| _ = engine.track(flooded, pid, 0));
            });
        }
        while engine.totals(0).evicted_layers == 0 {
            thread::yield_now();
        }
        let result = call();
        is_over.store(true, Relaxed);
        result
    })
}

#[test]
fn threads_that_need_a_layer_at_once_evict_for_one() {
    let engine = engine(builder().max_principals(10).max_memory_bytes(4 << 20));
    let (large, small) = (&engine.intern("large", 0), &engine.intern("small", 0));
    admitted(&engine, small, 0..20_000, 0);
    let small_before = engine.stats(small, 0).live_pids;
    let fewest = during_a_flood(&engine, large, || {
        let live = |_| engine.stats(large, 0).live_pids;
        (0..).take_while(|_| engine.totals(0).evicted_layers < 100).map(live).min().unwrap()
    });
    assert!(fewest > 100_000, "the flooded principal had only {fewest} IDs left");
    assert_eq!(engine.stats(small, 0).live_pids, small_before);
}

#[test]
fn a_new_name_waits_for_memory_that_a_reader_still_holds() {
    let engine = engine(builder().max_principals(5_000).max_memory_bytes(16 << 20));
    let large = &engine.intern("large", 0);
    let mut pid = 0;
    while engine.totals(0).evicted_layers == 0 {
        admitted(&engine, large, pid..pid + 1000, 0);
        pid += 1000;
    }
    let is_reading = AtomicBool::new(false);
    let ids: Vec<_> = thread::scope(|scope| {
        scope.spawn(|| {
            engine.for_each_principal(|_| {
                if !is_reading.swap(true, Relaxed) {
                    thread::sleep(Duration::from_millis(10));
                }
            });
        });
        while !is_reading.load(Relaxed) {
            thread::yield_now();
        }
        // More than fit without the layers that are being read.
        (0..3_000).map(|n| place(&engine, &format!("user-{n}"), 0)).collect()
    });
    assert_eq!(ids.iter().filter(|id| id.is_none()).count(), 0);
}

#[test]
fn a_large_neighbour_does_not_keep_new_names_out() {
    let engine = engine(builder().max_principals(100).max_memory_bytes(4 << 20));
    let large = &engine.intern("large", 0);
    admitted(&engine, large, 0..600_000, 0);
    assert!(engine.totals(0).memory_bytes > 2 << 20);
    for n in 0..99 {
        let id = &engine.intern(&format!("user-{n}"), 0);
        assert_eq!(engine.track(id, n, 0), Decision::Admitted);
    }
}

/// Names and their small sets have at most half of the memory, so there is always a layer to evict.
#[test]
fn a_memory_full_of_small_principals_still_remembers() {
    let engine = engine(builder().max_principals(6_500).max_memory_bytes(4 << 20));
    let held: Vec<_> = (0..6_500).filter_map(|n| place(&engine, &format!("user-{n}"), 0)).collect();
    assert!((500..6_500).contains(&held.len()), "{} principals", held.len());
    for (pid, id) in (1..).zip(&held) {
        assert_eq!(engine.track(id, pid, 0), Decision::Admitted);
        assert_eq!(engine.track(id, pid, 0), Decision::Known);
    }
    assert!(engine.totals(0).memory_bytes <= 4 << 20);
}

#[test]
fn a_quota_far_above_what_is_used_takes_no_memory_from_others() {
    let engine = engine(builder().default_quota(quota(1e9, 1.0)));
    let ids: Vec<_> = (0..12).map(|n| engine.intern(&format!("user-{n}"), 0)).collect();
    ids.iter().for_each(|id| assert_eq!(admitted(&engine, id, 0..100, 0), 100));
    assert!(ids.iter().all(|id| (0..100).all(|pid| engine.track(id, pid, 1) == Decision::Known)));
    assert_eq!(engine.totals(1).evicted_layers, 0);
}

#[test]
fn many_distinct_principals() {
    let engine = engine(builder().max_principals(1000).max_memory_bytes(4 << 20));
    for n in 0..50_000u64 {
        let id = &engine.intern(&format!("user-{n}"), n);
        let decision = engine.track(id, n, n);
        assert_eq!(decision == Decision::Admitted, n < 1000, "{decision:?}");
    }
    let totals = engine.totals(50_000);
    assert_eq!(totals.stats.known, 0);
    assert_eq!(totals.principals, 1000);
    assert_eq!(totals.overflow_interns, 49_000);
    assert!(totals.memory_bytes <= 4 << 20);
}

#[test]
fn a_time_that_is_behind_is_the_latest_time() {
    let engine = engine(builder());
    let alice = &engine.intern("alice", 10 * HOUR);
    assert_eq!(engine.track(alice, 1, 10 * HOUR), Decision::Admitted);
    assert_eq!(engine.track(alice, 2, 0), Decision::Admitted);
    assert!(engine.contains(alice, 2, 11 * HOUR - 1));
    // Clocks of threads may differ: as long as one shows the latest time, that counts.
    for second in 1..100 {
        assert_eq!(engine.track(alice, 1, 10 * HOUR + second * 1000), Decision::Known);
        assert_eq!(engine.track(alice, 2, HOUR + second * 1000), Decision::Known);
    }
    assert!(engine.contains(alice, 2, 11 * HOUR - 1));
    assert_eq!(engine.totals(0).time_jumps, 0);
    // A window later all is forgotten.
    assert_eq!(engine.track(alice, 1, 12 * HOUR), Decision::Admitted);
}

/// A board without a battery starts in 1970, and restores a snapshot before its time server answers.
#[test]
fn a_clock_that_starts_in_1970_stops_neither_expiry_nor_refill() {
    let config = || builder().default_quota(quota(100.0, 1.0));
    let today = 1_800_000_000_000;
    let before = engine(config());
    assert_eq!(admitted(&before, &before.intern("alice", today), 0..200, today), 100);
    let engine = Engine::restore(config().build().unwrap(), &before.snapshot(today), 5_000).unwrap().0;
    let alice = &engine.intern("alice", 6_000);
    (6..20).for_each(|second| assert_eq!(engine.track(alice, 0, second * 1000), Decision::Known));
    (0..=60).for_each(|second| assert_eq!(engine.track(alice, 0, today + second * 1000), Decision::Known));
    let now = today + 60_000;
    let at_once = admitted(&engine, alice, 200..400, now);
    assert!(at_once <= 3, "{at_once} in a minute");
    assert_eq!(admitted(&engine, alice, 400..600, now + HOUR / 2), 50);
    assert!(engine.contains(alice, 0, now + HOUR / 2) && !engine.contains(alice, 1, now + HOUR));
}

/// The first time that a host passes may be the highest that it may pass.
#[test]
fn an_engine_that_begins_at_the_end_of_time_goes_on() {
    let engine = engine(builder().default_quota(quota(100.0, 1.0)));
    let alice = &engine.intern("alice", Engine::MAX_TIME_MS);
    assert_eq!(admitted(&engine, alice, 0..200, HOUR), 100);
    (1..=300).for_each(|second| assert_eq!(engine.track(alice, 0, HOUR + second * 1000), Decision::Known));
    assert_eq!(admitted(&engine, alice, 200..400, HOUR + HOUR / 2), 50);
    assert!(!engine.contains(alice, 0, 3 * HOUR));
}

#[test]
fn calls_that_only_read_move_no_time() {
    let engine = engine(builder().default_quota(quota(100.0, 1.0)));
    let alice = &engine.intern("alice", HOUR);
    assert_eq!(admitted(&engine, alice, 0..200, HOUR), 100);
    let ahead = 100 * HOUR;
    assert_eq!(engine.totals(ahead).stats.live_pids, 0);
    assert_eq!(engine.stats(alice, ahead).tokens, 100.0);
    assert_eq!(engine.wait_ms(alice, 0, ahead), 0);
    assert!(!engine.contains(alice, 0, ahead));
    assert_ne!(engine.snapshot(ahead), b"");
    assert!(engine.contains(alice, 0, HOUR));
    assert_eq!(admitted(&engine, alice, 200..400, HOUR), 0);
}
