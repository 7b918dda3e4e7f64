//! Measures `LayeredBloomFilter` and `KeyLimiter` as they are called, with the clock and the hash,
//! on one thread and on two. A result is the time of one call in one thread, in the best round.

mod common;

use common::threads::in_rounds;
use common::turns::{compare, Results};
use common::{quick, xxh3, Round, RATE, STRANGERS};
use fastbloom::AtomicBloomFilter;
use foldhash::fast::RandomState as FastHash;
use governor::{clock::DefaultClock, state::keyed::DashMapStateStore, RateLimiter};
use std::hash::BuildHasher;
use std::hint::black_box;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};
use tollgate::{KeyLimiter, LayeredBloomFilter, Quota};

const WINDOW: Duration = Duration::from_secs(3600);
const PERIOD_SECONDS: u64 = WINDOW.as_secs() / 3;
const PER_LAYER: u64 = 250_000;
const TENANTS: u64 = 1_000;
const KEYS_PER_TENANT: u64 = 100;

#[derive(Clone, Copy)]
enum Keys {
    /// The keys below this number, in random order.
    Below(u64),
    /// Each key comes once. All rounds together bring fewer than a layer holds.
    Fresh,
}

impl Keys {
    /// Calls of each thread in one turn. Keys that come again need many to fill the caches.
    fn calls(self) -> u64 {
        match self {
            Self::Below(_) => 50_000,
            Self::Fresh => 5_000,
        }
    }
}

/// One turn of a contestant. `call` returns whether the answer was the expected one.
fn turn(keys: Keys, call: impl Fn(u64) -> bool + Sync) -> impl Fn(usize, &mut Round<'_, u64>) + Sync {
    let fresh = AtomicU64::new(STRANGERS);
    let calls = keys.calls();
    move |_, order| {
        let first = fresh.fetch_add(calls, Relaxed);
        let wrong = match keys {
            Keys::Below(_) => (0..calls).filter(|_| !call(black_box(order.next()))).count(),
            Keys::Fresh => (first..first + calls).filter(|&key| !call(black_box(key))).count(),
        };
        // False positives, and tokens that have come meanwhile.
        assert!(wrong as u64 <= calls / 100, "{wrong} of {calls} answers are not the expected one");
    }
}

fn race(
    name: &str,
    keys: Keys,
    ours: impl Fn(u64) -> bool + Sync,
    peers: impl Fn(u64) -> bool + Sync,
) -> Results {
    let ours = turn(keys, ours);
    let peers = turn(keys, peers);
    let count = if let Keys::Below(count) = keys { count } else { 0 };
    let rounds = if quick() { 1 } else { 8 };
    let times = in_rounds(rounds, count, [(1, &ours), (2, &ours), (1, &peers), (2, &peers)]);
    let result = |(phase, contestant): (usize, &str)| {
        let best = times.iter().map(|round| round[phase]).fold(f64::INFINITY, f64::min);
        (format!("{name}/{contestant}"), best / keys.calls() as f64)
    };
    ["tollgate", "tollgate_two", "peer", "peer_two"].into_iter().enumerate().map(result).collect()
}

/// Moves the clocks of both filters on, so that their older layers can be filled.
static SKIPPED_SECONDS: AtomicU64 = AtomicU64::new(0);

fn since(start: Instant) -> Duration {
    start.elapsed() + Duration::from_secs(SKIPPED_SECONDS.load(Relaxed))
}

/// The peer of the filter. It hashes a key once, and takes no lock. Unlike Tollgate it cannot grow,
/// may call a key new in two threads, and may lose one while a layer is cleared.
struct Ring {
    layers: [AtomicBloomFilter; 4],
    start: Instant,
    period: AtomicU64,
}

impl Ring {
    fn new() -> Self {
        let layer = |_| AtomicBloomFilter::with_false_pos(RATE / 4.0).expected_items(PER_LAYER as usize);
        Self { layers: std::array::from_fn(layer), start: Instant::now(), period: AtomicU64::new(0) }
    }

    /// The index of the newest layer.
    #[inline]
    fn rotate(&self) -> usize {
        let period = since(self.start).as_secs() / PERIOD_SECONDS;
        if period > self.period.load(Relaxed) {
            for skipped in self.period.fetch_max(period, Relaxed)..period {
                self.layers[(skipped as usize + 1) % 4].clear();
            }
        }
        period as usize % 4
    }

