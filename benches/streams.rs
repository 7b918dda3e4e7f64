//! Draws streams of keys. A key is a number here.

use std::ops::Range;

/// xorshift64, with a fixed seed.
pub struct Random(u64);

impl Random {
    pub fn new() -> Self {
        Self(0x9e37_79b9_7f4a_7c15)
    }

    pub fn below(&mut self, limit: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % limit
    }

    fn within(&mut self, range: &Range<u64>) -> u64 {
        range.start + self.below(range.end - range.start)
    }

    pub fn draw(&mut self, range: &Range<u64>, count: usize) -> Vec<u64> {
        (0..count).map(|_| self.within(range)).collect()
    }

    /// Returns the items in random order, so that what does not fit into a cache misses it.
    pub fn shuffled<T>(&mut self, items: impl Iterator<Item = T>) -> Vec<T> {
        let mut items: Vec<T> = items.collect();
        for last in (1..items.len()).rev() {
            items.swap(last, self.below(last as u64 + 1) as usize);
        }
        items
    }
}

/// A random mix of new keys and repeats. Keys are numbered in the order in which they first come.
pub struct Mix {
    /// The keys of the current period.
    recent: Range<u64>,
    random: Random,
}

impl Mix {
    pub fn new() -> Self {
        Self { recent: 0..0, random: Random::new() }
    }

    pub fn recent(&self) -> Range<u64> {
        self.recent.clone()
    }

    pub fn begin_period(&mut self) {
        self.recent.start = self.recent.end;
    }

    pub fn new_keys(&mut self, count: u64) -> Range<u64> {
        let first = self.recent.end;
        self.recent.end += count;
        first..self.recent.end
    }

    /// Returns `calls` keys, of which exactly `new_keys` are new, at random places. Each of the
    /// others repeats a random key of the current period.
    pub fn draw(&mut self, calls: u64, new_keys: u64) -> Vec<u64> {
        let end = self.recent.end + new_keys;
        let next = |calls_left| {
            if self.recent.is_empty() || self.random.below(calls_left) < end - self.recent.end {
                self.new_keys(1).start
            } else {
                self.random.within(&self.recent)
            }
        };
        (1..=calls).rev().map(next).collect()
    }
}

/// Draws the key of rank r about r times less often than the most popular one.
pub struct Zipf {
    ranks: u64,
    random: Random,
}

impl Zipf {
    /// The share of calls whose key a filter still holds, if a period has a third of the ranks.
    pub const REPEAT_PERCENT: usize = 95;

    pub fn new(ranks: u64) -> Self {
        Self { ranks, random: Random::new() }
    }

    /// Draws until `distinct_keys` different keys have come.
    pub fn draw(&mut self, distinct_keys: u64) -> Vec<u64> {
        const STEPS: u64 = 1 << 52;
        let mut has_come = vec![false; self.ranks as usize + 1];
        let mut missing = distinct_keys;
        let mut keys = Vec::new();
        while missing > 0 {
            let uniform = self.random.below(STEPS) as f64 / STEPS as f64;
            let rank = (self.ranks as f64).powf(uniform) as usize;
            if !has_come[rank] {
                has_come[rank] = true;
                missing -= 1;
            }
            keys.push(rank as u64);
        }
        keys
    }
}
