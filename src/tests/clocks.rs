//! The two kinds of a replaced clock, in a filter and in a limiter.

use super::{LONGEST_MS, TestClock, WINDOW, WINDOW_MS};
use crate::sync::Ordering::Relaxed;
use crate::{ClockKind, KeyLimiter, LayeredBloomFilter, Quota};

const MINUTE_MS: u64 = 60_000;
const TODAY_MS: u64 = 1_800_000_000_000;
const NO_TIME_YET: u64 = u64::MAX;

/// A filter and a limiter that have the same clock and the same keys.
struct Both {
    clock: TestClock,
    kind: Option<ClockKind>,
    filter: LayeredBloomFilter,
    limiter: KeyLimiter,
}

impl Both {
    /// Creates them empty, or from the snapshots of `saved`.
    fn new(kind: Option<ClockKind>, now_ms: u64, saved: Option<&Self>) -> Self {
        let clock = TestClock::default();
        clock.pass(now_ms);
        let mut filter = LayeredBloomFilter::builder(1_000, WINDOW, 0.000_001).clock(clock.reader());
        let mut limiter = KeyLimiter::builder().max_tenants(2).clock(clock.reader());
        limiter = limiter.quota(Quota::per_hour(100.0, 1.0).unwrap());
        if let Some(kind) = kind {
            (filter, limiter) = (filter.clock_kind(kind), limiter.clock_kind(kind));
        }
        let (filter, limiter) = match saved {
            Some(saved) => (
                filter.restore(&saved.filter.snapshot().unwrap()).unwrap(),
                limiter.restore(&saved.limiter.snapshot().unwrap()).unwrap(),
            ),
            None => (filter.build().unwrap(), limiter.build().unwrap()),
        };
        Self { clock, kind, filter, limiter }
    }

    fn restarted_at(&self, now_ms: u64) -> Self {
        Self::new(self.kind, now_ms, Some(self))
    }

    /// Inserts a key at this time, and returns whether the limiter lets it pass.
    fn add(&self, key: u64, now_ms: u64) -> bool {
        self.clock.0.store(now_ms, Relaxed);
        let _ = self.filter.insert(key);
        self.limiter.check("acme", key).is_ok()
    }

    fn has(&self, key: u64, now_ms: u64) -> bool {
        self.clock.0.store(now_ms, Relaxed);
        let is_in_filter = self.filter.contains(key);
        assert_eq!(self.limiter.is_active("acme", key), is_in_filter);
        is_in_filter
    }
}

#[test]
fn one_reading_of_a_real_clock_stops_no_quota_and_no_expiry_also_across_a_restart() {
    for restart_minute in [0, 2, 1_440] {
        let mut both = Both::new(Some(ClockKind::Real), TODAY_MS, None);
        both.add(0, TODAY_MS);
        both.add(0, TODAY_MS + 300 * 24 * WINDOW_MS);
        for minute in 0..2 * 1_440 {
            let now_ms = TODAY_MS + minute * MINUTE_MS;
            if minute == restart_minute {
                both = both.restarted_at(now_ms);
            }
            assert!(both.add(1 + minute, now_ms), "minute {minute}");
            assert!(minute < 90 || !both.has(minute - 90, now_ms), "minute {minute}");
        }
    }
}

#[test]
fn a_restore_before_the_first_event_loses_no_key_whatever_the_origin() {
    for kind in [None, Some(ClockKind::EventTime)] {
        for saved_ms in [10 * WINDOW_MS, TODAY_MS] {
            for restore_ms in [0, saved_ms - 2 * WINDOW_MS, NO_TIME_YET] {
                let both = Both::new(kind, saved_ms, None);
                both.add(7, saved_ms);
                let both = both.restarted_at(restore_ms);
                // Older events are replayed.
                (1..=5).rev().for_each(|hours| _ = both.add(8, saved_ms - hours * WINDOW_MS));
                assert!(both.has(7, saved_ms + WINDOW_MS));
                assert!(!both.has(7, saved_ms + LONGEST_MS));
            }
        }
    }
}

#[test]
fn keys_from_before_the_first_watermark_stay_for_a_window_after_it() {
    for restore_ms in [None, Some(NO_TIME_YET), Some(TODAY_MS)] {
        let mut both = Both::new(None, NO_TIME_YET, None);
        assert!(both.add(7, NO_TIME_YET));
        if let Some(now_ms) = restore_ms {
            both = both.restarted_at(now_ms);
        }
        assert!(both.add(8, TODAY_MS));
        assert!(both.has(7, TODAY_MS + WINDOW_MS));
        assert!(!both.has(7, TODAY_MS + LONGEST_MS));
    }
}
