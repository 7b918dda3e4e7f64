//! How much a principal's quota may have admitted at most.
//!
//! A principal starts with a full bucket, which refills under the quota in force. A change of quota
//! makes no token: a higher quota keeps the tokens, and a lower one cuts them. Only a principal
//! that is idle or has admitted nothing starts the new quota with a full bucket.
//!
//! Each event lies between two readings of the clock. Each bound uses the reading that allows more.

use tollgate::Quota;

/// A quota of one principal, set between `before` and `after`.
#[derive(Clone, Copy)]
pub struct Change {
    pub quota: Quota,
    pub before: u64,
    pub after: u64,
    pub may_start_full: bool,
}

/// A change of quota rounds to a 2^-20th of a millisecond.
const ROUNDING: f64 = 1e-3;

pub fn refill(quota: Quota, from_ms: u64, to_ms: u64) -> f64 {
    quota.rate_per_hour() * to_ms.saturating_sub(from_ms) as f64 / 3_600_000.0
}

/// The most that a principal may have admitted under `changes`, oldest first, until `now_ms`.
pub fn most_admitted(changes: &[Change], now_ms: u64, window_ms: u64) -> f64 {
    let of_change = |(index, change): (usize, &Change)| {
        let until = changes.get(index + 1).map_or(now_ms, |next| next.after);
        let fresh = if change.may_start_full { change.quota.capacity(window_ms) } else { 0.0 };
        fresh + refill(change.quota, change.before, until)
    };
    changes.iter().enumerate().map(of_change).sum::<f64>() + ROUNDING
}

/// The most that a principal may have admitted under one quota. It is only dropped with a full
/// bucket, so it gets nothing extra when it comes back.
pub fn most_admitted_ever(quota: Quota, from_ms: u64, to_ms: u64, window_ms: u64) -> f64 {
    quota.capacity(window_ms) + refill(quota, from_ms, to_ms) + ROUNDING
}

mod tests {
    use super::*;

    #[test]
    fn the_bound_is_capacity_and_refill_of_each_quota_in_its_time() {
        // 3,600 an hour is one a second, and ten fit into the window of 10 s.
        let quota = |rate| Quota::per_hour(rate, 1.0).unwrap();
        let changes = [
            Change { quota: quota(3_600.0), before: 0, after: 0, may_start_full: true },
            Change { quota: quota(36_000.0), before: 5_000, after: 5_100, may_start_full: false },
        ];
        let most = |changes| most_admitted(changes, 10_000, 10_000) - ROUNDING;
        // Ten at first, 5.1 under the first quota, and fifty under the second.
        assert!((most(&changes) - (10.0 + 5.1 + 50.0)).abs() < 1e-9);
        let after_a_pause = [changes[0], Change { may_start_full: true, ..changes[1] }];
        assert!((most(&after_a_pause) - (10.0 + 5.1 + 100.0 + 50.0)).abs() < 1e-9);
    }
}
