//! The search for a `LayeredBloomFilter`, whose answers must be those of a plain set.
//!
//! During the race, layers fill up, and the clock may move on by a period. No key expires then.

use crate::model::{Answer, Model, Step};
use crate::order::{self, Event};
use crate::scenario::{below, one_of};
use crate::story;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use tollgate::{LayeredBloomFilter, LayeredBloomFilterBuilder};
use tollgate_loom_tests::{filter_claim_of, shuffle_in_runs};

#[derive(Clone, Debug)]
enum Call {
    Insert(u64),
    InsertMany(Vec<u64>),
    Contains(u64),
    ContainsMany(Vec<u64>),
    /// Asks a filter that is restored from a snapshot.
    IsSaved(u64),
    MoveClockTo(u64),
}

/// Its atomics are those of std, so that shuttle does not switch threads at them.
struct Host {
    builder: LayeredBloomFilterBuilder,
    filter: LayeredBloomFilter,
    period: Arc<AtomicU64>,
    moments: AtomicU64,
}

impl Host {
    fn new(expected_keys: u64) -> Self {
        let period = Arc::new(AtomicU64::new(0));
        let shown = Arc::clone(&period);
        let builder = LayeredBloomFilter::builder(expected_keys, Duration::from_secs(3), 0.01)
            .clock(move || Duration::from_secs(shown.load(Relaxed)));
        Self { filter: builder.clone().build().unwrap(), builder, period, moments: AtomicU64::new(0) }
    }

    fn run(&self, calls: impl IntoIterator<Item = Call>) -> Vec<Event> {
        let mut events = Vec::new();
        for call in calls {
            let began = self.moments.fetch_add(1, Relaxed);
            let steps = self.call(call);
            let ended = self.moments.fetch_add(1, Relaxed);
            events.extend(steps.into_iter().map(|(step, answer)| Event { began, ended, step, answer }));
        }
        events
    }

    fn call(&self, call: Call) -> Vec<(Step, Answer)> {
        let filter = &self.filter;
        let inserted =
            |(&key, is_new)| (Step::Track(key), if is_new { Answer::Admitted } else { Answer::Known });
        let looked_up = |(&key, is_known)| (Step::Contains(key), Answer::Is(is_known));
        match &call {
            Call::Insert(key) => vec![inserted((key, filter.insert(key)))],
            Call::InsertMany(keys) => keys.iter().zip(filter.insert_many(keys)).map(inserted).collect(),
            Call::Contains(key) => vec![looked_up((key, filter.contains(key)))],
            Call::ContainsMany(keys) => keys.iter().zip(filter.contains_many(keys)).map(looked_up).collect(),
            Call::IsSaved(key) => {
                let restored = self.builder.clone().restore(&filter.snapshot().unwrap()).unwrap();
                vec![looked_up((key, restored.contains(key)))]
            }
            Call::MoveClockTo(period) => {
                self.period.store(*period, Relaxed);
                Vec::new()
            }
        }
    }
}

fn draw_call(hot_keys: &[u64]) -> Call {
    let some_keys = || (0..2 + below(2)).map(|_| one_of(hot_keys)).collect();
    match below(16) {
        0..=7 => Call::Insert(one_of(hot_keys)),
        8 | 9 => Call::InsertMany(some_keys()),
        10 | 11 => Call::Contains(one_of(hot_keys)),
        12 => Call::ContainsMany(some_keys()),
        13 => Call::IsSaved(one_of(hot_keys)),
        _ => Call::MoveClockTo(2),
    }
}

fn search() {
    // The first layer takes 4 or 8 keys.
    let host = Arc::new(Host::new(one_of(&[12, 24])));
    let must_collide = below(2) == 0;
    let mut keys = (1000 * below(1000) as u64..).filter(|&key| !must_collide || filter_claim_of(key) == 0);
    let old_keys: Vec<_> = keys.by_ref().take(one_of(&[0, 1, 2, 3, 4, 7, 11])).collect();
    let mut hot_keys: Vec<_> = keys.take(1 + below(4)).collect();
    hot_keys.extend(old_keys.iter().take(below(3)));

    let before =
        [Call::MoveClockTo(below(2) as u64), Call::InsertMany(old_keys.clone()), Call::MoveClockTo(1)];
    let mut threads = vec![host.run(before)];
    let draw_calls = |_| (0..=below(3)).map(|_| draw_call(&hot_keys)).collect::<Vec<_>>();
    let calls: Vec<_> = (0..2 + below(3)).map(draw_calls).collect();
    let spawn = |calls: Vec<Call>| {
        let host = Arc::clone(&host);
        shuttle::thread::spawn(move || host.run(calls))
    };
    let racers: Vec<_> = calls.iter().cloned().map(spawn).collect();
    threads.extend(racers.into_iter().map(|racer| racer.join().unwrap()));
    let all_keys: BTreeSet<_> = old_keys.iter().chain(&hot_keys).copied().collect();
    threads.push(host.run(all_keys.iter().copied().map(Call::Contains)));
    assert!(
        order::exists(Model::new(None, None), &threads),
        "no order gives these answers:\n{calls:?}\n{}",
        story(&threads)
    );

    // A key that moves to a newer layer may count twice, if its thread is late.
    let held = all_keys.iter().filter(|key| host.filter.contains(key)).count() as u64;
    let estimated = host.filter.estimated_keys();
    assert!(
        (held..=held + hot_keys.len() as u64).contains(&estimated),
        "{estimated} keys:\n{}",
        story(&threads)
    );
}

#[test]
fn calls_of_a_filter() {
    shuffle_in_runs(30_000, search);
}
