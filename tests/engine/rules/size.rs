//! Layers that grow and shrink with the load, the table of a small principal, and false
//! positives that do not grow with size. ../false_positives.rs has them by shape and fill.

use super::{HOUR, PERIOD, admitted, builder, engine, quota, remember};
use tollgate::Decision;

/// 10,000 long-lived producers under a quota of 100 new IDs an hour.
#[test]
fn many_long_lived_ids_under_a_small_quota() {
    let engine = engine(builder().default_quota(quota(100.0, 1.0)));
    let alice = &engine.intern("alice", 0);
    remember(&engine, alice, 0..10_000, 0);
    let peak_over_start: f64 = 10_000.0 / 25.0;
    let most = 4.0 + peak_over_start.log2() + 1.0;
    let mut settled = None;
    for minute in 0..600u64 {
        let now = minute * 60_000;
        assert!((0..10_000).step_by(7).all(|pid| engine.track(alice, pid, now) == Decision::Known));
        (0..10_000).for_each(|pid| assert_eq!(engine.track(alice, pid, now), Decision::Known));
        let stats = engine.stats(alice, now);
        assert!(stats.layers as f64 <= most, "{} layers at minute {minute}", stats.layers);
        assert!((9_900..=10_100).contains(&stats.live_pids), "{} live", stats.live_pids);
        if minute >= 120 {
            // After two windows a period needs one layer, and the memory stays the same.
            assert!(stats.layers <= 4, "{} layers", stats.layers);
            settled = settled.max(Some(stats.bytes));
            assert!(stats.bytes <= 5 * 2 * 12_800 * 106 / 10 + 4096, "{} bytes", stats.bytes);
        }
    }
    assert!(settled.is_some());
    assert_eq!(engine.stats(alice, 600 * 60_000).throttled, 0);
}

#[test]
fn a_burst_grows_the_layers_and_two_windows_later_the_memory_is_small_again() {
    let engine = engine(builder());
    let alice = &engine.intern("alice", 0);
    assert_eq!(admitted(&engine, alice, 0..100, 0), 100);
    let quiet = engine.stats(alice, 0).bytes;
    let wrong = 21_376 - admitted(&engine, alice, 1000..22_376, 1000);
    assert!(wrong <= 22 + 5 * 5, "{wrong} called known wrongly"); // P and five standard deviations
    let burst = engine.stats(alice, 1000);
    let most = 4.0 + (21_476.0f64).log2() + 1.0;
    assert!(burst.layers as f64 <= most && burst.bytes > 10 * quiet);
    for step in 1..=8u64 {
        let now = 1000 + step * PERIOD;
        (0..100).for_each(|pid| assert_eq!(engine.track(alice, pid, now), Decision::Known));
        engine.sweep(now);
    }
    let after = engine.stats(alice, 1000 + 8 * PERIOD);
    assert!(after.bytes <= 4 * quiet, "{} bytes after, {quiet} before", after.bytes);
    assert_eq!(after.live_pids, 100);
}

/// Each key comes back after 40 minutes. Layers for the quota would take over 100 MiB.
#[test]
fn a_quota_that_nobody_reaches_takes_no_memory() {
    const STEP: u64 = PERIOD / 3;
    for (tenants, per_hour) in [(1_000, 1e4), (30, 1e6), (30, 1e12)] {
        let engine = engine(builder().max_memory_bytes(64 << 20).default_quota(quota(per_hour, 1.0)));
        let all: Vec<_> = (0..tenants).map(|n| engine.intern(&format!("tenant-{n}"), 0)).collect();
        for step in 0..32 {
            for tenant in &all {
                for key in (step % 8..200).step_by(8) {
                    let decision = engine.track(tenant, key, step * STEP);
                    assert!(step < 8 || decision == Decision::Known, "quota {per_hour}, step {step}");
                }
            }
        }
        let bytes = engine.totals(32 * STEP).stats.bytes / tenants;
        assert!(bytes < 20_000, "{bytes} bytes for 200 keys under a quota of {per_hour}");
    }
}

