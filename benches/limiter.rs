//! Follows tenants from their first key to their limits.
//!
//! Tollgate and the map of maps have a key limit and a quota of the same size, and governor only
//! the quota.

use crate::clock::since;
use crate::governors::WithDashMap;
use crate::maps::MapOfMaps;
use crate::streams::Random;
use crate::turns::{best, count, mean, print};
use std::ops::Range;
use std::sync::{Arc, Barrier};
use std::time::Instant;
use tollgate::{KeyLimiter, Quota};

const MAPS: &str = "a map of maps";
const GOVERNOR: &str = "governor with DashMap";
const PER_TURN: usize = 25_000;

/// The index of a tenant, and a key.
type Call = (u32, u32);

struct Tenants {
    names: Vec<String>,
    /// The key limit, and the quota for an hour.
    keys: u32,
}

impl Tenants {
    fn new(tenants: u32, keys: u32) -> Self {
        Self { names: (0..tenants).map(|tenant| format!("tenant-{tenant}")).collect(), keys }
    }

    /// Returns a call for each tenant and each of `keys`, in random order.
    fn calls(&self, keys: Range<u32>) -> Vec<Call> {
        Random::new()
            .shuffled(keys.flat_map(|key| (0..self.names.len() as u32).map(move |tenant| (tenant, key))))
    }

    /// Returns a side that makes each call with `check`.
    fn side(&self, check: impl Fn(&str, u64) -> bool) -> impl FnMut(&[Call]) -> usize {
        move |calls| count(calls, |&(tenant, key)| check(&self.names[tenant as usize], key.into()))
    }

    fn limiter(&self) -> KeyLimiter {
        let start = Instant::now();
        let quota = Quota::per_hour(self.keys.into(), 1.0).unwrap();
        let builder = KeyLimiter::builder().key_limit(self.keys.into()).quota(quota);
        builder.max_tenants(self.names.len() as u32 * 5 / 4).clock(move || since(start)).build().unwrap()
    }

    fn maps(&self) -> MapOfMaps {
        MapOfMaps::new(self.names.len() as u32, self.keys)
    }

    /// Returns a full limiter and full maps, and prints by how much each has grown the process.
    fn filled(&self, what: &str) -> (KeyLimiter, MapOfMaps) {
        let calls = self.calls(0..self.keys);
        // Tollgate comes first, so that it cannot grow into memory that the peer has freed.
        let before = resident_bytes();
        let limiter = self.limiter();
        assert_eq!(self.side(|tenant, key| limiter.check(tenant, key).is_ok())(&calls), calls.len());
        let between = resident_bytes();
        let maps = self.maps();
        assert_eq!(self.side(|tenant, key| maps.check(tenant, key).is_ok())(&calls), calls.len());
        let bytes = [between - before, resident_bytes() - between];
        print(what, MAPS, "bytes", bytes.map(|bytes| bytes / self.names.len() as f64));
        (limiter, maps)
    }
}

/// Returns the memory of this process, on Linux.
fn resident_bytes() -> f64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
    line.trim().trim_end_matches(" kB").parse::<f64>().unwrap() * 1024.0
}

pub fn large_tenants() {
    let tenants = Tenants::new(1_000, 1_000);
    let (limiter, maps) = tenants.filled("Limiter: memory for a tenant");
    batches(&tenants, &limiter, &maps);

    let (limiter, maps) = (tenants.limiter(), tenants.maps());
    let active = tenants.calls(0..tenants.keys);
    let governor = WithDashMap::new(tenants.keys, active.len());
    let mut ours = tenants.side(|tenant, key| limiter.check(tenant, key).is_ok());
    let mut of_maps = tenants.side(|tenant, key| maps.check(tenant, key).is_ok());
    let mut of_governor = tenants.side(|tenant, key| governor.check(tenant, key));
    let print_both = |what, [ours, of_maps, of_governor]: [f64; 3]| {
        print(what, MAPS, "ns", [ours, of_maps]);
        print(what, GOVERNOR, "ns", [ours, of_governor]);
    };
    print_both("Limiter: allow a new key", mean(&active, [&mut ours, &mut of_maps, &mut of_governor]));
    print_both(
        "Limiter: allow an active key",
        best(&active, PER_TURN, 100, [&mut ours, &mut of_maps, &mut of_governor]),
    );
    let refused = tenants.calls(2 * tenants.keys..3 * tenants.keys);
    print_both(
        "Limiter: refuse a key",
        best(&refused, PER_TURN, 0, [&mut ours, &mut of_maps, &mut of_governor]),
    );
}

