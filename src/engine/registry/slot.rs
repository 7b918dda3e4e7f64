//! Publishes the values of one principal at a time.
//!
//! The cell swaps with release and loads with acquire. So whoever loads a value sees the bits that
//! were set and the times that were noted before it was published.

use crate::engine::principal::{Principal, PrincipalId};
use crate::quota::LimiterConfig;
use crate::ring::Window;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{fence, Arc, AtomicU32, AtomicU64, Guard, Swap};

/// A value keeps its layers in memory while it is loaded. So drop it before you wait for memory.
pub(crate) type Loaded = Guard<Principal>;

const LISTED: u32 = 1;

pub(crate) struct Slot {
    principal: Swap<Principal>,
    pub(crate) last_call_ms: AtomicU64,
    /// The last handle that it gave out, with [`LISTED`] in place of its lowest bit.
    handle: AtomicU32,
    /// 1 while a thread makes the next layer. A hint: any value is safe.
    pub(crate) growing: AtomicU32,
}

impl Slot {
    pub(crate) fn vacant() -> Self {
        Self {
            principal: Swap::new(None),
            last_call_ms: AtomicU64::new(0),
            handle: AtomicU32::new(0),
            growing: AtomicU32::new(0),
        }
    }

    pub(super) fn holding(principal: Principal, last_call_ms: u64) -> Self {
        Self {
            handle: AtomicU32::new(principal.id.0 | LISTED),
            principal: Swap::new(Some(principal)),
            last_call_ms: AtomicU64::new(last_call_ms),
            growing: AtomicU32::new(0),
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
    pub(crate) fn store(&self, principal: Option<Principal>, last_call_ms: u64) {
        self.note_call(last_call_ms);
        self.principal.store(principal);
    }

    #[inline]
    pub(crate) fn load(&self) -> Loaded {
        self.principal.load()
    }

    /// Whether the words that the caller has read from the table belong to this value.
    ///
    /// A call that swaps nothing has to ask. Otherwise it could take the count from before a key's
    /// end, and that key's word from after it.
    #[inline]
    pub(crate) fn agrees_with_table(&self, principal: &Principal) -> bool {
        if !principal.keys.has_table() {
            return true;
        }
        // Words are written with release, after the swap that names them. So this load sees it.
        fence(Acquire);
        self.load().as_deref().is_some_and(|current| std::ptr::eq(current, principal))
    }

    #[inline]
    pub(crate) fn note_call(&self, now_ms: u64) {
        // Loads first: within one millisecond, all callers but one only read.
        if self.last_call_ms.load(Relaxed) < now_ms {
            self.last_call_ms.fetch_max(now_ms, Relaxed);
        }
    }

    /// Publishes `next`, unless another thread was faster. The loaded value's tally must be closed.
    #[must_use]
    #[inline]
    pub(crate) fn replace(&self, loaded: &Loaded, next: Option<Arc<Principal>>) -> bool {
        self.principal.replace(loaded, next)
    }

    /// Publishes what `next` makes of the principal, and returns the value before. `None` if there
    /// is no principal or no change. Lock-free: `next` runs again if another thread was faster.
    pub(crate) fn change(&self, next: impl Fn(&Principal) -> Option<Principal>) -> Option<Arc<Principal>> {
        loop {
            let loaded = self.load();
            let old = loaded.as_ref()?;
            let next = next(old)?;
            if self.replace(&loaded, Some(Arc::new(next))) {
                return Some(Arc::clone(old));
            }
        }
    }

    /// Takes the principal out if it had no call for a window, and a new one would equal it.
    ///
    /// The time of the last call is read after the value, and a call notes its time before it swaps.
    /// So if a key was admitted meanwhile, this sees the call's time, or fails with its swap.
    ///
    /// A slow call may still add a key to the tally. That key has expired by the sweep's time, but
    /// its token and its count must not be lost. So this closes the tally, and includes it.
    pub(crate) fn retire(&self, config: LimiterConfig, window: Window) -> Option<Principal> {
        let loaded = self.load();
        let is_idle = !window.is_live(self.last_call_ms.load(Relaxed));
        let last = loaded
            .as_ref()
            .filter(|principal| is_idle && principal.has_name() && self.is_listed(principal.id))?
            .successor();
        (last.gate.is_as_new(config, window.now_ms) && self.replace(&loaded, None)).then_some(last)
    }
}