/// The principal has used up to half of its quota for a window, and then all of it at once. Layers
/// that were sized for the quota from the start would have a full one among them.
#[test]
fn a_flood_finds_no_more_false_positives_than_in_one_layer_for_the_quota() {
    for per_hour in [2_000, 20_000, 1_000_000] {
        let size = builder().build().unwrap().size_of_filter(per_hour);
        let of_one_layer = size.false_positive_rate / 4.0;
        for usual in [0, per_hour / 100, per_hour / 16, per_hour / 8] {
            let engine = engine(builder().default_quota(quota(per_hour as f64, 1.0)));
            let alice = &engine.intern("alice", 0);
            (0..8).for_each(|period| remember(&engine, alice, 0..usual, period * PERIOD));
            admitted(&engine, alice, 1 << 40..(1 << 40) + 2 * per_hour, 8 * PERIOD);
            let stats = engine.stats(alice, 8 * PERIOD);
            assert!(stats.throttled > 0 && stats.layers <= 10, "{usual} of {per_hour}: {stats:?}");
            let factor = stats.false_positive_rate / of_one_layer;
            assert!(factor < 1.2, "{usual} of {per_hour}: {factor} times the rate of one layer");
        }
    }
}

#[test]
fn without_a_memory_limit_an_engine_grows_and_forgets_no_key() {
    const KEYS: u64 = 1_000;
    let engine = engine(builder().default_quota(quota(1e4, 1.0)).false_positive_rate(1e-6));
    let all: Vec<_> = (0..2_000).map(|n| engine.intern(&format!("tenant-{n}"), 0)).collect();
    all.iter().for_each(|tenant| remember(&engine, tenant, 0..KEYS, 0));
    assert!(all.iter().all(|tenant| admitted(&engine, tenant, 0..KEYS, 3 * PERIOD) == 0));
    let totals = engine.totals(3 * PERIOD);
    assert!(totals.memory_bytes > 64 << 20 && totals.evicted_layers == 0, "{totals:?}");
}

#[test]
fn an_engine_with_the_calculated_memory_forgets_nothing() {
    for (per_minute, has_quota) in [(17_000, false), (40_000, false), (40_000, true)] {
        let quota = quota(60.0 * per_minute as f64, 1.0).filter(|_| has_quota);
        let bytes = builder().build().unwrap().size_of_filter(60 * per_minute).bytes + (1 << 20);
        let engine = engine(builder().max_principals(1).max_memory_bytes(bytes).default_quota(quota));
        let alice = &engine.intern("alice", 0);
        for minute in 0..76 {
            let now = minute * 60_000;
            let end = (minute + 1) * per_minute;
            remember(&engine, alice, end - per_minute..end, now);
            let mut due = (end.saturating_sub(45 * per_minute)..end).step_by(997);
            assert!(
                due.all(|key| engine.contains(alice, key, now)),
                "{per_minute}, {quota:?}, minute {minute}"
            );
        }
    }
}

#[test]
fn a_burst_that_has_fitted_is_not_evicted_for_layers_of_its_size() {
    let engine = engine(builder().max_principals(1).max_memory_bytes(2 << 20));
    let alice = &engine.intern("alice", 0);
    let mut end = 0;
    for (period, keys) in (0..).zip([1_000, 250_000, 1_000, 1_000, 1_000]) {
        remember(&engine, alice, end..end + keys, period * PERIOD);
        end += keys;
        assert!((1_000..end).step_by(97).all(|key| engine.contains(alice, key, period * PERIOD)), "{period}");
    }
}

#[test]
fn a_flood_takes_few_layers() {
    let engine = engine(builder());
    let alice = &engine.intern("alice", 0);
    (0..800).for_each(|second| remember(&engine, alice, second * 1000..(second + 1) * 1000, second * 1000));
    let stats = engine.stats(alice, 800_000);
    assert!(stats.layers <= 7 && stats.false_positive_rate <= 0.001 / 4.0, "{stats:?}");
}

#[test]
fn bursts_that_look_like_floods_do_not_fill_the_memory() {
    let engine = engine(builder().max_principals(200).max_memory_bytes(6 << 20));
    (0..200).for_each(|n| remember(&engine, &engine.intern(&format!("user-{n}"), 0), 0..3_000, 0));
    assert_eq!(engine.totals(0).evicted_layers, 0);
}

