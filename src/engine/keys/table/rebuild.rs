//! Copies the live keys of one page.
//!
//! That is how a page grows, shrinks and gets rid of expired keys. A large page becomes two. So a
//! copy takes microseconds, however large the table is.
//!
//! The table's room pays for the copy (room.rs), and one of the old size always fits. So a full
//! memory never keeps a page from being tidied, and never costs an active key its place.

use super::page::{self, Entry, Page, FINGERPRINTS, FINGERPRINT_BITS};
use super::room::{Resize, Room, MOST_KEYS_OF_A_PAGE};
use super::tree::Pages;
use super::{fingerprint_of, Table};
use crate::engine::keys::Added;
use crate::memory::Reservation;
use crate::ring::{Cohort, KeyHash, Window};
use crate::sync::Arc;
use std::ops::Range;

/// What must come before a key can have a word.
pub(crate) enum Need {
    Table(Room),
    Memory { large: Resize, small: Resize },
    Copy(Page),
}

impl Need {
    pub(crate) fn least_bytes(&self) -> u64 {
        match self {
            Self::Table(room) => room.bytes,
            Self::Memory { small, .. } => small.wanted_bytes(),
            Self::Copy(_) => 0,
        }
    }
}

/// A page that is still to be built.
struct Part {
    fingerprints: Range<u64>,
    live: u64,
    buckets: u64,
}

impl Table {
    /// A table with these keys in its first period. They must have room.
    pub(in crate::engine::keys) fn first(
        keys: impl Iterator<Item = KeyHash>,
        start_ms: u64,
        room: Room,
        memory: Arc<Reservation>,
    ) -> Self {
        let entries = keys.map(|hash| Entry { fingerprint: fingerprint_of(hash), period: 1 });
        let page = Page::new(0..FINGERPRINTS, page::roomy_buckets(room.keys), 1, entries, memory);
        let period = Cohort { recorded_ms: start_ms, count: page.used() };
        Self::new(Pages::new(&[page]), 1, [period].into(), room)
    }

    /// With its share of the table's room, and with a word for one more key.
    fn part(&self, fingerprints: Range<u64>, live: u64) -> Part {
        let width = fingerprints.end - fingerprints.start;
        let share = ((u128::from(self.room.keys) * u128::from(width)) >> FINGERPRINT_BITS) as u64;
        Part { fingerprints, live, buckets: page::roomy_buckets(share.max(live + 1)) }
    }

    /// What a page becomes. That depends on no call, so each call is content with another's copy.
    fn parts(&self, page: &Page, entries: impl Iterator<Item = Entry>, window: Window) -> Vec<Part> {
        let all = page.first..page.info.end;
        let middle = u64::midpoint(all.start, all.end);
        let mut live = 0;
        let mut lower = 0;
        entries.for_each(|entry| {
            live += 1;
            lower += u64::from(entry.fingerprint < middle);
        });
        let wanted = if live < MOST_KEYS_OF_A_PAGE {
            vec![self.part(all.clone(), live)]
        } else {
            vec![self.part(all.start..middle, lower), self.part(middle..all.end, live - lower)]
        };
        let of_others = self.pages.bytes() - page::bytes_for(1, page.bucket_count());
        let of_wanted = page::bytes_for(wanted.len() as u64, wanted.iter().map(|part| part.buckets).sum());
        if self.room.covers(of_others + of_wanted, window) {
            return wanted;
        }
        vec![Part { fingerprints: all, live, buckets: page.bucket_count() }]
    }

    /// `None` if the key can have a word now. The table must be settled.
    pub(in crate::engine::keys) fn need_for(
        &self,
        hash: KeyHash,
        key_limit: u64,
        window: Window,
    ) -> Option<Need> {
        if self.spot_for(hash, Added::default(), window).is_some() {
            return None;
        }
        let page = self.pages.of(fingerprint_of(hash));
        let is_live = self.recorded_ms(hash).is_some_and(|recorded_ms| window.is_live(recorded_ms));
        let copy_has_room = || {
            let parts = self.parts(page, self.live_entries(page, window), window);
            parts.iter().all(|part| part.live < page::capacity(part.buckets))
        };
        if is_live || (!self.is_full(Added::default(), window) && copy_has_room()) {
            return Some(Need::Copy(page.clone()));
        }
        let (large, small) = self.large_and_small_step(key_limit, window);
        Some(Need::Memory { large, small })
    }

    /// The page of a key, if it takes no write.
    pub(crate) fn sealed_page_of(&self, hash: KeyHash) -> Option<Page> {
        Some(self.pages.of(fingerprint_of(hash))).filter(|page| page.is_sealed()).cloned()
    }

    /// The page of a fingerprint, if the table is shrinking.
    pub(crate) fn page_to_shrink(&self, fingerprint: u64, window: Window) -> Option<Page> {
        self.is_shrinking(window).then(|| self.pages.of(fingerprint).clone())
    }

    /// The pages that replace one whose words are final. `None` if it has been replaced.
    pub(crate) fn copy(&self, page: &Page, window: Window) -> Option<Vec<Page>> {
        self.pages.number_of(page)?;
        let mut live = Vec::with_capacity(page.used() as usize);
        self.live_entries(page, window).for_each(|entry| live.push(entry));
        let build = |Part { fingerprints, buckets, .. }| {
            let entries = live.iter().copied().filter(|entry| fingerprints.contains(&entry.fingerprint));
            Page::new(fingerprints.clone(), buckets, self.oldest_live(window), entries, self.memory())
        };
        Some(self.parts(page, live.iter().copied(), window).into_iter().map(build).collect())
    }

    /// The pages now, and with the copy. `None` if the old page has been replaced, or if another
    /// one has taken the bytes for the copy.
    pub(crate) fn graft(&self, old: &Page, copy: &[Page], window: Window) -> Option<(Pages, Pages)> {
        let after = self.pages.replacing(old, copy)?;
        self.room.covers(after.bytes(), window).then(|| (self.pages.clone(), after))
    }

    /// `None` if the graft is out of date. The table must be settled.
    pub(crate) fn grafted(&self, (before, after): &(Pages, Pages), window: Window) -> Option<Self> {
        let holds = self.pages.is(before) && self.room.covers(after.bytes(), window);
        holds.then(|| self.with_pages(after.clone()))
    }
}
