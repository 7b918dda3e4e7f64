//! Threads that race: an id is admitted once, and sweeps and new quotas lose nothing. `make tsan`
//! runs these under ThreadSanitizer.

use super::{InStep, admitted, builder, engine, most_wrong, place, quota};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;
use tollgate::{Decision, LayeredBloomFilter, Touch};

/// Guava counted 10,892 new keys here. Repeats until the threads are seen to race: on a loaded
/// machine a round may pass without.
#[test]
fn each_id_is_admitted_once_by_racing_threads() {
    const ROUNDS: u64 = 50;
    let contended = (0..ROUNDS).find(|_| race_for_ten_thousand_ids() > 0);
    assert!(contended.is_some(), "the threads never raced: the test showed nothing");
}

/// Asserts that each id is admitted once. Returns how often an id was new to a thread and known to
/// it a moment later.
fn race_for_ten_thousand_ids() -> u64 {
    const THREADS: u64 = 3;
    const PIDS: u64 = 10_000;
    let engine = engine(builder().false_positive_rate(1e-6));
    let alice = &engine.intern("alice", 0);
    let (contended, admitted) = (AtomicU64::new(0), AtomicU64::new(0));
    let together = InStep::new(THREADS);
    let race = || {
        for pid in 0..PIDS {
            together.wait(pid);
            let new = engine.touch(alice, pid, 0) == Touch::New;
            match engine.track(alice, pid, 0) {
                Decision::Admitted => admitted.fetch_add(1, SeqCst),
                Decision::Known => contended.fetch_add(u64::from(new), SeqCst),
                Decision::Throttled { .. } => panic!("a key is throttled"),
            };
        }
    };
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..THREADS).map(|_| scope.spawn(race)).collect();
        // A join that ThreadSanitizer sees; the one at the scope's end is inside std.
        threads.into_iter().for_each(|thread| thread.join().unwrap());
    });
    // At most one of 10,000 IDs is expected to be called known wrongly in a hundred runs.
    let admitted = admitted.into_inner();
    assert!((PIDS - 2..=PIDS).contains(&admitted), "{admitted}");
    assert_eq!(engine.stats(alice, 0).admitted, admitted);
    contended.into_inner()
}

#[test]
fn exactly_once_and_one_charge_across_rotation() {
    const THREADS: u64 = 4;
    const PIDS: u64 = 4_000;
    let engine = engine(builder().window_ms(4000).false_positive_rate(1e-6).default_quota(quota(1e9, 1.0)));
    let alice = &engine.intern("alice", 0);
    // Beyond the small set, so that layers rotate.
    assert_eq!(admitted(&engine, alice, 1_000_000..1_000_200, 0), 200);
    let clock = AtomicU64::new(1);
    let together = InStep::new(THREADS);
    let admitted: u64 = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..THREADS)
            .map(|_| {
                scope.spawn(|| {
                    let mut admitted = 0;
                    for pid in 0..PIDS {
                        together.wait(pid);
                        // Each call moves time, so a layer period ends in the middle of a race.
                        let now = clock.fetch_add(1, SeqCst) / THREADS;
                        admitted += u64::from(engine.track(alice, pid, now) == Decision::Admitted);
                    }
                    admitted
                })
            })
            .collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).sum()
    });
    assert!((PIDS - 2..=PIDS).contains(&admitted), "{admitted}");
    let stats = engine.stats(alice, 0);
    assert_eq!(stats.admitted, 200 + admitted);
    assert!(stats.layers >= 3, "no rotation happened: {} layers", stats.layers);
}

