//! The numbers of the registry's free slots, as a lock-free stack (Treiber, 1986).
//!
//! One atomic word has the top of the stack and a *tag*, which each change increments. So a thread
//! that stalled between reading the top and replacing it cannot put an old top back (the ABA
//! problem). A stalled thread holds up no other.
//!
//! A push has release ordering, and a pop has acquire. So the thread that pops a slot sees that the
//! slot is empty, and which slot lies below it.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use crate::sync::{
    AtomicU32, AtomicU64,
    Ordering::{AcqRel, Acquire, Relaxed},
    step,
};

/// The top of the stack. The caller keeps the *links*: for each free slot, the number of the slot
/// below it. Each link must begin with the next higher number.
pub(super) struct FreeSlots {
    /// The tag in the upper 32 bits, and the number of the top slot in the lower 32 bits.
    top: AtomicU64,
    /// The number of slots, free or not. As the top, it means that the stack is empty.
    slots: u32,
}

impl FreeSlots {
    /// Creates a stack in which all `slots` are free, with slot 0 on top.
    pub(super) fn new(slots: u32) -> Self {
        Self { top: AtomicU64::new(0), slots }
    }

    pub(super) fn slots(&self) -> u32 {
        self.slots
    }

    /// Replaces the top of the stack by `next(top)`, and returns the old top. If `next` returns
    /// `None`, it changes nothing and returns `None`. Lock-free.
    fn replace(&self, next: impl Fn(u32) -> Option<u32>) -> Option<u32> {
        let tagged = |top: u64| {
            let next = next(top as u32)?;
            step();
            Some((top >> 32).wrapping_add(1) << 32 | u64::from(next))
        };
        self.top.try_update(AcqRel, Acquire, tagged).ok().map(|top| top as u32)
    }

    /// Takes the top slot. `below` returns a slot's link.
    pub(super) fn pop<'a>(&self, below: impl Fn(u32) -> &'a AtomicU32) -> Option<u32> {
        // If another thread has taken the top, `below` may be wrong. But then the tag has changed,
        // and the compare-and-swap fails.
        self.replace(|top| (top < self.slots).then(|| below(top).load(Relaxed)))
    }

    /// Puts a slot on top. `below` is its link.
    pub(super) fn push(&self, slot: u32, below: &AtomicU32) {
        self.replace(|top| {
            below.store(top, Relaxed);
            Some(slot)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_slot_is_given_to_one_thread_at_a_time() {
        let (free, held) = (FreeSlots::new(3), [const { AtomicU32::new(0) }; 3]);
        let links = [1, 2, 3].map(AtomicU32::new);
        let below = |slot| &links[slot as usize];
        let work = || {
            for slot in (0..50_000).filter_map(|_| free.pop(below)) {
                assert_eq!(held[slot as usize].swap(1, Relaxed), 0);
                held[slot as usize].store(0, Relaxed);
                free.push(slot, below(slot));
            }
        };
        std::thread::scope(|scope| (0..4).for_each(|_| _ = scope.spawn(work)));
        let mut slots: Vec<_> = std::iter::from_fn(|| free.pop(below)).collect();
        slots.sort_unstable();
        assert_eq!(slots, [0, 1, 2]);
    }
}
