//! Tells a leak from applications that need many new producer IDs by design.
//!
//! A topic is the nearest thing to an application that a log has. In doubt it is no leak, because a
//! quota that is too small harms, and one that is too large does not.

use std::collections::BTreeMap;

use super::need::Need;
use crate::advise::census::counts::Counts;
use crate::advise::scan::producers::Producer;

/// Fewer new IDs in an hour are no leak.
const LEAK_PER_HOUR: u64 = 100;
/// A job starts its producers, and then pauses. A leak goes on for this long, or this many IDs.
const LEAK_MINUTES: u32 = 15;
const LEAK_IDS: u64 = 1_000;
/// Fewer new transactional IDs in a usual hour are not worth a word.
const STEADY_PER_HOUR: u64 = 10;

/// Whether a topic's clients make producers without a pause, and use each for less than a minute.
/// `counts` are those of `producers`, none of which is transactional.
pub fn is_leak<'a>(producers: impl Iterator<Item = &'a Producer>, counts: &Counts, one_in: u64) -> bool {
    let told = counts.producer_ids - counts.too_young;
    if counts.new_per_hour.most < LEAK_PER_HOUR || 2 * counts.short_lived < told.max(1) {
        return false;
    }
    let mut by_minute: BTreeMap<u32, u64> = BTreeMap::new();
    for producer in producers.filter(|producer| producer.is_short_lived()) {
        *by_minute.entry(producer.first_data_s / 60).or_default() += one_in;
    }
    let (mut minutes, mut ids, mut next_minute) = (0, 0, 0);
    for (minute, new) in by_minute {
        if minute != next_minute {
            (minutes, ids) = (0, 0);
        }
        (minutes, ids, next_minute) = (minutes + 1, ids + new, minute + 1);
        if minutes >= LEAK_MINUTES || ids >= LEAK_IDS {
            return true;
        }
    }
    false
}

/// Whether a producer of a leaking topic belongs to the leak. A snapshot does not tell how long a
/// producer lived, but most of those in such a topic did not live long.
pub fn is_leaked(producer: &Producer) -> bool {
    !producer.is_transactional && (producer.is_short_lived() || producer.periods.is_empty())
}

/// Whether a topic's transactional producers are replaced all the time, as those of Flink are.
pub fn is_steady(counts: &Counts, need: Need) -> bool {
    counts.new_per_hour.median >= STEADY_PER_HOUR.max(2 * need.together)
}
