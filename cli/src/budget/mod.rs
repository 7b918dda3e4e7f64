//! What the agent does with a heap. The formulas are those of the agent's class `Plan`, which
//! docs/heap.md explains. The tables heap.csv, store.csv, disk.csv and sizes.csv in tests/vectors
//! test both.

mod outlook;
mod verdict;

use serde::Serialize;

pub use outlook::{ONLY_PACKS, Outlook, Thresholds, switched_off};
pub use verdict::{Verdict, disk_text};

/// What the agent leaves to the broker's own work.
const WORKING_BYTES: u64 = 48 << 20;
/// From this heap on, the JVM has no compressed pointers.
pub const WIDE_POINTERS_FROM: u64 = 32 << 30;
/// Enough for most producers that sent one batch. The agent counts the real bytes.
pub const PACKED_ENTRY_BYTES: u64 = 16;
/// A smaller budget does not make Kafka's snapshots smaller.
const LEAST_SHARE_FOR_SNAPSHOTS: f64 = 0.25;
/// Entries that move to disk are there up to four times: in the store, in the latest `*.tollgate`
/// file, in an older one, and in the file that a roll or a merge writes.
const DISK_ENTRY_BYTES: u64 = 4 * PACKED_ENTRY_BYTES;
/// The store's index takes `EXTENT_INDEX_BYTES` of heap for each extent of this size on disk.
const EXTENT_BYTES: u64 = 8_192;
const EXTENT_INDEX_BYTES: u64 = 120;
/// A kind of state that takes less than the budget divided by this is never refused.
const SLACK_DIVISOR: u64 = 16;

/// The broker's settings that the thresholds depend on.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Settings {
    /// producer.id.quota.heap.share
    pub heap_share: f64,
    /// log.cleaner.dedupe.buffer.size
    pub cleaner_bytes: u64,
}

impl Settings {
    pub const DEFAULT: Self = Self { heap_share: 0.25, cleaner_bytes: 128 << 20 };
}

/// The agent counts each unpacked entry at its largest size.
fn entry_bytes(heap_bytes: u64) -> u64 {
    if heap_bytes < WIDE_POINTERS_FROM { 440 } else { 528 }
}

/// The entries that fit beside the transactional IDs into the agent's `StockLimit`.
/// That is the heap without Kafka's working memory, or at most four budgets.
/// Each entry counts at its smallest size.
fn whole_snapshot_entries(heap_bytes: u64, settings: Settings, transactional_id_bytes: u64) -> u64 {
    let usable_bytes = heap_bytes.saturating_sub(WORKING_BYTES).max(heap_bytes / 4);
    let limit_bytes =
        usable_bytes.min((heap_bytes as f64 * settings.heap_share / LEAST_SHARE_FOR_SNAPSHOTS) as u64);
    limit_bytes.saturating_sub(transactional_id_bytes) / smallest_entry_bytes(heap_bytes)
}

fn smallest_entry_bytes(heap_bytes: u64) -> u64 {
    if heap_bytes < WIDE_POINTERS_FROM { 264 } else { 360 }
}

/// The entries that a broker without the agent can safely replay, as in the agent's `StockLimit`.
/// They get under half of the heap, because each can have five batches.
pub fn safe_entries(heap_bytes: u64, cleaner_bytes: u64) -> u64 {
    spare_bytes(heap_bytes / 2, cleaner_bytes).max(heap_bytes / 8) / smallest_entry_bytes(heap_bytes)
}

/// The heap without what Kafka takes in any case.
pub fn spare_bytes(heap_bytes: u64, cleaner_bytes: u64) -> u64 {
    heap_bytes.saturating_sub(cleaner_bytes + WORKING_BYTES)
}

/// Whether the log cleaner's buffer leaves a broker the heap for its own work. A small buffer is
/// never to blame.
pub fn cleaner_fits(heap_bytes: u64, cleaner_bytes: u64) -> bool {
    heap_bytes.saturating_sub(cleaner_bytes) >= WORKING_BYTES.min(cleaner_bytes)
}

/// The most packed bytes on disk whose index fits into so much heap.
fn indexed_bytes(index_bytes: u64) -> u64 {
    index_bytes.saturating_mul(EXTENT_BYTES) / EXTENT_INDEX_BYTES
}

