//! What the tests of the tool share.

pub mod advice;
pub mod application;
pub mod batch;
pub mod broker;
mod directory;
pub mod form;
pub mod packed;
pub mod seen;
pub mod transaction_log;

use std::process::Command;

use proptest::test_runner::{Config, RngSeed};

pub use directory::directory;

/// For a property test that tries the same cases in each run.
pub fn seeded(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}

pub fn assert_loads_nothing_from_anywhere(page: &str) {
    let page = page.replace("xmlns=\"http://www.w3.org/2000/svg\"", "");
    for reference in ["http:", "https:", "src=", "href=", "url(", "@import", "<script"] {
        assert!(!page.contains(reference), "found {reference}");
    }
}

/// 2026-11-30 18:25 UTC, milliseconds since 1970.
pub const START: u64 = 1_796_063_100_000;

/// A call of the tool with one of its commands.
pub fn tollgate(command: &str) -> Command {
    let mut tollgate = Command::new(env!("CARGO_BIN_EXE_tollgate"));
    tollgate.arg(command);
    tollgate
}
