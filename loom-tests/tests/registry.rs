//! Names, slots and handles, and quotas by name. Each test is named after what must hold.
#![cfg(all(tollgate_loom, not(tollgate_shuttle)))]

use loom::sync::Arc;
use loom::thread;
use tollgate::Decision::{self, Admitted, Known};
use tollgate::{ConfigBuilder, Engine, Stats};
use tollgate_loom_tests::{WINDOW, config, explore, quota};

fn engine(builder: ConfigBuilder) -> Arc<Engine> {
    Arc::new(Engine::new(builder.build().unwrap()))
}

type Racer<T> = Box<dyn FnOnce(&Engine) -> T>;

/// Runs the racers at once, each in a thread of its own.
fn race<T: 'static, const N: usize>(engine: &Arc<Engine>, racers: [Racer<T>; N]) -> [T; N] {
    racers
        .map(|racer| {
            let engine = Arc::clone(engine);
            thread::spawn(move || racer(&engine))
        })
        .map(|thread| thread.join().unwrap())
}

/// Gives a name a place, and returns whether there was room.
fn place(engine: &Engine, name: &str, now_ms: u64) -> bool {
    engine.place(name, now_ms).is_some()
}

fn track(engine: &Engine, name: &str, key: u64, now_ms: u64) -> Decision {
    engine.track(&engine.intern(name, now_ms), key, now_ms)
}

fn stats(engine: &Engine, name: &str, now_ms: u64) -> Stats {
    engine.stats(&engine.intern(name, now_ms), now_ms)
}

/// A caller has the handle of a principal that is swept away, and another name takes its only slot.
#[test]
fn a_stale_handle_never_reaches_the_slots_next_tenant() {
    explore(2, || {
        let engine = engine(config(1).default_quota(quota(4)));
        let alice = engine.place("alice", 0).unwrap().without_name();
        let decisions = race(
            &engine,
            [
                Box::new(move |engine| engine.track(&alice, 8, WINDOW)),
                Box::new(|engine| {
                    engine.sweep(WINDOW);
                    track(engine, "bob", 7, WINDOW)
                }),
            ],
        );
        // Each principal has what was answered in its name, and nothing else.
        for ((name, key), decision) in [("alice", 8), ("bob", 7)].into_iter().zip(decisions) {
            let principal = engine.intern(name, WINDOW);
            assert_eq!(engine.stats(&principal, WINDOW).admitted, u64::from(decision == Admitted));
            assert_eq!(engine.contains(&principal, key, WINDOW), decision == Admitted);
        }
        assert_eq!(decisions.iter().filter(|&&decision| decision == Admitted).count(), 1);
    });
}

#[test]
fn totals_stay_while_a_principal_is_dropped() {
    explore(3, || {
        let engine = engine(config(1));
        assert_eq!(track(&engine, "alice", 7, 0), Admitted);
        // A reader of a table has a fence, which would hide a missing ordering.
        engine.drop_table(&engine.intern("alice", 0));
        assert_eq!(engine.totals(0).stats.admitted, 1);
        let admitted = race(
            &engine,
            [
                Box::new(|engine| u64::from(engine.sweep(WINDOW).principals)),
                Box::new(|engine| engine.totals(WINDOW).stats.admitted),
            ],
        );
        assert_eq!(admitted, [1, 1]);
        assert_eq!(engine.totals(WINDOW).stats.admitted, 1);
    });
}

#[test]
fn two_callers_intern_one_name() {
    explore(3, || {
        let engine = engine(config(2).default_quota(quota(4)));
        let call = |engine: &Engine| engine.place("alice", 0).unwrap().without_name();
        let principals = race(&engine, [Box::new(call), Box::new(call)]);
        assert_eq!(principals.map(|alice| engine.track(&alice, 7, 0)), [Admitted, Known]);
        assert_eq!(stats(&engine, "alice", 0).tokens, 3.0);
        // The slot of the thread that lost is free again.
        assert_eq!(track(&engine, "bob", 7, 0), Admitted);
        assert_eq!(engine.totals(0).principals, 2);
    });
}

