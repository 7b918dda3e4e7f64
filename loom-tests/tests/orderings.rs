//! One principal: calls and sweeps that replace its value. Each test is named after a
//! race, and checks what it must not lose.
#![cfg(all(tollgate_loom, not(tollgate_shuttle)))]

use loom::sync::Arc;
use tollgate::Decision::{self, Admitted, Known};
use tollgate::{Engine, Limiter, Principal, Stats, Touch};
use tollgate_loom_tests::{PERIOD, WINDOW, config, explore, quota, race};

/// An engine and its only principal.
struct Model(Engine, Principal);

impl Model {
    fn track(&self, pid: u64, now_ms: u64) -> Decision {
        self.0.track(&self.1, pid, now_ms)
    }

    fn track_many(&self, pids: [u64; 2]) -> [Decision; 2] {
        let mut decisions = [Known; 2];
        self.0.track_many(&self.1, &pids, 0, &mut decisions);
        decisions
    }

    fn touch(&self, pid: u64, now_ms: u64) -> Touch {
        self.0.touch(&self.1, pid, now_ms)
    }

    fn contains(&self, pid: u64, now_ms: u64) -> bool {
        self.0.contains(&self.1, pid, now_ms)
    }

    fn stats(&self, now_ms: u64) -> Stats {
        self.0.stats(&self.1, now_ms)
    }

    fn retire(&self, now_ms: u64) -> bool {
        self.0.sweep(now_ms).principals == 1
    }
}

/// Under the windowed limiter, each new ID takes a swap. descriptor.rs has the other way.
fn model(tokens: u32, pids: std::ops::Range<u64>) -> Arc<Model> {
    let engine =
        Engine::new(config(2).limiter(Limiter::Windowed).default_quota(quota(tokens)).build().unwrap());
    let id = engine.place("alice", 0).unwrap();
    pids.for_each(|pid| assert_eq!(engine.track(&id, pid, 0), Admitted));
    Arc::new(Model(engine, id))
}

/// Three IDs have been admitted, and only the ID 3 is left, in a layer. New ones go there, too.
fn model_with_layer() -> Arc<Model> {
    let model = model(8, 1..4);
    model.0.drop_table(&model.1);
    model
}

fn admitted(decisions: &[Decision]) -> usize {
    decisions.iter().filter(|&&decision| decision == Admitted).count()
}

/// A thread may be stopped between its swap and the bits of its ID. Another one admits the next ID,
/// and then asks for the first.
#[test]
fn racers_on_one_new_id() {
    explore(3, || {
        let model = model_with_layer();
        let decisions = race(
            &model,
            [|model| [Known, model.track(7, 0)], |model| [model.track(8, 0), model.track(7, 0)]],
        );
        assert_eq!(admitted(decisions.as_flattened()), 2, "{decisions:?}");
        assert_eq!(model.stats(0).tokens, 3.0);
        assert!(model.contains(7, 0) && model.contains(8, 0));
    });
}

/// One swap publishes two IDs, and another call asks for the second before its bits are set.
#[test]
fn racers_on_many_new_ids() {
    explore(2, || {
        let model = model_with_layer();
        let decisions =
            race(&model, [|model| model.track_many([7, 8]), |model| [model.track(9, 0), model.track(8, 0)]]);
        assert_eq!(admitted(decisions.as_flattened()), 3, "{decisions:?}");
        assert_eq!(model.stats(0).tokens, 2.0);
        assert!([7, 8, 9].iter().all(|&pid| model.contains(pid, 0)));
    });
}

/// The value that a thread loads no longer names the ID, so the thread must see its bits.
#[test]
fn a_reader_against_the_bits_of_an_earlier_id() {
    explore(3, || {
        let model = model_with_layer();
        let decisions = race(
            &model,
            [|model| [model.track(7, 0), model.track(8, 0)], |model| [model.track(7, 0), Known]],
        );
        assert_eq!(admitted(decisions.as_flattened()), 2, "{decisions:?}");
    });
}

/// One racer is still in the old layer period, the other begins the next.
#[test]
fn racers_on_one_new_id_across_a_rotation() {
    explore(2, || {
        let model = model_with_layer();
        let before = model.stats(PERIOD).tokens;
        let decisions = race(&model, [|model| model.track(7, PERIOD - 1), |model| model.track(7, PERIOD)]);
        assert_eq!(admitted(&decisions), 1, "{decisions:?}");
        assert!((before - model.stats(PERIOD).tokens - 1.0).abs() < 1e-6);
        assert!(model.contains(7, PERIOD));
    });
}

