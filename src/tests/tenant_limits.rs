use super::limiter::{builder, reason};
use super::{LONGEST_MS, TestClock, WINDOW_MS, in_threads, random::Random};
use crate::{Quota, Reason};
use std::time::Duration;

fn per_hour(keys: f64) -> Quota {
    Quota::per_hour(keys, 1.0).unwrap()
}

#[test]
fn as_many_new_keys_pass_as_remain_while_limits_change() {
    for seed in 1..=6 {
        let mut random = Random::new(seed);
        let clock = TestClock::default();
        let limiter = builder(&clock).key_limit(100).quota(per_hour(150.0)).build().unwrap();
        let mut keys = 0_u64..;
        for _ in 0..1_000 {
            let most_ms = (3 * WINDOW_MS) >> random.below(12);
            clock.pass(random.below(most_ms));
            let tenant = random.below(4);
            let quota = Quota::per_hour(0.5 + random.below(400) as f64, random.below(11) as f64 / 10.0);
            match random.below(12) {
                0 => limiter.set_key_limit(tenant, Some(random.below(300))).unwrap(),
                1 => limiter.set_quota(tenant, Some(quota.unwrap())).unwrap(),
                2 => limiter.set_quota(tenant, None).unwrap(),
                3 => limiter.clear_key_limit(tenant),
                4 => limiter.clear_quota(tenant),
                5 => limiter.reset(tenant),
                6 => limiter.set_default_key_limit(Some(random.below(300))),
                7 => limiter.set_default_quota(Some(quota.unwrap())),
                _ => {}
            }
            let remaining = limiter.remaining(tenant);
            let tried = random.below(2 * remaining + 2);
            let new_keys = keys.by_ref().take(tried as usize);
            let passed = new_keys.filter(|key| limiter.check(tenant, key).is_ok()).count() as u64;
            assert_eq!(passed, tried.min(remaining), "seed {seed}");
            assert_eq!(limiter.remaining(tenant), remaining - passed, "seed {seed}");
        }
    }
}

/// Round numbers matter: as doubles, 100 times 0.29 is just below 29.
#[test]
fn as_many_new_keys_pass_as_remain_for_drawn_quotas_and_times() {
    for seed in 0..1_500 {
        let mut random = Random::new(seed);
        let window_ms = [1_000, 60_000, WINDOW_MS, 720 * WINDOW_MS][random.below(4) as usize];
        let per_window = [0.37, 1.0, 100.0, 100.0][random.below(4) as usize] * (1 + random.below(15)) as f64;
        let rate = per_window * WINDOW_MS as f64 / window_ms as f64;
        let quota = Quota::per_hour(rate, random.below(101) as f64 / 100.0).unwrap();
        let clock = TestClock::default();
        let limiter = builder(&clock).window(Duration::from_millis(window_ms)).quota(quota).build().unwrap();
        let mut keys = 0_u64..;
        for round in 0..5 {
            let most_ms = (3 * window_ms) >> random.below(12);
            clock.pass(random.below(most_ms));
            let remaining = limiter.remaining("acme");
            let passed = keys.by_ref().take_while(|key| limiter.check("acme", key).is_ok()).count();
            assert_eq!(remaining, passed as u64, "seed {seed}, round {round}: {quota:?}");
        }
    }
}

#[test]
fn an_own_limit_holds_for_one_tenant_until_it_is_cleared() {
    let clock = TestClock::default();
    let limiter = builder(&clock).key_limit(1).build().unwrap();
    limiter.set_key_limit("acme", None).unwrap();
    assert_eq!([limiter.remaining("acme"), limiter.remaining("globex")], [u64::MAX, 1]);
    assert_eq!(limiter.tenants(), 1);
    assert!((0..200).all(|key| limiter.check("acme", key).is_ok()));
    assert!(limiter.forget("acme", 199), "keys stay exact without a limit");

    limiter.set_key_limit("acme", Some(3)).unwrap();
    assert!((0..199).all(|key| limiter.check("acme", key).is_ok()));
    assert_eq!(reason(&limiter, "acme", 199), Some(Reason::KeyLimit));
    clock.pass(3 * WINDOW_MS);
    (0..100).for_each(|_| limiter.check("globex", 1).unwrap());
    assert_eq!((limiter.tenants(), limiter.remaining("acme")), (2, 3));
    limiter.clear_key_limit("acme");
    assert_eq!((limiter.tenants(), limiter.remaining("acme")), (1, 1));
}

