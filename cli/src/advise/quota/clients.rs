//! What the clients in a log need, and which of them leak.

use std::cmp::Reverse;

use jiff::Timestamp;

use super::habits::{is_leak, is_leaked, is_steady};
use super::need::Need;
use crate::advise::census::Census;
use crate::advise::census::counts::Counts;
use crate::advise::scan::producers::Producer;

/// Some of the producers of a topic.
pub struct Application {
    pub topic: usize,
    pub counts: Counts,
    /// When the last of them began.
    pub last_start_s: u32,
}

impl Application {
    fn new(topic: usize, counts: Counts, producers: &[&Producer]) -> Self {
        let starts_s = producers.iter().filter(|it| it.is_new()).map(|it| it.first_data_s);
        Self { topic, counts, last_start_s: starts_s.max().unwrap_or(0) }
    }
}

#[derive(Default)]
pub struct Clients {
    /// The busiest come first, here and in the next field.
    pub leaks: Vec<Application>,
    /// Those that take new transactional IDs all the time.
    pub steady: Vec<Application>,
    /// The need of all topics whose principal nobody has named, without leaks.
    pub unnamed: Need,
    /// The named principal that needs most, and its need without leaks.
    pub named: Option<(usize, Need)>,
}

impl Clients {
    pub fn new(census: &Census<'_>) -> Self {
        let (one_in, now_ms) = (census.scan.producers.one_in(), Timestamp::now().as_millisecond());
        let need = |producers: &[&Producer]| Need::new(producers.iter().copied(), one_in, now_ms);
        let mut of_topics: Vec<Vec<&Producer>> = vec![Vec::new(); census.scan.topics.len()];
        for producer in census.scan.producers.iter() {
            of_topics[producer.topic as usize].push(producer);
        }

        let mut clients = Self::default();
        let mut unnamed = Vec::new();
        let mut named = vec![Vec::new(); census.names.len()];
        for (topic, mut producers) in of_topics.into_iter().enumerate() {
            let (transactional, idempotent): (Vec<&Producer>, Vec<&Producer>) =
                producers.iter().partition(|producer| producer.is_transactional);
            let counts = census.counts(&transactional);
            if is_steady(&counts, need(&transactional)) {
                clients.steady.push(Application::new(topic, counts, &transactional));
            }
            let counts = census.counts(&idempotent);
            if is_leak(idempotent.iter().copied(), &counts, one_in) {
                clients.leaks.push(Application::new(topic, counts, &idempotent));
                producers.retain(|producer| !is_leaked(producer));
            }
            if census.is_named[topic] {
                named[census.principal_of[topic] as usize].extend(producers);
            } else {
                unnamed.extend(producers);
            }
        }
        clients.leaks.sort_by_key(|it| Reverse(it.counts.new_per_hour.most));
        clients.steady.sort_by_key(|it| Reverse(it.counts.new_per_hour.most));
        clients.unnamed = need(&unnamed);
        let needs =
            named.iter().map(|producers| need(producers)).enumerate().filter(|(_, own)| own.quota() > 0);
        clients.named = needs.max_by_key(|(_, own)| (*own + clients.unnamed).quota());
        clients
    }

    /// What one principal needs at most. The unnamed topics may all be its own.
    pub fn most(&self) -> Need {
        self.named.map_or(self.unnamed, |(_, own)| own + self.unnamed)
    }
}
