//! Follows 1,000 tenants from their first key to their quota of 1,000, and into the next period.

use crate::clock::{next_period, since};
use crate::common::turns::Results;
use crate::common::{quick, shuffled, sleep_in_other_threads};
use crate::governors::{WithDashMap, WithMoka};
use crate::timer::Timer;
use std::time::Instant;
use tollgate::{KeyLimiter, Quota};

const PER_TENANT: u32 = 1_000;
/// Tollgate keeps so many keys of a tenant in a small set, which it replaces for each new one.
const FIRST_KEYS: u32 = 64;

/// The index of a tenant, and a key.
type Call = (usize, u64);

fn passed(names: &[String], calls: &[Call], check: impl Fn(&str, u64) -> bool) -> usize {
    calls.iter().filter(|&&(tenant, key)| check(&names[tenant], key)).count()
}

pub fn calls(comparison: &str, sleepers: usize) -> Results {
    sleep_in_other_threads(sleepers);
    let tenants = if quick() { 50 } else { 1_000 };
    let names: Vec<_> = (0..tenants).map(|tenant| format!("tenant-{tenant}")).collect();
    let of_all_tenants = |keys: std::ops::Range<u32>| {
        shuffled(keys.flat_map(|key| (0..tenants).map(move |tenant| (tenant, u64::from(key)))))
    };
    let active = of_all_tenants(0..PER_TENANT);

    let start = Instant::now();
    let quota = Quota::per_hour(PER_TENANT.into(), 1.0).unwrap();
    let ours = KeyLimiter::builder().quota(quota).clock(move || since(start)).build().unwrap();
    let dashmap = WithDashMap::new(PER_TENANT, active.len());
    let moka = WithMoka::new(PER_TENANT, active.len());
    let mut ours = |calls: &[Call]| passed(&names, calls, |tenant, key| ours.check(tenant, key).is_ok());
    let mut dashmap = |calls: &[Call]| passed(&names, calls, |tenant, key| dashmap.check(tenant, key));
    let mut moka = |calls: &[Call]| passed(&names, calls, |tenant, key| moka.check(tenant, key));

    let mut timer = Timer::default();
    let mut phase = |name: &str, calls: &[Call], turns: usize, passes: bool| {
        let mut measure = |contestant: &str, handle: &mut dyn FnMut(&[Call]) -> usize| {
            if !passes {
                // Uses up the tokens that have come since the first key.
                handle(&of_all_tenants(PER_TENANT..PER_TENANT + 100));
            }
            for turn in calls.chunks(calls.len().div_ceil(turns)) {
                timer.turn(format!("{name}/{contestant}"), turn, passes, handle);
            }
        };
        measure("tollgate", &mut ours);
        measure("dashmap", &mut dashmap);
        measure("moka", &mut moka);
    };
    // New keys take one turn, because the best of several would leave out the growth of tables.
    phase("first", &of_all_tenants(0..FIRST_KEYS), 1, true);
    phase("new", &of_all_tenants(FIRST_KEYS..PER_TENANT), 1, true);
    phase("known", &active, 20, true);
    phase("refused", &of_all_tenants(2 * PER_TENANT..3 * PER_TENANT), 4, false);
    next_period();
    phase("renewed", &active[..active.len() / 10], 1, true);
    timer.results(comparison)
}
