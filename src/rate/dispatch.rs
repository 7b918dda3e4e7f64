//! Estimates how many entries to read, so that a dispatcher sends what its permits allow.
//!
//! A broker reads *entries*, each a batch of messages. But a consumer's *permits* are the number of
//! messages that it is ready to receive. A dispatcher that reads as many entries as there are
//! permits sends a thousand times too much if an entry holds a thousand messages (Pulsar's pull
//! request 6719). So the estimator keeps an average of the messages per entry.
//!
//! - A *push* sends entries to the consumer. With each push the average becomes
//!   `0.9 * average + 0.1 * messages / entries`. The average is unknown until the first push, which
//!   sets it. A push without messages or entries changes nothing.
//! - The number of entries to read is `ceil(permits / max(average, 1))`, but at most the read batch
//!   size. It is 0 without permits, and otherwise at least 1.
//! - The average is used only if `precise` is on. While it is unknown, one entry is read then. If
//!   `precise` is off, each entry counts as one message.
//!
//! One atomic word holds the bits of the average, or NaN while the average is unknown. The word
//! only changes by compare-and-swap, so no push is lost. No other memory depends on it, so all
//! orderings are relaxed.

use crate::error::{ConfigError, Double};
use crate::sync::{AtomicU64, Ordering::Relaxed};

/// The weight of the old average in each update, as in Pulsar.
const OLD_AVERAGE_WEIGHT: f64 = 0.9;

/// The amount that is subtracted from `permits / average` before it is rounded up to whole entries.
/// Floating-point rounding can leave the average just below its true value. A quotient that should
/// be exactly 1 is then just above 1, and would be rounded up to 2.
const ROUNDING_TOLERANCE: f64 = 1e-9;

/// Estimates how many entries a dispatcher should read for one consumer.
///
/// It keeps a moving average of the messages in each entry that the consumer was sent. Any number
/// of threads may use it. `record_push` is lock-free, and the other calls are wait-free, except
/// that `to_json` allocates.
///
/// # Differences from Pulsar
/// The class `Consumer` of Pulsar 4.0.4 has the same formula, and its average is also unknown at
/// first. It differs in these cases:
///
/// - While the average is unknown, Pulsar reads an entry for each permit. This estimator reads one.
/// - Pulsar rounds the average to a whole number before it divides. At 1.4 messages in an entry it
///   reads 10 entries for 10 permits, and this estimator reads 8.
/// - A push of messages without an entry makes Pulsar's average infinite. Here it changes nothing.
/// - Pulsar takes an average below 1 for unknown. Here it is kept, and counts as 1.
/// - Pulsar can lose one of two pushes that come at once. Here none is lost.
/// - Pulsar multiplies by 0.1 before it divides by the entries, so the last digits can differ.
///
/// # Examples
/// ```
/// use tollgate::rate::DispatchEstimator;
///
/// let estimator = DispatchEstimator::new(true);
/// assert_eq!(estimator.entries_to_read(1000, 500), 1); // nothing is known yet
/// estimator.record_push(100, 1);
/// assert_eq!(estimator.entries_to_read(1000, 500), 10);
/// ```
#[derive(Debug)]
pub struct DispatchEstimator {
    average: AtomicU64,
    precise: bool,
}

impl DispatchEstimator {
    /// Creates an estimator whose average is still unknown. If `precise` is true, the average
    /// decides how many entries are read. If it is false, as by default in Pulsar, each entry
    /// counts as one message.
    #[must_use]
    pub fn new(precise: bool) -> Self {
        Self { average: AtomicU64::new(f64::NAN.to_bits()), precise }
    }

    /// Creates an estimator whose average starts at `messages_per_entry`, so that its first read
    /// can have more than one entry. Pulsar's pull request 6719 started from 1000.
    ///
    /// If the sizes of entries differ much, start from the largest. A start value that is too high
    /// only makes the first reads too small.
    ///
    /// # Errors
    /// Returns an error if the average is not finite, or below 1: an entry holds at least one
    /// message.
    pub fn starting_at(precise: bool, messages_per_entry: f64) -> Result<Self, ConfigError> {
        if !(messages_per_entry.is_finite() && messages_per_entry >= 1.0) {
            return Err(ConfigError {
                field: "messages_per_entry",
                value: Double(messages_per_entry).to_string(),
                range: "a finite number from 1".to_owned(),
            });
        }
        Ok(Self { average: AtomicU64::new(messages_per_entry.to_bits()), precise })
    }

    /// Records a push: the consumer was sent `entries` entries, which held `messages` messages in
    /// all.
    ///
    /// If the average is unknown, this push sets it. Otherwise the average moves a tenth of the way
    /// to this push's messages per entry.
    pub fn record_push(&self, messages: u64, entries: u64) {
        if messages == 0 || entries == 0 {
            return;
        }
        let pushed = messages as f64 / entries as f64;
        // Never fails, because the closure always returns a value.
        let _ = self.average.try_update(Relaxed, Relaxed, |bits| {
            let average = f64::from_bits(bits);
            let next = if average.is_nan() {
                pushed
            } else {
                OLD_AVERAGE_WEIGHT * average + (1.0 - OLD_AVERAGE_WEIGHT) * pushed
            };
            Some(next.to_bits())
        });
    }

    /// Returns the average messages per entry, or `None` while it is unknown.
    #[must_use]
    pub fn average(&self) -> Option<f64> {
        Some(f64::from_bits(self.average.load(Relaxed))).filter(|average| !average.is_nan())
    }

    /// Returns `true` if the average decides how many entries are read, and `false` if each entry
    /// counts as one message.
    #[must_use]
    pub fn is_precise(&self) -> bool {
        self.precise
    }

