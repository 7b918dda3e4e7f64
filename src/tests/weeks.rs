//! Drawn weeks of a service: busy and quiet times, floods that end, changed limits, and restarts.
//!
//! The limiter must answer its customers like a twin that never restarts. A model knows when each
//! key has passed, and so what must be active and what must be gone. `TOLLGATE_PLAYS` sets how many
//! plays are drawn.

use super::restarts::one_of;
use super::{LONGEST_MS, TestClock, WINDOW_MS, random::Random};
use crate::{Key, KeyLimiter, KeyLimiterBuilder, Quota, Reason, Refused};
use std::collections::HashMap;
use std::ops::Range;

const PERIOD_MS: u64 = WINDOW_MS / 3;
const DAY_MS: u64 = 24 * WINDOW_MS;
const CUSTOMERS: usize = 8;
/// Enough for 256 tenants.
const SMALL_MEMORY: u64 = 1 << 20;
/// What the customers, all own limits and the pages of a shrunken table may take.
const USUAL_BYTES: u64 = 200_000;
const FLOODER: &str = "flooder";

#[derive(Default)]
struct Customer {
    quota: Option<Quota>,
    key_limit: Option<u64>,
    /// It uses one key all the time.
    is_steady: bool,
    called_ms: Option<u64>,
    passed_ms: HashMap<u64, u64>,
}

struct Service {
    seed: u64,
    random: Random,
    clock: TestClock,
    /// With all settings but the default limits.
    builder: KeyLimiterBuilder,
    is_small: bool,
    quota: Option<Quota>,
    key_limit: u64,
    limiter: KeyLimiter,
    twin: KeyLimiter,
    empty_bytes: u64,
    customers: [Customer; CUSTOMERS],
    /// So many other tenants have limits of their own, but never call.
    silent_tenants: u64,
    flooded_ms: Option<u64>,
    quota_changed_ms: u64,
    next_key: u64,
}

/// Each of them fills within a window.
fn any_quota(random: &mut Random) -> Option<Quota> {
    let quota = Quota::per_hour(one_of(random, &[7.0, 100.0, 5_000.0]), one_of(random, &[0.2, 1.0]));
    (random.below(4) > 0).then(|| quota.unwrap())
}

fn any_key_limit(random: &mut Random) -> u64 {
    one_of(random, &[3, 20, 64, 500])
}

fn lacks_room(answer: Result<bool, Refused>) -> bool {
    answer.is_err_and(|refused| matches!(refused.reason(), Reason::Memory | Reason::TooManyTenants))
}

fn exempt_flooder(limiter: &KeyLimiter) -> bool {
    limiter.set_key_limit(FLOODER, None).and(limiter.set_quota(FLOODER, None)).is_ok()
}

impl Service {
    fn new(seed: u64, is_small: bool) -> Self {
        let mut random = Random::new(seed);
        let clock = TestClock::default();
        let mut builder = KeyLimiter::builder().clock(clock.reader());
        if is_small {
            builder = builder.max_memory_bytes(SMALL_MEMORY);
        }
        let key_limit = any_key_limit(&mut random);
        let [limiter, twin] = [(); 2].map(|()| builder.clone().key_limit(key_limit).build().unwrap());
        assert!(exempt_flooder(&limiter) && exempt_flooder(&twin));
        Self {
            seed,
            random,
            clock,
            builder,
            is_small,
            quota: None,
            key_limit,
            empty_bytes: limiter.memory_bytes(),
            limiter,
            twin,
            customers: Default::default(),
            silent_tenants: 0,
            flooded_ms: None,
            quota_changed_ms: 0,
            next_key: 1 << 32,
        }
    }

    fn now_ms(&self) -> u64 {
        self.clock.pass(0)
    }

    fn both(&self) -> [&KeyLimiter; 2] {
        [&self.limiter, &self.twin]
    }

    #[track_caller]
    fn expect(&self, holds: bool, promise: &str) {
        assert!(holds, "{promise}: seed {}, at {} ms", self.seed, self.now_ms());
    }

