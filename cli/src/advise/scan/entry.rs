//! What a broker keeps of a producer ID in a partition, and for how long.
//!
//! The entries of a partition are those of its newest snapshot, changed by the batches after it. An
//! entry expires by the timestamp of its last batch, however wrong that is.

use crate::kafka_log::BatchHeader;
use crate::kafka_log::producer_snapshot::ProducerEntry;

/// The time from which the broker counts the expiration. Of two entries, the greater stays longer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Entry {
    pub idle_since_ms: i64,
}

impl Entry {
    /// An entry with an open transaction does not expire.
    fn new(timestamp_ms: i64, is_in_transaction: bool) -> Self {
        Self { idle_since_ms: if is_in_transaction { i64::MAX } else { timestamp_ms } }
    }

    pub fn of_batch(header: &BatchHeader) -> Self {
        Self::new(header.max_timestamp_ms, header.is_transactional() && !header.is_control())
    }

    pub fn of_snapshot(entry: &ProducerEntry) -> Self {
        Self::new(entry.timestamp_ms, entry.is_in_transaction)
    }

    pub fn is_in_transaction(self) -> bool {
        self.idle_since_ms == i64::MAX
    }

    pub fn is_kept(self, at_ms: i64, expiration_ms: u64) -> bool {
        i128::from(at_ms) - i128::from(self.idle_since_ms) < i128::from(expiration_ms)
    }
}
