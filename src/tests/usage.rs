use super::{LONGEST_MS, TestClock, WINDOW_MS, in_threads, limiter::builder, random::Random};
use crate::{Key, KeyLimiter, Quota, TenantUsage};

/// Each tenant as its `Debug` shows it.
fn listed(limiter: &KeyLimiter) -> Vec<(String, TenantUsage)> {
    let mut all = Vec::new();
    limiter.for_each_tenant(|tenant, usage| all.push((format!("{tenant:?}"), usage)));
    all
}

#[test]
fn a_tenant_is_listed_as_it_came_unless_only_its_hash_is_kept() {
    let mut random = Random::new(1);
    let numbers = (0..100).map(|_| random.next() >> random.below(64)).chain([0, u64::MAX]).map(Key::Integer);
    let [longest, too_long] = [1024, 1025].map(|bytes| "x".repeat(bytes));
    let kept = numbers
        .chain(["", "7", "zoë\n\0", &longest, "\0abcdefghij"].map(Key::Text))
        .chain([Key::Bytes(b"\xff")])
        .map(|tenant| (tenant, Some(tenant)));
    let hashed = [(Key::Text(&too_long), None)];
    for (tenant, shown) in kept.chain(hashed) {
        let settings = builder(&TestClock::default()).key_limit(3).max_tenants(1);
        let saved = settings.clone().build().unwrap();
        saved.check(tenant, 1).unwrap();
        let limiter = settings.restore(&saved.snapshot().unwrap()).unwrap();
        assert_eq!(listed(&limiter), [(format!("{shown:?}"), limiter.usage(tenant))]);
        assert_eq!(limiter.usage(tenant).active_keys, 1);
    }
}

#[test]
fn usage_has_the_limits_in_force_and_each_refusal_once() {
    let quota = Quota::per_hour(500.0, 1.0).unwrap();
    let settings = builder(&TestClock::default()).quota(quota);
    let limiter = settings.clone().build().unwrap();
    limiter.set_key_limit("acme", Some(300)).unwrap();
    let refused = in_threads(|thread| {
        (0..100).filter(|key| limiter.check("acme", thread * 100 + key).is_err()).count()
    });
    let expected = TenantUsage {
        active_keys: 300,
        key_limit: Some(300),
        quota: Some(quota),
        remaining: 0,
        refusals: 500,
        has_own_key_limit: true,
        has_own_quota: false,
    };
    assert_eq!((limiter.usage("acme"), refused.iter().sum()), (expected, 500));
    let restored = settings.restore(&limiter.snapshot().unwrap()).unwrap();
    assert_eq!(restored.usage("acme"), expected);
    let unknown = TenantUsage {
        active_keys: 0,
        key_limit: None,
        remaining: 500,
        refusals: 0,
        has_own_key_limit: false,
        ..expected
    };
    assert_eq!((limiter.usage("globex"), limiter.tenants()), (unknown, 1));
}

#[test]
fn a_list_keeps_no_tenant_alive_and_calls_go_on_within_it() {
    let clock = TestClock::default();
    let limiter = builder(&clock).key_limit(1_000).max_tenants(2).build().unwrap();
    limiter.check("acme", 0).unwrap();
    limiter.for_each_tenant(|_, _| _ = in_threads(|thread| limiter.check("acme", thread).unwrap()));
    clock.pass(WINDOW_MS);
    assert_eq!(listed(&limiter)[0].1.active_keys, 8);
    clock.pass(LONGEST_MS - WINDOW_MS);
    limiter.check("globex", 0).unwrap();
    assert_eq!(listed(&limiter).len(), 1);
}

#[test]
fn a_key_is_new_to_one_thread_and_again_after_it_was_forgotten() {
    const KEYS: usize = 5_000;
    let limiter = builder(&TestClock::default()).key_limit(u64::MAX).build().unwrap();
    for _ in 0..2 {
        let answers =
            in_threads(|_| (0..KEYS).map(|key| limiter.insert("acme", key).unwrap()).collect::<Vec<_>>());
        assert!((0..KEYS).all(|key| answers.iter().filter(|are_new| are_new[key]).count() == 1));
        assert!((0..KEYS).all(|key| limiter.forget("acme", key)));
    }
}
