//! An array whose elements, the *chunks*, are allocated when they are first used.
//!
//! So a registry for many principals costs little to create, to list and to drop while it has few.
//! The memory limit still counts all chunks from the start, so a chunk never has to ask for room.

use crate::sync::OnceLock;

/// A `T` should be small, and own the memory of its chunk.
pub(super) struct Chunks<T>(Box<[OnceLock<T>]>);

impl<T> Chunks<T> {
    /// Creates an array for `count` chunks.
    ///
    /// A model checker cannot see a `OnceLock` publish its value. So under a checker, `make`
    /// allocates each chunk at once, and gets its index.
    pub(super) fn new(count: usize, make: impl Fn(usize) -> T) -> Self {
        let cell = |index| if cfg!(tollgate_loom) { make(index).into() } else { OnceLock::new() };
        Self((0..count).map(cell).collect())
    }

    /// Returns a chunk, or `None` if it is not allocated. Wait-free.
    #[inline(always)]
    pub(super) fn get(&self, index: usize) -> Option<&T> {
        self.0.get(index)?.get()
    }

    pub(super) fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        self.0.get_mut(index)?.get_mut()
    }

    /// Returns a chunk, and allocates it with `make` if it is missing.
    pub(super) fn get_or_make(&self, index: usize, make: impl FnOnce() -> T) -> &T {
        self.get(index).unwrap_or_else(|| {
            // Each racer builds its own chunk, so that none waits for another one's allocation.
            let chunk = make();
            self.0[index].get_or_init(|| chunk)
        })
    }

    /// Returns the number of allocated chunks, if they were allocated in the order of their
    /// indexes.
    pub(super) fn count_in_order(&self) -> usize {
        self.0.partition_point(|cell| cell.get().is_some())
    }
}