#[test]
fn small_is_exact_and_growing_forgets_nothing() {
    let engine = engine(builder().false_positive_rate(0.5));
    let alice = &engine.intern("alice", 0);
    assert_eq!(admitted(&engine, alice, 0..64, 0), 64);
    assert!((64..100_000).all(|pid| !engine.contains(alice, pid, 0)), "a false positive among 64");
    let stats = engine.stats(alice, 0);
    assert_eq!((stats.live_pids, stats.layers), (64, 0));
    assert!(stats.bytes <= 1536, "{} bytes", stats.bytes);
    admitted(&engine, alice, 64..200, 1);
    assert!((0..200).all(|pid| engine.track(alice, pid, 2) == Decision::Known));
    // The first 64 IDs stay in the table, and are recorded again there.
    assert!((0..64).all(|pid| engine.track(alice, pid, PERIOD * 3) == Decision::Known));
    assert!((0..64).all(|pid| engine.track(alice, pid, PERIOD * 6) == Decision::Known));
}

/// The table's periods begin with the principal's first key, and the layers' with its 65th.
#[test]
fn each_key_stays_for_its_documented_time_whenever_it_comes() {
    for (keys, step_ms) in [(40, 61_003), (64, 7_001), (150, 9_973)] {
        let engine = engine(builder().false_positive_rate(1e-6));
        let alice = &engine.intern("alice", 0);
        (0..keys).for_each(|key| assert_eq!(engine.track(alice, key, key * step_ms), Decision::Admitted));
        for key in 0..keys {
            assert!(engine.contains(alice, key, key * step_ms + HOUR - PERIOD), "{key} of {keys}");
            assert!(!engine.contains(alice, key, key * step_ms + HOUR), "{key} of {keys}");
        }
    }
}

/// Four layers hold `ids` together. Returns the share of never-seen IDs that are called known, and
/// the share that is allowed: P and four standard deviations.
fn measured_and_allowed(ids: u64) -> (f64, f64) {
    const RATE: f64 = 0.001;
    const ASKED: u64 = 1_000_000;
    let engine = engine(builder().max_memory_bytes(1 << 33).default_quota(quota(ids as f64, 1.0)));
    let alice = &engine.intern("alice", 0);
    // The first period only shows how many IDs come, and has expired at the end.
    for layer in 0..5 {
        remember(&engine, alice, layer * ids / 4..(layer + 1) * ids / 4, layer * PERIOD);
    }
    assert_eq!(engine.stats(alice, 4 * PERIOD).layers, 4);
    let wrong =
        (1 << 40..(1 << 40) + ASKED).filter(|&pid| engine.contains(alice, pid, 4 * PERIOD)).count() as f64;
    (wrong / ASKED as f64, RATE + 4.0 * (RATE / ASKED as f64).sqrt())
}

#[test]
fn false_positives_do_not_grow_with_size() {
    for ids in [150_000, 3_000_000] {
        let (measured, allowed) = measured_and_allowed(ids);
        assert!(measured <= allowed, "{ids} ids: {measured}");
    }
}

#[test]
#[ignore = "25 million IDs; make slow runs it"]
fn false_positives_do_not_grow_with_size_up_to_25_million() {
    let (measured, allowed) = measured_and_allowed(25_000_000);
    println!("measured {measured}, allowed {allowed}");
    assert!(measured <= allowed, "{measured}");
}

/// One user brings 55 new IDs a second. Memory stays what it was after the first windows.
fn steady_stream(hours: u64) {
    let engine = engine(builder());
    let alice = &engine.intern("alice", 0);
    let mut pid = 0;
    let mut bytes = Vec::new();
    for second in 0..hours * 3600 {
        for _ in 0..55 {
            let _ = engine.track(alice, pid, second * 1000);
            pid += 1;
        }
        if second % 900 == 0 {
            engine.sweep(second * 1000);
            if second >= 2 * 3600 {
                bytes.push(engine.totals(second * 1000).memory_bytes);
            }
        }
    }
    let (least, most) = (bytes.iter().min().unwrap(), bytes.iter().max().unwrap());
    // Memory may differ by one growth step, and not with the length of the stream.
    assert!(*most <= 2 * least, "{least} to {most} bytes");
    let live = engine.stats(alice, hours * 3_600_000).live_pids;
    assert!((100_000..=200_000).contains(&live), "{live} live");
    assert_eq!(engine.totals(hours * 3_600_000).evicted_layers, 0);
}

#[test]
fn a_steady_stream_of_new_ids_leaves_memory_flat() {
    steady_stream(24);
}

#[test]
#[ignore = "33 million IDs; make slow runs it"]
fn seven_days_of_new_ids_leave_memory_flat() {
    steady_stream(7 * 24);
}
