//! Measures a filter that has had a steady stream of its expected keys for more than a window.

use crate::clock::{next_period, since, WINDOW};
use crate::common::turns::Results;
use crate::common::{quick, xxh3, Random, RATE, STRANGERS};
use crate::rings::{FastbloomRing, ProbabilisticRing, SbbfRing};
use crate::timer::Timer;
use std::hint::black_box;
use std::time::Instant;
use tollgate::{AsKey, LayeredBloomFilter};

const MILLION: u64 = 1_000_000;
/// In the last of so many periods, a filter drops its first layer.
const PERIODS_TO_FILL: u64 = 5;
const KEYS_PER_TURN: usize = 1 << 15;

pub trait Key: AsKey {
    fn numbered(number: u64) -> Self;
    fn hash_for_peer(&self) -> u64;
}

impl Key for u64 {
    fn numbered(number: u64) -> Self {
        number
    }

    #[inline]
    fn hash_for_peer(&self) -> u64 {
        xxh3(*self)
    }
}

impl Key for String {
    /// Has 36 bytes, like a UUID.
    fn numbered(number: u64) -> Self {
        format!("00000000-0000-4000-8000-{number:012x}")
    }

    #[inline]
    fn hash_for_peer(&self) -> u64 {
        xxhash_rust::xxh3::xxh3_64_with_seed(self.as_bytes(), 42)
    }
}

#[derive(Clone, Copy)]
enum Call {
    Insert,
    InsertMany,
    Contains,
    ContainsMany,
}

trait Contestant<K> {
    /// Returns how many answers were true.
    fn handle(&mut self, call: Call, keys: &[K]) -> usize;
}

#[inline]
fn count<T>(items: &[T], mut answer: impl FnMut(&T) -> bool) -> usize {
    items.iter().filter(|item| answer(item)).count()
}

impl<K: Key> Contestant<K> for LayeredBloomFilter {
    fn handle(&mut self, call: Call, keys: &[K]) -> usize {
        match call {
            Call::Insert => count(keys, |key| self.insert(key)),
            Call::Contains => count(keys, |key| self.contains(key)),
            Call::InsertMany => count(&self.insert_many(keys), |&answer| answer),
            Call::ContainsMany => count(&self.contains_many(keys), |&answer| answer),
        }
    }
}

impl<K: Key> Contestant<K> for FastbloomRing {
    fn handle(&mut self, call: Call, keys: &[K]) -> usize {
        let newest = self.rotate();
        match call {
            Call::Insert => count(keys, |key| self.insert(self.rotate(), key.hash_for_peer())),
            Call::Contains => count(keys, |key| self.contains(self.rotate(), key.hash_for_peer())),
            Call::InsertMany => count(keys, |key| self.insert(newest, key.hash_for_peer())),
            Call::ContainsMany => count(keys, |key| self.contains(newest, key.hash_for_peer())),
        }
    }
}

impl<K: Key> Contestant<K> for SbbfRing {
    fn handle(&mut self, call: Call, keys: &[K]) -> usize {
        let newest = self.rotate();
        match call {
            Call::Insert => count(keys, |key| {
                let newest = self.rotate();
                self.insert(newest, key.hash_for_peer())
            }),
            Call::Contains => count(keys, |key| {
                self.rotate();
                self.contains(key.hash_for_peer())
            }),
            Call::InsertMany => count(keys, |key| self.insert(newest, key.hash_for_peer())),
            Call::ContainsMany => count(keys, |key| self.contains(key.hash_for_peer())),
        }
    }
}

fn filter_for(expected_keys: u64) -> LayeredBloomFilter {
    let start = Instant::now();
    LayeredBloomFilter::builder(expected_keys, WINDOW, RATE).clock(move || since(start)).build().unwrap()
}

