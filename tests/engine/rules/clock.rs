//! Times that come late, and clocks that are wrong. No order of times hands out a token.

use super::{HOUR, admitted, builder, engine, quota, remember};
use crate::random::Random;
use tollgate::{ClockKind, Decision, Engine, Limiter, Principal};

const MINUTE: u64 = 60_000;
const TODAY: u64 = 1_800_000_000_000;
/// The bound that the docs state.
const LATE_BOUND: u64 = 10 * MINUTE;

/// How late the `n`th call is, at most `most`.
type Lateness = fn(&mut Random, u64, u64) -> u64;

const ORDERS: [(&str, Lateness); 4] = [
    ("random", |random, _, most| random.below(most + 1)),
    ("in time now and then", |_, n, most| if n % 700 == 0 { 0 } else { most }),
    ("rising runs", |_, n, most| most - most * (n % 900) / 900),
    ("either end", |random, _, most| random.below(2) * most),
];

/// A new key comes each second for three hours. At each moment, no more were admitted than the
/// burst and the rate allow for the time that has really passed, and the first key is still known.
fn flood_with_late_times(engine: &Engine, lateness: Lateness, most: u64, what: &str) {
    let alice = &engine.intern("alice", TODAY);
    assert_eq!(engine.track(alice, 0, TODAY), Decision::Admitted);
    let mut random = Random::new(most);
    let mut count = 1;
    for second in 1..3 * 3600 {
        let passed = second * 1000;
        let given = TODAY + passed - lateness(&mut random, second, most);
        count += admitted(engine, alice, second..second + 1, given);
        assert!(count <= 100 + 100 * passed / HOUR, "{what}: {count} after {second} s");
        assert_eq!(engine.track(alice, 0, given), Decision::Known, "{what}, after {second} s");
    }
    assert!(count >= 200, "{what}: only {count} were admitted");
    assert_eq!(engine.totals(TODAY).time_jumps, 0, "{what}");
}

#[test]
fn no_order_of_times_within_the_bound_admits_more_than_the_quota() {
    for limiter in [Limiter::TokenBucket, Limiter::Windowed] {
        for most in [900, 5_000, 5 * MINUTE, LATE_BOUND] {
            for (order, lateness) in ORDERS {
                let engine = engine(builder().limiter(limiter).default_quota(quota(100.0, 1.0)));
                flood_with_late_times(&engine, lateness, most, &format!("{limiter:?}, {order}, {most}"));
            }
        }
    }
}

#[test]
fn no_lateness_of_events_is_a_correction() {
    for (order, lateness) in ORDERS {
        for config in [builder().clock_kind(ClockKind::EventTime), builder().monotonic_clock(true)] {
            let engine = engine(config.default_quota(quota(100.0, 1.0)));
            flood_with_late_times(&engine, lateness, HOUR / 2, order);
        }
    }
}

/// Alice has spent her quota. Returns what she gets after bob's calls at the given times.
fn admitted_after(bobs_times: impl Iterator<Item = u64>) -> u64 {
    let engine = engine(builder().default_quota(quota(100.0, 1.0)));
    let alice = &engine.intern("alice", TODAY);
    let bob = &engine.intern("bob", TODAY);
    assert_eq!(admitted(&engine, alice, 0..200, TODAY), 100);
    bobs_times.for_each(|now| _ = engine.track(bob, 1, now));
    assert!(engine.contains(alice, 0, TODAY + 1), "a reader sees her key forgotten");
    assert_eq!(engine.track(alice, 0, TODAY + 1), Decision::Known);
    admitted(&engine, alice, 200..400, TODAY + 1)
}

#[test]
fn late_calls_that_are_no_long_rising_run_change_nothing() {
    let yesterday = TODAY - 24 * HOUR;
    assert_eq!(admitted_after([yesterday, yesterday + 1000].into_iter()), 0, "two calls");
    assert_eq!(admitted_after([0, yesterday].into_iter()), 0, "two calls far apart");
    assert_eq!(admitted_after((0..240).map(|n| yesterday + n * 1000)), 0, "four minutes");
    assert_eq!(admitted_after((0..600).map(|n| yesterday - n * MINUTE)), 0, "falling");
    let interrupted = (0..600).map(|n| if n % 4 == 0 { TODAY } else { yesterday + n * MINUTE });
    assert_eq!(admitted_after(interrupted), 0, "calls in time between them");
}