/// An ID must be recorded again while another call begins the next layer period.
#[test]
fn re_record_against_rotation() {
    explore(2, || {
        let model = model_with_layer();
        let decisions = race(&model, [|model| model.track(3, PERIOD), |model| model.track(9, PERIOD)]);
        assert_eq!(decisions, [Known, Admitted]);
        // Known at PERIOD, so it must be known until three periods later.
        assert!(model.contains(3, 4 * PERIOD));
        assert_eq!(model.stats(PERIOD).admitted, 4);
    });
}

/// The last place goes to one of two calls, even if the winner has not set its bits yet.
#[test]
fn racers_for_the_last_place_under_a_key_limit() {
    explore(3, || {
        let model = model_with_layer();
        model.0.set_default_key_limit(Some(2), 0);
        let decisions = race(&model, [|model| model.track(7, 0), |model| model.track(8, 0)]);
        assert_eq!(admitted(&decisions), 1, "{decisions:?}");
    });
}

/// An ID that moves to the newest layer must not leave its place free on the way. Under a limit no
/// ID moves like that, so the limit comes meanwhile.
#[test]
fn a_key_limit_against_an_id_that_moves() {
    explore(3, || {
        let model = model_with_layer();
        assert_eq!(model.track(4, PERIOD), Admitted);
        let limit_and_track = |model: &Model| {
            model.0.set_key_limit("alice", Some(2), PERIOD).unwrap();
            model.track(7, PERIOD)
        };
        let decisions = race(&model, [|model| model.track(3, PERIOD), limit_and_track]);
        std::assert_matches!(decisions, [Known, Decision::Throttled { .. }]);
    });
}

/// Otherwise the ID would take two places under a key limit, until its new layer expires.
#[test]
fn two_calls_move_one_id_and_it_counts_once() {
    explore(3, || {
        let model = model_with_layer();
        assert_eq!(model.track(4, PERIOD), Admitted);
        let decisions = race(&model, [|model| model.track(3, PERIOD), |model| model.track(3, PERIOD)]);
        assert_eq!(decisions, [Known, Known]);
        assert_eq!(model.stats(WINDOW).live_pids, 2);
    });
}

/// Under a key limit, a table grows for its third and seventh ID.
fn model_with_table(limiter: Limiter, pids: std::ops::Range<u64>) -> Arc<Model> {
    let config = config(1).limiter(limiter).default_quota(quota(100));
    let engine = Engine::new(config.default_key_limit(Some(20)).build().unwrap());
    let id = engine.place("alice", 0).unwrap();
    pids.for_each(|pid| assert_eq!(engine.track(&id, pid, 0), Admitted));
    Arc::new(Model(engine, id))
}

/// A thread may be stopped between its swap and the word of its ID.
#[test]
fn racers_on_one_new_id_in_a_table() {
    explore(2, || {
        let model = model_with_table(Limiter::Windowed, 1..4);
        let decisions = race(
            &model,
            [|model| [Known, model.track(7, 0)], |model| [model.track(8, 0), model.track(7, 0)]],
        );
        assert_eq!(admitted(decisions.as_flattened()), 2, "{decisions:?}");
        assert_eq!(model.stats(0).live_pids, 5);
    });
}

/// An ID is recorded again in a page that another call is copying. Both calls may copy it, which
/// gives too many interleavings for a second preemption. The search has any number of them.
#[test]
fn a_re_record_against_a_rebuild() {
    explore(1, || {
        let model = model_with_table(Limiter::TokenBucket, 1..7);
        assert_eq!(model.touch(9, PERIOD), Touch::New);
        let fill_before = model.stats(0).fill;
        let decisions = race(&model, [|model| model.track(5, PERIOD), |model| model.track(9, PERIOD)]);
        assert_eq!(decisions, [Known, Admitted]);
        assert!(model.stats(PERIOD).fill < fill_before, "no page has grown");
        assert!(model.contains(5, WINDOW) && model.contains(9, WINDOW));
        assert_eq!(model.stats(WINDOW).live_pids, 2);
    });
}

/// An ID ends in a page that another call is copying.
#[test]
fn an_end_against_a_rebuild() {
    explore(2, || {
        let model = model_with_table(Limiter::TokenBucket, 1..7);
        let answers = race(
            &model,
            [|model| model.0.forget(&model.1, 5, 0).unwrap(), |model| model.track(9, 0) == Admitted],
        );
        assert_eq!(answers, [true, true]);
        assert!(!model.contains(5, 0) && model.contains(9, 0));
    });
}

