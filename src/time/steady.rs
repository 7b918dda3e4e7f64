//! The time of a rate or a bucket, which goes on if the caller's clock is set back.
//!
//! A call that is up to a minute behind the latest time keeps its own time, because its thread was
//! probably paused. For a call that is further behind, the time stands still. If only such calls
//! come for a minute by their own clock, that clock was set back, and the time *follows* it: it
//! goes on from the latest time, at the pace of that clock. So a single late call changes nothing.
//!
//! All orderings are relaxed, because no other memory depends on these words. A caller that reads
//! an old value gets the answer of a call that came a moment earlier.

use crate::sync::{AtomicU64, Ordering::Relaxed};

/// The most milliseconds by which a call may be behind and still keep its own time. It is also how
/// long calls must stay further behind before the time follows their clock.
const MAX_LAG_MS: u64 = 60_000;
/// The longest leap ahead that counts, in milliseconds: 278 years. A longer one is a time in
/// another unit, and would leave no room for the time to go on.
const MAX_LEAP_MS: u64 = 1 << 43;
/// The value of `behind_since_ms` while the latest call was in time.
const NOT_BEHIND: u64 = u64::MAX;

#[derive(Debug)]
#[expect(clippy::struct_field_names, reason = "the suffix is their unit")]
pub(crate) struct SteadyTime {
    /// The highest time so far.
    latest_ms: AtomicU64,
    /// What is added to a caller's time. It grows each time that the clock is set back.
    lead_ms: AtomicU64,
    /// The lowest caller's time among the calls that have been far behind in a row.
    behind_since_ms: AtomicU64,
}

impl SteadyTime {
    pub(crate) fn starting_at(now_ms: u64) -> Self {
        Self {
            latest_ms: AtomicU64::new(now_ms),
            lead_ms: AtomicU64::new(0),
            behind_since_ms: AtomicU64::new(NOT_BEHIND),
        }
    }

    /// Returns the time for the caller's time `now_ms`, and stores nothing. Wait-free.
    #[inline]
    pub(crate) fn at(&self, now_ms: u64) -> u64 {
        let latest_ms = self.latest_ms.load(Relaxed);
        let time_ms = now_ms.saturating_add(self.lead_ms.load(Relaxed));
        if is_too_far_ahead(time_ms, latest_ms) {
            latest_ms
        } else if latest_ms.saturating_sub(time_ms) <= MAX_LAG_MS {
            time_ms
        } else {
            followed_ms(now_ms, self.behind_since_ms.load(Relaxed), latest_ms).unwrap_or(latest_ms)
        }
    }

    /// Returns the time for the caller's time `now_ms`, and advances the latest time. Lock-free.
    #[inline]
    pub(crate) fn advance(&self, now_ms: u64) -> u64 {
        let latest_ms = self.latest_ms.load(Relaxed);
        let lead_ms = self.lead_ms.load(Relaxed);
        let time_ms = now_ms.saturating_add(lead_ms);
        let is_in_time = latest_ms.checked_sub(time_ms).is_some_and(|lag_ms| lag_ms <= MAX_LAG_MS);
        if is_in_time && self.behind_since_ms.load(Relaxed) == NOT_BEHIND {
            return time_ms;
        }
        self.move_to(now_ms, lead_ms, latest_ms)
    }

    #[cold]
    fn move_to(&self, now_ms: u64, lead_ms: u64, latest_ms: u64) -> u64 {
        let time_ms = now_ms.saturating_add(lead_ms);
        if is_too_far_ahead(time_ms, latest_ms) {
            return latest_ms;
        }
        if latest_ms.saturating_sub(time_ms) <= MAX_LAG_MS {
            if self.behind_since_ms.load(Relaxed) != NOT_BEHIND {
                self.behind_since_ms.store(NOT_BEHIND, Relaxed);
            }
            self.latest_ms.fetch_max(time_ms, Relaxed);
            return time_ms;
        }
        let behind_since_ms = self.behind_since_ms.fetch_min(now_ms, Relaxed);
        let Some(followed_ms) = followed_ms(now_ms, behind_since_ms, latest_ms) else { return latest_ms };
        match self.lead_ms.compare_exchange(lead_ms, followed_ms - now_ms, Relaxed, Relaxed) {
            Ok(_) => self.move_to(now_ms, followed_ms - now_ms, latest_ms),
            // Another thread has followed the clock.
            Err(_) => latest_ms,
        }
    }
}

/// Returns whether a time cannot be real. A clock may have any origin, so its first time may be
/// anything but a negative number.
fn is_too_far_ahead(time_ms: u64, latest_ms: u64) -> bool {
    time_ms.saturating_sub(latest_ms) > if latest_ms == 0 { i64::MAX as u64 } else { MAX_LEAP_MS }
}

/// Returns the time that a call which is far behind gets by following its clock. Returns `None` if
/// such calls have not gone on for long enough.
fn followed_ms(now_ms: u64, behind_since_ms: u64, latest_ms: u64) -> Option<u64> {
    // By the new clock, at least that long has passed.
    (now_ms.saturating_sub(behind_since_ms) >= MAX_LAG_MS).then(|| latest_ms.saturating_add(MAX_LAG_MS))
}
