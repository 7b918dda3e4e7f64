//! When the heap is full without the agent, and when the agent takes which step, if new entries
//! keep their pace.

use serde::Serialize;

use super::census::Census;
use super::growth::Growth;
use super::times::{seconds, HOUR_MS};
use crate::budget::{Budget, Demand, Step};
use crate::size::entry_bytes;

/// The object `forecast` of the JSON output. A time is `None` if it never comes, or without
/// `--heap`.
#[derive(Default, Serialize)]
pub struct Forecast {
    pub new_entries_per_hour: u64,
    pub measured_ms: u64,
    /// `None` if the entries grow without end.
    pub peak_entries: Option<u64>,
    pub heap_full_in_ms: Option<u64>,
    pub packs_in_ms: Option<u64>,
    pub forgets_idle_in_ms: Option<u64>,
    pub refuses_in_ms: Option<u64>,
    pub forgets_active_in_ms: Option<u64>,
    /// The average, unpacked.
    #[serde(skip)]
    pub entry_bytes: f64,
}

impl Forecast {
    pub fn new(census: &Census<'_>, has_leak: bool, budget: Option<&Budget>) -> Self {
        let growth = growth(census, has_leak);
        let partitions = census.scan.partitions.iter();
        let heap_bytes: f64 = partitions.map(|it| it.last_uses.after(census.alive_after_s).1).sum();
        let mut forecast = Self {
            new_entries_per_hour: (growth.pace.per_ms * HOUR_MS as f64).round() as u64,
            measured_ms: u64::from(growth.pace.span_s) * 1_000,
            peak_entries: growth.peak(),
            entry_bytes: (heap_bytes / census.entries.max(1) as f64).max(entry_bytes(1)),
            ..Self::default()
        };
        let Some(budget) = budget else { return forecast };
        let room = budget.bytes_for_entries() as f64 / forecast.entry_bytes;
        forecast.heap_full_in_ms = growth.time_to(room as u64);
        if census.budget_off.is_none() {
            forecast.add_steps(census, &growth, budget);
        }
        forecast
    }

    fn add_steps(&mut self, census: &Census<'_>, growth: &Growth, budget: &Budget) {
        self.packs_in_ms = growth.time_to(budget.unpacked_entries());
        let window_ms = budget.settings.window_ms().min(census.expiration_ms);
        let in_use = census.scan.activity.in_use(census.as_of_ms, window_ms);
        let added = (growth.pace.per_ms * window_ms as f64) as u64;
        let entries = self.peak_entries.unwrap_or(u64::MAX);
        let steady = Demand {
            entries,
            in_use: (in_use.long_lived + added).min(entries),
            added,
            burst: 0,
            fitting_idle_ms: 0,
        };
        // The agent forgets idle entries first, so only those in use bring a later step.
        let time_to_use = |entries: u64| {
            let filled_ms = entries.saturating_sub(in_use.all) as f64 / growth.pace.per_ms;
            growth.time_to(entries.saturating_sub(1)).map(|at_ms| at_ms.max(filled_ms as u64))
        };
        self.forgets_idle_in_ms = growth.time_to(budget.budget_entries);
        match budget.step(&steady) {
            Step::None | Step::ForgetIdle => {}
            Step::Refuse => self.refuses_in_ms = time_to_use(budget.entries_at_refusal()),
            Step::LastResort => self.forgets_active_in_ms = time_to_use(budget.entries_at_last_resort()),
        }
    }
}

fn growth(census: &Census<'_>, has_leak: bool) -> Growth {
    let (activity, inflow) = (&census.scan.activity, &census.scan.inflow);
    let from_s = census.period.earliest_s.unwrap_or(census.scan.batches.period_s().0);
    let log_s = (from_s, seconds(census.as_of_ms));
    let long_lived =
        activity.in_use(census.as_of_ms, HOUR_MS.unsigned_abs().min(census.expiration_ms)).long_lived;
    Growth {
        entries: census.entries,
        expiring: activity.expiring(census.as_of_ms, census.expiration_ms),
        staying: (long_lived + inflow.lasting).min(census.entries),
        pace: if has_leak { inflow.pace_of_leak(log_s) } else { inflow.usual_pace(log_s) },
        expiration_ms: census.expiration_ms,
    }
}