    /// Whether a tenant that last called then may still take room.
    fn may_stay(&self, called_ms: Option<u64>) -> bool {
        let expired_ms = |called_ms| u64::max(called_ms + LONGEST_MS, self.quota_changed_ms + WINDOW_MS);
        called_ms.is_some_and(|called_ms| self.now_ms() <= expired_ms(called_ms) + PERIOD_MS)
    }

    fn pass(&mut self, ms: u64) {
        self.clock.pass(ms);
        // No later change of a quota brings it back.
        if !self.may_stay(self.flooded_ms) {
            self.flooded_ms = None;
        }
    }

    fn call(&mut self, tenant: usize, key: u64) {
        let now_ms = self.now_ms();
        let [answer, of_twin] = self.both().map(|limiter| limiter.insert(tenant, key));
        let age_ms = self.customers[tenant].passed_ms.get(&key).map_or(u64::MAX, |then_ms| now_ms - then_ms);
        self.expect(age_ms > WINDOW_MS || answer == Ok(false), "an active key passes");
        self.expect(age_ms < LONGEST_MS || answer != Ok(false), "an expired key is new");
        if lacks_room(answer) || lacks_room(of_twin) {
            self.expect(self.flooded_ms.is_some(), "an expired flood takes no room");
            // The two may have given their last room to different tenants.
            return self.reset(tenant);
        }
        let [left, left_in_twin] = self.both().map(|limiter| limiter.remaining(tenant));
        assert_eq!((answer, left), (of_twin, left_in_twin), "seed {}, at {now_ms} ms", self.seed);
        self.customers[tenant].called_ms = Some(now_ms);
        if answer.is_ok() {
            self.customers[tenant].passed_ms.insert(key, now_ms);
        }
    }

    fn reset(&mut self, tenant: usize) {
        self.both().iter().for_each(|limiter| limiter.reset(tenant));
        self.customers[tenant].passed_ms.clear();
    }

    /// Only steady customers call, and they bring no new key.
    fn idle(&mut self, ms: u64) {
        for _ in 0..ms / PERIOD_MS {
            self.pass(PERIOD_MS);
            for tenant in 0..CUSTOMERS {
                if self.customers[tenant].is_steady {
                    self.call(tenant, 0);
                }
            }
        }
        self.pass(ms % PERIOD_MS);
    }

    fn bring_keys(&mut self, tenant: usize) {
        let paces = [(1_000, 2), (100, 2_000), (10, PERIOD_MS), (3, 2 * WINDOW_MS), (2, DAY_MS / 2)];
        let (keys, most_gap_ms) = one_of(&mut self.random, &paces);
        for _ in 0..keys {
            let gap_ms = self.random.below(most_gap_ms);
            self.idle(gap_ms);
            let key = self.random.below(2_000);
            self.call(tenant, key);
        }
    }

    /// Calls each limiter with fresh numbers until it has no room.
    fn flood(&mut self, call: impl Fn(&KeyLimiter, u64) -> Result<bool, Refused>) {
        for limiter in self.both() {
            assert!((self.next_key..self.next_key + 200_000).any(|number| lacks_room(call(limiter, number))));
        }
        self.next_key += 200_000;
        self.flooded_ms = Some(self.now_ms());
    }

    /// A crowd takes most places and outlasts a flood, so the expired tenants are hard to find.
    fn flood_beside_crowd(&mut self) {
        let crowd = 1_000..1_000 + if self.is_small { 200 } else { 95_000 };
        let let_crowd_call = |service: &Self| {
            let all_pass =
                |limiter: &KeyLimiter| crowd.clone().all(|tenant| limiter.check(tenant, 0).is_ok());
            service.expect(service.both().into_iter().all(all_pass), "the crowd has room");
        };
        let_crowd_call(self);
        self.flood(|limiter, tenant| limiter.insert(tenant, 0));
        self.idle(WINDOW_MS);
        let_crowd_call(self);
        self.idle(2 * PERIOD_MS + 1);
        for limiter in self.both() {
            self.expect((100..120).all(|tenant| limiter.check(tenant, 0).is_ok()), "newcomers have room");
        }
        self.flooded_ms = Some(self.now_ms());
    }

