//! Replaces one page of a table by a copy of its live keys.
//!
//! That is how a table begins, grows, shrinks and gets rid of expired keys. A large page becomes
//! two. So a copy takes microseconds and little memory, however large the table is.
//!
//! A copy that is no larger takes over the memory of the old page. So a full memory never keeps a
//! page from being tidied, and never costs an active key its place.

use super::page::{self, Entry, Info, Page, FINGERPRINTS, FINGERPRINT_BITS};
use super::{fingerprint_of, Table, Writes};
use crate::filter::hash::KeyHash;
use crate::filter::small::SMALL_CAPACITY;
use crate::filter::window::{Cohort, Window};
use crate::memory::Reservation;
use crate::sync::{Arc, Ordering::Relaxed};
use std::ops::Range;

/// A page with so many live keys is split when it is rebuilt.
const MOST_KEYS_OF_A_PAGE: u64 = 4096;
/// The exact set's keys will move in, and more will come.
const LEAST_KEYS_OF_A_PAGE: u64 = 2 * SMALL_CAPACITY as u64;

/// A plan reads the whole page. A flood must not cause one for each key that it is refused.
const PLAN_AGAIN_AFTER_MS: u64 = 1000;

/// A page that is still to be built.
#[derive(Clone)]
struct Part {
    fingerprints: Range<u64>,
    buckets: u64,
}

/// The plan for a copy. It holds no page, so its thread may wait for memory.
pub(crate) struct Rebuild {
    /// `None` if there is no table yet.
    old: Option<Arc<Info>>,
    /// The larger page, or the two halves. Empty if no more memory is wanted.
    grown: Vec<Part>,
    /// A page that fits into the old one's memory, if that leaves room.
    in_place: Option<Part>,
}

/// The bytes of a page. The first page also pays for the table and its periods.
pub(super) fn bytes_for(first: u64, buckets: u64, window: Window) -> u64 {
    /// A `Table`, and the counts of its `Arc` and of its list of pages.
    const BYTES_OF_A_TABLE: u64 = 144;
    let periods = window.window_ms.div_ceil(window.period_ms) + 2;
    let of_table = if first == 0 { BYTES_OF_A_TABLE + periods * size_of::<Cohort>() as u64 } else { 0 };
    page::bytes_for(buckets) + of_table
}

/// The most bytes that a table takes under a limit of `keys`.
pub(crate) fn most_bytes(keys: u64, window: Window) -> u64 {
    match keys {
        _ if keys <= SMALL_CAPACITY as u64 => 0,
        ..=MOST_KEYS_OF_A_PAGE => bytes_for(0, page::roomy_buckets(keys), window),
        // Pages get unequal shares of the keys, and keep the size of their fullest moment.
        _ => (keys.saturating_mul(21) / 2).saturating_add(bytes_for(0, 0, window)),
    }
}

impl Part {
    /// With room for a third more than `live` keys, but not for far more than the limit allows.
    fn new(fingerprints: Range<u64>, live: u64, key_limit: u64) -> Self {
        let width = fingerprints.end - fingerprints.start;
        let share = ((u128::from(key_limit) * u128::from(width)) >> FINGERPRINT_BITS) as u64;
        let keys = if live < share {
            (live + live / 3).max(LEAST_KEYS_OF_A_PAGE).min(share)
        } else {
            live + live / 16 + 1
        };
        Self { fingerprints, buckets: page::roomy_buckets(keys) }
    }

    fn bytes(&self, window: Window) -> u64 {
        bytes_for(self.fingerprints.start, self.buckets, window)
    }
}

impl Table {
    fn fingerprints_of(&self, index: usize) -> Range<u64> {
        self.pages[index].first..self.pages.get(index + 1).map_or(FINGERPRINTS, |next| next.first)
    }

    /// Whether a key's page has just found no memory to grow.
    pub(in crate::filter) fn has_given_up(&self, hash: KeyHash, window: Window) -> bool {
        let page = &self.pages[self.page_of(fingerprint_of(hash))];
        window.now_ms < page.info.gives_up_until_ms.load(Relaxed)
    }

    /// `needs_a_word` if a key is waiting that the page does not hold.
    fn plan(&self, index: usize, needs_a_word: bool, key_limit: u64, window: Window) -> Rebuild {
        self.settle();
        let page = &self.pages[index];
        let all = self.fingerprints_of(index);
        let middle = u64::midpoint(all.start, all.end);
        let mut live = 0;
        let mut lower = 0;
        for entry in page.entries_since(self.oldest_live(window)) {
            live += 1;
            lower += u64::from(entry.fingerprint < middle);
        }
        let old = Some(Arc::clone(&page.info));
        let whole = Part::new(all.clone(), live, key_limit);
        if whole.buckets <= page.bucket_count() {
            return Rebuild { old, grown: Vec::new(), in_place: Some(whole) };
        }
        let same = Part { fingerprints: all.clone(), buckets: page.bucket_count() };
        if !needs_a_word {
            return Rebuild { old, grown: Vec::new(), in_place: Some(same) };
        }
        // With less room than that, nearly each new key would copy the page again.
        let in_place = (live + live / 64 < page.capacity()).then_some(same);
        if live < MOST_KEYS_OF_A_PAGE {
            return Rebuild { old, grown: vec![whole], in_place };
        }
        let lower_half = Part::new(all.start..middle, lower, key_limit);
        let upper_half = Part::new(middle..all.end, live - lower, key_limit);
        Rebuild { old, grown: vec![lower_half, upper_half], in_place }
    }

