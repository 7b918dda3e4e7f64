//! Counts what a scan has found: for the whole broker, and for each principal.

pub mod counts;
pub mod hours;
pub mod period;

use jiff::Timestamp;

use self::counts::{Counts, Summary};
use self::period::Period;
use crate::advise::input::broker::Broker;
use crate::advise::input::principals::Principals;
use crate::advise::scan::Scan;
use crate::advise::scan::producers::Producer;
use crate::text::time;

pub struct Census<'a> {
    pub scan: &'a Scan,
    /// The time for which the IDs that the broker keeps are counted.
    pub as_of_ms: i64,
    pub expiration_ms: u64,
    /// See [`Broker::budget_off`].
    pub budget_off: Option<&'a str>,
    pub only_packs: bool,
    /// The broker still keeps the IDs that were used after this second.
    pub alive_after_s: i64,
    /// The number of IDs that each partition keeps, added up.
    pub entries: u64,
    pub all: Summary,
    pub period: Period,
    /// For each topic, whether the operator has named its principal.
    pub is_named: Vec<bool>,
    /// For each topic, an index into the next three fields.
    pub principal_of: Vec<u32>,
    pub names: Vec<String>,
    pub producers: Vec<Vec<&'a Producer>>,
    pub summaries: Vec<Summary>,
}

impl<'a> Census<'a> {
    pub fn new(
        scan: &'a Scan,
        principals: &Principals,
        at_ms: Option<i64>,
        broker: &'a Broker,
    ) -> Result<Self, String> {
        let expiration_ms = broker.expiration_ms;
        let as_of_ms = as_of_ms(at_ms, scan)?;
        let alive_after_s = as_of_ms.saturating_sub_unsigned(expiration_ms).div_euclid(1_000);
        let (principal_of, names) = principals.number(&scan.topics);
        let mut producers: Vec<Vec<&Producer>> = vec![Vec::new(); names.len()];
        for producer in scan.producers.iter() {
            producers[principal_of[producer.topic as usize] as usize].push(producer);
        }
        let (log_s, one_in) = (scan.batches.period_s(), scan.producers.one_in());
        let summaries = producers
            .iter()
            .map(|own| Summary::new(own.iter().copied(), log_s, one_in, alive_after_s))
            .collect();
        Ok(Self {
            scan,
            as_of_ms,
            expiration_ms,
            budget_off: broker.budget_off.as_deref(),
            only_packs: broker.only_packs,
            alive_after_s,
            entries: scan.partitions.iter().map(|it| it.last_uses.after(alive_after_s).0).sum(),
            all: Summary::new(scan.producers.iter(), log_s, one_in, alive_after_s),
            period: period(scan),
            is_named: scan.topics.iter().map(|topic| principals.named(topic).is_some()).collect(),
            principal_of,
            names,
            producers,
            summaries,
        })
    }

    pub fn counts(&self, producers: &[&Producer]) -> Counts {
        let (log_s, one_in) = (self.scan.batches.period_s(), self.scan.producers.one_in());
        Summary::new(producers.iter().copied(), log_s, one_in, self.alive_after_s).counts
    }

    /// Like `principal_of`, but all topics whose principal nobody has named have the same one.
    /// `None` if there is no such topic with producers.
    pub fn pooled_principal_of(&self) -> Option<Vec<u32>> {
        let topics = self.scan.producers.iter().map(|producer| producer.topic as usize);
        let pool = self.principal_of[topics.filter(|topic| !self.is_named[*topic]).min()?];
        let pooled = |(own, is_named): (&u32, &bool)| if *is_named { *own } else { pool };
        Some(self.principal_of.iter().zip(&self.is_named).map(pooled).collect())
    }

    /// The first and the last second that the report covers.
    pub fn log_s(&self) -> (i64, i64) {
        let end_s = self.as_of_ms / 1_000;
        let from_s =
            self.period.earliest_s.map(i64::from).or(self.scan.batches.first_ms.map(|ms| ms / 1_000));
        (from_s.unwrap_or(end_s).min(end_s), end_s)
    }

    /// The average, rounded up.
    pub fn partitions_per_id(&self) -> u64 {
        self.entries.div_ceil(self.all.counts.alive.max(1)).max(1)
    }
}

fn period(scan: &Scan) -> Period {
    let mut spans = vec![Vec::new(); scan.topics.len()];
    for partition in &scan.partitions {
        spans[partition.topic as usize].extend(partition.span);
    }
    Period::new(&scan.topics, &spans, scan.batches.period_s().1)
}

/// The time of the newest batch, so that a copy of the log gives the same report on any day.
fn as_of_ms(at_ms: Option<i64>, scan: &Scan) -> Result<i64, String> {
    let now_ms = Timestamp::now().as_millisecond();
    let newest_ms = scan.batches.newest_given_ms.or(scan.newest_in_snapshots_ms).map(|ms| ms.min(now_ms));
    match (at_ms, newest_ms) {
        (Some(at_ms), Some(newest_ms)) if at_ms < newest_ms => {
            Err(format!("--at: must not be before the newest batch, {} UTC", time(newest_ms)))
        }
        (at_ms, _) => Ok(at_ms.or(newest_ms).unwrap_or(now_ms)),
    }
}
