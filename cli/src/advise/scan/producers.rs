//! The history of each producer ID.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use hashbrown::HashMap;

use super::entry::Entry;
use crate::advise::times::seconds;
use crate::kafka_log::BatchHeader;
use crate::trace::Event;

/// An ID that is used again within this time did not pause.
pub const PAUSE_S: u32 = 60;
/// While an ID is in use, a trace has an event this often. That keeps it known to the engine.
const EVENT_EVERY_S: u32 = 300;
/// The approximate size of a producer in a hash table, without its periods.
const PRODUCER_BYTES: usize = 160;
const PERIOD_BYTES: usize = 8;

/// A producer ID in one partition, or in all. Times are seconds since 1970.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Producer {
    /// First and last use of each period without a pause, in order.
    pub periods: Vec<(u32, u32)>,
    /// Batches with data.
    pub batches: u32,
    pub is_transactional: bool,
    /// The ID is older than the log, or may be: its first batch there does not show a beginning.
    pub is_older: bool,
    pub first_data_s: u32,
    /// In one partition: the time of its last batch, as the broker reads it.
    pub timestamp_s: u32,
    /// The topic that the first data of the ID went to. It tells which principal owns the ID.
    pub topic: u32,
    topic_since_s: u32,
    /// Of several partitions, the entry that stays longest. `None` if the broker has dropped all.
    pub entry: Option<Entry>,
    /// In one partition: only the agent's file has the entry, so only a start with the agent loads
    /// it.
    pub is_packed: bool,
    /// In one partition: it has a batch that Kafka replays if it rejects a snapshot as too long.
    pub is_replayed: bool,
}

impl Producer {
    /// Adds a batch. Batches of a partition must come in the order of their offsets.
    /// `follows_gap` says that retention or compaction has removed recent batches before it.
    pub fn batch(&mut self, header: &BatchHeader, at_s: u32, has_data: bool, follows_gap: bool) {
        self.used(at_s, at_s);
        self.timestamp_s = seconds(header.max_timestamp_ms);
        if header.is_control() {
            return;
        }
        self.is_transactional |= header.is_transactional();
        if !has_data {
            return;
        }
        if self.batches == 0 {
            // With transaction version 2, each transaction begins at sequence 0, in a new epoch.
            self.is_older = header.base_sequence != 0 || (follows_gap && header.producer_epoch > 0);
            self.first_data_s = at_s;
        }
        self.batches = self.batches.saturating_add(1);
        self.first_data_s = self.first_data_s.min(at_s);
        self.topic_since_s = self.first_data_s;
    }

    fn used(&mut self, from_s: u32, to_s: u32) {
        let first = self.periods.partition_point(|period| period.1.saturating_add(PAUSE_S) < from_s);
        let end = self.periods.partition_point(|period| period.0 <= to_s.saturating_add(PAUSE_S));
        let reached = &mut self.periods[first..end];
        let joined =
            reached.iter().fold((from_s, to_s), |all, period| (all.0.min(period.0), all.1.max(period.1)));
        if let [only] = reached {
            *only = joined;
        } else {
            self.periods.splice(first..end, [joined]);
        }
    }

    /// Adds the history of the same ID in another partition.
    fn merge(&mut self, other: &Producer) {
        let rank = |it: &Producer| (it.batches == 0, it.topic_since_s, it.topic);
        if rank(other) < rank(self) {
            (self.topic, self.topic_since_s) = (other.topic, other.topic_since_s);
        }
        // The earliest data tell whether the ID is older than the log. A later batch proves
        // nothing, because compaction or retention may have removed the ones before it.
        let beginning = |it: &Producer| (it.batches == 0, it.first_data_s, it.is_older);
        if beginning(other) < beginning(self) {
            (self.first_data_s, self.is_older) = (other.first_data_s, other.is_older);
        }
        self.batches = self.batches.saturating_add(other.batches);
        self.is_transactional |= other.is_transactional;
        self.entry = self.entry.max(other.entry);
        other.periods.iter().for_each(|&(from_s, to_s)| self.used(from_s, to_s));
    }

    pub fn is_new(&self) -> bool {
        self.batches > 0 && !self.is_older
    }

    /// New, and used for no longer than a minute.
    pub fn is_short_lived(&self) -> bool {
        let (first, last) = (self.periods.first(), self.periods.last());
        self.is_new() && first.zip(last).is_some_and(|(first, last)| last.1 - first.0 <= PAUSE_S)
    }

    pub fn last_s(&self) -> u32 {
        self.periods.last().map_or(0, |period| period.1)
    }