/// The calls overlap in their keys, and the quota ends in the middle of one.
#[test]
fn racing_calls_with_many_keys_admit_each_once_and_no_more_than_the_quota() {
    const THREADS: u64 = 3;
    const CALLS: u64 = 400;
    const TOKENS: usize = 30_011;
    let engine = engine(builder().false_positive_rate(1e-6).default_quota(quota(TOKENS as f64, 1.0)));
    let alice = &engine.intern("alice", 0);
    let together = InStep::new(THREADS);
    let race = |thread: u64| {
        let mut admitted = Vec::new();
        let mut decisions = [Decision::Throttled { retry_after_ms: 0 }; 150];
        for call in 0..CALLS {
            let keys: Vec<_> = (call * 100 + thread * 20..).take(decisions.len()).collect();
            together.wait(call);
            engine.track_many(alice, &keys, 0, &mut decisions);
            for (key, decision) in keys.into_iter().zip(decisions) {
                let is_refused = matches!(decision, Decision::Throttled { .. });
                assert!(is_refused || engine.contains(alice, key, 0), "{key} is {decision:?}, and not known");
                admitted.extend((decision == Decision::Admitted).then_some(key));
            }
        }
        admitted
    };
    let admitted: Vec<u64> = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..THREADS).map(|thread| scope.spawn(move || race(thread))).collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    assert_eq!(admitted.len(), TOKENS);
    assert_eq!(admitted.into_iter().collect::<std::collections::HashSet<_>>().len(), TOKENS);
    assert_eq!(engine.stats(alice, 0).admitted, TOKENS as u64);
}

/// Each period, one thread keeps the active keys alive, which moves them to the newest layer. Two
/// others race for the room that a higher limit has made.
#[test]
fn racing_threads_never_admit_more_than_the_key_limit() {
    const ROUNDS: u64 = 60;
    const ROOM: u64 = 25;
    let engine = engine(builder().window_ms(4000).false_positive_rate(1e-6));
    let alice = &engine.intern("alice", 0);
    let mut active = Vec::new();
    for round in 0..ROUNDS {
        let now = round * 1000;
        engine.set_key_limit("alice", Some((round + 1) * ROOM), now).unwrap();
        let together = InStep::new(3);
        let race = |thread: u64| {
            together.wait(0);
            let keys = (0..2 * ROOM).map(|n| round << 32 | thread << 16 | n);
            keys.filter(|&key| engine.track(alice, key, now) == Decision::Admitted).collect::<Vec<_>>()
        };
        let admitted = std::thread::scope(|scope| {
            let racers = [0, 1].map(|thread| scope.spawn(move || race(thread)));
            together.wait(0);
            active.iter().for_each(|&key| assert_eq!(engine.track(alice, key, now), Decision::Known));
            racers.map(|racer| racer.join().unwrap()).concat()
        });
        active.extend(admitted);
        assert_eq!(active.len() as u64, (round + 1) * ROOM, "in round {round}");
    }
}

/// Threads add, keep and end keys of their own, while the pages grow and split under them.
#[test]
fn no_key_of_a_table_is_lost_or_revived_by_racing_threads() {
    const THREADS: u64 = 4;
    const KEYS: u64 = 2_000;
    let engine = engine(builder().window_ms(4000).default_key_limit(Some(1_000_000)));
    let alice = &engine.intern("alice", 0);
    for round in 1..=8 {
        let now = round * 1000;
        let work = |thread: u64| {
            for n in 0..round * KEYS {
                let key = thread << 32 | n;
                let has_ended = n % 10 == 0;
                let is_new = has_ended || n >= (round - 1) * KEYS;
                let expected = if is_new { Decision::Admitted } else { Decision::Known };
                assert_eq!(engine.track(alice, key, now), expected, "{key:x} in round {round}");
                assert!(!has_ended || engine.forget(alice, key, now).unwrap());
            }
        };
        // ThreadSanitizer sees a join, but not that a scope waits for its threads.
        std::thread::scope(|scope| {
            let running: Vec<_> = (0..THREADS).map(|thread| scope.spawn(move || work(thread))).collect();
            running.into_iter().for_each(|thread| thread.join().unwrap());
        });
        // By then, only the keys that this round has recorded are left.
        let live = engine.stats(alice, now + 3999).live_pids;
        assert_eq!(live, THREADS * round * KEYS * 9 / 10);
        assert!((0..round * KEYS).all(|key| engine.contains(alice, key, now + 3999) == (key % 10 != 0)));
    }
}

