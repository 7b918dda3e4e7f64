//! Measures a filter that has had a steady stream of its expected keys for more than a window.
//!
//! The filters' answers are counted, so a stream with another share of repeats than it claims
//! panics.

use crate::clock::{WINDOW, next_period, since};
use crate::common::turns::{REQUEST, Results};
use crate::common::{RATE, Random, STRANGERS, quick, xxh3};
use crate::rings::{FastbloomRing, ProbabilisticRing, SbbfRing};
use crate::streams::{Mix, Zipf};
use crate::timer::Timer;
use std::hint::black_box;
use std::time::{Instant, UNIX_EPOCH};
use tollgate::{AsKey, LayeredBloomFilter};

const MILLION: u64 = 1_000_000;
/// In the last of so many periods, a filter drops its first layer.
const PERIODS_TO_FILL: u64 = 5;
const KEYS_PER_TURN: usize = 1 << 15;
/// A result's name, the call, and the percentage of repeats.
const MIXES: [(&str, Call, u64); 4] = [
    ("repeats_50", Call::Insert, 50),
    ("repeats_90", Call::Insert, 90),
    ("repeats_50_many", Call::InsertMany, 50),
    ("repeats_90_many", Call::InsertMany, 90),
];
const ONLY_NEW: [(&str, Call, u64); 2] = [("new", Call::Insert, 0), ("new_many", Call::InsertMany, 0)];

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

    /// Gets ready for a stream with these keys. This is not timed.
    fn prepare(&mut self, _call: Call, _keys: &[K]) {}

    /// Adds the first keys of a period in the fastest way.
    fn fill(&mut self, keys: &[K]) {
        for request in keys.chunks(REQUEST) {
            self.handle(Call::InsertMany, request);
        }
    }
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

/// A filter with its default clock. No benchmark can move that clock on, so a filter with a
/// replaced clock lives through the periods, and each stream runs on a restored copy of it.
struct DefaultClock {
    expected_keys: u64,
    original: LayeredBloomFilter,
    copy: Option<LayeredBloomFilter>,
}

impl DefaultClock {
    fn new(expected_keys: u64) -> Self {
        // A restore goes on at the time of the snapshot if that is ahead of the system's date.
        let start = Instant::now();
        let ahead = UNIX_EPOCH.elapsed().unwrap() + WINDOW;
        let builder = LayeredBloomFilter::builder(expected_keys, WINDOW, RATE);
        Self {
            expected_keys,
            original: builder.clock(move || ahead + since(start)).build().unwrap(),
            copy: None,
        }
    }
}

impl<K: Key> Contestant<K> for DefaultClock {
    fn handle(&mut self, call: Call, keys: &[K]) -> usize {
        self.copy.as_mut().unwrap().handle(call, keys)
    }

    fn prepare(&mut self, call: Call, keys: &[K]) {
        let builder = LayeredBloomFilter::builder(self.expected_keys, WINDOW, RATE);
        self.copy = Some(builder.restore(&self.original.snapshot().unwrap()).unwrap());
        self.original.handle(call, keys);
    }

