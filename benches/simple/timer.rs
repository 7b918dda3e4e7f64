//! Times turns of any length, for calls whose cost changes while a layer or a tenant fills.

use crate::common::turns::{REQUEST, Results};
use std::collections::BTreeMap;
use std::hint::black_box;
use std::time::Instant;

/// The nanoseconds for a key in the best turn of each name.
#[derive(Default)]
pub struct Timer(BTreeMap<String, f64>);

impl Timer {
    /// `handle` gets the keys in requests, and counts its answers that are true.
    pub fn turn<K>(
        &mut self,
        name: String,
        keys: &[K],
        expected: bool,
        handle: &mut dyn FnMut(&[K]) -> usize,
    ) {
        self.mixed_turn(name, keys, if expected { keys.len() } else { 0 }, handle);
    }

    /// Like [`turn`](Self::turn), but about `expected_true` of the answers must be true.
    pub fn mixed_turn<K>(
        &mut self,
        name: String,
        keys: &[K],
        expected_true: usize,
        handle: &mut dyn FnMut(&[K]) -> usize,
    ) {
        let began = Instant::now();
        let true_answers: usize = keys.chunks(REQUEST).map(|request| handle(black_box(request))).sum();
        let nanoseconds = began.elapsed().as_nanos() as f64 / keys.len() as f64;
        let wrong = true_answers.abs_diff(expected_true);
        // False positives, and tokens that have come meanwhile.
        assert!(wrong <= keys.len() / 100, "{name}: {wrong} of {} answers are wrong", keys.len());
        let best = self.0.entry(name).or_insert(nanoseconds);
        *best = best.min(nanoseconds);
    }

    pub fn results(self, comparison: &str) -> Results {
        self.0.into_iter().map(|(name, best)| (format!("{comparison}/{name}"), best)).collect()
    }
}