/// The call that has admitted an ID may write its word after another call has ended it.
#[test]
fn a_late_write_revives_no_id_that_has_ended() {
    explore(2, || {
        let model = model_with_table(Limiter::Windowed, 1..4);
        let forget = |model: &Model| {
            let has_ended = model.0.forget(&model.1, 7, 0).unwrap();
            // The next value no longer names the end.
            assert_eq!(model.track(8, 0), Admitted);
            has_ended
        };
        let [is_admitted, has_ended] = race(&model, [|model| model.track(7, 0) == Admitted, forget]);
        assert!(is_admitted);
        assert_eq!(model.contains(7, 0), !has_ended);
        assert_eq!(model.stats(0).live_pids, 5 - u64::from(has_ended));
    });
}

/// One call ends a long run of old events, so the engine follows their clock. Another one has the
/// time of today, and must not leap ahead by the difference.
#[test]
fn a_call_in_time_against_a_change_of_clock() {
    const MINUTE: u64 = 60_000;
    const TODAY: u64 = 1_000 * MINUTE;
    explore(3, || {
        let engine = Engine::new(config(1).window_ms(60 * MINUTE).build().unwrap());
        let id = engine.place("alice", TODAY).unwrap();
        let model = Arc::new(Model(engine, id));
        assert_eq!(model.track(7, TODAY), Admitted);
        (0..5).for_each(|minute| assert_eq!(model.track(7, minute * MINUTE), Known));
        let decisions = race(&model, [|model| model.track(7, 5 * MINUTE), |model| model.track(7, TODAY)]);
        assert_eq!(decisions, [Known, Known]);
    });
}

/// A clock that was set back returns after a long pause, in two calls at once. The second must not
/// add the clock's step to the time of the first.
#[test]
fn two_calls_against_the_return_of_a_clock() {
    const MINUTE: u64 = 60_000;
    const TODAY: u64 = 1_000 * MINUTE;
    explore(3, || {
        let engine = Engine::new(config(1).window_ms(60 * MINUTE).build().unwrap());
        let id = engine.place("alice", TODAY).unwrap();
        let model = Arc::new(Model(engine, id));
        (0..=5).for_each(|minute| _ = model.track(7, minute * MINUTE));
        let call = |model: &Model| _ = model.0.intern("alice", 3 * TODAY);
        race(&model, [call, call]);
        // One for the step back, and one for the return.
        assert_eq!(model.0.totals(3 * TODAY).time_jumps, 2);
    });
}

enum Idle {
    Called(Decision),
    Touched(Touch),
    Retired(bool),
}

#[test]
fn an_admission_against_a_sweep() {
    explore(2, || {
        let model = model(4, 0..0);
        // Otherwise the missing token alone would keep the principal.
        model.0.set_default_quota(None, 0);
        match race(
            &model,
            [|model| Idle::Called(model.track(7, WINDOW)), |model| Idle::Retired(model.retire(WINDOW))],
        ) {
            // The ID must not be admitted into a principal that is gone.
            [Idle::Called(Admitted), Idle::Retired(_)] => assert_eq!(model.stats(WINDOW).admitted, 1),
            [Idle::Called(decision), Idle::Retired(retired)] => panic!("{decision:?}, retired {retired}"),
            _ => unreachable!(),
        }
    });
}

/// A sweep that begins after the admission must see the time of its call.
#[test]
fn a_known_id_against_a_sweep() {
    explore(2, || {
        let model = model(4, 0..0);
        model.0.set_default_quota(None, 0);
        model.0.drop_table(&model.1);
        let look_and_sweep = |model: &Model| {
            let is_known = model.0.contains(&model.1.without_name(), 7, WINDOW);
            let is_retired = model.retire(WINDOW);
            assert!(!(is_known && is_retired));
            Idle::Retired(is_retired)
        };
        let track = |model: &Model| Idle::Called(model.0.track(&model.1.without_name(), 7, WINDOW));
        match race(&model, [track, look_and_sweep]) {
            [Idle::Called(decision), Idle::Retired(is_retired)] => {
                assert_eq!(decision == Admitted, !is_retired)
            }
            _ => unreachable!(),
        }
    });
}

#[test]
fn a_re_record_against_a_sweep() {
    explore(3, || {
        let model = model(1, 7..8);
        // The ID is still live at the caller's time, but must be recorded again.
        match race(
            &model,
            [|model| Idle::Touched(model.touch(7, WINDOW - 1)), |model| Idle::Retired(model.retire(WINDOW))],
        ) {
            [Idle::Touched(Touch::Known), Idle::Retired(false)] => {}
            // The sweep's time came first, and by that time the ID has expired.
            [Idle::Touched(Touch::New), Idle::Retired(_)] => assert!(!model.contains(7, WINDOW)),
            [Idle::Touched(touch), Idle::Retired(retired)] => panic!("{touch:?}, retired {retired}"),
            _ => unreachable!(),
        }
    });
}
