//! One slot of the registry.
//!
//! The slot's arc-swap cell swaps with release and loads with acquire. So whoever loads a value
//! sees all writes from before its publication, such as a Bloom filter's bits and `last_call_ms`.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`registry`](crate::engine::registry).

use crate::engine::principal::{Loaded, PrincipalId, PrincipalValue, Published};
use crate::ring::Window;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{AtomicBool, AtomicU32, AtomicU64, Swap};

/// The bit of `Slot::listing` that is set once the principal is listed.
const LISTED: u32 = 1;

/// Returns the value of `Slot::listing` for a principal that is not listed yet.
#[inline(always)]
fn unlisted(id: PrincipalId) -> u32 {
    id.short_serial() << 1
}

pub(crate) struct Slot {
    pub(crate) principal: Swap<Published>,
    /// The time of the principal's latest call, in milliseconds.
    pub(crate) last_call_ms: AtomicU64,
    /// The low 31 bits of the serial number of the slot's latest principal, above the [`LISTED`]
    /// flag.
    listing: AtomicU32,
    /// Whether a thread is adding a Bloom filter layer to the principal. This is only a hint that
    /// avoids duplicate work, so a wrong value is harmless.
    pub(crate) growing: AtomicBool,
    /// Whether the principal's keys have ever outgrown the memory that was reserved at its
    /// creation. A sweep uses this to skip small principals.
    ///
    /// Accesses are relaxed, because an outdated value only delays a sweep.
    pub(crate) has_grown: AtomicBool,
}

impl Slot {
    pub(crate) fn vacant() -> Self {
        Self {
            principal: Swap::new(None),
            last_call_ms: AtomicU64::new(0),
            listing: AtomicU32::new(0),
            has_grown: AtomicBool::new(false),
            growing: AtomicBool::new(false),
        }
    }

    /// Creates a slot that holds this principal, already listed.
    pub(super) fn holding(principal: PrincipalValue, last_call_ms: u64) -> Self {
        Self {
            listing: AtomicU32::new(unlisted(principal.id) | LISTED),
            has_grown: AtomicBool::new(principal.keys.has_grown()),
            principal: Swap::new(Some(Published::new(principal, last_call_ms))),
            last_call_ms: AtomicU64::new(last_call_ms),
            growing: AtomicBool::new(false),
        }
    }

    /// Returns the handle for the slot's next principal, which is not listed yet. `number` is this
    /// slot's number. Only the thread that has taken the free slot may call this.
    pub(super) fn next_handle(&self, number: u32) -> PrincipalId {
        let id = PrincipalId::unique(number);
        self.listing.store(unlisted(id), Relaxed);
        id
    }

    /// Marks the principal as listed. Does nothing if the slot has been reused for another
    /// principal.
    pub(crate) fn list(&self, id: PrincipalId) {
        let _ = self.listing.compare_exchange(unlisted(id), unlisted(id) | LISTED, Release, Relaxed);
    }

    #[inline(always)]
    pub(crate) fn is_listed(&self, id: PrincipalId) -> bool {
        // Acquire: whoever gets the handle must see the limits that were applied before the
        // principal was listed.
        self.listing.load(Acquire) == unlisted(id) | LISTED
    }

    /// Stores a new principal in the slot, or empties the slot. Call this only while the slot is
    /// not listed. Otherwise it could overwrite another thread's change.
    pub(crate) fn store(&self, principal: Option<Published>, last_call_ms: u64) {
        self.note_call(last_call_ms);
        self.has_grown.store(false, Relaxed);
        self.principal.store(principal);
    }

    #[inline(always)]
    pub(crate) fn load(&self) -> Loaded {
        self.principal.load()
    }

    /// Returns the handle of the slot's principal, listed or not, or `None` if the slot is empty.
    pub(crate) fn handle(&self) -> Option<PrincipalId> {
        self.load().as_deref().map(Published::id)
    }

    /// Returns whether the principal has had no call for a whole window.
    #[inline]
    pub(crate) fn is_idle(&self, window: Window) -> bool {
        !window.is_live(self.last_call_ms.load(Relaxed))
    }

    #[inline]
    pub(crate) fn note_call(&self, now_ms: u64) {
        // Load first, so that within one millisecond all callers but one only read.
        if self.last_call_ms.load(Relaxed) < now_ms {
            self.last_call_ms.fetch_max(now_ms, Relaxed);
        }
    }
}
