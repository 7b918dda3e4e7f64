//! Snapshot and restore.

use proptest::prelude::*;
use std::fs;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tollgate::{
    Config, ConfigBuilder, Decision, Engine, Limiter, Principal, Quota, Restored, SnapshotError, snapshot,
};

const HOUR: u64 = 3_600_000;
const PERIOD: u64 = HOUR / 4;

fn builder() -> ConfigBuilder {
    Config::builder().seed(0x7011_6a7e).max_principals(4)
}

fn limited(per_hour: f64) -> ConfigBuilder {
    builder().default_quota(Some(Quota::per_hour(per_hour, 1.0).unwrap()))
}

fn engine(builder: ConfigBuilder) -> Engine {
    Engine::new(builder.build().unwrap())
}

fn restore(builder: ConfigBuilder, bytes: &[u8], now: u64) -> (Engine, Restored) {
    // Another seed than the snapshot's, which must win.
    Engine::restore(builder.seed(99).build().unwrap(), bytes, now).unwrap()
}

fn admit(engine: &Engine, id: &Principal, pids: std::ops::Range<u64>, now: u64) {
    pids.for_each(|pid| {
        std::assert_matches!(engine.track(id, pid, now), Decision::Admitted | Decision::Known);
    });
}

/// An engine with a small principal, one that has outgrown its table, one with layers of
/// several periods, and a late one.
fn lived_in() -> Engine {
    let engine = engine(limited(10_000.0));
    admit(&engine, &engine.intern("small", 0), 0..40, 0);
    let large = &engine.intern("large", 0);
    let grown = &engine.intern("grown", 0);
    for (period, new) in [(0, 0..0), (1, 0..0), (2, 0..64), (3, 64..80)] {
        admit(&engine, large, period * 500..(period + 1) * 500, period * PERIOD);
        admit(&engine, grown, new, period * PERIOD);
    }
    admit(&engine, &engine.intern("late", 3 * PERIOD), 0..100, 3 * PERIOD);
    engine
}

#[test]
fn what_was_known_is_known_and_stays_so_for_what_is_left_of_its_window() {
    let before = lived_in();
    let now = 3 * PERIOD + 5;
    let (after, restored) = restore(limited(10_000.0), &before.snapshot(now), now);
    assert_eq!(restored.principals_left_out + restored.layers_left_out, 0);
    assert_eq!(restored.principals, 4);
    for name in ["small", "large", "grown"] {
        let (old, new) = (&before.intern(name, now), &after.intern(name, now));
        for later in [now, HOUR - 1, HOUR, HOUR + PERIOD, 2 * HOUR] {
            for pid in 0..2000 {
                let (was, is) = (before.contains(old, pid, later), after.contains(new, pid, later));
                assert_eq!(was, is, "{name}, {pid} at {later}");
            }
        }
    }
    assert!((0..100).all(|pid| after.contains(&after.intern("late", now), pid, now)));
    // Known IDs cost nothing, and new ones are charged.
    let large = &after.intern("large", now);
    assert_eq!(after.track(large, 1999, now), Decision::Known);
    assert_eq!(after.track(large, 1 << 40, now), Decision::Admitted);
}

/// The expired layer is still in the snapshot, and holds the same IDs.
#[test]
fn ids_that_came_back_after_their_layer_expired_still_count_as_live() {
    let now = HOUR + PERIOD;
    let before = engine(builder());
    let id = &before.intern("alice", 0);
    admit(&before, id, 0..100, 0);
    admit(&before, id, 200..300, PERIOD);
    admit(&before, id, 200..250, now);
    let (after, _) = restore(builder(), &before.snapshot(now), now);
    for engine in [before, after] {
        let stats = engine.stats(&engine.intern("alice", now), now);
        assert_eq!((stats.live_pids, stats.fill), (50, 50.0 / 64.0));
    }
}