    /// `None` if the plan is out of date. The table must be settled.
    fn rebuilt(
        &self,
        old: &Arc<Info>,
        parts: &[Part],
        memory: &[Arc<Reservation>],
        window: Window,
    ) -> Option<Self> {
        let index = self.page_of(parts[0].fingerprints.start);
        if !Arc::ptr_eq(&self.pages[index].info, old) {
            return None;
        }
        let oldest_live = self.oldest_live(window);
        // A later period is the write of a newer value, and this swap will fail.
        let of_this_value = |entry: &Entry| entry.period <= self.newest;
        let mut live = Vec::with_capacity(self.pages[index].used() as usize);
        live.extend(self.pages[index].entries_since(oldest_live).filter(of_this_value));
        let mut pages = self.pages[..index].to_vec();
        for (part, memory) in parts.iter().zip(memory) {
            let entries = live.iter().copied().filter(|entry| part.fingerprints.contains(&entry.fingerprint));
            if entries.clone().count() as u64 > part.buckets * super::WORDS as u64 {
                return None;
            }
            pages.push(Page::new(
                part.fingerprints.start,
                part.buckets,
                oldest_live,
                entries,
                Arc::clone(memory),
            ));
        }
        pages.extend_from_slice(&self.pages[index + 1..]);
        Some(self.with_pages(pages.into()))
    }

    /// The rebuild that makes room for a key. `None` if there is room.
    pub(in crate::filter) fn rebuild_for(
        &self,
        hash: KeyHash,
        key_limit: u64,
        window: Window,
    ) -> Option<Rebuild> {
        if self.spot_for(hash, window).is_some() {
            return None;
        }
        let is_live = self.recorded_ms(hash).is_some_and(|recorded_ms| window.is_live(recorded_ms));
        Some(self.plan(self.page_of(fingerprint_of(hash)), !is_live, key_limit, window))
    }

    /// The rebuilds of all pages that are at least twice as large as their keys need.
    pub(in crate::filter) fn rebuilds_that_shrink(&self, key_limit: u64, window: Window) -> Vec<Rebuild> {
        let live: u64 = self.live_periods(window).iter().map(|period| period.count).sum();
        if 2 * live > self.capacity() {
            return Vec::new();
        }
        let shrinking = self.pages.iter().enumerate().filter_map(|(index, page)| {
            let rebuild = self.plan(index, false, key_limit, window);
            (2 * rebuild.in_place.as_ref()?.buckets <= page.bucket_count()).then_some(rebuild)
        });
        shrinking.collect()
    }
}

impl Rebuild {
    pub(in crate::filter) fn of_first_page(key_limit: u64) -> Self {
        Self { old: None, grown: vec![Part::new(0..FINGERPRINTS, 0, key_limit)], in_place: None }
    }

    /// The table with the copy in place of the old page. `None` if the plan is out of date.
    pub(in crate::filter) fn carry_out(
        &self,
        table: Option<&Table>,
        memory: &[Arc<Reservation>],
        window: Window,
    ) -> Option<Table> {
        match (table, &self.old) {
            (None, None) => {
                let page = Page::new(0, self.grown[0].buckets, 1, [].into_iter(), Arc::clone(&memory[0]));
                let periods = [Cohort { recorded_ms: window.now_ms, count: 0 }].into();
                Some(Table { pages: [page].into(), newest: 1, periods, writes: Writes::default() })
            }
            (Some(table), Some(old)) if memory.is_empty() => {
                table.rebuilt(old, self.in_place.as_slice(), &[Arc::clone(&old.memory)], window)
            }
            (Some(table), Some(old)) => table.rebuilt(old, &self.grown, memory, window),
            (Some(_), None) | (None, Some(_)) => None,
        }
    }

    /// The bytes of each page that needs memory of its own.
    pub(crate) fn wanted_bytes(&self, window: Window) -> impl Iterator<Item = u64> + '_ {
        self.grown.iter().map(move |part| part.bytes(window))
    }

    pub(crate) fn can_do_without_memory(&self) -> bool {
        self.in_place.is_some()
    }

    pub(crate) fn give_up(&self, window: Window) {
        if let Some(old) = &self.old {
            old.gives_up_until_ms.store(window.now_ms + PLAN_AGAIN_AFTER_MS, Relaxed);
        }
    }

    /// After a copy without memory of its own is published, this gives back what it does not need.
    pub(crate) fn free_the_rest(&self, window: Window) {
        if let (Some(old), Some(part)) = (&self.old, &self.in_place) {
            old.memory.shrink_to(part.bytes(window));
        }
    }
}