pub fn calls<K: Key>(comparison: &str, expected_keys: u64) -> Results {
    let expected_keys = if quick() { expected_keys.min(100_000) } else { expected_keys };
    let per_period = expected_keys / 3;
    let mut contestants: [(&str, &mut dyn Contestant<K>); 3] = [
        ("tollgate", &mut filter_for(expected_keys)),
        ("fastbloom", &mut FastbloomRing::new(per_period)),
        ("sbbf", &mut SbbfRing::new(per_period)),
    ];
    let mut timer = Timer::default();
    let mut measure = |name: &str, call: Call, keys: &[K], per_turn: usize, expected: bool| {
        for (contestant, filter) in &mut contestants {
            for turn in keys.chunks(per_turn) {
                timer.turn(format!("{name}/{contestant}"), turn, expected, &mut |keys| {
                    filter.handle(call, keys)
                });
            }
        }
    };

    // A turn of new keys is a whole period, so it includes making or clearing a layer.
    let periods = if quick() { 1 } else { (MILLION / per_period).max(1) };
    let mut end = 0;
    for (name, call, periods) in [
        ("fill", Call::InsertMany, PERIODS_TO_FILL),
        ("new", Call::Insert, periods),
        ("new_many", Call::InsertMany, periods),
    ] {
        for _ in 0..periods {
            next_period();
            let keys: Vec<_> = (end..end + per_period).map(K::numbered).collect();
            measure(name, call, &keys, keys.len(), true);
            end += per_period;
        }
    }

    let turns = if quick() { 1 } else { 16 };
    let mut random = Random(1);
    for (name, call, range, expected) in [
        ("present", Call::Contains, end - 3 * per_period..end, true),
        ("present_many", Call::ContainsMany, end - 3 * per_period..end, true),
        ("absent", Call::Contains, STRANGERS..2 * STRANGERS, false),
        ("absent_many", Call::ContainsMany, STRANGERS..2 * STRANGERS, false),
        ("known", Call::Insert, end - per_period..end, false),
        ("known_many", Call::InsertMany, end - per_period..end, false),
    ] {
        let draw = |_| K::numbered(range.start + random.below(range.end - range.start));
        let keys: Vec<_> = (0..turns * KEYS_PER_TURN).map(draw).collect();
        measure(name, call, &keys, KEYS_PER_TURN, expected);
    }
    timer.results(comparison)
}

/// New strings, beside a peer that is too slow to take part in all of [`calls`].
pub fn beside_probabilistic() -> Results {
    let per_period = if quick() { 10_000 } else { MILLION / 3 };
    let ours = filter_for(3 * per_period);
    let mut peer = ProbabilisticRing::new(per_period);
    let mut timer = Timer::default();
    for period in 0..PERIODS_TO_FILL {
        next_period();
        peer.rotate();
        let keys: Vec<_> = (period * per_period..(period + 1) * per_period).map(String::numbered).collect();
        let name = if period + 1 < PERIODS_TO_FILL { "fill" } else { "new" };
        timer.turn(format!("{name}/tollgate"), &keys, true, &mut |keys| count(keys, |key| ours.insert(key)));
        timer.turn(format!("{name}/peer"), &keys, true, &mut |keys| {
            count(keys, |key| peer.insert(key.as_bytes()))
        });
    }
    timer.results("probabilistic")
}

/// The bits for each key of a window, at their highest in the third and the fourth window. The ring
/// cannot grow, so it is told the true number of keys.
pub fn memory() -> Results {
    let mut results = Results::new();
    for (name, keys) in [("expected", MILLION), ("more", MILLION + MILLION / 20)] {
        let filter = filter_for(MILLION);
        let per_period = keys / 3;
        let mut bytes = Vec::new();
        for period in 0..12 {
            next_period();
            filter.insert_many(period * per_period..(period + 1) * per_period);
            bytes.push(filter.memory_bytes());
        }
        assert_eq!(filter.lost_keys(), 0);
        let ours = 8 * bytes[6..].iter().max().unwrap();
        let peers = FastbloomRing::new(per_period).bits();
        results.push((format!("bits/{name}/tollgate"), ours as f64 / keys as f64));
        results.push((format!("bits/{name}/fastbloom"), peers as f64 / keys as f64));
    }
    results
}

/// The microseconds of each insert. A million keys in a window touch nearly each page of even the
/// large filter, so its layers take as long to free as full ones.
fn insert_times(expected_keys: u64) -> Vec<f32> {
    let per_period = if quick() { 1_000 } else { MILLION / 3 };
    let filter = filter_for(expected_keys);
    let insert = |key: u64| {
        if key.is_multiple_of(per_period) {
            next_period();
        }
        let began = Instant::now();
        black_box(filter.insert(key));
        began.elapsed().as_secs_f32() * 1e6
    };
    (0..(PERIODS_TO_FILL + 1) * per_period).map(insert).collect()
}

/// The machine stalls a thread at random, so a call counts with its shorter time in two runs.
pub fn slowest() -> Results {
    let measure = |(name, expected_keys): (&str, u64)| {
        let pairs = insert_times(expected_keys).into_iter().zip(insert_times(expected_keys));
        let slowest_us = pairs.map(|(first, second)| first.min(second)).fold(0.0, f32::max);
        (format!("slowest/{name}"), f64::from(slowest_us))
    };
    [("million", MILLION), ("300_million", 300 * MILLION)].map(measure).into()
}