/// First keys race with sweeps while the clock jumps past the window each time. No name may be
/// left without a place.
#[test]
fn a_name_interned_while_time_jumps_can_be_used() {
    let engine = engine(builder().window_ms(1000).max_principals(8));
    let clock = AtomicU64::new(0);
    std::thread::scope(|scope| {
        let interners: Vec<_> = (0..2)
            .map(|_| {
                scope.spawn(|| {
                    (0..60_000).for_each(|n| {
                        place(&engine, ["x", "y", "z"][n % 3], clock.load(SeqCst));
                    });
                })
            })
            .collect();
        while interners.iter().any(|thread| !thread.is_finished()) {
            engine.sweep(clock.fetch_add(1001, SeqCst));
        }
    });
    let now = clock.into_inner() + 5000;
    for name in ["x", "y", "z"] {
        assert_eq!(engine.track(&engine.intern(name, now), 1, now), Decision::Admitted, "{name}");
    }
    assert_eq!(engine.totals(now).principals, 3);
}

/// Sweeps, interning and admissions race. An id that was admitted is there afterwards.
///
/// This clock goes on by minutes while a thread waits for a processor, so calls come very late.
#[test]
fn sweeping_loses_no_admitted_id() {
    let engine = engine(builder().window_ms(1000).false_positive_rate(1e-6));
    let clock = AtomicU64::new(1);
    let dropped = AtomicU64::new(0);
    // On a busy machine the workers can be done before the sweeper has had a processor.
    let goes_on = |n: &u64| *n < 20_000 || dropped.load(SeqCst) == 0;
    let work = |worker: u64| {
        let name = format!("user-{}", worker % 2);
        let (id, mut forgotten) = (&engine.intern(&name, clock.load(SeqCst)), 0);
        for n in (0..20_000_000u64).take_while(goes_on) {
            let pid = worker << 32 | n;
            // Every 50th call comes a window later, so that sweeps find the principal idle.
            let step = if n % 50 == 0 { 1000 } else { 1 };
            let now = clock.fetch_add(step, SeqCst) + step;
            let decision = engine.track(id, pid, now);
            // Other workers may have moved time by up to a window by now. Then nothing can be said.
            let known = engine.contains(id, pid, now);
            forgotten +=
                u64::from(decision == Decision::Admitted && clock.load(SeqCst) < now + 700 && !known);
        }
        forgotten
    };
    let mut forgotten = 0;
    std::thread::scope(|scope| {
        let workers = [0, 1, 2].map(|worker| scope.spawn(move || work(worker)));
        // Also ends if a worker panics.
        while workers.iter().any(|worker| !worker.is_finished()) {
            dropped.fetch_add(engine.sweep(clock.load(SeqCst)).principals.into(), SeqCst);
        }
        forgotten = workers.into_iter().map(|worker| worker.join().unwrap()).sum();
    });
    assert!(dropped.into_inner() > 0, "no principal was dropped: the test showed nothing");
    assert_eq!(forgotten, 0);
    assert_eq!(engine.totals(0).time_jumps, 0);
}

