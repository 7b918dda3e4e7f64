//! When the entries of a broker were added and last used. The agent's steps depend on both.

use std::collections::BTreeMap;

use super::producers::Producer;
use crate::advise::times::seconds;

const MINUTE_MS: u64 = 60_000;
/// Only the newest minutes with entries are kept: at least a week.
const MOST_MINUTES: usize = 7 * 24 * 60;

/// Entries by the minute since 1970.
#[derive(Default)]
pub struct Activity {
    added: BTreeMap<u32, u64>,
    last_used: BTreeMap<u32, u64>,
}

/// The entries that were used within some time.
pub struct InUse {
    pub all: u64,
    /// Those of them that are older than that time.
    pub long_lived: u64,
}

fn add(minutes: &mut BTreeMap<u32, u64>, at_s: u32, entries: u64) {
    *minutes.entry(at_s / 60).or_default() += entries;
    if minutes.len() > MOST_MINUTES {
        minutes.pop_first();
    }
}

impl Activity {
    /// Each producer stands for `one_in`. No entry counts as used after `now_ms`.
    pub fn add_partition<'a>(
        &mut self,
        producers: impl Iterator<Item = &'a Producer>,
        one_in: u64,
        now_ms: i64,
    ) {
        for producer in producers {
            if producer.is_new() {
                add(&mut self.added, producer.first_data_s, one_in);
            }
            if let Some(since_s) = producer.idle_since_s() {
                // The agent goes by the arrival of a batch. A snapshot has only the client's time.
                let used_s = if producer.periods.is_empty() { since_s } else { producer.last_s() };
                add(&mut self.last_used, used_s.min(seconds(now_ms)), one_in);
            }
        }
    }

    pub fn in_use(&self, as_of_ms: i64, within_ms: u64) -> InUse {
        let minutes = within_ms.div_ceil(MINUTE_MS).max(1) as u32;
        let since = (seconds(as_of_ms) / 60).saturating_sub(minutes - 1);
        let sum =
            |entries: &BTreeMap<u32, u64>| entries.range(since..).map(|(_, entries)| entries).sum::<u64>();
        let all = sum(&self.last_used);
        InUse { all, long_lived: all.saturating_sub(sum(&self.added)) }
    }

    /// In how many milliseconds how many entries expire, if nobody uses them again.
    pub fn expiring(&self, as_of_ms: i64, expiration_ms: u64) -> Vec<(u64, u64)> {
        let expiring = |(minute, entries): (&u32, &u64)| {
            let used_ms = u64::from(*minute) * MINUTE_MS + MINUTE_MS / 2;
            Some((
                used_ms.saturating_add(expiration_ms).checked_sub(u64::try_from(as_of_ms).ok()?)?,
                *entries,
            ))
        };
        self.last_used.iter().filter_map(expiring).collect()
    }

    /// In how long a time before `as_of_ms` so many entries were last used.
    pub fn filled_in_ms(&self, entries: u64, as_of_ms: i64) -> u64 {
        u64::from((seconds(as_of_ms) / 60).saturating_sub(self.filled_since(entries))) * MINUTE_MS
    }

    /// The last minute since which more than so many entries were used, or else the first one.
    fn filled_since(&self, entries: u64) -> u32 {
        let (mut since, mut used_since) = (0, 0);
        for (minute, used) in self.last_used.iter().rev() {
            since = *minute;
            used_since += used;
            if used_since > entries {
                break;
            }
        }
        since
    }
}