#[test]
fn counters_and_tokens_go_on() {
    let before = engine(limited(10.0));
    let alice = &before.intern("alice", 0);
    for pid in (0..15).chain(0..3) {
        _ = before.track(alice, pid, 0);
    }
    let (after, _) = restore(limited(10.0), &before.snapshot(0), 0);
    let alice = &after.intern("alice", 0);
    let stats = after.stats(alice, 0);
    assert_eq!((stats.known, stats.admitted, stats.throttled, stats.live_pids), (3, 10, 5, 10));
    let totals = after.totals(0).stats;
    assert_eq!((totals.known, totals.admitted, totals.throttled), (3, 10, 5));
    assert!(stats.tokens < 1e-6, "{} tokens", stats.tokens);
    std::assert_matches!(after.track(alice, 77, 0), Decision::Throttled { .. });
    // Half an hour of downtime refills as much as half an hour of service.
    let (after, _) = restore(limited(10.0), &before.snapshot(0), HOUR / 2);
    let tokens = after.stats(&after.intern("alice", HOUR / 2), HOUR / 2).tokens;
    assert!((tokens - 5.0).abs() < 1e-6, "{tokens} tokens");
}

/// The host keeps the quotas of names, and sets them again after a restore. That must hand out
/// nothing.
#[test]
fn tokens_of_a_name_with_its_own_quota_go_on() {
    let own = |engine: &Engine| {
        engine.set_quota("alice", Some(Quota::per_hour(10.0, 1.0).unwrap()), 0).unwrap();
        engine.intern("alice", 0)
    };
    for default in [None, Some(Quota::per_hour(1.0, 1.0).unwrap())] {
        for spent in [4, 10] {
            let before = engine(builder().default_quota(default));
            admit(&before, &own(&before), 0..spent, 0);
            let (after, _) = restore(builder().default_quota(default), &before.snapshot(0), 0);
            let tokens = after.stats(&own(&after), 0).tokens;
            assert!((tokens - (10 - spent) as f64).abs() < 1e-6, "{default:?}, {spent} spent: {tokens}");
        }
    }
}

#[test]
fn no_window_across_a_restart_holds_more_than_its_quota() {
    const HOUR: u64 = 3_600_000;
    let windowed = || {
        let quota = Quota::per_hour(10.0, 1.0).unwrap();
        builder().window_ms(HOUR).limiter(Limiter::Windowed).default_quota(Some(quota))
    };
    let before = engine(windowed());
    admit(&before, &before.intern("alice", 0), 0..6, 0);
    admit(&before, &before.intern("alice", 0), 6..10, HOUR / 2);
    let (after, _) = restore(windowed(), &before.snapshot(HOUR / 2), HOUR / 2);
    let alice = &after.intern("alice", HOUR / 2);
    let tokens = [HOUR - 1, HOUR, HOUR * 3 / 2 - 1, HOUR * 3 / 2].map(|now| after.stats(alice, now).tokens);
    assert_eq!(tokens, [0.0, 6.0, 6.0, 10.0]);
}

/// What is admitted between a restore and `set_quota` counts against the quota that is set.
#[test]
fn a_quota_set_after_a_restore_hands_out_no_second_burst() {
    let quota = |rate| Some(Quota::per_hour(rate, 1.0).unwrap());
    for limiter in [Limiter::TokenBucket, Limiter::Windowed] {
        for default in [50.0, 100.0, 200.0] {
            for hours in [0, 10] {
                let config = || builder().limiter(limiter).default_quota(quota(default));
                let before = engine(config());
                before.set_quota("alice", quota(100.0), 0).unwrap();
                admit(&before, &before.intern("alice", 0), 0..1, 0);
                let (after, _) = restore(config(), &before.snapshot(0), 0);
                let now = hours * HOUR;
                let alice = &after.intern("alice", now);
                let mut pids = 1000..;
                let mut admitted = || {
                    pids.by_ref()
                        .take(500)
                        .filter(|&pid| after.track(alice, pid, now) == Decision::Admitted)
                        .count()
                };
                let mut sum = admitted();
                for quota in [quota(100.0), quota(99.0), quota(100.0)] {
                    after.set_quota("alice", quota, now).unwrap();
                    sum += admitted();
                }
                after.clear_quota("alice", now);
                sum += admitted();
                after.set_quota("alice", quota(100.0), now).unwrap();
                sum += admitted();
                let most = f64::max(default, 100.0) as usize;
                assert!(sum <= most, "{limiter:?}, default {default}, after {hours} hours: {sum} admitted");
            }
        }
    }
}

