//! The time that a log covers.
//!
//! Topics keep their records for different times, and clients choose the timestamps. So the oldest
//! and the newest batch say little. Each of the users' topics has one vote, and the median counts.

use super::hours::GAP_HOURS;
use crate::advise::scan::producers::Producer;
use crate::advise::times::HOUR_S;

/// A shorter log does not show what is usual.
const SHORT_S: u32 = 20 * HOUR_S;

/// The time in which a partition or a topic has batches of producers.
#[derive(Clone, Copy)]
pub struct Span {
    from_s: u32,
    to_s: u32,
    /// The broker has deleted older segments.
    is_cut: bool,
}

impl Span {
    /// `None` if there are too few batches to tell.
    pub fn new<'a>(producers: impl Iterator<Item = &'a Producer>, is_cut: bool) -> Option<Self> {
        let mut uses: Vec<(u32, u32)> = producers.flat_map(|producer| &producer.periods).copied().collect();
        uses.sort_unstable();
        let uses = without_outliers(&uses);
        let (mut from_s, mut to_s) = *uses.first()?;
        for &(first_s, last_s) in uses {
            if first_s.saturating_sub(to_s) > GAP_HOURS * HOUR_S {
                from_s = first_s;
            }
            to_s = to_s.max(last_s);
        }
        (from_s < to_s).then_some(Self { from_s, to_s, is_cut })
    }

    /// Of two in the middle, the one that begins later counts: a warning too many does no harm.
    fn median(spans: &[Self]) -> Option<Self> {
        let middle = |time_s: fn(&Self) -> u32| {
            let mut times_s: Vec<u32> = spans.iter().map(time_s).collect();
            times_s.sort_unstable();
            times_s.get(spans.len() / 2).copied()
        };
        let is_cut = spans.iter().any(|span| span.is_cut);
        Some(Self { from_s: middle(|span| span.from_s)?, to_s: middle(|span| span.to_s)?, is_cut })
    }
}

/// Drops a lone use at either end that would more than double the span. `uses` must be sorted.
fn without_outliers(mut uses: &[(u32, u32)]) -> &[(u32, u32)] {
    let end_s = |uses: &[(u32, u32)]| uses.iter().map(|it| it.1).max().unwrap_or(0);
    if let [first, second, ..] = uses
        && second.0.saturating_sub(first.1) > end_s(uses) - second.0 + (first.1 - first.0)
    {
        uses = &uses[1..];
    }
    if let [others @ .., last] = uses {
        let others_s = others.first().map_or(u32::MAX, |first| end_s(others) - first.0);
        if last.0 == last.1 && last.0.saturating_sub(end_s(others)) > others_s {
            uses = others;
        }
    }
    uses
}

#[derive(Default)]
pub struct Period {
    /// From when on most topics have producers. `None` if there are too few batches to tell.
    pub from_s: Option<u32>,
    /// From when on any topic has.
    pub earliest_s: Option<u32>,
    pub covered_s: u32,
    /// The topics that keep too little to show what is usual.
    pub short_topics: Vec<String>,
}

impl Period {
    /// `spans` has those of the partitions, for each topic. `newest_s` is the end of the log.
    pub fn new(topics: &[String], spans: &[Vec<Span>], newest_s: u32) -> Self {
        // Kafka's own topics have a retention of their own.
        let of_users = topics.iter().zip(spans).filter(|(name, _)| !name.starts_with("__"));
        let (names, spans): (Vec<&String>, Vec<Span>) =
            of_users.filter_map(|(name, spans)| Some((name, Span::median(spans)?))).unzip();
        let Some(usual) = Span::median(&spans) else { return Self::default() };
        let is_short = |span: &Span| span.is_cut && newest_s.saturating_sub(span.from_s) < SHORT_S;
        let short = names.iter().zip(&spans).filter(|(_, span)| is_short(span));
        Self {
            from_s: Some(usual.from_s),
            earliest_s: spans.iter().map(|span| span.from_s).min(),
            covered_s: usual.to_s - usual.from_s,
            short_topics: short.map(|(name, _)| (*name).clone()).collect(),
        }
    }

    pub fn is_short(&self) -> bool {
        self.covered_s < SHORT_S
    }
}
