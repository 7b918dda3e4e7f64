//! The quota that a group of producers needs.

use std::ops::Add;

use crate::advise::census::hours::Hours;
use crate::advise::scan::producers::Producer;
use crate::advise::times::{HOUR_S, interpret, seconds};

#[derive(Clone, Copy, Default)]
pub struct Need {
    /// New IDs in the busiest hour.
    pub new: u64,
    /// The same for transactional IDs alone.
    pub transactional: u64,
    /// The most long-lived producers that ran together. A deployment replaces them all.
    pub together: u64,
}

impl Need {
    /// Each producer stands for `one_in`.
    pub fn new<'a>(producers: impl Iterator<Item = &'a Producer>, one_in: u64, now_ms: i64) -> Self {
        let (mut new, mut transactional) = (Hours::default(), Hours::default());
        let (mut starts_s, mut ends_s) = (Vec::new(), Vec::new());
        for producer in producers {
            if producer.is_new() {
                new.add_new(producer.first_data_s, one_in);
                if producer.is_transactional {
                    transactional.add_new(producer.first_data_s, one_in);
                }
            }
            if let Some((start_s, end_s)) = life_s(producer, now_ms).filter(|_| !producer.is_short_lived()) {
                starts_s.push(start_s);
                ends_s.push(end_s);
            }
        }
        Self {
            new: new.busiest(),
            transactional: transactional.busiest(),
            together: one_in * most_at_once(starts_s, ends_s),
        }
    }

    /// The broker also charges the transactional IDs that it coordinates, wherever they write. Its
    /// partitions don't show those, so the ones that they show count twice.
    pub fn per_hour(self) -> u64 {
        self.new + self.transactional
    }

    /// Twice the larger of the two, so that a deployment in the busiest hour passes.
    pub fn quota(self) -> u64 {
        2 * self.per_hour().max(self.together)
    }
}

/// The need of two groups, if their busiest times coincide.
impl Add for Need {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            new: self.new + other.new,
            transactional: self.transactional + other.transactional,
            together: self.together + other.together,
        }
    }
}

/// If the first batch of a producer is gone, it has run since an hour before the first one that is
/// left. So all such producers of one hour count as running together, and the quota covers them.
fn life_s(producer: &Producer, now_ms: i64) -> Option<(u32, u32)> {
    let (first_s, last_s) = if let Some(first) = producer.periods.first() {
        (first.0, producer.last_s())
    } else {
        // Only a snapshot has it. Those without a usable time count as running together.
        let last_s = interpret(producer.entry?.idle_since_ms, now_ms).0.map_or(0, seconds);
        (last_s, last_s)
    };
    Some((if producer.is_new() { first_s } else { first_s.saturating_sub(HOUR_S) }, last_s))
}

fn most_at_once(mut starts_s: Vec<u32>, mut ends_s: Vec<u32>) -> u64 {
    starts_s.sort_unstable();
    ends_s.sort_unstable();
    let running =
        |(before, start_s): (usize, &u32)| before + 1 - ends_s.partition_point(|end_s| end_s < start_s);
    starts_s.iter().enumerate().map(running).max().unwrap_or(0) as u64
}
