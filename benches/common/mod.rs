//! What the benchmarks share: engines with full layers, random orders, a filter that never forgets,
//! and where results go.
#![allow(dead_code, reason = "each benchmark uses its part")]

pub mod threads;
pub mod turns;

use std::fmt::Debug;
use std::hash::{BuildHasherDefault, Hasher};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::{Arc, Barrier};
use tollgate::{Config, ConfigBuilder, Decision, Engine, Principal, Quota, Stats};

/// The false-positive rate P.
pub const RATE: f64 = 0.001;
/// The layer count L.
pub const LAYERS: u64 = 4;
/// The layer period W/L under the default window.
pub const PERIOD: u64 = 3_600_000 / LAYERS;
/// IDs from here on were never recorded.
pub const STRANGERS: u64 = 1 << 40;

/// Whether this is a smoke run, which checks that all works and not how fast.
pub fn quick() -> bool {
    std::env::var_os("QUICK").is_some_and(|value| value != "0" && !value.is_empty())
}

/// The default settings with a seed and room for anything measured here.
pub fn roomy() -> ConfigBuilder {
    Config::builder().seed(42).false_positive_rate(RATE).max_memory_bytes(1 << 33)
}

/// One principal and a moment of its time.
pub struct Gate {
    pub engine: Engine,
    pub alice: Principal,
    pub now: u64,
}

impl Gate {
    pub fn new(config: ConfigBuilder) -> Self {
        let engine = Engine::new(config.build().unwrap());
        let alice = engine.intern("alice", 0);
        Self { engine, alice, now: 0 }
    }

    /// `per_layer` IDs in each of the four layers, as after some hours, when the exact set of the
    /// first 64 IDs is gone. Layer `i`, counted from the newest, holds the IDs from `i * per_layer`
    /// on.
    pub fn full(per_layer: u64) -> Self {
        let quota = Quota::per_hour((per_layer * LAYERS) as f64, 1.0).unwrap();
        let mut gate = Self::new(roomy().default_quota(Some(quota)));
        gate.outgrow_the_small_set();
        for layer in (0..LAYERS).rev() {
            gate.remember(layer * per_layer..(layer + 1) * per_layer);
            gate.now += PERIOD;
        }
        gate.now -= PERIOD;
        assert_eq!(gate.stats().layers, LAYERS);
        gate
    }

    /// Moves on to the first period in which nothing is left of the exact set.
    pub fn outgrow_the_small_set(&mut self) {
        for _ in 0..=LAYERS {
            self.remember(STRANGERS - 65..STRANGERS);
            self.now += PERIOD;
        }
    }

    pub fn remember(&self, pids: impl IntoIterator<Item = u64>) {
        for pid in pids {
            assert_eq!(self.engine.remember(&self.alice, pid, self.now), Decision::Known);
        }
    }

    #[inline]
    pub fn track(&self, pid: u64) -> Decision {
        self.engine.track(&self.alice, pid, self.now)
    }

    /// Calls `track` for an ID that must be known. The ID must not be due to be recorded again,
    /// because that would be another path.
    #[inline]
    pub fn known(&self, pid: u64) {
        assert_eq!(self.track(pid), Decision::Known);
    }

    pub fn stats(&self) -> Stats {
        self.engine.stats(&self.alice, self.now)
    }
}

/// Starts threads that use an engine once, and then sleep until the process ends. Whoever replaces
/// a principal looks at each of them, in case it is reading the old one.
pub fn sleep_in_other_threads(sleepers: usize) {
    let gate = Arc::new(Gate::new(roomy()));
    sleep_after(sleepers, move || assert!(!gate.engine.contains(&gate.alice, 0, gate.now)));
}

/// Starts threads that make one call, and then sleep until the process ends.
pub fn sleep_after(sleepers: usize, call: impl Fn() + Clone + Send + 'static) {
    let ready = Arc::new(Barrier::new(sleepers + 1));
    for _ in 0..sleepers {
        let call = call.clone();
        let ready = Arc::clone(&ready);
        std::thread::spawn(move || {
            call();
            ready.wait();
            loop {
                std::thread::park();
            }
        });
    }
    ready.wait();
}

/// The memory of this process, on Linux.
pub fn resident_bytes() -> f64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
    line.trim().trim_end_matches(" kB").parse::<f64>().unwrap() * 1024.0
}

/// xorshift64.
pub struct Random(pub u64);

impl Random {
    pub fn below(&mut self, limit: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % limit
    }

    pub fn within(&mut self, range: &Range<u64>) -> u64 {
        range.start + self.below(range.end - range.start)
    }
}

/// The items in random order, so that what does not fit into a cache misses it, as in a host.
pub fn shuffled<T>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().collect();
    let mut random = Random(0x9e37_79b9_7f4a_7c15);
    for i in (1..items.len()).rev() {
        items.swap(i, random.below(i as u64 + 1) as usize);
    }
    items
}

/// The items, over and over.
pub struct Round<'a, T> {
    items: &'a [T],
    next: usize,
}

impl<'a, T: Copy> Round<'a, T> {
    pub fn new(items: &'a [T]) -> Self {
        Self { items, next: 0 }
    }

    #[inline]
    pub fn next(&mut self) -> T {
        let item = self.items[self.next];
        self.next += 1;
        if self.next == self.items.len() {
            self.next = 0;
        }
        item
    }
}

/// The peer to compare with: fastbloom's atomic filter at P, with the IDs below `count`. It never
/// forgets an ID. It gets XXH3, because its default hash, SipHash, is slower.
pub fn fastbloom(count: u64) -> fastbloom::AtomicBloomFilter<BuildHasherDefault<Xxh3>> {
    let filter = fastbloom::AtomicBloomFilter::with_false_pos(RATE)
        .hasher(BuildHasherDefault::<Xxh3>::default())
        .expected_items(count as usize);
    (0..count).for_each(|pid| {
        filter.insert(&pid);
    });
    filter
}

/// Seeded XXH3 of one u64.
#[derive(Default)]
pub struct Xxh3(u64);

impl Hasher for Xxh3 {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, _: &[u8]) {
        unreachable!("IDs are u64");
    }

    #[inline]
    fn write_u64(&mut self, id: u64) {
        self.0 = xxh3(id);
    }
}

#[inline]
pub fn xxh3(id: u64) -> u64 {
    xxhash_rust::xxh3::xxh3_64_with_seed(&id.to_le_bytes(), 42)
}

/// The directory that cargo builds into.
pub fn target_dir() -> PathBuf {
    PathBuf::from(env!("CARGO_TARGET_TMPDIR")).parent().unwrap().to_owned()
}

/// Writes the results of a benchmark to `target/bench/<name>.json` for the report, and prints them.
pub fn publish<T: Clone + Debug + Into<serde_json::Value>>(name: &str, values: &[(String, T)]) {
    let dir = target_dir().join("bench");
    std::fs::create_dir_all(&dir).unwrap();
    let map: serde_json::Map<_, _> =
        values.iter().map(|(key, value)| (key.clone(), value.clone().into())).collect();
    let text = serde_json::to_string_pretty(&serde_json::Value::Object(map)).unwrap();
    std::fs::write(dir.join(format!("{name}.json")), text).unwrap();
    for (key, value) in values {
        println!("{name}/{key}: {value:.2?}");
    }
}

pub fn median(values: &mut [f64]) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}
