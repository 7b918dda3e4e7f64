//! How contestants are timed, so that another run gives the same verdict.
//!
//! The contestants of a comparison take short turns on the same keys, and the best turn of each
//! counts. That leaves out the turns that another program has interrupted. The thread's processor
//! clock would not do: in a virtual machine it can miss a whole turn, which would then be the best.
//!
//! All that is repeated in several processes, because each lays its memory out differently. The
//! report compares the best times, and shows how far the ratios of the processes lie apart.
//!
//! A process runs only one comparison. In a shared one, papaya would put its entries into the gaps
//! that earlier comparisons have freed. They would lie far apart, and look-ups would be slow.

use super::{Random, publish, quick};
use std::collections::BTreeMap;
use std::hint::black_box;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// Keys come in requests of so many.
pub const REQUEST: usize = 256;
const KEYS_PER_TURN: usize = 1 << 15;
/// So each contestant finds its own data in the caches.
const TURNS_IN_A_ROW: usize = 4;
/// In each round of `make bench`.
const TIME_PER_COMPARISON: Duration = Duration::from_secs(4);

/// Nanoseconds for a key, or bytes, by their names.
pub type Results = Vec<(String, f64)>;
/// A name, and what handles one request.
pub type Contestant<'a, T> = (&'a str, &'a mut dyn FnMut(&[T]));
/// A name, and what prepares and times its contestants.
pub type Comparison = (&'static str, fn() -> Results);

/// The keys of all turns. They are too many for the caches.
pub fn key_count() -> usize {
    KEYS_PER_TURN * if quick() { TURNS_IN_A_ROW } else { 96 }
}

/// The keys of all turns, drawn at random.
pub fn drawn_from<T: Copy>(all: &[T]) -> Vec<T> {
    let mut random = Random(1);
    (0..key_count()).map(|_| all[random.below(all.len() as u64) as usize]).collect()
}

pub fn take_turns<T>(comparison: &str, keys: &[T], contestants: &mut [Contestant<'_, T>]) -> Results {
    let mut best = vec![f64::MAX; contestants.len()];
    for row in keys.chunks(TURNS_IN_A_ROW * KEYS_PER_TURN) {
        for ((_, handle), best) in contestants.iter_mut().zip(&mut best) {
            for turn in row.chunks(KEYS_PER_TURN) {
                let began = Instant::now();
                turn.chunks(REQUEST).for_each(|request| handle(black_box(request)));
                *best = best.min(began.elapsed().as_nanos() as f64 / turn.len() as f64);
            }
        }
    }
    contestants.iter().map(|(name, _)| format!("{comparison}/{name}")).zip(best).collect()
}

/// Whether a comparison has run often enough. A short one runs more often, so that each has the
/// same chance to meet a quiet moment.
fn is_enough(processes: usize, elapsed: Duration) -> bool {
    match std::env::var("PROCESSES") {
        Ok(count) => processes >= count.parse().expect("PROCESSES is a number"),
        Err(_) => quick() || elapsed >= TIME_PER_COMPARISON,
    }
}

fn in_own_process(comparison: &str) -> Results {
    let mut program = Command::new(std::env::current_exe().unwrap());
    let output = program.env("COMPARISON", comparison).stderr(Stdio::inherit()).output().unwrap();
    assert!(output.status.success(), "the comparison {comparison} failed");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// The `main` of a benchmark. An argument chooses one comparison or a group: `tenants` includes
/// `tenants/small/alone`. `PROCESSES=3` runs each three times.
pub fn compare(benchmark: &str, comparisons: &[Comparison]) {
    if let Ok(chosen) = std::env::var("COMPARISON") {
        let (_, run) = comparisons.iter().find(|(name, _)| *name == chosen).expect("a comparison");
        return println!("{}", serde_json::json!(run()));
    }
    let chosen = std::env::args().skip(1).find(|argument| !argument.starts_with('-'));
    let names = comparisons.iter().map(|(name, _)| *name);
    let names: Vec<_> = names
        .filter(|name| chosen.as_deref().is_none_or(|chosen| Path::new(name).starts_with(chosen)))
        .collect();
    if names.is_empty() {
        return;
    }
    let mut all = BTreeMap::<String, Vec<f64>>::new();
    for name in names {
        let began = Instant::now();
        for processes in 1.. {
            for (key, value) in in_own_process(name) {
                all.entry(key).or_default().push(value);
            }
            if is_enough(processes, began.elapsed()) {
                break;
            }
        }
    }
    publish(benchmark, &all.into_iter().collect::<Vec<_>>());
}
