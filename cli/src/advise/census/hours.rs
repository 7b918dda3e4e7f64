//! New producer IDs by clock hour. Compacted and copied topics may have producers of years ago.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::advise::times::HOUR_S;

/// The longest series: more than a year.
const MOST_HOURS: u32 = 10_000;
/// If no producer lived for longer than this, the log of that time is gone.
pub const GAP_HOURS: u32 = 7 * 24;

/// New IDs per clock hour. Hours without new IDs count, too.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct PerHour {
    pub hours: u64,
    pub median: u64,
    pub p95: u64,
    pub most: u64,
}

/// The keys are hours since 1970.
#[derive(Default)]
pub struct Hours {
    new: BTreeMap<u32, u64>,
    /// The last hour of the producers that began in an hour.
    lives: BTreeMap<u32, u32>,
}

impl Hours {
    pub fn add_life(&mut self, first_s: u32, last_s: u32) {
        let last = self.lives.entry(first_s / HOUR_S).or_default();
        *last = (last_s / HOUR_S).max(*last);
    }

    /// For `per_hour` and `series`, `at_s` must be within a life.
    pub fn add_new(&mut self, at_s: u32, ids: u64) {
        *self.new.entry(at_s / HOUR_S).or_default() += ids;
    }

    fn span(&self) -> Option<(u32, u32)> {
        Some((*self.lives.keys().next()?, *self.lives.values().max()?))
    }

    /// The hours in gaps of the log.
    fn missing(&self) -> u32 {
        let (mut missing, mut reached) = (0, None);
        for (&first, &last) in &self.lives {
            let gap = reached.map_or(0, |reached| first.saturating_sub(reached + 1));
            missing += if gap > GAP_HOURS { gap } else { 0 };
            reached = reached.max(Some(last));
        }
        missing
    }

    pub fn busiest(&self) -> u64 {
        self.new.values().copied().max().unwrap_or(0)
    }

    pub fn per_hour(&self) -> PerHour {
        let hours = self.span().map_or(0, |(first, last)| last - first + 1 - self.missing());
        let mut sorted: Vec<u64> = self.new.values().copied().collect();
        sorted.sort_unstable();
        let empty = hours as usize - sorted.len();
        let [median, p95, most] = [0.5, 0.95, 1.0].map(|share| {
            let rank = (share * f64::from(hours)).ceil() as usize;
            rank.checked_sub(empty + 1).map_or(0, |index| sorted[index])
        });
        PerHour { hours: hours.into(), median, p95, most }
    }

    /// The first hour, and the new IDs of each hour from there on.
    pub fn series(&self) -> (u32, Vec<u64>) {
        let Some((first, last)) = self.span() else { return (0, Vec::new()) };
        let first = first.max(last.saturating_sub(MOST_HOURS));
        (first, (first..=last).map(|hour| self.new.get(&hour).copied().unwrap_or(0)).collect())
    }
}