/// Sweeps all names away. Then each of the two slots must take exactly one.
fn both_slots_come_free(engine: &Engine) {
    engine.sweep(9 * WINDOW);
    assert_eq!(["x", "y", "z"].map(|name| place(engine, name, 9 * WINDOW)), [true, true, false]);
}

/// One thread empties a slot and another one fills it. The other slot is in use.
#[test]
fn a_slot_goes_from_sweep_to_intern_whole() {
    explore(3, || {
        let engine = engine(config(2));
        for (name, now_ms) in [("alice", 0), ("carol", WINDOW)] {
            engine.drop_table(&engine.place(name, now_ms).unwrap());
        }
        let [_, has_bob] = race(
            &engine,
            [
                Box::new(|engine| engine.sweep(WINDOW).principals == 1),
                Box::new(|engine| place(engine, "bob", WINDOW)),
            ],
        );
        // A name with its own quota takes any slot that the stack offers, even in a full engine.
        engine.set_quota("dave", quota(2), WINDOW).unwrap();
        assert!(stats(&engine, "carol", WINDOW).bytes > 0);
        assert_eq!(stats(&engine, "bob", WINDOW).bytes > 0, has_bob);
        engine.clear_quota("dave", WINDOW);
        both_slots_come_free(&engine);
    });
}

/// A thread loses the race for a name, and gives its slot back while the winner needs one.
#[test]
fn a_losers_slot_is_empty_before_it_is_free() {
    explore(3, || {
        let engine = engine(config(2));
        let [_, has_bob] = race(
            &engine,
            [
                Box::new(|engine| place(engine, "alice", 0)),
                Box::new(|engine| place(engine, "alice", 0) && place(engine, "bob", 0)),
            ],
        );
        assert!(stats(&engine, "alice", 0).bytes > 0);
        assert_eq!(stats(&engine, "bob", 0).bytes > 0, has_bob);
    });
}

/// Time jumps while two threads create a name. If a sweep took the loser's principal, both would
/// free its slot.
#[test]
fn no_sweep_comes_before_the_name() {
    explore(3, || {
        let engine = engine(config(2));
        race(
            &engine,
            [
                Box::new(|engine| _ = place(engine, "alice", 0)),
                Box::new(|engine| {
                    place(engine, "alice", 0);
                    engine.sweep(WINDOW);
                }),
            ],
        );
        assert_eq!(track(&engine, "alice", 7, WINDOW), Admitted);
        both_slots_come_free(&engine);
    });
}

#[test]
fn a_quota_set_while_its_name_is_interned_holds() {
    explore(3, || {
        let engine = engine(config(1).default_quota(quota(4)));
        race(
            &engine,
            [
                Box::new(|engine| _ = place(engine, "alice", 0)),
                Box::new(|engine| engine.set_quota("alice", quota(2), 0).unwrap()),
            ],
        );
        assert_eq!(stats(&engine, "alice", 0).tokens, 2.0);
    });
}

/// One thread makes the principal and has read the old quota. Another sets a new one, finds the
/// name and calls at once.
#[test]
fn a_quota_set_before_a_name_is_found_holds() {
    explore(3, || {
        let engine = engine(config(2).default_quota(quota(4)));
        let [_, second_key_waits] = race(
            &engine,
            [
                Box::new(|engine| place(engine, "alice", 0)),
                Box::new(|engine| {
                    engine.set_default_quota(quota(1), 0);
                    engine.wait_ms(&engine.place("alice", 0).unwrap(), 1, 0) > 0
                }),
            ],
        );
        assert!(second_key_waits);
        assert_eq!(track(&engine, "alice", 7, 0), Admitted);
        std::assert_matches!(track(&engine, "alice", 8, 0), Decision::Throttled { .. });
    });
}

/// Only its own quota has kept the principal, so the clearing may drop it.
#[test]
fn a_key_stays_while_the_last_own_limit_is_cleared() {
    explore(2, || {
        let engine = engine(config(2).default_quota(quota(4)));
        engine.set_quota("alice", quota(2), 0).unwrap();
        race(
            &engine,
            [
                Box::new(|engine| assert_eq!(track(engine, "alice", 7, 0), Admitted)),
                Box::new(|engine| engine.clear_quota("alice", 0)),
            ],
        );
        assert_eq!(track(&engine, "alice", 7, 0), Known);
        assert_eq!(stats(&engine, "alice", 0).quota_per_hour, quota(4).unwrap().rate_per_hour());
    });
}

