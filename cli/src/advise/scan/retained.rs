//! The producers for which a broker would make an entry, if it copied or replayed the logs.
//!
//! It does that for each producer with a batch in a retained segment, however old the batch is.

use std::collections::BTreeMap;

use super::producers::Producers;
use super::series::Series;

#[derive(Default)]
pub struct Retained {
    /// The producers of each topic, counted once for each partition.
    by_topic: BTreeMap<String, u64>,
    /// The same by the time of their last batch.
    last_batches: Series,
}

impl Retained {
    pub fn add_partition(&mut self, topic: &str, producers: &Producers) {
        let of_topic = self.by_topic.entry(topic.to_owned()).or_default();
        for producer in producers.iter().filter(|it| !it.periods.is_empty()) {
            *of_topic += producers.one_in();
            self.last_batches.add(producer.last_s(), producers.one_in());
        }
    }

    pub fn count(&self) -> u64 {
        self.by_topic.values().sum()
    }

    pub fn top_topic(&self) -> Option<&str> {
        self.by_topic.iter().max_by_key(|(_, producers)| **producers).map(|(topic, _)| topic.as_str())
    }

    /// Returns the time up to which the records must go, so that at most `limit` producers stay.
    pub fn time_of_at_most(&self, limit: u64) -> Option<i64> {
        let mut times_s = self.last_batches.times().map(i64::from);
        times_s.find(|at_s| self.last_batches.after(*at_s) <= limit).map(|at_s| at_s * 1_000)
    }
}
