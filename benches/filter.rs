//! Measures a filter that has had a steady stream of its expected keys for more than a window.

use crate::clock::{WINDOW, next_period, since};
use crate::cuckoo::Cuckoo;
use crate::rings::{FastbloomRing, RATE, SbbfRing, hash};
use crate::streams::{Mix, Random, Zipf};
use crate::turns::{best, count, print, turn};
use std::hash::Hash;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Instant, UNIX_EPOCH};
use tollgate::{AsKey, LayeredBloomFilter};

const RING: &str = "fastbloom in a ring";
const CUCKOO: &str = "cuckoo-clock";
const MILLION: u64 = 1_000_000;
/// In the last of so many periods, a filter drops its first layer.
const PERIODS_TO_FILL: u64 = 5;
const PER_TURN: usize = 1 << 15;
const LOOKUPS: usize = 48 * PER_TURN;

fn filter_for(expected_keys: u64) -> LayeredBloomFilter {
    // The clock is ahead of the system's date, so that a restore goes on at the snapshot's time.
    let ahead = UNIX_EPOCH.elapsed().unwrap() + WINDOW;
    let start = Instant::now();
    let builder = LayeredBloomFilter::builder(expected_keys, WINDOW, RATE);
    builder.clock(move || ahead + since(start)).build().unwrap()
}

/// A filter and a ring, which get the same keys.
struct Race {
    ours: LayeredBloomFilter,
    ring: FastbloomRing,
    /// A third of the expected keys.
    per_period: u64,
    mix: Mix,
}

impl Race {
    fn empty(expected_keys: u64) -> Self {
        let per_period = expected_keys / 3;
        Self {
            ours: filter_for(expected_keys),
            ring: FastbloomRing::new(per_period),
            per_period,
            mix: Mix::new(),
        }
    }

    fn filled(expected_keys: u64) -> Self {
        let mut race = Self::empty(expected_keys);
        for _ in 0..PERIODS_TO_FILL {
            race.mix.begin_period();
            let keys = Vec::from_iter(race.mix.new_keys(race.per_period));
            race.fill_period(&keys);
        }
        race
    }

    /// Begins a period with these keys, which are not timed.
    fn fill_period(&mut self, keys: &[impl AsKey + Hash]) {
        next_period();
        self.ours.insert_many(keys);
        self.ring.fill(keys.iter().map(hash));
    }

    fn contains(&self, keys: &[u64]) -> [f64; 2] {
        let ring = &self.ring;
        let mut ours = |keys: &[u64]| count(keys, |key| self.ours.contains(key));
        let mut peers = |keys: &[u64]| count(keys, |&key| ring.contains(ring.rotate(), hash(key)));
        best(keys, PER_TURN, 100, [&mut ours, &mut peers])
    }

    fn insert<K: AsKey + Hash>(&self, keys: &[K], per_turn: usize, new_percent: usize) -> [f64; 2] {
        let ring = &self.ring;
        let mut ours = |keys: &[K]| count(keys, |key| self.ours.insert(key));
        let mut peers = |keys: &[K]| count(keys, |key| ring.insert(ring.rotate(), hash(key)));
        best(keys, per_turn, new_percent, [&mut ours, &mut peers])
    }

    /// Inserts new keys and as many repeats.
    fn insert_mix(&mut self, periods: u64) -> [f64; 2] {
        best_period(periods, || {
            self.mix.begin_period();
            let keys = self.mix.draw(2 * self.per_period, self.per_period);
            self.insert(&keys, keys.len(), 50)
        })
    }
}

/// Returns each side's best time. A turn is a whole period, so it includes making or clearing a
/// layer.
fn best_period(periods: u64, mut measure: impl FnMut() -> [f64; 2]) -> [f64; 2] {
    (0..periods).fold([f64::MAX; 2], |best, _| {
        next_period();
        let times = measure();
        [best[0].min(times[0]), best[1].min(times[1])]
    })
}

