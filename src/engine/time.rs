//! The engine's time. It is made from the times that callers pass, and only goes forward.
//!
//! A host's clock may be wrong, at the start or for a moment. That must not stop expiry and refill
//! for good:
//!
//! | a call's time is | it means |
//! |---|---|
//! | up to a year ahead of the latest | that much time has passed |
//! | further ahead | a mistake, such as another unit: the latest time counts |
//! | behind the latest | a thread that slept, or events out of order: the latest time counts |
//! | behind for a second, with no call ahead | the clock was set back: time goes on from there |
//! | further ahead for most of a minute, with no call at the latest time | the clock was wrong until then, as on a board without a battery: time goes on from there |
//!
//! The second and the last two are counted. Calls that only read use the same table and change
//! nothing.
//!
//! All orderings are relaxed. Only `lead_ms` decides what a time means, and it changes by
//! compare-and-swap. A caller that reads an old value of another word answers as if it had come a
//! moment earlier.

use crate::sync::{AtomicU64, Ordering::Relaxed};

/// No host sleeps longer between two calls.
const LONGEST_IDLE_MS: u64 = 366 * 24 * 3_600_000;
/// A clock that is behind by less needs no correction. One that is behind for less may be a thread
/// that slept.
const SECOND_MS: u64 = 1000;
/// Calls must agree on a time far ahead for so long. Less than a minute, so that a call every ten
/// seconds is enough to be there within a minute.
const AGREED_MS: u64 = 50_000;
/// Two calls further apart do not agree. In nanoseconds, calls that are a millisecond apart are
/// further apart than this.
const CLOSE_MS: u64 = 600_000;
/// Later times are in another unit: 4,459 years after any origin. Nanoseconds since 1970 are.
const LAST_REAL_MS: u64 = 1 << 47;
/// A later first time counts as this one, so that time can still go forward from it.
const LAST_START_MS: u64 = 1 << 62;
/// No call is behind or far ahead. Later than any time, so that the first late call replaces it.
const NONE: u64 = u64::MAX;

pub(crate) struct EngineTime {
    latest_ms: AtomicU64,
    /// How far the engine's time is ahead of the host's clock, after that was corrected. Modulo
    /// 2^64, because it may be behind.
    lead_ms: AtomicU64,
    /// The time of the first late call since the latest time moved, by the host's clock. So it does
    /// no harm if a caller stores it after another one has set the lead.
    behind_since_ms: AtomicU64,
    /// The first and the last of the calls that agree on a time far ahead, by the host's clock.
    far_since_ms: AtomicU64,
    far_last_ms: AtomicU64,
    pub(crate) jumps: AtomicU64,
}

impl EngineTime {
    /// `latest_ms` is 0 for a new engine.
    pub(crate) fn new(latest_ms: u64, lead_ms: u64) -> Self {
        Self {
            latest_ms: AtomicU64::new(latest_ms.min(LAST_START_MS)),
            lead_ms: AtomicU64::new(lead_ms),
            behind_since_ms: AtomicU64::new(NONE),
            far_since_ms: AtomicU64::new(NONE),
            far_last_ms: AtomicU64::new(NONE),
            jumps: AtomicU64::new(0),
        }
    }

    /// The time of a call that changes something. Wait-free, except for the first call of a
    /// millisecond.
    #[inline]
    pub(crate) fn advance(&self, now_ms: u64) -> u64 {
        let latest_ms = self.latest_ms();
        let engine_ms = now_ms.wrapping_add(self.lead_ms());
        // A time ahead of the latest wraps to far more than a second.
        let is_near = latest_ms.wrapping_sub(engine_ms) <= SECOND_MS;
        if is_near && self.far_last_ms.load(Relaxed) == NONE {
            return latest_ms;
        }
        self.move_to(now_ms)
    }

    #[cold]
    fn move_to(&self, now_ms: u64) -> u64 {
        loop {
            let (latest_ms, lead_ms) = (self.latest_ms(), self.lead_ms());
            let since_ms = match ahead(now_ms, lead_ms, latest_ms) {
                Ahead::Far => {
                    self.jumps.fetch_add(1, Relaxed);
                    self.agreed_since(now_ms)
                }
                Ahead::By(ms) => {
                    self.far_last_ms.store(NONE, Relaxed);
                    if ms == 0 {
                        return latest_ms;
                    }
                    self.behind_since_ms.store(NONE, Relaxed);
                    return self.latest_ms.fetch_max(latest_ms + ms, Relaxed).max(latest_ms + ms);
                }
                Ahead::Behind => self.behind_since(now_ms),
            };
            let Some(since_ms) = since_ms else { return latest_ms };
            // The clock was corrected. One of several callers notes that; the others then find
            // themselves in time.
            let next = latest_ms.wrapping_sub(since_ms);
            if self.lead_ms.compare_exchange(lead_ms, next, Relaxed, Relaxed).is_ok() {
                self.jumps.fetch_add(1, Relaxed);
            }
        }
    }

