//! Draws a life of one tenant from a seed, and compares each answer with an exact model.
//!
//! Keys come alone and in requests, come again and end. The limit is changed, removed and set
//! again. The host restarts, and another tenant fills the memory.

use super::{HOUR, PERIOD, builder, engine};
use crate::random::Random;
use std::collections::HashMap;
use tollgate::{Decision, Engine, Principal, Refusal};

const MEBIBYTE: u64 = 1 << 20;

struct Life {
    seed: u64,
    random: Random,
    engine: Engine,
    alice: Principal,
    now: u64,
    limit: Option<u64>,
    /// When each key last passed. The engine must know a key for three periods, and may for four.
    passed_ms: HashMap<u64, u64>,
    logins: u64,
    refusals: u64,
}

impl Life {
    fn new(seed: u64, memory: u64) -> Self {
        let config = builder().seed(seed).monotonic_clock(true).max_principals(4).max_memory_bytes(memory);
        let engine = engine(config.false_positive_rate(1e-6));
        let alice = engine.intern("alice", 0);
        let random = Random::new(seed);
        let passed_ms = HashMap::new();
        Self { seed, random, engine, alice, now: 0, limit: None, passed_ms, logins: 0, refusals: 0 }
    }

    fn set_limit(&mut self, limit: Option<u64>) {
        self.limit = limit;
        self.engine.set_key_limit("alice", limit, self.now).unwrap();
    }

    fn live(&self) -> u64 {
        self.engine.stats(&self.alice, self.now).live_pids
    }

    fn passed_within(&self, span: u64) -> u64 {
        self.passed_ms.values().filter(|&&passed| self.now - passed < span).count() as u64
    }

    /// Checks an answer, and returns whether the key has passed.
    fn check(&mut self, key: u64, decision: Decision) -> bool {
        let age = self.passed_ms.get(&key).map_or(u64::MAX, |passed| self.now - passed);
        assert!(age > 3 * PERIOD || decision == Decision::Known, "seed {}: {key} is active", self.seed);
        assert!(age < HOUR || decision != Decision::Known, "seed {}: {key} is not active", self.seed);
        if !matches!(decision, Decision::Throttled { .. }) {
            self.passed_ms.insert(key, self.now);
            return true;
        }
        self.refusals += 1;
        if self.engine.refused_for_memory() == 0 {
            let active = self.passed_within(HOUR);
            let limit = self.limit.expect("only a limit refuses");
            assert!(active >= limit, "seed {}: refused at {active} of {limit} keys", self.seed);
        }
        false
    }

    fn passes(&mut self, key: u64) -> bool {
        self.check(key, self.engine.track(&self.alice, key, self.now))
    }

    fn bring_many(&mut self, keys: &[u64]) {
        let mut decisions = vec![Decision::Throttled { retry_after_ms: 0 }; keys.len()];
        self.engine.track_many(&self.alice, keys, self.now, &mut decisions);
        keys.iter().zip(decisions).for_each(|(&key, decision)| _ = self.check(key, decision));
    }

    fn restart(&mut self) {
        let (config, snapshot) = (self.engine.config().clone(), self.engine.snapshot(self.now));
        self.engine = Engine::restore(config, &snapshot, self.now).unwrap().0;
        self.set_limit(self.limit);
        self.alice = self.engine.intern("alice", self.now);
    }

    /// Ends a key, and brings one that never came. That one must get the place.
    fn log_out_and_in(&mut self, key: u64) {
        if self.engine.forget(&self.alice, key, self.now) != Ok(true) {
            return;
        }
        assert!(self.passed_ms.remove(&key).is_some(), "seed {}: {key} was not active", self.seed);
        if self.limit.is_some_and(|limit| self.live() >= limit) {
            return;
        }
        self.logins += 1;
        let passes = self.passes(1 << 40 | self.logins);
        assert!(passes, "seed {}: login {} is refused at {} keys", self.seed, self.logins, self.live());
    }

    /// Brings keys out of a range that moves on with time.
    fn work(&mut self, demand: u64, keys: u64) {
        let first = self.now / PERIOD * demand / 8;
        let keys: Vec<_> = (0..keys).map(|_| first + self.random.below(demand)).collect();
        for request in keys.chunks(1 + self.random.below(100) as usize) {
            match self.random.below(10) {
                0 => request.iter().for_each(|&key| self.log_out_and_in(key)),
                1..5 => self.bring_many(request),
                _ => request.iter().for_each(|&key| _ = self.passes(key)),
            }
        }
    }

    fn check_count(&self) {
        let allowed = self.passed_within(3 * PERIOD + 1)..=self.passed_within(HOUR);
        let live = self.live();
        assert!(
            allowed.contains(&live),
            "seed {}, {} ms: {live} counted, {allowed:?} active",
            self.seed,
            self.now
        );
    }
}

#[test]
fn a_limit_that_comes_and_goes_counts_each_key_once() {
    let mut refusals = 0;
    for seed in 1..=60 {
        let mut life = Life::new(seed, 64 * MEBIBYTE);
        let demand = [40, 100, 300, 1_000][life.random.below(4) as usize];
        for _ in 0..60 {
            life.now += life.random.below(PERIOD) * life.random.below(3);
            match life.random.below(8) {
                0 | 1 => life.set_limit(None),
                2 | 3 => {
                    let limit = demand / 2 + life.random.below(demand);
                    life.set_limit(Some(limit));
                }
                4 => {
                    life.engine.sweep(life.now);
                    life.alice = life.engine.intern("alice", life.now);
                }
                5 => life.restart(),
                _ => {}
            }
            let keys = life.random.below(demand);
            life.work(demand, keys);
            life.check_count();
        }
        refusals += life.refusals;
    }
    assert!(refusals > 3_000, "{refusals}");
}

#[test]
fn a_login_after_a_logout_passes_in_a_full_memory() {
    for seed in 1..=6 {
        let mut life = Life::new(seed, MEBIBYTE);
        let keys = [300, 3_000, 30_000][seed as usize % 3];
        // The tenant is either at its limit, or below it for lack of memory.
        life.set_limit(Some(if seed % 2 == 0 { keys } else { 10 * keys }));
        assert!((0..keys).all(|key| life.passes(key)));
        life.engine.set_key_limit("bob", Some(MEBIBYTE), 0).unwrap();
        let bobs_keys: Vec<_> = (0..150_000).collect();
        for step in 0..8 {
            life.now += life.random.below(PERIOD);
            let bob = &life.engine.intern("bob", life.now);
            life.engine.track_many(
                bob,
                &bobs_keys,
                life.now,
                &mut vec![Decision::Throttled { retry_after_ms: 0 }; bobs_keys.len()],
            );
            assert_eq!(life.engine.refusal(bob, None, u64::MAX, life.now), Some(Refusal::Memory));
            if step % 5 == 0 {
                // A long name takes what is too little for a page of bob's.
                super::fill_with_a_name(&life.engine, 0, life.now);
            }
            life.work(2 * keys, 3 * keys);
            life.check_count();
            assert!(life.engine.totals(life.now).memory_bytes <= MEBIBYTE);
            if step == 4 {
                life.restart();
            }
        }
        assert!(life.logins > keys / 4 && life.refusals > 0, "seed {seed}: {} logins", life.logins);
    }
}
