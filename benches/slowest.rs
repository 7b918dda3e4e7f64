//! Measures the slowest of a million logins, for a tenant that has filled the whole memory with one
//! or ten million keys. Each login follows a logout.
//!
//! The machine stalls a thread for longer than any call takes. But with one seed, each call does
//! the same work in each run. So a call counts with the shorter of its times in two runs.

mod common;

use common::{Gate, publish, quick, roomy};
use std::time::Instant;
use tollgate::Decision;

const BYTES_OF_A_KEY: u64 = 10;

/// The microseconds of each login.
fn logins(keys: u64, count: u64) -> Vec<f32> {
    let config = roomy().max_principals(1).max_memory_bytes(keys * BYTES_OF_A_KEY);
    let gate = Gate::new(config.default_key_limit(Some(2 * keys)));
    let held = (0..).take_while(|&key| gate.track(key) == Decision::Admitted).count() as u64;
    assert!(held > keys * 9 / 10 && gate.engine.refused_for_memory() == 1, "{held} of {keys} keys");
    let login = |key| {
        assert!(gate.engine.forget(&gate.alice, key, gate.now));
        let start = Instant::now();
        assert_eq!(gate.track(held + key), Decision::Admitted);
        start.elapsed().as_secs_f32() * 1e6
    };
    (0..count).map(login).collect()
}

fn main() {
    let million = if quick() { 150_000 } else { 1_000_000 };
    let values = [("one_million", million), ("ten_million", 10 * million)].map(|(name, keys)| {
        let pairs = logins(keys, million).into_iter().zip(logins(keys, million));
        let slowest_us = pairs.map(|(first, second)| first.min(second)).fold(0.0, f32::max);
        (name.to_owned(), vec![f64::from(slowest_us)])
    });
    publish("slowest", &values);
}
