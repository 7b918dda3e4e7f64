//! Calculates how much memory a table of keys reserves, and when it grows and shrinks.
//!
//! A table that gets no more memory stays at its capacity, as if that were its key limit.
//!
//! All pages share the capacity, so removing a key from one page makes space in any other. Keys
//! spread unevenly over the pages, so a capacity includes *spare bytes*. A page changes its size
//! only when it is rebuilt (rebuild.rs).
//!
//! The table reserves only what it needs beyond its principal's prepaid memory. So a small table
//! works even when other tables have filled the memory.
//!
//! Most methods here only plan a [`Resize`]. The caller reserves its bytes, and then applies it.
//!
//! Terms are defined in [`engine`](crate::engine#terms), [`keys`](crate::engine::keys#terms) and
//! [`table`](crate::engine::keys::table#terms).

use super::{Table, TableMemory, page, periods};
use crate::engine::keys::EXACT_KEYS;
use crate::memory::Budget;
use crate::ring::{WORDS, Window};
use crate::sync::Arc;

/// The number of live keys at which a rebuild splits a page, if the capacity has enough bytes.
#[cfg(not(tollgate_loom))]
pub(super) const MAX_PAGE_KEYS: u64 = 4096;
/// The number of live keys at which a rebuild splits a page. It is small under the model checker
/// loom, so that calls race with a split.
#[cfg(tollgate_loom)]
pub(super) const MAX_PAGE_KEYS: u64 = 12;
/// The smallest capacity, in keys, to which a table grows or shrinks. Only a lower key limit makes
/// it grow to less.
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
    /// The bytes that are free once the change is published.
    freed_bytes: u64,
}

/// Returns the bytes of the counters in which a table counts its keys by age (periods.rs).
fn bytes_of_counts(window: Window) -> u64 {
    periods::ring_length(window) * size_of::<u64>() as u64
}

/// Returns the bytes that a principal must prepay for a table of `prepaid_keys` keys.
pub(crate) fn prepaid_table_bytes(prepaid_keys: u64, window: Window) -> u64 {
    Capacity::new(prepaid_keys, 1).bytes + bytes_of_counts(window)
}

/// Returns the bytes that a table must reserve itself if its pages take `page_bytes`. Returns 0 if
/// the prepaid bytes suffice.
pub(super) fn bytes_beyond_prepaid(page_bytes: u64, prepaid_bytes: u64, window: Window) -> u64 {
    // A `TableMemory` takes 64 bytes, but this number must not grow, or an old snapshot might no
    // longer fit. The counts are both prepaid and reserved below, which covers the difference.
    const RESERVATION_BYTES: u64 = 32;
    match page_bytes.saturating_sub(prepaid_bytes) {
        0 => 0,
        rest => rest.saturating_add(RESERVATION_BYTES + bytes_of_counts(window)),
    }
}

/// Returns the maximum bytes that a table reserves itself under a key limit of `keys`, if its
/// principal has prepaid for 64 keys.
pub(crate) fn max_bytes(keys: u64, window: Window) -> u64 {
    let page_bytes = match keys {
        ..=MAX_PAGE_KEYS => Capacity::new(keys, 1).bytes,
        // 10.5 bytes per key: a little more than the capacity, for calls that race to enlarge it.
        _ => keys.saturating_mul(21) / 2,
    };
    bytes_beyond_prepaid(page_bytes, Capacity::new(EXACT_KEYS, 1).bytes, window)
}

impl Capacity {
    /// Returns the capacity for `keys` keys in `pages` pages, including spare bytes.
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

    /// Plans a resize that adds any missing spare bytes. A table that was restored from a snapshot
    /// may lack them.
    pub(crate) fn add_spare_bytes(&self, window: Window) -> Resize {
        self.resize_to(self.capacity.keys, window)
    }

    /// Grows a small table to the capacity that a new principal with this `key_limit` starts with,
    /// which is at most 64 keys. Does nothing if the memory is not free.
    pub(crate) fn grow_to_prepaid(&mut self, key_limit: u64, budget: &Budget, window: Window) {
        // A principal that is created under this limit prepays for this many keys. One that was
        // created under a lower limit may have prepaid for fewer, and catches up here.
        let prepaid_keys = key_limit.min(EXACT_KEYS);
        if self.capacity.keys < prepaid_keys {
            self.replace_reservation(self.resize_to(prepaid_keys, window), budget, window);
        }
    }

    /// Applies `resize` with a new reservation, to a table that no other thread sees yet. Returns
    /// `None`, and changes nothing, if the memory is not free.
    pub(crate) fn replace_reservation(
        &mut self,
        resize: Resize,
        budget: &Budget,
        window: Window,
    ) -> Option<()> {
        let bytes = self.bytes(window) + resize.extra_bytes;
        if bytes > 0 {
            // Do not enlarge the old reservation: the table from which this one was copied shares
            // it, and this copy may still be discarded.
            self.memory = Some(TableMemory::new(budget.reserve(bytes)?));
        }
        self.capacity = resize.to;
        Some(())
    }

    /// Returns the memory of a table to which the caller has applied `resize`. Once that table is
    /// published, the caller adds the extra bytes. Returns `None` if the table has only ever needed
    /// its prepaid bytes.
    pub(crate) fn memory(&mut self, resize: Resize, budget: &Budget) -> Option<Arc<TableMemory>> {
        match &self.memory {
            // The table outgrows its prepaid bytes, so create an empty reservation to add to.
            None if resize.extra_bytes > 0 => self.memory = budget.reserve(0).map(TableMemory::new),
            Some(memory) if resize.freed_bytes > 0 => self.memory = Some(memory.shrunk(resize.freed_bytes)),
            _ => {}
        }
        self.memory.clone()
    }

    /// Returns to the budget what the last shrink of this published table has freed.
    pub(crate) fn give_back_freed(&self) {
        if let Some(memory) = &self.memory {
            memory.give_back_freed();
        }
    }

    /// Plans a large and a small way to grow the table. The caller takes the small one if it must
    /// first evict something to free the memory.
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

    /// Plans a resize to fewer keys, or returns `None` if the table is small or more than half
    /// full. The resize frees no bytes yet: each page gets smaller when it is rebuilt.
    pub(crate) fn begin_shrink(&self, window: Window) -> Option<Resize> {
        let live = self.live_count(window);
        let is_half_empty = 2 * live.max(MIN_KEYS) <= self.capacity.keys;
        is_half_empty.then(|| self.resize_to((live + live / 3).max(MIN_KEYS), window))
    }

    /// Returns the page that covers `fingerprint`, so that the caller can rebuild it smaller.
    /// Returns `None` unless the capacity has more bytes than its number of keys needs, as after
    /// `begin_shrink`.
    pub(crate) fn page_to_shrink(&self, fingerprint: u64) -> Option<Arc<page::Page>> {
        // `begin_shrink` has lowered `capacity.keys`, and left more bytes than those keys need.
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
