//! What `tollgate advise` says: the fields of its JSON output. [`report`] shows them to people.

mod charts;
mod report;
mod summary;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;

use self::charts::charts;
use crate::advise::census::Census;
use crate::advise::census::counts::Counts;
use crate::advise::forecast::Forecast;
use crate::advise::forecast::past::Past;
use crate::advise::input::broker::Broker;
use crate::advise::quota::Recommendation;
use crate::advise::quota::impact::Impact;
use crate::advise::restart::Restart;
use crate::advise::scan::Scan;
use crate::advise::scan::batches::Batches;
use crate::advise::times::{HOUR_S, OddTimes};
use crate::budget::Outlook;
use crate::chart::Chart;
use crate::kafka_log::{Finding, FindingKind};

const QUOTA_RISK: &str = "The messages of a throttled producer fail when it stops retrying.";
/// Principals with a line of their own in a chart.
const LINES: usize = 3;
/// The longest pause of each row in the table of pauses, in seconds.
const PAUSES_S: [u32; 9] = [300, 900, 1_800, 3_600, 7_200, 14_400, 28_800, 43_200, 86_400];

#[derive(Serialize)]
pub struct Answer {
    /// The time for which `alive` is counted.
    as_of_ms: i64,
    /// From when on most of the users' topics have producers, or else the oldest batch.
    from_ms: Option<i64>,
    /// The newest batch.
    to_ms: Option<i64>,
    /// For how long most of the users' topics have producers.
    covered_ms: u64,
    expiration_ms: u64,
    /// If it is more than 1, only one in so many IDs was kept, and the counts of IDs are estimates.
    sampled_one_in: u64,
    /// Settings that a config provider supplies. Their defaults are assumed.
    unknown_settings: Vec<&'static str>,
    read: Read,
    total: Measured,
    partitions: Vec<PartitionRow>,
    principals: Vec<PrincipalRow>,
    new_by_hour: NewByHour,
    return_histogram: Vec<Pauses>,
    odd_times: OddTimes,
    findings: Vec<Found>,
    findings_by_kind: BTreeMap<FindingKind, u64>,
    /// Findings that mean that something was not read.
    skipped: u64,
    /// The recommended quota and those that were asked for.
    candidates: Vec<Impact>,
    /// `None` if there was no producer ID.
    recommendation: Option<Recommendation>,
    /// `None` without `--heap`.
    agent: Option<Outlook>,
    forecast: Forecast,
    restart: Restart,
    #[serde(skip)]
    state_chart: Chart,
    #[serde(skip)]
    charts: Vec<Chart>,
    #[serde(skip)]
    is_budget_off: bool,
}

#[derive(Serialize)]
struct Read {
    directories: Vec<String>,
    segments: u64,
    snapshots: u64,
    /// The agent's files beside those snapshots.
    packed_files: u64,
    bytes: u64,
    seconds: f64,
}

#[derive(Serialize)]
struct Measured {
    #[serde(flatten)]
    batches: Batches,
    #[serde(flatten)]
    counts: Counts,
    /// The number of IDs in each partition, added up.
    entries: u64,
    heap_bytes: f64,
}

#[derive(Serialize)]
struct PartitionRow {
    topic: String,
    #[serde(rename = "partition")]
    number: u32,
    #[serde(flatten)]
    measured: Measured,
}

#[derive(Serialize)]
struct PrincipalRow {
    name: String,
    has_leak: bool,
    #[serde(flatten)]
    counts: Counts,
}

#[derive(Serialize)]
struct NewByHour {
    first_hour_ms: u64,
    new: Vec<u64>,
}

/// The number of pauses up to a length, without those in the rows before.
#[derive(Serialize)]
struct Pauses {
    up_to_s: Option<u32>,
    count: u64,
}

#[derive(Serialize)]
struct Found {
    file: String,
    offset: Option<u64>,
    kind: FindingKind,
    skipped: bool,
    text: String,
}

/// What was concluded from the counts.
pub struct Advice {
    pub candidates: Vec<Impact>,
    pub recommendation: Option<Recommendation>,
    pub agent: Option<Outlook>,
    pub forecast: Forecast,
    pub restart: Restart,
}

