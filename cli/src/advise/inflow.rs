//! How fast new entries came at the end of a log.

use std::collections::BTreeMap;

use super::producers::Producer;
use super::times::{HOUR_MS, HOUR_S};
use crate::text::EARLIEST_PLAUSIBLE_MS;

const DAY_S: u32 = 24 * HOUR_S;
/// A leak may have begun minutes ago, or may pause just now. So the fastest of these spans counts.
const LEAK_SPANS_S: [u32; 4] = [300, 900, HOUR_S, DAY_S];
/// A day, and the hour by which a client's clock may be ahead.
const MOST_SECONDS: usize = (DAY_S + HOUR_S) as usize;

#[derive(Clone, Copy, Default)]
struct Added {
    all: u64,
    lasting: u64,
}

/// A steady rate of new entries.
#[derive(Clone, Copy)]
pub struct Pace {
    pub per_ms: f64,
    /// Those of them that do not expire.
    pub lasting_per_ms: f64,
    /// The end of the log that it was measured in.
    pub span_s: u32,
}

#[derive(Default)]
pub struct Inflow {
    /// By the second since 1970.
    added: BTreeMap<u32, Added>,
    /// All entries with a time so far in the future that they do not expire.
    pub lasting: u64,
}

impl Inflow {
    /// Each producer stands for `one_in`.
    pub fn add_partition<'a>(
        &mut self,
        producers: impl Iterator<Item = &'a Producer>,
        one_in: u64,
        now_ms: i64,
    ) {
        for producer in producers {
            // The broker drops the others at its next check, so they do not pile up.
            let Some(entry) = producer.entry.filter(|it| it.idle_since_ms >= EARLIEST_PLAUSIBLE_MS) else {
                continue;
            };
            let is_lasting = !entry.is_in_transaction() && entry.idle_since_ms > now_ms + 24 * HOUR_MS;
            let lasting = one_in * u64::from(is_lasting);
            self.lasting += lasting;
            if producer.is_new() {
                let added = self.added.entry(producer.first_data_s).or_default();
                added.all += one_in;
                added.lasting += lasting;
                if self.added.len() > MOST_SECONDS {
                    self.added.pop_first();
                }
            }
        }
    }

    /// A log that is shorter than a span has only its own length to show the pace in.
    pub fn pace_of_leak(&self, log_s: (u32, u32)) -> Pace {
        let length_s = log_s.1.saturating_sub(log_s.0).max(1);
        let paces = LEAK_SPANS_S.map(|span_s| self.pace(log_s.1, span_s.min(length_s)));
        paces.into_iter().max_by(|a, b| a.per_ms.total_cmp(&b.per_ms)).expect("there are spans")
    }

    /// Without a leak, the producers of a few minutes are a deployment, and no rate.
    pub fn usual_pace(&self, log_s: (u32, u32)) -> Pace {
        self.pace(log_s.1, log_s.1.saturating_sub(log_s.0).clamp(HOUR_S, DAY_S))
    }

    fn pace(&self, end_s: u32, span_s: u32) -> Pace {
        let added = self.added.range(end_s.saturating_sub(span_s)..=end_s).map(|(_, added)| added);
        let per_ms = |entries: u64| entries as f64 / (f64::from(span_s) * 1e3);
        Pace {
            per_ms: per_ms(added.clone().map(|it| it.all).sum()),
            lasting_per_ms: per_ms(added.map(|it| it.lasting).sum()),
            span_s,
        }
    }
}