    fn limit_silent_tenant(&self, number: u64) -> bool {
        self.limiter.set_key_limit(format!("silent {number}"), Some(50)).is_ok()
    }

    /// Keys take nearly all memory, and own limits the rest.
    fn fill_memory(&mut self) {
        self.flood(|limiter, key| limiter.insert(FLOODER, key));
        while self.silent_tenants < 200 && self.limit_silent_tenant(self.silent_tenants) {
            self.silent_tenants += 1;
        }
    }

    fn set_own_limits(&self, limiter: &KeyLimiter, tenant: usize) {
        let Customer { quota, key_limit, .. } = self.customers[tenant];
        match key_limit {
            Some(_) => self.expect(limiter.set_key_limit(tenant, key_limit).is_ok(), "a key limit fits"),
            None => limiter.clear_key_limit(tenant),
        }
        match quota {
            Some(_) => self.expect(limiter.set_quota(tenant, quota).is_ok(), "a quota fits"),
            None => limiter.clear_quota(tenant),
        }
    }

    fn change_own_limits(&mut self, tenant: usize) {
        let customer = &mut self.customers[tenant];
        if self.flooded_ms.is_some() {
            return;
        }
        customer.quota = any_quota(&mut self.random).filter(|_| self.random.below(2) == 0);
        let key_limit = any_key_limit(&mut self.random);
        customer.key_limit = (self.random.below(2) == 0).then_some(key_limit);
        self.both().iter().for_each(|limiter| self.set_own_limits(limiter, tenant));
        self.quota_changed_ms = self.now_ms();
    }

    fn change_defaults_of_twin(&mut self) {
        self.quota = any_quota(&mut self.random);
        self.key_limit = any_key_limit(&mut self.random);
        self.set_defaults(&self.twin);
        self.quota_changed_ms = self.now_ms();
    }

    fn set_defaults(&self, limiter: &KeyLimiter) {
        limiter.set_default_quota(self.quota);
        limiter.set_default_key_limit(Some(self.key_limit));
    }

    /// A deployment may come with other defaults.
    fn save_and_restore(&mut self) {
        let snapshot = self.limiter.snapshot().unwrap();
        let down_ms = one_of(&mut self.random, &[0, 5_000, 5_000, PERIOD_MS, 2 * WINDOW_MS]);
        self.pass(down_ms);
        if self.random.below(3) == 0 {
            self.change_defaults_of_twin();
        }
        let mut builder = self.builder.clone().key_limit(self.key_limit);
        if let Some(quota) = self.quota {
            builder = builder.quota(quota);
        }
        let old = std::mem::replace(&mut self.limiter, builder.restore(&snapshot).unwrap());
        let has_all_keys = self.limiter.usage(FLOODER).active_keys == old.usage(FLOODER).active_keys;
        self.expect(has_all_keys && self.limiter.restored().principals_left_out == 0, "a restore is whole");
    }

    fn restart(&mut self) {
        self.save_and_restore();
        if self.is_small && self.flooded_ms.is_some() {
            self.flood(|limiter, key| limiter.insert(FLOODER, key));
        }
        let has_limit = |number| self.limiter.usage(format!("silent {number}")).key_limit == Some(50);
        self.expect((0..self.silent_tenants).all(has_limit), "each own limit is restored");
    }

    /// The host finds the silent tenants in the limiter's list.
    fn clear_silent_tenants(&mut self) {
        self.limiter.for_each_tenant(|tenant, usage| match tenant {
            Some(Key::Text(name)) if usage.has_own_key_limit && name != FLOODER => {
                self.limiter.clear_key_limit(name);
            }
            _ => {}
        });
        self.silent_tenants = 0;
    }