#[test]
fn an_own_quota_holds_from_the_first_call_after_any_number_of_restarts() {
    for limiter in [Limiter::TokenBucket, Limiter::Windowed] {
        let config = || limited(10.0).limiter(limiter);
        let mut engine = engine(config());
        engine.set_quota("alice", Quota::per_hour(1000.0, 1.0).ok(), 0).unwrap();
        engine.set_quota("exempt", None, 0).unwrap();
        for first in [0, 100, 200] {
            engine = restore(config(), &engine.snapshot(0), 0).0;
            admit(&engine, &engine.intern("alice", 0), first..first + 100, 0);
        }
        let [alice, exempt] = ["alice", "exempt"].map(|name| engine.intern(name, 0));
        assert!((engine.stats(&alice, 0).tokens - 700.0).abs() < 1e-3, "{limiter:?}");
        assert!(engine.has_own_quota(&exempt) && engine.stats(&exempt, 0).tokens.is_nan());
    }
}

/// A small snapshot that has a set and a layer.
fn a_small_snapshot() -> Vec<u8> {
    let engine = engine(builder().max_principals(1));
    let alice = &engine.intern("a", 0);
    admit(&engine, alice, 0..65, 0);
    engine.snapshot(0)
}

#[test]
fn any_cut_is_refused() {
    let whole = a_small_snapshot();
    for length in 0..whole.len() {
        let refused =
            Engine::restore(builder().build().unwrap(), &whole[..length], 0).map(|_| ()).unwrap_err();
        assert!(
            matches!(refused, SnapshotError::NotASnapshot | SnapshotError::Damaged),
            "{length}: {refused}"
        );
    }
    let longer = [whole.as_slice(), &[0]].concat();
    assert!(Engine::restore(builder().build().unwrap(), &longer, 0).is_err());
}

#[test]
fn any_flipped_bit_is_refused() {
    let whole = a_small_snapshot();
    for bit in 0..whole.len() * 8 {
        let mut flipped = whole.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        assert!(Engine::restore(builder().build().unwrap(), &flipped, 0).is_err(), "bit {bit}");
    }
    assert!(Engine::restore(builder().build().unwrap(), &whole, 0).is_ok());
}

#[test]
fn refusals_say_what_to_do() {
    let refused = |bytes: &[u8]| {
        Engine::restore(builder().build().unwrap(), bytes, 0).map(|_| ()).unwrap_err().to_string()
    };
    assert_eq!(
        refused(b"{}"),
        "these bytes are no snapshot of Tollgate: the file is empty, or of another kind; \
         remove an empty file to start without keys"
    );
    let mut damaged = a_small_snapshot();
    damaged[40] ^= 1;
    assert_eq!(refused(&damaged), "the snapshot is cut or damaged: its checksum does not fit; start empty");
}

#[test]
fn a_shorter_window_keeps_what_is_live_in_it() {
    let before = lived_in();
    let now = 3 * PERIOD;
    let (after, restored) = restore(limited(10_000.0).window_ms(HOUR / 2), &before.snapshot(now), now);
    assert!(restored.layers_left_out >= 1, "{restored:?}");
    let large = &after.intern("large", now);
    assert!((1000..2000).all(|pid| after.contains(large, pid, now)));
    assert!(!after.contains(large, 0, now));
}

/// The keys were recorded when their period began, and have only been read since.
#[test]
fn a_shorter_window_keeps_keys_that_came_a_second_ago() {
    for key_limit in [None, Some(1_000)] {
        let config = || builder().default_key_limit(key_limit).false_positive_rate(1e-6);
        let before = engine(config());
        let now = PERIOD - 1;
        for at in [0, now - 1000] {
            admit(&before, &before.intern("alice", at), 0..1_000, at);
        }
        let (first, _) = restore(config().window_ms(60_000), &before.snapshot(now), now);
        let (second, _) = restore(config().window_ms(60_000), &first.snapshot(now), now);
        for engine in [first, second] {
            let alice = &engine.intern("alice", now);
            let known = |at| (0..1_000).filter(|&key| engine.contains(alice, key, at)).count();
            assert_eq!([known(now + 44_000), known(now + 60_000)], [1_000, 0]);
        }
    }
}

