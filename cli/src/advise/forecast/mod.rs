//! When the heap is full without the agent, and when the agent takes which step, if new entries and
//! new transactional IDs keep their pace. Each verdict of the report comes from here.

pub mod growth;
pub mod inflow;

use std::collections::BTreeMap;

use serde::Serialize;

use self::growth::{first_time, Growth};
use crate::advise::census::Census;
use crate::advise::restart::id_room::size_in;
use crate::advise::scan::activity::InUse;
use crate::advise::scan::coordinator::Coordinator;
use crate::advise::scan::id_table::ID_BYTES;
use crate::advise::times::{seconds, HOUR_MS, HOUR_S};
use crate::budget::{Budget, Demand, Step, Verdict};
use crate::size::entry_bytes;

/// Fewer entries or IDs are no surge.
const LEAST_SURGE: u64 = 100;
/// Fewer entries or IDs are no leak.
const LEAST_LEAK: u64 = 1_000;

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
    /// The log is shorter than an hour, or ends in a surge that may or may not go on.
    pub is_too_short: bool,
    pub heap_full_in_ms: Option<u64>,
    pub packs_in_ms: Option<u64>,
    pub forgets_idle_in_ms: Option<u64>,
    /// The earlier of the next two.
    refuses_in_ms: Option<u64>,
    pub refuses_entries_in_ms: Option<u64>,
    pub refuses_transactional_ids_in_ms: Option<u64>,
    pub forgets_active_in_ms: Option<u64>,
    /// If the entries keep growing: the topic with most new producer IDs.
    #[serde(skip)]
    pub growing_topic: Option<String>,
    #[serde(skip)]
    pub has_growing_ids: bool,
    /// The average, unpacked.
    #[serde(skip)]
    pub entry_bytes: f64,
}

/// The state of all kinds, at any later time.
struct Future {
    entries: Growth,
    /// In bytes, with compressed pointers.
    ids: Growth,
    budget: Budget,
    in_use: InUse,
    /// The new entries that are too young to be idle.
    added: u64,
}

impl Future {
    fn id_bytes(&self, ms: u64) -> u64 {
        size_in(self.budget.broker_heap_bytes, self.ids.at(ms))
    }

    fn budget(&self, ms: u64) -> Budget {
        self.budget.beside_transactional_ids(self.id_bytes(ms))
    }

    fn demand(&self, ms: u64) -> Demand {
        let entries = self.entries.at(ms);
        let rising = self.in_use.all.saturating_add((self.entries.pace.per_ms * ms as f64) as u64);
        let in_use = rising.min(self.in_use.long_lived + self.added).min(entries);
        Demand { entries, in_use, added: self.added, burst: 0, fitting_idle_ms: 0 }
    }

    fn time_of(&self, step: Step) -> Option<u64> {
        first_time(|ms| self.budget(ms).step(&self.demand(ms)) == step)
    }
}

impl Forecast {
    pub fn new(census: &Census<'_>, coordinator: &Coordinator, budget: Option<Budget>) -> Self {
        let end_s = seconds(census.as_of_ms);
        let from_s = census.period.earliest_s.unwrap_or(census.scan.batches.period_s().0);
        let entries = growth_of_entries(census, (from_s, end_s));
        let ids = coordinator.growth(census.as_of_ms, LEAST_LEAK * ID_BYTES);
        let partitions = census.scan.partitions.iter();
        let heap_bytes: f64 = partitions.map(|it| it.last_uses.after(census.alive_after_s).1).sum();
        let id_size = |bytes| size_in(budget.map_or(0, |budget| budget.broker_heap_bytes), bytes);
        let mut forecast = Self {
            new_entries_per_hour: (entries.pace.per_ms * HOUR_MS as f64).round() as u64,
            measured_ms: u64::from(entries.pace.span_s) * 1_000,
            peak_entries: entries.peak(),
            new_transactional_id_bytes_per_hour: id_size((ids.pace.per_ms * HOUR_MS as f64).round() as u64),
            peak_transactional_id_bytes: id_size(ids.peak().unwrap_or(ids.now)),
            is_too_short: end_s.saturating_sub(from_s) < HOUR_S
                || census.scan.inflow.surge(end_s, entries.pace) >= LEAST_SURGE
                || coordinator.inflow.surge(end_s, ids.pace) >= LEAST_SURGE * ID_BYTES,
            has_growing_ids: is_leak(&ids, LEAST_LEAK * ID_BYTES),
            entry_bytes: (heap_bytes / census.entries.max(1) as f64).max(entry_bytes(1)),
            ..Self::default()
        };
        if is_leak(&entries, LEAST_LEAK) {
            forecast.add_leak_of_entries(census, &entries);
        }
        let Some(budget) = budget else { return forecast };
        let window_ms = budget.settings.window_ms().min(census.expiration_ms);
        let in_use = census.scan.activity.in_use(census.as_of_ms, window_ms);
        let added = (entries.pace.per_ms * window_ms as f64) as u64;
        let future = Future { entries, ids, budget, in_use, added };
        forecast.heap_full_in_ms = first_time(|ms| {
            let bytes = future.entries.at(ms) as f64 * forecast.entry_bytes + future.id_bytes(ms) as f64;
            bytes > budget.bytes_for_state() as f64
        });
        if census.budget_off.is_none() {
            forecast.add_steps(&future);
        }
        forecast.add_harmful_leaks(census, &future);
        forecast
    }