    #[inline]
    fn contains(&self, key: u64) -> bool {
        self.rotate();
        let hash = xxh3(key);
        self.layers.iter().any(|layer| layer.contains_hash(hash))
    }

    #[inline]
    fn insert(&self, key: u64) -> bool {
        let newest = self.rotate();
        let hash = xxh3(key);
        // Reads first, so that a known key writes nothing.
        if self.layers[newest].contains_hash(hash) {
            return false;
        }
        self.layers[newest].insert_hash(hash);
        !(1..4).any(|step| self.layers[(newest + step) % 4].contains_hash(hash))
    }
}

fn filter() -> Results {
    let start = Instant::now();
    let ours = LayeredBloomFilter::builder(3 * PER_LAYER, WINDOW, RATE).clock(move || since(start));
    let ours = ours.build().unwrap();
    let ring = Ring::new();
    let next_period = || SKIPPED_SECONDS.fetch_add(PERIOD_SECONDS, Relaxed);
    // After six periods, nothing is left of the exact set of the first keys.
    for layer in (0..6).rev() {
        next_period();
        for key in layer * PER_LAYER..(layer + 1) * PER_LAYER {
            ours.insert(key);
            ring.insert(key);
        }
    }
    let keys = Keys::Below(PER_LAYER);
    let known = race("filter_known", keys, |key| !ours.insert(key), |key| !ring.insert(key));
    let absent = race("filter_absent", keys, |key| !ours.contains(!key), |key| !ring.contains(!key));
    next_period();
    let new = race("filter_new", Keys::Fresh, |key| ours.insert(key), |key| ring.insert(key));
    [known, absent, new].concat()
}

/// The peer of the limiter. It stores a hash of tenant and key, so a look-up allocates nothing.
struct Pair {
    hash: FastHash,
    active: moka::sync::Cache<u64, (), FastHash>,
    quotas: RateLimiter<u64, DashMapStateStore<u64, FastHash>, DefaultClock>,
}

impl Pair {
    fn new(per_hour: u32) -> Self {
        let hash = FastHash::default();
        let cache = moka::sync::Cache::builder().time_to_idle(WINDOW);
        let quota = governor::Quota::per_hour(per_hour.try_into().unwrap());
        Self {
            active: cache.initial_capacity(400_000).build_with_hasher(hash.clone()),
            quotas: RateLimiter::dashmap_with_hasher(quota, hash.clone()),
            hash,
        }
    }

    #[inline]
    fn check(&self, tenant: &str, key: u64) -> bool {
        let both = self.hash.hash_one((tenant, key));
        if self.active.get(&both).is_some() {
            return true;
        }
        let passes = self.quotas.check_key(&self.hash.hash_one(tenant)).is_ok();
        if passes {
            self.active.insert(both, ());
        }
        passes
    }
}

fn limiter() -> Results {
    const ACTIVE: u64 = TENANTS * KEYS_PER_TENANT;
    let names: Vec<_> = (0..TENANTS).map(|tenant| format!("tenant-{tenant}")).collect();
    let tenant = |key: u64| names[(key % TENANTS) as usize].as_str();
    let filled = |per_hour: u32| {
        let limiter = KeyLimiter::builder().quota(Quota::per_hour(per_hour.into(), 1.0).unwrap());
        let limiter = limiter.build().unwrap();
        let pair = Pair::new(per_hour);
        assert!((0..ACTIVE).all(|key| limiter.check(tenant(key), key).is_ok()));
        assert!((0..ACTIVE).all(|key| pair.check(tenant(key), key)));
        (move |key| limiter.check(tenant(key), key).is_ok(), move |key| pair.check(tenant(key), key))
    };
    let (ours, peers) = filled(KEYS_PER_TENANT as u32);
    let known = race("limiter_known", Keys::Below(ACTIVE), &ours, &peers);
    let refused = race("limiter_refused", Keys::Fresh, |key| !ours(key), |key| !peers(key));
    let (ours, peers) = filled(1_000);
    [known, refused, race("limiter_new", Keys::Fresh, ours, peers)].concat()
}

fn main() {
    compare("simple", &[("filter", filter), ("limiter", limiter)]);
}