/// Version 4 has layers where a table is now. Their keys move over as they come.
#[test]
fn a_snapshot_of_version_4_goes_on_under_a_key_limit() {
    let start = 1_796_004_200_000;
    let config = || builder().default_key_limit(Some(1_010));
    let mut snapshot = fs::read("tests/compat/snapshot-4/cb59bd6-bucket@1796004200000.tollgate").unwrap();
    assert_eq!(snapshot[8], 4);
    for now in (0..8).map(|period| start + period * PERIOD) {
        let (engine, _) = restore(config(), &snapshot, now);
        let large = &engine.intern("large", now);
        assert!((1..=1010).all(|key| engine.track(large, key, now) == Decision::Known));
        let stats = engine.stats(large, now);
        if now > start + HOUR {
            assert_eq!((stats.live_pids, stats.layers), (1_010, 0));
        }
        assert!(stats.live_pids.abs_diff(1_010) <= 1, "{stats:?}");
        snapshot = engine.snapshot(now);
    }
}

/// The same keys come in each period, so that most snapshots meet some on their way.
#[test]
fn a_snapshot_taken_under_calls_counts_each_key_of_a_key_limit_once() {
    const KEYS: u64 = 10_000;
    let config = || builder().default_key_limit(Some(KEYS)).monotonic_clock(true);
    let engine = engine(config());
    let alice = &engine.intern("alice", 0);
    admit(&engine, alice, 0..KEYS, 0);
    let (taken, now) = (AtomicU64::new(0), AtomicU64::new(0));
    std::thread::scope(|scope| {
        let reader = scope.spawn(|| {
            while taken.load(Relaxed) < 100 {
                // Time 0 is late, so it stands for the engine's own.
                let (after, _) = restore(config(), &engine.snapshot(0), 0);
                assert_eq!(after.stats(&after.intern("alice", 0), 0).live_pids, KEYS);
                taken.fetch_add(u64::from(now.load(Relaxed) > 0), Relaxed);
            }
        });
        while !reader.is_finished() {
            admit(&engine, alice, 0..KEYS, now.fetch_add(PERIOD, Relaxed));
        }
    });
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: prop::test_runner::RngSeed::Fixed(5),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    /// Another program could write such bytes with the right checksum.
    #[test]
    fn a_forged_table_is_refused_or_works(
        changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..6)
    ) {
        let config = || builder().default_key_limit(Some(200));
        let before = engine(config());
        admit(&before, &before.intern("a", 0), 0..66, 0);
        admit(&before, &before.intern("a", 0), 0..70, PERIOD);
        let mut bytes = before.snapshot(PERIOD);
        bytes.truncate(bytes.len() - 8);
        for (place, byte) in changes {
            *place.get_mut(&mut bytes[12..]) = byte;
        }
        bytes.extend(xxhash_rust::xxh3::xxh3_64(&bytes).to_le_bytes());
        if let Ok((after, _)) = Engine::restore(config().build().unwrap(), &bytes, PERIOD) {
            let id = &after.intern("a", PERIOD);
            (0..300).for_each(|key| _ = after.track(id, key, 2 * PERIOD));
            prop_assert!(after.stats(id, 2 * PERIOD).live_pids <= 200);
            restore(config(), &after.snapshot(2 * PERIOD), 2 * PERIOD);
        }
    }
}

#[test]
fn another_layer_count_and_rate_keep_all() {
    let before = lived_in();
    let now = 3 * PERIOD;
    let config = limited(10_000.0).layers(12).false_positive_rate(0.01);
    let (after, restored) = restore(config, &before.snapshot(now), now);
    assert_eq!(restored.layers_left_out, 0);
    let large = &after.intern("large", now);
    assert!((0..2000).all(|pid| after.track(large, pid, now) == Decision::Known));
}

