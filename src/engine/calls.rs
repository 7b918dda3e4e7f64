//! The public calls about keys. decide.rs has what they share.

use super::admit::{Ask, Outcome};
use super::keys::{Added, Destination, Found};
use super::principal::{Principal, PrincipalId};
use super::Engine;
use crate::decision::{Decision, Refusal, Touch};
use crate::quota::SourceCount;
use crate::ring::key_of;
use std::cell::Cell;

impl Engine {
    /// Turns bytes into a key or a source: a session, a series, a device's name or an address.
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

    /// Decides about one key. Remembers an admitted key, and records a known one again when due.
    ///
    /// Wait-free for most known keys, and otherwise lock-free: see
    /// [Progress](crate::engine_guide#progress).
    #[inline]
    pub fn track(&self, id: PrincipalId, key: u64, now_ms: u64) -> Decision {
        self.ask(id, key, Ask::Charge { source: None }, now_ms, Outcome::decision)
    }

    /// Decides about one key that comes from a source within the principal.
    ///
    /// A source is any 64-bit number, such as a hash of the caller's address. Sources share the
    /// principal's quota. The more new keys a source brought recently, the more tokens it has to
    /// leave for the others. A source that brought none is refused only when all tokens are gone.
    ///
    /// To make that possible, the bucket holds up to twice as much. One source alone can have what
    /// [`Quota::capacity`](crate::Quota::capacity) allows at once, and all sources together twice
    /// that. The rate is the same. With [`Limiter::Windowed`](crate::Limiter::Windowed) sources are
    /// counted, but not held back.
    ///
    /// Under a key limit, a source leaves as many places free as it brought keys recently, up to a
    /// tenth of the limit. A source that has always been alone may fill the limit.
    ///
    /// [`track`](Self::track) answers as if no call named a source.
    #[inline]
    pub fn track_from(&self, id: PrincipalId, source: u64, key: u64, now_ms: u64) -> Decision {
        self.ask(id, key, Ask::Charge { source: Some(source) }, now_ms, Outcome::decision)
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
        self.ask(id, key, Ask::Touch, now_ms, Outcome::touch)
    }

    /// Records a key without charging it, because the host knows it already.
    ///
    /// Returns [`Decision::Known`] or [`Decision::Stale`]. The call only counts in
    /// [`Stats::re_recorded`](crate::Stats::re_recorded), since it decides nothing. Without a key
    /// limit, a call of `track` that is already under way may still be charged for the key.
    pub fn remember(&self, id: PrincipalId, key: u64, now_ms: u64) -> Decision {
        self.ask(id, key, Ask::Record, now_ms, Outcome::decision)
    }

