//! Compares the throughput of two threads on one principal with that of one thread. What the two
//! share must not cost them the second processor.
//!
//! Each round measures one thread and then two, which each do the same work. The ratio of a round
//! is the throughput of the two over that of the one, and the median round counts. The same is
//! measured with a fastbloom filter, whose lookups write nothing. That shows how much the machine
//! itself loses.

mod common;

use common::{fastbloom, median, publish, quick, roomy, shuffled, Gate, Round, LAYERS, RATE};
use std::hint::black_box;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::Barrier;
use std::time::Instant;
use tollgate::Decision;

/// Nanoseconds from the first start to the last end of `threads` threads that each do `work` once.
fn measure(threads: usize, work: impl Fn(usize) + Sync) -> f64 {
    let barrier = Barrier::new(threads);
    let times: Vec<_> = std::thread::scope(|scope| {
        let run = |thread| {
            barrier.wait();
            let start = Instant::now();
            work(thread);
            (start, Instant::now())
        };
        let running: Vec<_> = (0..threads).map(|thread| scope.spawn(move || run(thread))).collect();
        running.into_iter().map(|thread| thread.join().unwrap()).collect()
    });
    let start = times.iter().map(|time| time.0).min().unwrap();
    let end = times.iter().map(|time| time.1).max().unwrap();
    (end - start).as_nanos() as f64
}

/// The results of all rounds.
struct Rounds {
    one_ns: Vec<f64>,
    ratio: Vec<f64>,
}

impl Rounds {
    fn new() -> Self {
        Self { one_ns: Vec::new(), ratio: Vec::new() }
    }

    /// `one` and `two` are the times of the same number of calls per thread.
    fn add(&mut self, one: f64, two: f64, calls: u64) {
        self.one_ns.push(one / calls as f64);
        self.ratio.push(2.0 * one / two);
    }

    fn put(mut self, values: &mut Vec<(String, f64)>, name: &str) {
        values.push((format!("{name}_one_ns"), median(&mut self.one_ns)));
        values.push((format!("{name}_ratio"), median(&mut self.ratio)));
    }
}

fn known(per_layer: u64, rounds: usize, calls: u64, values: &mut Vec<(String, f64)>) {
    let gate = Gate::full(per_layer);
    let peer = fastbloom(per_layer * LAYERS);
    let before = gate.stats();
    // Each thread has an order of its own.
    let orders = [shuffled(0..per_layer), shuffled(shuffled(0..per_layer))];
    let ours = |thread: usize| {
        let mut pids = Round::new(&orders[thread]);
        (0..calls).for_each(|_| gate.known(black_box(pids.next())));
    };
    let theirs = |thread: usize| {
        let mut pids = Round::new(&orders[thread]);
        (0..calls).for_each(|_| assert!(peer.contains(&black_box(pids.next()))));
    };
    let (mut tollgate, mut fastbloom) = (Rounds::new(), Rounds::new());
    for _ in 0..rounds {
        tollgate.add(measure(1, ours), measure(2, ours), calls);
        fastbloom.add(measure(1, theirs), measure(2, theirs), calls);
    }
    let after = gate.stats();
    assert_eq!(after.known - before.known, 3 * rounds as u64 * calls, "no call is lost in the count");
    assert_eq!(after.re_recorded, before.re_recorded);
    tollgate.put(values, &format!("known_{per_layer}_tollgate"));
    fastbloom.put(values, &format!("known_{per_layer}_fastbloom"));
}

/// New IDs in an empty engine. Each thread has IDs of its own.
fn admitted(rounds: usize, calls: u64, values: &mut Vec<(String, f64)>) {
    let mut tollgate = Rounds::new();
    for _ in 0..rounds {
        let round = |threads: usize| {
            let gate = Gate::new(roomy());
            let time = measure(threads, |thread| {
                let first = thread as u64 * calls;
                for pid in first..first + calls {
                    assert!(matches!(gate.track(black_box(pid)), Decision::Admitted | Decision::Known));
                }
            });
            let stats = gate.stats();
            let all = threads as u64 * calls;
            assert_eq!(stats.admitted + stats.known, all);
            assert!(stats.known as f64 <= 2.0 * RATE * all as f64, "{} of {all} known", stats.known);
            time
        };
        tollgate.add(round(1), round(2), calls);
    }
    tollgate.put(values, "admitted_tollgate");
}

/// New IDs while other threads exist that have used the engine and now sleep. Whoever replaces a
/// principal looks at each of them, in case it is reading the old one.
fn admitted_beside(sleepers: usize, calls: u64, values: &mut Vec<(String, f64)>) {
    let gate = Gate::new(roomy());
    let (ready, done) = (Barrier::new(sleepers + 1), Barrier::new(sleepers + 1));
    std::thread::scope(|scope| {
        for _ in 0..sleepers {
            scope.spawn(|| {
                assert!(!gate.engine.contains(gate.alice, 0, gate.now));
                ready.wait();
                done.wait();
            });
        }
        ready.wait();
        let time = measure(1, |_| (1..=calls).for_each(|pid| _ = gate.track(black_box(pid))));
        values.push((format!("admitted_beside_{sleepers}_ns"), time / calls as f64));
        done.wait();
    });
}

/// Known IDs while another thread floods their principal, which has no quota. Each new ID replaces
/// the value that the known ones read.
fn known_beside_a_flood(calls: u64, values: &mut Vec<(String, f64)>) {
    let (gate, is_over) = (Gate::new(roomy()), AtomicBool::new(false));
    gate.remember(0..1_000);
    let known = || measure(1, |_| (0..calls).for_each(|n| gate.known(black_box(n % 1_000)))) / calls as f64;
    std::thread::scope(|scope| {
        scope.spawn(|| (1_000..).take_while(|_| !is_over.load(Relaxed)).for_each(|pid| _ = gate.track(pid)));
        values.push(("known_during_flood_ns".to_owned(), known()));
        is_over.store(true, Relaxed);
    });
    values.push(("known_after_flood_ns".to_owned(), known()));
}

fn main() {
    // Many short rounds, so that a neighbour who takes the second processor for seconds does not
    // decide the median.
    let (rounds, calls) = if quick() { (3, 500_000) } else { (81, 2_000_000) };
    let mut values = Vec::new();
    for per_layer in [1_000, 250_000] {
        known(per_layer, rounds, calls, &mut values);
    }
    admitted(rounds.min(21), 250_000, &mut values);
    known_beside_a_flood(calls, &mut values);
    for sleepers in [0, 100] {
        admitted_beside(sleepers, calls / 4, &mut values);
    }
    publish("contention", &values);
}
