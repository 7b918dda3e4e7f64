//! How much memory a table reserves.
//!
//! A table pays for a number of keys as a whole, and its pages share those bytes. So a full memory
//! works like a lower key limit: a key that ends makes room for any other, in whichever page.
//!
//! A principal pays for its table's prepaid keys when it is created. So a small one needs no memory
//! that a large one could have taken.

use super::{page, periods, Table};
use crate::engine::keys::exact_set::EXACT_SET_CAPACITY;
use crate::memory::{Budget, Reservation};
use crate::ring::{Window, WORDS};
use crate::sync::Arc;

/// A page with so many live keys is split when it is rebuilt.
#[cfg(not(tollgate_loom))]
pub(super) const MAX_PAGE_KEYS: u64 = 4096;
/// Small under a model checker, so that calls race with a split.
#[cfg(tollgate_loom)]
pub(super) const MAX_PAGE_KEYS: u64 = 12;
/// A table that outgrows its prepaid keys gets room for so many, and shrinks no further.
const MIN_KEYS: u64 = if cfg!(tollgate_loom) { 6 } else { 128 };
/// When memory is short, a table grows by at most so many keys at a time.
const SMALL_STEP_KEYS: u64 = 1024;

/// What a table has paid for.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Capacity {
    /// With so many live keys the table is full, and a further one needs memory.
    pub(super) keys: u64,
    /// For its pages.
    pub(super) bytes: u64,
}

/// A planned change of a table's capacity.
#[derive(Clone, Copy)]
pub(crate) struct Resize {
    pub(super) from: Capacity,
    pub(super) to: Capacity,
    pub(crate) extra_bytes: u64,
    pub(crate) freed_bytes: u64,
}

fn bytes_of_counts(window: Window) -> u64 {
    periods::ring_length(window) * size_of::<u64>() as u64
}

/// What a principal pays for a table with its prepaid keys.
pub(crate) fn prepaid_table_bytes(prepaid_keys: u64, window: Window) -> u64 {
    Capacity::new(prepaid_keys, 1).bytes + bytes_of_counts(window)
}

/// What a table reserves itself for pages of so many bytes.
pub(super) fn bytes_beyond_prepaid(page_bytes: u64, prepaid_bytes: u64, window: Window) -> u64 {
    const RESERVATION_BYTES: u64 = 32;
    match page_bytes.saturating_sub(prepaid_bytes) {
        0 => 0,
        rest => rest.saturating_add(RESERVATION_BYTES + bytes_of_counts(window)),
    }
}

/// The most bytes that the table of an `Engine` reserves under a limit of `keys`.
pub(crate) fn max_bytes(keys: u64, window: Window) -> u64 {
    let page_bytes = match keys {
        ..=MAX_PAGE_KEYS => Capacity::new(keys, 1).bytes,
        // A little more than its capacity, for calls that race to enlarge it.
        _ => keys.saturating_mul(21) / 2,
    };
    bytes_beyond_prepaid(page_bytes, Capacity::new(EXACT_SET_CAPACITY as u64, 1).bytes, window)
}

impl Capacity {
    pub(super) fn new(keys: u64, pages: u64) -> Self {
        let bytes = if pages == 1 && keys <= MAX_PAGE_KEYS {
            page::bytes_for(1, page::preferred_buckets(keys))
        } else {
            // A key takes 10/9 words of a page. The rest lets all pages at once hold about three
            // standard deviations more than their share. The second sum is for shrunken pages.
            let word_bytes = keys * (size_of::<page::Bucket>() / WORDS) as u64;
            u64::max(word_bytes * 5 / 4, word_bytes * 19 / 16 + 768 * pages)
        };
        Self { keys, bytes }
    }
}

impl Table {
    /// What it reserves beyond its principal's memory.
    pub(crate) fn bytes(&self, window: Window) -> u64 {
        bytes_beyond_prepaid(self.capacity.bytes, self.prepaid_bytes, window)
    }

    pub(crate) fn has_grown(&self) -> bool {
        self.capacity.bytes > self.prepaid_bytes
    }

