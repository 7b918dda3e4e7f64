//! The keys of a principal that has a key limit and has outgrown its exact set.
//!
//! Each key has one word: its fingerprint, and the layer period in which it was last recorded. So a
//! key that keeps coming needs no new memory, and nothing has to be evicted for it. The words stand
//! in pages (page.rs), which all values of the principal share.
//!
//! Only a swap or a tally changes a word. Each names the change (writes.rs), and counts the key in
//! its period. So the counts are exact. A call with an old value may read newer words. Then its
//! swap fails, or the check before its refusal does, and it begins again.

mod page;
mod rebuild;
mod room;
mod saved;
mod tree;
mod writes;

pub(crate) use page::{Page, FINGERPRINT_BITS};
pub(crate) use rebuild::Need;
pub(crate) use room::{most_bytes, Resize, Room};
pub(super) use saved::SavedTable;
pub(crate) use saved::SLICES;

use super::pending::MOST_PENDING;
use super::tallied::Added;
use crate::ring::{Cohort, KeyHash, Window, WORDS};
use crate::sync::Arc;
use page::{Entry, EMPTY, FINGERPRINTS};
use tree::{PageNumber, Pages};
use writes::{Write, Writes};

#[derive(Clone)]
pub(crate) struct Table {
    pages: Pages,
    /// The number of the newest period. A period begins with the first write after the last one.
    newest: u64,
    /// The keys that were last recorded in each period, the newest first. Never empty.
    periods: Box<[Cohort]>,
    room: Room,
    writes: Writes,
}

/// The word for a key.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Spot {
    page: PageNumber,
    place: usize,
    /// The period of the key if the word holds it already, live or not.
    own_period: Option<u64>,
}

/// The high bits of a hash. A snapshot holds them, so they must never change.
#[inline(always)]
fn fingerprint_of(hash: KeyHash) -> u64 {
    hash.block >> (u64::BITS - FINGERPRINT_BITS)
}

/// The numbers of the bits that are set, the lowest first.
#[inline(always)]
fn ones(mut bits: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let lowest = (bits != 0).then(|| bits.trailing_zeros())?;
        bits &= bits - 1;
        Some(lowest as usize)
    })
}

impl Table {
    fn new(pages: Pages, newest: u64, periods: Box<[Cohort]>, room: Room) -> Self {
        Self { pages, newest, periods, room, writes: Writes::default() }
    }

    /// The table for the next value. It names no writes, so settle this one first.
    #[inline]
    pub(super) fn successor(self: &Arc<Self>) -> Arc<Self> {
        if self.writes.is_empty() {
            return Arc::clone(self);
        }
        Arc::new(self.with_pages(self.pages.clone()))
    }

    fn with_pages(&self, pages: Pages) -> Self {
        Self { pages, periods: self.periods.clone(), writes: Writes::default(), ..*self }
    }

    /// Carries out the writes that this value names.
    #[inline]
    pub(super) fn settle(&self) {
        for write in self.writes.iter() {
            self.pages[write.page].write(write.place(), write.word());
        }
    }

    pub(super) fn has_list_of_writes(&self) -> bool {
        self.writes.is_allocated()
    }

