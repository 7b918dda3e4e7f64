//! Replaces one page of a table by a copy of its live keys.
//!
//! That is how a table begins, grows, shrinks and gets rid of expired keys. A large page becomes
//! two. So a copy takes microseconds and little memory, however large the table is.
//!
//! A copy that is no larger takes over the memory of the old page. So a full memory never keeps a
//! page from being tidied, and never costs an active key its place.

use super::page::{self, Entry, Info, Page, FINGERPRINTS, FINGERPRINT_BITS};
use super::{fingerprint_of, Table};
use crate::filter::hash::KeyHash;
use crate::filter::small::SMALL_CAPACITY;
use crate::filter::window::{Cohort, Window};
use crate::memory::Reservation;
use crate::sync::{Arc, Ordering::Relaxed};
use std::ops::Range;

/// A page with so many live keys is split when it is rebuilt.
const MOST_KEYS_OF_A_PAGE: u64 = 4096;
/// The exact set's keys move in, and more will come.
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
    /// What makes room without memory. `None` if the table is full.
    in_place: Option<InPlace>,
}

enum InPlace {
    /// A page that fits into the old one's memory.
    Copy(Part),
    /// The page is too full for the key with this fingerprint, but others have room.
    EvenOut(u64),
}

/// The bytes of a page. The first page also pays for the table and its periods.
pub(super) fn bytes_for(first: u64, buckets: u64, window: Window) -> u64 {
    /// A `Table`, the counts of its `Arc` and of its list of pages, and a tally.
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

    /// Whether the table is full, and a key's page has just found no memory to grow.
    pub(in crate::filter) fn has_given_up(&self, hash: KeyHash, tallied: u64, window: Window) -> bool {
        let page = &self.pages[self.page_of(fingerprint_of(hash))];
        window.now_ms < page.info.gives_up_until_ms.load(Relaxed) && self.is_full(tallied, window)
    }

    /// `waiting` is the fingerprint of a key that needs a word of the page.
    fn plan(&self, index: usize, waiting: Option<u64>, key_limit: u64, window: Window) -> Rebuild {
        self.settle();
        let page = &self.pages[index];
        let all = self.fingerprints_of(index);
        let middle = u64::midpoint(all.start, all.end);
        let mut live = 0;
        let mut lower = 0;
        for entry in self.live_entries(index, window) {
            live += 1;
            lower += u64::from(entry.fingerprint < middle);
        }
        let old = Some(Arc::clone(&page.info));
        // A full table must grow, even if this page has room.
        let must_grow = waiting.is_some() && self.is_full(0, window);
        let whole =
            Part::new(all.clone(), if must_grow { live.max(page.capacity()) } else { live }, key_limit);
        if whole.buckets <= page.bucket_count() {
            return Rebuild { old, grown: Vec::new(), in_place: Some(InPlace::Copy(whole)) };
        }
        let Some(waiting) = waiting else {
            let same = Part { fingerprints: all, buckets: page.bucket_count() };
            return Rebuild { old, grown: Vec::new(), in_place: Some(InPlace::Copy(same)) };
        };
        let in_place = (!must_grow).then_some(InPlace::EvenOut(waiting));
        if live < MOST_KEYS_OF_A_PAGE {
            return Rebuild { old, grown: vec![whole], in_place };
        }
        let lower_half = Part::new(all.start..middle, lower, key_limit);
        let upper_half = Part::new(middle..all.end, live - lower, key_limit);
        Rebuild { old, grown: vec![lower_half, upper_half], in_place }
    }

    /// `None` if another page has this fingerprint by now.
    fn index_of(&self, page: &Arc<Info>, fingerprint: u64) -> Option<usize> {
        let index = self.page_of(fingerprint);
        Arc::ptr_eq(&self.pages[index].info, page).then_some(index)
    }

    /// `None` if the plan is out of date. The table must be settled.
    fn rebuilt(
        &self,
        old: &Arc<Info>,
        parts: &[Part],
        memory: &[Arc<Reservation>],
        window: Window,
    ) -> Option<Self> {
        let index = self.index_of(old, parts[0].fingerprints.start)?;
        let oldest_live = self.oldest_live(window);
        let mut live = Vec::with_capacity(self.pages[index].used() as usize);
        live.extend(self.live_entries(index, window));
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
        if matches!(parts, [same] if same.buckets == self.pages[index].bucket_count()) {
            return Some(self.with_pages(pages.into()));
        }
        Some(Self::new(pages.into(), self.newest, self.periods.clone(), self.live_count(window) + 1))
    }

    /// The rebuild that makes room for a key. `None` if there is room.
    pub(in crate::filter) fn rebuild_for(
        &self,
        hash: KeyHash,
        key_limit: u64,
        window: Window,
    ) -> Option<Rebuild> {
        if self.spot_for(hash, 0, window).is_some() {
            return None;
        }
        let is_live = self.recorded_ms(hash).is_some_and(|recorded_ms| window.is_live(recorded_ms));
        let fingerprint = fingerprint_of(hash);
        Some(self.plan(self.page_of(fingerprint), (!is_live).then_some(fingerprint), key_limit, window))
    }

    /// The rebuilds of all pages that are at least twice as large as their keys need.
    pub(in crate::filter) fn rebuilds_that_shrink(&self, key_limit: u64, window: Window) -> Vec<Rebuild> {
        if 2 * self.live_count(window) > self.capacity() {
            return Vec::new();
        }
        let shrinking = self.pages.iter().enumerate().filter_map(|(index, page)| {
            let rebuild = self.plan(index, None, key_limit, window);
            (2 * rebuild.copy()?.buckets <= page.bucket_count()).then_some(rebuild)
        });
        shrinking.collect()
    }
}

