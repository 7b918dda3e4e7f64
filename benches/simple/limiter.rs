//! Follows tenants from their first key to their limits, and into the next period.
//!
//! Tollgate and the map of maps have a key limit and a quota of the same size, and governor only
//! the quota. Each comparison needs its own process, because arc-swap's list of threads never
//! shrinks.

use crate::clock::{next_period, since};
use crate::common::turns::Results;
use crate::common::{quick, resident_bytes, shuffled, sleep_after};
use crate::governors::{WithDashMap, WithMoka};
use crate::maps::MapOfMaps;
use crate::timer::Timer;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;
use tollgate::{KeyLimiter, Quota};

/// So many keys of a tenant are timed apart, or the later ones would hide their cost.
const FIRST_KEYS: u32 = 64;

#[derive(Clone, Copy, PartialEq)]
pub struct Size {
    tenants: u32,
    keys: u32,
}

pub const SMALL: Size = Size { tenants: 100_000, keys: 5 };
pub const LARGE: Size = Size { tenants: 1_000, keys: 1_000 };

/// The index of a tenant, and a key.
type Call = (u32, u32);

/// The calls of each phase, in random order. They exist before any memory is measured.
struct Workload {
    names: Vec<String>,
    new_tenants: Vec<Call>,
    first_keys: Vec<Call>,
    later_keys: Vec<Call>,
    active: Vec<Call>,
    /// These use up the tokens that have come since the first key.
    spare: Vec<Call>,
    refused: Vec<Call>,
    forgotten: Vec<Call>,
}

impl Workload {
    fn new(tenants: u32, keys: u32) -> Self {
        let of_all_tenants =
            |keys: Range<u32>| shuffled(keys.flat_map(|key| (0..tenants).map(move |tenant| (tenant, key))));
        Self {
            names: (0..tenants).map(|tenant| format!("tenant-{tenant}")).collect(),
            new_tenants: of_all_tenants(0..1),
            first_keys: of_all_tenants(1..keys.min(FIRST_KEYS)),
            later_keys: of_all_tenants(FIRST_KEYS..keys),
            active: of_all_tenants(0..keys),
            spare: of_all_tenants(keys..keys + keys / 10),
            refused: of_all_tenants(2 * keys..3 * keys),
            forgotten: of_all_tenants(0..keys / 5),
        }
    }

    fn count_true(&self, calls: &[Call], call: impl Fn(&str, u64) -> bool) -> usize {
        calls.iter().filter(|&&(tenant, key)| call(&self.names[tenant as usize], key.into())).count()
    }

    /// A phase that changes the tenants takes one turn, because the best of several would leave
    /// out the growth of tables.
    fn fill(&self, timer: &mut Timer, contestant: &str, check: impl Fn(&str, u64) -> bool) {
        let mut handle = |calls: &[Call]| self.count_true(calls, &check);
        timer.turn(format!("tenant/{contestant}"), &self.new_tenants, true, &mut handle);
        timer.turn(format!("first/{contestant}"), &self.first_keys, true, &mut handle);
        if !self.later_keys.is_empty() {
            timer.turn(format!("new/{contestant}"), &self.later_keys, true, &mut handle);
        }
    }

    fn check_at_limit(&self, timer: &mut Timer, contestant: &str, check: impl Fn(&str, u64) -> bool) {
        let mut handle = |calls: &[Call]| self.count_true(calls, &check);
        for turn in self.active.chunks(self.active.len() / 20) {
            timer.turn(format!("known/{contestant}"), turn, true, &mut handle);
        }
        handle(&self.spare);
        for turn in self.refused.chunks(self.refused.len() / 4) {
            timer.turn(format!("refused/{contestant}"), turn, false, &mut handle);
        }
    }

    fn renew(&self, timer: &mut Timer, contestant: &str, check: impl Fn(&str, u64) -> bool) {
        let mut handle = |calls: &[Call]| self.count_true(calls, &check);
        timer.turn(format!("renewed/{contestant}"), &self.active, true, &mut handle);
    }

    fn forget(&self, timer: &mut Timer, contestant: &str, forget: impl Fn(&str, u64) -> bool) {
        let mut handle = |calls: &[Call]| self.count_true(calls, &forget);
        timer.turn(format!("forget/{contestant}"), &self.forgotten, true, &mut handle);
    }
}