pub fn million() {
    const BATCH: usize = 256;
    let mut race = Race::filled(MILLION);
    let recent = race.mix.recent();
    let keys = Random::new().draw(&(recent.end - 3 * race.per_period..recent.end), LOOKUPS);
    print("Filter: look up a key", RING, "ns", race.contains(&keys));

    let our_batch = |keys: &[u64]| race.ours.contains_many(keys).into_iter().filter(|&is_in| is_in).count();
    let peers_batch = |keys: &[u64]| {
        let newest = race.ring.rotate();
        count(keys, |&key| race.ring.contains(newest, hash(key)))
    };
    let mut ours = |keys: &[u64]| keys.chunks(BATCH).map(our_batch).sum();
    let mut peers = |keys: &[u64]| keys.chunks(BATCH).map(peers_batch).sum();
    print(
        "Filter: look up 256 keys at once",
        RING,
        "ns",
        best(&keys, PER_TURN, 100, [&mut ours, &mut peers]),
    );

    let keys = Random::new().draw(&recent, LOOKUPS);
    print("Filter: look up a recent key", RING, "ns", race.contains(&keys));
    print("Filter: insert, 50 % repeats", RING, "ns", race.insert_mix(4));
}

/// No benchmark can move the default clock on, so this restores a filter that has had its periods.
pub fn with_default_clock() {
    let mut race = Race::filled(MILLION);
    let snapshot = race.ours.snapshot().unwrap();
    race.ours = LayeredBloomFilter::builder(MILLION, WINDOW, RATE).restore(&snapshot).unwrap();
    let keys = Random::new().draw(&race.mix.recent(), LOOKUPS);
    print("Filter, default clock: look up a recent key", RING, "ns", race.contains(&keys));
}

pub fn small() {
    print("Filter for 10,000 keys: insert, 50 % repeats", RING, "ns", Race::filled(10_000).insert_mix(200));
}

/// A million UUIDs, of which a few come all the time and most are rare. Unlike a mix, this stream
/// also renews keys of earlier periods.
pub fn strings() {
    let uuids = |numbers: Vec<u64>| -> Vec<String> {
        numbers.into_iter().map(|number| format!("00000000-0000-4000-8000-{number:012x}")).collect()
    };
    let mut race = Race::empty(MILLION);
    let mut zipf = Zipf::new(MILLION);
    for _ in 0..PERIODS_TO_FILL {
        let mut numbers = zipf.draw(race.per_period);
        numbers.sort_unstable();
        numbers.dedup();
        race.fill_period(&uuids(numbers));
    }
    let times = best_period(3, || {
        let keys = uuids(zipf.draw(race.per_period));
        race.insert(&keys, keys.len(), 100 - Zipf::REPEAT_PERCENT)
    });
    print("Filter: insert UUID strings, Zipf", RING, "ns", times);
}

/// New keys, beside the fastest ring that serves only one thread.
pub fn new_keys() {
    let filter = filter_for(MILLION);
    let mut ring = SbbfRing::new(MILLION / 3);
    let mut mix = Mix::new();
    let mut ours = |keys: &[u64]| count(keys, |key| filter.insert(key));
    let mut peers = |keys: &[u64]| count(keys, |&key| ring.insert(hash(key)));
    let mut period = || {
        let keys = Vec::from_iter(mix.new_keys(MILLION / 3));
        [turn(&mut ours, &keys, 100), turn(&mut peers, &keys, 100)]
    };
    best_period(PERIODS_TO_FILL, &mut period);
    print("Filter: insert a new key", "sbbf-rs in a ring", "ns", best_period(6, period));
}

/// Returns a filter and a cuckoo filter that have had a steady stream of a million keys a window.
fn filled_with_cuckoo() -> (LayeredBloomFilter, Cuckoo, Mix) {
    let (filter, cuckoo, mut mix) = (filter_for(MILLION), Cuckoo::fastest(4 * MILLION / 3), Mix::new());
    for _ in 0..PERIODS_TO_FILL {
        next_period();
        cuckoo.end_period();
        mix.begin_period();
        let keys = mix.new_keys(MILLION / 3);
        filter.insert_many(keys.clone());
        keys.for_each(|key| _ = cuckoo.insert(key));
    }
    (filter, cuckoo, mix)
}

