//! The transactional IDs of one partition, as its coordinator holds them while it replays the log.
//!
//! Only a hash of each name is kept. If memory is short all the same, only every second, fourth or
//! eighth hash is kept, and stands for the others.

use std::hash::{DefaultHasher, Hash, Hasher};

use hashbrown::HashMap;

use super::producers::PAUSE_S;
use crate::advise::times::seconds;
use crate::kafka_log::transaction_log::Transaction;

// What Kafka keeps, with compressed pointers. These are upper figures, and the agent counts the
// same for an ID. TransactionalIdHeapIT compares them with the heap of a real broker.
pub const ID_BYTES: u64 = 400;
const TOPIC_BYTES: u64 = 64;
const PARTITION_BYTES: u64 = 80;
/// What the agent takes for a finished ID beside its name, as its class `IdTotals` expects.
const PACKED_ID_BYTES: usize = 24;
/// The agent keeps two whole names for each block of at least 64 IDs.
const IDS_PER_WHOLE_NAME: usize = 32;
/// How many lengths of names the table tells apart when it looks for shared prefixes.
const LENGTHS: usize = 16;
/// What a row of this table takes at most, while the table grows.
const ROW_BYTES: usize = 160;

pub struct Id {
    pub heap_bytes: u32,
    /// Its size once it is finished and packed.
    row_bytes: u32,
    pub is_open: bool,
    pub updated_ms: i64,
    pub first: FirstRecord,
}

/// The oldest record of an ID that compaction has left.
#[derive(Clone, Copy)]
pub struct FirstRecord {
    /// In seconds since 1970.
    pub at_s: u32,
    epoch: i16,
    is_empty: bool,
}

impl Id {
    /// Its size in a broker whose agent packs all that it can.
    fn packed_bytes(&self) -> u64 {
        u64::from(if self.is_open { self.heap_bytes } else { self.row_bytes })
    }

    /// Whether it was created at about the time of its first record. If compaction has removed the
    /// creation, that holds only for an ID that was used once and left. Its commit may raise the
    /// epoch to 1. `end_s` is the end of its partition.
    pub fn is_new(&self, end_s: u32) -> bool {
        let used_s = seconds(self.updated_ms);
        let was_left =
            used_s.saturating_sub(self.first.at_s) <= PAUSE_S && end_s.saturating_sub(used_s) > PAUSE_S;
        self.first.epoch <= 1 && (self.first.is_empty || was_left)
    }
}

#[derive(Default)]
pub struct IdTable {
    ids: HashMap<u64, Id>,
    most_ids: usize,
    /// Each ID of the table stands for so many.
    pub one_in: u64,
    /// Of the IDs in the table.
    heap_bytes: u64,
    /// The most that the coordinator held at one time. A later record may have removed IDs.
    pub peak_heap_bytes: u64,
    /// The packed size of the IDs in the table.
    packed_bytes: u64,
    /// The most that the coordinator held at one time, if the agent packs.
    pub peak_packed_bytes: u64,
    /// The latest new name of each length.
    latest_names: [String; LENGTHS],
}

impl IdTable {
    pub fn new(memory_bytes: usize) -> Self {
        Self { most_ids: memory_bytes / ROW_BYTES, one_in: 1, ..Self::default() }
    }

