//! Rates and buckets under a clock that is wrong.

use tollgate::ClockKind;
use tollgate::rate::{Charge, Gcra, Policy, Refill, Sliding, TokenBucket, WindowedRate};

const MINUTE: u64 = 60_000;
const TODAY: u64 = 1_800_000_000_000;
const STEPS_BACK: [u64; 5] = [30_000, 61_000, 119_000, 60 * MINUTE, TODAY / 2];

/// The times of ten calls a second: for a minute up to `TODAY`, and then for five minutes by a
/// clock that is `step_ms` behind. Each comes with the milliseconds since the step, or 0.
fn calls(step_ms: u64) -> impl Iterator<Item = (u64, u64)> {
    let before = (TODAY - MINUTE..TODAY).step_by(100).map(|now| (now, 0));
    before.chain((0..5 * MINUTE).step_by(100).map(move |since| (TODAY - step_ms + since, since)))
}

#[test]
fn a_bucket_refills_at_its_rate_two_minutes_after_the_clock_was_set_back() {
    for step_ms in STEPS_BACK {
        let bucket = TokenBucket::full(5.0, 5.0, TODAY - MINUTE).unwrap();
        let gcra = Gcra::full(Refill::per_hour(5.0 * 3600.0, 5.0).unwrap(), TODAY - MINUTE);
        let charges: [&dyn Fn(u64) -> Charge; 2] =
            [&|now| bucket.charge_strict(1.0, now), &|now| gcra.charge(now)];
        for charge in charges {
            let taken = calls(step_ms).filter(|&(now, _)| charge(now) == Charge::Taken);
            let count = taken.filter(|&(_, since)| since >= 2 * MINUTE).count();
            assert!((899..=901).contains(&count), "{count} in three minutes, after a step of {step_ms} ms");
        }
    }
}

#[test]
fn late_events_pass_no_time_however_long_they_go_on() {
    let kind = ClockKind::EventTime;
    let bucket = TokenBucket::full(5.0, 5.0, TODAY).unwrap().clock_kind(kind);
    let gcra = Gcra::full(Refill::per_hour(5.0 * 3600.0, 5.0).unwrap(), TODAY).clock_kind(kind);
    let rate = WindowedRate::new(Policy::Sliding, 10, 1000).unwrap().clock_kind(kind);
    let sliding = Sliding::new().clock_kind(kind);
    let late = (0..1_000).map(|second| TODAY - 60 * MINUTE + second * 1000);
    let mut taken = [0; 2];
    for now in [TODAY].into_iter().chain(late) {
        taken[0] += u64::from(bucket.charge_strict(1.0, now) == Charge::Taken);
        taken[1] += u64::from(gcra.charge(now) == Charge::Taken);
        rate.record(1, now);
        sliding.record(now, 10_000);
    }
    // A strict charge allows a debt of one.
    assert_eq!(taken, [6, 5]);
    assert_eq!(rate.per_second(TODAY), 100.1);
    assert_eq!(sliding.per_hour(TODAY, 10_000), 100.1 * 3600.0);
}

/// Each tenth event is two minutes late, as from a slow partition.
#[test]
fn late_calls_among_others_refill_no_gcra() {
    let gcra = Gcra::full(Refill::per_hour(3600.0, 10.0).unwrap(), TODAY);
    let times = (0..36_000).map(|n| TODAY + n * 100 - if n % 10 == 9 { 2 * MINUTE } else { 0 });
    assert_eq!(times.filter(|&now| gcra.charge(now) == Charge::Taken).count(), 10 + 3599);
}

#[test]
fn a_rate_is_right_two_minutes_and_a_window_after_the_clock_was_set_back() {
    for step_ms in STEPS_BACK {
        for policy in [Policy::Grid, Policy::Overlap, Policy::Sliding] {
            let rate = WindowedRate::new(policy, 10, 1000).unwrap();
            for (now, since) in calls(step_ms) {
                rate.record(1, now);
                let per_second = rate.per_second(now);
                let is_right = since < 2 * MINUTE + 11_000 || (9.5..10.5).contains(&per_second);
                assert!(is_right, "{policy:?}: {per_second}, {since} ms after a step of {step_ms} ms");
            }
        }
    }
}

#[test]
fn late_calls_among_others_and_times_in_another_unit_make_no_token() {
    let bucket = TokenBucket::full(1.0, 1.0, TODAY).unwrap();
    let mut taken = 0;
    for second in 0..600 {
        let now = TODAY + second * 1000;
        for time in [now, now - 5 * MINUTE, now * 1_000_000, u64::MAX, now] {
            taken += u64::from(bucket.charge_strict(1.0, time) == Charge::Taken);
        }
    }
    // The first two are the capacity and the debt that a strict charge allows.
    assert_eq!(taken, 2 + 599);
}
