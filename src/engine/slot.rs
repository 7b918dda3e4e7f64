//! Publishes the values of one principal at a time.
//!
//! The cell swaps with release and loads with acquire. So whoever loads a value sees the bits that
//! were set and the times that were noted before it was published.

use super::principal::Principal;
use crate::filter::Window;
use crate::sync::{Arc, AtomicU32, AtomicU64, Guard, Ordering::Relaxed, Swap};

/// A value keeps its layers in memory while it is loaded. So drop it before you wait for memory.
pub(super) type Loaded = Guard<Principal>;

pub(super) struct Slot {
    principal: Swap<Principal>,
    pub(super) last_call_ms: AtomicU64,
    /// How many principals have moved in.
    pub(super) generation: AtomicU32,
    /// 1 while a thread makes the next layer. A hint: any value is safe.
    pub(super) growing: AtomicU32,
}

impl Slot {
    pub(super) fn vacant() -> Self {
        let (last_call_ms, generation, growing) = Default::default();
        Self { principal: Swap::new(None), last_call_ms, generation, growing }
    }

    /// Only for a slot whose handle no caller has.
    pub(super) fn store(&self, principal: Option<Principal>, last_call_ms: u64) {
        self.note_call(last_call_ms);
        self.principal.store(principal);
    }

    #[inline]
    pub(super) fn load(&self) -> Loaded {
        self.principal.load()
    }

    #[inline]
    pub(super) fn note_call(&self, now_ms: u64) {
        // Loads first: within one millisecond, all callers but one only read.
        if self.last_call_ms.load(Relaxed) < now_ms {
            self.last_call_ms.fetch_max(now_ms, Relaxed);
        }
    }

    /// Publishes `next`, unless another thread was faster. It first sets the bits of the pending
    /// key, so that no value follows that misses an admitted one.
    #[must_use]
    pub(super) fn replace(&self, held: &Loaded, next: Option<Principal>) -> bool {
        held.iter().for_each(|old| old.keys.settle());
        self.principal.replace(held, next)
    }

    /// Publishes what `next` makes of the principal, and returns the value before. `None` if there
    /// is no principal or no change. Lock-free: `next` runs again if another thread was faster.
    pub(super) fn change(&self, next: impl Fn(&Principal) -> Option<Principal>) -> Option<Arc<Principal>> {
        loop {
            let held = self.load();
            if self.replace(&held, Some(next(held.as_deref()?)?)) {
                return held.clone();
            }
        }
    }

    /// Takes the principal out if it had no call for a window, and a new one would equal it.
    ///
    /// The time of the last call is read after the value, and a call notes its time before it swaps.
    /// So if a key was admitted meanwhile, this sees the call's time, or fails with its swap.
    pub(super) fn retire(&self, window: Window) -> Option<Arc<Principal>> {
        let held = self.load();
        let is_idle = !window.is_live(self.last_call_ms.load(Relaxed));
        let idle =
            held.as_ref().filter(|it| is_idle && it.is_listed() && it.gate.is_as_new(window.now_ms))?;
        self.replace(&held, None).then(|| Arc::clone(idle))
    }
}