    /// The second from which the broker counts the expiration.
    pub fn idle_since_s(&self) -> Option<u32> {
        self.entry.map(|entry| seconds(entry.idle_since_ms))
    }

    pub fn pauses(&self) -> impl Iterator<Item = u32> + '_ {
        self.periods.windows(2).map(|pair| pair[1].0 - pair[0].1)
    }
}

/// Memory that several tables of producers share, in bytes.
#[derive(Clone)]
pub struct Memory {
    most: usize,
    /// A table that is smaller than this is never the one to shrink.
    part: usize,
    // Relaxed, because it is only an estimate.
    used: Arc<AtomicUsize>,
}

impl Memory {
    pub fn new(most: usize, tables: usize) -> Self {
        Self { most, part: most / tables, used: Arc::default() }
    }
}

/// A table of producers with limited memory. When that is full, the table keeps only every second
/// ID, then every fourth, and so on. Each ID that is kept has its whole history, and stands for the
/// IDs that were dropped.
pub struct Producers {
    all: HashMap<i64, Producer>,
    periods: usize,
    halvings: u32,
    memory: Memory,
    /// What `memory` counts for this table.
    bytes: usize,
}

impl Drop for Producers {
    fn drop(&mut self) {
        self.memory.used.fetch_sub(self.bytes, Relaxed);
    }
}

impl Producers {
    pub fn new(memory: Memory) -> Self {
        Self { all: HashMap::new(), periods: 0, halvings: 0, memory, bytes: 0 }
    }

    /// Changes a producer. The first call for an ID creates it, with this `topic`.
    pub fn update(&mut self, id: i64, topic: u32, change: impl FnOnce(&mut Producer)) {
        if !is_kept(id, self.halvings) {
            return;
        }
        let producer = self.all.entry(id).or_insert_with(|| Producer { topic, ..Producer::default() });
        let before = producer.periods.len();
        change(producer);
        self.periods = self.periods + producer.periods.len() - before;
        while self.is_too_large() && self.halvings < 31 {
            self.halve(self.halvings + 1);
        }
    }

    fn is_too_large(&mut self) -> bool {
        let bytes = self.all.len() * PRODUCER_BYTES + self.periods * PERIOD_BYTES;
        if bytes == self.bytes {
            return false;
        }
        // Adding wraps around, so this also subtracts.
        let change = bytes.wrapping_sub(self.bytes);
        let used = self.memory.used.fetch_add(change, Relaxed).wrapping_add(change);
        self.bytes = bytes;
        used > self.memory.most && bytes > self.memory.part
    }

    fn halve(&mut self, halvings: u32) {
        self.halvings = halvings;
        self.all.retain(|id, _| is_kept(*id, halvings));
        self.all.shrink_to_fit();
        self.periods = self.all.values().map(|producer| producer.periods.len()).sum();
    }

    /// Adds the producers of a partition.
    pub fn merge(&mut self, mut other: Producers) {
        if other.halvings > self.halvings {
            self.halve(other.halvings);
        }
        for (id, producer) in std::mem::take(&mut other.all) {
            self.update(id, producer.topic, |ours| ours.merge(&producer));
        }
    }

    /// The table keeps one in this many IDs.
    pub fn one_in(&self) -> u64 {
        1 << self.halvings
    }

    pub fn iter(&self) -> impl Iterator<Item = &Producer> + Clone {
        self.all.values()
    }

    /// The uses of all IDs, sorted by time.
    pub fn events<'a>(&'a self, principal_of: &'a [u32]) -> impl Iterator<Item = Event> + 'a {
        let mut ids: Vec<_> = self.all.iter().filter(|(_, producer)| producer.batches > 0).collect();
        // So that the same log always gives the same trace.
        ids.sort_unstable_by_key(|(id, _)| **id);
        let first =
            |(index, (_, producer)): (usize, &(&i64, &Producer))| Reverse((producer.periods[0].0, index, 0));
        let mut next: BinaryHeap<Reverse<(u32, usize, usize)>> = ids.iter().enumerate().map(first).collect();
        std::iter::from_fn(move || {
            let Reverse((at_s, index, period)) = next.pop()?;
            let (id, producer) = ids[index];
            let (from_s, to_s) = producer.periods[period];
            if at_s < to_s {
                next.push(Reverse(((at_s + EVENT_EVERY_S).min(to_s), index, period)));
            } else if let Some((from_s, _)) = producer.periods.get(period + 1) {
                next.push(Reverse((*from_s, index, period + 1)));
            }
            Some(Event {
                time_ms: u64::from(at_s) * 1_000,
                principal: principal_of[producer.topic as usize],
                producer_id: id.unsigned_abs(),
                is_held: producer.is_older && period == 0 && at_s == from_s,
            })
        })
    }
}

