//! A principal that a host keeps never goes stale, and never reaches another one's keys.

use super::{HOUR, admitted, builder, engine, has_place, quota};
use tollgate::{Decision, Engine, Refusal, Touch};

#[test]
fn a_principal_that_was_dropped_comes_back_under_its_quota() {
    let engine = engine(builder().default_quota(quota(100.0, 1.0)));
    let alice = &engine.intern("alice", 0);
    assert_eq!(admitted(&engine, alice, 0..1, 0), 1);
    assert_eq!(engine.sweep(2 * HOUR).principals, 1);
    let passes = |&key: &u64| !matches!(engine.track(alice, key, 2 * HOUR), Decision::Throttled { .. });
    assert!((100..=101).contains(&(0..100_000).filter(passes).count()));
}

#[test]
fn a_principal_stands_for_its_name_in_any_engine() {
    let [one, other] = [0; 2].map(|_| engine(builder().default_key_limit(Some(1))));
    // Each is the first principal of its engine, so both have the same slot.
    let (alice, bob) = (&one.intern("alice", 0), &other.intern("bob", 0));
    assert_eq!([one.track(alice, 1, 0), other.track(bob, 2, 0)], [Decision::Admitted; 2]);
    assert!(!other.contains(alice, 2, 0) && !other.forget(alice, 2, 0).unwrap());
    assert_eq!(other.track(alice, 3, 0), Decision::Admitted);
    assert!(one.contains(alice, 1, 0) && other.contains(bob, 2, 0));

    let config = builder().max_principals(15_000).default_key_limit(Some(1)).build().unwrap();
    let (restored, _) = Engine::restore(config, &other.snapshot(0), 0).unwrap();
    assert_eq!([restored.track(alice, 3, 0), restored.track(bob, 2, 0)], [Decision::Known; 2]);
}

#[test]
fn names_beyond_the_limit_are_refused_and_share_no_key() {
    let engine = engine(builder().max_principals(3).default_key_limit(Some(3)));
    let users: Vec<_> = (0..10).map(|n| engine.intern(&format!("user-{n}"), 0)).collect();
    assert!(users[..3].iter().all(|user| engine.track(user, 7, 0) == Decision::Admitted));
    for user in &users[3..] {
        let mut of_many = [Decision::Known];
        engine.track_many(user, &[7], 0, &mut of_many);
        for decision in [engine.track(user, 7, 0), engine.remember(user, 7, 0), of_many[0]] {
            std::assert_matches!(decision, Decision::Throttled { .. });
        }
        assert_eq!(engine.refusal(user, None, 7, 0), Some(Refusal::Overflow));
        assert!(!engine.contains(user, 7, 0) && !engine.forget(user, 7, 0).unwrap());
    }
    assert!(users[..3].iter().all(|user| engine.contains(user, 7, 0)));
    let totals = engine.totals(0);
    assert_eq!((totals.principals, totals.overflow_interns), (3, 3 * 7));
}

#[test]
fn a_full_table_drops_its_idle_principals_without_a_sweep() {
    let engine = engine(builder().max_principals(1000));
    let newcomers = |round: u64| {
        let now = round * HOUR;
        (0..1001)
            .map(|n| admitted(&engine, &engine.intern(&format!("{round}-{n}"), now), 0..1, now))
            .sum::<u64>()
    };
    assert_eq!([0, 1, 25].map(newcomers), [1000; 3]);
}

#[test]
fn a_name_with_its_own_quota_has_a_place_in_a_full_table() {
    let engine = engine(builder().max_principals(100).default_quota(quota(10.0, 1.0)));
    engine.set_quota("user", quota(1000.0, 1.0), 0).unwrap();
    (0..200).for_each(|n| _ = engine.track(&engine.intern(&format!("other-{n}"), 0), n, 0));
    assert_eq!(admitted(&engine, &engine.intern("user", 0), 0..100, 0), 100);
}

#[test]
fn reading_creates_nothing_and_keeps_nobody_alive() {
    let engine = engine(builder().default_quota(quota(5.0, 1.0)).default_key_limit(Some(9)));
    let read = |now| {
        let alice = &engine.intern("alice", now);
        assert_eq!((engine.key_limit(alice), engine.wait_ms(alice, 0, now)), (Some(9), 0));
        assert_eq!((engine.refusal(alice, None, 7, now), engine.sources(alice, now)), (None, vec![]));
        assert!(!engine.contains(alice, 7, now));
        engine.stats(alice, now)
    };
    let stats = read(0);
    assert_eq!((stats.tokens, stats.quota_per_hour, stats.bytes), (5.0, 5.0, 0));
    let alice = &engine.intern("alice", 0);
    assert_eq!(engine.touch(alice, 7, 0), Touch::New);
    assert_eq!(engine.totals(0).principals, 0);

    assert_eq!(engine.track(alice, 1, 0), Decision::Admitted);
    assert_eq!(read(HOUR - 1).admitted, 1);
    assert_eq!(engine.sweep(HOUR).principals, 1);
    assert_eq!(read(HOUR).admitted, 0);
    assert!(!has_place(&engine, alice));
}

/// A negative time that was cast, and nanoseconds since 1970.
#[test]
fn a_time_that_the_engine_cannot_use_is_an_error() {
    for wrong in [-5_i64 as u64, 1_800_000_000_000_000_000, Engine::MAX_TIME_MS + 1] {
        let engine = engine(builder().monotonic_clock(true).default_quota(quota(1.0, 1.0)));
        let alice = &engine.intern("alice", wrong);
        for _before_and_after_the_first_key in 0..2 {
            let mut of_many = [Decision::Known];
            engine.track_many(alice, &[7], wrong, &mut of_many);
            for decision in [engine.track(alice, 7, wrong), engine.pin(alice, wrong).track(7), of_many[0]] {
                std::assert_matches!(decision, Decision::Throttled { .. });
            }
            assert_eq!(engine.refusal(alice, None, 7, wrong), Some(Refusal::Time));
            assert!(!engine.contains(alice, 7, wrong));
            assert_eq!(engine.touch(alice, 7, wrong), Touch::New);
            assert_ne!(engine.remember(alice, 7, wrong), Decision::Known);
            assert_eq!(engine.set_quota("alice", None, wrong).unwrap_err().field, "now_ms");
            std::assert_matches!(engine.track(alice, 7, 0), Decision::Admitted | Decision::Known);
        }
        // The wrong time has not stopped the refill.
        assert_eq!(admitted(&engine, alice, 8..10, HOUR), 1);
    }
}
