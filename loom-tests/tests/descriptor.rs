//! One principal whose changes go through its descriptor, against each other and against swaps.
#![cfg(all(tollgate_loom, not(tollgate_shuttle)))]

use loom::sync::Arc;
use tollgate::Decision::{self, Admitted, Known};
use tollgate::{Engine, Principal};
use tollgate_loom_tests::{PERIOD, WINDOW, config, explore, quota, race};

/// An engine and its only principal.
struct Model(Engine, Principal);

impl Model {
    fn track(&self, key: u64) -> Decision {
        self.0.track(&self.1, key, 0)
    }

    /// Replaces the value, and changes nothing else.
    fn swap(&self) {
        self.0.set_default_quota(quota(8), 0);
    }

    /// Both keys are known, and each was admitted and charged once.
    fn check_two_keys(&self, decisions: [[Decision; 2]; 2]) {
        let admitted = decisions.as_flattened().iter().filter(|&&decision| decision == Admitted);
        assert_eq!(admitted.count(), 2, "{decisions:?}");
        let stats = self.0.stats(&self.1, 0);
        assert_eq!((stats.admitted, stats.live_pids, stats.tokens), (5, 5, 3.0));
        assert!(self.0.contains(&self.1, 7, 0) && self.0.contains(&self.1, 8, 0));
    }
}

/// Without a key limit, the third key goes to a layer. With one, a table has room for six.
fn model(key_limit: Option<u64>) -> Arc<Model> {
    let engine = Engine::new(config(1).default_quota(quota(8)).default_key_limit(key_limit).build().unwrap());
    let id = engine.place("alice", 0).unwrap();
    (1..4).for_each(|key| assert_eq!(engine.track(&id, key, 0), Admitted));
    Arc::new(Model(engine, id))
}

/// Explores the racers for a layer and for a table. Together they bring the keys 7 and 8.
fn race_for_two_keys(racers: [fn(&Model) -> [Decision; 2]; 2]) {
    for key_limit in [None, Some(20)] {
        explore(2, move || {
            let model = model(key_limit);
            model.check_two_keys(race(&model, racers));
        });
    }
}

/// A thread may be stopped before it has written its key. Another one admits the next key, and
/// then asks for the first.
#[test]
fn racers_on_one_unfinished_key() {
    race_for_two_keys([|model| [Known, model.track(7)], |model| [model.track(8), model.track(7)]]);
}

/// The descriptor that a thread reads no longer names the key, so the thread must see it written.
#[test]
fn a_reader_against_an_earlier_change() {
    race_for_two_keys([|model| [model.track(7), model.track(8)], |model| [model.track(7), Known]]);
}

/// The next value must have all keys of the descriptor, and no key may come after it was made.
#[test]
fn new_keys_against_a_swap() {
    let swap_and_track = |model: &Model| {
        model.swap();
        [model.track(7), Known]
    };
    race_for_two_keys([|model| [model.track(7), model.track(8)], swap_and_track]);
}

/// The first key with a source adds the counters with a swap, which must not miss a key of the
/// descriptor.
#[test]
fn a_new_key_against_one_with_a_source() {
    race_for_two_keys([
        |model| [model.track(7), Known],
        |model| [model.0.track_from(&model.1, 5, 8, 0), Known],
    ]);
}

/// The last place goes to one of two calls.
#[test]
fn racers_for_the_last_place_in_a_table() {
    explore(3, || {
        let decisions = race(&model(Some(4)), [|model| model.track(7), |model| model.track(8)]);
        assert_eq!(decisions.iter().filter(|&&decision| decision == Admitted).count(), 1, "{decisions:?}");
    });
}

/// A call that finds the limit reached must also find the key that has reached it.
#[test]
fn the_key_that_took_the_last_place_is_not_refused() {
    explore(2, || {
        let decisions = race(&model(Some(4)), [|model| model.track(7), |model| model.track(7)]);
        std::assert_matches!(decisions, [Admitted, Known] | [Known, Admitted]);
    });
}

/// A slow call may admit a key when its principal is idle by the time of a sweep.
#[test]
fn a_slow_key_against_a_sweep() {
    explore(2, || {
        let model = model(None);
        let [is_admitted, _] =
            race(&model, [|model| model.track(7) == Admitted, |model| model.0.sweep(WINDOW).principals == 1]);
        assert_eq!(model.0.totals(WINDOW).stats.admitted, 3 + u64::from(is_admitted));
    });
}

