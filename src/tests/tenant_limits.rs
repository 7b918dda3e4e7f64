use super::limiter::{builder, reason};
use super::{in_threads, random::Random, TestClock, WINDOW_MS};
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
    assert_eq!(limiter.tenants(), 0);
    assert!((0..200).all(|key| limiter.check("acme", key).is_ok()));
    assert!(limiter.forget("acme", 199), "keys stay exact without a limit");

    limiter.set_key_limit("acme", Some(3)).unwrap();
    assert!((0..199).all(|key| limiter.check("acme", key).is_ok()));
    assert_eq!(reason(&limiter, "acme", 199), Some(Reason::KeyLimit));
    clock.pass(3 * WINDOW_MS);
    (0..100).for_each(|_| limiter.check("globex", 1).unwrap());
    assert_eq!((limiter.tenants(), limiter.remaining("acme")), (1, 3));
    limiter.clear_key_limit("acme");
    assert_eq!(limiter.remaining("acme"), 1);
}

#[test]
fn a_quota_that_is_set_again_after_a_restore_goes_on_with_what_was_left() {
    let settings = builder(&TestClock::default()).quota(per_hour(2.0));
    let limiter = settings.clone().build().unwrap();
    limiter.set_quota(b"\xff", Some(per_hour(10.0))).unwrap();
    (0..3).for_each(|key| limiter.check(b"\xff", key).unwrap());
    let limiter = settings.restore(&limiter.snapshot().unwrap()).unwrap();
    assert_eq!(limiter.remaining(b"\xff"), 2);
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
fn own_limits_are_bounded_and_a_key_limit_gets_a_place_in_a_full_limiter() {
    let limiter = builder(&TestClock::default()).max_tenants(1).key_limit(1).build().unwrap();
    limiter.check(1, 1).unwrap();
    limiter.set_key_limit(2, Some(2)).unwrap();
    assert_eq!([2, 3].map(|tenant| reason(&limiter, tenant, 1)), [None, Some(Reason::TooManyTenants)]);
    let error = limiter.set_quota(3, None).unwrap_err().to_string();
    assert!(error.contains("at most max_tenants = 1,"), "{error}");
    limiter.clear_key_limit(2);
    limiter.set_quota(3, None).unwrap();
}