/// A batch has 1,000 keys of a random tenant, in random order.
fn batches(tenants: &Tenants, limiter: &KeyLimiter, maps: &MapOfMaps) {
    let mut random = Random::new();
    let size = tenants.keys as usize;
    let per_turn = 2 * PER_TURN;
    for (kind, first, true_percent) in [("active", 0, 100), ("refused", tenants.keys, 0)] {
        let mut calls = Vec::new();
        while calls.len() < 40 * per_turn {
            let tenant = random.below(tenants.names.len() as u64) as u32;
            calls.extend(random.shuffled((first..first + tenants.keys).map(|key| (tenant, key))));
        }
        let name_of = |batch: &[Call]| tenants.names[batch[0].0 as usize].as_str();
        let key_of = |&(_, key): &Call| u64::from(key);
        let our_batch = |batch: &[Call]| {
            limiter.check_many(name_of(batch), batch.iter().map(key_of)).iter().flatten().count()
        };
        let maps_batch = |batch: &[Call]| {
            maps.check_many(name_of(batch), batch.iter().map(key_of)).iter().flatten().count()
        };
        let [ours, key_by_key, locked_once] = best(
            &calls,
            per_turn,
            true_percent,
            [
                &mut |calls| calls.chunks(size).map(our_batch).sum(),
                &mut tenants.side(|tenant, key| maps.check(tenant, key).is_ok()),
                &mut |calls| calls.chunks(size).map(maps_batch).sum(),
            ],
        );
        let what = format!("Limiter: check 1,000 {kind} keys at once");
        print(&what, MAPS, "ns", [ours, key_by_key]);
        print(&what, "a map of maps, locked once", "ns", [ours, locked_once]);
    }
}

pub fn small_tenants() {
    const IDLE_THREADS: usize = 200;
    let tenants = Tenants::new(100_000, 5);
    let (limiter, maps) = tenants.filled("Limiter: memory for a small tenant");
    let mut ours = tenants.side(|tenant, key| limiter.check(tenant, key).is_ok());
    let mut peers = tenants.side(|tenant, key| maps.check(tenant, key).is_ok());
    let times = best(&tenants.calls(0..tenants.keys), PER_TURN, 100, [&mut ours, &mut peers]);
    print("Limiter: allow an active key, small tenants", MAPS, "ns", times);

    // Whoever adds a tenant looks at each thread that has used the library.
    let (limiter, maps) = (Arc::new(tenants.limiter()), tenants.maps());
    let have_called = Arc::new(Barrier::new(IDLE_THREADS + 1));
    for _ in 0..IDLE_THREADS {
        let (limiter, have_called) = (Arc::clone(&limiter), Arc::clone(&have_called));
        std::thread::spawn(move || {
            limiter.check("idle", 0).unwrap();
            have_called.wait();
            loop {
                std::thread::park();
            }
        });
    }
    have_called.wait();
    let mut ours = tenants.side(|tenant, key| limiter.check(tenant, key).is_ok());
    let mut peers = tenants.side(|tenant, key| maps.check(tenant, key).is_ok());
    let times = mean(&tenants.calls(0..1), [&mut ours, &mut peers]);
    print("Limiter: add a tenant, beside 200 idle threads", MAPS, "ns", times);
}
