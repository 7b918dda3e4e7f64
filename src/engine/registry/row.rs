//! A row of slots, with its stack of free slots and its counts of Known answers.
//!
//! The stack hands out the slots that were never used in the order of their numbers, and only after
//! all that were freed. So the allocated chunks are the first ones, and hold little more than the
//! most principals that the row has had at once.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`registry`](crate::engine::registry).

use super::chunks::Chunks;
use super::free::FreeSlots;
use super::known::KnownCounts;
use super::slot::Slot;
use crate::config::Config;
use crate::sync::AtomicU32;
use std::ops::Deref;

/// The number of slots in a chunk. A model checker pays for each atomic, also for an unused one.
const CHUNK_SLOTS: usize = if cfg!(tollgate_loom) { 1 } else { 64 };

pub(super) struct Row {
    chunks: Chunks<Chunk>,
    free: FreeSlots,
    counts_known: bool,
}

struct Chunk {
    slots: Box<[Slot; CHUNK_SLOTS]>,
    /// For each free slot, the index of the slot below it on the stack.
    below: Box<[AtomicU32; CHUNK_SLOTS]>,
    /// `None` in a limiter, which counts no Known answers.
    known: Option<KnownCounts<CHUNK_SLOTS>>,
}

impl Chunk {
    /// Creates the chunk with this index. Each of its slots is free, and lies on top of the next.
    fn new(index: usize, counts_known: bool) -> Self {
        Self {
            slots: boxed_array(|_| Slot::vacant()),
            below: boxed_array(|place| AtomicU32::new((index * CHUNK_SLOTS + place + 1) as u32)),
            known: counts_known.then(KnownCounts::new),
        }
    }
}

/// Builds an array on the heap. `Box::new` would build it on the stack, of which a C host may have
/// only 16 kB.
fn boxed_array<T>(element: impl FnMut(usize) -> T) -> Box<[T; CHUNK_SLOTS]> {
    let elements: Box<[T]> = (0..CHUNK_SLOTS).map(element).collect();
    elements.try_into().ok().expect("the lengths are equal")
}

impl Row {
    /// Creates a row for `max_principals` slots.
    pub(super) fn new(config: &Config) -> Self {
        let slots = config.max_principals();
        let counts_known = config.counts_known;
        let make = |index| Chunk::new(index, counts_known);
        let chunks = Chunks::new((slots as usize).div_ceil(CHUNK_SLOTS), make);
        Self { chunks, free: FreeSlots::new(slots), counts_known }
    }

    /// Returns a slot, or `None` if it is not allocated.
    #[inline(always)]
    pub(super) fn slot(&self, index: usize) -> Option<SlotRef<'_>> {
        Some(SlotRef { chunk: self.chunks.get(index / CHUNK_SLOTS)?, place: index % CHUNK_SLOTS })
    }

    pub(super) fn slot_mut(&mut self, index: usize) -> Option<&mut Slot> {
        Some(&mut self.chunks.get_mut(index / CHUNK_SLOTS)?.slots[index % CHUNK_SLOTS])
    }

    /// Returns the number of slots that are allocated and can hold a principal.
    pub(super) fn allocated_slots(&self) -> usize {
        (self.chunks.count_in_order() * CHUNK_SLOTS).min(self.free.slots() as usize)
    }

    /// Returns all allocated slots.
    pub(super) fn slots(&self) -> impl Iterator<Item = SlotRef<'_>> {
        (0..self.allocated_slots()).filter_map(|index| self.slot(index))
    }

    /// Takes a free slot, and returns its index. Returns `None` if there is none.
    pub(super) fn take(&self) -> Option<u32> {
        self.free.pop(|index| self.below(index))
    }

    pub(super) fn give_back(&self, index: u32) {
        self.free.push(index, self.below(index));
    }

    /// Returns a slot's link in the stack of free slots, and allocates its chunk if that is
    /// missing.
    fn below(&self, index: u32) -> &AtomicU32 {
        let chunk = index as usize / CHUNK_SLOTS;
        let make = || Chunk::new(chunk, self.counts_known);
        &self.chunks.get_or_make(chunk, make).below[index as usize % CHUNK_SLOTS]
    }
}

/// A reference to a slot, and to the count of the Known answers that its principals have given.
#[derive(Clone, Copy)]
pub(crate) struct SlotRef<'a> {
    chunk: &'a Chunk,
    /// The slot's index in its chunk.
    place: usize,
}

impl Deref for SlotRef<'_> {
    type Target = Slot;

    #[inline(always)]
    fn deref(&self) -> &Slot {
        &self.chunk.slots[self.place]
    }
}

impl SlotRef<'_> {
    /// Returns the number of Known answers of all principals that this slot has ever held.
    pub(crate) fn known(self) -> u64 {
        self.chunk.known.as_ref().map_or(0, |counts| counts.of(self.place))
    }

    #[inline(always)]
    pub(crate) fn add_known(self, known: u64) {
        if let Some(counts) = &self.chunk.known {
            counts.add(self.place, known);
        }
    }

    pub(crate) fn restore_known(self, known: u64) {
        if let Some(counts) = &self.chunk.known {
            counts.restore(self.place, known);
        }
    }
}
