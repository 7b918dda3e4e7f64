//! Compares the simulation of a trace with a plain model of the engine.

use std::collections::{HashMap, HashSet};

use proptest::prelude::*;
use tollgate_cli::simulation::{Outcome, Setting, Simulation};
use tollgate_cli::trace::Event;

const HOUR: u64 = 3_600_000;

/// Time, principal and producer ID.
type Use = (u64, u32, u64);

fn outcomes(settings: &[Setting], expiration_ms: u64, uses: impl IntoIterator<Item = Use>) -> Vec<Outcome> {
    let uses: Vec<Use> = uses.into_iter().collect();
    let most = uses.iter().map(|(_, principal, _)| *principal).max().unwrap_or(0);
    let mut simulation = Simulation::new(settings, expiration_ms, most + 1).unwrap();
    for (time_ms, principal, producer_id) in uses {
        let event = Event { time_ms, principal, producer_id, is_held: false };
        simulation.event(&event, &format!("user-{principal}"));
    }
    simulation.finish(&(0..=most).map(|user| format!("user-{user}")).collect::<Vec<_>>())
}

fn outcome(setting: &Setting, uses: impl IntoIterator<Item = Use>) -> Outcome {
    let outcome = outcomes(std::slice::from_ref(setting), 0, uses).remove(0);
    let in_steps = |count: fn(&tollgate_cli::simulation::Point) -> u64| -> u64 {
        outcome.over_time.iter().map(count).sum()
    };
    assert_eq!(in_steps(|point| point.admitted), outcome.admitted);
    assert_eq!(in_steps(|point| point.throttled), outcome.throttled);
    assert!(outcome.over_time.len() <= 512);
    outcome
}

fn rated(rate: f64) -> Setting {
    Setting { rate_per_hour: Some(rate), ..Setting::default() }
}

#[test]
fn a_quota_admits_its_burst_and_throttles_the_rest() {
    let uses = [(0, 0, 7), (1, 0, 7), (2, 0, 8), (3, 0, 9), (4, 0, 9), (5, 0, 10), (6, 1, 9)];
    let outcome = outcome(&rated(2.0), uses);
    assert_eq!((outcome.known, outcome.admitted, outcome.throttled), (1, 3, 3));
    assert_eq!((outcome.throttled_ids, outcome.principals_throttled), (2, 1));
    let worst = &outcome.worst[0];
    let counts = (worst.principal.as_str(), worst.throttled, worst.throttled_ids, worst.admitted);
    assert_eq!(counts, ("user-0", 3, 2, 2));
}

#[test]
fn without_a_rate_nothing_is_throttled_and_all_is_counted() {
    let outcome = outcome(&Setting::default(), (0..100_000).map(|i| (i * 10, (i % 3) as u32, i)));
    assert_eq!((outcome.throttled, outcome.worst.len()), (0, 0));
    assert_eq!(outcome.admitted + outcome.wrongly_known, 100_000);
    assert!(outcome.wrongly_known < 100 && outcome.bytes_most > 50_000, "{outcome:?}");
}

/// One batch was written while a broker's clock was wrong. Then an ID comes every quarter of an
/// hour, for a week.
#[test]
fn a_gap_of_more_than_a_year_stops_no_refill() {
    const DAY: u64 = 24 * HOUR;
    let week = (0..7 * 24 * 4).map(|quarter| (401 * DAY + quarter * HOUR / 4, 0, quarter + 1));
    let outcome = outcome(&rated(10.0), std::iter::once((DAY, 0, 0)).chain(week));
    assert_eq!((outcome.admitted, outcome.throttled), (1 + 7 * 24 * 4, 0));
}

#[test]
fn an_id_passes_if_its_partition_still_knows_it() {
    // Two hours after each use the window has forgotten the ID, but the partition has not.
    let uses = || (0..10).map(|i| (i * 2 * HOUR, 0, 7));
    let of = |expiration_ms| outcomes(&[rated(1.0)], expiration_ms, uses()).remove(0);
    assert_eq!((of(0).known, of(0).admitted), (0, 10));
    assert_eq!((of(24 * HOUR).known, of(24 * HOUR).admitted), (9, 1));
}

#[test]
fn a_longer_window_charges_fewer_ids_again() {
    let windows = [HOUR / 2, HOUR, 2 * HOUR].map(|window_ms| Setting { window_ms, ..Setting::default() });
    // Three IDs that come every 70 minutes, and one that is there all the time.
    let uses = (0..=630).flat_map(|minute| {
        let returning = (0..3).filter(move |_| minute % 70 == 0);
        returning.chain([3]).map(move |id| (minute * 60_000, 0, id))
    });
    let outcomes = outcomes(&windows, 0, uses);
    let counts: Vec<_> = outcomes.iter().map(|it| (it.admitted, it.charged_again)).collect();
    assert_eq!(counts, [(31, 27), (31, 27), (4, 0)]);
}