#[test]
fn an_own_quota_goes_on_after_a_restore_also_if_it_is_set_again() {
    let settings = builder(&TestClock::default()).quota(per_hour(2.0));
    let limiter = settings.clone().build().unwrap();
    limiter.set_quota(b"\xff", Some(per_hour(10.0))).unwrap();
    (0..3).for_each(|key| limiter.check(b"\xff", key).unwrap());
    let limiter = settings.restore(&limiter.snapshot().unwrap()).unwrap();
    assert_eq!(limiter.remaining(b"\xff"), 7);
    limiter.set_quota(b"\xff", Some(per_hour(10.0))).unwrap();
    assert_eq!(limiter.remaining(b"\xff"), 7);
}

#[test]
fn changes_from_many_threads_hand_out_no_fresh_burst() {
    let limiter = builder(&TestClock::default()).quota(per_hour(500.0)).build().unwrap();
    limiter.check("acme", "first").unwrap();
    let passed = in_threads(|thread| {
        let passes = |key: &u64| {
            limiter.set_quota("acme", Some(per_hour(500.0 * f64::from(1 << thread)))).unwrap();
            limiter.check("acme", thread << 32 | key).is_ok()
        };
        (0..200).filter(passes).count()
    });
    assert_eq!(passed.iter().sum::<usize>(), 499);
}

#[test]
fn own_limits_are_bounded_and_each_gets_a_place_in_a_full_limiter() {
    let limiter = builder(&TestClock::default()).max_tenants(1).key_limit(1).build().unwrap();
    limiter.check(1, 1).unwrap();
    limiter.set_key_limit(2, Some(2)).unwrap();
    assert_eq!([2, 3].map(|tenant| reason(&limiter, tenant, 1)), [None, Some(Reason::TooManyTenants)]);
    let error = limiter.set_quota(3, None).unwrap_err().to_string();
    assert!(error.contains("at most max_tenants = 1,"), "{error}");
    limiter.clear_key_limit(2);
    limiter.reset(2);
    limiter.set_quota(3, None).unwrap();
    assert_eq!(reason(&limiter, 3, 1), None);
}

/// The longest plain names, in the least memory that the builder allows for so many tenants.
#[test]
fn tenants_with_their_own_limits_take_no_place_of_the_others() {
    const TENANTS: u32 = 1_000;
    let settings = builder(&TestClock::default()).max_tenants(TENANTS).key_limit(1_000);
    let limiter = settings.max_memory_bytes(4_096 * u64::from(TENANTS)).build().unwrap();
    for tenant in 0..TENANTS {
        limiter.set_key_limit(format!("{:64}", TENANTS + tenant), Some(5_000)).unwrap();
    }
    let refused = (0..TENANTS).filter(|tenant| limiter.check(format!("{tenant:64}"), 7).is_err());
    assert_eq!(refused.count(), 0);
    assert_eq!(reason(&limiter, "one too many", 7), Some(Reason::TooManyTenants));
}

#[test]
fn a_cleared_limit_gives_its_place_back_at_once() {
    let limiter = builder(&TestClock::default()).max_tenants(1).key_limit(1).build().unwrap();
    limiter.check("other", 1).unwrap();
    for tenant in 0..3 {
        limiter.set_key_limit(tenant, Some(2)).unwrap();
        assert!(limiter.check(tenant, 1).is_ok() && limiter.forget(tenant, 1));
        limiter.clear_key_limit(tenant);
        assert_eq!(limiter.tenants(), 1);
    }
}

#[test]
fn the_place_of_a_cleared_limit_goes_to_no_tenant_beyond_the_maximum() {
    let limiter = builder(&TestClock::default()).max_tenants(1).key_limit(1).build().unwrap();
    limiter.set_key_limit("own", Some(2)).unwrap();
    limiter.check("other", 1).unwrap();
    limiter.clear_key_limit("own");
    assert_eq!(reason(&limiter, "one too many", 1), Some(Reason::TooManyTenants));
    limiter.set_key_limit("next", Some(2)).unwrap();
}

#[test]
fn a_cleared_limit_ends_no_key_and_refills_no_quota() {
    let limiter = builder(&TestClock::default()).quota(per_hour(2.0)).build().unwrap();
    for tenant in ["active", "logged out"] {
        limiter.set_key_limit(tenant, Some(5)).unwrap();
        limiter.check(tenant, 1).unwrap();
    }
    limiter.forget("logged out", 1);
    limiter.clear_key_limit("active");
    limiter.clear_key_limit("logged out");
    assert!(limiter.is_active("active", 1));
    assert_eq!(limiter.remaining("logged out"), 1);
}

