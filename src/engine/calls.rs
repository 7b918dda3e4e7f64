//! The public calls about keys. admit/ has the code that they share.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::keys::EXACT_KEYS;
use super::principal::{Operation, PrincipalValue, State};
use super::{Engine, Principal};
use crate::decision::{Decision, ForgetError, Refusal, Touch};
use crate::quota::SourceCount;
use crate::ring::{HashedKey, key_of};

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
    /// let engine = Engine::new(Config::builder().build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.track(&alice, engine.key_of(b"phone"), 0), Decision::Admitted);
    /// assert_eq!(engine.track(&alice, engine.key_of(b"phone"), 0), Decision::Known);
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
    #[inline(always)]
    pub fn track(&self, principal: &Principal, key: u64, now_ms: u64) -> Decision {
        self.decide_one(principal, key, Operation::Charge { source: None }, now_ms, |outcome, spread| {
            self.decision(outcome, spread)
        })
    }

    /// Decides about one key like [`track`](Self::track), and shares the principal's limits fairly
    /// among its sources.
    ///
    /// A source is any 64-bit number, such as a hash of the caller's address. Sources share the
    /// principal's quota. The more new keys a source brought recently, the more tokens it has to
    /// leave for the others. A source that brought none is refused only when all tokens are gone.
    ///
    /// The tokens that are left for others are extra: the token bucket holds up to twice its usual
    /// capacity, and refills at the usual rate. So one source can bring
    /// [`Quota::capacity`](crate::Quota::capacity) new keys at once, and all sources together twice
    /// as many. With [`Limiter::Windowed`](crate::Limiter::Windowed), each source's keys are
    /// counted, but no source has to leave tokens.
    ///
    /// A source must also leave a part of the key limit to the others. If it recently brought `n`
    /// keys, its limit is lower by `min(n, limit / 10)`. A principal's only source so far may fill
    /// the whole limit.
    ///
    /// A key is counted for its source just after it is admitted. So racing calls of one source may
    /// each pass its share by one key. The tokens and the key limit stay exact.
    ///
    /// These rules do not apply to [`track`](Self::track), which answers as if there were no
    /// sources.
    #[inline]
    pub fn track_from(&self, principal: &Principal, source: u64, key: u64, now_ms: u64) -> Decision {
        self.decide_one(
            principal,
            key,
            Operation::Charge { source: Some(source) },
            now_ms,
            |outcome, spread| self.decision(outcome, spread),
        )
    }

    /// Looks for a key, but does not admit it if it is new.
    ///
    /// Use it to run a check of your own before a new key is charged. After [`Touch::New`], call
    /// [`track`](Self::track) to charge the key, or [`remember`](Self::remember) to record it for
    /// free.
    ///
    /// Touching a known key keeps it known. The call is wait-free for most known keys, and
    /// otherwise lock-free.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine, Touch};
    ///
    /// let engine = Engine::new(Config::builder().build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.touch(&alice, 7, 0), Touch::New);
    /// // The host finds the key in its own records, so it must not be charged.
    /// assert_eq!(engine.remember(&alice, 7, 0), Decision::Known);
    /// assert_eq!(engine.touch(&alice, 7, 0), Touch::Known);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[inline(always)]
    pub fn touch(&self, principal: &Principal, key: u64, now_ms: u64) -> Touch {
        self.decide_one(principal, key, Operation::Touch, now_ms, |outcome, _| outcome.touch())
    }

    /// Records a key without charging it, because the host knows it already.
    ///
    /// Returns [`Decision::Known`], or [`Decision::Throttled`] for [`Refusal::Overflow`] and
    /// [`Refusal::Time`]. The statistics count the key neither as known nor as admitted: only
    /// [`Stats::re_recorded`](crate::Stats::re_recorded) can rise.
    ///
    /// If the principal has no key limit, a concurrent `track` of the same key may still be
    /// charged.
    pub fn remember(&self, principal: &Principal, key: u64, now_ms: u64) -> Decision {
        self.decide_one(principal, key, Operation::Remember, now_ms, |outcome, spread| {
            self.decision(outcome, spread)
        })
    }

    /// Removes an active key, such as a session at its logout. The key stops counting towards the
    /// key limit at once. The quota gets no token back.
    ///
    /// Returns whether the key was active.
    ///
    /// # Errors
    /// Returns an error if the principal has no key limit, because its keys then go into Bloom
    /// filters, which can't forget one key. A key that is there when a limit comes gives an error
    /// until it expires. A time above [`MAX_TIME_MS`](Self::MAX_TIME_MS) is an error, too.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let engine = Engine::new(Config::builder().default_key_limit(Some(1)).build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.track(&alice, 7, 0), Decision::Admitted);
    /// assert!(engine.forget(&alice, 7, 0)?);
    /// assert_eq!(engine.track(&alice, 8, 0), Decision::Admitted);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn forget(&self, principal: &Principal, key: u64, now_ms: u64) -> Result<bool, ForgetError> {
        if now_ms > Self::MAX_TIME_MS {
            return Err(ForgetError::Time);
        }
        let load_current = |id| {
            let slot = self.registry.slot(id)?;
            let loaded = slot.load();
            (loaded.as_deref()?.id() == id).then_some((id, slot, loaded))
        };
        let load = || self.with_handle(principal, load_current);
        match self.end(load, self.hashed(key), now_ms) {
            Some(result) => result,
            // A principal without a place has no keys. It fails alike, so that the error does not
            // depend on when a sweep ran.
            None if self.key_limit(principal).is_none() => Err(ForgetError::NoKeyLimit),
            None => Ok(false),
        }
    }

    /// Returns why [`track`](Self::track) would refuse a key. With a `source`, it answers for
    /// [`track_from`](Self::track_from) instead. Changes nothing.
    ///
    /// Ask after [`Decision::Throttled`], with the same arguments. If both the quota and the key
    /// limit refuse, the result is the one with the longer wait. `None` means that the key would
    /// pass by now.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine, Refusal};
    ///
    /// let engine = Engine::new(Config::builder().default_key_limit(Some(0)).build()?);
    /// let alice = engine.intern("alice", 0);
    /// std::assert_matches!(engine.track(&alice, 7, 0), Decision::Throttled { .. });
    /// assert_eq!(engine.refusal(&alice, None, 7, 0), Some(Refusal::KeyLimit));
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[must_use]
    pub fn refusal(
        &self,
        principal: &Principal,
        source: Option<u64>,
        key: u64,
        now_ms: u64,
    ) -> Option<Refusal> {
        if now_ms > Self::MAX_TIME_MS {
            return Some(Refusal::Time);
        }
        let key = self.hashed(key);
        self.read(principal, now_ms, |state| {
            if !state.is_published() && !self.has_room_for(principal.name(), state.window.now_ms) {
                Some(Refusal::Overflow)
            } else if state.contains(key, state.window) {
                None
            } else {
                state.refusal(source).or_else(|| self.refusal_for_memory(state, key))
            }
        })
    }

    /// Returns whether a name without a place would get a slot and memory now.
    fn has_room_for(&self, name: &str, now_ms: u64) -> bool {
        let bytes = PrincipalValue::bytes_for(name, EXACT_KEYS as u8, &self.config);
        let has_slot = self.principal_count() < self.config.max_principals() + self.limits.own_count();
        // A full memory makes room by evicting layers, unless that has just failed.
        has_slot
            && self.names_budget.has_free(bytes)
            && (self.budget.has_free(bytes) || !self.shortage.is_fresh(now_ms))
    }

    /// Returns [`Refusal::Memory`] if all of these hold:
    ///
    /// - The principal's hash table of keys must grow to take the key.
    /// - The memory for that growth is not free.
    /// - Some call has failed to get memory within the last second.
    fn refusal_for_memory(&self, view: &State<'_>, key: HashedKey) -> Option<Refusal> {
        let key_limit = view.key_limit().filter(|_| self.shortage.is_fresh(view.window.now_ms))?;
        let need = view.table()?.plan_rebuild(key.hash, key_limit, view.window)?;
        (!self.budget.has_free(need.small.extra_bytes)).then_some(Refusal::Memory)
    }

    /// Returns whether [`track`](Self::track) would answer Known. Changes nothing. Wait-free on
    /// most processors: see [Progress](crate::engine_guide#progress).
    ///
    /// At a time above [`MAX_TIME_MS`](Self::MAX_TIME_MS), no key is known.
    #[must_use]
    pub fn contains(&self, principal: &Principal, key: u64, now_ms: u64) -> bool {
        if now_ms > Self::MAX_TIME_MS {
            return false;
        }
        let window = self.window(self.time.at(now_ms));
        self.with_handle(principal, |id| self.view(id, |view| view.contains(self.hashed(key), window)))
            == Some(true)
    }

    /// Returns the milliseconds until [`track`](Self::track) would admit a new key.
    ///
    /// Returns 0 if a key would be admitted now. `ahead` is the number of other new keys that will
    /// be admitted first.
    ///
    /// The result assumes that no further keys come. Under a key limit, it also assumes that no
    /// active key is used again, and that there is room for the principal and its key.
    ///
    /// Nothing is charged or counted. Wait-free on most processors: see
    /// [Progress](crate::engine_guide#progress).
    #[must_use]
    pub fn wait_ms(&self, principal: &Principal, ahead: u32, now_ms: u64) -> u64 {
        self.read(principal, now_ms, |state| state.wait_ms(None, ahead))
    }

    /// Returns the milliseconds until [`track_from`](Self::track_from) would admit a new key.
    ///
    /// `ahead` is the number of other new keys from `source` that will be admitted first. The
    /// result is an estimate if `ahead` is above 0, or if the principal has a key limit. Otherwise
    /// this works like [`wait_ms`](Self::wait_ms).
    #[must_use]
    pub fn wait_ms_from(&self, principal: &Principal, source: u64, ahead: u32, now_ms: u64) -> u64 {
        self.read(principal, now_ms, |state| state.wait_ms(Some(source), ahead))
    }

    /// Returns a principal's sources, each with its count of recently admitted keys, the highest
    /// count first.
    ///
    /// At most 64 sources are counted, and those with a count below 0.5 are left out.
    ///
    /// The counts decay exponentially. A count falls to 1/e in the time that the quota takes to
    /// refill [`Quota::capacity`](crate::Quota::capacity) tokens. Without a quota, or with
    /// [`Limiter::Windowed`](crate::Limiter::Windowed), it falls to 1/e in one window.
    #[must_use]
    pub fn sources(&self, principal: &Principal, now_ms: u64) -> Vec<SourceCount> {
        let now_ms = self.time.at(now_ms);
        let sources = self.with_handle(principal, |id| self.copy_of(id)).and_then(|value| value.sources);
        sources.map_or(Vec::new(), |sources| sources.counts().heaviest(sources.decay.at(now_ms)))
    }
}
