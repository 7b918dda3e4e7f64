//! The limiters' files. Each has a window of an hour.

use crate::{Clock, SAVED_S, sample};
use tollgate::{Key, KeyLimiter, KeyLimiterBuilder, Quota, Reason};

const WINDOW_S: u64 = 3600;
const PERIOD_S: u64 = 1200;
const MIB: u64 = 1 << 20;

fn quota(per_hour: f64) -> Quota {
    Quota::per_hour(per_hour, 1.0).unwrap()
}

/// Fails if the restore leaves anything out.
fn restore(name: &str, builder: KeyLimiterBuilder, clock: &Clock) -> KeyLimiter {
    let limiter = builder.clock(clock.reader()).restore(&sample(name)).unwrap();
    assert_eq!((limiter.restored().principals_left_out, limiter.restored().layers_left_out), (0, 0));
    limiter
}

/// The tenant `full` has 2,000 keys, of which the first half is 30 minutes old. `spent` has five
/// tokens. Five more tenants have one key each.
#[test]
fn version_5_with_each_kind_of_tenant_and_key() {
    let builder = KeyLimiter::builder().key_limit(2000).quota(quota(3600.0));
    let name = "snapshot-5/44aab977-limiter.tollgate";
    let limiter = restore(name, builder.clone(), &Clock::new());
    assert_eq!(limiter.tenants(), 7);
    assert_eq!(limiter.check("full", 2000).unwrap_err().reason(), Reason::KeyLimit);
    assert!((0..2000).all(|key| limiter.check("full", key).is_ok()));
    assert_eq!((0..100).filter(|key| limiter.check("spent", key).is_ok()).count(), 7);
    assert_eq!(limiter.check("spent", 100).unwrap_err().reason(), Reason::Quota);
    assert!(
        limiter.forget(-7, "phone") && limiter.forget("zoë", "clé") && limiter.forget(b"\xff\0", b"\xff\0")
    );
    // A name of 65 bytes is the shortest that this version has hashed.
    assert!(limiter.forget("x".repeat(64), 1) && limiter.forget("x".repeat(65), -1));

    let later = Clock::new();
    later.set(SAVED_S + 55 * 60);
    let limiter = builder.clock(later.reader()).restore(&sample(name)).unwrap();
    assert!((0..2000).all(|key| limiter.forget("full", key) == (key >= 1000)));
}

/// The tenants of the full limiter that are integers. Each has as many keys as its name says.
fn sizes() -> impl Iterator<Item = u64> {
    (1..=65).chain([300, 2000])
}

/// The second of the last use, the tenant and the key, for each of their keys. The oldest is first.
fn last_uses() -> Vec<(u64, u64, u64)> {
    let mut uses = Vec::new();
    for tenant in sizes() {
        uses.extend((0..tenant).map(|key| (SAVED_S - key % 64 * 55 - tenant % 55, tenant, key)));
    }
    uses.sort_unstable();
    uses
}

fn restore_full(memory_bytes: u64, clock: &Clock) -> KeyLimiter {
    let builder = KeyLimiter::builder().key_limit(1_000_000).max_memory_bytes(memory_bytes);
    restore("snapshot-6/59997da5-limiter.tollgate", builder, clock)
}

/// The tenant `flood` has filled 1 MiB, and the number of its keys is the key of `flood size`.
/// `own quota` has spent a quota of one key a second, and was then refused three times.
#[test]
fn version_6_with_a_full_memory() {
    let limiter = restore_full(MIB, &Clock::new());
    assert_eq!(limiter.tenants(), 70);
    assert!(limiter.memory_bytes() <= MIB);
    assert!(sizes().all(|tenant| limiter.usage(tenant).active_keys == tenant));
    assert!(last_uses().into_iter().all(|(_, tenant, key)| limiter.insert(tenant, key) == Ok(false)));
    let flood = limiter.usage("flood").active_keys;
    assert!(limiter.forget("flood size", flood));
    assert!((0..flood).all(|key| limiter.insert("flood", key) == Ok(false)));
    assert_eq!((limiter.remaining("own quota"), limiter.usage("own quota").refusals), (2, 3));
}

