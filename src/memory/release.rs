//! Gives the memory of dropped layers back to the system in steps, so that no call frees a whole
//! large layer.
//!
//! A layer's last reader puts it into a queue. Each call that records a key then gives back one
//! step, which is more than the page that its key may take. So the process does not grow while the
//! queue drains, and the queue need not count against the memory limit.
//!
//! Any number of threads take steps at once, and none waits for another. All orderings are relaxed:
//! the cell publishes the queue, and a wrong count only costs a look at it or delays a step.

use super::mapped::{Unused, IS_AVAILABLE};
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed, Swap};

/// A huge page, which a single key can take if the system has them turned on.
const STEP_BYTES: usize = 2 << 20;
/// If more layers wait, the oldest goes back at once.
const MOST_WAITING: usize = 16;

/// The queue of one filter or engine. Clones share it. What still waits goes back with the last.
#[derive(Clone)]
pub(crate) struct Releases(Arc<Queue>);

struct Queue {
    /// The length of the list, so that a call need not load an empty one.
    length: AtomicU64,
    /// The oldest first.
    list: Swap<Vec<Arc<Waiting>>>,
}

struct Waiting {
    memory: Unused,
    /// The steps that calls have begun.
    steps: AtomicU64,
}

impl Releases {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Queue { length: AtomicU64::new(0), list: Swap::new(None) }))
    }

    pub(crate) fn add(&self, memory: Unused) {
        if memory.len() <= STEP_BYTES {
            return;
        }
        let added = Arc::new(Waiting { memory, steps: AtomicU64::new(0) });
        self.change(|list| {
            list.push(Arc::clone(&added));
            list.drain(..list.len().saturating_sub(MOST_WAITING));
        });
    }

    #[inline(always)]
    fn is_waiting(&self) -> bool {
        IS_AVAILABLE && self.0.length.load(Relaxed) != 0
    }

    /// Gives back one step, if a layer waits.
    #[inline(always)]
    pub(crate) fn step(&self) {
        if self.is_waiting() {
            self.take_step();
        }
    }

    #[cold]
    fn take_step(&self) {
        let loaded = self.0.list.load();
        for waiting in loaded.as_deref().into_iter().flatten() {
            let start = (waiting.steps.fetch_add(1, Relaxed) as usize).saturating_mul(STEP_BYTES);
            let end = start.saturating_add(STEP_BYTES);
            if end < waiting.memory.len() {
                return waiting.memory.discard(start..end);
            }
            // The last step unmaps it. A call that comes too late for that goes on to the next one.
            self.change(|list| list.retain(|held| !Arc::ptr_eq(held, waiting)));
            if start < waiting.memory.len() {
                return;
            }
        }
    }

    /// Gives back all that waits.
    pub(crate) fn finish(&self) {
        if self.is_waiting() {
            self.change(Vec::clear);
        }
    }

    fn change(&self, change: impl Fn(&mut Vec<Arc<Waiting>>)) {
        loop {
            let loaded = self.0.list.load();
            let mut list = loaded.as_deref().cloned().unwrap_or_default();
            let length_before = list.len() as u64;
            change(&mut list);
            let added = (list.len() as u64).wrapping_sub(length_before);
            if self.0.list.replace(&loaded, (!list.is_empty()).then(|| Arc::new(list))) {
                self.0.length.fetch_add(added, Relaxed);
                return;
            }
        }
    }
}
