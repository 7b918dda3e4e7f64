//! Uses what is new in the crate. Prints a line for each use: "+ use", or "- use" if the answer is
//! wrong.
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::{borrow::Cow, error::Error, io::ErrorKind, ops::Range, rc::Rc, sync::Arc, time::Duration};
use tollgate::{ConfigError, Key, KeyLimiter, LayeredBloomFilter, Quota, SnapshotError, ToKey};

macro_rules! used {
    ($it:expr) => {
        println!("{} {}", if $it { '+' } else { '-' }, stringify!($it).replace('\n', " "))
    };
}

const MINUTE: Duration = Duration::from_secs(60);

struct Pair(u8, u8);

impl ToKey for Pair {
    fn with_key<T>(&self, call: impl FnOnce(Key<'_>) -> T) -> T {
        call(Key::Bytes(&[self.0, self.1]))
    }
}

fn keys() -> Result<(), ConfigError> {
    let seen = LayeredBloomFilter::new(300, MINUTE, 0.000001)?;
    let address = Ipv4Addr::new(192, 0, 2, 1);
    used!(seen.insert(Pair(1, 2)) && seen.contains([1_u8, 2]));
    used!(seen.insert(address) && seen.contains([192_u8, 0, 2, 1]) && seen.contains(&address));
    used!(seen.contains(IpAddr::V4(address)) && seen.contains(address.to_ipv6_mapped()));
    used!(seen.insert(1_u128) && seen.contains(Ipv6Addr::LOCALHOST) && seen.contains(&1_i128) && !seen.contains(1));
    used!(seen.insert(Arc::<str>::from("a")) && seen.contains(Rc::<str>::from("a")));
    used!(seen.contains(Arc::<[u8]>::from(&b"a"[..])) && seen.contains(Rc::<[u8]>::from(&b"a"[..])));
    used!(seen.contains(Box::<[u8]>::from(&b"a"[..])) && seen.contains(Cow::from(&b"a"[..])));
    let limiter = KeyLimiter::builder().key_limit(1).build()?;
    used!(limiter.check(address, 1_u128).is_ok() && limiter.forget(address, 1_u128));
    Ok(())
}

fn filter() -> Result<(), Box<dyn Error>> {
    let builder = LayeredBloomFilter::builder(300, MINUTE, 0.000001);
    let seen = builder.clone().build()?;
    let are_new: Vec<bool> = seen.insert_many(["a", "b", "a"]);
    used!(are_new == [true, true, false] && seen.contains_many(&vec!["b", "c"]) == [true, false]);
    used!(seen.estimated_keys() == 2_u64);
    let snapshot: Vec<u8> = seen.snapshot()?;
    used!(builder.clone().restore(&snapshot)?.contains("a"));
    let damaged = builder.clone().restore(&snapshot[..snapshot.len() - 1]).unwrap_err();
    used!(damaged.kind() == ErrorKind::InvalidData && damaged.downcast::<SnapshotError>().is_ok());
    used!(LayeredBloomFilter::builder(0, MINUTE, 0.1).restore(&snapshot).unwrap_err().kind() == ErrorKind::InvalidInput);
    used!(seen.save("missing/rs.filter").unwrap_err().kind() == ErrorKind::NotFound);
    seen.save("rs.filter")?;
    used!(builder.clone().restore_file("rs.filter")?.contains("b"));
    used!(builder.restore_file("missing.filter")?.estimated_keys() == 0);
    Ok(())
}

fn tenant_limits() -> Result<(), ConfigError> {
    let builder = KeyLimiter::builder().key_limit(10).quota(Quota::per_hour(5.0, 1.0)?);
    let limiter = builder.clone().clock(|| MINUTE).build()?;
    used!(limiter.remaining("acme") == 5_u64);
    limiter.set_quota("acme", Some(Quota::per_hour(8.0, 1.0)?))?;
    used!(limiter.remaining("acme") == 8);
    limiter.set_quota("acme", None)?;
    used!(limiter.remaining("acme") == 10);
    limiter.set_key_limit("acme", Some(20_u64))?;
    used!(limiter.remaining("acme") == 20);
    limiter.set_key_limit("acme", None)?;
    used!(limiter.remaining("acme") == u64::MAX);
    limiter.clear_key_limit("acme");
    used!(limiter.remaining("acme") == 10);
    limiter.clear_quota("acme");
    used!(limiter.remaining("acme") == 5);
    used!(builder.restore_file("filter.tollgate").unwrap_err().kind() == ErrorKind::InvalidData);
    Ok(())
}

fn stored_file() -> Result<(), Box<dyn Error>> {
    static SECONDS: AtomicU32 = AtomicU32::new(2);
    let clock = || Duration::from_millis(1_796_004_200_000) + SECONDS.load(Relaxed) * Duration::from_secs(1);
    let builder = LayeredBloomFilter::builder(300, 60 * MINUTE, 0.000001).max_memory_bytes(1 << 20);
    let stored = builder.clock(clock).restore_file("filter.tollgate")?;
    let count_contained = |keys: Range<u64>| keys.filter(|key| stored.contains(key)).count();
    used!(count_contained(0..1100) == 1100 && count_contained(1100..2000) == 0);
    used!(stored.contains(-1) && stored.contains("zoë") && stored.contains(Ipv4Addr::new(192, 0, 2, 1)));
    used!(stored.estimated_keys() == 1103 && stored.lost_keys() > 100_000);
    SECONDS.store(15 * 60, Relaxed);
    used!(count_contained(0..32) == 0 && count_contained(32..1100) == 1068);
    SECONDS.store(55 * 60, Relaxed);
    used!(count_contained(60..100) == 40 && count_contained(0..1100) == 140);
    Ok(())
}

fn main() -> Result<(), Box<dyn Error>> {
    keys()?;
    filter()?;
    tenant_limits()?;
    stored_file()
}
