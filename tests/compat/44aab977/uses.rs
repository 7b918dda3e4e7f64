//! Uses what is new in the crate. Prints a line for each use: "+ use", or "- use" if the answer is
//! wrong.
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::{borrow::Cow, error::Error, fmt::Debug, hash::Hash, io::ErrorKind, time::Duration};
use tollgate::{AsKey, Config, ConfigError, Key, Quota, Reason, Refused, Restored};
use tollgate::{KeyLimiter, KeyLimiterBuilder, LayeredBloomFilter, LayeredBloomFilterBuilder};

macro_rules! used {
    ($it:expr) => {
        println!("{} {}", if $it { '+' } else { '-' }, stringify!($it).replace('\n', " "))
    };
}

const MINUTE: Duration = Duration::from_secs(60);

struct Device(u64);

impl AsKey for Device {
    fn as_key(&self) -> Key<'_> {
        Key::Integer(self.0)
    }
}

fn is_shared<T: Debug + Send + Sync>(_: &T) -> bool {
    true
}

fn is_plain<T: Copy + Debug + Eq + Hash + Send + Sync>(_: T) -> bool {
    true
}

fn is_error<T: Copy + Eq + Error + Send + Sync>(_: T) -> bool {
    true
}

fn reason(answer: Result<(), Refused>) -> Option<Reason> {
    answer.err().map(|refused| refused.reason())
}

fn filter() -> Result<(), ConfigError> {
    static MINUTES: AtomicU32 = AtomicU32::new(0);
    used!(LayeredBloomFilter::new(1000_u64, MINUTE, 0.001)?.insert(1));
    used!(LayeredBloomFilter::new(0, MINUTE, 0.001).is_err());
    let builder: LayeredBloomFilterBuilder = LayeredBloomFilter::builder(1000_u64, 3 * MINUTE, 0.000001);
    let clock = || MINUTES.load(Relaxed) * MINUTE;
    let seen = builder.clone().max_memory_bytes(1_u64 << 20).clock(clock).build()?;
    used!(is_shared(&builder) && is_shared(&seen));
    used!(seen.insert("7") && !seen.insert(String::from("7")) && !seen.contains(7));
    used!(seen.contains(Box::<str>::from("7")) && seen.contains(Cow::from("7")));
    used!(seen.contains(*b"7") && seen.contains(&b"7"[..]) && seen.contains(vec![b'7']));
    used!(seen.insert(Device(7)) && seen.contains(7_u8) && seen.contains(7_u16));
    used!(seen.contains(7_u32) && seen.contains(7_usize));
    used!(seen.insert(u64::MAX) && seen.contains(-1_i8) && seen.contains(-1_i16));
    used!(seen.contains(-1_i32) && seen.contains(-1_i64) && seen.contains(-1_isize));
    for key in [Key::Integer(7), Key::Text("7"), Key::Bytes(b"7")] {
        // A program may match all kinds of keys.
        let (Key::Integer(_) | Key::Text(_) | Key::Bytes(_)) = key;
        used!(seen.contains(key) && is_shared(&key));
    }
    used!(seen.memory_bytes() > 0_u64 && seen.lost_keys() == 0_u64);
    MINUTES.store(3, Relaxed);
    used!(seen.contains("7"));
    MINUTES.store(4, Relaxed);
    used!(!seen.contains("7"));
    Ok(())
}

fn limiter() -> Result<(), Box<dyn Error>> {
    let reasons = [Reason::Quota, Reason::KeyLimit, Reason::Memory, Reason::TooManyTenants];
    used!(reasons.map(|reason| reason as u8) == [1, 2, 3, 4] && is_plain(Reason::Quota));
    used!(matches!(KeyLimiterBuilder::default().build(), Err(ConfigError { .. })));
    let builder = KeyLimiter::builder().key_limit(1_u64).window(30 * MINUTE);
    let builder = builder.max_tenants(1_u32).max_memory_bytes(1_u64 << 20);
    let devices = builder.clone().build()?;
    used!(is_shared(&builder) && is_shared(&devices));
    used!(devices.check("alice", 1).is_ok() && reason(devices.check("alice", 2)) == Some(Reason::KeyLimit));
    let stranger = devices.check("bob", 1).err().ok_or("a second tenant has passed")?;
    used!(stranger.reason() == Reason::TooManyTenants && stranger.retry_after() == 10 * MINUTE);
    used!(is_error(stranger));
    used!(devices.forget("alice", 1) && !devices.forget("alice", 1) && devices.check("alice", 2).is_ok());
    used!(devices.tenants() == 1_u64 && devices.refused_for_room() == 1_u64);
    used!(devices.memory_bytes() > 0_u64);

    let snapshot: Vec<u8> = devices.snapshot()?;
    used!(builder.clone().restore(&snapshot)?.forget("alice", 2));
    used!(builder.clone().restore(b"no snapshot").is_err_and(|it| it.kind() == ErrorKind::InvalidData));
    used!(KeyLimiter::builder().restore(&snapshot).is_err_and(|it| it.kind() == ErrorKind::InvalidInput));
    devices.save("rs.saved")?;
    used!(builder.clone().restore_file("rs.saved")?.forget("alice", 2));
    used!(builder.restore_file("missing")?.tenants() == 0);
    Ok(())
}

/// limiter.c says what the file holds.
fn stored_file() -> Result<(), Box<dyn Error>> {
    const NOW: Duration = Duration::from_millis(1_796_004_202_000);
    let builder = KeyLimiter::builder().key_limit(2000).quota(Quota::per_hour(3600.0, 1.0)?);
    let stored = builder.clone().clock(|| NOW).restore_file("limiter.tollgate")?;
    let kept: Restored = stored.restored();
    used!(stored.tenants() == 7 && kept.principals == 7);
    used!(kept.principals_left_out == 0 && kept.layers_left_out == 0);
    used!(reason(stored.check("full", 2000)) == Some(Reason::KeyLimit));
    used!((0..2000).all(|key| stored.check("full", key).is_ok()));
    used!((0..100).filter(|key| stored.check("spent", key).is_ok()).count() == 7);
    used!(reason(stored.check("spent", 100)) == Some(Reason::Quota));
    used!(stored.forget(-7, "phone") && stored.forget("zoë", "clé") && stored.forget(b"\xff\0", b"\xff\0"));
    used!(stored.forget("x".repeat(64), 1) && stored.forget("x".repeat(65), -1));
    let aged = builder.clock(|| NOW + 55 * MINUTE).restore_file("limiter.tollgate")?;
    used!((0..2000).all(|key| aged.forget("full", key) == (key >= 1000)));
    Ok(())
}

fn main() -> Result<(), Box<dyn Error>> {
    used!(!format!("{:?}", Config::builder().seed(987_654_321).build()?).contains("987654321"));
    filter()?;
    limiter()?;
    stored_file()
}
