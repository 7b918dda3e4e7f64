//! How one kind of state grows on a broker without the agent, if new state keeps its pace and old
//! state expires. Milliseconds count from the end of the log, and seconds from 1970.

use super::pace::{DAY_S, Pace, SAMPLE_S};
use crate::advise::scan::history::History;

const HOUR_S: i64 = 3_600;
const MINUTE_MS: u64 = 60_000;
/// Ten years. What comes later never comes.
const HORIZON_MS: u64 = 10 * 365 * 24 * 60 * MINUTE_MS;
/// A shorter log cannot tell a flood from a burst, so the amount decides.
const SHORT_LOG_S: i64 = 240;
/// Fewer entries or IDs are no surge.
const LEAST_SURGE: u64 = 100;
/// Fewer entries or IDs are no leak.
const LEAST_LEAK: u64 = 1_000;

pub struct Growth<'a> {
    pub history: &'a History,
    pub end_s: i64,
    pub now: u64,
    /// What does not expire, because it is in use or has a time in the future.
    pub staying: u64,
    pub pace: Pace,
    pub expiration_ms: u64,
    /// The amount of one entry or ID.
    pub unit: u64,
}

impl Growth<'_> {
    pub fn added(&self, ms: u64) -> u64 {
        (self.pace.per_s * ms as f64 / 1e3).round() as u64
    }

    pub fn at(&self, ms: u64) -> u64 {
        let young_ms = ms.min(self.expiration_ms);
        let unexpired = match ms {
            0 => self.now,
            _ if ms > self.expiration_ms => 0,
            _ => self.used_within(self.expiration_ms - ms).min(self.now),
        };
        let mut kept = unexpired.max(self.staying).saturating_add(self.added(young_ms));
        if !self.pace.is_steady {
            // A daily job comes again only when its last run expires.
            kept = kept.min(self.added(self.expiration_ms).saturating_add(self.staying).max(self.now));
        }
        kept.saturating_add((self.added(ms - young_ms) as f64 * self.lasting_fraction()) as u64)
    }

    fn used_within(&self, ms: u64) -> u64 {
        self.history.last_used.after(self.end_s - ms.div_ceil(1_000) as i64)
    }

    /// `None` if the state grows without end.
    pub fn peak(&self) -> Option<u64> {
        let amounts = (0..=1_000).map(|n| self.at(self.expiration_ms / 1_000 * n));
        amounts.max().filter(|_| self.pace.per_s * self.lasting_fraction() <= 0.0)
    }

    fn lasting_fraction(&self) -> f64 {
        let lasting = self.history.lasting.within(self.pace.span_s, self.end_s);
        lasting as f64 / self.history.new.within(self.pace.span_s, self.end_s).max(lasting).max(1) as f64
    }

    /// Whether steady growth makes the state half as large again.
    pub fn is_leak(&self) -> bool {
        let rise = self.peak().unwrap_or(u64::MAX) - self.now;
        self.pace.is_steady && rise >= (self.now / 2).max(LEAST_LEAK * self.unit)
    }

    /// Whether the last hour has over twice the pace. That may be the beginning of a leak.
    pub fn ends_in_surge(&self) -> bool {
        self.history.new.within(HOUR_S, self.end_s)
            >= 2 * self.added(60 * MINUTE_MS) + LEAST_SURGE * self.unit
    }
}

/// How fast new state comes at the end of a log.
pub fn inflow(history: &History, from_s: i64, end_s: i64, unit: u64) -> Pace {
    let new = |span_s| history.new.within(span_s, end_s) as i64;
    let expired = |span_s| history.expired.within(span_s, end_s) as i64;
    let average = |span_s, is_steady| Pace { per_s: new(span_s) as f64 / span_s as f64, span_s, is_steady };
    let length_s = end_s - from_s + 1;
    if (2..=SHORT_LOG_S).contains(&length_s) && new(length_s) as u64 >= LEAST_LEAK * unit {
        return average(length_s, true);
    }
    if has_stopped(history, end_s) {
        return average(HOUR_S, false);
    }
    // A new leak stands out in the level. An old one has levelled off, but still brings new state.
    let of_level = Pace::of(|age_s| history.level(end_s) as i64 - new(age_s) + expired(age_s));
    let of_new = Pace::of(|age_s| new(DAY_S) - new(age_s));
    let outflow = expired(of_level.span_s) as f64 / of_level.span_s as f64;
    let is_newer = of_level.is_steady && of_level.per_s + outflow > of_new.per_s;
    let (pace, outflow) = if is_newer { (of_level, outflow) } else { (of_new, 0.0) };
    // The rule can miss one in three runs of a job. The agent soon looks again, but we answer once.
    let counted = average(DAY_S.min(pace.span_s + 2 * SAMPLE_S), true).per_s;
    Pace { per_s: counted.clamp(pace.per_s + outflow, 1.5 * pace.per_s + outflow), ..pace }
}

/// Whether the log ends in more quiet hours than any pause of the last two days explains.
fn has_stopped(history: &History, end_s: i64) -> bool {
    let half_of_average = history.new.within(DAY_S, end_s) / 48;
    let hours: Vec<u64> = (0..50).map(|age| history.new.within(HOUR_S, end_s - age * HOUR_S)).collect();
    let pauses: Vec<usize> = hours.split(|new| *new > half_of_average).map(<[u64]>::len).collect();
    matches!(&pauses[..], [last @ (1..), earlier @ .., _] if earlier.iter().all(|pause| 2 * pause < *last))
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
