//! Amounts over time, in limited memory. Times are seconds since 1970.

use std::cell::OnceCell;
use std::collections::BTreeMap;

const MOST_TIMES: usize = 100_000;
/// A full series rounds each time by at most its age divided by this. That frees half of it.
const PRECISION: u32 = 2_048;

#[derive(Default)]
pub struct Series {
    amounts: BTreeMap<u32, u64>,
    /// The sum up to each time.
    sums: OnceCell<Vec<(u32, u64)>>,
}

impl Series {
    pub fn add(&mut self, at_s: u32, amount: u64) {
        self.sums.take();
        *self.amounts.entry(at_s).or_default() += amount;
        if self.amounts.len() > MOST_TIMES {
            let newest_s = self.times().max().unwrap_or(at_s);
            for (at_s, amount) in std::mem::take(&mut self.amounts) {
                let step_s = 1 << ((newest_s - at_s) / PRECISION).max(1).ilog2();
                *self.amounts.entry(at_s - at_s % step_s).or_default() += amount;
            }
        }
    }

    pub fn times(&self) -> impl Iterator<Item = u32> + '_ {
        self.amounts.keys().copied()
    }

    /// The sum up to and including this second.
    pub fn until(&self, end_s: i64) -> u64 {
        let running = self.amounts.iter().scan(0, |sum, (at_s, amount)| {
            *sum += amount;
            Some((*at_s, *sum))
        });
        let sums = self.sums.get_or_init(|| running.collect());
        let count = sums.partition_point(|(at_s, _)| i64::from(*at_s) <= end_s);
        sums[..count].last().map_or(0, |(_, sum)| *sum)
    }

    pub fn after(&self, at_s: i64) -> u64 {
        self.until(i64::MAX) - self.until(at_s)
    }

    pub fn within(&self, span_s: i64, end_s: i64) -> u64 {
        self.until(end_s) - self.until(end_s - span_s)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_series_loses_no_amount_and_keeps_its_last_hour_exact() {
        let mut series = Series::default();
        (1..=250_000).for_each(|at_s| series.add(at_s, 1));
        assert!(series.times().count() <= MOST_TIMES);
        assert_eq!([series.after(-1), series.within(3_600, 250_000)], [250_000, 3_600]);
        assert!(series.until(50_000).abs_diff(50_000) < 100);
    }
}
