//! Uses what is new in the crate. Prints a line for each use: "+ use", or "- use" if the answer is
//! wrong.
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::{error::Error, io, time::Duration};
use tollgate::{ConfigError, Key, KeyLimiter, Quota, Reason, TenantUsage};

macro_rules! used {
    ($it:expr) => {
        println!("{} {}", if $it { '+' } else { '-' }, stringify!($it).replace('\n', " "))
    };
}

const SAVED_S: u64 = 1_796_004_200;
const WINDOW_S: u64 = 3600;
const PERIOD_S: u64 = WINDOW_S / 3;
/// The memory of the limiter that wrote the file.
const TIGHT: u64 = 1 << 20;
const ROOMY: u64 = 64 << 20;

static NOW_S: AtomicU64 = AtomicU64::new(0);

fn insert_and_usage() -> Result<(), ConfigError> {
    let quota = Quota::per_hour(4.0, 0.5)?;
    let limiter = KeyLimiter::builder().key_limit(10).quota(quota).clock(|| Duration::ZERO).build()?;
    used!(limiter.insert("acme", 1) == Ok(true) && limiter.insert("acme", 1) == Ok(false));
    used!(limiter.insert("acme", "phone") == Ok(true));
    used!(limiter.insert("acme", 3).is_err_and(|refused| refused.reason() == Reason::Quota));
    let usage: TenantUsage = limiter.usage("acme");
    used!(usage.active_keys == 2_u64 && usage.remaining == 0_u64 && usage.refusals == 1_u64);
    used!(usage.key_limit == Some(10_u64) && usage.quota == Some(quota));
    used!([usage; 2][1] == usage && format!("{usage:?}").contains("active_keys"));
    used!(limiter.usage("unknown").remaining == 2 && limiter.tenants() == 1);
    used!(limiter.check(7, 1).is_ok() && limiter.check([255_u8], 1).is_ok());
    let mut listed = [0; 4];
    limiter.for_each_tenant(|tenant, usage| match tenant {
        Some(Key::Text("acme")) => listed[0] += usage.active_keys,
        Some(Key::Integer(7)) => listed[1] += usage.active_keys,
        None => listed[2] += usage.active_keys,
        Some(_) => listed[3] += 1,
    });
    used!(listed == [2, 1, 1, 0]);
    Ok(())
}

fn restore(memory: u64) -> io::Result<KeyLimiter> {
    NOW_S.store(SAVED_S + 2, Relaxed);
    let builder = KeyLimiter::builder().key_limit(1_000_000).max_memory_bytes(memory);
    builder.clock(|| Duration::from_secs(NOW_S.load(Relaxed))).restore_file("limiter.tollgate")
}

/// The second of the last use, the tenant and the key, as in limiter.c. The oldest comes first.
fn last_uses() -> Vec<(u64, u64, u64)> {
    let mut uses = Vec::new();
    for tenant in (1..=65).chain([300, 2000]) {
        uses.extend((0..tenant).map(|key| (SAVED_S - key % 64 * 55 - tenant % 55, tenant, key)));
    }
    uses.sort_unstable();
    uses
}

/// Counts the keys that are still active so long after their own last use.
fn active_after(idle_s: u64, memory: u64) -> io::Result<usize> {
    let stored = restore(memory)?;
    let mut active = 0;
    for (last_use_s, tenant, key) in last_uses() {
        NOW_S.store(last_use_s + idle_s, Relaxed);
        active += usize::from(stored.forget(tenant, key));
    }
    Ok(active)
}

fn stored_file() -> Result<(), Box<dyn Error>> {
    let stored = restore(TIGHT)?;
    used!(stored.tenants() == 70 && stored.memory_bytes() <= TIGHT);
    used!(stored.restored().principals_left_out == 0 && stored.restored().layers_left_out == 0);
    used!((1..=65).chain([300, 2000]).all(|tenant: u64| stored.usage(tenant).active_keys == tenant));
    used!(last_uses().into_iter().all(|(_, tenant, key)| stored.insert(tenant, key) == Ok(false)));
    let flood = stored.usage("flood").active_keys;
    used!(stored.forget("flood size", flood) && (0..flood).all(|key| stored.insert("flood", key) == Ok(false)));
    stored.set_quota("own quota", Some(Quota::per_hour(3600.0, 1.0)?))?;
    used!(stored.remaining("own quota") == 2 && stored.usage("own quota").refusals == 3);

    used!(active_after(WINDOW_S, TIGHT)? == last_uses().len());
    used!(active_after(WINDOW_S, ROOMY)? == last_uses().len());
    // A key may stay for a period beyond the window, and a restore may round up by another.
    used!(active_after(WINDOW_S + 2 * PERIOD_S, TIGHT)? == 0);
    used!(active_after(WINDOW_S + 2 * PERIOD_S, ROOMY)? == 0);
    Ok(())
}

fn main() -> Result<(), Box<dyn Error>> {
    insert_and_usage()?;
    stored_file()
}