#[test]
fn expired_layers_leave_the_memory_to_live_ones() {
    let config = || builder().max_principals(100);
    let before = engine(config());
    let others = || (0..80).map(|number| format!("other {number}"));
    others().for_each(|name| admit(&before, &before.intern(&name, 0), 0..10_000, 0));
    // These calls keep the principals live, and record no key.
    others().for_each(|name| _ = before.touch(&before.intern(&name, 3 * PERIOD), u64::MAX, 3 * PERIOD));
    admit(&before, &before.intern("alice", 3 * PERIOD), 0..50_000, 3 * PERIOD);

    let (after, restored) = restore(config().max_memory_bytes(1 << 20), &before.snapshot(3 * PERIOD), HOUR);
    assert!(restored.layers_left_out > 0, "{restored:?}");
    let alice = &after.intern("alice", HOUR);
    assert!((0..50_000).all(|pid| after.contains(alice, pid, HOUR)));
}

#[test]
fn what_does_not_fit_is_left_out_and_counted() {
    let before = lived_in();
    let now = 3 * PERIOD;
    let (after, restored) = restore(limited(10_000.0).max_principals(2), &before.snapshot(now), now);
    assert_eq!((restored.principals, restored.principals_left_out), (2, 2));
    assert_eq!(after.totals(now).principals, 2);

    let before = engine(builder());
    let alice = &before.intern("alice", 0);
    admit(&before, alice, 0..1_000_000, 0);
    let (after, restored) = restore(builder().max_memory_bytes(1 << 20), &before.snapshot(0), 0);
    assert!(restored.layers_left_out > 0, "{restored:?}");
    assert!(after.totals(0).memory_bytes <= 1 << 20);
}

/// The principals have their keys in a small table, and in several periods.
#[test]
fn a_restore_counts_the_active_keys_that_it_leaves_out() {
    for key_limit in [None, Some(1_000_000)] {
        let settings = || builder().default_key_limit(key_limit);
        let before = engine(settings());
        for period in 0..5 {
            let now = period * PERIOD;
            for (name, keys) in [("large", 200_000), ("medium", 500), ("small", 10)] {
                admit(&before, &before.intern(name, now), period * keys..(period + 1) * keys, now);
            }
        }
        let bytes = before.snapshot(HOUR);
        let left_out = |settings: ConfigBuilder, now| {
            let (after, restored) = restore(settings, &bytes, now);
            let lost = before.totals(now).stats.live_pids - after.totals(now).stats.live_pids;
            assert_eq!(restored.keys_left_out, lost, "key limit {key_limit:?}, at {now} ms");
            lost
        };
        // Keys that expire before the restore are not left out.
        for now in [HOUR, HOUR + PERIOD] {
            assert_eq!(left_out(settings(), now), 0);
            assert!(left_out(settings().max_memory_bytes(1 << 20), now) > 0);
            assert!(left_out(settings().max_principals(2), now) > 0);
            assert!(left_out(settings().max_principals(1), now) > 0);
        }
        assert_eq!(left_out(settings().max_principals(1), 3 * HOUR), 0);
    }
}

#[test]
fn a_file_is_replaced_whole_or_not_at_all() {
    let folder =
        std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("snapshot-{}", std::process::id()));
    fs::create_dir_all(&folder).unwrap();
    let file = folder.join("tollgate.snapshot");
    let first = a_small_snapshot();
    snapshot::write_file(&file, &first).unwrap();
    snapshot::write_file(&file, &lived_in().snapshot(3 * PERIOD)).unwrap();
    let read = fs::read(&file).unwrap();
    assert!(read.len() > first.len());
    assert_eq!(restore(limited(10_000.0), &read, 3 * PERIOD).1.principals, 4);
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 1, "something was left beside it");
    // A folder stands in the way and cannot be replaced.
    let taken = folder.join("taken");
    fs::create_dir(&taken).unwrap();
    fs::write(taken.join("inside"), "x").unwrap();
    assert!(snapshot::write_file(&taken, &first).is_err());
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 2, "something was left beside it");
    fs::remove_dir_all(&folder).unwrap();
}

#[cfg(unix)]
#[test]
fn only_the_owner_may_read_the_file() {
    use std::os::unix::fs::PermissionsExt;
    let file =
        std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("private-{}", std::process::id()));
    fs::write(&file, "an older file that all may read").unwrap();
    snapshot::write_file(&file, &a_small_snapshot()).unwrap();
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    fs::remove_file(&file).unwrap();
}