    fn fill(&mut self, keys: &[K]) {
        self.original.fill(keys);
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

    fn fill(&mut self, keys: &[K]) {
        FastbloomRing::fill(self, keys.iter().map(K::hash_for_peer));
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

fn keys_of<K: Key>(numbers: impl IntoIterator<Item = u64>) -> Vec<K> {
    numbers.into_iter().map(K::numbered).collect()
}

fn short_turns() -> usize {
    if quick() { 1 } else { 16 }
}

/// Tollgate and the rings, which all get the same keys.
struct Race<K> {
    contestants: [(&'static str, Box<dyn Contestant<K>>); 3],
    /// A third of the expected keys.
    per_period: u64,
    mix: Mix,
    timer: Timer,
}

impl<K: Key> Race<K> {
    fn new(expected_keys: u64) -> Self {
        let expected_keys = if quick() { expected_keys.min(100_000) } else { expected_keys };
        let per_period = expected_keys / 3;
        Self {
            contestants: [
                ("tollgate", Box::new(filter_for(expected_keys))),
                ("fastbloom", Box::new(FastbloomRing::new(per_period))),
                ("sbbf", Box::new(SbbfRing::new(per_period))),
            ],
            per_period,
            mix: Mix::new(),
            timer: Timer::default(),
        }
    }

    /// Begins a period with these keys, which are not timed.
    fn fill_period(&mut self, keys: &[K]) {
        next_period();
        for (_, filter) in &mut self.contestants {
            filter.fill(keys);
        }
    }

    fn fill_periods(&mut self, periods: u64, keys_per_period: u64) {
        for _ in 0..periods {
            self.mix.begin_period();
            let keys = keys_of(self.mix.new_keys(keys_per_period));
            self.fill_period(&keys);
        }
    }

    /// In each turn, `true_percent` of the answers must be true.
    fn measure(&mut self, name: &str, call: Call, keys: &[K], per_turn: usize, true_percent: u64) {
        let expected_true = per_turn * true_percent as usize / 100;
        for (contestant, filter) in &mut self.contestants {
            filter.prepare(call, keys);
            for turn in keys.chunks(per_turn) {
                let mut handle = |keys: &[K]| filter.handle(call, keys);
                self.timer.mixed_turn(format!("{name}/{contestant}"), turn, expected_true, &mut handle);
            }
        }
    }

    /// A turn is a whole period, so it includes making or clearing a layer.
    fn insert_whole_periods(&mut self, (name, call, repeat_percent): (&str, Call, u64)) {
        let new_percent = 100 - repeat_percent;
        let calls = self.per_period * 100 / new_percent;
        let periods = if quick() { 1 } else { (MILLION / calls).max(3) };
        for _ in 0..periods {
            next_period();
            self.mix.begin_period();
            let keys = keys_of(self.mix.draw(calls, self.per_period));
            self.measure(name, call, &keys, keys.len(), new_percent);
        }
    }

    fn insert_within_period(&mut self, (name, call, repeat_percent): (&str, Call, u64)) {
        let new_percent = 100 - repeat_percent;
        // The turns of all streams together must not overfill the period.
        let calls = (KEYS_PER_TURN as u64).min(self.per_period / 10);
        let keys = keys_of((0..short_turns()).flat_map(|_| self.mix.draw(calls, calls * new_percent / 100)));
        self.measure(name, call, &keys, calls as usize, new_percent);
    }

    /// The calls that add no key.
    fn look_up(&mut self) {
        let recent = self.mix.recent();
        let window = recent.end - 3 * self.per_period..recent.end;
        let strangers = STRANGERS..2 * STRANGERS;
        let mut random = Random(1);
        for (name, call, range, true_percent) in [
            ("present", Call::Contains, &window, 100),
            ("present_many", Call::ContainsMany, &window, 100),
            ("recent", Call::Contains, &recent, 100),
            ("absent", Call::Contains, &strangers, 0),
            ("absent_many", Call::ContainsMany, &strangers, 0),
            ("known", Call::Insert, &recent, 0),
            ("known_many", Call::InsertMany, &recent, 0),
        ] {
            let keys = keys_of((0..short_turns() * KEYS_PER_TURN).map(|_| random.within(range)));
            self.measure(name, call, &keys, KEYS_PER_TURN, true_percent);
        }
    }
}

/// Streams whose keys are all new, all known or all absent.
pub fn calls<K: Key>(comparison: &str, expected_keys: u64) -> Results {
    let mut race = Race::<K>::new(expected_keys);
    race.fill_periods(PERIODS_TO_FILL, race.per_period);
    for stream in ONLY_NEW {
        race.insert_whole_periods(stream);
    }
    race.look_up();
    race.timer.results(comparison)
}

/// Random mixes of new keys and repeats.
pub fn mixed(comparison: &str, expected_keys: u64) -> Results {
    let mut race = Race::<u64>::new(expected_keys);
    race.fill_periods(PERIODS_TO_FILL, race.per_period);
    for stream in MIXES {
        race.insert_whole_periods(stream);
    }
    race.timer.results(comparison)
}

/// Two of those streams with Tollgate's default clock, while the peers read `Instant` as before.
pub fn with_default_clock() -> Results {
    let mut race = Race::<u64>::new(MILLION);
    race.contestants[0].1 = Box::new(DefaultClock::new(3 * race.per_period + 1));
    race.fill_periods(PERIODS_TO_FILL, race.per_period);
    race.insert_whole_periods(MIXES[0]);
    let (recent, mut random) = (race.mix.recent(), Random(1));
    let keys = keys_of((0..short_turns() * KEYS_PER_TURN).map(|_| random.within(&recent)));
    race.measure("recent", Call::Contains, &keys, KEYS_PER_TURN, 100);
    race.timer.results("default_clock")
}

/// The streams of [`calls`] and [`mixed`] in filters for 30 million keys. Whole periods would take
/// minutes, so the turns are short and begin in the middle of a period. They leave out making or
/// clearing a layer.
pub fn large() -> Results {
    let mut race = Race::<u64>::new(30 * MILLION);
    race.fill_periods(PERIODS_TO_FILL - 1, race.per_period);
    race.fill_periods(1, race.per_period / 2);
    for stream in ONLY_NEW.into_iter().chain(MIXES) {
        race.insert_within_period(stream);
    }
    race.look_up();
    race.timer.results("large")
}

/// A million UUIDs, of which a few come all the time and most are rare. Unlike a mix, this stream
/// also renews keys of earlier periods. A turn is a whole period.
pub fn zipf() -> Results {
    let mut race = Race::<String>::new(MILLION);
    let mut zipf = Zipf::new(3 * race.per_period);
    for _ in 0..PERIODS_TO_FILL {
        let mut numbers = zipf.draw(race.per_period);
        numbers.sort_unstable();
        numbers.dedup();
        race.fill_period(&keys_of(numbers));
    }
    for _ in 0..if quick() { 1 } else { 3 } {
        for (name, call) in [("zipf", Call::Insert), ("zipf_many", Call::InsertMany)] {
            next_period();
            let keys = keys_of(zipf.draw(race.per_period));
            race.measure(name, call, &keys, keys.len(), 100 - Zipf::REPEAT_PERCENT);
        }
    }
    race.timer.results("strings")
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
