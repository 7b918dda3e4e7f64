//! Cases of both token buckets. The models count in whole numbers: thousandths of a token,
//! milliseconds.

use super::Case;
use crate::random::Random;

/// KIP-599's bucket. At `r` tokens a second, `r` thousandths come each millisecond.
struct Plain {
    per_second: i64,
    capacity: i64,
    level: i64,
    last_ms: u64,
    case: Case,
}

/// Rounded up at half a millisecond, which an odd rate never meets.
fn debt_ms(level: i64, per_second: i64) -> i64 {
    (2 * (-level).max(0) + per_second) / (2 * per_second)
}

impl Plain {
    fn new(name: &str, per_second: i64, capacity: i64, first_ms: u64) -> Self {
        let made =
            format!(r#""per_second": {per_second}.0, "capacity": {capacity}.0, "first_ms": {first_ms}"#);
        let case = Case { name: name.to_owned(), made, steps: Vec::new() };
        Self { per_second, capacity: capacity * 1000, level: capacity * 1000, last_ms: first_ms, case }
    }

    fn refill(&mut self, at: u64) {
        let come = (at - self.last_ms) as i64 * self.per_second;
        self.level = (self.level + come).min(self.capacity);
        self.last_ms = at;
    }

    fn step(&mut self, at: u64, kind: &str, amount: i64, wait_ms: i64) {
        let (amount, level) = (amount as f64 / 1000.0, self.level as f64 / 1000.0);
        self.case.steps.push(format!(
            r#"{{ "at": {at}, "{kind}": {amount:?}, "wait_ms": {wait_ms}, "tokens": {level:?} }}"#
        ));
    }

    /// `amount` in thousandths.
    fn permissive(&mut self, at: u64, amount: i64) {
        self.refill(at);
        self.level = (self.level - amount).min(self.capacity);
        self.step(at, "charge", amount, debt_ms(self.level, self.per_second));
    }

    fn strict(&mut self, at: u64, amount: i64) {
        self.refill(at);
        let mut wait = 0;
        if self.level < 0 {
            // Rounded up, so that a retry passes.
            wait = (self.per_second - 1 - self.level) / self.per_second;
        } else {
            self.level = (self.level - amount).min(self.capacity);
        }
        self.step(at, "charge_strict", amount, wait);
    }
}

fn random_bucket(name: &str, per_second: i64, capacity: i64, random: &mut Random) -> Case {
    let first = random.below(2_000_000_000_000);
    let mut bucket = Plain::new(name, per_second, capacity, first);
    let mut at = first;
    let fill_ms = (capacity * 1000 / per_second) as u64 + 1;
    for _ in 0..200 {
        at += match random.below(8) {
            0..=2 => 0,
            3..=5 => random.below(fill_ms / 4 + 2),
            6 => random.below(fill_ms + 2),
            _ => random.below(fill_ms * 3),
        };
        let amount = match random.below(10) {
            0 => 0,
            1 => -(random.below(capacity as u64 * 1000) as i64),
            2 => random.below(capacity as u64 * 2000) as i64,
            _ => random.below(capacity as u64 * 300) as i64,
        };
        bucket.refill(at);
        // If a debt ends at a whole millisecond, the last bit of a double decides the strict wait.
        let is_tie = bucket.level < 0 && bucket.level % per_second == 0;
        if random.below(2) == 0 || is_tie {
            bucket.permissive(at, amount);
        } else {
            bucket.strict(at, amount);
        }
    }
    bucket.case
}

pub fn token_bucket_cases() -> Vec<Case> {
    let mut seeded = Random::new(0x0062_7563_6b65_7473);
    let mut permissive = Plain::new("kafkas_permissive", 5, 500, 0);
    permissive.permissive(0, 560_000);
    permissive.strict(0, 1000);
    permissive.permissive(11_999, 0);
    permissive.permissive(12_000, 0);
    let mut strict = Plain::new("kafkas_strict", 10, 100, 0);
    (0..3).for_each(|_| strict.strict(0, 90_000));
    strict.strict(5_000, 90_000);
    let mut cases = vec![permissive.case, strict.case];
    // Odd rates, so that no wait ends at half a millisecond, where the last bit of a double would
    // decide.
    for (n, (per_second, capacity)) in (1..).zip([(1, 1), (5, 500), (333, 100), (99_999, 1_000_000)]) {
        cases.push(random_bucket(&format!("random_{n}"), per_second, capacity, &mut seeded));
    }
    cases
}

/// A bucket that takes one token at a time. Its level is in milliseconds, `interval` for each
/// token.
struct Strict {
    interval: u64,
    full: u64,
    level: u64,
    last_ms: u64,
    case: Case,
}

impl Strict {
    /// The capacity is `halves` / 2 tokens.
    fn new(name: &str, interval: u64, halves: u64, first_ms: u64) -> Self {
        let (per_hour, capacity) = (3_600_000.0 / interval as f64, halves as f64 / 2.0);
        let made = format!(r#""per_hour": {per_hour:?}, "capacity": {capacity:?}, "first_ms": {first_ms}"#);
        let full = (halves * interval / 2).max(interval);
        let case = Case { name: name.to_owned(), made, steps: Vec::new() };
        Self { interval, full, level: full, last_ms: first_ms, case }
    }

    fn charge(&mut self, at: u64) {
        self.level = (self.level + at - self.last_ms).min(self.full);
        self.last_ms = at;
        let wait_ms = self.interval.saturating_sub(self.level);
        if wait_ms == 0 {
            self.level -= self.interval;
        }
        let tokens = self.level as f64 / self.interval as f64;
        self.case.steps.push(format!(r#"{{ "at": {at}, "wait_ms": {wait_ms}, "tokens": {tokens:?} }}"#));
    }
}

fn random_gcra(name: &str, interval: u64, halves: u64, random: &mut Random) -> Case {
    let first = random.below(2_000_000_000_000);
    let mut gcra = Strict::new(name, interval, halves, first);
    let mut at = first;
    for _ in 0..200 {
        at += match random.below(8) {
            0..=3 => 0,
            4 | 5 => random.below(interval + 2),
            6 => (random.below(3) * interval + random.below(3)).saturating_sub(1),
            _ => random.below(interval * halves),
        };
        gcra.charge(at);
    }
    gcra.case
}

pub fn gcra_cases() -> Vec<Case> {
    const HOUR: u64 = 3_600_000;
    let mut seeded = Random::new(0x0067_6372_6100_0001);
    let mut idle = Strict::new("idle", 200, 10, 0);
    [0, 2000].iter().for_each(|&at| (0..6).for_each(|_| idle.charge(at)));
    let mut set_back = Strict::new("clock_set_back", 100, 20, 0);
    (0..10).for_each(|_| set_back.charge(9 * HOUR));
    // The clock is set back by eight hours. Time stands still for a minute, which then counts.
    for at in [HOUR, HOUR + 100, HOUR + 59_999] {
        set_back.last_ms = at;
        set_back.charge(at);
    }
    set_back.last_ms = HOUR;
    (0..11).for_each(|_| set_back.charge(HOUR + 60_000));
    [HOUR + 60_099, HOUR + 60_100].iter().for_each(|&at| set_back.charge(at));
    let mut cases = vec![idle.case, set_back.case];
    for (n, (interval, halves)) in (1..).zip([(1000, 2), (8, 21), (60_000, 10), (90_000, 1)]) {
        cases.push(random_gcra(&format!("random_{n}"), interval, halves, &mut seeded));
    }
    cases
}
