//! Sources that share a principal's quota.

use super::{HOUR, builder, engine, quota};
use crate::random::Random;
use tollgate::{Decision, Engine, Limiter, Principal};

const SECOND: u64 = 1000;

/// A principal under `rate` an hour, and IDs that nobody has used.
struct Tenant {
    engine: Engine,
    id: Principal,
    pid: u64,
}

impl Tenant {
    fn new(rate: f64, burst: f64, limiter: Limiter) -> Self {
        let engine = engine(builder().limiter(limiter).default_quota(quota(rate, burst)));
        let id = engine.intern("user", 0);
        Self { engine, id, pid: 0 }
    }

    /// Whether a new id from `source` is admitted.
    fn asks(&mut self, source: u64, now: u64) -> bool {
        self.pid += 1;
        self.engine.track_from(&self.id, source, self.pid, now) == Decision::Admitted
    }

    fn asks_without_source(&mut self, now: u64) -> bool {
        self.pid += 1;
        self.engine.track(&self.id, self.pid, now) == Decision::Admitted
    }
}

#[test]
fn a_source_alone_gets_the_whole_quota_at_every_burst() {
    for burst in [0.0, 0.01, 0.1, 0.5, 1.0] {
        let mut tenant = Tenant::new(100.0, burst, Limiter::TokenBucket);
        let capacity = quota(100.0, burst).unwrap().capacity(HOUR) as u64;
        let at_once = (0..1000).filter(|_| tenant.asks(7, 0)).count() as u64;
        assert_eq!(at_once, capacity, "at once, burst {burst}");
        // Ten hours of a try a second.
        let later = (1..36_000).filter(|second| tenant.asks(7, second * SECOND)).count() as u64;
        assert!((995..=1000 + capacity).contains(&later), "{later} in ten hours, burst {burst}");
    }
}

#[test]
fn a_source_that_is_alone_gets_as_much_as_calls_without_one() {
    // A job that starts a hundred producers each hour; a quota that is used up, and then raised.
    let admitted = |asks: fn(&mut Tenant, u64) -> bool| {
        let mut tenant = Tenant::new(100.0, 1.0, Limiter::TokenBucket);
        let mut hours: Vec<_> =
            (0..10).map(|hour| (0..100).filter(|_| asks(&mut tenant, hour * HOUR)).count()).collect();
        tenant.engine.set_quota("user", quota(1000.0, 1.0), 10 * HOUR - 1).unwrap();
        let tries = |hour| (0..3600).map(move |second| hour * HOUR + second * SECOND);
        hours.extend((10..15).map(|hour| tries(hour).filter(|&now| asks(&mut tenant, now)).count()));
        hours
    };
    let (alone, without) =
        (admitted(|tenant, now| tenant.asks(7, now)), admitted(Tenant::asks_without_source));
    assert_eq!(without[..11], [100, 100, 100, 100, 100, 100, 100, 100, 100, 100, 1099]);
    assert_eq!(alone[..10], without[..10]);
    // A source may take from the reserve, and then gets a little less than the rate until the
    // reserve is full again.
    for hour in 10..15 {
        let sum = |hours: &[usize]| hours[..=hour].iter().sum::<usize>();
        assert!((0..=250).contains(&(sum(&alone) - sum(&without))), "{alone:?}, {without:?}");
    }
}

#[test]
fn a_source_that_asks_all_the_time_gets_the_burst_and_the_rate() {
    for (rate, burst) in [(3600.0, 0.0), (14_400.0, 0.001), (14_400.0, 0.01), (100.0, 1.0)] {
        let mut tenant = Tenant::new(rate, burst, Limiter::TokenBucket);
        let capacity = quota(rate, burst).unwrap().capacity(HOUR);
        let mut taken = 0;
        for now in (0..200_000).step_by(10) {
            taken += u32::from(tenant.asks(7, now));
            let allowed = capacity + now as f64 * rate / HOUR as f64;
            assert!(f64::from(taken) <= allowed + 1e-6, "{taken} of {allowed} at {now}, {rate} an hour");
        }
    }
}

