use super::{LONGEST_MS, TestClock, WINDOW_MS, in_threads, random::Random};
use crate::{AsKey, Key, KeyLimiter, KeyLimiterBuilder, Quota, Reason};
use std::collections::HashMap;
use std::time::Duration;

pub(super) fn builder(clock: &TestClock) -> KeyLimiterBuilder {
    KeyLimiter::builder().max_tenants(200).clock(clock.reader())
}

pub(super) fn reason(limiter: &KeyLimiter, tenant: impl AsKey, key: impl AsKey) -> Option<Reason> {
    limiter.check(tenant, key).err().map(|refused| refused.reason())
}

/// The model knows when each key last passed. A key that is older than the window may be active or
/// not, until it is a third older.
#[test]
fn answers_agree_with_an_exact_map_across_restores() {
    for seed in 1..=9 {
        let mut random = Random::new(seed);
        let clock = TestClock::default();
        let limit = [1, 20, 150][seed as usize % 3];
        let settings = builder(&clock).key_limit(limit as u64);
        let mut limiter = settings.clone().build().unwrap();
        let mut tenants: [HashMap<u64, u64>; 3] = Default::default();
        for _ in 0..15_000 {
            let now_ms = clock.pass_some(&mut random);
            let tenant = random.below(3) as usize;
            let key = random.below(3 * limit as u64);
            let passed_ms = &mut tenants[tenant];
            passed_ms.retain(|_, then_ms| now_ms - *then_ms < LONGEST_MS);
            let is_surely_active = |then_ms: &u64| now_ms - then_ms <= WINDOW_MS;
            let must_be_known = passed_ms.get(&key).is_some_and(is_surely_active);
            if random.below(10) == 0 {
                let may_be_known = passed_ms.remove(&key).is_some();
                let was_known = limiter.forget(tenant, key);
                assert!(if was_known { may_be_known } else { !must_be_known }, "seed {seed}");
            } else if let Some(reason) = reason(&limiter, tenant, key) {
                passed_ms.remove(&key);
                assert!(
                    reason == Reason::KeyLimit && !must_be_known && passed_ms.len() >= limit,
                    "seed {seed}"
                );
            } else {
                passed_ms.insert(key, now_ms);
                assert!(passed_ms.values().filter(|ms| is_surely_active(ms)).count() <= limit, "seed {seed}");
            }
            if random.below(5_000) == 0 {
                limiter = settings.clone().restore(&limiter.snapshot().unwrap()).unwrap();
            }
        }
    }
}

#[test]
fn a_key_passes_exactly_after_its_retry_time() {
    let clock = TestClock::default();
    let quota = builder(&clock).quota(Quota::per_hour(100.0, 1.0).unwrap());
    let cases = [
        (quota.clone(), Reason::Quota),
        (quota.clone().key_limit(101), Reason::Quota),
        (quota.key_limit(100), Reason::KeyLimit),
    ];
    for (settings, expected) in cases {
        let limiter = settings.build().unwrap();
        assert!((0..100).all(|key| limiter.check("acme", key).is_ok()));
        let refused = limiter.check("acme", 100).unwrap_err();
        clock.pass(refused.retry_after().as_millis() as u64 - 1);
        assert_eq!((refused.reason(), reason(&limiter, "acme", 100)), (expected, Some(expected)));
        clock.pass(1);
        assert!(limiter.check("acme", 100).is_ok() && limiter.forget("acme", 100));
    }
}

#[test]
fn by_default_a_hundred_thousand_tenants_get_in_and_the_next_is_refused() {
    let limiter = KeyLimiter::builder().key_limit(1).build().unwrap();
    assert!((0..100_000).all(|tenant| limiter.check(format!("{tenant:64}"), tenant).is_ok()));
    assert_eq!(reason(&limiter, "late", 0), Some(Reason::TooManyTenants));
    assert_eq!((limiter.tenants(), limiter.refused_for_room()), (100_000, 1));
}

#[test]
fn an_expired_tenant_makes_room_in_the_first_call_after_a_pause() {
    for idle in [0, 100, 199] {
        let clock = TestClock::default();
        let limiter = builder(&clock).key_limit(1).build().unwrap();
        assert!(!limiter.forget("takes no room", 0));
        assert!((0..200).all(|tenant| limiter.check(tenant, 0).is_ok()));
        clock.pass(WINDOW_MS);
        assert!((0..200).all(|tenant| tenant == idle || limiter.check(tenant, 0).is_ok()));
        assert_eq!(reason(&limiter, "new", 0), Some(Reason::TooManyTenants));
        clock.pass(WINDOW_MS);
        assert_eq!(reason(&limiter, "new", 0), None);
        assert_eq!(reason(&limiter, idle, 0), Some(Reason::TooManyTenants));
    }
}

#[test]
fn a_full_memory_refuses_new_keys_and_keeps_the_active_ones() {
    let clock = TestClock::default();
    let quota = Quota::per_hour(1e9, 1.0).unwrap();
    let limiter = builder(&clock).quota(quota).max_memory_bytes(1 << 20).build().unwrap();
    let refused = (0..1_000_000).find(|key| limiter.check("acme", key).is_err()).unwrap();
    assert_eq!(reason(&limiter, "acme", refused), Some(Reason::Memory));
    clock.pass(WINDOW_MS);
    assert!((0..refused).all(|key| limiter.check("acme", key).is_ok()));
    assert!(limiter.refused_for_room() == 2 && limiter.memory_bytes() <= 1 << 20);
    clock.pass(LONGEST_MS);
    assert!((0..refused / 2).all(|key| limiter.check("globex", key).is_ok()));
}

