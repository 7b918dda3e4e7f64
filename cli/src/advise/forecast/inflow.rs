//! How fast new state came at the end of a log.
//!
//! A pace is steady if three quarters of a span have it. A deployment fills only one or two. A leak
//! may have begun minutes ago, or may come in hourly jobs, so the fastest of many spans counts.

use std::collections::BTreeMap;
use std::iter::successors;

use crate::advise::scan::producers::Producer;
use crate::advise::times::{HOUR_MS, HOUR_S};
use crate::text::EARLIEST_PLAUSIBLE_MS;

const DAY_S: u32 = 24 * HOUR_S;
const SHORTEST_QUARTER_S: u32 = 60;
/// Of a pace: so much of it is about the same.
const SIMILAR: f64 = 0.85;
/// A day, and the hour by which a client's clock may be ahead.
const MOST_SECONDS: usize = (DAY_S + HOUR_S) as usize;

#[derive(Clone, Copy, Default)]
struct Added {
    all: u64,
    lasting: u64,
}

/// A rate of new state.
#[derive(Clone, Copy)]
pub struct Pace {
    pub per_ms: f64,
    /// The part of it that does not expire.
    pub lasting_per_ms: f64,
    /// The end of the log that it was measured in.
    pub span_s: u32,
    /// Otherwise it is only an average.
    pub is_steady: bool,
}

/// New entries, or the bytes of new transactional IDs.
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
                self.add(producer.first_data_s, one_in, lasting);
            }
        }
    }

    /// `lasting` is the part of the amount that does not expire.
    pub fn add(&mut self, at_s: u32, amount: u64, lasting: u64) {
        let added = self.added.entry(at_s).or_default();
        added.all += amount;
        added.lasting += lasting;
        if self.added.len() > MOST_SECONDS {
            self.added.pop_first();
        }
    }

    /// The fastest steady pace, or the average of the last day if that is clearly faster.
    ///
    /// A log of a few minutes cannot tell a flood from a burst, so `least_flood` decides.
    pub fn pace(&self, log_s: (u32, u32), least_flood: u64) -> Pace {
        let length_s = log_s.1.saturating_sub(log_s.0);
        if (1..4 * SHORTEST_QUARTER_S).contains(&length_s) {
            let whole = self.average(log_s.1, length_s + 1);
            if whole.per_ms * f64::from(whole.span_s) * 1e3 >= least_flood as f64 {
                return Pace { is_steady: true, ..whole };
            }
        }
        // A log that is shorter than a span has only its own length to show the pace in.
        let longest_s = (length_s.min(DAY_S) / 4).max(1);
        let quarters_s = successors(Some(SHORTEST_QUARTER_S), |quarter_s| Some(quarter_s + quarter_s / 4));
        let spans: Vec<(Pace, f64)> = quarters_s
            .take_while(|quarter_s| *quarter_s < longest_s)
            .chain([longest_s])
            .map(|quarter_s| self.steady(log_s.1, quarter_s))
            .collect();
        let paces = spans.iter().map(|(pace, _)| *pace);
        let fastest = paces.max_by(|a, b| a.per_ms.total_cmp(&b.per_ms)).expect("there is a longest span");
        // A longer span that has about this pace all through measures it better.
        let longest = spans.iter().rfind(|(_, least_per_ms)| *least_per_ms >= SIMILAR * fastest.per_ms);
        let steady = longest.map_or(fastest, |(pace, _)| *pace);
        let average = self.average(log_s.1, length_s.clamp(HOUR_S, DAY_S));
        if steady.per_ms > SIMILAR * average.per_ms {
            steady
        } else {
            average
        }
    }

    /// What the last hour has brought beyond twice this pace. It may be the beginning of a leak.
    pub fn surge(&self, end_s: u32, pace: Pace) -> u64 {
        ((self.average(end_s, HOUR_S).per_ms - 2.0 * pace.per_ms) * HOUR_MS as f64).round() as u64
    }

    /// The steady pace of a span, and the pace of its slowest quarter.
    fn steady(&self, end_s: u32, quarter_s: u32) -> (Pace, f64) {
        let mut paces = [0, 1, 2, 3].map(|n| self.average(end_s.saturating_sub(n * quarter_s), quarter_s));
        paces.sort_by(|a, b| a.per_ms.total_cmp(&b.per_ms));
        let whole = self.average(end_s, 4 * quarter_s);
        let pace = if whole.per_ms < paces[1].per_ms { whole } else { paces[1] };
        (Pace { span_s: whole.span_s, is_steady: true, ..pace }, paces[0].per_ms)
    }

    fn average(&self, end_s: u32, span_s: u32) -> Pace {
        let added = self.added.range(end_s.saturating_sub(span_s - 1)..=end_s).map(|(_, added)| added);
        let per_ms = |amount: u64| amount as f64 / (f64::from(span_s) * 1e3);
        Pace {
            per_ms: per_ms(added.clone().map(|it| it.all).sum()),
            lasting_per_ms: per_ms(added.map(|it| it.lasting).sum()),
            span_s,
            is_steady: false,
        }
    }
}
