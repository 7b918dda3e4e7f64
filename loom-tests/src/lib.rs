//! Runs the models; see README.md. Empty unless built with `--cfg tollgate_loom`.
#![cfg(tollgate_loom)]

#[cfg(tollgate_shuttle)]
mod in_runs;

use tollgate::{Config, ConfigBuilder, Quota};

/// The window of the models, in their own milliseconds.
pub const WINDOW: u64 = 1000;
/// The layer period of the models.
pub const PERIOD: u64 = 250;

/// The quota under which `tokens` come in a window.
#[must_use]
pub fn quota(tokens: u32) -> Option<Quota> {
    Quota::per_hour(f64::from(tokens) * 3_600_000.0 / WINDOW as f64, 1.0).ok()
}

/// The settings of a small engine.
#[must_use]
pub fn config(max_principals: u32) -> ConfigBuilder {
    Config::builder().seed(1).window_ms(WINDOW).max_principals(max_principals).max_memory_bytes(1 << 16)
}

/// Which of a filter's two claims a key has. Under a model checker, its seed is fixed.
#[must_use]
pub fn filter_claim_of(key: u64) -> usize {
    usize::from(xxhash_rust::xxh3::xxh3_128_with_seed(&key.to_le_bytes(), 0x5eed) as u64 >> 63 == 1)
}

/// Runs `model` in every interleaving with at most `preemptions` forced switches, and prints the
/// number of interleavings. `LOOM_MAX_PREEMPTIONS` overrides `preemptions`.
#[cfg(not(tollgate_shuttle))]
pub fn explore(preemptions: usize, model: impl Fn() + Sync + Send + 'static) {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
    let mut builder = loom::model::Builder::new();
    if builder.preemption_bound.is_none() {
        builder.preemption_bound = Some(preemptions);
    }
    builder.max_branches = 20_000;
    let explored = Arc::new(AtomicU64::new(0));
    let count = Arc::clone(&explored);
    builder.check(move || {
        count.fetch_add(1, Relaxed);
        model();
    });
    println!("{} interleavings of {}", explored.load(Relaxed), name());
}

/// Runs the racers at once. Each has a thread of its own, because loom does not look for races with
/// the thread that runs the model's body.
#[cfg(not(tollgate_shuttle))]
pub fn race<S: Send + Sync + 'static, T: 'static, const N: usize>(
    shared: &loom::sync::Arc<S>,
    racers: [fn(&S) -> T; N],
) -> [T; N] {
    racers
        .map(|racer| {
            let shared = loom::sync::Arc::clone(shared);
            loom::thread::spawn(move || racer(&shared))
        })
        .map(|thread| thread.join().unwrap())
}

fn name() -> String {
    std::thread::current().name().unwrap_or("a model").to_owned()
}

/// Runs `scenario` under random schedules, and prints how many ran. Three quarters of them choose a
/// thread at every step, the rest switch at a few random places (PCT).
///
/// # Panics
/// When the scenario does.
#[cfg(tollgate_shuttle)]
pub fn shuffle(schedules: usize, scenario: impl Fn() + Sync + Send + 'static) {
    use shuttle::scheduler::{PctScheduler, RandomScheduler};
    use std::sync::Arc;
    const SWITCHES: usize = 4;
    let schedules = scaled(schedules);
    let scenario = Arc::new(scenario);
    let again = Arc::clone(&scenario);
    let few = schedules / 4;
    let ran = run(RandomScheduler::new_from_seed(seed(), schedules - few), move || scenario())
        + run(PctScheduler::new_from_seed(seed(), SWITCHES, few), move || again());
    println!("{ran} schedules of {}", name());
}

/// Like [`shuffle`], but each thread runs for a while before the next one.
#[cfg(tollgate_shuttle)]
pub fn shuffle_in_runs(schedules: usize, scenario: impl Fn() + Sync + Send + 'static) {
    let ran = run(in_runs::InRuns::new(seed(), scaled(schedules)), scenario);
    println!("{ran} schedules of {}", name());
}

/// A failure prints its schedule for `shuttle::replay`.
#[cfg(tollgate_shuttle)]
fn run(
    scheduler: impl shuttle::scheduler::Scheduler + 'static,
    scenario: impl Fn() + Sync + Send + 'static,
) -> usize {
    let mut config = shuttle::Config::new();
    // The warning says that shuttle does not explore orderings. README.md says so too.
    config.silence_warnings = true;
    config.stack_size = 1 << 17;
    shuttle::Runner::new(scheduler, config).run(scenario)
}

#[cfg(tollgate_shuttle)]
fn seed() -> u64 {
    std::env::var("TOLLGATE_SEED").map_or(0x70_6c6c_6761_7465, |seed| seed.parse().expect("a seed"))
}

#[cfg(tollgate_shuttle)]
fn scaled(schedules: usize) -> usize {
    let per_cent: usize = std::env::var("TOLLGATE_SCHEDULES").map_or(100, |n| n.parse().expect("per cent"));
    (schedules * per_cent / 100).max(4)
}
