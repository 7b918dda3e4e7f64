//! The kinds of timestamps that clients send, and the warning about each.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::text::{EARLIEST_PLAUSIBLE_MS, thousands};

pub const HOUR_MS: i64 = 3_600_000;
pub const HOUR_S: u32 = 3_600;
/// Clocks may differ by this much without a warning.
const SKEW_MS: i64 = 300_000;
/// Kafka has had producer IDs since June 2017. A number that is earlier in seconds is an uptime.
const FIRST_PRODUCER_MS: i64 = 1_496_275_200_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum OddTime {
    Missing,
    Uptime,
    Seconds,
    Microseconds,
    Nanoseconds,
    Future,
    /// More than an hour older than a batch before it in the partition.
    EventTime,
}

pub fn seconds(ms: i64) -> u32 {
    (ms / 1_000).clamp(0, u32::MAX.into()) as u32
}

/// The time that a timestamp stands for, if any, and what is odd about it.
pub fn interpret(timestamp: i64, now_ms: i64) -> (Option<i64>, Option<OddTime>) {
    let latest_ms = now_ms + HOUR_MS;
    if (EARLIEST_PLAUSIBLE_MS..=latest_ms).contains(&timestamp) {
        return (Some(timestamp), (timestamp > now_ms + SKEW_MS).then_some(OddTime::Future));
    }
    let units = [
        (timestamp.saturating_mul(1_000), OddTime::Seconds),
        (timestamp / 1_000, OddTime::Microseconds),
        (timestamp / 1_000_000, OddTime::Nanoseconds),
    ];
    match units.into_iter().find(|(ms, _)| (FIRST_PRODUCER_MS..=latest_ms).contains(ms)) {
        Some((ms, unit)) => (Some(ms), Some(unit)),
        None if timestamp <= 0 => (None, Some(OddTime::Missing)),
        None if timestamp < now_ms => (None, Some(OddTime::Uptime)),
        None => (None, Some(OddTime::Future)),
    }
}

#[derive(Clone, Serialize)]
struct Occurrences {
    /// Batches with a producer ID, and entries of snapshots whose batches are gone.
    count: u64,
    /// The first such partition by name.
    partition: String,
}

#[derive(Clone, Default, Serialize)]
pub struct OddTimes(BTreeMap<OddTime, Occurrences>);

impl OddTimes {
    pub fn add(&mut self, kind: OddTime, count: u64, partition: &str) {
        let all =
            self.0.entry(kind).or_insert_with(|| Occurrences { count: 0, partition: partition.to_owned() });
        all.count += count;
        if partition < all.partition.as_str() {
            partition.clone_into(&mut all.partition);
        }
    }

    /// One for each kind.
    pub fn warnings(&self) -> Vec<String> {
        let dropped = "The broker takes that for 1970, and drops these IDs at its next check.";
        let stays = "The broker takes that for the far future, and never drops these IDs. Fix the client.";
        let warning = |(kind, Occurrences { count, partition }): (&OddTime, &Occurrences)| {
            let (what, effect) = match kind {
                OddTime::Missing => ("Missing", dropped),
                OddTime::Uptime => ("Too small, like an uptime", dropped),
                OddTime::Seconds => ("In seconds", dropped),
                OddTime::Microseconds => ("In microseconds", stays),
                OddTime::Nanoseconds => ("In nanoseconds", stays),
                OddTime::Future => {
                    ("In the future", "The broker keeps these IDs until that time has expired.")
                }
                OddTime::EventTime => (
                    "Over an hour older than an earlier batch, like event times",
                    "The broker drops these IDs sooner. They may have come faster than this report shows.",
                ),
            };
            format!("{what}: {}, such as in {partition}. {effect}", thousands(*count))
        };
        self.0.iter().map(warning).collect()
    }
}
