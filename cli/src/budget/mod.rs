//! What the agent does with a heap. The formulas are those of the agent's class `Plan`, which
//! docs/heap.md explains. Both are tested with tests/vectors/heap.csv.

mod outlook;
mod verdict;

use serde::Serialize;

pub use outlook::{switched_off, Outlook, Thresholds, ONLY_PACKS};
pub use verdict::Verdict;

/// The default of producer.id.quota.min.idle.ms.
pub const MIN_IDLE_MS: u64 = 900_000;
const LEAST_WINDOW_MS: u64 = 1_000;
/// What the agent leaves to the broker's own work.
const WORKING_BYTES: u64 = 48 << 20;
/// From this heap on, the JVM has no compressed pointers.
pub const WIDE_POINTERS_FROM: u64 = 32 << 30;
/// Enough for most producers that sent one batch. The agent counts the real bytes.
pub const PACKED_ENTRY_BYTES: u64 = 16;
/// A smaller budget does not make Kafka's snapshots smaller.
const LEAST_SHARE_FOR_SNAPSHOTS: f64 = 0.25;
/// The last resort leaves at least this share of its threshold.
const LEFT_BY_LAST_RESORT: f64 = 0.9;
/// The packed entries keep the budget divided by this, however much state there is that can't go.
const LEAST_PACKED_DIVISOR: u64 = 8;
/// A kind of state that takes less than the budget divided by this is never refused.
const SLACK_DIVISOR: u64 = 16;
const HOUR_MS: f64 = 3_600_000.0;

/// The broker's settings that the thresholds depend on.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Settings {
    /// producer.id.quota.heap.share
    pub heap_share: f64,
    /// log.cleaner.dedupe.buffer.size
    pub cleaner_bytes: u64,
    /// producer.id.quota.min.idle.ms
    pub min_idle_ms: u64,
}

impl Settings {
    pub const DEFAULT: Self = Self { heap_share: 0.25, cleaner_bytes: 128 << 20, min_idle_ms: MIN_IDLE_MS };

    /// For how long a new entry takes room that can't be freed.
    pub fn window_ms(self) -> u64 {
        self.min_idle_ms.max(LEAST_WINDOW_MS)
    }

    fn per_hour(self, within_window: u64) -> u64 {
        (within_window as f64 * HOUR_MS / self.window_ms() as f64) as u64
    }
}

/// The agent counts each unpacked entry at its largest size.
fn entry_bytes(heap_bytes: u64) -> u64 {
    if heap_bytes < WIDE_POINTERS_FROM {
        440
    } else {
        528
    }
}

/// The entries that fit beside the transactional IDs into the agent's `StockLimit`.
/// That is the heap without Kafka's working memory, or at most four budgets.
/// Each entry counts at its smallest size.
fn whole_snapshot_entries(heap_bytes: u64, settings: Settings, transactional_id_bytes: u64) -> u64 {
    let usable_bytes = heap_bytes.saturating_sub(WORKING_BYTES).max(heap_bytes / 4);
    let limit_bytes =
        usable_bytes.min((heap_bytes as f64 * settings.heap_share / LEAST_SHARE_FOR_SNAPSHOTS) as u64);
    let smallest_entry_bytes = if heap_bytes < WIDE_POINTERS_FROM { 264 } else { 352 };
    limit_bytes.saturating_sub(transactional_id_bytes) / smallest_entry_bytes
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

/// The thresholds in bytes.
struct Limits {
    budget: u64,
    danger: u64,
    last_resort: u64,
}

impl Limits {
    fn new(heap_bytes: u64, settings: Settings) -> Self {
        let budget = (heap_bytes as f64 * settings.heap_share) as u64;
        let room = budget.max(heap_bytes.saturating_sub(settings.cleaner_bytes + WORKING_BYTES));
        let danger = (2 * budget).min(budget.midpoint(room));
        let last_resort = (budget * 5 / 2).min(danger + (room - danger) / 4).max(danger + budget / 4);
        Self { budget, danger, last_resort }
    }
}

/// The thresholds of packing, and of the agent's three steps.
#[derive(Clone, Copy, Debug, Serialize)]
#[expect(clippy::struct_field_names, reason = "they are the names in JSON")]
pub struct Budget {
    pub broker_heap_bytes: u64,
    #[serde(flatten)]
    pub settings: Settings,
    pub budget_bytes: u64,
    pub refusal_bytes: u64,
    last_resort_bytes: u64,
    /// Unpacked entries that fill the budget.
    packing_entries: u64,
    packed_entry_bytes: u64,
    /// Packed entries that fill the budget.
    pub budget_entries: u64,
    refusal_entries: u64,
    last_resort_entries: u64,
    absorbed_entries_per_hour: u64,
    /// Entries up to which Kafka's own snapshots are whole, because a stock broker might hold them.
    pub whole_snapshot_entries: u64,
    /// Beyond that, the most that those snapshots hold after a clean stop, beside open
    /// transactions.
    pub snapshot_entries: u64,
    /// State that the agent can neither pack nor forget. The thresholds above leave it out.
    transactional_id_bytes: u64,
    /// The packed bytes from which a flood of entries brings each step, beside that state.
    packed_bytes_at_forgetting: u64,
    packed_bytes_at_refusal: u64,
    packed_bytes_at_last_resort: u64,
}

/// The entries of a broker without the agent.
pub struct Demand {
    pub entries: u64,
    /// Those that the agent may not forget, because they were used within [`Settings::window_ms`].
    pub in_use: u64,
    /// The most new ones within that time.
    pub added: u64,
    /// New ones that may come at once, on top of those.
    pub burst: u64,
    /// The idle time up to which the entries fit into the budget.
    pub fitting_idle_ms: u64,
}

/// The highest step that the agent takes. Packing is no step, because it loses nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    #[default]
    None,
    ForgetIdle,
    Refuse,
    LastResort,
}

