//! A client makes producers in a loop: millions of new IDs an hour under a quota of a thousand, in
//! simulated time.

use std::sync::Mutex;
use std::thread::available_parallelism;
use tollgate::{Config, Decision, Engine, Quota};

const HOUR: u64 = 3_600_000;

/// New IDs, in the order in which Kafka hands them out. Each is tried once.
#[derive(Clone, Copy, Debug)]
struct Flood {
    per_second: u64,
    hours: u64,
    quota: f64,
    seed: u64,
    false_positive_rate: f64,
}

/// How many IDs passed uncharged in an hour, and the mean false-positive rate of the statistics.
struct Hour {
    uncharged: u64,
    rate_told: f64,
}

impl Flood {
    fn run(self) -> Vec<Hour> {
        let quota = Quota::per_hour(self.quota, 1.0).expect("a rate above 0");
        let config = Config::builder().seed(self.seed).default_quota(Some(quota));
        let config = config.false_positive_rate(self.false_positive_rate).build().expect("legal settings");
        let engine = Engine::new(config);
        let user = &engine.intern("user", 0);
        let mut pid = self.seed << 40;
        let hour = |hour| {
            let mut counts = Hour { uncharged: 0, rate_told: 0.0 };
            for second in 0..3600 {
                let now = hour * HOUR + second * 1000;
                for _ in 0..self.per_second {
                    pid += 1;
                    counts.uncharged += u64::from(engine.track(user, pid, now) == Decision::Known);
                }
                if second % 60 == 0 {
                    counts.rate_told += engine.stats(user, now).false_positive_rate / 60.0;
                }
            }
            counts
        };
        (0..self.hours).map(hour).collect()
    }

    fn check(self) {
        let hours = self.run();
        let tries = self.per_second * 3600;
        let most = hours.iter().map(|hour| hour.uncharged).max().expect("an hour at least");
        let all: u64 = hours.iter().map(|hour| hour.uncharged).sum();
        let told = hours.iter().map(|hour| hour.rate_told).sum::<f64>() / hours.len() as f64;
        let measured = all as f64 / (tries * self.hours) as f64;
        println!(
            "{self:?}: at most {most} uncharged in an hour, {all} in all; share {measured:.2e}, told {told:.2e}"
        );
        let allowed = tries as f64 * self.false_positive_rate;
        assert!(most as f64 <= allowed, "{self:?}: {most} uncharged in an hour, {allowed} allowed");
        if all >= 100 {
            let factor = told / measured;
            assert!((0.5..=2.0).contains(&factor), "{self:?}: measured {measured}, told {told}");
        }
    }
}

#[test]
fn a_lasting_flood_stays_within_the_false_positive_rate() {
    let flood = Flood { per_second: 5000, hours: 4, quota: 1000.0, seed: 7, false_positive_rate: 0.001 };
    flood.check();
    // A rate at which enough IDs pass to check the statistics.
    Flood { per_second: 1000, false_positive_rate: 0.5, ..flood }.check();
}

#[test]
#[ignore = "eight billion IDs, a quarter of an hour; make slow runs it"]
fn days_of_flood_stay_within_the_false_positive_rate() {
    let mut floods = Vec::new();
    for (per_second, hours) in [(300, 72), (2000, 24), (5000, 12)] {
        for quota in [100.0, 1000.0, 10_000.0] {
            for seed in 1..=5 {
                floods.push(Flood { per_second, hours, quota, seed, false_positive_rate: 0.001 });
            }
            floods.push(Flood { per_second, hours, quota, seed: 6, false_positive_rate: 0.05 });
        }
    }
    let floods = Mutex::new(floods);
    let next = || floods.lock().expect("no flood failed").pop();
    std::thread::scope(|scope| {
        for _ in 0..available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                while let Some(flood) = next() {
                    flood.check();
                }
            });
        }
    });
}

/// The attacker knows no secret. He tries IDs and keeps using those that passed once.
#[test]
#[ignore = "up to half a minute; make test-rust-long runs it"]
fn long_an_attacker_who_keeps_what_passed_gains_no_more_than_the_rate_allows() {
    let quota = 1000;
    let config = Config::builder().seed(7).default_quota(Quota::per_hour(f64::from(quota), 1.0).ok());
    let engine = Engine::new(config.build().expect("legal settings"));
    let user = &engine.intern("user", 0);
    let (mut held, mut pid) = (Vec::new(), 0);
    for minute in 0..6 * 60 {
        let now = minute * 60_000;
        // Every quarter of an hour he uses all IDs that he has, so that none is forgotten.
        if minute % 15 == 0 {
            assert!(held.iter().all(|&pid| engine.track(user, pid, now) == Decision::Known));
        }
        for _ in 0..60 * 2000 {
            pid += 1;
            if !matches!(engine.track(user, pid, now), Decision::Throttled { .. }) {
                held.push(pid);
            }
        }
    }
    let charged = engine.totals(0).stats.admitted;
    let gained = held.len() as u64 - charged;
    println!("{pid} tries in six hours: {charged} charged, {gained} more held");
    // A thousandth of the quota each hour.
    assert!(gained <= 6, "{gained} held uncharged after {pid} tries, {charged} charged");
}