#[test]
fn each_of_many_principals_has_its_own_quota() {
    let uses = (0..25_000_u32).flat_map(|user| (0..3).map(move |id| (u64::from(user), user, id)));
    let outcome = outcome(&rated(2.0), uses);
    assert_eq!((outcome.admitted, outcome.throttled, outcome.principals_throttled), (50_000, 25_000, 25_000));
    assert_eq!((outcome.worst.len(), outcome.worst[1].principal.as_str()), (10, "user-1"));
}

#[test]
fn principals_beyond_the_limit_have_no_quota() {
    let mut simulation = Simulation::new(&[rated(2.0)], 0, 1).unwrap();
    let names = ["alice", "bob"].map(String::from);
    for (principal, name) in (0..).zip(&names) {
        for producer_id in [1, 2, 3, 1] {
            simulation.event(&Event { time_ms: 0, principal, producer_id, is_held: false }, name);
        }
    }
    let outcome = &simulation.finish(&names)[0];
    assert_eq!((outcome.admitted, outcome.throttled, outcome.known), (5, 1, 2));
}

#[test]
fn times_may_go_back_and_far_ahead() {
    let uses = [(50, 0, 1), (10, 0, 1), (u64::MAX, 0, 1), (0, 0, 1), (u64::MAX, 0, 2)];
    let outcome = outcome(&rated(5.0), uses);
    assert_eq!(outcome.known + outcome.admitted, 5);
}

/// The engine counts tokens in whole ticks of 2^-20 ms.
const TICKS: u128 = 1 << 20;

/// The bucket of one principal.
struct Bucket {
    interval: u128,
    full: u128,
    level: u128,
    at_ms: u64,
}

impl Bucket {
    /// `halves` is twice the number of IDs per hour.
    fn new(halves: u32, window_ms: u64, now_ms: u64) -> Self {
        let interval = 2 * u128::from(HOUR) * TICKS / u128::from(halves);
        let full = (u128::from(window_ms) * TICKS).max(interval);
        Self { interval, full, level: full, at_ms: now_ms }
    }

    fn takes(&mut self, now_ms: u64) -> bool {
        self.level = (self.level + u128::from(now_ms - self.at_ms) * TICKS).min(self.full);
        self.at_ms = now_ms;
        let takes = self.level >= self.interval;
        self.level -= if takes { self.interval } else { 0 };
        takes
    }
}

/// Random uses with many short pauses, some about as long as a window, and a few long ones.
fn steps() -> impl Strategy<Value = Vec<Use>> {
    let pause = prop_oneof![8 => 0..50_u64, 2 => 0..1_500_u64, 1 => 2_000..7_000_u64, 1 => Just(40_000_u64)];
    proptest::collection::vec((pause, 0..4_u32, 0..120_u64), 1..1_500)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    /// Leaves out each use at a time when the engine may give either answer.
    #[test]
    fn the_engine_says_what_a_plain_model_says(steps in steps(), power in 0..16_u32, layers in 3..8_u32) {
        // With a power of two, the time for one token is a whole number of ticks.
        let halves = 1 << power;
        let window_ms = 4_200;
        let period_ms = window_ms / u64::from(layers) + 1;
        let setting = Setting {
            rate_per_hour: Some(f64::from(halves) / 2.0), window_ms, layers, false_positive_rate: 1e-6, ..Setting::default()
        };
        let (mut known, mut admitted, mut refused, mut refused_ids) = (0, 0, 0, 0);
        let mut buckets = HashMap::new();
        let mut seen: HashMap<(u32, u64), (u64, bool)> = HashMap::new();
        let mut ever_refused = HashSet::new();
        let (mut now, mut uses) = (1_000_000, Vec::new());
        for (pause, principal, id) in steps {
            now += pause;
            let key = (principal, id);
            let (idle, was_admitted) = seen.get(&key).map_or((u64::MAX, false), |(at, admitted)| (now - at, *admitted));
            if idle > window_ms - period_ms && idle < window_ms + 2 * period_ms {
                continue;
            }
            uses.push((now, principal, id));
            if idle > window_ms {
                ever_refused.remove(&key);
            }
            let is_known = was_admitted && idle <= window_ms - period_ms;
            let bucket = buckets.entry(principal).or_insert_with(|| Bucket::new(halves, window_ms, now));
            let passes = is_known || bucket.takes(now);
            if is_known {
                known += 1;
            } else if passes {
                admitted += 1;
            } else {
                refused += 1;
                refused_ids += u64::from(ever_refused.insert(key));
            }
            seen.insert(key, (now, passes));
        }
        prop_assume!(!uses.is_empty());
        let found = outcome(&setting, uses);
        prop_assert_eq!((found.known, found.admitted), (known, admitted));
        prop_assert_eq!((found.throttled, found.throttled_ids), (refused, refused_ids));
        prop_assert_eq!((found.wrongly_known, found.charged_again), (0, 0));
    }
}
