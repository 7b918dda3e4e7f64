//! The quota, its changes, and the waits that a throttled caller is told.

use super::{HOUR, admitted, builder, engine, quota, remember};
use std::collections::HashSet;
use tollgate::{Decision, Limiter};

#[test]
fn changes_hold_from_the_next_call() {
    let engine = engine(builder());
    let alice = &engine.intern("alice", 0);
    assert_eq!(admitted(&engine, alice, 0..50, 0), 50);
    engine.set_quota("alice", quota(10.0, 1.0), 0).unwrap();
    assert_eq!(admitted(&engine, alice, 100..200, 0), 10);
    engine.set_quota("alice", quota(20.0, 1.0), 0).unwrap();
    assert_eq!(admitted(&engine, alice, 200..300, 0), 0, "raising keeps the tokens, of which there are none");
    engine.set_quota("alice", None, 0).unwrap();
    assert_eq!(admitted(&engine, alice, 300..310, 0), 10);
    engine.set_default_quota(quota(5.0, 1.0), 0);
    assert_eq!(admitted(&engine, alice, 310..320, 0), 10, "its own setting, no limit, counts");
    engine.clear_quota("alice", 0);
    assert_eq!(admitted(&engine, alice, 320..340, 0), 0, "the last quota had left nothing");
    assert_eq!(admitted(&engine, alice, 320..340, HOUR), 5);
}

#[test]
fn going_unlimited_and_back_refills_nothing() {
    for limiter in [Limiter::TokenBucket, Limiter::Windowed] {
        let engine = engine(builder().limiter(limiter).default_quota(quota(100.0, 1.0)));
        let alice = &engine.intern("alice", 0);
        let mut sum = 0;
        for turn in 0..10 {
            sum += admitted(&engine, alice, turn * 1000..turn * 1000 + 500, turn);
            engine.set_quota("alice", None, turn).unwrap();
            match turn % 2 {
                0 => engine.clear_quota("alice", turn),
                _ => engine.set_quota("alice", quota(100.0, 1.0), turn).unwrap(),
            }
        }
        assert_eq!(sum, 100, "{limiter:?}");
    }
}

/// The last limiter goes on without a quota: an hour refills the bucket and empties the window.
#[test]
fn what_is_admitted_without_a_quota_is_not_charged_later() {
    for limiter in [Limiter::TokenBucket, Limiter::Windowed] {
        let engine = engine(builder().limiter(limiter).default_quota(quota(100.0, 1.0)));
        let alice = &engine.intern("alice", 0);
        assert_eq!(admitted(&engine, alice, 0..500, 0), 100);
        engine.set_default_quota(None, 0);
        assert_eq!(admitted(&engine, alice, 1000..1500, 0), 500);
        assert_eq!(admitted(&engine, alice, 2000..2500, HOUR), 500);
        engine.set_default_quota(quota(100.0, 1.0), HOUR);
        assert_eq!(admitted(&engine, alice, 3000..3500, HOUR), 100, "{limiter:?}");
    }
}

/// Three defaults in a row, each lower or higher than the one before.
#[test]
fn two_changes_of_the_default_leave_the_same_tokens_with_or_without_a_read_between() {
    let tokens = |reads: bool| {
        let engine = engine(builder().default_quota(quota(1000.0, 1.0)));
        let alice = &engine.intern("alice", 0);
        assert_eq!(engine.track(alice, 0, 0), Decision::Admitted);
        for rate in [10.0, 1000.0] {
            engine.set_default_quota(quota(rate, 1.0), 0);
            if reads {
                assert_eq!(engine.stats(alice, 0).quota_per_hour, rate);
            }
        }
        engine.stats(alice, 0).tokens.round()
    };
    assert_eq!((tokens(false), tokens(true)), (10.0, 10.0));
}

/// A change of a name's quota takes no memory. So none is refused, and no other principal loses
/// what it remembers.
#[test]
fn threads_that_set_one_quota_are_never_refused_and_cost_nobody_memory() {
    let engine = engine(builder().max_memory_bytes(1 << 20).max_principals(10));
    remember(&engine, &engine.intern("other", 0), 0..100_000, 0);
    engine.set_quota("alice", None, 0).unwrap();
    let before = engine.totals(0);
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| {
                for n in 1..20_000 {
                    engine.set_quota("alice", quota(f64::from(n), 1.0), 0).unwrap();
                }
            });
        }
    });
    let after = engine.totals(0);
    assert_eq!((after.evicted_layers, after.memory_bytes), (before.evicted_layers, before.memory_bytes));
}

