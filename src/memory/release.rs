//! Returns the mapped memory of dropped Bloom filter layers to the operating system in steps of 2
//! MiB, so that no single call has to free a whole large layer.
//!
//! The last thread that uses a layer puts the layer's mapping into a queue. Each call that records
//! a key then frees one step. Its key makes the system allocate at most one new page, which is no
//! larger than a step. So the process does not grow while the queue drains, and the queue need not
//! count against the memory limit. In a filter that gets no inserts, the lookups take the steps.
//!
//! Any number of threads take steps at once, and none waits for another. All orderings are relaxed:
//! an arc-swap cell publishes the queue, and a stale count only causes a needless look at the queue
//! or delays a step.

use super::mapped::{IS_AVAILABLE, Unused};
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed, Swap};

/// The bytes that one step frees. This is the size of a huge page. If huge pages are turned on,
/// recording one key can make the system allocate that much, so a step must free as much.
const STEP_BYTES: usize = 2 << 20;
/// The maximum number of mappings in the queue. If one more comes, the oldest is unmapped at once.
const MAX_WAITING: usize = 16;

/// The queue of mappings (areas of memory from `mmap`) that one filter or engine has yet to free.
/// Clones share the queue, and dropping the last clone unmaps all that is left in it.
#[derive(Clone)]
pub(crate) struct Releases(Arc<Queue>);

struct Queue {
    /// The number of mappings in `list`. Calls read this first, so that they need not load an empty
    /// list.
    length: AtomicU64,
    /// The mappings that wait to be freed, the oldest first. The cell holds `None` if none waits.
    list: Swap<Vec<Arc<Waiting>>>,
}

/// A mapping in the queue.
struct Waiting {
    memory: Unused,
    /// The number of steps that calls have begun on this mapping. The next step frees the bytes
    /// from `steps * STEP_BYTES` on.
    steps: AtomicU64,
}

impl Releases {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Queue { length: AtomicU64::new(0), list: Swap::new(None) }))
    }

    /// Queues a mapping to be freed in steps. A mapping of at most one step is unmapped at once.
    pub(crate) fn add(&self, memory: Unused) {
        if memory.len() <= STEP_BYTES {
            return;
        }
        let added = Arc::new(Waiting { memory, steps: AtomicU64::new(0) });
        self.change(|list| {
            list.push(Arc::clone(&added));
            list.drain(..list.len().saturating_sub(MAX_WAITING));
        });
    }

    /// Whether a mapping waits to be freed. Wait-free.
    #[inline(always)]
    pub(crate) fn is_waiting(&self) -> bool {
        IS_AVAILABLE && self.0.length.load(Relaxed) != 0
    }

    /// Frees the next 2 MiB of the oldest mapping in the queue. Does nothing if the queue is empty.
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
            // The last step unmaps the mapping. If another call has taken that step, go on to the
            // next mapping.
            self.change(|list| list.retain(|held| !Arc::ptr_eq(held, waiting)));
            if start < waiting.memory.len() {
                return;
            }
        }
    }

    /// Empties the queue, which unmaps all its mappings at once.
    pub(crate) fn finish(&self) {
        if self.is_waiting() {
            self.change(Vec::clear);
        }
    }

    /// Applies `change` to a copy of the list, and publishes the copy by compare-and-swap. Tries
    /// again if another thread has changed the list meanwhile.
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