/// A logout may be stopped between the descriptor and the word of its key.
#[test]
fn a_key_whose_end_was_seen_is_not_known() {
    explore(2, || {
        let is_revived = |model: &Model| !model.0.contains(&model.1, 3, 0) && model.track(3) == Known;
        let answers = race(&model(Some(20)), [|model| model.0.forget(&model.1, 3, 0).unwrap(), is_revived]);
        assert_eq!(answers, [true, false]);
    });
}

/// Before its logout a key is known, and afterwards its place is free.
#[test]
fn a_key_is_not_refused_beside_its_own_end() {
    explore(2, || {
        let passes = |model: &Model| matches!(model.track(3), Known | Admitted);
        assert_eq!(
            race(&model(Some(3)), [passes, |model| model.0.forget(&model.1, 3, 0).unwrap()]),
            [true, true]
        );
    });
}

/// A table with the keys 1 to 3, of which the last has begun the second period. The others are due.
fn model_with_due_keys() -> Arc<Model> {
    let model = model(Some(3));
    assert_eq!(model.0.track(&model.1, 3, PERIOD), Known);
    model
}

/// The keys that are live, and their count, once the first period has expired.
fn renewed(model: &Model) -> ([bool; 3], u64) {
    let are_live = [1, 2, 3].map(|key| model.0.contains(&model.1, key, WINDOW));
    (are_live, model.0.stats(&model.1, WINDOW).live_pids)
}

/// A thread may be stopped before it has written its key. Another one must not move it again.
#[test]
fn racers_on_one_renewed_key() {
    explore(2, || {
        let model = model_with_due_keys();
        assert_eq!(race(&model, [|model| model.track(1), |model| model.track(1)]), [Known; 2]);
        assert_eq!(renewed(&model), ([true, false, true], 2));
    });
}

/// The key ends in whichever period counts it, and the other renewal holds.
#[test]
fn renewed_keys_against_an_end() {
    explore(2, || {
        let model = model_with_due_keys();
        let renew = |model: &Model| {
            let is_known = model.track(2) == Known;
            _ = model.0.touch(&model.1, 1, 0);
            is_known
        };
        assert_eq!(race(&model, [renew, |model| model.0.forget(&model.1, 1, 0).unwrap()]), [true; 2]);
        assert_eq!(renewed(&model), ([false, true, true], 2));
    });
}

/// The counts of the next value must not miss a renewal.
#[test]
fn a_renewed_key_against_a_swap() {
    explore(2, || {
        let model = model_with_due_keys();
        let swap_and_renew = |model: &Model| {
            model.swap();
            model.0.track_many(&model.1, &[2, 2], 0, &mut [Known; 2]);
        };
        race(&model, [|model| _ = model.track(1), swap_and_renew]);
        assert_eq!(renewed(&model), ([true; 3], 3));
    });
}

/// A key that is renewed as it expires either keeps its place, or has lost it to the new key.
#[test]
fn a_renewal_against_a_new_key_for_its_place() {
    explore(2, || {
        let model = model_with_due_keys();
        assert_eq!(model.track(2), Known);
        let [old, new] = race(&model, [|model| model.track(1), |model| model.0.track(&model.1, 7, WINDOW)]);
        assert_ne!(matches!(old, Known | Admitted), new == Admitted, "{old:?}, {new:?}");
        assert_eq!(renewed(&model).1, 3);
    });
}

/// A renewal changes two counts, and a reader must not add one from before to one from after it.
#[test]
fn a_renewed_key_counts_once_at_any_moment() {
    explore(2, || {
        let count = |model: &Model| assert_eq!(model.0.stats(&model.1, PERIOD).live_pids, 3);
        race(&model_with_due_keys(), [count, |model| _ = model.track(1)]);
    });
}

/// A closed descriptor never changes, so it cannot show that a later value has ended the key.
#[test]
fn a_key_is_not_refused_beside_its_end_in_a_later_value() {
    explore(2, || {
        let passes = |model: &Model| model.0.refusal(&model.1, None, 3, 0).is_none();
        let swap_and_forget = |model: &Model| {
            model.swap();
            model.0.forget(&model.1, 3, 0).unwrap()
        };
        assert_eq!(race(&model(Some(3)), [swap_and_forget, passes]), [true, true]);
    });
}
