//! Draws streams in which keys repeat. A key is a number here.

use crate::common::Random;
use std::ops::Range;

/// A random mix of new keys and repeats. Keys are numbered in the order in which they first come.
pub struct Mix {
    /// The keys of the current period.
    recent: Range<u64>,
    random: Random,
}

impl Mix {
    pub fn new() -> Self {
        Self { recent: 0..0, random: Random(1) }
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
    pub const REPEAT_PERCENT: u64 = 95;

    pub fn new(ranks: u64) -> Self {
        Self { ranks, random: Random(1) }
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