/// The peer reads no clock. Its turn of inserts includes the scan that expires its keys.
pub fn beside_cuckoo() {
    let (filter, cuckoo, mut mix) = filled_with_cuckoo();
    let recent = mix.recent();
    let keys = Random::new().draw(&(recent.end - MILLION..recent.end), LOOKUPS / 2);
    let mut ours = |keys: &[u64]| count(keys, |key| filter.contains(key));
    let mut peers = |keys: &[u64]| count(keys, |&key| cuckoo.contains(key));
    print("Filter: look up a key", CUCKOO, "ns", best(&keys, PER_TURN, 100, [&mut ours, &mut peers]));

    let mut ours = |keys: &[u64]| count(keys, |key| filter.insert(key));
    let mut peers = |keys: &[u64]| {
        cuckoo.end_period();
        count(keys, |&key| cuckoo.insert(key))
    };
    let times = best_period(3, || {
        mix.begin_period();
        let keys = mix.draw(2 * MILLION / 3, MILLION / 3);
        [turn(&mut ours, &keys, 50), turn(&mut peers, &keys, 50)]
    });
    print("Filter: insert, 50 % repeats", CUCKOO, "ns", times);
}

/// Lets two threads insert half of `keys` each, and returns how many were new.
fn on_two_threads(keys: &[u64], insert: impl Fn(u64) -> bool + Sync) -> usize {
    let arrived = AtomicUsize::new(0);
    let insert_all = |half: &[u64]| {
        // Spins, because a thread that slept may wake on the other's processor.
        arrived.fetch_add(1, Relaxed);
        while arrived.load(Relaxed) < 2 {
            std::hint::spin_loop();
        }
        count(half, |&key| insert(key))
    };
    let (first, second) = keys.split_at(keys.len() / 2);
    std::thread::scope(|scope| {
        let other = scope.spawn(|| insert_all(second));
        insert_all(first) + other.join().unwrap()
    })
}

/// A time is for one key of either thread.
pub fn two_threads() {
    let Race { ours, ring, per_period, mut mix } = Race::filled(MILLION);
    let mut ours = |keys: &[u64]| on_two_threads(keys, |key| ours.insert(key));
    let mut peers = |keys: &[u64]| on_two_threads(keys, |key| ring.insert(ring.rotate(), hash(key)));
    let times = best_period(8, || {
        let keys = Vec::from_iter(mix.new_keys(per_period));
        [turn(&mut ours, &keys, 100), turn(&mut peers, &keys, 100)]
    });
    print("Filter: insert a new key, on two threads", RING, "ns", times);
}

/// Returns the most bits that a filter takes for each key of a window, in its third and its fourth
/// window. `keys` returns those of the next period.
fn bits_for_a_key(mut keys: impl FnMut() -> Range<u64>) -> f64 {
    let filter = filter_for(MILLION);
    let bytes_after_period = |_| {
        next_period();
        filter.insert_many(keys());
        filter.memory_bytes()
    };
    let bytes: Vec<_> = (0..12).map(bytes_after_period).collect();
    assert_eq!(filter.lost_keys(), 0);
    (8 * bytes[6..].iter().max().unwrap()) as f64 / MILLION as f64
}

pub fn memory() {
    let mut mix = Mix::new();
    let of_ring = FastbloomRing::new(MILLION / 3).bits() as f64 / MILLION as f64;
    print("Filter: memory for a key", RING, "bits", [bits_for_a_key(|| mix.new_keys(MILLION / 3)), of_ring]);

    // Such a key is in each layer of a filter, but only once in a cuckoo filter.
    let cuckoo = Cuckoo::smallest(MILLION);
    assert!((0..MILLION).filter(|&key| !cuckoo.insert(key)).count() as f64 <= RATE * MILLION as f64);
    let bits = [bits_for_a_key(|| 0..MILLION), cuckoo.bits() as f64 / MILLION as f64];
    print("Filter: memory for a key that keeps coming", CUCKOO, "bits", bits);
}
