//! Publishes the values of one principal at a time.
//!
//! The cell swaps with release and loads with acquire. So whoever loads a value sees the bits that
//! were set and the times that were noted before it was published.

use crate::engine::principal::{Loaded, Principal, PrincipalId, Published};
use crate::ring::Window;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{AtomicBool, AtomicU32, AtomicU64, Swap};

const LISTED: u32 = 1;

pub(crate) struct Slot {
    pub(crate) principal: Swap<Published>,
    pub(crate) last_call_ms: AtomicU64,
    /// The last handle that it gave out, with [`LISTED`] in place of its lowest bit.
    handle: AtomicU32,
    /// Set while a thread makes the next layer. A hint: any value is safe.
    pub(crate) growing: AtomicBool,
    /// Its principal has had memory beyond its own. Relaxed: to miss it only delays a sweep.
    pub(crate) has_grown: AtomicBool,
}

impl Slot {
    pub(crate) fn vacant() -> Self {
        Self {
            principal: Swap::new(None),
            last_call_ms: AtomicU64::new(0),
            handle: AtomicU32::new(0),
            has_grown: AtomicBool::new(false),
            growing: AtomicBool::new(false),
        }
    }

    pub(super) fn holding(principal: Principal, last_call_ms: u64) -> Self {
        Self {
            handle: AtomicU32::new(principal.id.0 | LISTED),
            has_grown: AtomicBool::new(principal.keys.has_grown()),
            principal: Swap::new(Some(Published::new(principal, last_call_ms))),
            last_call_ms: AtomicU64::new(last_call_ms),
            growing: AtomicBool::new(false),
        }
    }

    /// Begins the next generation. Only for the thread that has taken the slot.
    pub(super) fn next_handle(&self, number: u32, slot_bits: u32) -> PrincipalId {
        let generation = (self.handle.load(Relaxed) >> slot_bits) + 1;
        let id = PrincipalId(generation << slot_bits | number);
        self.handle.store(id.0 & !LISTED, Relaxed);
        id
    }

    /// Does nothing if the handle is stale.
    pub(crate) fn list(&self, id: PrincipalId) {
        let _ = self.handle.compare_exchange(id.0 & !LISTED, id.0 | LISTED, Release, Relaxed);
    }

    #[inline(always)]
    pub(crate) fn is_listed(&self, id: PrincipalId) -> bool {
        // Whoever gets the handle must see the limits that were applied before it was listed.
        self.handle.load(Acquire) == id.0 | LISTED
    }

    /// Only for a slot whose handle no caller has.
    pub(crate) fn store(&self, principal: Option<Published>, last_call_ms: u64) {
        self.note_call(last_call_ms);
        self.has_grown.store(false, Relaxed);
        self.principal.store(principal);
    }

    #[inline]
    pub(crate) fn load(&self) -> Loaded {
        self.principal.load()
    }

    /// The handle of its principal, listed or not.
    pub(crate) fn handle(&self) -> Option<PrincipalId> {
        self.load().as_deref().map(Published::id)
    }

    /// Whether it had no call for a window.
    #[inline]
    pub(crate) fn is_idle(&self, window: Window) -> bool {
        !window.is_live(self.last_call_ms.load(Relaxed))
    }

    #[inline]
    pub(crate) fn note_call(&self, now_ms: u64) {
        // Loads first: within one millisecond, all callers but one only read.
        if self.last_call_ms.load(Relaxed) < now_ms {
            self.last_call_ms.fetch_max(now_ms, Relaxed);
        }
    }
}