/// The thresholds in bytes.
struct Limits {
    budget: u64,
    refusal: u64,
    ceiling: u64,
}

impl Limits {
    fn new(heap_bytes: u64, settings: Settings) -> Self {
        let budget = (heap_bytes as f64 * settings.heap_share) as u64;
        let room = budget.max(heap_bytes.saturating_sub(settings.cleaner_bytes + WORKING_BYTES));
        let refusal = (2 * budget).min(budget.midpoint(room));
        let ceiling = (budget * 5 / 2).min(refusal + (room - refusal) / 4).max(refusal + budget / 4);
        Self { budget, refusal, ceiling }
    }
}

/// The thresholds at which the agent packs entries, moves them to disk, and refuses clients.
#[derive(Clone, Copy, Debug, Serialize)]
#[expect(clippy::struct_field_names, reason = "they are the names in JSON")]
pub struct Budget {
    pub broker_heap_bytes: u64,
    #[serde(flatten)]
    pub settings: Settings,
    pub budget_bytes: u64,
    /// The limit on pinned state, which is the state that cannot leave the heap.
    pub refusal_bytes: u64,
    ceiling_bytes: u64,
    /// Unpacked entries that fill the budget.
    packing_entries: u64,
    packed_entry_bytes: u64,
    /// Entries on disk whose index alone reaches the refusal threshold.
    refusal_entries: u64,
    /// The most that Kafka's snapshots hold after a clean stop beyond the stock limit, beside open
    /// transactions.
    pub snapshot_entries: u64,
    /// Their size without packing. The thresholds above leave them out, and those below count them.
    transactional_id_bytes: u64,
    /// The part of that size which packing leaves, and which is pinned.
    #[serde(skip)]
    packed_id_share: f64,
    /// Entries up to which Kafka's own snapshots are whole, because a stock broker might hold them.
    pub whole_snapshot_entries: u64,
    /// Above so many entries, packed ones move to disk.
    pub store_entries: u64,
    /// The packed bytes on disk whose index brings refusals of entries.
    packed_bytes_at_refusal: u64,
    /// The packed entries that may always stay in the heap: normally half of the budget.
    #[serde(skip)]
    packed_part_entries: u64,
    #[serde(skip)]
    slack_bytes: u64,
}

/// The highest step that the agent takes. Packing and moving to disk are no steps, because clients
/// lose nothing by them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    None,
    Refuse,
}

impl Budget {
    pub fn new(broker_heap_bytes: u64, settings: Settings) -> Self {
        Self::with_ids(broker_heap_bytes, settings, 0, 1.0)
    }

    /// Returns the thresholds beside transactional IDs, which packing shrinks to `packed_id_share`.
    pub fn with_ids(
        broker_heap_bytes: u64,
        settings: Settings,
        transactional_id_bytes: u64,
        packed_id_share: f64,
    ) -> Self {
        let Limits { budget, refusal, ceiling } = Limits::new(broker_heap_bytes, settings);
        let heap_share = settings.heap_share.max(LEAST_SHARE_FOR_SNAPSHOTS);
        let for_snapshots = Limits::new(broker_heap_bytes, Settings { heap_share, ..settings });
        let whole_snapshot_entries =
            whole_snapshot_entries(broker_heap_bytes, settings, transactional_id_bytes);
        let slack_bytes = (budget / SLACK_DIVISOR).max(1);
        let until_refusal = refusal.saturating_sub((transactional_id_bytes as f64 * packed_id_share) as u64);
        let packed_part_entries = (budget.min(until_refusal) / 2).max(slack_bytes) / PACKED_ENTRY_BYTES;
        Self {
            broker_heap_bytes,
            settings,
            budget_bytes: budget,
            refusal_bytes: refusal,
            ceiling_bytes: ceiling,
            packing_entries: budget / entry_bytes(broker_heap_bytes),
            packed_entry_bytes: PACKED_ENTRY_BYTES,
            refusal_entries: indexed_bytes(refusal) / PACKED_ENTRY_BYTES,
            snapshot_entries: for_snapshots.refusal / entry_bytes(broker_heap_bytes),
            transactional_id_bytes,
            packed_id_share,
            whole_snapshot_entries,
            store_entries: packed_part_entries.max(whole_snapshot_entries),
            packed_bytes_at_refusal: indexed_bytes(until_refusal.max(slack_bytes)),
            packed_part_entries,
            slack_bytes,
        }
    }

