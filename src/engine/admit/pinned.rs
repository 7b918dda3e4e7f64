//! Looks a principal up once for all keys of one request.
//!
//! A [`Pinned`] keeps one value of the principal loaded, and answers from it for recent keys. Other
//! calls may replace that value meanwhile, so for any other key it loads the newest value.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::Call;
use crate::decision::Decision;
use crate::engine::keys::table::ProbeDepth;
use crate::engine::principal::{Loaded, Operation, PrincipalId};
use crate::engine::Engine;
use crate::sync::Ordering::Relaxed;

/// A principal that is looked up once, and then decides about the keys of one request.
/// [`Engine::pin`] creates it.
///
/// Its methods work like those of the engine, with the `now_ms` that was passed to `pin`. They
/// answer known keys about twice as fast. There are two differences:
///
/// - The statistics may count its Known answers only when the `Pinned` is dropped.
/// - If [`Engine::forget`] removes a key after `pin`, the `Pinned` may still answer Known for it.
///
/// Drop the `Pinned` when the request ends, because it keeps the principal's Bloom filter layers in
/// memory, even evicted ones. That can delay other calls when the engine's memory is full. The
/// first call that needs the memory of those layers waits about 100 ms. Later calls go on without
/// that memory.
#[must_use]
pub struct Pinned<'a> {
    engine: &'a Engine,
    /// The arguments that all keys share. `None` if the `PrincipalId` is out of range for this
    /// engine.
    call: Option<Call<'a>>,
    /// The value that is kept loaded, or `None` if the engine has dropped the principal.
    loaded: Option<Loaded>,
    /// The number of Known answers that are not in the engine's statistics yet.
    known: usize,
}

impl Engine {
    /// Looks a principal up once, and returns a `Pinned` that decides about its keys one by one.
    ///
    /// If all keys are at hand, [`track_many`](Self::track_many) is faster.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let engine = Engine::new(Config::builder().build()?);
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
    /// Recognises, admits or refuses one key, like [`Engine::track`].
    #[inline]
    pub fn track(&mut self, key: u64) -> Decision {
        self.charge(None, key)
    }

    /// Recognises, admits or refuses one key from the sender `source`, like [`Engine::track_from`].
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

    /// Decides about a key with the principal's newest value, because the pinned value may be out
    /// of date. Afterwards the newest value is pinned.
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