#[test]
fn all_sources_together_get_two_bursts_and_the_rate() {
    let mut tenant = Tenant::new(100.0, 1.0, Limiter::TokenBucket);
    let at_once = (0..10_000).filter(|&source| tenant.asks(source, 0)).count();
    assert_eq!(at_once, 200);
    let later = (1..36_000).filter(|second| tenant.asks(second * 7, second * SECOND)).count();
    assert!((999..=1000).contains(&later), "{later} in ten hours");
}

#[test]
fn a_call_without_a_source_gets_as_much_as_if_nobody_named_one() {
    // A thousand tries by a rogue, then one a minute, and one a minute by somebody else.
    let others = |rogue: fn(&mut Tenant, u64) -> bool| {
        let mut tenant = Tenant::new(100.0, 1.0, Limiter::TokenBucket);
        let taken = (0..1000).filter(|_| rogue(&mut tenant, 0)).count();
        assert_eq!(taken, 100);
        let others = (1..600).filter(|minute| {
            let _ = rogue(&mut tenant, minute * 60 * SECOND);
            tenant.asks_without_source(minute * 60 * SECOND)
        });
        others.count()
    };
    let beside_a_source = others(|tenant, now| tenant.asks(7, now));
    let as_before = others(Tenant::asks_without_source);
    assert!(beside_a_source >= as_before, "{beside_a_source} beside a source, {as_before} without any");
    // Where no call names a source there is no reserve to take from.
    let mut tenant = Tenant::new(100.0, 1.0, Limiter::TokenBucket);
    assert_eq!((0..1000).filter(|_| tenant.asks_without_source(0)).count(), 100);
    assert_eq!((0..1000).filter(|_| tenant.asks_without_source(5 * HOUR)).count(), 100);
}

#[test]
fn racing_sources_take_each_token_once_and_overshoot_their_share_by_one_each() {
    const THREADS: u64 = 4;
    let race = |source: fn(u64, u64) -> u64| {
        let Tenant { engine, id, .. } = Tenant::new(1000.0, 1.0, Limiter::TokenBucket);
        let asks = |thread: u64| {
            let pids = (0..5000).map(|n| (n, thread << 32 | n));
            pids.filter(|&(n, pid)| engine.track_from(&id, source(thread, n), pid, 0) == Decision::Admitted)
                .count()
        };
        std::thread::scope(|scope| {
            let threads: Vec<_> = (0..THREADS).map(|thread| scope.spawn(move || asks(thread))).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).sum::<usize>()
        })
    };
    assert_eq!(race(|thread, n| thread << 32 | n), 2000, "a source for each id");
    let one = race(|_, _| 7) as u64;
    assert!((1000..=1000 + THREADS).contains(&one), "{one} for one source");
}

#[test]
fn neither_a_new_quota_nor_a_restart_fills_the_reserve() {
    let mut tenant = Tenant::new(100.0, 1.0, Limiter::TokenBucket);
    assert_eq!((0..1000).filter(|&source| tenant.asks(source, 0)).count(), 200);
    for rate in [200.0, 50.0, 1000.0] {
        tenant.engine.set_quota("user", quota(rate, 1.0), 0).unwrap();
        assert_eq!((2000..3000).filter(|&source| tenant.asks(source, 0)).count(), 0, "{rate} an hour");
    }
    let snapshot = tenant.engine.snapshot(0);
    let config = builder().default_quota(quota(100.0, 1.0)).build().unwrap();
    let engine = Engine::restore(config, &snapshot, 0).unwrap().0;
    let mut tenant = Tenant { id: engine.intern("user", 0), engine, pid: 1 << 40 };
    assert_eq!((3000..4000).filter(|&source| tenant.asks(source, 0)).count(), 0);
    tenant.engine.set_quota("user", quota(1000.0, 1.0), 0).unwrap();
    assert_eq!((4000..5000).filter(|&source| tenant.asks(source, 0)).count(), 0);
}

