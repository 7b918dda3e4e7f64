//! Tests of a quota state with both kinds of limiter, also across changes of the quota.

use super::*;

const HOUR: u64 = 3_600_000;
const BUCKET: LimiterConfig = LimiterConfig { limiter: Limiter::TokenBucket, window_ms: HOUR };
const WINDOWED: LimiterConfig = LimiterConfig { limiter: Limiter::Windowed, window_ms: HOUR };

fn quota(rate: f64, burst: f64) -> Option<Quota> {
    Some(Quota::per_hour(rate, burst).unwrap())
}

struct Test {
    quota_state: QuotaState,
    config: LimiterConfig,
}

impl Test {
    fn new(rate: f64, burst: f64, config: LimiterConfig) -> Self {
        Self { quota_state: QuotaState::default().changed(quota(rate, burst), config, 0), config }
    }

    fn admits(&mut self, now_ms: u64) -> bool {
        self.quota_state
            .payment(None, Spent::default(), now_ms)
            .map(|payment| self.quota_state.pay(payment))
            .is_ok()
    }

    fn admitted(&mut self, tries: u32, now_ms: u64) -> usize {
        (0..tries).filter(|_| self.admits(now_ms)).count()
    }

    fn set(&mut self, quota: Option<Quota>, now_ms: u64) {
        self.quota_state = self.quota_state.changed(quota, self.config, now_ms);
    }

    fn tokens(&self, now_ms: u64) -> f64 {
        self.quota_state.tokens(now_ms).unwrap()
    }
}

#[test]
fn a_burst_comes_at_once_or_evenly_spaced() {
    for config in [BUCKET, WINDOWED] {
        assert_eq!(Test::new(100.0, 1.0, config).admitted(200, 0), 100);
        let mut even = Test::new(3600.0, 0.0, config);
        let passed: Vec<_> = (0..10_000).filter(|&now| even.admits(now)).collect();
        assert_eq!(passed, (0..10).map(|n| n * 1000).collect::<Vec<_>>());
    }
}

#[test]
fn only_a_window_never_holds_more_than_the_rate() {
    let mut windowed = Test::new(100.0, 1.0, WINDOWED);
    let passed: Vec<_> = (0..4 * 3600).map(|s| s * 1000).filter(|&now| windowed.admits(now)).collect();
    let within = |start| passed.iter().filter(|&&now| now >= start && now < start + HOUR).count();
    assert_eq!(passed.iter().map(|&start| within(start)).max(), Some(100));
    // The bucket lets nearly twice the rate into the first hour: its burst and the rate.
    let mut bucket = Test::new(100.0, 1.0, BUCKET);
    assert_eq!((0..3600).filter(|s| bucket.admits(s * 1000)).count(), 199);
}

#[test]
fn windowed_what_was_admitted_stays_counted() {
    let mut test = Test::new(100.0, 1.0, WINDOWED);
    assert_eq!((test.admitted(40, 0), test.tokens(0)), (40, 60.0));
    test.set(quota(1000.0, 1.0), 0);
    assert_eq!(test.tokens(0), 960.0);
    test.set(quota(10.0, 1.0), 0);
    assert_eq!((test.tokens(HOUR - 1), test.tokens(HOUR)), (0.0, 10.0));
}

#[test]
fn windowed_changes_do_not_stop_what_comes_back() {
    // One a second. A controller sets a slightly different rate every 100 ms.
    let mut test = Test::new(3600.0, 0.0, WINDOWED);
    let mut passed = 0;
    for now in (0..60_000).step_by(100) {
        test.set(quota(3600.0 + f64::from(now as u32 / 100 % 2), 0.0), now);
        passed += u32::from(test.admits(now));
    }
    assert!((48..=61).contains(&passed), "{passed} in a minute");
}

#[test]
fn lowering_cuts_and_raising_keeps() {
    let mut test = Test::new(100.0, 1.0, BUCKET);
    assert_eq!((test.admitted(40, 0), test.tokens(0)), (40, 60.0));
    for rate in [1000.0, 2000.0] {
        test.set(quota(rate, 1.0), 0);
        assert!((test.tokens(0) - 60.0).abs() < 1e-6);
    }
    test.set(quota(10.0, 1.0), 0);
    assert_eq!((test.tokens(0), test.admitted(50, 0)), (10.0, 10));
}

#[test]
fn without_a_quota_nothing_is_throttled_and_the_next_one_goes_on() {
    for config in [BUCKET, WINDOWED] {
        let mut test = Test::new(10.0, 1.0, config);
        assert_eq!(test.admitted(7, 0), 7);
        test.set(None, 0);
        assert_eq!((test.admitted(1000, 0), test.quota_state.tokens(0)), (1000, None));
        assert!(!test.quota_state.is_full(0), "{config:?}: a new one would be full");
        test.set(quota(10.0, 1.0), 0);
        assert!((test.tokens(0) - 3.0).abs() < 1e-6, "{config:?}");
    }
}

/// The engine spreads the retries of refused callers over this interval.
#[test]
fn a_refusal_names_the_average_time_between_two_admissions() {
    for config in [BUCKET, WINDOWED] {
        let mut test = Test::new(100.0, 0.5, config);
        assert_eq!(test.admitted(100, 0), 50);
        let refused = test.quota_state.payment(None, Spent::default(), 0).err().unwrap();
        assert_eq!(refused.interval_ms, HOUR / 100, "{config:?}");
    }
}