    pub fn beside_transactional_ids(self, transactional_id_bytes: u64) -> Self {
        Self::with_ids(self.broker_heap_bytes, self.settings, transactional_id_bytes, self.packed_id_share)
    }

    fn packed_id_bytes(&self) -> u64 {
        (self.transactional_id_bytes as f64 * self.packed_id_share) as u64
    }

    /// The heap of the store's index. It errs on the large side, as if all entries were on disk.
    fn index_bytes(&self, entries: u64) -> u64 {
        if entries > self.store_entries {
            entries.saturating_mul(PACKED_ENTRY_BYTES * EXTENT_INDEX_BYTES) / EXTENT_BYTES
        } else {
            0
        }
    }

    /// The heap that so many entries pin. Within the stock limit, none can move to disk.
    fn pinned_bytes(&self, entries: u64) -> u64 {
        if entries > self.packed_part_entries && entries <= self.whole_snapshot_entries {
            entries * PACKED_ENTRY_BYTES
        } else {
            self.index_bytes(entries)
        }
    }

    /// The disk that so many entries take in the agent's files, or 0 if none moves there.
    pub fn disk_bytes(&self, entries: u64) -> u64 {
        if entries > self.store_entries { entries.saturating_mul(DISK_ENTRY_BYTES) } else { 0 }
    }

    /// The heap of so many entries with an open transaction.
    fn open_bytes(&self, open: u64) -> u64 {
        open * if self.broker_heap_bytes < WIDE_POINTERS_FROM { 600 } else { 720 }
    }

    /// The heap that a start needs for so many entries, and for the `open` ones beside them.
    pub fn start_bytes(&self, entries: u64, open: u64) -> u64 {
        let in_budget = (entries * entry_bytes(self.broker_heap_bytes)).min(self.budget_bytes);
        self.open_bytes(open) + self.index_bytes(entries) + in_budget
    }

    /// Whether the pinned part of [`Self::start_bytes`] fits.
    pub fn bears(&self, entries: u64, open: u64) -> bool {
        self.open_bytes(open) + self.index_bytes(entries) <= self.ceiling_bytes
    }

    /// The heap that all state can take without the agent. A broker that runs with a heap too small
    /// for the log cleaner's buffer must have a smaller buffer than we were told.
    pub fn bytes_for_state(&self) -> u64 {
        let (heap, cleaner_bytes) = (self.broker_heap_bytes, self.settings.cleaner_bytes);
        let cleaner_bytes = if cleaner_fits(heap, cleaner_bytes) { cleaner_bytes } else { 0 };
        spare_bytes(heap, cleaner_bytes)
    }

    /// Above so many entries beside the transactional IDs, the agent packs.
    pub fn unpacked_entries(&self) -> u64 {
        self.budget_bytes.saturating_sub(self.transactional_id_bytes) / entry_bytes(self.broker_heap_bytes)
    }

    /// Whether the agent packs so many entries, or the transactional IDs beside them.
    pub fn packs(&self, entries: u64) -> bool {
        entries > self.unpacked_entries() || self.transactional_id_bytes > self.budget_bytes
    }

    /// Whether pinned state reaches the refusal threshold with so many entries.
    fn is_at_refusal(&self, entries: u64) -> bool {
        self.packed_id_bytes() + self.pinned_bytes(entries) >= self.refusal_bytes
    }

    pub fn refuses_entries(&self, entries: u64) -> bool {
        self.is_at_refusal(entries) && self.pinned_bytes(entries) >= self.slack_bytes
    }