/// Calls race with the drop of their principal, which takes along what they write. No id may be
/// Known that was Admitted to nobody.
#[test]
fn an_id_that_nobody_admitted_is_not_known_while_its_principal_is_dropped() {
    const ROUNDS: u64 = 20_000;
    let engine = engine(builder().window_ms(1000).max_principals(2));
    let alice = &engine.intern("alice", 0);
    // How often the two threads were told Known and Admitted, for each of the last rounds.
    let said: [[AtomicU64; 2]; 4] = Default::default();
    let (known_of_nothing, together) = (AtomicU64::new(0), InStep::new(3));
    let sweep = || {
        for round in 0..ROUNDS {
            assert_eq!(engine.remember(alice, u64::MAX, round * 2000), Decision::Known);
            together.wait(2 * round);
            engine.sweep((round + 1) * 2000);
            together.wait(2 * round + 1);
            let [known, admitted] = &said[round as usize % 4];
            let (known, admitted) = (known.swap(0, SeqCst), admitted.swap(0, SeqCst));
            known_of_nothing.fetch_add(u64::from(known > 0 && admitted == 0), SeqCst);
        }
    };
    let track = |thread: u64| {
        for round in 0..ROUNDS {
            together.wait(2 * round);
            (0..(round * 7 + thread * 13) % 300).for_each(|_| std::hint::spin_loop());
            let [known, admitted] = &said[round as usize % 4];
            match engine.track(alice, round, round * 2000) {
                Decision::Known => known.fetch_add(1, SeqCst),
                Decision::Admitted => admitted.fetch_add(1, SeqCst),
                Decision::Throttled { .. } => 0,
            };
            together.wait(2 * round + 1);
        }
    };
    std::thread::scope(|scope| {
        let threads = [scope.spawn(sweep), scope.spawn(|| track(0)), scope.spawn(|| track(1))];
        threads.into_iter().for_each(|thread| thread.join().unwrap());
    });
    assert_eq!(known_of_nothing.into_inner(), 0);
}

/// The quota that was set last holds, whoever was interning the name at the same time.
#[test]
fn a_quota_set_while_its_name_is_interned_holds() {
    const NAMES: usize = 20_000;
    let engine = engine(
        builder().max_principals(NAMES as u32).max_memory_bytes(1 << 28).default_quota(quota(5.0, 1.0)),
    );
    let names: Vec<String> = (0..NAMES).map(|n| format!("user-{n}")).collect();
    let together = InStep::new(2);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for (step, name) in (0..).zip(&names) {
                together.wait(step);
                place(&engine, name, 0);
            }
        });
        scope.spawn(|| {
            for (step, name) in (0..).zip(&names) {
                together.wait(step);
                (0..step % 64 * 4).for_each(|_| std::hint::spin_loop());
                engine.set_quota(name, quota(77.0, 1.0), 0).unwrap();
            }
        });
    });
    for name in &names {
        let stats = engine.stats(&engine.intern(name, 0), 0);
        assert_eq!(stats.quota_per_hour, 77.0, "{name}");
    }
}

/// The layers are large enough to be mapped, and to go back in steps while the threads go on.
#[test]
fn a_filter_calls_a_key_new_once_while_its_layers_come_and_go() {
    const THREADS: u64 = 4;
    const PERIODS: u64 = 8;
    const KEYS_PER_PERIOD: u64 = 1_000;
    for expected_keys in [10, 1_000_000] {
        let period = Arc::new(AtomicU64::new(0));
        let shown = Arc::clone(&period);
        let builder = LayeredBloomFilter::builder(expected_keys, Duration::from_secs(3), 1e-6)
            .clock(move || Duration::from_secs(shown.load(SeqCst)));
        let filter = builder.clone().build().unwrap();
        let together = InStep::new(THREADS);
        let race = |thread: u64| {
            let mut new_keys = 0;
            for key in 0..PERIODS * KEYS_PER_PERIOD {
                together.wait(key);
                period.fetch_max(key / KEYS_PER_PERIOD, SeqCst);
                let is_new = if thread == 0 { filter.insert_many([key])[0] } else { filter.insert(key) };
                new_keys += u64::from(is_new);
                assert!(filter.contains(key) && !filter.insert(key / KEYS_PER_PERIOD % 2));
                if thread == 1 && key == 3 * KEYS_PER_PERIOD / 2 {
                    assert!(builder.clone().restore(&filter.snapshot().unwrap()).unwrap().contains(key));
                }
            }
            new_keys
        };
        let new_keys: u64 = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..THREADS).map(|thread| scope.spawn(move || race(thread))).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).sum()
        });
        let all = PERIODS * KEYS_PER_PERIOD;
        assert!((all - most_wrong(all, 1e-6)..=all).contains(&new_keys), "{new_keys}");
    }
}
