//! Names, slots and handles, and quotas by name. Each test is named after what must hold.
#![cfg(all(tollgate_loom, not(tollgate_shuttle)))]

use loom::sync::Arc;
use loom::thread;
use tollgate::Decision::{self, Admitted, Known, Stale};
use tollgate::{ConfigBuilder, Engine, PrincipalId};
use tollgate_loom_tests::{config, explore, quota, WINDOW};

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

fn tokens(engine: &Engine, id: PrincipalId, now_ms: u64) -> f64 {
    engine.stats(id, now_ms).unwrap().tokens
}

/// A caller has the handle of a principal that is swept away, and another name takes its only slot.
#[test]
fn a_stale_handle_never_reaches_the_slots_next_tenant() {
    explore(3, || {
        let engine = engine(config(1).default_quota(quota(4)));
        let alice = engine.intern("alice", 0);
        let [(decision, _), (answer, bob)] = race(
            &engine,
            [
                Box::new(move |engine| (engine.track(alice, 8, WINDOW), alice)),
                Box::new(move |engine| {
                    engine.sweep(WINDOW);
                    let bob = engine.intern("bob", WINDOW);
                    (engine.track(bob, 7, WINDOW), bob)
                }),
            ],
        );
        assert_eq!(answer, Admitted);
        let stayed = bob == PrincipalId::OVERFLOW;
        assert_eq!(decision, if stayed { Admitted } else { Stale });
        // Each principal has what was answered in its name, and nothing else.
        let stats = engine.stats(bob, WINDOW).unwrap();
        assert_eq!((stats.admitted, stats.tokens), (1, 3.0));
        assert!(engine.contains(bob, 7, WINDOW) && !engine.contains(bob, 8, WINDOW));
        assert_eq!(engine.contains(alice, 8, WINDOW), stayed);
        assert_eq!(engine.stats(alice, WINDOW).map(|stats| stats.admitted), stayed.then_some(1));
        assert_eq!(engine.totals(WINDOW).principals, 1);
    });
}

#[test]
fn totals_stay_while_a_principal_is_dropped() {
    explore(3, || {
        let engine = engine(config(1));
        assert_eq!(engine.track(engine.intern("alice", 0), 7, 0), Admitted);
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
        let call = |engine: &Engine| {
            let alice = engine.intern("alice", 0);
            (alice, engine.track(alice, 7, 0))
        };
        let [(one, first), (other, second)] = race(&engine, [Box::new(call), Box::new(call)]);
        assert_eq!(one, other);
        assert!([(Admitted, Known), (Known, Admitted)].contains(&(first, second)), "{first:?}, {second:?}");
        assert_eq!(tokens(&engine, one, 0), 3.0);
        // The slot of the thread that lost is free again.
        let bob = engine.intern("bob", 0);
        assert!(bob != PrincipalId::OVERFLOW && bob != one);
        assert_eq!(engine.track(bob, 7, 0), Admitted);
        assert_eq!(engine.totals(0).principals, 2);
    });
}

/// Sweeps all names away. Then each of the two slots must take exactly one.
fn both_slots_come_free(engine: &Engine) {
    engine.sweep(9 * WINDOW);
    let ids = ["x", "y", "z"].map(|name| engine.intern(name, 9 * WINDOW));
    assert_eq!(ids.map(|id| engine.name(id)), ["x", "y", ""].map(|name| Some(name.into())));
}

/// One thread empties a slot and another one fills it. The other slot is in use.
#[test]
fn a_slot_goes_from_sweep_to_intern_whole() {
    explore(3, || {
        let engine = engine(config(2));
        engine.intern("alice", 0);
        let carol = engine.intern("carol", WINDOW);
        let [_, (bob, decision)] = race(
            &engine,
            [
                Box::new(|engine| {
                    engine.sweep(WINDOW);
                    (PrincipalId::OVERFLOW, Known)
                }),
                Box::new(|engine| {
                    let bob = engine.intern("bob", WINDOW);
                    (bob, engine.track(bob, 7, WINDOW))
                }),
            ],
        );
        assert_eq!(decision, Admitted);
        assert!(engine.is_live(carol) && engine.contains(bob, 7, WINDOW));
        assert_eq!(engine.intern("bob", WINDOW) == bob, bob != PrincipalId::OVERFLOW);
        both_slots_come_free(&engine);
    });
}

/// A thread loses the race for a name, and gives its slot back while the winner needs one.
#[test]
fn a_losers_slot_is_empty_before_it_is_free() {
    explore(3, || {
        let engine = engine(config(2));
        let [alice, bob] = race(
            &engine,
            [
                Box::new(|engine| engine.intern("alice", 0)),
                Box::new(|engine| {
                    engine.intern("alice", 0);
                    engine.intern("bob", 0)
                }),
            ],
        );
        assert!(engine.is_live(alice) && engine.is_live(bob));
    });
}