#[test]
fn is_active_admits_charges_and_renews_nothing() {
    for keys in [1, 500] {
        let clock = TestClock::default();
        let limiter = builder(&clock).quota(per_hour(1_000.0)).build().unwrap();
        assert!(!limiter.is_active("acme", 0) && limiter.tenants() == 0);
        for key in 0..=keys {
            limiter.check("acme", key).unwrap();
            assert!(limiter.is_active("acme", key) && !limiter.is_active("globex", key));
        }
        limiter.forget("acme", keys);
        let usage = limiter.usage("acme");
        assert!(!limiter.is_active("acme", keys));
        assert_eq!(limiter.usage("acme"), usage);
        clock.pass(LONGEST_MS - 1);
        assert!((0..keys).all(|key| limiter.is_active("acme", key)));
        clock.pass(1);
        assert!(!(0..keys).any(|key| limiter.is_active("acme", key)));
    }
}

#[test]
fn a_reset_makes_one_tenant_new_but_keeps_its_own_limits() {
    for keys in [3, 20_000] {
        let limiter = builder(&TestClock::default()).key_limit(1).build().unwrap();
        limiter.check("globex", 0).unwrap();
        limiter.set_key_limit("acme", Some(keys + 1)).unwrap();
        limiter.set_quota("acme", Some(per_hour(keys as f64))).unwrap();
        let state = || (limiter.usage("acme"), limiter.memory_bytes(), limiter.tenants());
        let when_new = state();
        for _ in 0..3 {
            assert!((0..keys).all(|key| limiter.insert("acme", key) == Ok(true)));
            assert_eq!(reason(&limiter, "acme", keys), Some(Reason::Quota));
            limiter.reset("acme");
            limiter.reset("unknown");
            assert_eq!(state(), when_new);
            assert!(!limiter.is_active("acme", 0) && limiter.is_active("globex", 0));
        }
    }
}

#[test]
fn a_reset_frees_its_tenants_place_however_often_it_comes() {
    let limiter = builder(&TestClock::default()).max_tenants(1).key_limit(1).build().unwrap();
    for round in 0..70_000 {
        assert_eq!(limiter.insert(round % 3, "cpu"), Ok(true), "round {round}");
        limiter.reset(round % 3);
    }
}

#[test]
fn a_reset_holds_before_and_after_a_restore() {
    let settings = builder(&TestClock::default()).quota(per_hour(2.0));
    let limiter = settings.clone().build().unwrap();
    let tenants = ["before", "after", "never"];
    for tenant in tenants {
        limiter.set_quota(tenant, Some(per_hour(10.0))).unwrap();
        (0..10).for_each(|key| limiter.check(tenant, key).unwrap());
    }
    limiter.reset("before");
    let limiter = settings.restore(&limiter.snapshot().unwrap()).unwrap();
    limiter.reset("after");
    tenants.iter().for_each(|tenant| limiter.set_quota(tenant, Some(per_hour(10.0))).unwrap());
    assert_eq!(tenants.map(|tenant| limiter.remaining(tenant)), [10, 10, 0]);
    assert_eq!(tenants.map(|tenant| limiter.is_active(tenant, 0)), [false, false, true]);
}

#[test]
fn a_new_default_key_limit_holds_for_tenants_without_their_own() {
    let limiter = builder(&TestClock::default()).key_limit(1).build().unwrap();
    limiter.set_key_limit("own", Some(2)).unwrap();
    limiter.check("active", 0).unwrap();
    let remaining = || ["own", "active", "new"].map(|tenant| limiter.remaining(tenant));
    limiter.set_default_key_limit(Some(5));
    assert_eq!(remaining(), [2, 4, 5]);
    limiter.set_default_key_limit(None);
    assert_eq!(remaining(), [2, u64::MAX, u64::MAX]);
    assert!((0..200).all(|key| limiter.check("active", key).is_ok()));
    assert!(limiter.forget("active", 199), "keys stay exact without a limit");
    limiter.set_default_key_limit(Some(0));
    assert_eq!([0, 199].map(|key| reason(&limiter, "active", key)), [None, Some(Reason::KeyLimit)]);
}

#[test]
fn a_new_default_quota_gives_an_active_tenant_no_fresh_burst() {
    let clock = TestClock::default();
    let limiter = builder(&clock).quota(per_hour(4.0)).build().unwrap();
    limiter.set_quota("own", Some(per_hour(2.0))).unwrap();
    limiter.check("idle", 0).unwrap();
    clock.pass(LONGEST_MS - 1);
    limiter.check("active", 0).unwrap();
    clock.pass(1);
    let remaining = || ["own", "active", "idle", "new"].map(|tenant| limiter.remaining(tenant));
    limiter.set_default_quota(Some(per_hour(100.0)));
    assert_eq!(remaining(), [2, 3, 100, 100]);
    limiter.set_default_quota(None);
    assert_eq!(remaining(), [2, u64::MAX, u64::MAX, u64::MAX]);
}
