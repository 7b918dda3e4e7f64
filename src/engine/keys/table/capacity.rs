//! Calculates how much memory a table of keys reserves, and when it grows and shrinks.
//!
//! A table's *capacity* is a number of live (unexpired) keys, and the bytes that are reserved for
//! them. The table stores its keys in *pages*, which all share those bytes. So a full memory works
//! like a lower key limit: removing a key makes space for any other, in whichever page. A page
//! changes its size only when it is *rebuilt*: replaced by a copy of its live keys (rebuild.rs).
//!
//! A principal reserves the memory for up to 64 *prepaid* keys when it is created. So a small table
//! needs no memory that a large one could have taken. The table itself reserves only the bytes
//! beyond the prepaid ones.
//!
//! Most methods here only plan a [`Resize`]. The caller reserves its bytes, and then applies it.

use super::{page, periods, Table};
use crate::engine::keys::exact_set::EXACT_SET_CAPACITY;
use crate::memory::{Budget, Reservation};
use crate::ring::{Window, WORDS};
use crate::sync::Arc;

/// The number of live keys from which a rebuild splits a page in two, if the capacity has the
/// bytes.
#[cfg(not(tollgate_loom))]
pub(super) const MAX_PAGE_KEYS: u64 = 4096;
/// The number of live keys from which a rebuild splits a page. It is small under a model checker,
/// so that calls race with a split.
#[cfg(tollgate_loom)]
pub(super) const MAX_PAGE_KEYS: u64 = 12;
/// The minimum capacity, in keys, to which a table grows or shrinks. A lower key limit caps the
/// growth.
const MIN_KEYS: u64 = if cfg!(tollgate_loom) { 6 } else { 128 };
/// The maximum number of keys by which a table grows in one step when memory is short.
const SMALL_STEP_KEYS: u64 = 1024;

/// The number of keys that a table can hold, and the bytes that are reserved for them.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Capacity {
    /// The maximum number of live keys. The table must grow before it takes another one.
    pub(super) keys: u64,
    /// The bytes that all pages together may take, including the prepaid bytes.
    pub(super) bytes: u64,
}

/// A planned change of a table's capacity. `from` and `to` may be equal.
#[derive(Clone, Copy)]
pub(crate) struct Resize {
    pub(super) from: Capacity,
    pub(super) to: Capacity,
    /// The bytes that the caller must reserve before it applies the change.
    pub(crate) extra_bytes: u64,
    /// The bytes that the caller can release after it has applied the change.
    pub(crate) freed_bytes: u64,
}

/// Returns the bytes of a table's per-period counters of keys.
fn bytes_of_counts(window: Window) -> u64 {
    periods::ring_length(window) * size_of::<u64>() as u64
}

/// Returns the bytes of a table that holds `prepaid_keys` keys: its one page and its counters.
pub(crate) fn prepaid_table_bytes(prepaid_keys: u64, window: Window) -> u64 {
    Capacity::new(prepaid_keys, 1).bytes + bytes_of_counts(window)
}

/// Returns the bytes that a table must reserve itself if its pages take `page_bytes`. That is 0 if
/// the prepaid bytes cover the pages, and otherwise the rest plus a fixed overhead.
pub(super) fn bytes_beyond_prepaid(page_bytes: u64, prepaid_bytes: u64, window: Window) -> u64 {
    const RESERVATION_BYTES: u64 = 32;
    match page_bytes.saturating_sub(prepaid_bytes) {
        0 => 0,
        rest => rest.saturating_add(RESERVATION_BYTES + bytes_of_counts(window)),
    }
}

/// Returns the maximum bytes that a table reserves under a key limit of `keys`, beyond the memory
/// of 64 prepaid keys.
pub(crate) fn max_bytes(keys: u64, window: Window) -> u64 {
    let page_bytes = match keys {
        ..=MAX_PAGE_KEYS => Capacity::new(keys, 1).bytes,
        // 10.5 bytes per key: a little more than the capacity, for calls that race to enlarge it.
        _ => keys.saturating_mul(21) / 2,
    };
    bytes_beyond_prepaid(page_bytes, Capacity::new(EXACT_SET_CAPACITY as u64, 1).bytes, window)
}

impl Capacity {
    /// Returns the capacity for `keys` keys in `pages` pages, with spare bytes for uneven pages.
    pub(super) fn new(keys: u64, pages: u64) -> Self {
        let bytes = if pages == 1 && keys <= MAX_PAGE_KEYS {
            page::bytes_for(1, page::preferred_buckets(keys))
        } else {
            // A key takes 10/9 words of a page, and 5/4 are reserved. The difference lets all pages
            // at once hold about three standard deviations more than their share. The second
            // formula is larger for a table that has shrunk, and so has many small pages.
            let word_bytes = keys * (size_of::<page::Bucket>() / WORDS) as u64;
            u64::max(word_bytes * 5 / 4, word_bytes * 19 / 16 + 768 * pages)
        };
        Self { keys, bytes }
    }
}

