//! What the engine promises, one test or more for each rule.

mod bounds;
mod clock;
mod full_memory;
mod key_limit;
mod lives;
mod many;
mod memory;
mod principals;
mod quota;
mod racing;
mod scale;
mod size;
mod sources;

use crate::binomial::most_wrong;
use crate::in_step::InStep;
use tollgate::{Config, ConfigBuilder, Decision, Engine, Principal, Quota};

const HOUR: u64 = 3_600_000;

const PERIOD: u64 = HOUR / 4;

fn builder() -> ConfigBuilder {
    Config::builder().seed(0x7011_6a7e)
}

fn engine(builder: ConfigBuilder) -> Engine {
    Engine::new(builder.build().unwrap())
}

fn quota(per_hour: f64, burst: f64) -> Option<Quota> {
    Some(Quota::per_hour(per_hour, burst).unwrap())
}

fn admitted(engine: &Engine, id: &Principal, pids: std::ops::Range<u64>, now: u64) -> u64 {
    pids.filter(|&pid| engine.track(id, pid, now) == Decision::Admitted).count() as u64
}

fn has_place(engine: &Engine, principal: &Principal) -> bool {
    let has_place = engine.has_place(principal);
    assert_eq!(has_place, engine.stats(principal, 0).bytes > 0);
    has_place
}

/// Brings the key 0 of a name, and returns the principal if it has a place.
fn place(engine: &Engine, name: &str, now: u64) -> Option<Principal> {
    let principal = engine.intern(name, now);
    (engine.remember(&principal, 0, now) == Decision::Known).then_some(principal)
}

fn remember(engine: &Engine, id: &Principal, pids: std::ops::Range<u64>, now: u64) {
    pids.for_each(|pid| assert_eq!(engine.remember(id, pid, now), Decision::Known));
}

/// Takes all but `spare_bytes` of the free memory, for a long name with a quota. Returns the name.
fn fill_with_a_name(engine: &Engine, spare_bytes: u64, now: u64) -> String {
    let _ = engine.set_quota("", None, now);
    let free = engine.config().max_memory_bytes() - engine.totals(now).memory_bytes;
    engine.clear_quota("", now);
    let name = "x".repeat(free.saturating_sub(spare_bytes) as usize);
    let _ = engine.set_quota(&name, None, now);
    name
}