/// Fibonacci hashing. Brokers hand out consecutive IDs in blocks, and this keeps the same share of
/// each block.
fn is_kept(id: i64, halvings: u32) -> bool {
    (id as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15).leading_zeros() >= halvings
}

#[cfg(test)]
pub mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Times and sequence numbers of the batches of a producer, in a topic.
    pub fn producer(topic: u32, batches: &[(u32, i32)]) -> Producer {
        let mut producer = Producer { topic, ..Producer::default() };
        let marker = include_bytes!("../../../tests/fixtures/kafka-4.4.0/orders-0/00000000000000000000.log");
        let header = BatchHeader::parse(marker.first_chunk().unwrap()).unwrap();
        for &(at_s, base_sequence) in batches {
            producer.batch(&BatchHeader { base_sequence, ..header }, at_s, true, false);
            producer.entry = Some(Entry { idle_since_ms: i64::from(at_s) * 1_000 });
        }
        producer
    }

    #[test]
    fn the_earliest_data_decide_the_age_and_the_topic_of_an_id() {
        let (whole, compacted, trimmed) =
            (producer(1, &[(5, 0)]), producer(2, &[(9, 70)]), producer(3, &[(4, 70)]));
        for (parts, is_older, topic) in [
            ([&whole, &compacted], false, 1),
            ([&compacted, &whole], false, 1),
            ([&whole, &trimmed], true, 3),
            ([&trimmed, &whole], true, 3),
        ] {
            let mut all = parts[0].clone();
            all.merge(parts[1]);
            assert_eq!((all.is_older, all.is_short_lived(), all.topic), (is_older, !is_older, topic));
        }
    }

    #[test]
    fn a_full_table_keeps_a_sample_of_ids_with_their_whole_history() {
        let mut producers = Producers::new(Memory::new(500_000, 1));
        for round in 0..3 {
            (0..20_000).for_each(|id| producers.update(id, 0, |it| it.used(600 * round, 600 * round)));
        }
        let kept = producers.iter().count() as f64 * producers.one_in() as f64;
        assert!(producers.one_in() >= 8 && (19_000.0..21_000.0).contains(&kept), "{kept}");
        assert!(producers.iter().all(|it| it.periods.len() == 3));
    }

    #[test]
    fn only_a_large_table_shrinks_when_the_memory_is_full() {
        let memory = Memory::new(500_000, 4);
        let [mut flood, mut quiet] = [memory.clone(), memory.clone()].map(Producers::new);
        for id in 0..10_000 {
            flood.update(id, 0, |it| it.used(0, 0));
            if id % 100 == 0 {
                quiet.update(id, 0, |it| it.used(0, 0));
            }
        }
        assert_eq!((flood.one_in(), quiet.one_in()), (4, 1));
        drop((flood, quiet));
        assert_eq!(memory.used.load(Relaxed), 0);
    }

    #[test]
    fn events_are_sorted_by_time_and_include_both_ends_of_each_period() {
        let long: Vec<(u32, i32)> = (0..=14).map(|i| (i * 50, 7)).collect();
        let mut producers = Producers::new(Memory::new(usize::MAX, 1));
        producers.update(1, 0, |it| *it = producer(0, &long));
        producers.update(2, 0, |it| *it = producer(0, &[(10, 0), (400, 1)]));
        let events: Vec<_> =
            producers.events(&[0]).map(|it| (it.time_ms / 1_000, it.producer_id, it.is_held)).collect();
        let expected = [
            (0, 1, true),
            (10, 2, false),
            (300, 1, false),
            (400, 2, false),
            (600, 1, false),
            (700, 1, false),
        ];
        assert_eq!(events, expected);
    }

    proptest! {
        #[test]
        fn periods_do_not_depend_on_the_order_of_uses(uses in prop::collection::vec((0u32..3_000, 0u32..90), 1..40)) {
            let mut uses: Vec<_> = uses.into_iter().map(|(at, long)| (at, at + long)).collect();
            let mut producer = Producer::default();
            uses.iter().for_each(|&(from_s, to_s)| producer.used(from_s, to_s));
            uses.sort_unstable();
            let mut expected: Vec<(u32, u32)> = Vec::new();
            for (from_s, to_s) in uses {
                match expected.last_mut() {
                    Some(last) if from_s <= last.1 + PAUSE_S => last.1 = last.1.max(to_s),
                    _ => expected.push((from_s, to_s)),
                }
            }
            prop_assert_eq!(producer.periods, expected);
        }
    }
}
