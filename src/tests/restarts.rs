//! A limiter that restarts, beside a twin that never does. Each answer of the two must be the same.
//!
//! `TOLLGATE_PLAYS` sets how many plays are drawn.

use super::{LONGEST_MS, TestClock, WINDOW_MS, limiter::builder, random::Random};
use crate::{Config, Engine, KeyLimiter, KeyLimiterBuilder, Quota, Reason, Refused, SnapshotError};
use std::io::ErrorKind;
use std::time::Duration;

const TENANTS: u64 = 3;

struct Play {
    seed: u64,
    random: Random,
    clock: TestClock,
    settings: KeyLimiterBuilder,
    twin: KeyLimiter,
    restarting: KeyLimiter,
    next_key: u64,
}

pub(super) fn one_of<T: Copy>(random: &mut Random, values: &[T]) -> T {
    values[random.below(values.len() as u64) as usize]
}

fn any_quota(random: &mut Random) -> Quota {
    let per_hour = one_of(random, &[0.3, 7.0, 100.0, 333.3, 1_000.0]);
    Quota::per_hour(per_hour, one_of(random, &[0.0, 0.2, 1.0])).unwrap()
}

fn any_key_limit(random: &mut Random) -> u64 {
    one_of(random, &[0, 3, 60, 150])
}

impl Play {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let clock = TestClock::default();
        let roomy = builder(&clock).max_tenants(50);
        let settings = match random.below(4) {
            0 => roomy.key_limit(150),
            1 => roomy.key_limit(150).quota(any_quota(&mut random)),
            _ => roomy.quota(any_quota(&mut random)),
        };
        let [twin, restarting] = [(); 2].map(|()| settings.clone().build().unwrap());
        Self { seed, random, clock, settings, twin, restarting, next_key: 0 }
    }

    fn in_both<T: PartialEq + std::fmt::Debug>(&self, call: impl Fn(&KeyLimiter) -> T) -> T {
        let answer = call(&self.twin);
        assert_eq!(call(&self.restarting), answer, "seed {}, at {} ms", self.seed, self.clock.pass(0));
        answer
    }

    fn pass_time(&mut self) {
        let most_ms = one_of(&mut self.random, &[1, 1_000, 60_000, WINDOW_MS / 3, 3 * WINDOW_MS]);
        self.clock.pass(self.random.below(most_ms));
    }

    fn restart(&mut self) {
        let snapshot = self.restarting.snapshot().unwrap();
        self.pass_time();
        self.restarting = self.settings.clone().restore(&snapshot).unwrap();
    }

    fn change_quota(&mut self, tenant: usize) {
        let drawn = Some(Some(any_quota(&mut self.random)));
        let quota = one_of(&mut self.random, &[None, Some(None), drawn, drawn, drawn]);
        self.in_both(|limiter| match quota {
            Some(quota) => limiter.set_quota(tenant, quota).unwrap(),
            None => limiter.clear_quota(tenant),
        });
    }

    fn change_key_limit(&mut self, tenant: usize) {
        let drawn = Some(Some(any_key_limit(&mut self.random)));
        let key_limit = one_of(&mut self.random, &[None, Some(None), drawn]);
        self.in_both(|limiter| match key_limit {
            Some(keys) => limiter.set_key_limit(tenant, keys).unwrap(),
            None => limiter.clear_key_limit(tenant),
        });
    }

    fn check_new_key(&mut self, tenant: usize) -> Result<(), Refused> {
        self.next_key += 1;
        self.in_both(|limiter| limiter.check(tenant, self.next_key))
    }

    /// Exactly the remaining keys pass. Returns the refusal of the next one.
    fn use_up(&mut self, tenant: usize) -> Option<Refused> {
        let remaining = self.in_both(|limiter| limiter.remaining(tenant));
        for _ in 0..if remaining == u64::MAX { 100 } else { remaining } {
            assert_eq!(self.check_new_key(tenant), Ok(()), "seed {}: {remaining} remained", self.seed);
        }
        let refused = self.check_new_key(tenant).err();
        assert_eq!(refused.is_none(), remaining == u64::MAX, "seed {}: {remaining} remained", self.seed);
        refused
    }

    /// A key passes after the time that it was told, and not a millisecond before.
    fn retry(&mut self, tenant: usize, refused: Refused) {
        self.clock.pass(refused.retry_after().as_millis() as u64 - 1);
        assert!(self.check_new_key(tenant).is_err(), "seed {}: {refused}", self.seed);
        self.clock.pass(1);
        let answer = self.check_new_key(tenant);
        if self.twin.usage(tenant).key_limit == Some(0) {
            let wait = answer.map_err(|refused| (refused.reason(), refused.retry_after()));
            assert_eq!(
                wait,
                Err((Reason::KeyLimit, Duration::from_millis(LONGEST_MS))),
                "seed {}",
                self.seed
            );
        } else {
            assert_eq!(answer, Ok(()), "seed {}: {refused}", self.seed);
        }
    }

    fn use_old_keys(&mut self, tenant: usize) {
        for _ in 0..self.random.below(40) {
            let key = self.next_key.saturating_sub(self.random.below(300));
            if self.random.below(10) == 0 {
                self.in_both(|limiter| limiter.forget(tenant, key));
            } else {
                let _ = self.in_both(|limiter| limiter.insert(tenant, key));
            }
        }
    }

    fn step(&mut self) {
        let step = self.random.below(16);
        match step {
            0..=2 => return self.restart(),
            3..=6 => return self.pass_time(),
            _ => {}
        }
        let tenant = self.random.below(TENANTS) as usize;
        self.in_both(|limiter| {
            (limiter.usage(tenant).has_own_quota, limiter.usage(tenant).has_own_key_limit)
        });
        match step {
            7 | 8 => self.change_quota(tenant),
            9 => self.change_key_limit(tenant),
            10 => _ = self.check_new_key(tenant),
            11 | 12 => self.use_old_keys(tenant),
            13 | 14 => _ = self.use_up(tenant),
            _ => {
                if let Some(refused) = self.use_up(tenant) {
                    self.retry(tenant, refused);
                }
            }
        }
    }
}