    pub fn refuses_transactional_ids(&self, entries: u64) -> bool {
        self.is_at_refusal(entries) && self.packed_id_bytes() >= self.slack_bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vectors::{number, rows};

    const MIB: u64 = 1 << 20;

    /// It has a budget of 256 MiB, refuses from 512 MiB, and has a stock limit of 976 MiB.
    fn one_gib(transactional_id_mib: u64) -> Budget {
        Budget::with_ids(1_024 * MIB, Settings::DEFAULT, transactional_id_mib * MIB, 1.0)
    }

    #[test]
    fn entries_move_to_disk_where_the_agent_moves_them() {
        for row in rows(include_str!("../../../tests/vectors/store.csv")) {
            let [heap, share, cleaner, ids, whole, store, packed_part] = row;
            let settings = Settings { heap_share: share.parse().unwrap(), cleaner_bytes: number(cleaner) };
            let budget = Budget::with_ids(number(heap), settings, number(ids), 1.0);
            let found = [budget.whole_snapshot_entries, budget.store_entries, budget.packed_part_entries];
            assert_eq!(found, [whole, store, packed_part].map(number), "{row:?}");
        }
    }

    #[test]
    fn entries_on_disk_take_what_they_take_in_the_agent() {
        let tiny = Budget::new(MIB, Settings { heap_share: 0.01, ..Settings::DEFAULT });
        for row in rows(include_str!("../../../tests/vectors/disk.csv")) {
            let [entries, index_bytes, disk_bytes] = row.map(number);
            assert_eq!([tiny.index_bytes(entries), tiny.disk_bytes(entries)], [index_bytes, disk_bytes]);
        }
    }

    #[test]
    fn each_size_is_that_of_the_agent() {
        for [name, pointer_bytes, bytes] in rows(include_str!("../../../tests/vectors/sizes.csv")) {
            let heap = if pointer_bytes == "4" { WIDE_POINTERS_FROM - 1 } else { WIDE_POINTERS_FROM };
            let counted = match name {
                "entry" => entry_bytes(heap),
                "small_entry" => smallest_entry_bytes(heap),
                "open_transaction" => Budget::new(heap, Settings::DEFAULT).open_bytes(1),
                "packed_entry" => PACKED_ENTRY_BYTES,
                // The tests of `IdTable` and `IdRoom` check these.
                "transactional_id" | "partition_of_transaction" | "packed_transactional_id" => continue,
                _ => panic!("{name}"),
            };
            assert_eq!(counted, number(bytes), "{name}, with pointers of {pointer_bytes} bytes");
        }
    }

    #[test]
    fn the_cleaners_buffer_lowers_the_thresholds_of_a_small_heap() {
        for (heap, thresholds) in [
            (6_144, [1_536, 3_072, 3_796]),
            (16_384, [4_096, 8_192, 10_196]),
            (256, [64, 72, 88]),
            (128, [32, 32, 40]),
        ] {
            let budget = Budget::new(heap * MIB, Settings::DEFAULT);
            let bytes = [budget.budget_bytes, budget.refusal_bytes, budget.ceiling_bytes];
            assert_eq!(bytes, thresholds.map(|mib| mib * MIB), "{heap} MiB");
        }
    }

    #[test]
    fn entries_move_to_disk_beyond_their_part_and_beyond_the_stock_limit() {
        for (id_mib, entries) in [
            (0, 128 * MIB / 16),
            (256, 128 * MIB / 16),
            (384, 64 * MIB / 16),
            (500, (976 - 500) * MIB / 264),
            (900, 16 * MIB / 16),
        ] {
            let disk_bytes = [entries, entries + 1].map(|it| one_gib(id_mib).disk_bytes(it));
            assert_eq!(disk_bytes, [0, 64 * (entries + 1)], "{id_mib} MiB");
        }
    }

    #[test]
    fn only_pinned_state_brings_refusals() {
        let full_index = one_gib(0).refusal_entries;
        for (id_mib, entries, refuses_entries, refuses_ids) in [
            (0, full_index, false, false),
            (0, full_index + 1, true, false),
            (256, full_index / 2, false, false),
            (256, full_index / 2 + 1, true, true),
            (511, 1_000_000, false, false),
            (512, 0, false, true),
            // These exceed their part, but are within the stock limit.
            (500, 1_500_000, true, true),
            (500, 2_000_000, false, false),
        ] {
            let budget = one_gib(id_mib);
            let refuses = (budget.refuses_entries(entries), budget.refuses_transactional_ids(entries));
            assert_eq!(refuses, (refuses_entries, refuses_ids), "{id_mib} MiB, {entries} entries");
        }
    }

    #[test]
    fn only_open_transactions_and_the_index_limit_a_start() {
        let budget = Budget::new(128 * MIB, Settings::DEFAULT);
        assert!(budget.bears(0, 69_905) && !budget.bears(0, 69_906));
        assert!(budget.bears(100_000_000, 0) && !budget.bears(200_000_000, 0));
        assert_eq!(budget.start_bytes(100_000_000, 10), 32 * MIB + 23_437_500 + 6_000);
    }
}