impl Rebuild {
    pub(in crate::filter) fn of_first_page(key_limit: u64) -> Self {
        Self { old: None, grown: vec![Part::new(0..FINGERPRINTS, 0, key_limit)], in_place: None }
    }

    /// How many keys the first page takes. `None` if the plan is for another page.
    pub(in crate::filter) fn room_of_first_page(&self) -> Option<usize> {
        self.old.is_none().then(|| page::capacity(self.grown[0].buckets) as usize)
    }

    /// A table with these keys in its first period. They must have room.
    pub(in crate::filter) fn first_table(
        &self,
        keys: impl Iterator<Item = KeyHash>,
        start_ms: u64,
        memory: Arc<Reservation>,
    ) -> Table {
        let entries = keys.map(|hash| Entry { fingerprint: fingerprint_of(hash), period: 1 });
        let page = Page::new(0, self.grown[0].buckets, 1, entries, memory);
        let count = page.used();
        Table::new([page].into(), 1, [Cohort { recorded_ms: start_ms, count }].into(), count)
    }

    /// The table with the copy in place of the old page. `None` if the plan is out of date.
    pub(in crate::filter) fn carry_out(
        &self,
        table: &Table,
        memory: &[Arc<Reservation>],
        window: Window,
    ) -> Option<Table> {
        let old = self.old.as_ref()?;
        if !memory.is_empty() {
            return table.rebuilt(old, &self.grown, memory, window);
        }
        match self.in_place.as_ref()? {
            InPlace::Copy(part) => {
                table.rebuilt(old, std::slice::from_ref(part), &[Arc::clone(&old.memory)], window)
            }
            InPlace::EvenOut(fingerprint) => {
                table.index_of(old, *fingerprint)?;
                table.evened_out_for(*fingerprint, window)
            }
        }
    }

    /// The bytes of each page that needs memory of its own.
    pub(crate) fn wanted_bytes(&self, window: Window) -> impl Iterator<Item = u64> + '_ {
        self.grown.iter().map(move |part| part.bytes(window))
    }

    fn copy(&self) -> Option<&Part> {
        match &self.in_place {
            Some(InPlace::Copy(part)) => Some(part),
            _ => None,
        }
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
        if let (Some(old), Some(part)) = (&self.old, self.copy()) {
            old.memory.shrink_to(part.bytes(window));
        }
    }
}