/// The quota that was stored last must be in force, also if the principal had it before.
#[test]
fn of_two_quotas_set_at_once_the_stored_one_holds() {
    for before in [3, 4] {
        explore(3, move || {
            let engine = engine(config(2).default_quota(quota(before)));
            assert!(place(&engine, "alice", 0));
            race(
                &engine,
                [
                    Box::new(|engine| engine.set_default_quota(quota(2), 0)),
                    Box::new(|engine| engine.set_default_quota(quota(3), 0)),
                ],
            );
            // A new principal gets the quota that is stored.
            assert_eq!(stats(&engine, "alice", 0).quota_per_hour, stats(&engine, "bob", 0).quota_per_hour);
        });
    }
}

/// A principal gets its own quota while another thread brings it a new default.
#[test]
fn a_quota_set_while_the_default_is_followed_holds() {
    explore(3, || {
        let engine = engine(config(1).default_quota(quota(4)));
        assert_eq!(track(&engine, "alice", 7, 0), Admitted);
        race(
            &engine,
            [
                Box::new(|engine| engine.set_default_quota(quota(5), 0)),
                Box::new(|engine| engine.set_quota("alice", quota(6), 0).unwrap()),
            ],
        );
        let stats = stats(&engine, "alice", 0);
        assert_eq!(stats.quota_per_hour, quota(6).unwrap().rate_per_hour());
        assert!((stats.tokens - 3.0).abs() < 1e-6, "{} tokens", stats.tokens);
    });
}

#[test]
fn a_default_set_while_a_name_is_interned_holds() {
    explore(3, || {
        let engine = engine(config(1).default_quota(quota(4)));
        race(
            &engine,
            [
                Box::new(|engine| _ = place(engine, "alice", 0)),
                Box::new(|engine| engine.set_default_quota(quota(2), 0)),
            ],
        );
        assert_eq!(stats(&engine, "alice", 0).tokens, 2.0);
    });
}

/// A search may read an entry of the index that a dropped name has left to one that is not added
/// yet. A key that went to such a principal would be lost, if a later call adds the name first.
#[test]
fn a_name_has_one_handle_while_it_takes_over_an_entry() {
    explore(2, || {
        let engine = engine(config(3));
        assert!(place(&engine, "alice", 0));
        race(
            &engine,
            [
                Box::new(|engine| {
                    engine.sweep(WINDOW);
                    assert!(place(engine, "bob", WINDOW));
                }),
                Box::new(|engine| {
                    assert_eq!(track(engine, "bob", 7, WINDOW), Admitted);
                    assert!(place(engine, "bob", WINDOW));
                }),
            ],
        );
        assert_eq!((engine.totals(WINDOW).principals, stats(&engine, "bob", WINDOW).admitted), (1, 1));
    });
}

/// The setter does not find the name yet. So the other thread applies the quota, and then lists it.
#[test]
fn a_listed_principal_has_the_quota_that_was_set_before() {
    explore(2, || {
        let engine = engine(config(2).default_quota(quota(4)));
        race(
            &engine,
            [
                Box::new(|engine| _ = place(engine, "alice", 0)),
                Box::new(|engine| {
                    engine.set_default_quota(quota(1), 0);
                    assert_ne!(engine.quota_of(&engine.intern("alice", 0)), Some(quota(4)));
                }),
            ],
        );
    });
}

/// The same race, but the setter gets the handle from a `Principal` that both threads share.
#[test]
fn a_shared_principal_has_the_quota_that_was_set_before() {
    explore(2, || {
        let engine = engine(config(2).default_quota(quota(4)));
        let alice = Arc::new(engine.intern("alice", 0));
        let same = Arc::clone(&alice);
        race(
            &engine,
            [
                Box::new(move |engine| _ = engine.remember(&alice, 7, 0)),
                Box::new(move |engine| {
                    engine.set_default_quota(quota(1), 0);
                    assert_ne!(engine.quota_of(&same), Some(quota(4)));
                }),
            ],
        );
    });
}
