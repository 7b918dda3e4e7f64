//! Uses what is new in the crate. Prints a line for each use: "+ use", or "- use" if the answer is
//! wrong.
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::{error::Error, time::Duration};
use tollgate::{ConfigError, KeyLimiter, Quota};

macro_rules! used {
    ($it:expr) => {
        println!("{} {}", if $it { '+' } else { '-' }, stringify!($it).replace('\n', " "))
    };
}

const SAVED_S: u64 = 1_796_004_200;

static NOW_S: AtomicU64 = AtomicU64::new(SAVED_S + 2);

fn resets_and_defaults(limiter: &KeyLimiter) -> Result<(), ConfigError> {
    used!(!limiter.is_active(7, "cpu") && limiter.tenants() == 0);
    used!(limiter.check("acme", 1).is_ok() && limiter.is_active("acme", 1));
    let () = limiter.reset("acme");
    used!(!limiter.is_active("acme", 1) && limiter.remaining("acme") == 4);
    let () = limiter.set_default_quota(Some(Quota::per_hour(4.0, 0.5)?));
    used!(limiter.remaining("acme") == 2);
    limiter.set_default_quota(None);
    let () = limiter.set_default_key_limit(Some(9_u64));
    used!(limiter.remaining("acme") == 9);
    limiter.set_default_key_limit(None);
    used!(limiter.remaining("acme") == u64::MAX);
    Ok(())
}

/// Whether each tenant has just the keys that are multiples of `step`.
fn has_keys(limiter: &KeyLimiter, step: u64) -> bool {
    let is_right = |tenant| (0..tenant).all(|key| limiter.is_active(tenant, key) == (key % step == 0));
    [1_u64, 2, 5, 7, 8, 64, 65, 5000].into_iter().all(is_right)
}

fn main() -> Result<(), Box<dyn Error>> {
    let builder = KeyLimiter::builder().key_limit(5).quota(Quota::per_hour(4.0, 1.0)?);
    let builder = builder.clock(|| Duration::from_secs(NOW_S.load(Relaxed)));
    resets_and_defaults(&builder.clone().build()?)?;

    let stored = builder.restore_file("limiter.tollgate")?;
    used!(stored.tenants() == 9 && has_keys(&stored, 1));
    used!(stored.remaining("spent") == 1 && stored.remaining("reset") == 4);
    NOW_S.store(SAVED_S + 3600, Relaxed);
    used!(has_keys(&stored, 2));
    Ok(())
}
