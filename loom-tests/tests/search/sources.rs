//! The search for calls with sources, under a quota.
//!
//! Racing calls may pass the share of their source, so no sequential model gives their answers.
//! This checks what `track_from` promises instead. No time passes, so no count falls.

use crate::scenario::{below, one_of};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tollgate::{Decision, Engine, Principal};
use tollgate_loom_tests::{config, quota, shuffle_in_runs};

/// The number of sources that a model checker's engine tells apart.
const COUNTERS: usize = 4;
const RACERS: usize = 3;

/// One key of a call, with its answer and the moments at which the call began and ended.
#[derive(Clone, Copy, Debug)]
struct Event {
    source: u64,
    key: u64,
    decision: Decision,
    began: u64,
    ended: u64,
}

/// Its atomic is that of std, so that shuttle does not switch threads at it.
struct Host {
    engine: Engine,
    id: Principal,
    moments: AtomicU64,
}

/// A source, and the keys of one call.
type Call = (u64, Vec<u64>);

impl Host {
    fn run(&self, calls: Vec<Call>) -> Vec<Event> {
        let mut events = Vec::new();
        for (source, keys) in calls {
            let began = self.moments.fetch_add(1, Relaxed);
            let mut decisions = vec![Decision::Known; keys.len()];
            match keys[..] {
                [key] => decisions[0] = self.engine.track_from(&self.id, source, key, 0),
                _ => self.engine.track_many_from(&self.id, source, &keys, 0, &mut decisions),
            }
            let ended = self.moments.fetch_add(1, Relaxed);
            let event = |(key, decision)| Event { source, key, decision, began, ended };
            events.extend(keys.into_iter().zip(decisions).map(event));
        }
        events
    }
}

fn draw_calls(count: usize, sources: usize) -> Vec<Call> {
    let keys = || (0..one_of(&[1, 1, 3])).map(|_| below(16) as u64).collect();
    // The first source floods.
    (0..count).map(|_| (one_of(&[0, below(sources)]) as u64, keys())).collect()
}

/// A key is admitted at most once. It is known only from then on, and refused only until then.
fn check_keys(events: &[Event]) {
    for event in events {
        let is_admission = |other: &&Event| other.key == event.key && other.decision == Decision::Admitted;
        let admissions: Vec<_> = events.iter().filter(is_admission).collect();
        let holds = match (event.decision, &admissions[..]) {
            (Decision::Admitted, [_]) | (Decision::Throttled { .. }, []) => true,
            (Decision::Known, [admission]) => admission.began < event.ended,
            (Decision::Throttled { .. }, [admission]) => event.began < admission.ended,
            _ => false,
        };
        assert!(holds, "{event:?} in {events:#?}");
    }
}

fn search() {
    let tokens = one_of(&[2, 4, 6]);
    let key_limit = one_of(&[None, None, Some(5)]);
    let sources = one_of(&[1, 2, 3, COUNTERS + 2]);
    let engine =
        Engine::new(config(1).default_quota(quota(tokens)).default_key_limit(key_limit).build().unwrap());
    let host = Arc::new(Host { id: engine.place("alice", 0).unwrap(), engine, moments: AtomicU64::new(0) });
    let mut events = host.run(draw_calls(below(6), sources));
    let spawn = |_| {
        let host = Arc::clone(&host);
        let calls = draw_calls(1 + below(3), sources);
        shuttle::thread::spawn(move || host.run(calls))
    };
    let racers: Vec<_> = (0..RACERS).map(spawn).collect();
    events.extend(racers.into_iter().flat_map(|racer| racer.join().unwrap()));
    check_keys(&events);

    let mut admitted = BTreeMap::<u64, u32>::new();
    for event in &events {
        *admitted.entry(event.source).or_default() += u32::from(event.decision == Decision::Admitted);
    }
    let total: u32 = admitted.values().sum();
    let stats = host.engine.stats(&host.id, 0);
    assert!(total <= 2 * tokens && u64::from(total) <= key_limit.unwrap_or(u64::MAX), "{events:#?}");
    assert_eq!((stats.admitted, stats.tokens), (total.into(), tokens.saturating_sub(total).into()));

    let counts = host.engine.sources(&host.id, 0);
    for (&source, &keys) in &admitted {
        let listed = counts.iter().filter(|count| count.source == source);
        let counted = listed.map(|count| count.new_ids).sum::<f64>().round() as u32;
        assert!(counted == keys || counted < keys && sources > COUNTERS, "{counts:?} after {events:#?}");
        // A source's share is one burst. Each other racer may have a key that is not counted yet.
        assert!(keys < tokens + RACERS as u32 || sources > COUNTERS, "{events:#?}");
        // It is refused only if it has brought as many keys as there are tokens left, less one.
        let is_refusal =
            |event: &Event| event.source == source && matches!(event.decision, Decision::Throttled { .. });
        let has_cause = keys + 1 >= 2 * tokens - total || key_limit == Some(total.into());
        assert!(has_cause || !events.iter().any(is_refusal), "{events:#?}");
    }
}

#[test]
fn calls_with_sources() {
    shuffle_in_runs(15_000, search);
}
