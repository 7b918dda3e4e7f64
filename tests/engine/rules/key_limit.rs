//! At most N keys of a principal are active at a time.

use super::{HOUR, PERIOD, admitted, builder, engine, quota};
use crate::random::Random;
use std::collections::HashMap;
use tollgate::{Decision, Engine, ForgetError, Principal, Refusal};

fn live(engine: &Engine, id: &Principal, now: u64) -> u64 {
    engine.stats(id, now).live_pids
}

#[test]
fn a_new_key_is_refused_at_the_limit_and_known_ones_pass() {
    for limit in [0, 1, 63, 64, 65, 1_000] {
        let engine = engine(builder().default_key_limit(Some(limit)));
        let alice = &engine.intern("alice", 0);
        assert_eq!(admitted(&engine, alice, 0..2_000, 0), limit);
        // The keys stay in use for a day, and so no room comes.
        for now in (1..=24 * 6).map(|n| n * HOUR / 6) {
            assert!((0..limit).all(|key| engine.track(alice, key, now) == Decision::Known));
            assert_eq!(admitted(&engine, alice, 5_000..5_010, now), 0);
            assert_eq!(live(&engine, alice, now), limit);
        }
        assert_eq!(admitted(&engine, alice, 6_000..8_000, 25 * HOUR), limit);
    }
}

#[test]
fn a_refused_key_is_told_when_room_comes() {
    for limit in [8, 400] {
        let engine = engine(builder().default_key_limit(Some(limit)).max_throttle_ms(2 * HOUR as u32));
        let alice = &engine.intern("alice", 0);
        let quarter = limit / 4;
        for n in 0..4 {
            assert_eq!(admitted(&engine, alice, n * quarter..(n + 1) * quarter, n * PERIOD), quarter);
        }
        let now = 3 * PERIOD + 5;
        let waits = [0, quarter - 1, quarter, limit].map(|ahead| engine.wait_ms(alice, ahead as u32, now));
        assert_eq!(waits, [PERIOD - 5, PERIOD - 5, 2 * PERIOD - 5, HOUR]);
        let Decision::Throttled { retry_after_ms } = engine.track(alice, 9_000, now) else {
            panic!("passed")
        };
        assert!((PERIOD - 5..=PERIOD + 1000).contains(&retry_after_ms.into()), "{retry_after_ms}");
        assert_eq!(admitted(&engine, alice, 9_000..9_999, HOUR - 1), 0);
        assert_eq!(admitted(&engine, alice, 9_000..9_999, HOUR), quarter);
    }
}

#[test]
fn a_limit_changes_while_the_engine_runs_and_a_lower_one_drops_no_key() {
    let engine = engine(builder());
    let [alice, bob] = ["alice", "bob"].map(|name| engine.intern(name, 0));
    let limits = || [&alice, &bob].map(|id| engine.key_limit(id));
    assert_eq!(admitted(&engine, &alice, 0..300, 0), 300);
    engine.set_default_key_limit(Some(100), 0);
    assert!((0..300).all(|key| engine.track(&alice, key, 0) == Decision::Known));
    assert_eq!(admitted(&engine, &alice, 300..600, 0), 0);
    engine.set_key_limit("alice", Some(350), 0).unwrap();
    assert_eq!([&alice, &bob].map(|id| admitted(&engine, id, 300..600, 0)), [50, 100]);
    engine.set_key_limit("bob", None, 0).unwrap();
    assert_eq!(limits(), [Some(350), None]);
    engine.clear_key_limit("bob", 0);
    engine.clear_key_limit("nobody", 0);
    assert_eq!(limits(), [Some(350), Some(100)]);
    engine.set_default_key_limit(None, 0);
    assert_eq!(limits(), [Some(350), None]);
}

#[test]
fn a_new_key_must_pass_the_limit_and_the_quota_and_a_refusal_costs_no_token() {
    let engine = engine(builder().default_quota(quota(100.0, 1.0)));
    engine.set_key_limit("alice", Some(30), 0).unwrap();
    let alice = &engine.intern("alice", 0);
    assert_eq!(admitted(&engine, alice, 0..500, 0), 30);
    engine.set_key_limit("alice", Some(400), 0).unwrap();
    assert_eq!(admitted(&engine, alice, 0..500, 0), 70);
    // Each of the two stays when the other is cleared.
    engine.set_quota("alice", quota(50.0, 1.0), 0).unwrap();
    engine.clear_key_limit("alice", 0);
    assert_eq!(engine.stats(alice, 0).quota_per_hour, 50.0);
    engine.set_key_limit("alice", Some(400), 0).unwrap();
    engine.clear_quota("alice", 0);
    assert_eq!(engine.key_limit(alice), Some(400));
}

