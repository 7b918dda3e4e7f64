//! Measures each way of a key through the engine, beside its peers.
//!
//! Every answer is checked, so a benchmark that takes another path than its name says panics.
//! common/turns.rs has the method. `cargo bench --bench track -- refused` runs one comparison.

mod common;

use common::turns::{REQUEST, Results, compare, drawn_from, key_count, take_turns};
use common::{Gate, fastbloom, quick, resident_bytes, roomy, sleep_in_other_threads, xxh3};
use common::{LAYERS, PERIOD, RATE, Random, STRANGERS};
use foldhash::fast::RandomState as FastHash;
use std::hint::black_box;
use tollgate::{Config, Decision, Quota};

/// Keys of a layer, where only one size is measured.
const PER_LAYER: u64 = 250_000;

fn each_known(gate: &Gate, keys: &[u64]) {
    keys.iter().for_each(|&key| gate.known(black_box(key)));
}

/// Keys of the newest of four full layers. The peers hold the keys of all four.
fn known_at(per_layer: u64) -> Results {
    let gate = Gate::full(per_layer);
    let before = gate.stats();
    let atomic = fastbloom(LAYERS * per_layer);
    // 17 bits for a key give the same false-positive rate.
    let mut parquet = sbbf_rs_safe::Filter::new(17, (LAYERS * per_layer) as usize);
    (0..LAYERS * per_layer).for_each(|key| _ = parquet.insert_hash(xxh3(key)));
    let mut decisions = [Decision::Known; REQUEST];
    let mut many = |keys: &[u64]| {
        gate.engine.track_many(&gate.alice, keys, gate.now, &mut decisions);
        assert!(decisions.iter().all(|&decision| decision == Decision::Known));
    };
    let mut pinned = |keys: &[u64]| {
        let mut alice = gate.engine.pin(&gate.alice, gate.now);
        keys.iter().for_each(|&key| assert_eq!(alice.track(black_box(key)), Decision::Known));
    };
    let mut results = take_turns(
        &format!("known_{per_layer}"),
        &drawn_from(&(0..per_layer).collect::<Vec<_>>()),
        &mut [
            ("many", &mut many),
            ("fastbloom", &mut |keys| keys.iter().for_each(|&key| assert!(atomic.contains(&black_box(key))))),
            ("pinned", &mut pinned),
            ("sbbf", &mut |keys| {
                keys.iter().for_each(|&key| assert!(parquet.contains_hash(xxh3(black_box(key)))));
            }),
            ("single", &mut |keys| each_known(&gate, keys)),
        ],
    );
    let after = gate.stats();
    assert_eq!(after.admitted + after.throttled, 0);
    assert_eq!(after.re_recorded, before.re_recorded, "hits that were recorded again");
    let live = (LAYERS * per_layer) as f64;
    results.push((format!("bytes_{per_layer}/tollgate"), after.bytes as f64 / live));
    results.push((format!("bytes_{per_layer}/fastbloom"), atomic.num_bits() as f64 / 8.0 / live));
    results
}

fn known() -> Results {
    [1_000, PER_LAYER].into_iter().flat_map(known_at).collect()
}

/// A comparison of its own, because its filters take seconds to fill.
fn known_large() -> Results {
    known_at(4_000_000)
}

