//! Measures both types on one thread and on two. A result is the time of one call in one thread, in
//! the best round.

use crate::clock::{WINDOW, next_period, since};
use crate::common::threads::in_rounds;
use crate::common::turns::Results;
use crate::common::{RATE, Round, STRANGERS, quick, xxh3};
use crate::governors::WithMoka;
use crate::rings::FastbloomRing;
use std::hint::black_box;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;
use tollgate::{KeyLimiter, LayeredBloomFilter, Quota};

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

pub fn filter() -> Results {
    let start = Instant::now();
    let ours = LayeredBloomFilter::builder(3 * PER_LAYER, WINDOW, RATE).clock(move || since(start));
    let ours = ours.build().unwrap();
    let ring = FastbloomRing::new(PER_LAYER);
    // After six periods, nothing is left of the exact set of the first keys.
    for layer in (0..6).rev() {
        next_period();
        for key in layer * PER_LAYER..(layer + 1) * PER_LAYER {
            ours.insert(key);
            ring.insert(ring.rotate(), xxh3(key));
        }
    }
    let keys = Keys::Below(PER_LAYER);
    let known =
        race("filter_known", keys, |key| !ours.insert(key), |key| !ring.insert(ring.rotate(), xxh3(key)));
    let absent = race(
        "filter_absent",
        keys,
        |key| !ours.contains(!key),
        |key| !ring.contains(ring.rotate(), xxh3(!key)),
    );
    next_period();
    let new =
        race("filter_new", Keys::Fresh, |key| ours.insert(key), |key| ring.insert(ring.rotate(), xxh3(key)));
    [known, absent, new].concat()
}

pub fn limiter() -> Results {
    const ACTIVE: u64 = TENANTS * KEYS_PER_TENANT;
    let names: Vec<_> = (0..TENANTS).map(|tenant| format!("tenant-{tenant}")).collect();
    let tenant = |key: u64| names[(key % TENANTS) as usize].as_str();
    let filled = |per_hour: u32| {
        let limiter = KeyLimiter::builder().quota(Quota::per_hour(per_hour.into(), 1.0).unwrap());
        let limiter = limiter.build().unwrap();
        let pair = WithMoka::new(per_hour, 400_000);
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
