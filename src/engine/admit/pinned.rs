//! Looks a principal up once for all keys of one request.
//!
//! A principal's state is an immutable *value*, which other calls may replace by a newer one. To
//! *load* a value is to take a reference that keeps it in memory. A [`Pinned`] keeps one value
//! loaded, and answers from it for *recent* keys: known keys that need not be recorded again yet.
//! For any other key it loads the newest value.

use super::Call;
use crate::decision::Decision;
use crate::engine::keys::table::ProbeDepth;
use crate::engine::principal::{Loaded, Operation, PrincipalId};
use crate::engine::Engine;
use crate::sync::Ordering::Relaxed;

/// A principal that stays loaded for the keys of one request. [`Engine::pin`] creates it.
///
/// Its methods answer as the engine's own would, if called with the `now_ms` of `pin`. Known keys
/// are about twice as fast, and count in the statistics when the `Pinned` is dropped. A key that
/// [ends](Engine::forget) meanwhile may still be answered Known.
///
/// Drop it when the request ends. Until then it keeps the principal's Bloom filter layers in
/// memory, even evicted ones. If the engine's memory is full, the first call that needs this memory
/// waits about 100 ms for it. Later calls skip that wait, and go on without the memory.
#[must_use]
pub struct Pinned<'a> {
    engine: &'a Engine,
    /// The arguments that all keys share, or `None` if the principal's handle names no slot.
    call: Option<Call<'a>>,
    /// The pinned value of the principal, or `None` if the principal's handle is stale.
    loaded: Option<Loaded>,
    /// The number of Known answers that are not in the engine's statistics yet.
    known: usize,
}

impl Engine {
    /// Returns a handle that keeps a principal loaded, for keys that come one by one.
    ///
    /// If all keys are at hand, [`track_many`](Self::track_many) is faster.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).build()?);
    /// let mut alice = engine.pin(engine.intern("alice", 0), 0);
    /// assert_eq!(alice.track(7), Decision::Admitted);
    /// assert_eq!(alice.track(7), Decision::Known);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[inline]
    pub fn pin(&self, id: PrincipalId, now_ms: u64) -> Pinned<'_> {
        let call = self.begin(id, Operation::Charge { source: None }, now_ms);
        let loaded = call.as_ref().and_then(load_unless_stale);
        Pinned { engine: self, call, loaded, known: 0 }
    }
}

#[inline]
fn load_unless_stale(call: &Call<'_>) -> Option<Loaded> {
    let loaded = call.slot.load();
    call.enter(&loaded)?;
    Some(loaded)
}

impl<'a> Pinned<'a> {
    /// Decides about one key, like [`Engine::track`].
    #[inline]
    pub fn track(&mut self, key: u64) -> Decision {
        self.charge(None, key)
    }

    /// Decides about one key that comes from a source, like [`Engine::track_from`].
    #[inline]
    pub fn track_from(&mut self, source: u64, key: u64) -> Decision {
        self.charge(Some(source), key)
    }

    #[inline(always)]
    fn charge(&mut self, source: Option<u64>, key: u64) -> Decision {
        let Some(call) = &mut self.call else { return Decision::Stale };
        let Some(principal) = self.loaded.as_deref().and_then(Option::as_deref) else {
            return Decision::Stale;
        };
        // Use the engine's latest time. A sweep drops a principal only a window after its last
        // call, so at that time no key of a dropped principal is recent.
        call.window.now_ms = self.engine.time.latest_ms();
        if principal.is_recent(self.engine.hashed(key), ProbeDepth::TwoBuckets, call.window) {
            self.known += 1;
            return Decision::Known;
        }
        let call = Call { operation: Operation::Charge { source }, ..*call };
        self.decide_on_newest_value(call, key)
    }

    /// Decides about a key that is not recent in the pinned value. That value may be out of date,
    /// so this decides on the principal's newest value, and then pins the newest one.
    #[inline(never)]
    fn decide_on_newest_value(&mut self, mut call: Call<'a>, key: u64) -> Decision {
        // Unpin first, or the call could wait for memory that this handle holds.
        self.loaded = None;
        let key = self.engine.hashed(key);
        let outcome = self.engine.decide(call, call.slot.load(), key);
        call.window.now_ms = self.engine.time.latest_ms();
        self.loaded = load_unless_stale(&call);
        self.call = Some(call);
        self.engine.decision(outcome, key.hash.spread())
    }
}

impl Drop for Pinned<'_> {
    #[inline]
    fn drop(&mut self) {
        let Some(call) = &self.call else { return };
        if self.engine.is_live(call.id) {
            call.count_known(self.known);
        } else {
            // The slot may belong to another principal by now.
            self.engine.known_of_dropped.fetch_add(self.known as u64, Relaxed);
        }
    }
}