#[test]
fn names_with_a_limit_are_bounded_and_a_cleared_one_makes_room() {
    let engine = engine(builder().max_principals(1));
    engine.set_key_limit("alice", Some(1), 0).unwrap();
    assert!(engine.set_key_limit("bob", Some(1), 0).is_err());
    engine.clear_key_limit("alice", 0);
    engine.set_key_limit("bob", Some(1), 0).unwrap();
}

#[test]
fn a_principal_that_was_pinned_earlier_revives_no_expired_keys() {
    let engine = engine(builder().default_key_limit(Some(1_000)));
    let alice = &engine.intern("alice", 0);
    assert_eq!(admitted(&engine, alice, 0..1_000, 0), 1_000);
    let mut pinned = engine.pin(alice, HOUR - 1);
    assert_eq!(admitted(&engine, alice, 1_000..2_000, HOUR), 1_000);
    assert!((0..1_000).all(|key| matches!(pinned.track(key), Decision::Throttled { .. })));
    assert_eq!(live(&engine, alice, HOUR), 1_000);
}

#[test]
fn a_restored_engine_counts_the_same_keys() {
    let config = || builder().default_key_limit(Some(1_000));
    let before = engine(config());
    let alice = &before.intern("alice", 0);
    assert_eq!(admitted(&before, alice, 0..600, 0), 600);
    assert_eq!(admitted(&before, alice, 30..900, PERIOD), 300);
    let (engine, _) = Engine::restore(config().build().unwrap(), &before.snapshot(PERIOD), PERIOD).unwrap();
    assert_eq!(admitted(&engine, &engine.intern("alice", PERIOD), 0..2_000, PERIOD), 100);
}

#[test]
fn a_names_own_limit_holds_beyond_max_principals_also_after_a_restore() {
    let config = || builder().max_principals(2).default_key_limit(Some(1));
    let engine = engine(config());
    engine.set_key_limit("early", Some(3), 0).unwrap();
    assert_eq!(["a", "b", "c"].map(|name| super::place(&engine, name, 0).is_some()), [true, true, false]);
    let third = engine.intern("c", 0);
    engine.set_key_limit("late", Some(100), 0).unwrap();
    let [early, late] = ["early", "late"].map(|name| engine.intern(name, 0));
    assert_eq!([&early, &late, &third].map(|id| admitted(&engine, id, 0..200, 0)), [3, 100, 0]);
    assert_eq!(admitted(&engine, &late, 0..10, 0), 0);
    assert_eq!([&late, &third].map(|id| engine.stats(id, 0).known), [10, 0]);
    assert_eq!(engine.refusal(&third, None, 7, 0), Some(Refusal::Overflow));

    let (after, restored) = Engine::restore(config().build().unwrap(), &engine.snapshot(0), 0).unwrap();
    assert_eq!((restored.principals, restored.principals_left_out), (4, 0));
    assert_eq!(live(&after, &after.intern("late", 0), 0), 100);
    assert_eq!(after.key_limit(&early), Some(3));
    assert!(
        after.has_own_key_limit(&early) && !after.has_own_quota(&early) && !after.has_own_key_limit(&third)
    );
    assert_eq!(engine.sweep(HOUR).principals, 2);
    assert_eq!(engine.track(&late, 0, HOUR), Decision::Admitted);
}

#[test]
fn a_refusal_names_the_limit_with_the_longer_wait() {
    let engine = engine(builder().default_quota(quota(2.0, 1.0)));
    let alice = &engine.intern("alice", 0);
    let reason = |key| engine.refusal(alice, None, key, 0);
    assert_eq!(reason(9), None);
    assert_eq!(admitted(&engine, alice, 0..5, 0), 2);
    assert_eq!([reason(0), reason(9)], [None, Some(Refusal::Quota)]);
    engine.set_key_limit("alice", Some(2), 0).unwrap();
    assert_eq!([reason(0), reason(9)], [None, Some(Refusal::KeyLimit)]);
}

#[test]
fn a_key_that_ends_makes_room_at_once() {
    for limit in [2, 1_000] {
        let engine = engine(builder().default_key_limit(Some(limit)));
        let alice = &engine.intern("alice", 0);
        assert_eq!(admitted(&engine, alice, 0..limit, 0), limit);
        // Far more logins within one period than a page has words.
        for oldest in 0..5_000 {
            assert_eq!([0; 2].map(|_| engine.forget(alice, oldest, 0)), [Ok(true), Ok(false)]);
            assert_eq!(admitted(&engine, alice, oldest + limit..oldest + limit + 2, 0), 1);
            std::assert_matches!(engine.track(alice, oldest, 0), Decision::Throttled { .. });
        }
        assert!(engine.stats(alice, 0).bytes < 16_000);
        assert_eq!(engine.forget(alice, 5_000, 0), Ok(true));
        assert_eq!([0; 2].map(|_| engine.track(alice, 5_000, 0)), [Decision::Admitted, Decision::Known]);
    }
}

