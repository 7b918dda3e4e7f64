//! Searches for races that nobody wrote down. A seed draws one principal's settings and each
//! thread's calls, and shuttle draws the schedule. The answers must be those of a sequential model.
#![cfg(tollgate_shuttle)]

mod filter;
mod limiter;
mod model;
mod order;
mod scenario;
mod sources;

use model::{Answer, Model, Step};
use order::Event;
use scenario::{Call, Scenario, Store};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tollgate::{Decision, Engine, Principal, Touch};
use tollgate_loom_tests::{PERIOD, config, quota, shuffle_in_runs};

const NAME: &str = "alice";
const SOURCE: u64 = 1;
/// No scenario has this key.
const OTHER_KEY: u64 = u64::MAX;

/// Its atomics are those of std, so that shuttle does not switch threads at them.
struct Host {
    engine: Engine,
    id: Principal,
    now_ms: AtomicU64,
    moments: AtomicU64,
}

fn answer_of(decision: Decision) -> Answer {
    match decision {
        Decision::Admitted => Answer::Admitted,
        Decision::Known => Answer::Known,
        Decision::Throttled { .. } => Answer::Throttled,
    }
}

impl Host {
    fn new(scenario: &Scenario) -> Self {
        // Racers that set the first limit of a name take a place each, as `set_quota` says.
        let config = config(4)
            .seed(scenario.seed)
            .default_key_limit(scenario.limit)
            .default_quota(scenario.quota.and_then(quota));
        let engine = Engine::new(config.build().unwrap());
        let id = engine.place(NAME, 0).unwrap();
        Self { engine, id, now_ms: AtomicU64::new(0), moments: AtomicU64::new(0) }
    }

    fn run(&self, calls: Vec<Call>) -> Vec<Event> {
        let mut events = Vec::new();
        for call in calls {
            let began = self.moments.fetch_add(1, Relaxed);
            let steps = self.call(call, self.now_ms.load(Relaxed));
            let ended = self.moments.fetch_add(1, Relaxed);
            events.extend(steps.into_iter().map(|(step, answer)| Event { began, ended, step, answer }));
        }
        events
    }

    fn call(&self, call: Call, now_ms: u64) -> Vec<(Step, Answer)> {
        let engine = &self.engine;
        let tracked = |key, decision| (Step::Track(key), answer_of(decision));
        match call {
            Call::Plain(step) => vec![(step, self.step(step, now_ms))],
            Call::TrackFrom(key) => vec![tracked(key, engine.track_from(&self.id, SOURCE, key, now_ms))],
            Call::TrackMany(keys) => {
                let mut decisions = vec![Decision::Known; keys.len()];
                engine.track_many(&self.id, &keys, now_ms, &mut decisions);
                keys.into_iter().zip(decisions).map(|(key, decision)| tracked(key, decision)).collect()
            }
            Call::TrackPinned(keys) => {
                let mut pinned = engine.pin(&self.id, now_ms);
                keys.into_iter().map(|key| tracked(key, pinned.track(key))).collect()
            }
            Call::SetSameQuota => {
                engine.set_default_quota(engine.config().default_quota(), now_ms);
                Vec::new()
            }
            Call::Sweep => {
                engine.sweep(now_ms);
                Vec::new()
            }
        }
    }

    fn step(&self, step: Step, now_ms: u64) -> Answer {
        let engine = &self.engine;
        let id = &self.id;
        match step {
            Step::Track(key) => answer_of(engine.track(id, key, now_ms)),
            Step::Touch(key) => Answer::Is(engine.touch(id, key, now_ms) == Touch::Known),
            Step::Remember(key) => answer_of(engine.remember(id, key, now_ms)),
            Step::Forget(key) => Answer::Is(engine.forget(id, key, now_ms) == Ok(true)),
            Step::Contains(key) => Answer::Is(engine.contains(id, key, now_ms)),
            Step::IsRefused(key) => Answer::Is(engine.refusal(id, None, key, now_ms).is_some()),
            Step::MustWait => Answer::Is(engine.wait_ms(id, 0, now_ms) > 0),
            Step::LiveKeys => Answer::Count(engine.stats(id, now_ms).live_pids),
            Step::AdmittedKeys => Answer::Count(engine.stats(id, now_ms).admitted),
            Step::SetLimit(limit) => {
                engine.set_key_limit(NAME, limit, now_ms).unwrap();
                Answer::Done
            }
            Step::Check(_) | Step::Reset => unreachable!("only a limiter has it"),
            Step::PassPeriod => {
                self.now_ms.store(now_ms + PERIOD, Relaxed);
                // So that no sweep finds the principal idle.
                assert_eq!(engine.touch(id, OTHER_KEY, now_ms + PERIOD), Touch::New);
                Answer::Done
            }
        }
    }
}

fn story(threads: &[Vec<Event>]) -> String {
    let line = |it: &Event| format!("{}-{} {:?} {:?}", it.began, it.ended, it.step, it.answer);
    let of_thread = |events: &Vec<Event>| events.iter().map(line).collect::<Vec<_>>().join(", ");
    threads.iter().map(of_thread).collect::<Vec<_>>().join("\n")
}

fn search(store: Store) {
    let scenario = Scenario::draw(store);
    let host = Arc::new(Host::new(&scenario));
    let mut threads = vec![host.run(scenario.before_race())];
    let calls = scenario.racers();
    let spawn = |calls| {
        let host = Arc::clone(&host);
        shuttle::thread::spawn(move || host.run(calls))
    };
    let racers: Vec<_> = calls.iter().cloned().map(spawn).collect();
    threads.extend(racers.into_iter().map(|racer| racer.join().unwrap()));
    threads.push(host.run(scenario.after_race()));
    assert!(
        order::exists(Model::new(scenario.limit, scenario.quota), &threads),
        "no order gives these answers:\n{scenario:?}\n{calls:?}\n{}",
        story(&threads)
    );
}

#[test]
fn calls_under_a_key_limit() {
    shuffle_in_runs(100_000, || search(Store::Table));
}

#[test]
fn calls_without_a_key_limit() {
    shuffle_in_runs(40_000, || search(Store::Layers));
}

#[test]
fn calls_while_a_key_limit_comes_and_goes() {
    shuffle_in_runs(60_000, || search(Store::Both));
}