    /// Since when calls have been behind, if that is long enough.
    fn behind_since(&self, now_ms: u64) -> Option<u64> {
        let since_ms = self.behind_since_ms.load(Relaxed);
        if now_ms < since_ms {
            self.behind_since_ms.store(now_ms, Relaxed);
            return None;
        }
        (now_ms - since_ms >= SECOND_MS).then_some(since_ms)
    }

    /// Since when calls have agreed on a time far ahead, if that is long enough.
    fn agreed_since(&self, now_ms: u64) -> Option<u64> {
        if now_ms > LAST_REAL_MS {
            return None;
        }
        let last_ms = self.far_last_ms.swap(now_ms, Relaxed);
        if last_ms == NONE || now_ms.abs_diff(last_ms) > CLOSE_MS {
            self.far_since_ms.store(now_ms, Relaxed);
            return None;
        }
        let since_ms = self.far_since_ms.load(Relaxed);
        (now_ms.saturating_sub(since_ms) >= AGREED_MS).then_some(since_ms)
    }

    /// The time of a call that only reads. Wait-free.
    #[inline]
    pub(crate) fn at(&self, now_ms: u64) -> u64 {
        let latest_ms = self.latest_ms();
        match ahead(now_ms, self.lead_ms(), latest_ms) {
            Ahead::By(ms) => latest_ms + ms,
            Ahead::Far | Ahead::Behind => latest_ms,
        }
    }

    pub(crate) fn latest_ms(&self) -> u64 {
        self.latest_ms.load(Relaxed)
    }

    pub(crate) fn lead_ms(&self) -> u64 {
        self.lead_ms.load(Relaxed)
    }
}

/// Where a call's time lies from the latest time.
enum Ahead {
    /// More than a year ahead.
    Far,
    /// Ahead by up to a year. Behind by up to a second counts as 0.
    By(u64),
    Behind,
}

fn ahead(now_ms: u64, lead_ms: u64, latest_ms: u64) -> Ahead {
    let engine_ms = i128::from(now_ms) + i128::from(lead_ms as i64);
    match engine_ms - i128::from(latest_ms) {
        // The first time of an engine may be any.
        by if latest_ms == 0 && by > 0 => Ahead::By(by.min(LAST_START_MS.into()) as u64),
        by if by > LONGEST_IDLE_MS.into() => Ahead::Far,
        by if by < -i128::from(SECOND_MS) => Ahead::Behind,
        by => Ahead::By(by.max(0) as u64),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000;
    const TODAY: u64 = 1_800_000_000_000;

    #[test]
    fn a_mark_from_before_a_clock_was_set_back_moves_time_by_seconds_only() {
        let time = EngineTime::new(0, 0);
        assert_eq!(time.advance(25 * HOUR), 25 * HOUR);
        assert_eq!(time.advance(HOUR), 25 * HOUR);
        assert_eq!(time.advance(HOUR + 10_000), 25 * HOUR + 10_000);
        // A caller that was preempted stores its mark only now, and another one is late.
        time.behind_since_ms.store(HOUR, Relaxed);
        assert!(time.advance(HOUR + 5_000) <= 25 * HOUR + 20_000);
    }

    #[test]
    fn a_right_clock_is_followed_within_a_minute_whatever_the_time_was_before() {
        for wrong in [0, 1, 5_000, HOUR, TODAY / 2, 2 * TODAY, TODAY * 1_000_000, u64::MAX] {
            for every in [1, 1_000, 10_000] {
                let time = EngineTime::new(0, 0);
                let first = time.advance(wrong);
                (0..=60_000 / every).for_each(|n| _ = time.advance(TODAY + n * every));
                let then = time.at(TODAY + 60_000);
                assert!(first == 0 || (first..=first + 60_000).contains(&then), "{wrong}, {every}");
                assert_eq!(time.advance(TODAY + 60_000 + HOUR), then + HOUR, "{wrong}, {every}");
            }
        }
    }

    #[test]
    fn wrong_times_ahead_are_not_followed() {
        let time = EngineTime::new(0, 0);
        time.advance(TODAY);
        for n in 0..200_000 {
            // The largest number, nanoseconds, and nanoseconds since the host started.
            for wrong in [u64::MAX, (TODAY + n) * 1_000_000, (HOUR + n) * 1_000_000] {
                assert_eq!(time.advance(wrong), TODAY);
            }
        }
        // Some callers have a clock that is ahead, and others are right.
        for second in 0..1_000 {
            assert_eq!(time.advance(2 * TODAY + second * 1000), TODAY);
            assert_eq!(time.advance(TODAY), TODAY);
        }
    }
}