#[test]
fn a_key_in_a_bloom_filter_does_not_end_and_the_call_says_so() {
    let engine = engine(builder());
    let alice = &engine.intern("alice", 0);
    // Without a place, in the table, and in a layer.
    for keys in [0..0, 0..10, 10..100] {
        assert_eq!(admitted(&engine, alice, keys.clone(), 0), keys.end - keys.start);
        assert_eq!(engine.forget(alice, 0, 0), Err(ForgetError::NoKeyLimit));
    }
    assert_eq!(engine.forget(alice, 99, 0), Err(ForgetError::NoKeyLimit));

    engine.set_key_limit("alice", Some(200), 0).unwrap();
    assert_eq!(engine.forget(alice, 99, 0), Err(ForgetError::InBloomFilter));
    assert!(engine.contains(alice, 99, 0));
    assert_eq!(live(&engine, alice, 0), 100);
    assert_eq!(engine.forget(alice, 100, 0), Ok(false));
    assert_eq!(engine.track(alice, 100, 0), Decision::Admitted);
    assert_eq!(engine.forget(alice, 100, Engine::MAX_TIME_MS + 1), Err(ForgetError::Time));
    assert_eq!(engine.forget(alice, 100, 0), Ok(true));
}

/// The flood fills the limit before any other source is seen.
#[test]
fn a_noisy_source_leaves_room_once_it_is_not_alone() {
    for quota in [None, quota(10_000.0, 1.0), quota(10_000.0, 0.05)] {
        let engine = engine(builder().default_key_limit(Some(500)).default_quota(quota));
        let alice = &engine.intern("alice", 0);
        let mut flood = 1 << 40..;
        let mut quiet_ones_refused = 0;
        for minute in 0..240 {
            let now = minute * 60_000;
            flood.by_ref().take(600).for_each(|key| _ = engine.track_from(alice, 1, key, now));
            assert!(minute > 0 || live(&engine, alice, now) == 500, "alone, it gets the whole limit");
            if minute % 5 == 4 {
                let decision = engine.track_from(alice, 2 + minute % 3, minute, now);
                quiet_ones_refused += u32::from(minute >= 60 && decision != Decision::Admitted);
            }
            assert!(live(&engine, alice, now) <= 500);
        }
        assert_eq!(quiet_ones_refused, 0, "{quota:?}");
    }
}

/// When each key last passed. The engine must know a key for three periods, and may for four.
#[derive(Default)]
struct ExactModel(HashMap<u64, u64>);

impl ExactModel {
    fn passed_within(&self, span: u64, now: u64) -> u64 {
        self.0.values().filter(|&&passed| now - passed < span).count() as u64
    }
}

/// Keys come and go for three days. The demand swings between half of the limit and three times
/// as much.
#[test]
fn the_count_stays_between_the_keys_of_three_periods_and_those_of_four() {
    const STEP: u64 = 5 * 60_000;
    for limit in [40, 1_000, 5_000] {
        let engine = engine(builder().default_key_limit(Some(limit)));
        let alice = &engine.intern("alice", 0);
        let mut model = ExactModel::default();
        let mut random = Random::new(limit);
        let mut steps_with_refusals = 0;
        for step in 0..3 * 24 * HOUR / STEP {
            let now = step * STEP;
            let demand = [limit / 2, limit, 3 * limit, limit / 2][(now / (3 * HOUR) % 4) as usize];
            let first_key = step * limit / 100;
            let mut has_refused = false;
            for _ in 0..demand / 3 {
                let key = first_key + random.below(demand);
                match engine.track(alice, key, now) {
                    Decision::Throttled { .. } => has_refused = true,
                    _ => _ = model.0.insert(key, now),
                }
            }
            model.0.retain(|_, passed| now - *passed < HOUR);
            let least = model.passed_within(3 * PERIOD, now);
            let most = model.passed_within(HOUR, now);
            let count = live(&engine, alice, now);
            let what = format!("limit {limit}, step {step}: {count} counted, {least} to {most} active");
            assert!(least <= count && count <= most, "{what}");
            assert!(least <= limit, "{what}");
            assert!(!has_refused || most >= limit, "refused, {what}");
            steps_with_refusals += u64::from(has_refused);
        }
        assert!((200..700).contains(&steps_with_refusals), "{limit}: {steps_with_refusals}");
    }
}

#[test]
fn a_logout_works_for_few_sessions_as_it_does_for_many() {
    for key_limit in [None, Some(1_000)] {
        for sessions in [1, 64, 100] {
            let engine = engine(builder().default_key_limit(key_limit));
            let alice = &engine.intern("alice", 0);
            assert_eq!(admitted(&engine, alice, 0..sessions, 0), sessions);
            for key in 0..sessions {
                let expected = if key_limit.is_some() { Ok(true) } else { Err(ForgetError::NoKeyLimit) };
                assert_eq!(engine.forget(alice, key, 0), expected);
                assert_eq!(engine.contains(alice, key, 0), key_limit.is_none());
            }
        }
    }
}