#[test]
fn a_restart_changes_no_answer() {
    /// In this play, a table has expired and waits for the sweep.
    const RARE_SEED: u64 = 436;
    let plays = std::env::var("TOLLGATE_PLAYS").map_or(100, |count| count.parse().unwrap());
    for seed in (0..plays).chain([RARE_SEED]) {
        let mut play = Play::new(seed);
        (0..150).for_each(|_| play.step());
    }
}

#[test]
fn a_tenant_keeps_its_unused_memory_although_a_flood_goes_on() {
    let settings = builder(&TestClock::default()).key_limit(1).max_memory_bytes(1 << 20);
    let flood = |limiter: &KeyLimiter| {
        limiter.set_key_limit("flood", None).unwrap();
        assert!((0..200_000).any(|key| limiter.check("flood", key).is_err()));
    };
    let fill_and_empty = |limiter: &KeyLimiter| {
        for keys in [5, 64, 3_000] {
            limiter.set_key_limit(keys, Some(keys)).unwrap();
            assert!((0..keys).all(|key| limiter.check(keys, key).is_ok()), "{keys} keys");
            assert!((1..keys / 5 * 2).all(|key| limiter.forget(keys, key)));
        }
    };
    let mut limiter = settings.clone().build().unwrap();
    fill_and_empty(&limiter);
    flood(&limiter);
    let bytes = limiter.memory_bytes();
    for _ in 0..3 {
        limiter = settings.clone().restore(&limiter.snapshot().unwrap()).unwrap();
        assert_eq!(limiter.memory_bytes(), bytes);
        flood(&limiter);
        fill_and_empty(&limiter);
    }
}

#[test]
fn own_limits_last_through_restarts_pauses_and_floods() {
    let clock = TestClock::default();
    let settings = builder(&clock).key_limit(1_000_000).max_memory_bytes(1 << 20);
    let mut limiter = settings.clone().build().unwrap();
    (0..200).for_each(|tenant| limiter.set_key_limit(tenant, Some(tenant % 3)).unwrap());
    let mut keys = 0_u64..;
    for uptime_ms in [1, WINDOW_MS / 2, 100 * WINDOW_MS, 60_000] {
        limiter = settings.clone().restore(&limiter.snapshot().unwrap()).unwrap();
        clock.pass(uptime_ms);
        assert!(keys.any(|key| limiter.check("flood", key).is_err()));
    }
    for tenant in 0..200 {
        assert_eq!((0..5).filter(|key| limiter.check(tenant, key).is_ok()).count() as u64, tenant % 3);
    }
}

#[test]
fn a_restore_without_room_for_the_own_limits_fails_and_one_with_room_puts_them_first() {
    let settings = builder(&TestClock::default()).key_limit(10);
    let limiter = settings.clone().build().unwrap();
    (0..100).for_each(|tenant| limiter.check(tenant, 0).unwrap());
    (100..105).for_each(|tenant| limiter.set_key_limit(tenant, Some(0)).unwrap());
    let snapshot = limiter.snapshot().unwrap();
    let error = settings.clone().max_tenants(4).restore(&snapshot).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::OutOfMemory, "{error}");
    let smaller = settings.max_tenants(5).restore(&snapshot).unwrap();
    assert!((100..105).all(|tenant| smaller.usage(tenant).key_limit == Some(0)));
    assert_eq!(smaller.restored().principals_left_out, 95);
}

#[test]
fn an_engine_and_a_limiter_refuse_each_others_snapshots() {
    let settings = builder(&TestClock::default()).key_limit(10);
    let config = Config::builder().default_key_limit(Some(10)).build().unwrap();
    let of_limiter = settings.clone().build().unwrap().snapshot().unwrap();
    let engine = Engine::new(config.clone());
    _ = engine.track(&engine.intern("acme", 0), 7, 0);
    assert_eq!(Engine::restore(config, &of_limiter, 0).err(), Some(SnapshotError::OtherType));
    // An older snapshot does not say its type, but no limiter's has only layers.
    let old = std::fs::read("tests/compat/snapshot-7/cb48d99a-bucket@1796004200000.tollgate").unwrap();
    for snapshot in [engine.snapshot(0), old] {
        let error = settings.clone().restore(&snapshot).unwrap_err();
        assert_eq!(error.to_string(), SnapshotError::OtherType.to_string());
    }
}