/// A flood: new keys with a spent quota. A refusal must look into each of the four layers.
fn refused() -> Results {
    let gate = Gate::full(PER_LAYER);
    let quota = Quota::per_hour(0.001, 1.0).unwrap();
    gate.engine.set_quota("alice", Some(quota), gate.now).unwrap();
    let admitted = (STRANGERS - 2_000..STRANGERS).filter(|&key| gate.track(key) == Decision::Admitted);
    assert_eq!(admitted.count(), 1, "lowering the quota leaves one token");
    let mut strangers: Vec<_> = (STRANGERS..STRANGERS + 1_000_000).collect();
    strangers.retain(|&key| !gate.engine.contains(&gate.alice, key, gate.now));
    let wrong = 1_000_000 - strangers.len();
    assert!(wrong as f64 <= RATE * 1e6 * 1.2, "{wrong} of 1,000,000 strangers are called known");

    let layers: Vec<_> = (0..LAYERS).map(|_| fastbloom(PER_LAYER)).collect();
    let is_absent = |key: &u64| !layers.iter().any(|layer| layer.contains(key));
    strangers.retain(is_absent);
    let is_refused = |key: u64| matches!(gate.track(key), Decision::Throttled { .. });
    let mut decisions = [Decision::Known; REQUEST];
    let mut many = |keys: &[u64]| {
        gate.engine.track_many(&gate.alice, keys, gate.now, &mut decisions);
        assert!(decisions.iter().all(|decision| matches!(decision, Decision::Throttled { .. })));
    };
    take_turns(
        "refused",
        &drawn_from(&strangers),
        &mut [
            ("single", &mut |keys| keys.iter().for_each(|&key| assert!(is_refused(black_box(key))))),
            ("many", &mut many),
            ("fastbloom", &mut |keys| keys.iter().for_each(|&key| assert!(is_absent(&black_box(key))))),
        ],
    )
}

/// A principal without a quota that gets 250,000 new keys in each period.
struct Newcomers {
    gate: Gate,
    brought: u64,
}

impl Newcomers {
    /// Its layers have grown to their size.
    fn new() -> Self {
        let gate = Gate::new(Config::builder().seed(42).false_positive_rate(RATE));
        let mut newcomers = Self { gate, brought: 0 };
        while newcomers.brought < 2 * LAYERS * PER_LAYER {
            newcomers.one_by_one();
        }
        newcomers
    }

    fn next_request(&mut self) -> [u64; REQUEST] {
        let first = self.brought;
        self.brought += REQUEST as u64;
        self.gate.now = first / PER_LAYER * PERIOD;
        std::array::from_fn(|n| first + n as u64)
    }

    fn one_by_one(&mut self) {
        for key in self.next_request() {
            let _ = black_box(self.gate.track(black_box(key)));
        }
    }

    fn at_once(&mut self) {
        let keys = self.next_request();
        let mut decisions = [Decision::Known; REQUEST];
        self.gate.engine.track_many(&self.gate.alice, &keys, self.gate.now, &mut decisions);
        black_box(&decisions);
    }

    fn check(&self) {
        let stats = self.gate.stats();
        assert_eq!(stats.admitted + stats.known, self.brought);
        assert!(stats.known as f64 <= 2.0 * RATE * self.brought as f64, "{} were known", stats.known);
        assert_eq!(self.gate.engine.totals(self.gate.now).evicted_layers, 0);
    }
}

/// New keys, with the rotations of the layers. The peer is emptied when it is full.
fn new_keys() -> Results {
    let mut single = Newcomers::new();
    let mut many = Newcomers::new();
    let capacity = LAYERS * PER_LAYER;
    let peer = fastbloom(capacity);
    let mut inserted = 0_u64;
    let mut seen = 0_u64;
    let mut insert = |request: &[()]| {
        for () in request {
            if inserted.is_multiple_of(capacity) {
                peer.clear();
            }
            inserted += 1;
            seen += u64::from(peer.insert(&black_box(inserted)));
        }
    };
    // A new key can't come twice, so each contestant makes its own.
    let mut results = take_turns(
        "new",
        &vec![(); key_count()],
        &mut [
            ("single", &mut |_| single.one_by_one()),
            ("many", &mut |_| many.at_once()),
            ("fastbloom", &mut insert),
        ],
    );
    sleep_in_other_threads(100);
    results.extend(take_turns(
        "new_beside_sleepers",
        &vec![(); key_count()],
        &mut [("single", &mut |_| single.one_by_one()), ("many", &mut |_| many.at_once())],
    ));
    single.check();
    many.check();
    assert!(seen as f64 <= 2.0 * RATE * inserted as f64, "{seen} of {inserted} seen");
    results
}

