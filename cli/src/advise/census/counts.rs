//! Counts the producers of a partition, of a principal, or of the whole broker.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use serde::Serialize;

use super::hours::{Hours, PerHour};
use crate::advise::scan::producers::{PAUSE_S, Producer};
use crate::size::entry_bytes;
use crate::text::share;

const MOST_STEPS: usize = 256;

/// The fields of the JSON output.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Counts {
    pub producer_ids: u64,
    pub transactional: u64,
    /// IDs with a single batch of data.
    pub seen_once: u64,
    /// New IDs that were gone within a minute.
    pub short_lived: u64,
    /// New IDs that began just before the end of the log, so that they may still be in use.
    pub too_young: u64,
    /// IDs that began within the log.
    pub new: u64,
    pub older_than_log: u64,
    pub new_per_hour: PerHour,
    /// Pauses of more than a minute.
    pub returns: Returns,
    /// IDs that the broker still keeps.
    pub alive: u64,
}

impl Counts {
    /// Leaves out the IDs that are too young to tell.
    pub fn short_lived_share(&self) -> String {
        share(self.short_lived, self.producer_ids - self.too_young)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Returns {
    pub count: u64,
    pub median_s: u32,
    pub p95_s: u32,
    pub most_s: u32,
}

/// The counts, and the data that they were made of.
#[derive(Default)]
pub struct Summary {
    pub counts: Counts,
    pub hours: Hours,
    /// In seconds, sorted.
    pub pauses: Vec<u32>,
    pub transactional_pauses: Vec<u32>,
}

/// The smallest value that is at least as large as this share of the sorted values.
fn quantile(sorted: &[u32], share: f64) -> u32 {
    let rank = (share * sorted.len() as f64).ceil() as usize;
    sorted.get(rank.saturating_sub(1)).copied().unwrap_or(0)
}

impl Summary {
    /// `log_s` has the first and last second of the log. Each producer stands for `one_in`. The
    /// broker still keeps those that were used after `alive_after_s`.
    pub fn new<'a>(
        producers: impl Iterator<Item = &'a Producer>,
        log_s: (u32, u32),
        one_in: u64,
        alive_after_s: i64,
    ) -> Self {
        let mut summary = Self::default();
        // A minute before the end, or a tenth of a short log.
        let young_after_s = log_s.1 - (log_s.1.saturating_sub(log_s.0) / 10).min(PAUSE_S);
        for producer in producers {
            let counts = &mut summary.counts;
            let is_alive = producer.idle_since_s().is_some_and(|since_s| i64::from(since_s) > alive_after_s);
            counts.alive += one_in * u64::from(is_alive);
            let (Some(first), Some(last)) = (producer.periods.first(), producer.periods.last()) else {
                continue;
            };
            summary.hours.add_life(first.0, last.1);
            counts.producer_ids += one_in;
            counts.transactional += one_in * u64::from(producer.is_transactional);
            counts.seen_once += one_in * u64::from(producer.batches == 1);
            counts.older_than_log += one_in * u64::from(producer.is_older);
            let is_short_lived = producer.is_short_lived();
            let is_young = producer.last_s() > young_after_s;
            counts.short_lived += one_in * u64::from(is_short_lived && !is_young);
            counts.too_young += one_in * u64::from(is_short_lived && is_young);
            if producer.is_new() {
                counts.new += one_in;
                summary.hours.add_new(producer.first_data_s, one_in);
            }
            summary.pauses.extend(producer.pauses());
            if producer.is_transactional {
                summary.transactional_pauses.extend(producer.pauses());
            }
        }
        summary.counts.new_per_hour = summary.hours.per_hour();
        summary.pauses.sort_unstable();
        summary.transactional_pauses.sort_unstable();
        let [median_s, p95_s, most_s] = [0.5, 0.95, 1.0].map(|share| quantile(&summary.pauses, share));
        summary.counts.returns =
            Returns { count: one_in * summary.pauses.len() as u64, median_s, p95_s, most_s };
        summary
    }
}

/// When the IDs of a partition were last used, in a limited number of steps. Which of them are
/// alive is known only after all partitions were read.
pub struct LastUses {
    step_s: u32,
    /// IDs and their heap, by step.
    steps: BTreeMap<u32, (u64, f64)>,
}

impl LastUses {
    /// Entries from before `undecided_s` have surely expired, and those from after it surely not.
    pub fn new<'a>(
        producers: impl Iterator<Item = &'a Producer>,
        one_in: u64,
        undecided_s: RangeInclusive<u32>,
    ) -> Self {
        let mut uses = Self { step_s: 1, steps: BTreeMap::new() };
        for producer in producers {
            let Some(since_s) = producer.idle_since_s().filter(|since_s| since_s >= undecided_s.start())
            else {
                continue;
            };
            let since_s = if undecided_s.contains(&since_s) { since_s } else { u32::MAX };
            uses.add(since_s, (one_in, one_in as f64 * entry_bytes(producer.batches)));
            if uses.steps.len() > MOST_STEPS {
                uses.step_s *= 2;
                for (at_s, entries) in std::mem::take(&mut uses.steps) {
                    uses.add(at_s, entries);
                }
            }
        }
        uses
    }

