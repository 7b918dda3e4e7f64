//! When one kind of state came and went: entries, or the bytes of transactional IDs.

use super::producers::Producer;
use super::series::Series;
use crate::advise::times::{HOUR_S, seconds};
use crate::size::entry_bytes;
use crate::text::EARLIEST_PLAUSIBLE_MS;

#[derive(Default)]
pub struct History {
    /// All state, by the time from which the log shows it.
    pub seen: Series,
    /// The part of it that was created then.
    pub new: Series,
    /// The part of it with a time so far in the future that it does not expire.
    pub lasting: Series,
    pub expired: Series,
    /// The state that is still on disk, by its last use.
    pub last_used: Series,
    /// The heap of all entries in `seen`.
    pub entry_bytes: f64,
}

impl History {
    /// What a broker without the agent kept at least.
    pub fn level(&self, at_s: i64) -> u64 {
        self.seen.until(at_s).saturating_sub(self.expired.until(at_s))
    }

    /// What was used within this time, and is older.
    pub fn long_lived(&self, within_ms: u64, end_s: i64) -> u64 {
        let since_s = end_s - within_ms.div_ceil(1_000) as i64;
        self.last_used.after(since_s).saturating_sub(self.new.after(since_s))
    }

    pub fn begin(&mut self, at_s: u32, amount: u64, is_new: bool) {
        self.seen.add(at_s, amount);
        if is_new {
            self.new.add(at_s, amount);
        }
    }

    /// Adds a producer of one partition, which stands for `one_in`.
    pub fn add_entry(&mut self, producer: &Producer, one_in: u64, now_s: u32, expiration_s: u32) {
        // The broker drops such an entry at its next check, so these do not pile up.
        let idle_s = producer.idle_since_s().unwrap_or(producer.timestamp_s);
        if idle_s < seconds(EARLIEST_PLAUSIBLE_MS) {
            return;
        }
        // The agent goes by the arrival of a batch. A snapshot has only the client's time.
        let in_snapshot = [(idle_s.min(now_s), idle_s)];
        let periods = if producer.periods.is_empty() { &in_snapshot[..] } else { &producer.periods };
        let (first_s, last_s) = (periods[0].0, periods[periods.len() - 1].1);
        for life in periods.chunk_by(|before, after| after.0 - before.1 < expiration_s) {
            let (from_s, to_s) = (life[0].0, life[life.len() - 1].1);
            self.begin(from_s, one_in, producer.is_new() && from_s == first_s);
            self.entry_bytes += one_in as f64 * entry_bytes(producer.batches);
            let expiry_s =
                if to_s == last_s { idle_s.max(from_s) } else { to_s }.saturating_add(expiration_s);
            if expiry_s <= now_s {
                self.expired.add(expiry_s, one_in);
            }
        }
        if let Some(entry) = producer.entry {
            self.last_used.add(last_s.min(now_s), one_in);
            if !entry.is_in_transaction() && idle_s > now_s.saturating_add(24 * HOUR_S) {
                self.lasting.add(first_s, one_in);
            }
        }
    }
}
