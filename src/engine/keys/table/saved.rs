//! Writes a table into a snapshot, and reads it.
//!
//! A snapshot has the live keys, but no counts. A restore counts the keys that it finds. So calls
//! that go on while a snapshot is written can't make the two disagree.

use super::page::{self, Entry, Page, FINGERPRINTS, FINGERPRINT_BITS};
use super::room::{bytes_beside_pages, Room};
use super::tree::Pages;
use super::Table;
use crate::memory::Budget;
use crate::ring::{Cohort, Window};
use crate::snapshot::{Reader, Writer};
use crate::sync::Arc;

/// A window has at most 64 periods, but a restore may bring those of a shorter one. The stamps of a
/// page must suffice for both.
const MOST_PERIODS: usize = 512;

/// The keys of a period are equally new. A restore can keep them in so many slices.
pub(crate) const SLICES: usize = 32;

/// A table in a snapshot, before it takes memory.
#[derive(Default)]
pub(crate) struct SavedTable<'a> {
    /// When each period began, the newest first.
    pub(crate) starts_ms: Vec<u64>,
    pages: Vec<SavedPage<'a>>,
}

struct SavedPage<'a> {
    first: u64,
    end: u64,
    words: &'a [[u8; 8]],
}

impl SavedPage<'_> {
    /// The fingerprint and the slice of each key in so many of the newest slices.
    fn keys(&self, slices: usize) -> impl Iterator<Item = (u64, usize)> + '_ {
        let keys = self.words.iter().map(|&word| {
            let word = u64::from_le_bytes(word);
            let age = (word >> FINGERPRINT_BITS) as usize;
            (word % FINGERPRINTS, age * SLICES + word as usize % SLICES)
        });
        keys.filter(move |(fingerprint, slice)| {
            *slice < slices && (self.first..self.end).contains(fingerprint)
        })
    }
}

impl Table {
    /// The table must be settled.
    pub(crate) fn write(table: Option<&Self>, writer: &mut Writer, window: Window) {
        let Some(table) = table.filter(|table| window.is_live(table.newest_start_ms())) else {
            // Two empty lists.
            writer.numbers([0, 0]);
            return;
        };
        writer.list(table.live_periods(window).iter().map(|period| [period.recorded_ms]), Writer::numbers);
        writer.list(table.pages.iter(), |writer, page| {
            writer.numbers([page.first]);
            writer.list(page.entries_since(table.oldest_live(window)), |writer, entry| {
                // A newer value may have recorded the key in a period that this one does not know.
                let age = table.newest.saturating_sub(entry.period);
                writer.numbers([age << FINGERPRINT_BITS | entry.fingerprint]);
            });
        });
    }
}

impl<'a> SavedTable<'a> {
    pub(crate) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        let starts_ms = reader.list(|reader| Some(reader.numbers::<1>()?[0]))?;
        let mut pages = reader.list(|reader| {
            let [first] = reader.numbers()?;
            Some(SavedPage { first, end: FINGERPRINTS, words: reader.slice()? })
        })?;
        for index in 1..pages.len() {
            pages[index - 1].end = pages[index].first;
        }
        let covers_all = pages.first().map_or(starts_ms.is_empty(), |page| page.first == 0);
        let is_sorted = pages.iter().all(|page| page.first < page.end) && starts_ms.iter().rev().is_sorted();
        (covers_all && is_sorted).then_some(Self { starts_ms, pages })
    }

    /// For each slice of the live periods, the bytes that it takes beyond those of the newer ones.
    pub(crate) fn costs(&self, window: Window) -> Vec<u64> {
        let live = self.starts_ms.iter().take_while(|&&start_ms| window.is_live(start_ms));
        let mut costs = vec![0; live.take(MOST_PERIODS).count() * SLICES];
        for page in &self.pages {
            let mut counts = vec![0; costs.len()];
            page.keys(costs.len()).for_each(|(_, slice)| counts[slice] += 1);
            let mut keys = 0;
            let mut bytes_before = 0;
            for (cost, count) in costs.iter_mut().zip(counts) {
                keys += count;
                let bytes = page::bytes_for(1, page::tight_buckets(keys));
                *cost += bytes - bytes_before;
                bytes_before = bytes;
            }
        }
        if let Some(first) = costs.first_mut() {
            *first += bytes_beside_pages(window);
        }
        costs
    }

    /// The table with so many of the newest slices. `None` if there are none, or they do not fit.
    pub(in crate::engine::keys) fn restore(
        &self,
        slices: usize,
        window: Window,
        budget: &Budget,
    ) -> Option<Table> {
        let periods = slices.div_ceil(SLICES);
        if periods == 0 {
            return None;
        }
        let newest = periods as u64;
        let empty = |&recorded_ms: &u64| Cohort { recorded_ms, count: 0 };
        let mut cohorts: Box<[_]> = self.starts_ms[..periods].iter().map(empty).collect();
        let memory = Arc::new(budget.reserve(bytes_beside_pages(window))?);
        let mut pages = Vec::new();
        for saved in &self.pages {
            let buckets = page::tight_buckets(saved.keys(slices).count() as u64);
            memory.absorb(budget.reserve(page::bytes_for(1, buckets))?);
            let entries = saved
                .keys(slices)
                .map(|(fingerprint, slice)| Entry { fingerprint, period: newest - (slice / SLICES) as u64 });
            let page = Page::new(saved.first..saved.end, buckets, 1, entries, Arc::clone(&memory));
            page.entries_since(1).for_each(|entry| cohorts[(newest - entry.period) as usize].count += 1);
            pages.push(page);
        }
        let keys = cohorts.iter().map(|period| period.count).sum();
        Some(Table::new(Pages::new(&pages), newest, cohorts, Room { keys, bytes: memory.bytes() }))
    }
}
