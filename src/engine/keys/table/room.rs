//! How much memory a table reserves.
//!
//! A table pays for a number of keys as a whole, and its pages share those bytes. So a full memory
//! works like a lower key limit: a key that ends makes room for any other, in whichever page.

use super::page;
use super::Table;
use crate::engine::keys::SMALL_CAPACITY;
use crate::memory::Reservation;
use crate::ring::{Cohort, Window, WORDS};
use crate::sync::Arc;

/// A page with so many live keys is split when it is rebuilt.
#[cfg(not(tollgate_loom))]
pub(super) const MOST_KEYS_OF_A_PAGE: u64 = 4096;
/// Small under a model checker, so that calls race with a split.
#[cfg(tollgate_loom)]
pub(super) const MOST_KEYS_OF_A_PAGE: u64 = 12;
/// The exact set's keys move in, and more will come.
const LEAST_KEYS: u64 = 2 * SMALL_CAPACITY as u64;
/// When memory is short, a table grows by at most so many keys at a time.
const SMALL_STEP_KEYS: u64 = 1024;

/// What a table has paid for.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Room {
    /// With so many live keys the table is full, and a further one needs memory.
    pub(in crate::engine::keys) keys: u64,
    pub(crate) bytes: u64,
}

/// A planned change of a table's room. It holds no page, so its thread may wait for memory.
#[derive(Clone, Copy)]
pub(crate) struct Resize {
    from: Room,
    to: Room,
}

impl Resize {
    pub(crate) fn wanted_bytes(self) -> u64 {
        self.to.bytes.saturating_sub(self.from.bytes)
    }

    pub(crate) fn freed_bytes(self) -> u64 {
        self.from.bytes.saturating_sub(self.to.bytes)
    }
}

/// The bytes of a table without its pages.
pub(super) fn bytes_beside_pages(window: Window) -> u64 {
    /// A `Table`, the counts of its `Arc` and of its list of pages, and a tally.
    const BYTES_OF_A_TABLE: u64 = 144;
    let periods = window.window_ms.div_ceil(window.period_ms) + 2;
    BYTES_OF_A_TABLE + periods * size_of::<Cohort>() as u64
}

/// The most bytes that a table takes under a limit of `keys`.
pub(crate) fn most_bytes(keys: u64, window: Window) -> u64 {
    match keys {
        _ if keys <= SMALL_CAPACITY as u64 => 0,
        ..=MOST_KEYS_OF_A_PAGE => Room::new(keys, 1, window).bytes,
        // A little more than its room, for calls that race to enlarge it.
        _ => (keys.saturating_mul(21) / 2).saturating_add(page::bytes_for(1, 0) + bytes_beside_pages(window)),
    }
}

impl Room {
    fn new(keys: u64, pages: u64, window: Window) -> Self {
        let of_pages = if pages == 1 && keys <= MOST_KEYS_OF_A_PAGE {
            page::bytes_for(1, page::roomy_buckets(keys))
        } else {
            // A key takes 10/9 words of a page. The rest lets all pages at once hold about three
            // standard deviations more than their share. The second sum is for shrunken pages.
            let of_words = keys * (size_of::<super::page::Bucket>() / WORDS) as u64;
            u64::max(of_words * 5 / 4, of_words * 19 / 16 + 768 * pages)
        };
        Self { keys, bytes: of_pages + bytes_beside_pages(window) }
    }

    pub(in crate::engine::keys) fn of_first_page(key_limit: u64, window: Window) -> Self {
        Self::new(LEAST_KEYS.min(key_limit), 1, window)
    }

    /// Whether it pays for pages of so many bytes.
    pub(super) fn covers(self, bytes: u64, window: Window) -> bool {
        bytes + bytes_beside_pages(window) <= self.bytes
    }
}

impl Table {
    pub(crate) fn memory(&self) -> Arc<Reservation> {
        Arc::clone(&self.pages.of(0).info.memory)
    }

    /// It gives no bytes back, because the pages may still need them.
    fn resize_to(&self, keys: u64, window: Window) -> Resize {
        let bytes = Room::new(keys, self.pages.count, window).bytes.max(self.room.bytes);
        Resize { from: self.room, to: Room { keys, bytes } }
    }

    /// A restore pays only for the pages. This adds the spare bytes. `None` if the table has them.
    pub(crate) fn top_up(&self, window: Window) -> Option<Resize> {
        Some(self.resize_to(self.room.keys, window)).filter(|resize| resize.wanted_bytes() > 0)
    }

    /// A step for free memory, and one that is worth an eviction.
    pub(super) fn large_and_small_step(&self, key_limit: u64, window: Window) -> (Resize, Resize) {
        if let Some(top_up) = self.top_up(window) {
            return (top_up, top_up);
        }
        let keys = self.room.keys;
        // `remember` may exceed the limit.
        let more = if keys < key_limit { (keys / 3 + 1).min(key_limit - keys) } else { keys / 16 + 1 };
        (self.resize_to(keys + more, window), self.resize_to(keys + more.min(SMALL_STEP_KEYS), window))
    }

    /// Begins to shrink a table that is half empty. Its pages get smaller when they are rebuilt.
    pub(crate) fn lower(&self, window: Window) -> Option<Resize> {
        let live = self.live_count(window);
        let is_half_empty = 2 * live.max(LEAST_KEYS) <= self.room.keys;
        is_half_empty.then(|| self.resize_to((live + live / 3).max(LEAST_KEYS), window))
    }

    pub(super) fn is_shrinking(&self, window: Window) -> bool {
        Room::new(self.room.keys, self.pages.count, window).bytes < self.room.bytes
    }

    /// Ends the shrinking, and gives back what the pages no longer need.
    pub(crate) fn trim(&self, window: Window) -> Option<Resize> {
        let mut to = Room::new(self.room.keys, self.pages.count, window);
        to.bytes = to.bytes.max(self.pages.bytes() + bytes_beside_pages(window));
        (to.bytes < self.room.bytes).then_some(Resize { from: self.room, to })
    }

    /// `None` if the plan is out of date. The table must be settled.
    pub(crate) fn resized(&self, resize: Resize, window: Window) -> Option<Self> {
        let holds = self.room == resize.from && resize.to.covers(self.pages.bytes(), window);
        holds.then(|| Self { room: resize.to, ..self.with_pages(self.pages.clone()) })
    }
}
