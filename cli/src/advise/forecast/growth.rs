//! How one kind of state grows on a broker without the agent, if new state keeps its pace and old
//! state expires. All times are milliseconds from now.

use super::inflow::Pace;

const MINUTE_MS: u64 = 60_000;
/// Ten years. What comes later never comes.
const HORIZON_MS: u64 = 10 * 365 * 24 * 60 * MINUTE_MS;

pub struct Growth {
    pub now: u64,
    /// From when on how much of it is left, in order.
    left: Vec<(u64, u64)>,
    /// What stays all the same, because it is in use or has a time in the future.
    staying: u64,
    pub pace: Pace,
    expiration_ms: u64,
}

impl Growth {
    /// `expiring` says when how much of today's state expires, in order.
    pub fn new(
        now: u64,
        mut expiring: Vec<(u64, u64)>,
        staying: u64,
        pace: Pace,
        expiration_ms: u64,
    ) -> Self {
        let mut left = now;
        for (_, amount) in &mut expiring {
            left = left.saturating_sub(*amount);
            *amount = left;
        }
        Self { now, left: expiring, staying, pace, expiration_ms }
    }

    pub fn at(&self, ms: u64) -> u64 {
        // After the expiration, new state only replaces expired state, except for what lasts.
        let before_ms = ms.min(self.expiration_ms);
        let added = self.pace.per_ms * before_ms as f64 + self.pace.lasting_per_ms * (ms - before_ms) as f64;
        let expired = self.left.partition_point(|(at_ms, _)| *at_ms < ms);
        let left = match expired.checked_sub(1) {
            _ if ms > self.expiration_ms => 0,
            Some(latest) => self.left[latest].1,
            None => self.now,
        };
        left.max(self.staying).saturating_add(added as u64)
    }

    /// `None` if the state grows without end.
    pub fn peak(&self) -> Option<u64> {
        let times_ms = self.left.iter().map(|(at_ms, _)| *at_ms).chain([self.expiration_ms]);
        times_ms.map(|ms| self.at(ms)).max().filter(|_| self.pace.lasting_per_ms <= 0.0)
    }
}

/// When something first holds. `None` if it never does.
pub fn first_time(holds: impl Fn(u64) -> bool) -> Option<u64> {
    let (mut before_ms, mut at_ms) = (0, 0);
    while !holds(at_ms) {
        before_ms = at_ms;
        at_ms += (at_ms / 1_000).max(MINUTE_MS / 2);
        if at_ms > HORIZON_MS {
            return None;
        }
    }
    while at_ms - before_ms > 1 {
        let middle_ms = before_ms.midpoint(at_ms);
        if holds(middle_ms) {
            at_ms = middle_ms;
        } else {
            before_ms = middle_ms;
        }
    }
    Some(at_ms)
}