impl Budget {
    pub fn new(broker_heap_bytes: u64, settings: Settings) -> Self {
        let Limits { budget, danger, last_resort } = Limits::new(broker_heap_bytes, settings);
        let heap_share = settings.heap_share.max(LEAST_SHARE_FOR_SNAPSHOTS);
        let for_snapshots = Limits::new(broker_heap_bytes, Settings { heap_share, ..settings });
        Self {
            broker_heap_bytes,
            settings,
            budget_bytes: budget,
            refusal_bytes: danger,
            last_resort_bytes: last_resort,
            packing_entries: budget / entry_bytes(broker_heap_bytes),
            packed_entry_bytes: PACKED_ENTRY_BYTES,
            budget_entries: budget / PACKED_ENTRY_BYTES,
            refusal_entries: danger / PACKED_ENTRY_BYTES,
            last_resort_entries: last_resort / PACKED_ENTRY_BYTES,
            absorbed_entries_per_hour: settings.per_hour(budget / PACKED_ENTRY_BYTES),
            whole_snapshot_entries: whole_snapshot_entries(broker_heap_bytes, settings, 0),
            snapshot_entries: for_snapshots.danger / entry_bytes(broker_heap_bytes),
            transactional_id_bytes: 0,
            packed_bytes_at_forgetting: budget,
            packed_bytes_at_refusal: danger,
            packed_bytes_at_last_resort: last_resort,
        }
    }

    pub fn beside_transactional_ids(self, transactional_id_bytes: u64) -> Self {
        let slack = self.budget_bytes / SLACK_DIVISOR;
        let before_refusal = self.budget_bytes.max(self.refusal_bytes - slack);
        Self {
            transactional_id_bytes,
            whole_snapshot_entries: whole_snapshot_entries(
                self.broker_heap_bytes,
                self.settings,
                transactional_id_bytes,
            ),
            packed_bytes_at_forgetting: self
                .packed_bytes(before_refusal, transactional_id_bytes)
                .min(self.budget_bytes),
            packed_bytes_at_refusal: self.refusal_bytes.saturating_sub(transactional_id_bytes).max(slack),
            packed_bytes_at_last_resort: self.packed_bytes(self.last_resort_bytes, transactional_id_bytes),
            ..self
        }
    }

    /// The heap of so many entries with an open transaction.
    fn open_bytes(&self, open: u64) -> u64 {
        open * if self.broker_heap_bytes < WIDE_POINTERS_FROM { 600 } else { 720 }
    }

    /// What the packed entries may take up to a threshold. State that can't go comes first.
    fn packed_bytes(&self, threshold_bytes: u64, fixed_bytes: u64) -> u64 {
        threshold_bytes.saturating_sub(fixed_bytes).max(self.budget_bytes / LEAST_PACKED_DIVISOR)
    }

    /// The least and the most that a start keeps of so many entries without an open transaction.
    pub fn kept_at_start(&self, entries: u64, open: u64) -> (u64, u64) {
        let fixed_bytes = self.open_bytes(open) + self.transactional_id_bytes;
        let most = self.packed_bytes(self.last_resort_bytes, fixed_bytes) / PACKED_ENTRY_BYTES;
        if entries <= most {
            return (entries, entries);
        }
        ((LEFT_BY_LAST_RESORT * most as f64) as u64, most)
    }

    /// The heap of those entries and the open ones, if the agent makes all the room that it can.
    pub fn least_bytes(&self, entries: u64, open: u64) -> u64 {
        self.open_bytes(open) + (entries * entry_bytes(self.broker_heap_bytes)).min(self.budget_bytes)
    }

