//! The public calls about keys. admit/ has the code that they share.
//!
//! The *host* is the program that calls the engine. A *principal* owns keys and limits, and a
//! *handle* ([`PrincipalId`]) stands for it. The handle is *stale* once the principal has been
//! dropped. A *source* is one of several callers that share a principal.
//!
//! A key is *known* (or *active*, or *live*) while the engine remembers it: for up to a *window*
//! after its last use. To keep a key known, a call records it again once in each *layer period*,
//! which is a fraction of the window. A new key is *charged* one token of the principal's quota. A
//! *key limit* is the maximum number of a principal's active keys.

use super::principal::{Operation, PrincipalId, View};
use super::Engine;
use crate::decision::{Decision, Refusal, Touch};
use crate::quota::SourceCount;
use crate::ring::{key_of, HashedKey};

/// The maximum number of times that [`Engine::wait_ms`] reads a principal that other threads keep
/// changing. It then answers from the last reading, so that it stays wait-free.
const MAX_WAIT_MS_TRIES: u32 = 16;

impl Engine {
    /// Hashes bytes, such as a session ID, a device's name or an address, into a key or a source.
    ///
    /// It uses the engine's secret seed, so strangers can't make two strings collide. A restored
    /// engine has the same seed, and gives the same keys. Wait-free.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.track(alice, engine.key_of(b"phone"), 0), Decision::Admitted);
    /// assert_eq!(engine.track(alice, engine.key_of(b"phone"), 0), Decision::Known);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[must_use]
    pub fn key_of(&self, bytes: &[u8]) -> u64 {
        key_of(bytes, self.config.seed())
    }

    /// Decides whether one key is known, admitted or throttled. Remembers an admitted key, and
    /// records a known one again once in each layer period.
    ///
    /// Wait-free for most known keys, and otherwise lock-free: see
    /// [Progress](crate::engine_guide#progress).
    #[inline]
    pub fn track(&self, id: PrincipalId, key: u64, now_ms: u64) -> Decision {
        self.decide_one(id, key, Operation::Charge { source: None }, now_ms, |outcome, spread| {
            self.decision(outcome, spread)
        })
    }

    /// Like [`track`](Self::track), for a key that comes from a source within the principal.
    ///
    /// A source is any 64-bit number, such as a hash of the caller's address. Sources share the
    /// principal's quota. The more new keys a source brought recently, the more tokens it has to
    /// leave for the others. A source that brought none is refused only when all tokens are gone.
    ///
    /// To make that possible, the token bucket holds up to twice its usual capacity. One source
    /// alone can bring [`Quota::capacity`](crate::Quota::capacity) new keys at once. All sources
    /// together can bring twice as many. The refill rate does not change. With
    /// [`Limiter::Windowed`](crate::Limiter::Windowed) sources are counted, but not held back.
    ///
    /// A key limit is shared in a similar way. If a source recently brought `n` keys, its limit is
    /// lower by `min(n, limit / 10)`. A source that has always been alone may fill the limit.
    ///
    /// [`track`](Self::track) answers as if no call named a source.
    #[inline]
    pub fn track_from(&self, id: PrincipalId, source: u64, key: u64, now_ms: u64) -> Decision {
        self.decide_one(id, key, Operation::Charge { source: Some(source) }, now_ms, |outcome, spread| {
            self.decision(outcome, spread)
        })
    }

    /// Looks for a key, but does not admit it if it is new.
    ///
    /// This is for hosts that check something else before a key is charged. After [`Touch::New`]
    /// they go on with [`track`](Self::track) or [`remember`](Self::remember). A known key is
    /// recorded again when that is due. Wait-free or lock-free, like `track`.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine, Touch};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.touch(alice, 7, 0), Touch::New);
    /// // The host finds the key in its own records, so it must not be charged.
    /// assert_eq!(engine.remember(alice, 7, 0), Decision::Known);
    /// assert_eq!(engine.touch(alice, 7, 0), Touch::Known);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[inline]
    pub fn touch(&self, id: PrincipalId, key: u64, now_ms: u64) -> Touch {
        self.decide_one(id, key, Operation::Touch, now_ms, |outcome, _| outcome.touch())
    }

    /// Records a key without charging it, because the host knows it already.
    ///
    /// Returns [`Decision::Known`] or [`Decision::Stale`]. The call decides nothing, so
    /// [`Stats::re_recorded`](crate::Stats::re_recorded) is the only counter that it raises.
    ///
    /// A concurrent `track` of the same key may still be charged. That race exists only for a
    /// principal without a key limit.
    pub fn remember(&self, id: PrincipalId, key: u64, now_ms: u64) -> Decision {
        self.decide_one(id, key, Operation::Remember, now_ms, |outcome, spread| {
            self.decision(outcome, spread)
        })
    }

