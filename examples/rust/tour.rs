//! Shows keys expire, and a quota refuse. The clock is simulated, so two hours take a moment.
//!
//! `cargo run --example tour`

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use tollgate::{ConfigError, KeyLimiter, LayeredBloomFilter, Quota};

const HOUR: Duration = Duration::from_hours(1);

static MINUTE: AtomicU64 = AtomicU64::new(0);

fn now() -> Duration {
    Duration::from_mins(MINUTE.load(Relaxed))
}

fn main() -> Result<(), ConfigError> {
    println!("A filter remembers keys for an hour.");
    let seen = LayeredBloomFilter::builder(1_000_000, HOUR, 0.001).clock(now).build()?;
    for minute in [0, 30, 120] {
        MINUTE.store(minute, Relaxed);
        let answer = if seen.insert("order-17") { "new" } else { "known" };
        println!("  minute {minute:3}: order-17 is {answer}");
    }

    println!("A limiter allows each user two new producers per hour.");
    MINUTE.store(0, Relaxed);
    let producers = KeyLimiter::builder().quota(Quota::per_hour(2.0, 1.0)?).clock(now).build()?;
    for (minute, user, producer) in
        [(0, "alice", 1), (0, "alice", 2), (0, "alice", 3), (0, "alice", 1), (0, "bob", 1), (30, "alice", 3)]
    {
        MINUTE.store(minute, Relaxed);
        let answer = match producers.insert(user, producer) {
            Ok(true) => "new, and passes".to_owned(),
            Ok(false) => "known, and passes".to_owned(),
            Err(refused) => format!("refused for {} minutes", refused.retry_after().as_secs().div_ceil(60)),
        };
        println!("  minute {minute:3}: {user}'s producer {producer} is {answer}");
    }
    Ok(())
}