    pub(super) fn resize(&self, to: Capacity, window: Window) -> Resize {
        let before = self.bytes(window);
        let after = bytes_beyond_prepaid(to.bytes, self.prepaid_bytes, window);
        Resize {
            from: self.capacity,
            to,
            extra_bytes: after.saturating_sub(before),
            freed_bytes: before.saturating_sub(after),
        }
    }

    /// It gives no bytes back, because the pages may still need them.
    fn resize_to(&self, keys: u64, window: Window) -> Resize {
        self.resize(
            Capacity { keys, bytes: Capacity::new(keys, self.pages.count).bytes.max(self.capacity.bytes) },
            window,
        )
    }

    pub(crate) fn same_size(&self, window: Window) -> Resize {
        self.resize(self.capacity, window)
    }

    /// Adds the spare bytes that a restore may have left out.
    pub(crate) fn add_spare_bytes(&self, window: Window) -> Resize {
        self.resize_to(self.capacity.keys, window)
    }

    /// Makes room for the first keys of a limit that was raised, if that memory is free.
    pub(crate) fn grow_to_limit(&mut self, key_limit: u64, budget: &Budget, window: Window) {
        let prepaid_keys = key_limit.min(EXACT_SET_CAPACITY as u64);
        if self.capacity.keys < prepaid_keys {
            self.replace_reservation(self.resize_to(prepaid_keys, window), budget, window);
        }
    }

    /// Pays for the whole capacity with a reservation that no earlier value has. `None` without
    /// memory.
    pub(crate) fn replace_reservation(
        &mut self,
        resize: Resize,
        budget: &Budget,
        window: Window,
    ) -> Option<()> {
        let bytes = self.bytes(window) + resize.extra_bytes;
        if bytes > 0 {
            self.memory = Some(Arc::new(budget.reserve(bytes)?));
        }
        self.capacity = resize.to;
        Some(())
    }

    /// The reservation to correct once a resize is published. `None` while all is prepaid.
    pub(crate) fn memory(&mut self, resize: Resize, budget: &Budget) -> Option<Arc<Reservation>> {
        if self.memory.is_none() && resize.extra_bytes > 0 {
            self.memory = budget.reserve(0).map(Arc::new);
        }
        self.memory.clone()
    }

    /// A step for free memory, and one that is worth an eviction.
    pub(super) fn growth_steps(&self, key_limit: u64, window: Window) -> [Resize; 2] {
        let spare = self.add_spare_bytes(window);
        if spare.extra_bytes > 0 {
            return [spare; 2];
        }
        let keys = self.capacity.keys;
        let more = if keys < key_limit {
            (keys + keys / 3 + 1).max(MIN_KEYS).min(key_limit) - keys
        } else {
            // `remember` may exceed the limit.
            keys / 16 + 1
        };
        [more, more.min(SMALL_STEP_KEYS)].map(|more| self.resize_to(keys + more, window))
    }

    /// Begins to shrink a table that is half empty. Its pages get smaller when they are rebuilt.
    pub(crate) fn begin_shrink(&self, window: Window) -> Option<Resize> {
        let live = self.live_count(window);
        let is_half_empty = 2 * live.max(MIN_KEYS) <= self.capacity.keys;
        is_half_empty.then(|| self.resize_to((live + live / 3).max(MIN_KEYS), window))
    }

    /// The page of a fingerprint, if the table is shrinking.
    pub(crate) fn page_to_shrink(&self, fingerprint: u64) -> Option<Arc<page::Page>> {
        let is_shrinking = Capacity::new(self.capacity.keys, self.pages.count).bytes < self.capacity.bytes;
        is_shrinking.then(|| Arc::clone(self.pages.of(fingerprint)))
    }

    /// Ends the shrinking, and gives back what the pages no longer need.
    pub(crate) fn finish_shrink(&self, window: Window) -> Option<Resize> {
        let bytes = Capacity::new(self.capacity.keys, self.pages.count).bytes.max(self.pages.bytes());
        (bytes < self.capacity.bytes).then(|| self.resize(Capacity { bytes, ..self.capacity }, window))
    }
}