impl Table {
    /// Returns the bytes that the table reserves beyond its principal's prepaid bytes.
    pub(crate) fn bytes(&self, window: Window) -> u64 {
        bytes_beyond_prepaid(self.capacity.bytes, self.prepaid_bytes, window)
    }

    /// Whether the table's capacity exceeds the prepaid bytes.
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

    /// Plans a resize to a capacity of `keys` keys. The resize frees no bytes, because the present
    /// pages may still need them.
    fn resize_to(&self, keys: u64, window: Window) -> Resize {
        self.resize(
            Capacity { keys, bytes: Capacity::new(keys, self.pages.count).bytes.max(self.capacity.bytes) },
            window,
        )
    }

    /// Returns a resize that changes nothing, for a rebuild that needs no more memory.
    pub(crate) fn same_size(&self, window: Window) -> Resize {
        self.resize(self.capacity, window)
    }

    /// Plans a resize that keeps the number of keys, and raises the bytes to what [`Capacity::new`]
    /// gives for that number. A restored table may have fewer bytes: only those that its pages
    /// take.
    pub(crate) fn add_spare_bytes(&self, window: Window) -> Resize {
        self.resize_to(self.capacity.keys, window)
    }

    /// Grows the capacity to `key_limit` keys, but to at most 64, after the key limit was raised.
    /// Does nothing if the table is that large already, or the memory is not free.
    pub(crate) fn grow_to_limit(&mut self, key_limit: u64, budget: &Budget, window: Window) {
        let prepaid_keys = key_limit.min(EXACT_SET_CAPACITY as u64);
        if self.capacity.keys < prepaid_keys {
            self.replace_reservation(self.resize_to(prepaid_keys, window), budget, window);
        }
    }

    /// Applies `resize`, and reserves all of the table's bytes beyond the prepaid ones anew. No
    /// earlier version of the table shares the new reservation. Returns `None`, and changes
    /// nothing, if the memory is not free.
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

    /// Returns the table's reservation, so that the caller can adjust it by the bytes of `resize`
    /// once that is published. Creates an empty reservation when the table first needs one. Returns
    /// `None` while the prepaid bytes suffice.
    pub(crate) fn memory(&mut self, resize: Resize, budget: &Budget) -> Option<Arc<Reservation>> {
        if self.memory.is_none() && resize.extra_bytes > 0 {
            self.memory = budget.reserve(0).map(Arc::new);
        }
        self.memory.clone()
    }

    /// Plans two alternative ways to grow the table. The first is a large step, for when memory is
    /// free. The second is a small step, for when memory must first be freed by eviction.
    pub(super) fn growth_steps(&self, key_limit: u64, window: Window) -> [Resize; 2] {
        let spare = self.add_spare_bytes(window);
        if spare.extra_bytes > 0 {
            return [spare; 2];
        }
        let keys = self.capacity.keys;
        let more = if keys < key_limit {
            (keys + keys / 3 + 1).max(MIN_KEYS).min(key_limit) - keys
        } else {
            // The table is at its key limit, but `Engine::remember` may exceed that limit.
            keys / 16 + 1
        };
        [more, more.min(SMALL_STEP_KEYS)].map(|more| self.resize_to(keys + more, window))
    }

    /// Plans a resize to fewer keys, or returns `None` unless the table is at least half empty. The
    /// resize frees no bytes yet: each page gets smaller when it is rebuilt.
    pub(crate) fn begin_shrink(&self, window: Window) -> Option<Resize> {
        let live = self.live_count(window);
        let is_half_empty = 2 * live.max(MIN_KEYS) <= self.capacity.keys;
        is_half_empty.then(|| self.resize_to((live + live / 3).max(MIN_KEYS), window))
    }

    /// Returns the page that covers `fingerprint`, so that the caller can rebuild it smaller.
    /// Returns `None` unless the table is shrinking: it has more bytes than its capacity in keys
    /// needs.
    pub(crate) fn page_to_shrink(&self, fingerprint: u64) -> Option<Arc<page::Page>> {
        let is_shrinking = Capacity::new(self.capacity.keys, self.pages.count).bytes < self.capacity.bytes;
        is_shrinking.then(|| Arc::clone(self.pages.of(fingerprint)))
    }

    /// Plans the resize that frees the bytes which the rebuilt pages no longer need. Returns `None`
    /// if there are no such bytes.
    pub(crate) fn finish_shrink(&self, window: Window) -> Option<Resize> {
        let bytes = Capacity::new(self.capacity.keys, self.pages.count).bytes.max(self.pages.bytes());
        (bytes < self.capacity.bytes).then(|| self.resize(Capacity { bytes, ..self.capacity }, window))
    }
}
