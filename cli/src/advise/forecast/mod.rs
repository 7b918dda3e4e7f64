//! When the heap is full without the agent, and when the agent packs, moves to disk and refuses, if
//! new entries and new transactional IDs keep their pace. Each verdict of the report comes from
//! here.

mod growth;
mod pace;
pub mod past;

use std::collections::BTreeMap;

use serde::Serialize;

use self::growth::{Growth, first_time, inflow};
use self::past::{Level, Past};
use crate::advise::census::Census;
use crate::advise::restart::id_room::size_in;
use crate::advise::scan::coordinator::Coordinator;
use crate::advise::scan::id_table::ID_BYTES;
use crate::budget::{Budget, Step, Verdict};
use crate::size::entry_bytes;

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;

/// The object `forecast` of the JSON output. A time is `None` if it never comes, or without
/// `--heap`.
#[derive(Default, Serialize)]
pub struct Forecast {
    pub new_entries_per_hour: u64,
    pub measured_ms: u64,
    /// `None` if the entries grow without end.
    pub peak_entries: Option<u64>,
    pub new_transactional_id_bytes_per_hour: u64,
    pub peak_transactional_id_bytes: u64,
    /// When the log shows most state.
    pub log_peak: Level,
    pub log_peak_fills_heap: Option<bool>,
    /// The log is shorter than an hour, or ends in a surge that may or may not go on.
    pub is_too_short: bool,
    pub heap_full_in_ms: Option<u64>,
    pub packs_in_ms: Option<u64>,
    pub moves_to_disk_in_ms: Option<u64>,
    /// The earlier of the next two.
    pub refuses_in_ms: Option<u64>,
    pub refuses_entries_in_ms: Option<u64>,
    pub refuses_transactional_ids_in_ms: Option<u64>,
    /// If the entries keep growing: where the new producer IDs are.
    #[serde(skip)]
    pub growing_topic: Option<TopTopic>,
    #[serde(skip)]
    pub has_growing_ids: bool,
    /// The heap of `peak_entries`.
    #[serde(skip)]
    pub peak_entry_bytes: Option<f64>,
    /// Whether the log's own levels would bring refusals.
    #[serde(skip)]
    is_past_refused: bool,
}

/// The topic that has most of some entries or producer IDs.
pub enum TopTopic {
    Named(String),
    /// No topic has a quarter. The fullest one may then be healthy, so the agent names none either.
    Spread,
}

impl TopTopic {
    pub fn of(topic: &str, own: u64, all: u64) -> Self {
        if own * 4 >= all { Self::Named(topic.to_owned()) } else { Self::Spread }
    }
}

/// The state of all kinds, at any later time.
struct Future<'a> {
    entries: &'a Growth<'a>,
    /// In bytes, with compressed pointers.
    ids: &'a Growth<'a>,
    budget: Budget,
}

impl Future<'_> {
    fn id_bytes(&self, ms: u64) -> u64 {
        size_in(self.budget.broker_heap_bytes, self.ids.at(ms))
    }

    /// When something first holds for the thresholds and the entries of that time.
    fn time_of(&self, holds: fn(&Budget, u64) -> bool) -> Option<u64> {
        first_time(|ms| holds(&self.budget.beside_transactional_ids(self.id_bytes(ms)), self.entries.at(ms)))
    }
}

impl Forecast {
    pub fn new(census: &Census<'_>, coordinator: &Coordinator, past: &Past<'_>) -> Self {
        let (from_s, end_s) = census.log_s();
        let (entries, ids) = (growth_of_entries(census), growth_of_ids(coordinator, end_s));
        let partitions = census.scan.partitions.iter();
        let heap_bytes: f64 = partitions.map(|it| it.last_uses.after(census.alive_after_s).1).sum();
        let bytes_each = (heap_bytes / census.entries.max(1) as f64).max(entry_bytes(1));
        let levels = past.levels(end_s);
        let most = |of: fn(&Level) -> u64| levels.iter().map(of).max().unwrap_or(0);
        let past_entry_bytes = most(|it| it.heap_bytes - it.transactional_id_bytes) as f64;
        let peak_id_bytes = past.id_size(ids.peak().unwrap_or(ids.now));
        let mut forecast = Self {
            new_entries_per_hour: entries.added(HOUR_MS),
            measured_ms: entries.pace.span_s.unsigned_abs() * 1_000,
            peak_entries: entries.peak().map(|peak| peak.max(most(|it| it.entries))),
            peak_entry_bytes: entries.peak().map(|peak| past_entry_bytes.max(peak as f64 * bytes_each)),
            new_transactional_id_bytes_per_hour: past.id_size(ids.added(HOUR_MS)),
            peak_transactional_id_bytes: peak_id_bytes.max(most(|it| it.transactional_id_bytes)),
            log_peak: levels.iter().copied().max_by_key(|it| it.heap_bytes).unwrap_or(past.at(end_s)),
            is_too_short: (end_s - from_s) * 1_000 < HOUR_MS as i64
                || entries.ends_in_surge()
                || ids.ends_in_surge(),
            has_growing_ids: ids.is_leak(),
            ..Self::default()
        };
        let mut has_growing_entries = entries.is_leak();
        if let Some(budget) = past.budget {
            let future = Future { entries: &entries, ids: &ids, budget };
            let bytes_of_entries = |ms| (entries.at(ms) as f64 * bytes_each) as u64;
            let room = budget.bytes_for_state();
            forecast.heap_full_in_ms = first_time(|ms| bytes_of_entries(ms) + future.id_bytes(ms) > room);
            forecast.log_peak_fills_heap = Some(forecast.log_peak.heap_bytes > room);
            if census.budget_off.is_none() {
                forecast.add_agent_times(&future);
                forecast.is_past_refused = levels.iter().any(|it| it.is_refused(budget));
            }
            // An old leak grows little. It is still named if its kind of state does harm.
            match forecast.harm_in_ms() {
                Some(ms) if future.id_bytes(ms) > bytes_of_entries(ms) => {
                    forecast.has_growing_ids |= ids.pace.is_steady;
                }
                Some(_) => has_growing_entries |= entries.pace.is_steady,
                None => {}
            }
        }
        if has_growing_entries {
            forecast.name_leak(census, (end_s - entries.pace.span_s).max(0) as u32);
        }
        forecast
    }