#[test]
fn a_snapshot_taken_under_calls_is_whole() {
    let engine = engine(builder());
    let alice = &engine.intern("alice", 0);
    let mut among_calls = 0;
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| admit(&engine, alice, 0..300_000, 0));
        while !writer.is_finished() {
            let before = engine.stats(alice, 0).admitted;
            among_calls += u64::from((1..300_000).contains(&before));
            let (after, _) = restore(builder(), &engine.snapshot(0), 0);
            let alice = &after.intern("alice", 0);
            assert!((0..before).all(|pid| after.contains(alice, pid, 0)), "an id admitted before is missing");
        }
    });
    assert!(among_calls > 0, "no snapshot was taken under calls: the test showed nothing");
}

/// One principal's layers had nearly all of the memory, and now more slots need a part of it.
#[test]
fn a_restore_with_less_room_for_layers_leaves_some_out() {
    let before = engine(builder().max_memory_bytes(4 << 20).max_principals(1));
    admit(&before, &before.intern("bob", 0), 0..900_000, 0);
    assert!(before.totals(0).memory_bytes > 3 << 20, "{} bytes", before.totals(0).memory_bytes);
    let (after, kept) =
        restore(builder().max_memory_bytes(4 << 20).max_principals(6_500), &before.snapshot(0), 0);
    assert!(kept.layers_left_out > 0 && kept.layers > 0, "{kept:?}");
    assert!(after.totals(0).memory_bytes <= 4 << 20);
    // After two windows no layer is kept.
    let (_, kept) = restore(builder(), &before.snapshot(0), 2 * HOUR);
    assert_eq!(kept.layers, 0, "{kept:?}");
}

/// The layers of version 2 have their IDs in other blocks. That must not be lost when an engine
/// that was restored from them is saved.
#[test]
fn a_snapshot_of_version_2_survives_a_second_restart() {
    let now = 1_796_004_200_000;
    let old = fs::read("tests/compat/snapshot-2/d2005af-bucket@1796004200000.tollgate").unwrap();
    let (first, restored) = restore(builder(), &old, now);
    assert_eq!((restored.principals, restored.layers), (4, 5));
    let (second, _) = restore(builder(), &first.snapshot(now), now);
    for engine in [&first, &second] {
        let large = &engine.intern("large", now);
        assert_eq!((1..=1010).filter(|&pid| engine.contains(large, pid, now)).count(), 1010);
        admit(engine, large, 2000..5000, now);
        assert!((2000..5000).all(|pid| engine.contains(large, pid, now)));
    }
}

#[test]
fn a_sweep_between_a_restore_and_the_quota_hands_out_no_token() {
    let before = engine(limited(0.1));
    admit(&before, &before.intern("alice", 0), 0..1, 0);
    let saved = before.snapshot(2 * HOUR);
    let (after, _) = restore(builder(), &saved, 2 * HOUR);
    after.sweep(2 * HOUR);
    after.set_quota("alice", Quota::per_hour(0.1, 1.0).ok(), 2 * HOUR).unwrap();
    std::assert_matches!(
        after.track(&after.intern("alice", 2 * HOUR), 1, 2 * HOUR),
        Decision::Throttled { .. }
    );
    // No quota comes. The name goes when it would have gone without the restart.
    let (after, _) = restore(builder(), &saved, 2 * HOUR);
    for now in [3 * HOUR, 9 * HOUR, 21 * HOUR] {
        assert_eq!(after.sweep(now).principals, before.sweep(now).principals, "{now}");
    }
    assert_eq!(after.totals(21 * HOUR).principals, 0);
}