#[test]
fn the_wait_that_a_source_is_told_is_the_one_that_it_has() {
    let mut random = Random::new(3);
    for turn in 0..300 {
        let burst = [0.0, 0.05, 0.3, 1.0][turn % 4];
        let mut tenant = Tenant::new(100.0, burst, Limiter::TokenBucket);
        let mut now = 0;
        // What this source and three others took before.
        for _ in 0..random.below(400) {
            now += random.below(60 * SECOND);
            let _ = tenant.asks(random.below(4), now);
        }
        while tenant.asks(0, now) {}
        let wait = tenant.engine.wait_ms_from(&tenant.id, 0, 0, now);
        assert!(!tenant.asks(0, now + wait - wait.div_ceil(50)), "early, burst {burst}, wait {wait}");
        assert!(tenant.asks(0, now + wait), "in time, burst {burst}, wait {wait}");
    }
}

#[test]
fn a_window_counts_sources_and_does_not_hold_them_back() {
    let mut tenant = Tenant::new(100.0, 1.0, Limiter::Windowed);
    assert_eq!((0..1000).filter(|_| tenant.asks(7, 0)).count(), 100);
    assert!(!tenant.asks(8, 0));
    let sources = tenant.engine.sources(&tenant.id, 0);
    assert_eq!(
        sources.iter().map(|count| (count.source, count.new_ids.round())).collect::<Vec<_>>(),
        [(7, 100.0)]
    );
}

#[test]
fn the_heaviest_sources_are_listed_with_their_counts() {
    let mut tenant = Tenant::new(1000.0, 1.0, Limiter::TokenBucket);
    for source in 1..=5 {
        (0..source * 10).for_each(|_| assert!(tenant.asks(source, 0)));
    }
    let listed = |tenant: &Tenant, now| {
        let sources = tenant.engine.sources(&tenant.id, now);
        sources.iter().map(|count| (count.source, count.new_ids.round() as u64)).collect::<Vec<_>>()
    };
    assert_eq!(listed(&tenant, 0), [(5, 50), (4, 40), (3, 30), (2, 20), (1, 10)]);
    // An hour later each count has fallen to 1/e of it.
    assert_eq!(listed(&tenant, HOUR), [(5, 18), (4, 15), (3, 11), (2, 7), (1, 4)]);
    assert_eq!(listed(&tenant, 20 * HOUR), []);
    assert_eq!(tenant.engine.sources(&tenant.engine.intern("nobody", 0), 0), []);
}

/// Twelve hours under a quota of 100 an hour. Each rogue address tries a new id every second.
/// Neighbours bring 40 an hour from 200 addresses, and try again after 5 to 30 seconds.
struct Neighbourhood {
    rogues: u64,
    /// Every other hour, 30 more neighbours start within five minutes.
    deploys: bool,
    names_sources: bool,
}

impl Neighbourhood {
    /// The share of neighbours that wait more than two minutes. A Java producer gives up then.
    fn lost(&self, seed: u64) -> f64 {
        const HOURS: u64 = 12;
        let mut random = Random::new(seed);
        let mut tenant = Tenant::new(100.0, 1.0, Limiter::TokenBucket);
        // When a caller asks, who it is, and since when it waits.
        let mut queue = std::collections::BTreeSet::new();
        let mut at = 0;
        loop {
            // Exponential, with a mean of 90 seconds.
            let uniform = (random.below(1 << 53) + 1) as f64 / (1_u64 << 53) as f64;
            at += (-uniform.ln() * 90_000.0) as u64;
            if at >= HOURS * HOUR {
                break;
            }
            queue.insert((at, 1000 + random.below(200), at));
        }
        for hour in (1..HOURS).step_by(2).filter(|_| self.deploys) {
            let starts = (0..30).map(|n| (n, hour * HOUR + 2_000_000 + n * 10_000));
            queue.extend(starts.map(|(n, at)| (at, 10_000 + hour * 100 + n, at)));
        }
        queue.extend((0..self.rogues).map(|rogue| (1_800_000 + rogue * 7000, rogue, 0)));
        let (mut neighbours, mut lost) = (0_u32, 0_u32);
        while let Some((now, source, since)) = queue.pop_first().filter(|next| next.0 < HOURS * HOUR) {
            let is_rogue = source < 1000;
            let passes =
                if self.names_sources { tenant.asks(source, now) } else { tenant.asks_without_source(now) };
            if is_rogue {
                queue.insert((now + SECOND, source, 0));
            } else if passes || now - since > 120_000 {
                neighbours += 1;
                lost += u32::from(!passes);
            } else {
                queue.insert((now + 5000 + random.below(25_000), source, since));
            }
        }
        f64::from(lost) / f64::from(neighbours)
    }