    /// Returns the average as JSON, for a consumer's statistics.
    ///
    /// The names are Pulsar's. The average is `null` while it is unknown.
    ///
    /// # Examples
    /// ```
    /// let estimator = tollgate::rate::DispatchEstimator::new(false);
    /// assert_eq!(estimator.to_json(), r#"{"avgMessagesPerEntry":null,"precise":false}"#);
    /// estimator.record_push(25, 2);
    /// assert_eq!(estimator.to_json(), r#"{"avgMessagesPerEntry":12.5,"precise":false}"#);
    /// ```
    #[must_use]
    pub fn to_json(&self) -> String {
        let average = self.average().map_or_else(|| "null".to_owned(), |average| Double(average).to_string());
        format!(r#"{{"avgMessagesPerEntry":{average},"precise":{}}}"#, self.precise)
    }

    /// Returns how many entries to read for a consumer that can take `permits` messages. Without
    /// permits the result is 0. Otherwise it is from 1 to `read_batch_size`. A `read_batch_size` of
    /// 0 counts as 1.
    ///
    /// An entry is sent whole, so the last one may exceed the permits.
    #[must_use]
    pub fn entries_to_read(&self, permits: i64, read_batch_size: u32) -> u32 {
        if permits <= 0 {
            return 0;
        }
        let each = match self.average() {
            _ if !self.precise => 1.0,
            Some(average) => average.max(1.0),
            // An entry may hold any number of messages.
            None => return 1,
        };
        // Float to integer conversion saturates.
        let entries = (permits as f64 / each - ROUNDING_TOLERANCE).ceil() as u32;
        entries.clamp(1, read_batch_size.max(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_precise_estimator_reads_one_entry_before_its_first_push() {
        assert_eq!(DispatchEstimator::new(true).entries_to_read(1_000, 500), 1);
    }

    #[test]
    fn a_push_counts_a_tenth() {
        let estimator = DispatchEstimator::new(true);
        estimator.record_push(10, 1);
        estimator.record_push(40, 2);
        assert_eq!(estimator.average(), Some(11.0));
    }

    #[test]
    fn an_average_that_rose_reads_no_entry_too_many() {
        for each in 2..=1000 {
            let estimator = DispatchEstimator::new(true);
            estimator.record_push(1, 1);
            (0..500).for_each(|_| estimator.record_push(each, 1));
            assert_eq!(estimator.entries_to_read(each as i64, 500), 1, "{each}");
            assert_eq!(estimator.entries_to_read(each as i64 + 1, 500), 2, "{each}");
        }
    }

    #[test]
    fn the_least_permits_read_nothing() {
        assert_eq!(DispatchEstimator::new(true).entries_to_read(i64::MIN, 500), 0);
    }

    #[test]
    fn entries_are_within_one_and_the_read_batch() {
        let estimator = DispatchEstimator::new(true);
        estimator.record_push(1_000_000, 1);
        assert_eq!(estimator.entries_to_read(1, 500), 1);
        assert_eq!(estimator.entries_to_read(1, 0), 1);
        assert_eq!(estimator.entries_to_read(i64::MAX, 500), 500);
        assert_eq!(estimator.entries_to_read(i64::MAX, u32::MAX), u32::MAX);
        // With more entries than messages, each entry counts as one message.
        let estimator = DispatchEstimator::new(true);
        estimator.record_push(1, 4);
        assert_eq!(estimator.entries_to_read(10, 500), 10);
    }

    #[test]
    fn off_as_many_entries_as_permits_however_many() {
        for estimator in [DispatchEstimator::starting_at(true, 1.0).unwrap(), DispatchEstimator::new(false)] {
            for permits in [1, 999_999_999, 1_000_000_001, 2_147_483_647, 4_294_967_294] {
                assert_eq!(i64::from(estimator.entries_to_read(permits, u32::MAX)), permits);
            }
        }
    }

    #[test]
    fn statistics_are_one_json_object() {
        let estimator = DispatchEstimator::new(true);
        assert_eq!(estimator.to_json(), r#"{"avgMessagesPerEntry":null,"precise":true}"#);
        estimator.record_push(25, 2);
        assert_eq!(estimator.to_json(), r#"{"avgMessagesPerEntry":12.5,"precise":true}"#);
        // The smallest and the largest average that pushes can give are JSON numbers too.
        for (messages, entries) in [(1, u64::MAX), (u64::MAX, 1)] {
            let estimator = DispatchEstimator::new(true);
            estimator.record_push(messages, entries);
            let read: serde_json::Value = serde_json::from_str(&estimator.to_json()).unwrap();
            assert_eq!(read["avgMessagesPerEntry"].as_f64(), estimator.average());
        }
    }

    #[test]
    fn an_average_to_start_from_is_checked() {
        for value in [0.0, 0.999, -1.0, f64::NAN, f64::INFINITY] {
            let said = DispatchEstimator::starting_at(true, value).unwrap_err().to_string();
            assert_eq!(said, format!("messages_per_entry = {value}: must be a finite number from 1"));
        }
    }

    #[test]
    fn no_push_of_racing_threads_is_lost() {
        let estimator = DispatchEstimator::starting_at(true, 1000.0).unwrap();
        std::thread::scope(|scope| {
            (0..4).for_each(|_| drop(scope.spawn(|| (0..25).for_each(|_| estimator.record_push(1, 1)))));
        });
        // Equal pushes give the same average in any order: 1 + 999 x 0.9^100.
        let expected = (0..100).fold(1000.0, |average: f64, _| 0.9 * average + (1.0 - 0.9) * 1.0);
        assert_eq!(estimator.average(), Some(expected));
    }
}
