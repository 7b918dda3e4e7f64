//! Restores random bytes: as they are, and with the right checksum.

use super::input::Input;
use tollgate::{Config, Decision, Engine, Quota};

/// The beginning of a snapshot that this version reads.
const BEGINNING: &[u8] = b"TOLLGATE\x04\0\0\0";

/// Restores and uses the engine. Nothing may panic, and the limits must hold. Returns whether the
/// bytes were a snapshot.
pub fn restore(data: &[u8]) -> bool {
    let mut input = Input(data);
    let quota = Quota::per_hour(f64::from(input.byte()) + 0.5, 1.0).ok();
    let (layers, now) = (3 + u32::from(input.byte() % 62), input.some_number());
    let config = || {
        let config = Config::builder().seed(1).layers(layers).default_quota(quota);
        config.max_principals(100).max_memory_bytes(1 << 20).build().expect("all within range")
    };
    use_it(Engine::restore(config(), input.0, now), now);
    let mut bytes = BEGINNING.to_vec();
    bytes.extend_from_slice(input.0);
    bytes.extend_from_slice(&xxhash_rust::xxh3::xxh3_64(&bytes).to_le_bytes());
    use_it(Engine::restore(config(), &bytes, now), now)
}

fn use_it<E>(restored: Result<(Engine, tollgate::Restored), E>, now: u64) -> bool {
    let Ok((engine, kept)) = restored else { return false };
    let totals = engine.totals(now);
    assert!(totals.principals >= kept.principals && totals.principals <= 100);
    assert!(totals.memory_bytes <= 1 << 20);
    let mut names = Vec::new();
    engine.for_each_principal(|principal| names.push(principal));
    for id in &names {
        assert!(engine.stats(&engine.intern(id.name(), now), now).bytes > 0);
        for pid in 0..70 {
            let decision = engine.track(id, pid, now);
            let known = engine.contains(id, pid, now);
            // With so little memory, an id may be forgotten at once. That is allowed and counted.
            assert!(known || !matches!(decision, Decision::Known), "known and gone at one moment");
        }
    }
    let again = engine.snapshot(now);
    assert!(Engine::restore(engine.config().clone(), &again, now).is_ok());
    engine.sweep(u64::MAX);
    true
}