    fn add_steps(&mut self, future: &Future) {
        self.packs_in_ms = first_time(|ms| future.entries.at(ms) > future.budget(ms).unpacked_entries());
        self.forgets_idle_in_ms =
            first_time(|ms| future.entries.at(ms) > future.budget(ms).entries_at_forgetting());
        self.refuses_entries_in_ms = future.time_of(Step::Refuse);
        self.refuses_transactional_ids_in_ms =
            first_time(|ms| future.budget(ms).refuses_transactional_ids(&future.demand(ms)));
        self.refuses_in_ms =
            self.refuses_entries_in_ms.into_iter().chain(self.refuses_transactional_ids_in_ms).min();
        self.forgets_active_in_ms = future.time_of(Step::LastResort);
    }

    pub fn harm_in_ms(&self) -> Option<u64> {
        [self.heap_full_in_ms, self.forgets_idle_in_ms, self.refuses_in_ms].into_iter().flatten().min()
    }

    /// An old leak grows little. It is still named if its kind of state does harm.
    fn add_harmful_leaks(&mut self, census: &Census<'_>, future: &Future) {
        let Some(ms) = self.harm_in_ms() else { return };
        if future.id_bytes(ms) as f64 > future.entries.at(ms) as f64 * self.entry_bytes {
            self.has_growing_ids |= future.ids.pace.is_steady;
        } else if future.entries.pace.is_steady {
            self.add_leak_of_entries(census, &future.entries);
        }
    }

    fn add_leak_of_entries(&mut self, census: &Census<'_>, entries: &Growth) {
        let since_s = seconds(census.as_of_ms).saturating_sub(entries.pace.span_s);
        let mut new_ids: BTreeMap<(u32, bool), u64> = BTreeMap::new();
        for producer in census.scan.producers.iter().filter(|it| it.is_new() && it.first_data_s >= since_s) {
            *new_ids.entry((producer.topic, producer.is_transactional)).or_default() += 1;
        }
        match new_ids.into_iter().max_by_key(|(_, ids)| *ids) {
            // Such a client needs the other cure, whichever broker keeps its IDs.
            Some(((_, true), _)) => self.has_growing_ids = true,
            Some(((topic, false), _)) => {
                self.growing_topic = Some(census.scan.topics[topic as usize].clone());
            }
            None => {}
        }
    }

    pub fn verdict(&self, census: &Census<'_>, budget: Budget) -> Verdict {
        let times = [
            (self.forgets_active_in_ms, Step::LastResort),
            (self.refuses_in_ms, Step::Refuse),
            (self.forgets_idle_in_ms, Step::ForgetIdle),
        ];
        let step = times.iter().find(|(in_ms, _)| in_ms.is_some()).map_or(Step::None, |(_, step)| *step);
        Verdict {
            entries: Some(census.entries),
            new_entries_per_hour: Some(self.new_entries_per_hour),
            packs: Some(self.packs_in_ms.is_some()),
            step: Some(step),
            idle_kept_ms: self.idle_kept_ms(census, budget),
            refuses_bursts: false,
            refuses_transactional_ids: self.refuses_transactional_ids_in_ms == Some(0),
        }
    }

    /// `None` unless the agent forgets idle producers and no active ones.
    fn idle_kept_ms(&self, census: &Census<'_>, budget: Budget) -> Option<u64> {
        let in_ms = self.forgets_idle_in_ms.filter(|_| self.forgets_active_in_ms.is_none())?;
        let room = budget.beside_transactional_ids(self.peak_transactional_id_bytes).entries_at_forgetting();
        let at_pace_ms = (room as f64 * HOUR_MS as f64 / self.new_entries_per_hour as f64) as u64;
        let today_ms =
            if in_ms == 0 { census.scan.activity.filled_in_ms(room, census.as_of_ms) } else { u64::MAX };
        Some(at_pace_ms.min(today_ms).min(census.expiration_ms).max(budget.settings.min_idle_ms))
    }
}

/// Whether steady growth makes the state half as large again, and by at least so much.
fn is_leak(growth: &Growth, least: u64) -> bool {
    let peak = growth.peak().unwrap_or(u64::MAX);
    growth.pace.is_steady && peak.saturating_sub(growth.now) >= (growth.now / 2).max(least)
}

fn growth_of_entries(census: &Census<'_>, log_s: (u32, u32)) -> Growth {
    let (activity, inflow) = (&census.scan.activity, &census.scan.inflow);
    let long_lived =
        activity.in_use(census.as_of_ms, HOUR_MS.unsigned_abs().min(census.expiration_ms)).long_lived;
    Growth::new(
        census.entries,
        activity.expiring(census.as_of_ms, census.expiration_ms),
        (long_lived + inflow.lasting).min(census.entries),
        inflow.pace(log_s, LEAST_LEAK),
        census.expiration_ms,
    )
}