/// 10,000 tenants at their limit of 1,000 keys. A request has keys of one tenant. papaya holds each
/// key with the time at which it last came, and is pinned once for a request.
fn key_limit() -> Results {
    const KEYS: u64 = 1_000;
    let tenants: u64 = if quick() { 100 } else { 10_000 };
    let config = roomy().max_principals(10_001).default_key_limit(Some(KEYS));
    let engine = Gate::new(config).engine;
    let ids: Vec<_> = (0..tenants).map(|tenant| engine.intern(&format!("tenant-{tenant}"), 0)).collect();
    // In the second period, no key is left in an exact set.
    for now in [0, PERIOD] {
        for (first, id) in (0..).step_by(KEYS as usize).zip(&ids) {
            let keys: Vec<_> = (first..first + KEYS).collect();
            engine.track_many(id, &keys, now, &mut [Decision::Known; KEYS as usize]);
        }
    }
    let before = resident_bytes();
    let exact = papaya::HashMap::with_capacity_and_hasher((tenants * KEYS) as usize, FastHash::default());
    (0..tenants * KEYS).for_each(|key| _ = exact.pin().insert(key, PERIOD));
    let bytes_of_peer = resident_bytes() - before;

    let mut random = Random(3);
    let mut keys = Vec::new();
    while keys.len() < key_count() {
        let first = random.below(tenants) * KEYS;
        keys.extend((0..REQUEST).map(|_| first + random.below(KEYS)));
    }
    let mut decisions = [Decision::Known; REQUEST];
    let mut many = |keys: &[u64]| {
        engine.track_many(&ids[(keys[0] / KEYS) as usize], keys, PERIOD, &mut decisions);
        assert!(decisions.iter().all(|&decision| decision == Decision::Known));
    };
    let mut papaya = |keys: &[u64]| {
        let pinned = exact.pin();
        keys.iter().for_each(|key| assert_eq!(pinned.get(key), Some(&PERIOD)));
    };
    let mut results = take_turns("key_limit", &keys, &mut [("many", &mut many), ("papaya", &mut papaya)]);
    let active = (tenants * KEYS) as f64;
    results.push(("bytes_key_limit/tollgate".to_owned(), engine.totals(PERIOD).memory_bytes as f64 / active));
    results.push(("bytes_key_limit/papaya".to_owned(), bytes_of_peer / active));
    // Freeing the map would take seconds, and the process ends soon.
    std::mem::forget(exact);
    results
}

/// Known keys of a principal whose exact set is a quarter full, and full.
fn small() -> Results {
    let measure = |count: u64| {
        let gate = Gate::new(roomy());
        let keys: Vec<_> = (0..count).collect();
        keys.iter().for_each(|&key| assert_eq!(gate.track(key), Decision::Admitted));
        assert_eq!(gate.stats().layers, 0);
        let name = format!("small_{count}");
        take_turns(&name, &drawn_from(&keys), &mut [("single", &mut |keys| each_known(&gate, keys))])
    };
    [16, 64].into_iter().flat_map(measure).collect()
}

/// 10,000 long-lived keys, under a quota of 100 new ones an hour and without a quota.
fn long_lived() -> Results {
    let keys: Vec<_> = (0..10_000).collect();
    let [limited, unlimited] = [Quota::per_hour(100.0, 1.0).ok(), None].map(|quota| {
        let mut gate = Gate::new(roomy().default_quota(quota));
        gate.remember(keys.iter().copied());
        for _ in 0..2 * LAYERS {
            gate.now += PERIOD;
            each_known(&gate, &keys);
        }
        let start = if quota.is_some() { 25.0 } else { 1.0 };
        let most_layers = LAYERS as f64 + (keys.len() as f64 / start).log2() + 1.0;
        assert!(gate.stats().layers as f64 <= most_layers, "{} layers", gate.stats().layers);
        gate
    });
    let re_recorded = || limited.stats().re_recorded + unlimited.stats().re_recorded;
    let before = re_recorded();
    let results = take_turns(
        "long_lived",
        &drawn_from(&keys),
        &mut [
            ("quota", &mut |keys| each_known(&limited, keys)),
            ("no_quota", &mut |keys| each_known(&unlimited, keys)),
        ],
    );
    assert_eq!(re_recorded(), before, "hits that were recorded again");
    results
}

fn main() {
    compare(
        "track",
        &[
            ("key_limit", key_limit),
            ("known", known),
            ("known_large", known_large),
            ("refused", refused),
            ("small", small),
            ("long_lived", long_lived),
            ("new", new_keys),
        ],
    );
}