/// The engine can't tell these events from a clock that was set back, until today's come again.
#[test]
fn a_replay_of_old_events_hands_out_no_more_than_the_time_that_it_covers() {
    let replay = (0..=360).map(|second| TODAY - 24 * HOUR + second * 1000);
    assert!(admitted_after(replay) <= 10);
}

#[test]
fn a_pause_after_a_replay_counts_by_the_clock_of_today() {
    let engine = engine(builder().default_quota(quota(100.0, 1.0)));
    let alice = &engine.intern("alice", TODAY);
    assert_eq!(admitted(&engine, alice, 0..200, TODAY), 100);
    (0..=6).for_each(|minute| _ = engine.track(alice, 0, TODAY - 24 * HOUR + minute * MINUTE));
    assert_eq!(admitted(&engine, alice, 200..400, TODAY + HOUR / 2), 50);
    assert_eq!(admitted(&engine, alice, 400..600, TODAY + HOUR), 50);
}

/// One call was 300 days ahead. The right clock comes with an old event each half minute.
#[test]
fn stray_times_do_not_keep_the_engine_from_following_a_clock() {
    let engine = engine(builder().default_quota(quota(100.0, 1.0)));
    let alice = &engine.intern("alice", TODAY);
    assert_eq!(admitted(&engine, alice, 0..200, TODAY + 300 * 24 * HOUR), 100);
    let admit = |second: u64| {
        let now = if second % 30 == 29 { TODAY - HOUR } else { TODAY + second * 1000 };
        admitted(&engine, alice, 1000 + second..1001 + second, now)
    };
    assert_eq!((0..3600).map(admit).sum::<u64>(), 99);
}

/// Keys expire and the quota refills at the pace of the corrected clock, also when that clock gets
/// to where the wrong one was.
#[test]
fn a_clock_set_back_stops_neither_expiry_nor_refill() {
    for jitter in [1, 20_000] {
        let engine = engine(builder().default_quota(quota(100.0, 1.0)));
        let alice = &engine.intern("alice", TODAY + 3 * HOUR);
        assert_eq!(admitted(&engine, alice, 0..200, TODAY + 3 * HOUR), 100);
        let mut random = Random::new(jitter);
        for hour in 0..6 {
            let admit = |second: u64| {
                let now = TODAY + second * 1000 - random.below(jitter);
                admitted(&engine, alice, 1000 + second..1001 + second, now)
            };
            let count: u64 = (hour * 3600..(hour + 1) * 3600).map(admit).sum();
            assert!((97..=101).contains(&count), "{count} in hour {hour}");
        }
        assert!(!engine.contains(alice, 0, TODAY + 6 * HOUR));
        assert_eq!(engine.totals(TODAY).time_jumps, 1);
        // An idle time counts again.
        assert_eq!(admitted(&engine, alice, 200..400, TODAY + 8 * HOUR), 100);
    }
}

/// Alice has had 900 of her 1,000 keys in use for ten minutes, until `TODAY`.
fn busy_host_under_a_key_limit() -> (Engine, Principal) {
    let engine = engine(builder().default_key_limit(Some(1_000)));
    let alice = &engine.intern("alice", TODAY - 10 * MINUTE);
    (0..=10).rev().for_each(|ago| remember(&engine, alice, 0..900, TODAY - ago * MINUTE));
    (engine, alice.clone())
}

#[test]
fn all_calls_take_a_leap_for_a_pause_at_once() {
    let (engine, alice) = busy_host_under_a_key_limit();
    engine.set_key_limit("alice", Some(900), TODAY).unwrap();
    let now = TODAY + 6 * HOUR;
    // The readers come first, so they must foresee what `track` will do.
    assert_eq!(engine.wait_ms(&alice, 0, now), 0);
    assert_eq!(engine.refusal(&alice, None, 5_000, now), None);
    assert!(!engine.contains(&alice, 0, now));
    assert_eq!(engine.stats(&alice, now).live_pids, 0);
    assert_eq!(admitted(&engine, &alice, 5_000..6_000, now), 900);
    assert_eq!(engine.totals(now).time_jumps, 1);
}

