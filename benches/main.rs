//! Measures Tollgate beside its peers, and prints a line for each row of the report.
//!
//! turns.rs has the method. An argument chooses the comparisons whose names begin with it.

mod clock;
mod cuckoo;
mod engine;
mod filter;
mod governors;
mod limiter;
mod maps;
mod rings;
mod streams;
mod turns;

use std::env;
use std::process::Command;

const COMPARISONS: [(&str, fn()); 12] = [
    ("filter/million", filter::million),
    ("filter/default-clock", filter::with_default_clock),
    ("filter/small", filter::small),
    ("filter/strings", filter::strings),
    ("filter/new", filter::new_keys),
    ("filter/cuckoo", filter::beside_cuckoo),
    ("filter/threads", filter::two_threads),
    ("filter/memory", filter::memory),
    ("limiter/large", limiter::large_tenants),
    ("limiter/small", limiter::small_tenants),
    ("engine", engine::known_keys),
    ("bucket", engine::bucket),
];

/// Runs each comparison in a process of its own. In a shared one, a map would put its entries into
/// the gaps that earlier comparisons have freed, and arc-swap's list of threads would never shrink.
fn main() {
    if let Ok(chosen) = env::var("COMPARISON") {
        let (_, run) = COMPARISONS.iter().find(|(name, _)| *name == chosen).expect("a comparison");
        return run();
    }
    let prefix = env::args().skip(1).find(|argument| !argument.starts_with('-')).unwrap_or_default();
    for (name, _) in COMPARISONS.iter().filter(|(name, _)| name.starts_with(&prefix)) {
        let status = Command::new(env::current_exe().unwrap()).env("COMPARISON", name).status().unwrap();
        assert!(status.success(), "the comparison {name} failed");
    }
}