    /// Ends an active key, such as a session at its logout. Its place under the key limit is free
    /// at once. The quota gets no token back.
    ///
    /// Returns `false` if it did nothing: the key is not active, the handle is stale, or the key is
    /// in a Bloom filter, which can't forget one key. Only a principal that had more than 64 keys
    /// without a key limit has such a filter.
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
        self.time.advance(now_ms);
        let key = self.hashed(key);
        let has_table = Cell::new(false);
        let sealed_page = Cell::new(None);
        let without_key = |old: &Principal| {
            old.catch_up(old.tallied());
            has_table.set(old.keys.has_table());
            if !old.keys.can_end(key, self.window(self.time.latest_ms())) {
                return None;
            }
            if let Some(page) = old.keys.table().and_then(|table| table.sealed_page_of(key.hash)) {
                sealed_page.set(Some(page));
                return None;
            }
            let mut next = old.successor();
            next.keys.end(key);
            Some(next)
        };
        while !self.registry.change(id, without_key) {
            let Some(page) = sealed_page.take() else { return false };
            self.rebuild(id, &page);
        }
        // The quick test of a known key reads only the table's words.
        if has_table.get() {
            self.registry.peek(id, |principal| principal.keys.settle());
        }
        true
    }

    /// Returns why [`track`](Self::track) would refuse a key, or with a source
    /// [`track_from`](Self::track_from). Changes nothing.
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
        let window = self.window(self.time.at(now_ms));
        let key = self.hashed(key);
        let reason = |principal: &Principal| {
            let keys = &principal.keys;
            if keys.find(key, window) != Found::Absent {
                return None;
            }
            if let Some(refusal) = principal.refusal(source, window) {
                return Some(refusal);
            }
            if !principal.has_key_limit() || !self.shortage.is_fresh(window.now_ms) {
                return None;
            }
            let need = keys.need_for(key.hash, principal.key_limit, window)?;
            let lacks_page = !self.budget.has_free(need.least_bytes());
            let destination = keys.exact_destination(key, Added::default(), window, lacks_page);
            (destination == Some(Destination::Nowhere)).then_some(Refusal::Memory)
        };
        let slot = self.registry.slot(id)?;
        let checked = |principal: &Principal| {
            // A copy has no tally, which could take the key between the search and the limits.
            let refusal = reason(&principal.with(principal.tallied()))?;
            Some((refusal, slot.agrees_with_table(principal)))
        };
        loop {
            let (refusal, holds) = self.registry.peek(id, checked).flatten()?;
            if holds {
                return Some(refusal);
            }
        }
    }

    /// Returns `true` if [`track`](Self::track) would answer Known, and `false` for a stale handle.
    /// Changes nothing. Wait-free on most processors: see
    /// [Progress](crate::engine_guide#progress).
    #[must_use]
    pub fn contains(&self, id: PrincipalId, key: u64, now_ms: u64) -> bool {
        let window = self.window(self.time.at(now_ms));
        let key = self.hashed(key);
        let is_known = |principal: &Principal| principal.keys.find(key, window) != Found::Absent;
        self.registry.peek(id, is_known).unwrap_or(false)
    }

    /// Returns the milliseconds until [`track`](Self::track) would admit a new key.
    ///
    /// 0 means at once, and `None` a stale handle. The result assumes that `ahead` other new keys
    /// are admitted first, and that no more come. Under a key limit, it also assumes that the
    /// live keys do not come again, and that there is memory. Nothing is charged or counted.
    /// Wait-free on most processors: see [Progress](crate::engine_guide#progress).
    #[must_use]
    pub fn wait_ms(&self, id: PrincipalId, ahead: u32, now_ms: u64) -> Option<u64> {
        let window = self.window(self.time.at(now_ms));
        self.registry.peek(id, |principal| principal.wait_ms(None, ahead, window))
    }

    /// Returns the milliseconds until [`track_from`](Self::track_from) would admit a new key.
    ///
    /// Like [`wait_ms`](Self::wait_ms), but the `ahead` others come from the same source. If there
    /// are any, or under a key limit, the result is an estimate.
    #[must_use]
    pub fn wait_ms_from(&self, id: PrincipalId, source: u64, ahead: u32, now_ms: u64) -> Option<u64> {
        let window = self.window(self.time.at(now_ms));
        self.registry.peek(id, |principal| principal.wait_ms(Some(source), ahead, window))
    }

    /// Returns the sources that brought most of a principal's new keys, the heaviest first, or
    /// `None` for a stale handle.
    ///
    /// Only admitted keys count. A count falls to 1/e in the time in which the quota's burst
    /// refills. Without a quota, and with [`Limiter::Windowed`](crate::Limiter::Windowed), that
    /// time is a window. At most 64 sources are counted. Those below half a key are left out.
    #[must_use]
    pub fn sources(&self, id: PrincipalId, now_ms: u64) -> Option<Vec<SourceCount>> {
        let now_ms = self.time.at(now_ms);
        self.registry.with(id, |principal| match &principal.sources {
            Some(sources) => {
                sources.counts.heaviest(principal.gate.period_ms(self.config.window_ms()), now_ms)
            }
            None => Vec::new(),
        })
    }
}