    fn add_agent_times(&mut self, future: &Future<'_>) {
        self.packs_in_ms = future.time_of(Budget::packs);
        self.moves_to_disk_in_ms = future.time_of(|budget, entries| entries > budget.store_entries);
        self.refuses_entries_in_ms = future.time_of(Budget::refuses_entries);
        self.refuses_transactional_ids_in_ms = future.time_of(Budget::refuses_transactional_ids);
        self.refuses_in_ms =
            self.refuses_entries_in_ms.into_iter().chain(self.refuses_transactional_ids_in_ms).min();
    }

    fn harm_in_ms(&self) -> Option<u64> {
        [self.heap_full_in_ms, self.refuses_in_ms].into_iter().flatten().min()
    }

    /// False without `--heap`.
    pub fn is_heap_safe(&self) -> bool {
        self.harm_in_ms().is_none() && self.log_peak_fills_heap == Some(false) && !self.is_past_refused
    }

    /// Goes by the growth alone, so it finds leaks that the quota cannot tell from normal load.
    pub fn suspects_leak(&self) -> bool {
        self.growing_topic.is_some() || self.has_growing_ids
    }

    fn name_leak(&mut self, census: &Census<'_>, since_s: u32) {
        let mut new_ids: BTreeMap<(u32, bool), u64> = BTreeMap::new();
        for producer in census.scan.producers.iter().filter(|it| it.is_new() && it.first_data_s >= since_s) {
            *new_ids.entry((producer.topic, producer.is_transactional)).or_default() += 1;
        }
        let all = new_ids.values().sum();
        match new_ids.into_iter().max_by_key(|(_, ids)| *ids) {
            // Such a client needs the other cure, whichever broker keeps its IDs.
            Some(((_, true), _)) => self.has_growing_ids = true,
            Some(((topic, false), ids)) => {
                self.growing_topic = Some(TopTopic::of(&census.scan.topics[topic as usize], ids, all));
            }
            None => {}
        }
    }

    pub fn verdict(&self, census: &Census<'_>, budget: Budget) -> Verdict {
        let refuses = self.refuses_in_ms.is_some() || self.is_past_refused;
        let beside_most_ids = budget.beside_transactional_ids(self.peak_transactional_id_bytes);
        let disk_bytes = match census.budget_off {
            Some(_) => Some(0),
            None => self.peak_entries.map(|entries| beside_most_ids.disk_bytes(entries)),
        };
        let at_peak = budget.beside_transactional_ids(self.log_peak.transactional_id_bytes);
        let is_peak_packed = at_peak.packs(self.log_peak.entries);
        Verdict {
            entries: Some(census.entries),
            new_entries_per_hour: Some(self.new_entries_per_hour),
            packs: Some(self.packs_in_ms.is_some() || (census.budget_off.is_none() && is_peak_packed)),
            step: Some(if refuses { Step::Refuse } else { Step::None }),
            disk_bytes,
            refuses_bursts: false,
            refuses_transactional_ids: self.refuses_transactional_ids_in_ms == Some(0),
        }
    }
}

fn growth_of_entries<'a>(census: &Census<'a>) -> Growth<'a> {
    let &Census { entries: now, expiration_ms, .. } = census;
    let history = &census.scan.history;
    let (from_s, end_s) = census.log_s();
    let staying = history.long_lived(HOUR_MS.min(expiration_ms), end_s) + history.lasting.until(i64::MAX);
    let pace = inflow(history, from_s, end_s, 1);
    Growth { history, end_s, now, staying: staying.min(now), pace, expiration_ms, unit: 1 }
}

fn growth_of_ids(coordinator: &Coordinator, end_s: i64) -> Growth<'_> {
    let &Coordinator { ref history, all, expiration_ms, .. } = coordinator;
    let pace = inflow(history, history.seen.times().next().map_or(end_s, i64::from), end_s, ID_BYTES);
    Growth { history, end_s, now: all.heap_bytes, staying: 0, pace, expiration_ms, unit: ID_BYTES }
}
