//! Runs the fuzzers' corpus without a fuzzer, and some random inputs. `make fuzz` searches on from
//! there.

#[path = "../../fuzz/bodies/abi.rs"]
mod abi;
#[path = "../../fuzz/bodies/corpus.rs"]
mod files;
#[path = "../../fuzz/bodies/input.rs"]
mod input;
#[path = "../../fuzz/bodies/restore.rs"]
mod restore;
#[path = "../../fuzz/bodies/simple_abi.rs"]
mod simple_abi;

use crate::random::Random;
use std::path::Path;

#[test]
fn abi_corpus() {
    files::replay(Path::new(env!("CARGO_MANIFEST_DIR")), "abi", 50, abi::abi);
}

/// At least 50 inputs must be whole snapshots. Those of an older format would be refused at once,
/// and test nothing.
#[test]
fn restore_corpus() {
    let mut restored = 0;
    let run = |data: &[u8]| restored += u32::from(restore::restore(data));
    files::replay(Path::new(env!("CARGO_MANIFEST_DIR")), "restore", 20, run);
    assert!(restored >= 50, "{restored} inputs are snapshots");
}

/// A fixed seed, so that a failure repeats.
#[test]
fn abi_random_calls() {
    let mut random = Random::new(1);
    for round in 0..400u64 {
        let length = 50 + round * 20;
        let data: Vec<u8> = (0..length).map(|_| random.below(256) as u8).collect();
        abi::abi(&data);
    }
}

#[test]
fn random_calls_of_the_filter_and_the_limiter() {
    let mut created = 0;
    for seed in 0..400 {
        let mut random = Random::new(seed);
        let data: Vec<u8> = (0..2_000).map(|_| random.below(256) as u8).collect();
        let result = std::panic::catch_unwind(|| simple_abi::simple_abi(&data));
        created += u32::from(result.unwrap_or_else(|_| panic!("seed {seed}")));
    }
    assert!(created >= 80, "only {created} inputs have valid settings");
}
