//! Looks a principal up once for all keys of one request.
//!
//! A [`Pinned`] keeps one value of the principal loaded, and answers from it for recent keys. Other
//! calls may replace that value meanwhile, so for any other key it loads the newest value.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::Call;
use crate::decision::Decision;
use crate::engine::keys::table::ProbeDepth;
use crate::engine::principal::{Loaded, Operation};
use crate::engine::{Engine, Principal};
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
    principal: &'a Principal,
    /// The host's time that was passed to `pin`.
    now_ms: u64,
    /// The value that is kept loaded, and its slot. `None` if the principal's handle is stale.
    held: Option<(Call<'a>, Loaded)>,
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
    /// let alice = engine.intern("alice", 0);
    /// let mut pinned = engine.pin(&alice, 0);
    /// assert_eq!(pinned.track(7), Decision::Admitted);
    /// assert_eq!(pinned.track(7), Decision::Known);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[inline]
    pub fn pin<'a>(&'a self, principal: &'a Principal, now_ms: u64) -> Pinned<'a> {
        let mut pinned = Pinned { engine: self, principal, now_ms, held: None, known: 0 };
        pinned.hold();
        pinned
    }
}

impl Pinned<'_> {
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
        if let Some((call, published)) =
            self.held.as_ref().and_then(|(call, loaded)| Some((call, loaded.as_deref()?)))
        {
            // Use the engine's latest time. A sweep drops a principal only a window after its last
            // call, so at that time no key of a dropped principal is recent.
            let window = call.window.at(self.engine.time.latest_ms());
            if published.is_recent(self.engine.hashed(key), ProbeDepth::TwoBuckets, window) {
                self.known += 1;
                return Decision::Known;
            }
        }
        self.decide_on_newest_value(source, key)
    }

    /// Decides about a key with the principal's newest value, because the pinned value may be out
    /// of date. Afterwards the newest value is pinned.
    #[inline(never)]
    fn decide_on_newest_value(&mut self, source: Option<u64>, key: u64) -> Decision {
        // Let go first, or the call could wait for memory that this value holds.
        self.let_go();
        let engine = self.engine;
        let answer = |outcome, spread| engine.decision(outcome, spread);
        let decision =
            engine.decide_one(self.principal, key, Operation::Charge { source }, self.now_ms, answer);
        self.hold();
        decision
    }

    /// Loads the principal's newest value, unless its handle is stale.
    #[inline]
    fn hold(&mut self) {
        let call = self.engine.begin(self.principal.id(), Operation::Charge { source: None }, self.now_ms);
        self.held =
            call.map(|call| (call, call.slot.load())).filter(|(call, loaded)| call.enter(loaded).is_some());
    }

    /// Drops the loaded value, and adds its Known answers to the statistics.
    #[inline]
    fn let_go(&mut self) {
        let known = std::mem::take(&mut self.known);
        let Some((call, _)) = self.held.take().filter(|_| known > 0) else { return };
        if call.slot.handle() == Some(call.id) {
            call.count_known(known);
        } else {
            // The slot may belong to another principal by now.
            self.engine.known_of_dropped.fetch_add(known as u64, Relaxed);
        }
    }
}

impl Drop for Pinned<'_> {
    #[inline]
    fn drop(&mut self) {
        self.let_go();
    }
}