    fn mean_lost(&self) -> f64 {
        (0..5).map(|seed| self.lost(seed)).sum::<f64>() / 5.0
    }
}

#[test]
fn neighbours_do_not_wait_for_rogue_addresses() {
    let mut table = Vec::new();
    for (rogues, deploys, most) in
        [(0, true, 0.0), (1, false, 0.0), (1, true, 0.0), (4, false, 0.0), (4, true, 0.1), (16, false, 0.02)]
    {
        let lost = |names_sources| Neighbourhood { rogues, deploys, names_sources }.mean_lost();
        let (before, now) = (lost(false), lost(true));
        println!(
            "{rogues} rogues, deployments: {deploys}: {:.1} % lost, now {:.1} %",
            before * 100.0,
            now * 100.0
        );
        table.push((rogues, deploys, before, now, most));
    }
    for (rogues, deploys, before, now, most) in table {
        assert!(now <= most, "{rogues} rogues, deployments: {deploys}: {now} lost, {most} allowed");
        assert!(rogues == 0 || before > 0.5, "{rogues} rogues: {before} lost without sources");
    }
}

/// If each flooding source took the counter of the one before it, none would be counted.
#[test]
fn sources_that_flood_in_turn_are_held_back_when_quiet_ones_have_all_counters() {
    for rogues in [2, 3, 16, 30] {
        let mut tenant = Tenant::new(1000.0, 1.0, Limiter::TokenBucket);
        // They brought 3 to 10 keys each.
        assert!((0..64).all(|quiet| (0..3 + quiet / 8).all(|_| tenant.asks(1000 + quiet, 0))));
        (0..10_000).for_each(|n| _ = tenant.asks(n % rogues, 0));
        assert!((1000..1010).all(|quiet| tenant.asks(quiet, 0)), "{rogues} rogues");
    }
}

#[test]
fn a_quota_with_another_burst_leaves_the_counts_of_sources_as_they_are() {
    let mut tenant = Tenant::new(1000.0, 1.0, Limiter::TokenBucket);
    assert!((0..10).all(|_| tenant.asks(1, HOUR)));
    for next in [quota(1000.0, 0.5), None, quota(1000.0, 0.1)] {
        tenant.engine.set_quota("user", next, HOUR).unwrap();
        let count = tenant.engine.sources(&tenant.id, HOUR)[0].new_ids;
        assert!((count - 10.0).abs() < 1e-6, "{count} under {next:?}");
    }
    while tenant.asks(2, HOUR) {}
    assert!(tenant.asks(1, HOUR), "the quiet source waits for the one that floods");
}

#[test]
fn a_source_that_finds_no_memory_is_counted_as_ignored_until_there_is_some() {
    let engine = engine(builder().max_principals(1000).max_memory_bytes(1 << 20));
    let ids: Vec<_> = (0..1000).filter_map(|n| super::place(&engine, &format!("user{n}"), 0)).collect();
    // The memory that was too little for another name may do for one principal's sources.
    let _ = engine.track_from(&ids[0], 7, 1, 0);
    let before = engine.ignored_sources();
    assert_eq!(engine.track_from(&ids[1], 7, 1, HOUR), Decision::Admitted);
    assert_eq!((engine.ignored_sources(), engine.sources(&ids[1], HOUR)), (before + 1, vec![]));

    let later = HOUR + HOUR / 2;
    assert!(engine.sweep(later).principals > 0);
    assert_eq!(engine.track_from(&ids[1], 7, 2, later), Decision::Admitted);
    assert_eq!((engine.ignored_sources(), engine.sources(&ids[1], later).len()), (before + 1, 1));
}
