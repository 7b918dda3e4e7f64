//! Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines.

use std::hash::{BuildHasher, RandomState};
use std::path::Path;
use std::time::UNIX_EPOCH;
use tollgate::{snapshot, Config, Decision, Engine};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const SWEEP_EVERY_MS: u64 = 900_000;

fn now_ms() -> u64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64
}

fn main() -> Result<()> {
    let file = Path::new("series.tollgate");
    let secret = RandomState::new().hash_one(0);
    let config = Config::builder().seed(secret).default_key_limit(Some(1_000)).build()?;
    // A damaged file is an error, and stays as it is.
    let engine = if file.try_exists()? {
        Engine::try_restore(config, &snapshot::read_file(file)?, now_ms())?.0
    } else {
        Engine::new(config)
    };
    let mut swept_ms = 0;
    let mut passed = 0;
    let mut refused = 0;
    for line in std::io::stdin().lines() {
        let line = line?;
        let Some((name, series)) = line.split_once(' ') else { continue };
        if now_ms().abs_diff(swept_ms) >= SWEEP_EVERY_MS {
            swept_ms = now_ms();
            engine.sweep(swept_ms); // idle tenants make room for new ones
        }
        let tenant = engine.intern(name, now_ms());
        match engine.track(tenant, engine.key_of(series.as_bytes()), now_ms()) {
            Decision::Throttled { .. } => refused += 1,
            _ => passed += 1,
        }
    }
    println!("{passed} passed, {refused} refused");
    Ok(snapshot::write_file(file, &engine.try_snapshot(now_ms())?)?)
}