    fn add(&mut self, at_s: u32, (ids, bytes): (u64, f64)) {
        let step = self.steps.entry(at_s - at_s % self.step_s).or_default();
        *step = (step.0 + ids, step.1 + bytes);
    }

    /// IDs that were used after this second, and their heap.
    pub fn after(&self, at_s: i64) -> (u64, f64) {
        let steps = self.steps.iter().filter(|(step_s, _)| i64::from(**step_s) > at_s);
        steps.fold((0, 0.0), |sum, (_, step)| (sum.0 + step.0, sum.1 + step.1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::advise::scan::producers::tests::producer;
    use crate::advise::times::HOUR_S;

    const DAY: (u32, u32) = (0, 86_400);

    fn summary(producers: &[Producer], one_in: u64) -> Summary {
        Summary::new(producers.iter(), DAY, one_in, 100)
    }

    #[test]
    fn hours_without_a_new_id_count() {
        let first = producer(0, &[(10 * HOUR_S + 5, 0)]);
        let second = producer(0, &[(10 * HOUR_S + 9, 0), (10 * HOUR_S + 99, 1)]);
        let older = producer(0, &[(12 * HOUR_S, 3), (14 * HOUR_S, 4)]);
        for one_in in [1, 4] {
            let Summary { counts, hours, pauses, .. } =
                summary(&[first.clone(), second.clone(), older.clone()], one_in);
            assert_eq!(hours.series(), (10, vec![2 * one_in, 0, 0, 0, 0]));
            assert_eq!(
                counts.new_per_hour,
                PerHour { hours: 5, median: 0, p95: 2 * one_in, most: 2 * one_in }
            );
            let ids =
                [counts.producer_ids, counts.new, counts.older_than_log, counts.seen_once, counts.alive];
            assert_eq!(ids, [3, 2, 1, 1, 3].map(|n| n * one_in));
            assert_eq!(pauses, [90, 7_200]);
            assert_eq!(
                counts.returns,
                Returns { count: 2 * one_in, median_s: 90, p95_s: 7_200, most_s: 7_200 }
            );
        }
    }

    #[test]
    fn an_id_seen_just_before_the_end_is_too_young_to_be_short_lived() {
        let once = [0, 86_340, 86_341, 86_400].map(|at_s| producer(0, &[(at_s, 0)]));
        let counts = summary(&once, 1).counts;
        assert_eq!((counts.short_lived, counts.too_young, counts.producer_ids), (2, 2, 4));
    }

    #[test]
    fn last_uses_count_live_ids_in_limited_memory() {
        let producers: Vec<_> = (0..50_000).map(|at_s| producer(0, &[(at_s, 0)])).collect();
        let few = LastUses::new(producers[..102].iter(), 1, 0..=50_000);
        assert_eq!((few.after(99), few.after(101)), ((2, 552.0), (0, 0.0)));
        let many = LastUses::new(producers.iter(), 1, 39_999..=50_000);
        assert!(many.steps.len() <= MOST_STEPS && many.after(40_000).0.abs_diff(10_000) <= 64);
    }
}