#[test]
fn version_6_keeps_each_key_for_a_window_after_its_own_last_use() {
    let active_after = |idle_s, memory_bytes| {
        let clock = Clock::new();
        let limiter = restore_full(memory_bytes, &clock);
        let is_active = |&(last_use_s, tenant, key): &(u64, u64, u64)| {
            clock.set(last_use_s + idle_s);
            limiter.forget(tenant, key)
        };
        last_uses().into_iter().filter(is_active).count()
    };
    for memory_bytes in [MIB, 64 * MIB] {
        assert_eq!(active_after(WINDOW_S, memory_bytes), last_uses().len());
        // A key may stay for a period beyond the window, and a restore may round up by another.
        assert_eq!(active_after(WINDOW_S + 2 * PERIOD_S, memory_bytes), 0);
    }
}

/// Each integer tenant has as many keys as its name says, and the odd keys are 40 minutes old.
/// `spent` has taken three of four tokens, and so had `reset` before it was reset.
#[test]
fn version_6_with_small_tenants_and_a_later_default_quota() {
    let clock = Clock::new();
    let builder = KeyLimiter::builder().key_limit(5).quota(quota(4.0));
    let limiter = restore("snapshot-6/5e9ad0c1-limiter.tollgate", builder, &clock);
    let has_only_multiples_of = |step: u64| {
        let is_right = |tenant| (0..tenant).all(|key| limiter.is_active(tenant, key) == (key % step == 0));
        [1_u64, 2, 5, 7, 8, 64, 65, 5000].into_iter().all(is_right)
    };
    assert_eq!(limiter.tenants(), 9);
    assert!(has_only_multiples_of(1));
    assert_eq!((limiter.remaining("spent"), limiter.remaining("reset")), (1, 4));
    clock.set(SAVED_S + WINDOW_S);
    assert!(has_only_multiples_of(2));
}

/// The tenant `own quota` has taken 40 of its own 100 tokens, and after a restart three of the
/// default 10. The tenants 0 to 199 have their own key limits, and no keys.
#[test]
fn version_7_with_two_balances_of_one_tenant() {
    for name in ["snapshot-7/18d049ff-limiter.tollgate", "snapshot-7/cb48d99a-limiter.tollgate"] {
        let builder = KeyLimiter::builder().key_limit(1000).quota(quota(10.0)).max_memory_bytes(MIB);
        let limiter = restore(name, builder, &Clock::new());
        assert!((0..43).all(|key| limiter.is_active("own quota", key)));
        assert_eq!(limiter.remaining("own quota"), 57);
        assert_eq!(limiter.usage("own quota").quota, Some(quota(100.0)));
        assert!((0..200).all(|tenant| limiter.set_key_limit(tenant, Some(5)).is_ok()));
    }
}

/// `own quota` has taken 40 of its own 100 tokens. `exempt` has no limits and 2,000 keys. A tenant
/// of 1,024 bytes has one key, and one that is not UTF-8 has a key limit of 0.
#[test]
fn version_8_with_own_limits_and_long_names() {
    let builder = KeyLimiter::builder().key_limit(1000).quota(quota(10.0));
    let limiter = restore("snapshot-8/own-limits-limiter.tollgate", builder, &Clock::new());
    let mut listed = Vec::new();
    limiter.for_each_tenant(|tenant, usage| {
        let own = [usage.has_own_key_limit, usage.has_own_quota];
        listed.push((format!("{:?}", tenant.unwrap()), usage.active_keys, usage.remaining, own));
    });
    listed.sort();
    let expected = [
        (Key::Bytes(b"\xff"), 0, 0, [true, false]),
        (Key::Text("exempt"), 2000, u64::MAX, [true, true]),
        (Key::Text("own quota"), 40, 60, [false, true]),
        (Key::Text(&"x".repeat(1024)), 1, 9, [false, false]),
    ]
    .map(|(tenant, keys, remaining, own)| (format!("{tenant:?}"), keys, remaining, own));
    assert_eq!(listed, expected);
    assert!((0..2000).all(|key| limiter.is_active("exempt", key)));
}