    /// Ends an active key, such as a session at its logout. The key stops counting towards the key
    /// limit at once. The quota gets no token back.
    ///
    /// Returns `false` if it did nothing: the key is not active, the handle is stale, or the key is
    /// in a Bloom filter, which can't forget one key. A principal gets such a filter only if it
    /// exceeds 64 keys while it has no key limit.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).default_key_limit(Some(1)).build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.track(alice, 7, 0), Decision::Admitted);
    /// assert!(engine.forget(alice, 7, 0));
    /// assert_eq!(engine.track(alice, 8, 0), Decision::Admitted);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn forget(&self, id: PrincipalId, key: u64, now_ms: u64) -> bool {
        let load = || self.registry.slot(id).map(|slot| (id, slot, slot.load()));
        self.end(load, self.hashed(key), now_ms)
    }

    /// Returns why [`track`](Self::track) would refuse a key, or, if there is a `source`, why
    /// [`track_from`](Self::track_from) would. Changes nothing.
    ///
    /// Ask after [`Decision::Throttled`], with the same arguments. If both the quota and the key
    /// limit refuse, the result is the one with the longer wait. `None` means that the key would
    /// pass by now, or that the handle is stale.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine, Refusal};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).default_key_limit(Some(0)).build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert!(matches!(engine.track(alice, 7, 0), Decision::Throttled { .. }));
    /// assert_eq!(engine.refusal(alice, None, 7, 0), Some(Refusal::KeyLimit));
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[must_use]
    pub fn refusal(&self, id: PrincipalId, source: Option<u64>, key: u64, now_ms: u64) -> Option<Refusal> {
        let key = self.hashed(key);
        self.retry(id, self.time.at(now_ms), |view| {
            if view.contains(key, view.window) {
                return Some(None);
            }
            let refusal = view.refusal(source).or_else(|| self.refusal_for_memory(view, key));
            view.is_consistent().then_some(refusal)
        })?
    }

    /// Returns [`Refusal::Memory`] if all of these hold:
    ///
    /// - The principal's hash table of keys must grow to take the key.
    /// - The memory for that growth is not free.
    /// - Some call has failed to get memory within the last second.
    fn refusal_for_memory(&self, view: &View<'_>, key: HashedKey) -> Option<Refusal> {
        let key_limit = view.key_limit().filter(|_| self.shortage.is_fresh(view.window.now_ms))?;
        let need = view.table()?.plan_rebuild(key.hash, key_limit, view.window)?;
        (!self.budget.has_free(need.small.extra_bytes)).then_some(Refusal::Memory)
    }

    /// Returns whether [`track`](Self::track) would answer Known. Returns `false` for a stale
    /// handle. Changes nothing. Wait-free on most processors: see
    /// [Progress](crate::engine_guide#progress).
    #[must_use]
    pub fn contains(&self, id: PrincipalId, key: u64, now_ms: u64) -> bool {
        let window = self.window(self.time.at(now_ms));
        self.view(id, |view| view.contains(self.hashed(key), window)) == Some(true)
    }

    /// Returns the milliseconds until [`track`](Self::track) would admit a new key.
    ///
    /// 0 means at once, and `None` a stale handle. The result assumes that `ahead` other new keys
    /// are admitted first, and that no more come. Under a key limit, it also assumes that no active
    /// key is used again, and that there is memory to store the new key. Nothing is charged or
    /// counted. Wait-free on most processors: see [Progress](crate::engine_guide#progress).
    #[must_use]
    pub fn wait_ms(&self, id: PrincipalId, ahead: u32, now_ms: u64) -> Option<u64> {
        self.wait(id, None, ahead, now_ms)
    }

    /// Returns the milliseconds until [`track_from`](Self::track_from) would admit a new key.
    ///
    /// Like [`wait_ms`](Self::wait_ms), but the `ahead` other keys come from the same source. The
    /// result is an estimate if `ahead` is above 0, or if the principal has a key limit.
    #[must_use]
    pub fn wait_ms_from(&self, id: PrincipalId, source: u64, ahead: u32, now_ms: u64) -> Option<u64> {
        self.wait(id, Some(source), ahead, now_ms)
    }

    fn wait(&self, id: PrincipalId, source: Option<u64>, ahead: u32, now_ms: u64) -> Option<u64> {
        let mut tries = 0;
        self.retry(id, self.time.at(now_ms), |view| {
            tries += 1;
            let wait_ms = view.wait_ms(source, ahead);
            (view.is_consistent() || tries == MAX_WAIT_MS_TRIES).then_some(wait_ms)
        })
    }

    /// Returns the sources that brought most of a principal's new keys, the heaviest first, or
    /// `None` for a stale handle.
    ///
    /// Only admitted keys count. A count decays exponentially, to 1/e in the time that the quota
    /// takes to refill [`Quota::capacity`](crate::Quota::capacity) tokens. Without a quota, and
    /// with [`Limiter::Windowed`](crate::Limiter::Windowed), that time is a window. At most 64
    /// sources are counted. Sources whose count has decayed below 0.5 are left out.
    #[must_use]
    pub fn sources(&self, id: PrincipalId, now_ms: u64) -> Option<Vec<SourceCount>> {
        let now_ms = self.time.at(now_ms);
        self.copy_of(id).map(|principal| match &principal.sources {
            Some(sources) => {
                sources.counts.heaviest(principal.quota_state.period_ms(self.config.window_ms()), now_ms)
            }
            None => Vec::new(),
        })
    }
}
