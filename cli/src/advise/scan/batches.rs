//! Counts the batches of a partition, or of the whole broker.

use serde::Serialize;

use crate::advise::times::seconds;
use crate::kafka_log::BatchHeader;

#[derive(Clone, Debug, Default, Serialize)]
#[expect(clippy::struct_field_names, reason = "they are the names in JSON")]
pub struct Batches {
    pub batches: u64,
    pub records: u64,
    pub control_batches: u64,
    pub batches_without_producer_id: u64,
    pub batches_without_time: u64,
    pub first_ms: Option<i64>,
    pub last_ms: Option<i64>,
    /// Like `last_ms`, but without estimated times.
    #[serde(skip)]
    pub newest_given_ms: Option<i64>,
}

impl Batches {
    pub fn add(&mut self, header: &BatchHeader, given_ms: Option<i64>) {
        self.batches += 1;
        self.records += u64::from(header.records.unsigned_abs());
        self.control_batches += u64::from(header.is_control());
        self.batches_without_producer_id += u64::from(header.producer_id < 0);
        self.newest_given_ms = self.newest_given_ms.max(given_ms);
        match given_ms {
            Some(time_ms) => self.cover(time_ms),
            None => self.batches_without_time += 1,
        }
    }

    /// Extends the period of the log to this time.
    pub fn cover(&mut self, time_ms: i64) {
        self.first_ms = Some(self.first_ms.map_or(time_ms, |first_ms| first_ms.min(time_ms)));
        self.last_ms = self.last_ms.max(Some(time_ms));
    }

    pub fn merge(&mut self, other: &Batches) {
        self.batches += other.batches;
        self.records += other.records;
        self.control_batches += other.control_batches;
        self.batches_without_producer_id += other.batches_without_producer_id;
        self.batches_without_time += other.batches_without_time;
        self.first_ms = self.first_ms.into_iter().chain(other.first_ms).min();
        self.last_ms = self.last_ms.max(other.last_ms);
        self.newest_given_ms = self.newest_given_ms.max(other.newest_given_ms);
    }

    /// The first and the last second.
    pub fn period_s(&self) -> (u32, u32) {
        (seconds(self.first_ms.unwrap_or(0)), seconds(self.last_ms.unwrap_or(0)))
    }
}