#[test]
fn a_quota_outlives_its_principal_and_may_come_first() {
    let engine = engine(builder());
    engine.set_quota("alice", quota(3.0, 1.0), 0).unwrap();
    assert_eq!(admitted(&engine, &engine.intern("alice", 0), 0..10, 0), 3);
    engine.sweep(2 * HOUR);
    assert_eq!(admitted(&engine, &engine.intern("alice", 2 * HOUR), 0..10, 2 * HOUR), 3);
}

#[test]
fn no_quota_throttles_nothing_and_counts_all() {
    let engine = engine(builder().max_memory_bytes(1 << 20).max_principals(10));
    let alice = &engine.intern("alice", 0);
    for pid in 0..200_000 {
        assert!(!matches!(engine.track(alice, pid, pid), Decision::Throttled { .. }));
    }
    let stats = engine.stats(alice, 0);
    assert_eq!(stats.admitted + stats.known, 200_000);
    assert!(stats.tokens.is_nan() && stats.quota_per_hour.is_nan());
    assert!(engine.totals(0).memory_bytes <= 1 << 20);
}

#[test]
fn a_windows_worth_may_come_at_once() {
    let engine = engine(builder().default_quota(quota(1000.0, 1.0)));
    let alice = &engine.intern("alice", 0);
    for day in 0..30u64 {
        let now = day * 24 * HOUR;
        (0..1000).for_each(|n| {
            let decision = engine.track(alice, day * 1000 + n, now + n);
            assert!(!matches!(decision, Decision::Throttled { .. }), "day {day}, {n}");
        });
    }
}

#[test]
fn retry_after_leads_to_a_token_and_differs_between_ids() {
    let engine = engine(builder().default_quota(quota(3600.0, 0.0)).max_throttle_ms(5000));
    let alice = &engine.intern("alice", 0);
    assert_eq!(engine.track(alice, 0, 0), Decision::Admitted);
    let retries: Vec<u32> = (1..200)
        .map(|pid| match engine.track(alice, pid, 0) {
            Decision::Throttled { retry_after_ms } => retry_after_ms,
            other => panic!("{other:?}"),
        })
        .collect();
    assert!(retries.iter().all(|&retry| (1000..=2000).contains(&retry)), "{retries:?}");
    assert!(retries.iter().collect::<HashSet<_>>().len() > 100);
    assert_eq!(engine.track(alice, 1, u64::from(retries[0])), Decision::Admitted);
}

#[test]
fn the_wait_behind_others_comes_true() {
    let engine = engine(builder().default_quota(quota(3_600.0, 0.0)));
    let alice = &engine.intern("alice", 0);
    assert_eq!(engine.wait_ms(alice, 0, 0), 0);
    assert_eq!(admitted(&engine, alice, 0..5, 0), 1);
    let foretold: Vec<_> = (0..4).map(|ahead| engine.wait_ms(alice, ahead, 0)).collect();
    assert_eq!(foretold, [1_000, 2_000, 3_000, 4_000]);
    let counted = engine.stats(alice, 0).throttled;
    assert_eq!(counted, 4, "asking is not counted");
    for (pid, at) in (10..).zip(foretold) {
        assert_eq!(admitted(&engine, alice, pid..pid + 1, at - 1), 0);
        assert_eq!(admitted(&engine, alice, pid..pid + 1, at), 1);
    }
    engine.set_quota("alice", None, 9_000).unwrap();
    assert_eq!(engine.wait_ms(alice, 1_000, 9_000), 0, "no quota, no wait");
    engine.clear_quota("alice", 9_000);
    engine.sweep(3 * HOUR);
    assert_eq!(engine.wait_ms(alice, 0, 3 * HOUR), 0);
}

#[test]
fn the_wait_behind_others_comes_true_with_the_windowed_limiter() {
    let engine = engine(builder().limiter(Limiter::Windowed).default_quota(quota(3.0, 1.0)));
    let alice = &engine.intern("alice", 0);
    for pid in 0..3 {
        assert_eq!(engine.track(alice, pid, pid * HOUR / 4), Decision::Admitted);
    }
    let now = HOUR / 2;
    let foretold = [0, 1, 2].map(|ahead| now + engine.wait_ms(alice, ahead, now));
    for (pid, at) in (10..).zip(foretold) {
        assert_eq!(admitted(&engine, alice, pid..pid + 1, at - 1), 0);
        assert_eq!(admitted(&engine, alice, pid..pid + 1, at), 1);
    }
}