/// Version 5 has a balance without its quota. tests/stored describes the file.
#[test]
fn a_limiter_of_version_5_keeps_its_balances_through_a_second_restart() {
    let old = fs::read("tests/compat/snapshot-5/44aab977-limiter.tollgate").unwrap();
    let one_a_second = Quota::per_hour(3600.0, 1.0).unwrap();
    let at = |seconds: u64| {
        let now = std::time::Duration::from_secs(1_796_004_200 + seconds);
        tollgate::KeyLimiter::builder().key_limit(2000).clock(move || now)
    };
    let by_default = at(2).quota(one_a_second).restore(&old).unwrap();
    let by_its_own = at(2).restore(&old).unwrap();
    by_its_own.set_quota("spent", Some(one_a_second)).unwrap();
    // Without a default, nothing tells the rate of the two seconds since the save.
    for (limiter, tokens) in [(by_default, 7), (by_its_own, 5)] {
        assert_eq!(limiter.remaining("spent"), tokens);
        // The new file has the quota, so a faster default does not refill the balance.
        let again =
            at(12).quota(Quota::per_hour(1e6, 1.0).unwrap()).restore(&limiter.snapshot().unwrap()).unwrap();
        again.set_quota("spent", Some(one_a_second)).unwrap();
        assert_eq!((again.remaining("spent"), again.remaining("full")), (tokens + 10, 0));
    }
}

/// Version 6 does not say what was reserved. tests/stored describes the file.
#[test]
fn a_full_limiter_of_version_6_stays_whole_through_further_restarts() {
    let now = std::time::Duration::from_secs(1_796_004_202);
    let builder = tollgate::KeyLimiter::builder().key_limit(1_000_000).max_memory_bytes(1 << 20);
    let mut bytes = fs::read("tests/compat/snapshot-6/59997da5-limiter.tollgate").unwrap();
    for version in [6, 8, 8] {
        assert_eq!(bytes[8], version);
        let limiter = builder.clone().clock(move || now).restore(&bytes).unwrap();
        bytes = limiter.snapshot().unwrap();
        assert!((1..=65).chain([300, 2000]).all(|tenant: u64| limiter.usage(tenant).active_keys == tenant));
        assert!(limiter.is_active("flood size", limiter.usage("flood").active_keys));
        limiter.set_quota("own quota", Quota::per_hour(3600.0, 1.0).ok()).unwrap();
        assert_eq!(limiter.remaining("own quota"), 2);
    }
}

/// With more bytes, the snapshot of an engine that was full of principals would not open whole.
#[test]
fn a_principal_takes_no_more_memory_than_in_older_releases() {
    let engine = Engine::new(Config::builder().seed(1).build().unwrap());
    admit(&engine, &engine.intern("", 0), 0..1, 0);
    let bytes = engine.stats(&engine.intern("", 0), 0).bytes;
    assert!((1..=1448).contains(&bytes), "{bytes} bytes");
}

#[test]
fn bytes_give_the_same_key_after_a_restore_and_another_one_in_another_engine() {
    let config = |seed| Config::builder().seed(seed).build().unwrap();
    let before = Engine::new(config(1));
    assert_eq!(before.track(&before.intern("alice", 0), before.key_of(b"phone"), 0), Decision::Admitted);
    let (engine, _) = Engine::restore(config(2), &before.snapshot(0), 0).unwrap();
    assert!(engine.contains(&engine.intern("alice", 0), engine.key_of(b"phone"), 0));
    assert_ne!(engine.key_of(b"phone"), engine.key_of(b"phone\0"));
    assert_ne!(engine.key_of(b"phone"), Engine::new(config(2)).key_of(b"phone"));
}

#[test]
fn a_later_version_is_not_called_damaged() {
    let mut bytes = lived_in().snapshot(HOUR);
    bytes[8..12].copy_from_slice(&99_u32.to_le_bytes());
    let (body, checksum) = bytes.split_last_chunk_mut().unwrap();
    *checksum = xxhash_rust::xxh3::xxh3_64(body).to_le_bytes();
    let error = Engine::restore(builder().build().unwrap(), &bytes, HOUR).err().unwrap();
    assert_eq!(error, SnapshotError::Version(99));
    assert!(error.to_string().starts_with("snapshot version 99: this library reads versions "), "{error}");
}

#[test]
fn each_engine_gets_a_seed_of_its_own_by_default() {
    let key = || tollgate::Engine::new(tollgate::Config::builder().build().unwrap()).key_of(b"phone");
    assert_ne!(key(), key());
}