/// Time jumps while two threads intern a name. If a sweep took the loser's principal, both would
/// free its slot.
#[test]
fn no_sweep_comes_before_the_name() {
    explore(3, || {
        let engine = engine(config(2));
        race(
            &engine,
            [
                Box::new(|engine| _ = engine.intern("alice", 0)),
                Box::new(|engine| {
                    engine.intern("alice", 0);
                    engine.sweep(WINDOW);
                }),
            ],
        );
        assert_eq!(engine.track(engine.intern("alice", WINDOW), 7, WINDOW), Admitted);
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
                Box::new(|engine| {
                    engine.intern("alice", 0);
                }),
                Box::new(|engine| engine.set_quota("alice", quota(2), 0).unwrap()),
            ],
        );
        let alice = engine.intern("alice", 0);
        assert_eq!(tokens(&engine, alice, 0), 2.0);
    });
}

/// One thread makes the principal and has read the old quota. Another sets a new one, finds the
/// name and calls at once.
#[test]
fn a_quota_set_before_a_name_is_found_holds() {
    explore(3, || {
        let engine = engine(config(1).default_quota(quota(4)));
        let [_, decisions] = race(
            &engine,
            [
                Box::new(|engine| {
                    engine.intern("alice", 0);
                    [Known; 2]
                }),
                Box::new(|engine| {
                    engine.set_quota("alice", quota(1), 0).unwrap();
                    let alice = engine.intern("alice", 0);
                    [engine.track(alice, 7, 0), engine.track(alice, 8, 0)]
                }),
            ],
        );
        // There is one slot. A thread that loses the race for it may get the overflow principal,
        // under the default quota.
        if engine.totals(0).overflow_interns == 0 {
            assert_eq!(decisions[0], Admitted);
            assert!(matches!(decisions[1], Decision::Throttled { .. }), "{decisions:?}");
        }
    });
}

#[test]
fn a_quota_cleared_while_its_name_is_interned_is_gone() {
    explore(3, || {
        let engine = engine(config(1).default_quota(quota(4)));
        engine.set_quota("alice", quota(2), 0).unwrap();
        race(
            &engine,
            [
                Box::new(|engine| {
                    engine.intern("alice", 0);
                }),
                Box::new(|engine| engine.clear_quota("alice", 0)),
            ],
        );
        let alice = engine.intern("alice", 0);
        assert_eq!(engine.stats(alice, 0).unwrap().quota_per_hour, quota(4).unwrap().rate_per_hour());
    });
}

/// The quota that was stored last must be in force, also if the principal had it before.
#[test]
fn of_two_quotas_set_at_once_the_stored_one_holds() {
    for before in [3, 4] {
        explore(3, move || {
            let engine = engine(config(2));
            engine.set_quota("alice", quota(before), 0).unwrap();
            let alice = engine.intern("alice", 0);
            race(
                &engine,
                [
                    Box::new(|engine| engine.set_quota("alice", quota(2), 0).unwrap()),
                    Box::new(|engine| engine.set_quota("alice", quota(3), 0).unwrap()),
                ],
            );
            let in_force = engine.stats(alice, 0).unwrap().quota_per_hour;
            // A new principal gets the quota that is stored.
            assert_eq!(engine.sweep(3 * WINDOW).principals, 1);
            let anew = engine.intern("alice", 3 * WINDOW);
            assert_eq!(engine.stats(anew, 3 * WINDOW).unwrap().quota_per_hour, in_force);
        });
    }
}

/// A principal gets its own quota while another thread brings it a new default.
#[test]
fn a_quota_set_while_the_default_is_followed_holds() {
    explore(3, || {
        let engine = engine(config(1).default_quota(quota(4)));
        let alice = engine.intern("alice", 0);
        assert_eq!(engine.track(alice, 7, 0), Admitted);
        race(
            &engine,
            [
                Box::new(|engine| engine.set_default_quota(quota(5), 0)),
                Box::new(|engine| engine.set_quota("alice", quota(6), 0).unwrap()),
            ],
        );
        let stats = engine.stats(alice, 0).unwrap();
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
                Box::new(|engine| _ = engine.intern("alice", 0)),
                Box::new(|engine| engine.set_default_quota(quota(2), 0)),
            ],
        );
        assert_eq!(tokens(&engine, engine.intern("alice", 0), 0), 2.0);
    });
}

/// A search may read an entry of the index that a dropped name has left to one that is not added
/// yet.
#[test]
fn a_name_has_one_handle_while_it_takes_over_an_entry() {
    explore(2, || {
        let engine = engine(config(3));
        engine.intern("alice", 0);
        let handles = race(
            &engine,
            [
                Box::new(|engine| {
                    engine.sweep(WINDOW);
                    [engine.intern("bob", WINDOW); 2]
                }),
                Box::new(|engine| [0; 2].map(|_| engine.intern("bob", WINDOW))),
            ],
        );
        assert_eq!(handles, [[engine.intern("bob", WINDOW); 2]; 2]);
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
                Box::new(|engine| _ = engine.intern("alice", 0)),
                Box::new(|engine| {
                    engine.set_quota("alice", quota(1), 0).unwrap();
                    assert_eq!(tokens(engine, engine.intern("alice", 0), 0), 1.0);
                }),
            ],
        );
    });
}