    /// The next deployment clears the limits of the silent tenants. The twin has never had those.
    fn deploy_fewer_limits(&mut self) {
        self.expect(
            (0..200).all(|number| self.limit_silent_tenant(number)),
            "the silent tenants' limits fit",
        );
        self.silent_tenants = 200;
        self.restart();
        self.clear_silent_tenants();
        // The 200 tenants take over 100,000 bytes.
        let [bytes, bytes_of_twin] = self.both().map(KeyLimiter::memory_bytes);
        self.expect(bytes < bytes_of_twin + 25_000, "cleared limits take no memory");
    }

    /// A crowd expires during a pause, and a trial deployment has no room for it. The service goes
    /// on with the old one.
    fn deploy_fewer_places(&mut self) {
        self.clear_silent_tenants();
        let mut newcomers = 100..120;
        let all_pass = |service: &Self, mut tenants: Range<u64>| {
            tenants.all(|tenant| service.both().iter().all(|limiter| limiter.check(tenant, 0).is_ok()))
        };
        self.expect(all_pass(self, 1_000..1_200), "the crowd has room");
        self.idle(WINDOW_MS);
        self.expect(all_pass(self, newcomers.clone()), "newcomers have room");
        self.flooded_ms = Some(self.now_ms());
        let snapshot = self.limiter.snapshot().unwrap();
        self.pass(2 * PERIOD_MS);

        let builder = self.builder.clone().key_limit(self.key_limit).max_tenants(32);
        let smaller = builder.restore(&snapshot).unwrap();
        let is_whole = newcomers.all(|tenant| smaller.is_active(tenant, 0))
            && smaller.restored().principals_left_out == 0;
        self.expect(is_whole, "no expired tenant takes the place of a live one");
    }

    /// Reads only one metric, so that none relies on the sweep of another.
    fn watch(&mut self) {
        let metric = self.random.below(3);
        let stays = |customer: &&Customer| {
            customer.quota.is_some() || customer.key_limit.is_some() || self.may_stay(customer.called_ms)
        };
        // The flooder has limits of its own, too.
        let in_both = self.customers.iter().filter(stays).count() as u64 + 1;
        for (limiter, most) in [(&self.limiter, in_both + self.silent_tenants), (&self.twin, in_both)] {
            let is_low = match metric {
                0 => limiter.memory_bytes() <= self.empty_bytes * 2 + USUAL_BYTES,
                1 => limiter.tenants() <= most,
                _ => {
                    let mut listed = 0;
                    limiter.for_each_tenant(|_, _| listed += 1);
                    listed <= most
                }
            };
            self.expect(is_low || self.flooded_ms.is_some(), "a tenant that has left is in no metric");
        }
    }

    fn step(&mut self) {
        let tenant = self.random.below(CUSTOMERS as u64) as usize;
        match self.random.below(50) {
            0 if self.flooded_ms.is_none() && self.random.below(2) == 0 => self.flood_beside_crowd(),
            0 => self.flood(|limiter, tenant| limiter.insert(tenant, 0)),
            1 if self.is_small => self.fill_memory(),
            2..=5 => self.restart(),
            6..=9 => self.change_own_limits(tenant),
            10 | 11 => {
                self.change_defaults_of_twin();
                self.set_defaults(&self.limiter);
            }
            12 => self.reset(tenant),
            13..=15 => self.customers[tenant].is_steady ^= true,
            16..=19 => self.watch(),
            20..=24 => self.idle(LONGEST_MS + PERIOD_MS + 1),
            25 if self.flooded_ms.is_none() => self.deploy_fewer_limits(),
            26 if self.flooded_ms.is_none() => self.deploy_fewer_places(),
            _ => self.bring_keys(tenant),
        }
    }
}

fn play(usual_plays: u64, is_small: bool) {
    for seed in 0..std::env::var("TOLLGATE_PLAYS").map_or(usual_plays, |count| count.parse().unwrap()) {
        let mut service = Service::new(seed, is_small);
        while service.now_ms() < 21 * DAY_MS {
            service.step();
        }
    }
}

#[test]
fn a_limiter_with_little_memory_stays_right_for_weeks() {
    play(6, true);
}

#[test]
fn a_limiter_of_the_default_size_stays_right_for_weeks() {
    play(1, false);
}