impl Answer {
    pub fn new(
        broker: &Broker,
        census: &Census<'_>,
        past: &Past<'_>,
        advice: Advice,
        took: Duration,
    ) -> Self {
        let scan = census.scan;
        let partitions = partitions(scan, census.alive_after_s);
        let total = Measured {
            batches: scan.batches.clone(),
            counts: census.all.counts.clone(),
            entries: census.entries,
            heap_bytes: partitions.iter().map(|partition| partition.measured.heap_bytes).sum(),
        };
        let mut order: Vec<usize> = (0..census.names.len()).collect();
        order.sort_by_key(|index| Reverse(census.summaries[*index].counts.new));
        let rate = advice.recommendation.as_ref().map(|recommended| recommended.producer_ids_rate);
        let (first_hour, new) = census.all.hours.series();
        Self {
            as_of_ms: census.as_of_ms,
            from_ms: census.period.from_s.map(|from_s| i64::from(from_s) * 1_000).or(scan.batches.first_ms),
            to_ms: scan.batches.last_ms,
            covered_ms: u64::from(census.period.covered_s) * 1_000,
            expiration_ms: census.expiration_ms,
            sampled_one_in: scan.producers.one_in(),
            unknown_settings: broker.unknown_settings.clone(),
            read: Read {
                directories: broker.directories.iter().map(|it| it.path.display().to_string()).collect(),
                segments: scan.segments,
                snapshots: scan.snapshots,
                packed_files: scan.packed_files,
                bytes: scan.bytes,
                seconds: took.as_secs_f64(),
            },
            total,
            partitions,
            principals: principals(census, &order, advice.recommendation.as_ref()),
            new_by_hour: NewByHour { first_hour_ms: u64::from(first_hour * HOUR_S) * 1_000, new },
            return_histogram: pauses(&census.all.pauses, scan.producers.one_in()),
            odd_times: scan.odd_times.clone(),
            findings: scan.findings.listed.iter().map(Found::new).collect(),
            findings_by_kind: scan.findings.by_kind.clone(),
            skipped: scan.skipped(),
            candidates: advice.candidates,
            recommendation: advice.recommendation,
            agent: advice.agent,
            state_chart: charts::state(census, past, advice.forecast.log_peak),
            forecast: advice.forecast,
            restart: advice.restart,
            charts: charts(census, &order[..LINES.min(order.len())], rate),
            is_budget_off: census.budget_off.is_some(),
        }
    }
}

impl Found {
    fn new(finding: &Finding) -> Self {
        Self {
            file: finding.path.display().to_string(),
            offset: finding.offset,
            kind: finding.kind,
            skipped: finding.kind.is_skip(),
            text: finding.text.clone(),
        }
    }
}

/// Leaves out principals without producers, such as most of Kafka's own topics.
fn principals(
    census: &Census<'_>,
    order: &[usize],
    recommended: Option<&Recommendation>,
) -> Vec<PrincipalRow> {
    let row = |&index: &usize| PrincipalRow {
        name: census.names[index].clone(),
        has_leak: recommended.is_some_and(|it| it.leaking_principals.contains(&(index as u32))),
        counts: census.summaries[index].counts.clone(),
    };
    order.iter().map(row).filter(|it| it.counts.producer_ids + it.counts.alive > 0).collect()
}

/// The partitions that keep the most IDs come first.
fn partitions(scan: &Scan, alive_after_s: i64) -> Vec<PartitionRow> {
    let mut partitions: Vec<PartitionRow> = scan
        .partitions
        .iter()
        .map(|partition| {
            let (entries, heap_bytes) = partition.last_uses.after(alive_after_s);
            let counts = Counts { alive: entries, ..partition.counts.clone() };
            let measured = Measured { batches: partition.batches.clone(), counts, entries, heap_bytes };
            PartitionRow {
                topic: scan.topics[partition.topic as usize].clone(),
                number: partition.number,
                measured,
            }
        })
        .collect();
    partitions.sort_by_key(|partition| Reverse(partition.measured.entries));
    partitions
}

fn pauses(sorted: &[u32], one_in: u64) -> Vec<Pauses> {
    let mut before = 0;
    let bounds = PAUSES_S.into_iter().map(Some).chain([None]);
    let row = |up_to_s: Option<u32>| {
        let end = up_to_s.map_or(sorted.len(), |bound| sorted.partition_point(|pause| *pause <= bound));
        let count = (end - std::mem::replace(&mut before, end)) as u64 * one_in;
        Pauses { up_to_s, count }
    };
    bounds.map(row).collect()
}