    pub fn put(&mut self, name: &str, transaction: &Transaction) {
        let hash = hash(name);
        if !hash.is_multiple_of(self.one_in) {
            return;
        }
        let &Transaction { is_open, is_empty, epoch, updated_ms, topics, topic_bytes, partitions } =
            transaction;
        let of_transaction = topics * TOPIC_BYTES + topic_bytes + partitions * PARTITION_BYTES;
        let heap_bytes = u32::try_from(ID_BYTES + string_bytes(name) + of_transaction).unwrap_or(u32::MAX);
        self.heap_bytes += u64::from(heap_bytes);
        let record = FirstRecord { at_s: seconds(updated_ms), epoch, is_empty };
        let known = self.ids.get(&hash).map(|id| (id.first, id.row_bytes));
        let (first, row_bytes) = known.unwrap_or_else(|| (record, self.row_bytes(name)));
        let id = Id { heap_bytes, row_bytes, is_open, updated_ms, first };
        self.packed_bytes += id.packed_bytes();
        if let Some(replaced) = self.ids.insert(hash, id) {
            self.heap_bytes -= u64::from(replaced.heap_bytes);
            self.packed_bytes -= replaced.packed_bytes();
        }
        if self.ids.len() > self.most_ids {
            self.drop_half();
        }
        self.peak_heap_bytes = self.peak_heap_bytes.max(self.heap_bytes());
        self.peak_packed_bytes = self.peak_packed_bytes.max(self.packed_bytes());
    }

    /// Returns the packed size of a new ID. The agent sorts the names of each length, and stores a
    /// shared prefix once. This looks only at the name before, so it errs on the large side.
    fn row_bytes(&mut self, name: &str) -> u32 {
        let before = &mut self.latest_names[name.len() % LENGTHS];
        let same = name.bytes().zip(before.bytes()).take_while(|(own, other)| own == other);
        let shared = if before.len() == name.len() { same.count() } else { 0 };
        name.clone_into(before);
        (PACKED_ID_BYTES + name.len() - shared + name.len() / IDS_PER_WHOLE_NAME) as u32
    }

    pub fn remove(&mut self, name: &str) -> Option<Id> {
        let removed = self.ids.remove(&hash(name))?;
        self.heap_bytes -= u64::from(removed.heap_bytes);
        self.packed_bytes -= removed.packed_bytes();
        Some(removed)
    }

    fn drop_half(&mut self) {
        self.one_in *= 2;
        self.ids.retain(|hash, _| hash.is_multiple_of(self.one_in));
        self.heap_bytes = self.ids.values().map(|id| u64::from(id.heap_bytes)).sum();
        self.packed_bytes = self.ids.values().map(Id::packed_bytes).sum();
    }

    pub fn packed_bytes(&self) -> u64 {
        self.packed_bytes * self.one_in
    }

    pub fn heap_bytes(&self) -> u64 {
        self.heap_bytes * self.one_in
    }

    pub fn iter(&self) -> impl Iterator<Item = &Id> {
        self.ids.values()
    }
}

/// Fixed seed, so the same log always gives the same report.
fn hash(name: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    hasher.finish()
}

/// Java keeps a string in Latin-1 if it can, and otherwise all of it in UTF-16.
fn string_bytes(name: &str) -> u64 {
    let bytes_per_unit = if encoding_rs::mem::is_str_latin1(name) { 1 } else { 2 };
    bytes_per_unit * name.encode_utf16().count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vectors::{number, rows};

    #[test]
    fn each_size_is_that_of_the_agent() {
        let sizes = rows(include_str!("../../../../tests/vectors/sizes.csv"));
        for (name, bytes) in [
            ("transactional_id", ID_BYTES),
            ("partition_of_transaction", PARTITION_BYTES),
            ("packed_transactional_id", PACKED_ID_BYTES as u64),
        ] {
            assert!(sizes.contains(&[name, "4", &bytes.to_string()]), "{name}");
        }
    }

    #[test]
    fn finished_ids_take_what_they_take_in_the_agent() {
        for row in rows(include_str!("../../../../tests/vectors/ids.csv")) {
            let [prefix, digits, count, heap_bytes, packed_bytes] = row;
            let digits = number(digits) as usize;
            let mut table = IdTable::new(usize::MAX);
            for n in 0..number(count) {
                table.put(&format!("{prefix}{n:0digits$}"), &Transaction::default());
            }
            let found = [table.heap_bytes(), table.packed_bytes()];
            assert_eq!(found, [heap_bytes, packed_bytes].map(number), "{row:?}");
        }
    }
}