    /// Their heap when the logs have loaded. The agent has seen no transactional ID by then.
    pub fn loaded_bytes(&self, entries: u64, open: u64) -> u64 {
        let (_, kept) = self.beside_transactional_ids(0).kept_at_start(entries, open);
        self.least_bytes(entries, open).max(self.open_bytes(open) + kept * PACKED_ENTRY_BYTES)
    }

    /// Whether so many entries with an open transaction fit. They stay unpacked.
    pub fn bears_open(&self, open: u64) -> bool {
        self.open_bytes(open) <= self.last_resort_bytes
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

    pub fn entries_at_forgetting(&self) -> u64 {
        self.packed_bytes_at_forgetting / PACKED_ENTRY_BYTES
    }

    /// Transactional IDs get the room that the entries leave. Idle entries keep their budget.
    pub fn refuses_transactional_ids(&self, demand: &Demand) -> bool {
        let packed = demand.entries.min(demand.in_use.max(self.budget_entries));
        self.transactional_id_bytes >= (self.budget_bytes / SLACK_DIVISOR).max(1)
            && packed.saturating_mul(PACKED_ENTRY_BYTES)
                >= self.refusal_bytes.saturating_sub(self.transactional_id_bytes)
    }

    pub fn step(&self, demand: &Demand) -> Step {
        let long_lived = demand.in_use.saturating_sub(demand.added);
        // Once the entries in use are a danger, the agent bears only a fifth of its reserve.
        let reserve = self.last_resort_entries - self.refusal_entries;
        let refusal_entries = self.packed_bytes_at_refusal / PACKED_ENTRY_BYTES;
        let last_resort_entries = self.packed_bytes_at_last_resort / PACKED_ENTRY_BYTES;
        let is_refused = demand.in_use >= refusal_entries && demand.added > reserve / 5;
        if is_refused && long_lived < last_resort_entries {
            Step::Refuse
        } else if demand.entries <= self.entries_at_forgetting() {
            Step::None
        } else if demand.in_use >= last_resort_entries {
            Step::LastResort
        } else {
            Step::ForgetIdle
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn the_cleaners_buffer_lowers_the_thresholds_of_a_small_heap() {
        for (heap, thresholds) in [
            (6_144, [1_536, 3_072, 3_796]),
            (16_384, [4_096, 8_192, 10_196]),
            (256, [64, 72, 88]),
            (128, [32, 32, 40]),
        ] {
            let budget = Budget::new(heap * MIB, Settings::DEFAULT);
            let entries = [budget.budget_entries, budget.refusal_entries, budget.last_resort_entries];
            assert_eq!(entries, thresholds.map(|mib| mib * MIB / 16), "{heap} MiB");
        }
    }

    #[test]
    fn each_step_begins_at_its_threshold() {
        let budget = Budget::new(1_024 * MIB, Settings::DEFAULT);
        let (full, danger, last) =
            (budget.budget_entries, budget.refusal_entries, budget.last_resort_entries);
        for (entries, in_use, added, step) in [
            (full, full, full, Step::None),
            (full + 1, 0, 0, Step::ForgetIdle),
            (9 * full, danger, full / 20, Step::ForgetIdle),
            (9 * full, danger, full / 2, Step::Refuse),
            (9 * full, danger - 1, full + 1, Step::ForgetIdle),
            (9 * full, danger, full + 1, Step::Refuse),
            (9 * full, 9 * full, 9 * full, Step::Refuse),
            (9 * full, last - 1, 0, Step::ForgetIdle),
            (9 * full, last, 0, Step::LastResort),
            (9 * full, last + danger, danger, Step::LastResort),
        ] {
            let demand = Demand { entries, in_use, added, burst: 0, fitting_idle_ms: 0 };
            assert_eq!(budget.step(&demand), step, "{entries} entries, {in_use} in use, {added} added");
        }
    }

    #[test]
    fn a_start_keeps_all_entries_below_the_last_resort() {
        let budget = Budget::new(128 * MIB, Settings::DEFAULT);
        assert_eq!(budget.kept_at_start(2_621_440, 0), (2_621_440, 2_621_440));
        assert_eq!(budget.kept_at_start(2_621_441, 0), (2_359_296, 2_621_440));
    }

    #[test]
    fn open_transactions_take_room_from_a_start_but_leave_an_eighth_of_a_budget() {
        let budget = Budget::new(128 * MIB, Settings::DEFAULT);
        assert_eq!(budget.kept_at_start(9_000_000, 1_600).1, 2_621_440 - 60_000);
        assert_eq!(budget.kept_at_start(9_000_000, 90_000).1, budget.budget_entries / 8);
        assert!(budget.bears_open(69_905) && !budget.bears_open(69_906));
    }
}
