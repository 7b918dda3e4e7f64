//! Restores the limiter's file. Prints a line for each use: "+ use", or "- use" if the answer is
//! wrong.
use std::{error::Error, time::Duration};
use tollgate::{KeyLimiter, Quota};

macro_rules! used {
    ($it:expr) => {
        println!("{} {}", if $it { '+' } else { '-' }, stringify!($it).replace('\n', " "))
    };
}

fn main() -> Result<(), Box<dyn Error>> {
    let stored = KeyLimiter::builder()
        .key_limit(1000)
        .quota(Quota::per_hour(10.0, 1.0)?)
        .max_memory_bytes(1 << 20)
        .clock(|| Duration::from_secs(1_796_004_202))
        .restore_file("limiter.tollgate")?;
    used!((0..43).all(|key| stored.is_active("own quota", key)) && stored.remaining("own quota") == 7);
    stored.set_quota("own quota", Some(Quota::per_hour(100.0, 1.0)?))?;
    used!(stored.remaining("own quota") == 57);

    let bytes = stored.memory_bytes();
    used!((0..200).all(|tenant| stored.set_key_limit(tenant, Some(5)).is_ok()));
    used!(stored.memory_bytes() <= bytes);
    Ok(())
}
