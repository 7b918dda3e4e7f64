//! A bucket without a burst passes its rate, although times are whole milliseconds.

use tollgate::rate::{Charge, Gcra, Refill, TokenBucket};
use tollgate::{Config, Decision, Engine, Quota};

const PER_SECOND: [f64; 8] = [30.0, 400.0, 600.0, 999.0, 1_001.0, 2_000.0, 5_000.0, 50_000.0];
const SECONDS: u64 = 10;

/// In each millisecond, callers come until one is refused.
#[track_caller]
fn assert_rate(per_second: f64, mut passes: impl FnMut(u64) -> bool) {
    let events: usize =
        (0..SECONDS * 1000).map(|now_ms| (0..100).take_while(|_| passes(now_ms)).count()).sum();
    let share = events as f64 / SECONDS as f64 / per_second;
    assert!((0.99..=1.01).contains(&share), "{share} of {per_second} a second");
}

#[test]
fn a_gcra_keeps_its_rate() {
    for per_second in PER_SECOND {
        let bucket = Gcra::full(Refill::per_hour(per_second * 3600.0, 1.0).unwrap(), 0);
        assert_rate(per_second, |now_ms| bucket.charge(now_ms) == Charge::Taken);
    }
}

#[test]
fn a_gcra_that_was_idle_passes_only_its_capacity() {
    let bucket = Gcra::full(Refill::per_hour(50_000.0 * 3600.0, 3.0).unwrap(), 0);
    for now_ms in [0, 2, 1000] {
        assert_eq!((0..100).filter(|_| bucket.charge(now_ms) == Charge::Taken).count(), 3);
    }
}

#[test]
fn a_token_bucket_keeps_its_rate() {
    for per_second in PER_SECOND {
        let bucket = TokenBucket::full(per_second, 1.0, 0).unwrap();
        assert_rate(per_second, |now_ms| bucket.charge_strict(1.0, now_ms) == Charge::Taken);
    }
}

#[test]
fn a_quota_keeps_its_rate_with_and_without_a_source() {
    for per_second in PER_SECOND {
        for source in [None, Some(7)] {
            let quota = Quota::per_hour(per_second * 3600.0, 0.0).unwrap();
            let engine = Engine::new(Config::builder().seed(1).default_quota(Some(quota)).build().unwrap());
            let alice = &engine.intern("alice", 0);
            let mut key = 0;
            assert_rate(per_second, |now_ms| {
                loop {
                    key += 1;
                    let decision = match source {
                        Some(source) => engine.track_from(alice, source, key, now_ms),
                        None => engine.track(alice, key, now_ms),
                    };
                    // The filter takes a few new keys for known ones.
                    if decision != Decision::Known {
                        return decision == Decision::Admitted;
                    }
                }
            });
        }
    }
}