#[test]
fn tenants_of_all_kinds_stay_apart_and_long_ones_take_no_memory() {
    let limiter = builder(&TestClock::default()).key_limit(1).max_memory_bytes(1 << 20).build().unwrap();
    let long = "x".repeat(2 << 20);
    let texts =
        ["", "0", "\0", "\0\0\0\0\0\0\0\0\0\0\0", "\u{fffd}", &long[..64], &long[..65], &long[1..], &long];
    let mut tenants = texts.map(Key::Text).to_vec();
    tenants.extend([Key::Bytes(b"\xff"), Key::Bytes(b"\xfe"), Key::Integer(0)]);
    tenants.extend((0..64).map(|bit| Key::Integer(1 << bit)));
    for (key, tenant) in tenants.iter().enumerate() {
        assert_eq!(reason(&limiter, tenant, key), None, "tenant {key}");
    }
    assert!(texts.iter().enumerate().all(|(key, text)| limiter.forget(text.as_bytes(), key)));
    assert!(limiter.check(-1, -1_i8).is_ok() && limiter.forget(u64::MAX, u64::MAX));
}

#[test]
fn threads_fill_each_limit_exactly_while_its_tenant_is_swept() {
    let clock = TestClock::default();
    let limiter = builder(&clock).key_limit(100).build().unwrap();
    for _ in 0..20 {
        let is_ok = |key: &u64| limiter.check(key % 50, key).is_ok();
        let passed = in_threads(|thread| (thread * 1_000..(thread + 1) * 1_000).filter(is_ok).count());
        assert_eq!((passed.iter().sum::<usize>(), limiter.refused_for_room()), (50 * 100, 0));
        clock.pass(LONGEST_MS);
    }
}

#[test]
fn a_refusal_beside_logouts_names_the_key_limit() {
    let limiter = builder(&TestClock::default()).key_limit(1).build().unwrap();
    in_threads(|key| {
        for _ in 0..10_000 {
            match reason(&limiter, "acme", key) {
                None => assert!(limiter.forget("acme", key)),
                Some(reason) => assert_eq!(reason, Reason::KeyLimit),
            }
        }
    });
}

#[test]
fn the_ends_of_time_are_legal() {
    for time in [Duration::ZERO, Duration::MAX] {
        let limiter = KeyLimiter::builder().max_tenants(1).key_limit(1).clock(move || time).build().unwrap();
        assert_eq!([1, 2, 1].map(|key| limiter.check("acme", key).is_ok()), [true, false, true]);
    }
}

#[test]
fn errors_name_the_setting() {
    let error = |settings: KeyLimiterBuilder| settings.build().unwrap_err().to_string();
    let limited = || KeyLimiter::builder().key_limit(1);
    assert_eq!(error(KeyLimiter::builder()), "key_limit = unset: must be set, unless there is a quota");
    assert_eq!(error(limited().max_tenants(0)), "max_tenants = 0: must be 1 to 1000000");
    assert_eq!(
        error(limited().max_tenants(257).max_memory_bytes(1 << 20)),
        "max_tenants = 257: must be 1 to 256 (under max_memory_bytes = 1048576)"
    );
    assert!(limited().max_memory_bytes(1 << 20).build().is_ok());
}

/// That holds for the first 64 keys, also under a limit that was raised, and while keys come and
/// go.
#[test]
fn a_small_tenant_is_not_refused_for_memory_that_a_large_one_has_taken() {
    for (default, own) in [(5, 5), (8, 8), (9, 9), (64, 64), (1_000, 1_000), (1, 50), (1, 1_000)] {
        let clock = TestClock::default();
        let limiter = builder(&clock).key_limit(default).max_memory_bytes(1 << 20).build().unwrap();
        limiter.check("small", 0).unwrap();
        limiter.set_key_limit("small", Some(own)).unwrap();
        limiter.set_key_limit("large", None).unwrap();
        let large = (0..).take_while(|key| limiter.check("large", key).is_ok()).count();
        assert!((0..190).any(|tenant| limiter.set_quota(tenant, None).is_err()), "memory is left");
        let keys = own.min(64);
        for oldest in 0..2_000 {
            assert!(
                (oldest..oldest + keys).all(|key| limiter.check("small", key).is_ok()),
                "{default}, {own}"
            );
            assert!(limiter.forget("small", oldest));
            clock.pass(WINDOW_MS / 2_000);
        }
        assert_eq!(limiter.usage("large").active_keys, large as u64);
    }
}

#[test]
fn all_threads_find_the_room_that_one_of_them_has_freed() {
    let clock = TestClock::default();
    let limiter = builder(&clock).key_limit(u64::MAX).max_memory_bytes(1 << 20).build().unwrap();
    for _ in 0..10 {
        assert!((0..200_000).any(|key| limiter.check("flood", key).is_err()));
        // The tenant stays, so its table must shrink page by page.
        for _ in 0..2 {
            clock.pass(WINDOW_MS);
            limiter.check("flood", 0).unwrap();
        }
        in_threads(|tenant| (0..2_000).for_each(|key| limiter.check(tenant, key).unwrap()));
    }
}