fn limiter(tenants: u32, keys: u32) -> Arc<KeyLimiter> {
    let start = Instant::now();
    let quota = Quota::per_hour(keys.into(), 1.0).unwrap();
    let builder = KeyLimiter::builder().key_limit(keys.into()).quota(quota).max_tenants(tenants * 5 / 4);
    Arc::new(builder.clock(move || since(start)).build().unwrap())
}

/// Also returns by how many bytes the process has grown.
fn with_growth<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let before = resident_bytes();
    let result = work();
    (result, resident_bytes() - before)
}

pub fn calls(comparison: &str, size: Size, sleepers: usize) -> Results {
    let tenants = if quick() { size.tenants / 20 } else { size.tenants };
    let work = Workload::new(tenants, size.keys);
    let mut timer = Timer::default();

    // Tollgate comes first, so that it cannot grow into memory that a peer has freed.
    let (ours, empty_bytes) = with_growth(|| limiter(tenants, size.keys));
    let shared = Arc::clone(&ours);
    sleep_after(sleepers, move || shared.check("sleepers", 0).unwrap());
    let check_ours = |tenant: &str, key: u64| ours.check(tenant, key).is_ok();
    let ((), added_bytes) = with_growth(|| work.fill(&mut timer, "tollgate", check_ours));
    let counted_bytes = ours.memory_bytes() as f64;

    let (dashmap, peers_empty_bytes) = with_growth(|| WithDashMap::new(size.keys, work.active.len()));
    let check_dashmap = |tenant: &str, key| dashmap.check(tenant, key);
    let ((), peers_added_bytes) = with_growth(|| work.fill(&mut timer, "dashmap", check_dashmap));

    let (maps, maps_empty_bytes) = with_growth(|| MapOfMaps::new(tenants, size.keys));
    let check_maps = |tenant: &str, key| maps.check(tenant, key).is_ok();
    let ((), maps_added_bytes) = with_growth(|| work.fill(&mut timer, "maps", check_maps));

    work.check_at_limit(&mut timer, "tollgate", check_ours);
    work.check_at_limit(&mut timer, "dashmap", check_dashmap);
    work.check_at_limit(&mut timer, "maps", check_maps);
    next_period();
    work.renew(&mut timer, "tollgate", check_ours);
    work.renew(&mut timer, "dashmap", check_dashmap);
    work.renew(&mut timer, "maps", check_maps);
    work.forget(&mut timer, "tollgate", |tenant, key| ours.forget(tenant, key));
    work.forget(&mut timer, "dashmap", |tenant, key| dashmap.forget(tenant, key));
    work.forget(&mut timer, "maps", |tenant, key| maps.forget(tenant, key));
    assert_eq!(ours.refused_for_room(), 0);

    if size == LARGE {
        let moka = WithMoka::new(size.keys, work.active.len());
        let check_moka = |tenant: &str, key| moka.check(tenant, key);
        work.fill(&mut timer, "moka", check_moka);
        work.check_at_limit(&mut timer, "moka", check_moka);
        work.renew(&mut timer, "moka", check_moka);
    }

    let mut results = timer.results(comparison);
    for (name, bytes) in [
        ("counted", counted_bytes),
        ("resident", empty_bytes + added_bytes),
        ("dashmap", peers_empty_bytes + peers_added_bytes),
        ("maps", maps_empty_bytes + maps_added_bytes),
    ] {
        results.push((format!("{comparison}/bytes/{name}"), bytes / f64::from(tenants)));
    }
    print_ratios(&results);
    results
}

/// Shows the effect of a change without a build of the report.
fn print_ratios(results: &Results) {
    for (name, ours) in results.iter().filter(|(name, _)| name.ends_with("/tollgate")) {
        let phase = name.trim_end_matches("/tollgate");
        let [governor, maps] = ["dashmap", "maps"].map(|peer| {
            let (_, peers) = results.iter().find(|(name, _)| *name == format!("{phase}/{peer}")).unwrap();
            ours / peers
        });
        eprintln!("{phase:<32} {ours:>6.0} ns: {governor:>5.2} of governor, {maps:>5.2} of the maps");
    }
}