    /// The periods, the newest first, with the keys of a tally.
    #[inline(always)]
    pub(super) fn periods_with(&self, tallied: Added) -> impl Iterator<Item = Cohort> + '_ {
        let gained = tallied.keys + tallied.renewed.iter().sum::<u64>();
        self.periods.iter().enumerate().map(move |(age, &period)| {
            let count = match age.checked_sub(1) {
                None => period.count + gained,
                Some(index) => period.count.saturating_sub(tallied.renewed.get(index).copied().unwrap_or(0)),
            };
            Cohort { count, ..period }
        })
    }

    pub(super) fn newest_start_ms(&self) -> u64 {
        self.periods[0].recorded_ms
    }

    pub(super) fn bytes(&self) -> u64 {
        self.room.bytes
    }

    /// Keys for which the pages have room.
    pub(super) fn capacity(&self) -> u64 {
        page::capacity(self.pages.buckets)
    }

    fn live_periods(&self, window: Window) -> &[Cohort] {
        let live = self.periods.iter().take_while(|period| window.is_live(period.recorded_ms)).count();
        &self.periods[..live]
    }

    #[inline]
    fn live_count(&self, window: Window) -> u64 {
        self.live_periods(window).iter().map(|period| period.count).sum()
    }

    #[inline]
    fn is_full(&self, tallied: Added, window: Window) -> bool {
        let live = self.periods_with(tallied).take_while(|period| window.is_live(period.recorded_ms));
        live.map(|period| period.count).sum::<u64>() >= self.room.keys
    }

    /// The live keys of a page. The table must be settled.
    fn live_entries<'a>(&self, page: &'a Page, window: Window) -> impl Iterator<Item = Entry> + 'a {
        page.entries_since(self.oldest_live(window))
    }

    /// Keys of earlier periods have expired.
    #[inline]
    fn oldest_live(&self, window: Window) -> u64 {
        self.newest + 1 - self.live_periods(window).len() as u64
    }

    /// The period in which a key is recorded now.
    #[inline]
    fn current(&self, window: Window) -> u64 {
        self.newest + u64::from(!window.is_recent(self.newest_start_ms()))
    }

    /// The quick test. It misses keys whose word is not written yet, or far from its first bucket.
    #[inline]
    pub(super) fn is_recent(&self, hash: KeyHash, window: Window) -> bool {
        let fingerprint = fingerprint_of(hash);
        let page = self.pages.of(fingerprint);
        window.is_recent(self.newest_start_ms())
            && page.is_near_home(Entry { fingerprint, period: self.newest })
    }

    /// How many of the first keys are written, and were recorded in this period.
    #[inline(never)]
    pub(super) fn count_recent(&self, keys: &[u64], seed: u64, window: Window) -> usize {
        if !window.is_recent(self.newest_start_ms()) {
            return 0;
        }
        // All buckets are on their way before the first one is tested.
        let mut wanted = [(self.pages.of(0), 0); MOST_PENDING];
        for (wanted, &key) in wanted.iter_mut().zip(keys) {
            let fingerprint = fingerprint_of(KeyHash::new(key, seed));
            let page = self.pages.of(fingerprint);
            page.prefetch(fingerprint);
            *wanted = (page, fingerprint);
        }
        let period = self.newest;
        let wanted = &wanted[..keys.len()];
        // Nobody can predict which keys are not in their first bucket. So they are noted without a
        // branch, and their second buckets are fetched together.
        const { assert!(MOST_PENDING <= u64::BITS as usize) };
        let mut away = 0_u64;
        for (index, &(page, fingerprint)) in wanted.iter().enumerate() {
            away |= u64::from(!page.is_at_home(Entry { fingerprint, period })) << index;
        }
        for (page, fingerprint) in ones(away).map(|index| wanted[index]) {
            page.prefetch_second(fingerprint);
        }
        let is_missing = |&index: &usize| {
            let (page, fingerprint) = wanted[index];
            !page.contains(Entry { fingerprint, period })
        };
        ones(away).find(is_missing).unwrap_or(keys.len())
    }

    #[inline]
    pub(super) fn prefetch(&self, hash: KeyHash) {
        let fingerprint = fingerprint_of(hash);
        self.pages.of(fingerprint).prefetch(fingerprint);
    }

    /// Shows `visit` the place and the word of each step of a key's search, until it has a result.
    /// The last word is the first empty one.
    #[inline(always)]
    fn search<T>(
        &self,
        (number, page): (PageNumber, &Page),
        fingerprint: u64,
        mut visit: impl FnMut(usize, u64) -> Option<T>,
    ) -> Option<T> {
        for bucket in page.path_of(fingerprint) {
            let mut words = page.read(bucket);
            self.writes.apply_to(number, bucket, &mut words);
            for (index, word) in words.into_iter().enumerate() {
                let result = visit(bucket * WORDS + index, word);
                if result.is_some() || word == EMPTY {
                    return result;
                }
            }
        }
        None
    }

    /// The word that holds a key, however long ago it was recorded.
    #[inline(always)]
    fn own_spot(&self, fingerprint: u64) -> Option<Spot> {
        let (number, page) = self.pages.find(fingerprint);
        if !self.writes.may_hold(fingerprint) && !page.has_word_for(fingerprint) {
            return None;
        }
        self.search_own_spot(number, page, fingerprint)
    }

    fn search_own_spot(&self, number: PageNumber, page: &Page, fingerprint: u64) -> Option<Spot> {
        self.search((number, page), fingerprint, |place, word| {
            let is_own = word != EMPTY && Page::holds(word, fingerprint);
            is_own.then(|| Spot { page: number, place, own_period: Some(page.period_of(word)) })
        })
    }

    /// The start of the period in which a key was last recorded, if that is not long past.
    #[inline(always)]
    pub(super) fn recorded_ms(&self, hash: KeyHash) -> Option<u64> {
        let period = self.own_spot(fingerprint_of(hash))?.own_period?;
        let age = self.newest.saturating_sub(period);
        self.periods.get(age as usize).map(|period| period.recorded_ms)
    }

    /// Where a key can be recorded now. `None` if the table must grow first, or rebuild a page.
    pub(super) fn spot_for(&self, hash: KeyHash, tallied: Added, window: Window) -> Option<Spot> {
        let fingerprint = fingerprint_of(hash);
        let (number, page) = self.pages.find(fingerprint);
        if page.is_sealed() {
            return None;
        }
        let current = self.current(window);
        page.word_of(Entry { fingerprint, period: current })?;
        let oldest_live = self.oldest_live(window);
        match self.own_spot(fingerprint) {
            Some(own) if own.own_period >= Some(oldest_live) => return Some(own),
            _ if self.is_full(tallied, window) => return None,
            Some(own) => return Some(own),
            None => {}
        }
        let (place, word) = self.search((number, page), fingerprint, |place, word| {
            let free_before = if Page::has_ended(word) { current } else { oldest_live };
            (word == EMPTY || page.period_of(word) < free_before).then_some((place, word))
        })?;
        if word == EMPTY && self.is_page_full(number, page) {
            return None;
        }
        Some(Spot { page: number, place, own_period: None })
    }

    /// Whether a page may use no further word, once the writes of this value are carried out.
    fn is_page_full(&self, number: PageNumber, page: &Page) -> bool {
        let room = page.capacity().saturating_sub(page.used());
        if room > MOST_PENDING as u64 {
            return false;
        }
        let filling =
            self.writes.iter().filter(|write| write.page == number && page.is_empty_at(write.place()));
        filling.count() as u64 >= room
    }

    /// Records a key in this value alone. The spot must be of this value and this time.
    pub(super) fn record(&mut self, hash: KeyHash, spot: Spot, window: Window) {
        if let Some(period) = spot.own_period {
            self.count_one_less(period);
        }
        if self.current(window) > self.newest {
            self.begin_period(window);
        }
        self.periods[0].count += 1;
        let entry = Entry { fingerprint: fingerprint_of(hash), period: self.newest };
        let word = self.pages[spot.page].word_of(entry).expect("a spot has a stamp");
        self.writes.push(Write::new(spot.page, spot.place, word));
    }

    /// `None` if it would begin a period.
    #[inline]
    pub(super) fn place_to_tally(&self, hash: KeyHash, spot: Spot, window: Window) -> Option<u128> {
        let place = (spot.place as u128) << FINGERPRINT_BITS | u128::from(fingerprint_of(hash));
        (self.current(window) == self.newest).then_some(place)
    }

    #[inline(always)]
    pub(super) fn write_tallied(&self, place: u128) {
        let fingerprint = place as u64 % FINGERPRINTS;
        let page = self.pages.of(fingerprint);
        let word = page.word_of(Entry { fingerprint, period: self.newest }).expect("a spot has a stamp");
        page.write((place >> FINGERPRINT_BITS) as usize, word);
    }

    #[inline]
    pub(super) fn age_of(&self, spot: Spot) -> Option<u64> {
        self.newest.checked_sub(spot.own_period?)
    }

    pub(super) fn count_tallied(&mut self, tallied: Added) {
        self.periods = self.periods_with(tallied).collect();
    }

    /// Ends a key in this value alone. The caller must have found its page unsealed.
    pub(super) fn end(&mut self, hash: KeyHash) {
        let fingerprint = fingerprint_of(hash);
        let Some(Spot { page, place, own_period: Some(period) }) = self.own_spot(fingerprint) else { return };
        let word = self.pages[page].word_of(Entry { fingerprint, period }).expect("it was read there");
        self.count_one_less(period);
        self.writes.push(Write::new(page, place, Page::ended(word)));
    }

    /// It saturates, because a call with an old value may have read a newer word.
    fn count_one_less(&mut self, period: u64) {
        if let Some(cohort) = self.periods.get_mut(self.newest.saturating_sub(period) as usize) {
            cohort.count = cohort.count.saturating_sub(1);
        }
    }

    fn begin_period(&mut self, window: Window) {
        let retained = self.periods.iter().take_while(|period| window.is_retained(period.recorded_ms));
        let begun = Cohort { recorded_ms: window.now_ms, count: 0 };
        self.periods = [begun].into_iter().chain(retained.copied()).collect();
        self.newest += 1;
    }
}
