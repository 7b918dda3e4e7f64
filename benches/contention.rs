//! Compares the throughput of two threads on one principal with that of one thread. What the two
//! share must not cost them the second processor.
//!
//! A machine's own speed-up changes from moment to moment: its processors may share a core with
//! each other or with a neighbour, and two threads that have just started may share a processor. So
//! the same two threads run all rounds and never sleep, a round takes only milliseconds, and each
//! round has all contestants. The yardstick is the same code with an engine for each thread.
//! fastbloom, whose lookups write nothing, is measured too. The best round of each counts.

mod common;

use common::threads::{in_rounds, measure};
use common::turns::{Results, compare};
use common::{Gate, LAYERS, RATE, Round, fastbloom, median, quick, roomy};
use std::hint::black_box;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use tollgate::Decision;

/// Calls of each thread in one phase of a round.
const CALLS: u64 = 50_000;

fn known(per_layer: u64, rounds: usize) -> Results {
    let gates = [Gate::full(per_layer), Gate::full(per_layer)];
    let peer = fastbloom(per_layer * LAYERS);
    let before = gates[0].stats();
    let ask =
        |gate: &Gate, keys: &mut Round<'_, u64>| (0..CALLS).for_each(|_| gate.known(black_box(keys.next())));
    let shared = |_, keys: &mut Round<'_, u64>| ask(&gates[0], keys);
    let apart = |thread: usize, keys: &mut Round<'_, u64>| ask(&gates[thread], keys);
    let theirs = |_, keys: &mut Round<'_, u64>| {
        (0..CALLS).for_each(|_| assert!(peer.contains(&black_box(keys.next()))));
    };
    let times =
        in_rounds(rounds, per_layer, [(1, &shared), (2, &shared), (2, &apart), (1, &theirs), (2, &theirs)]);
    let after = gates[0].stats();
    assert_eq!(after.known - before.known, 8 * rounds as u64 * CALLS, "no call is lost in the count");
    assert_eq!(after.re_recorded, before.re_recorded);

    let names = ["alone", "shared", "apart", "fastbloom_alone", "fastbloom_shared"];
    let result = |(phase, name): (usize, &str)| {
        let best = times.iter().map(|round| round[phase]).fold(f64::INFINITY, f64::min);
        (format!("known_{per_layer}/{name}"), best / CALLS as f64)
    };
    names.into_iter().enumerate().map(result).collect()
}

/// New IDs in an empty engine. Each thread has IDs of its own.
fn admitted(rounds: usize, calls: u64) -> Results {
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
    let mut ratios: Vec<_> = (0..rounds).map(|_| 2.0 * round(1) / round(2)).collect();
    vec![("admitted_tollgate_ratio".to_owned(), median(&mut ratios))]
}

/// Known IDs while another thread floods their principal, which has no quota. Each new ID replaces
/// the value that the known ones read.
fn known_beside_a_flood(calls: u64, values: &mut Results) {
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

fn known_keys() -> Results {
    let rounds = if quick() { 5 } else { 101 };
    [1_000, 250_000].into_iter().flat_map(|per_layer| known(per_layer, rounds)).collect()
}

fn floods() -> Results {
    let mut values = admitted(3, 250_000);
    known_beside_a_flood(20 * CALLS, &mut values);
    values
}

fn main() {
    compare("contention", &[("threads", known_keys), ("floods", floods)]);
}
