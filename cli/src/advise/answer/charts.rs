//! The charts of the report.

use crate::advise::census::Census;
use crate::advise::forecast::past::{Level, Past};
use crate::advise::times::HOUR_S;
use crate::budget::PACKED_ENTRY_BYTES;
use crate::chart::{Chart, Line, Unit};

/// Points of a chart.
const MOST_POINTS: u32 = 500;

/// The heap of all producer state over time, and the thresholds if the heap is known.
pub fn state(census: &Census<'_>, past: &Past<'_>, peak: Level) -> Chart {
    let (from_s, end_s) = census.log_s();
    let from_s = from_s.min(peak.at_ms / 1_000);
    let count = i64::from(MOST_POINTS);
    let mut levels: Vec<Level> =
        (0..=count).map(|n| past.at(from_s + (end_s - from_s) * n / count)).collect();
    levels.push(peak);
    levels.sort_by_key(|level| level.at_ms);
    levels.dedup_by_key(|level| level.at_ms);
    let line = |name: &str, bytes: fn(&Level) -> u64| Line {
        name: name.to_owned(),
        points: levels.iter().map(|level| (level.at_ms as f64, bytes(level) as f64)).collect(),
    };
    let mut lines = vec![line("without the agent", |level| level.heap_bytes)];
    if census.budget_off.is_none() {
        lines.push(line("packed entries", |level| level.entries * PACKED_ENTRY_BYTES));
        lines.push(line("transactional IDs", |level| level.transactional_id_bytes));
    }
    let mut limits = Vec::new();
    if let Some(budget) = past.budget {
        limits.push(("the heap is full".to_owned(), budget.bytes_for_state() as f64));
        if census.budget_off.is_none() {
            let store_bytes = budget.store_entries * PACKED_ENTRY_BYTES;
            limits.push(("packed entries move to disk from".to_owned(), store_bytes as f64));
            if !census.only_packs {
                limits.push(("transactional IDs are refused from".to_owned(), budget.refusal_bytes as f64));
            }
        }
    }
    Chart { unit: Unit::Heap, limits, ..Chart::over_time("Producer state that the log shows", lines) }
}

/// The new producer IDs of the given principals, and all IDs that the broker kept.
pub fn charts(census: &Census<'_>, principals: &[usize], rate: Option<f64>) -> Vec<Chart> {
    let (oldest_s, to_s) = census.scan.batches.period_s();
    let from_s = census.period.earliest_s.unwrap_or(oldest_s);
    let one_in = census.scan.producers.one_in();
    let sizes = [(60, "minute"), (HOUR_S, "hour"), (24 * HOUR_S, "day"), (365 * 24 * HOUR_S, "year")];
    let (step_s, name_of_step) =
        sizes.into_iter().find(|(size_s, _)| (to_s - from_s) / size_s < MOST_POINTS).unwrap_or(sizes[3]);
    let first = from_s / step_s;
    let len = (to_s / step_s - first + 1) as usize;
    let points = |values: Vec<i64>| {
        let at = |index: usize| (u64::from(first) + index as u64) as f64 * f64::from(step_s) * 1e3;
        values
            .into_iter()
            .enumerate()
            .map(|(index, value)| (at(index), (one_in as i64 * value) as f64))
            .collect()
    };
    let index = |at_s: u32| (at_s / step_s).saturating_sub(first) as usize;
    let new = |&principal: &usize| {
        let mut new = vec![0; len];
        for producer in census.producers[principal]
            .iter()
            .filter(|producer| producer.is_new() && producer.first_data_s >= from_s)
        {
            if let Some(new) = new.get_mut(index(producer.first_data_s)) {
                *new += 1;
            }
        }
        Line { name: census.names[principal].clone(), points: points(new) }
    };
    let mut new = Chart::over_time(
        format!("New producer IDs per {name_of_step}"),
        principals.iter().map(new).collect(),
    );
    new.limits.extend(rate.filter(|_| step_s == HOUR_S).map(|rate| ("recommended quota".to_owned(), rate)));

    let kept_s = (census.expiration_ms / 1_000) as u32;
    let mut changes = vec![0; len + 1];
    for producer in census.scan.producers.iter() {
        let mut free_from_s = 0;
        // Only a snapshot knows an ID without periods.
        let in_snapshot = producer.entry.filter(|_| producer.periods.is_empty()).map(|_| (0, 0));
        for (from_s, to_s) in producer.periods.iter().copied().chain(in_snapshot) {
            // At the end, the timestamp counts as the client sent it.
            let to_s = producer.idle_since_s().filter(|_| to_s == producer.last_s()).unwrap_or(to_s);
            // The broker keeps an ID until it expires. If the ID comes back before, it is kept for
            // longer.
            let (from, to) =
                (index(from_s.max(free_from_s)).min(len), index(to_s.saturating_add(kept_s)).min(len));
            changes[from] += 1;
            changes[to.max(from)] -= 1;
            free_from_s = to_s.saturating_add(kept_s);
        }
    }
    let held = changes[..len].iter().scan(0, |held, change| {
        *held += change;
        Some(*held)
    });
    let held = Line { name: "all users".to_owned(), points: points(held.collect()) };
    vec![new, Chart::over_time("Producer IDs that the broker kept", vec![held])]
}