#[test]
fn keys_from_before_and_just_after_a_pause_stay_for_their_window() {
    for silence in [11 * MINUTE, 34 * MINUTE, 14 * HOUR] {
        let (engine, alice) = busy_host_under_a_key_limit();
        let back = TODAY + silence;
        assert_eq!(admitted(&engine, &alice, 5_000..5_001, back), 1);
        for now in (back..back + 2 * HOUR).step_by(5_000) {
            let _ = engine.touch(&alice, 0, now);
            for (key, used) in [(1, TODAY), (5_000, back)] {
                let is_right = if engine.contains(&alice, key, now) {
                    now - used < HOUR
                } else {
                    now - used > 45 * MINUTE
                };
                assert!(is_right, "key {key}, {} ms after a silence of {silence} ms", now - back);
            }
        }
    }
}

#[test]
fn one_time_in_the_future_stops_neither_expiry_nor_refill() {
    for ahead in [LATE_BOUND + 1, 61 * MINUTE, 300 * 24 * HOUR, TODAY] {
        let engine = engine(builder().default_quota(quota(100.0, 1.0)));
        let alice = &engine.intern("alice", TODAY);
        assert_eq!(admitted(&engine, alice, 0..200, TODAY + ahead), 100);
        let admit =
            |second: u64| admitted(&engine, alice, 1000 + second..1001 + second, TODAY + second * 1000);
        let count: u64 = (0..2 * 3600).map(admit).sum();
        assert!((180..=200).contains(&count), "{count} in two hours, after {ahead} ms");
        assert!(!engine.contains(alice, 0, TODAY + 2 * HOUR));
    }
}

#[test]
fn a_monotonic_clock_may_leap_ahead_by_years() {
    let engine = engine(builder().monotonic_clock(true).default_quota(quota(100.0, 1.0)));
    let alice = &engine.intern("alice", HOUR);
    assert_eq!(admitted(&engine, alice, 0..200, HOUR), 100);
    assert_eq!(admitted(&engine, alice, 0..200, TODAY), 100);
    assert_eq!(engine.totals(TODAY).time_jumps, 1);
    // But the largest number and nanoseconds are mistakes, which would stop time for good.
    for wrong in [u64::MAX, TODAY * 1_000_000] {
        assert_eq!(admitted(&engine, alice, 200..201, wrong), 0);
    }
    assert_eq!(engine.totals(TODAY).time_jumps, 3);
    assert_eq!(admitted(&engine, alice, 200..400, TODAY + HOUR / 2), 50);
}

#[test]
fn a_real_clock_may_begin_again_at_a_restore() {
    let config = || builder().default_quota(quota(100.0, 1.0));
    let before = engine(config());
    assert_eq!(admitted(&before, &before.intern("alice", 50 * HOUR), 0..200, 50 * HOUR), 100);
    let (engine, _) = Engine::restore(config().build().unwrap(), &before.snapshot(50 * HOUR), 0).unwrap();
    let alice = &engine.intern("alice", 0);
    assert_eq!(admitted(&engine, alice, 0..200, 0), 0);
    assert_eq!(admitted(&engine, alice, 200..400, HOUR / 2), 50);
    assert!(!engine.contains(alice, 0, HOUR));
}

#[test]
fn event_time_goes_on_from_the_saved_time_whatever_its_origin() {
    for saved in [10 * HOUR, TODAY] {
        let config = || builder().clock_kind(ClockKind::EventTime).default_quota(quota(100.0, 1.0));
        let before = engine(config());
        assert_eq!(admitted(&before, &before.intern("alice", saved), 0..200, saved), 100);
        let (engine, _) = Engine::restore(config().build().unwrap(), &before.snapshot(saved), 0).unwrap();
        let alice = &engine.intern("alice", 0);
        // The stream is replayed from its start.
        for part in 0..100 {
            assert_eq!(admitted(&engine, alice, 200..400, saved / 100 * part), 0);
        }
        assert!(engine.contains(alice, 0, saved + HOUR / 2));
        assert_eq!(admitted(&engine, alice, 200..400, saved + HOUR / 2), 50);
    }
}

#[test]
fn each_leap_counts_once_and_a_shorter_pause_does_not() {
    for kind in [ClockKind::Real, ClockKind::EventTime] {
        let engine = engine(builder().clock_kind(kind));
        let mut now = TODAY;
        for (pause, jumps) in [(0, 0), (HOUR, 0), (HOUR + 1, 1), (TODAY, 2)] {
            now += pause;
            assert_eq!(admitted(&engine, &engine.intern(&pause.to_string(), now), 0..3, now), 3);
            engine.sweep(now);
            assert_eq!(engine.totals(now).time_jumps, jumps, "{kind:?}, {pause}");
        }
    }
}
