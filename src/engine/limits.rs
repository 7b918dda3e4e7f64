//! Stores quotas and key limits, and applies them to principals.
//!
//! Each limit has a default. A principal can have its *own* limits instead. They are part of its
//! value, so setting one creates the principal, and no sweep drops it until they are cleared. Up to
//! `max_principals` principals have own limits, beside as many others.
//!
//! Setting a default can race with creating a principal. One thread stores the default and then
//! looks for principals. The other builds a principal with the defaults that it reads, publishes
//! it, and then checks whether any default has changed. Between its two steps, each thread updates
//! the *change counter* with acquire and release. So the later thread sees what the earlier one has
//! stored, and applies the default.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::principal::{NO_KEY_LIMIT, OwnLimits, PrincipalId, PrincipalValue};
use super::{Engine, Name, Principal};
use crate::ring::Window;
use crate::sync::Ordering::{AcqRel, Acquire, Relaxed};
use crate::sync::{Arc, AtomicU32, AtomicU64, Swap};
use crate::{config::Config, error::ConfigError, quota::Quota};

/// An engine's default limits, and the number of principals that have their own.
pub(super) struct Limits {
    default_quota: Swap<Quota>,
    default_key_limit: Swap<u64>,
    /// The number of principals with own limits. A thread counts a principal before it sets the
    /// first limit. Accesses are relaxed, because the count publishes nothing.
    own_count: AtomicU32,
    /// The change counter: the number of times that a default was set.
    changes: AtomicU64,
}

impl Limits {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            default_quota: Swap::new(config.default_quota()),
            default_key_limit: Swap::new(config.default_key_limit()),
            own_count: AtomicU32::new(0),
            changes: AtomicU64::new(0),
        }
    }

    /// Returns the key limit of a principal with these own limits, or [`NO_KEY_LIMIT`].
    pub(super) fn key_limit(&self, own: OwnLimits) -> u64 {
        own.key_limit.or_else(|| self.default_key_limit.load().as_deref().copied()).unwrap_or(NO_KEY_LIMIT)
    }

    pub(super) fn own_count(&self) -> u32 {
        self.own_count.load(Relaxed)
    }

    /// Counts one more principal with own limits. Returns `false` if there are `max` already.
    pub(super) fn count_own(&self, max: u32) -> bool {
        self.own_count.try_update(Relaxed, Relaxed, |count| (count < max).then_some(count + 1)).is_ok()
    }

    pub(super) fn uncount_own(&self) {
        self.own_count.fetch_sub(1, Relaxed);
    }

    /// Returns the change counter. Call this before reading the defaults for a new principal, and
    /// pass the result to `Engine::list`, which detects a change in between.
    pub(super) fn changes(&self) -> u64 {
        // Acquire: the limits that the caller reads next include every counted change.
        self.changes.load(Acquire)
    }

    /// Adds `count` to the change counter, and returns its previous value.
    fn add_changes(&self, count: u64) -> u64 {
        // A thread that has set a default adds 1, and a thread that has created a principal adds 0.
        // Both acquire and release, so the later thread sees what the earlier one has stored.
        self.changes.fetch_add(count, AcqRel)
    }
}

impl Engine {
    /// Sets the quota of a name, from its next call. `None` means no limit.
    ///
    /// A name with a quota or a key limit of its own keeps a place until both are cleared, also in
    /// a snapshot. It does not count towards `max_principals`. When both are cleared, the place is
    /// free at once. Only a name with active keys or a used quota stays, as an ordinary principal.
    ///
    /// A change does not refill the quota: the name keeps the tokens that its last quota left, even
    /// if it had no limit in between. It starts with the whole burst only if that quota has
    /// refilled, and the name has no active keys or was exempt.
    ///
    /// # Errors
    /// Returns an error if `max_principals` names have limits of their own already, or if there is
    /// no memory for a new principal. While several threads race to set limits of the same name,
    /// that name may count once for each thread.
    pub fn set_quota(&self, name: &str, quota: Option<Quota>, now_ms: u64) -> Result<(), ConfigError> {
        Self::check_time(now_ms)?;
        self.set_own_limits(name.into(), OwnLimits { quota: Some(quota), key_limit: None }, now_ms)
    }

    /// Removes the quota of a name, which puts it back under the default quota.
    pub fn clear_quota(&self, name: &str, now_ms: u64) {
        self.clear_own_limits(name, now_ms, |own| OwnLimits { quota: None, ..own });
    }

    /// Returns whether [`set_quota`](Self::set_quota) has given a principal a quota of its own, or
    /// has exempted it.
    #[must_use]
    pub fn has_own_quota(&self, principal: &Principal) -> bool {
        self.read(principal, 0, |state| state.own_limits().quota.is_some())
    }

    /// Sets the quota of all names that have none of their own.
    /// `None` means no limit.
    ///
    /// This visits every principal. When it returns, the quota applies to all of them.
    pub fn set_default_quota(&self, quota: Option<Quota>, now_ms: u64) {
        self.time.advance(now_ms);
        self.limits.default_quota.store(quota);
        self.apply_defaults();
    }

    /// Limits how many keys of a name may be active at a time. `None` means no limit.
    ///
    /// A key is active while the engine remembers it. It expires one window after its last use, or
    /// up to one layer period sooner. Known keys always pass. A new key is throttled while `limit`
    /// keys are active, and lowering the limit drops no active key. If the name also has a quota, a
    /// new key must pass both.
    ///
    /// [`Stats::live_pids`](crate::Stats::live_pids) counts the active keys. The count is exact for
    /// keys that were recorded while a key limit was set. Keys that the host records with
    /// [`remember`](Self::remember) count, but are never refused.
    ///
    /// No active key is forgotten for lack of memory. If the memory is full, a new key may be
    /// refused although the limit is not reached, and [`refusal`](Self::refusal) gives that reason.
    /// [`Config::memory_for_keys`] tells how much a limit needs.
    ///
    /// Set the limit before the first keys come. A key from before the limit needs new memory at
    /// its next use. If the memory is full then, the key passes, but expires as if it had not been
    /// used.
    ///
    /// # Errors
    /// Returns an error if too many names have their own limits, or the memory is full, like
    /// [`set_quota`](Self::set_quota).
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let engine = Engine::new(Config::builder().window_ms(60_000).build()?);
    /// engine.set_key_limit("alice", Some(1), 0)?;
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.track(&alice, 7, 0), Decision::Admitted);
    /// std::assert_matches!(engine.track(&alice, 8, 0), Decision::Throttled { .. });
    /// assert_eq!(engine.wait_ms(&alice, 0, 0), 60_000);
    /// assert_eq!(engine.track(&alice, 8, 60_000), Decision::Admitted);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn set_key_limit(&self, name: &str, limit: Option<u64>, now_ms: u64) -> Result<(), ConfigError> {
        Self::check_time(now_ms)?;
        let key_limit = Some(limit.unwrap_or(NO_KEY_LIMIT));
        self.set_own_limits(name.into(), OwnLimits { quota: None, key_limit }, now_ms)
    }

    /// Removes the key limit of a name, which puts it back under the default one.
    pub fn clear_key_limit(&self, name: &str, now_ms: u64) {
        self.clear_own_limits(name, now_ms, |own| OwnLimits { key_limit: None, ..own });
    }

    /// Returns whether [`set_key_limit`](Self::set_key_limit) has given a principal a key limit of
    /// its own, or has exempted it.
    #[must_use]
    pub fn has_own_key_limit(&self, principal: &Principal) -> bool {
        self.read(principal, 0, |state| state.own_limits().key_limit.is_some())
    }

    /// Sets the key limit of all names that have none of their own.
    /// `None` means no limit.
    ///
    /// This visits every principal. When it returns, the limit applies to all of them.
    pub fn set_default_key_limit(&self, limit: Option<u64>, now_ms: u64) {
        self.time.advance(now_ms);
        self.limits.default_key_limit.store(limit);
        self.apply_defaults();
    }

    /// Returns the key limit that applies to a principal, or `None` if it has no limit.
    #[must_use]
    pub fn key_limit(&self, principal: &Principal) -> Option<u64> {
        #[expect(clippy::redundant_closure_for_method_calls, reason = "lifetimes differ")]
        self.read(principal, 0, |state| state.key_limit())
    }

    /// Gives a name the limits that are set in `limits`, and creates its principal if that is
    /// missing. Fails if too many principals have own limits, or there is no memory for a new one.
    pub(crate) fn set_own_limits(
        &self,
        name: Name<'_>,
        limits: OwnLimits,
        now_ms: u64,
    ) -> Result<(), ConfigError> {
        self.time.advance(now_ms);
        // Count the principal first, so that racing threads cannot exceed the maximum together.
        let is_counted = self.limits.count_own(self.config.max_principals());
        // Returns whether the principal had own limits before, or `None` for a stale handle.
        let set = |id| {
            self.change(id, |next, window| {
                let before = next.own_limits();
                if is_counted || before.any() {
                    self.set_limits(next, limits.or(before), window);
                }
                Some(before.any())
            })
        };
        // `had_own` is `None` if the name has no principal, and has not got one.
        let had_own = loop {
            let id = if is_counted {
                self.retry_with_sweep(|| self.add(name, limits).ok_or(())).ok()
            } else {
                self.registry.find(name.text())
            };
            match id.map(set) {
                // A sweep has dropped the principal meanwhile, so try again.
                Some(None) => {}
                had_own => break had_own.flatten(),
            }
        };
        match had_own {
            // The principal has got its first own limit, so the count stays.
            Some(false) if is_counted => Ok(()),
            _ => {
                if is_counted {
                    self.limits.uncount_own();
                }
                // A principal that had own limits before was counted then, and needs no room.
                (had_own == Some(true)).then_some(()).ok_or_else(|| self.too_many_names())
            }
        }
    }

    /// Replaces a name's own limits by the result of `clear`. If none is left and the principal is
    /// not in use, that frees its place.
    fn clear_own_limits(&self, name: &str, now_ms: u64, clear: impl Fn(OwnLimits) -> OwnLimits) {
        self.time.advance(now_ms);
        let Some(id) = self.registry.find(name) else { return };
        let has_lost_all = self.change(id, |next, window| {
            let before = Some(next.own_limits()).filter(|&own| clear(own) != own)?;
            self.set_limits(next, clear(before), window);
            Some(!clear(before).any())
        });
        if has_lost_all == Some(true) {
            self.limits.uncount_own();
            self.drop_if_unused(id);
        }
    }

    fn apply_defaults(&self) {
        self.limits.add_changes(1);
        self.registry.handles().for_each(|id| self.apply_limits(id));
    }

    fn too_many_names(&self) -> ConfigError {
        let names = self.config.max_principals();
        let memory = match self.config.memory_limit {
            Some(bytes) => format!("half of max_memory_bytes = {bytes}"),
            None => "the system's memory".to_owned(),
        };
        ConfigError {
            field: "names with their own limits",
            value: "too many".to_owned(),
            range: format!("at most max_principals = {names}, and fit into {memory}"),
        }
    }

    /// Finishes the creation of a principal: applies any defaults that have changed meanwhile, and
    /// then lets callers get its `PrincipalId`.
    ///
    /// `changes` is the change counter from before this thread built the principal, or `None` if
    /// another thread built it.
    pub(super) fn list(&self, id: PrincipalId, changes: Option<u64>) {
        // A search by name must find the principal already, so that a thread which sets a default
        // after this check cannot miss it.
        if Some(self.limits.add_changes(0)) != changes {
            self.apply_limits(id);
        }
        if let Some(slot) = self.registry.slot(id) {
            slot.list(id);
        }
    }

    /// Gives a principal the defaults that now apply.
    fn apply_limits(&self, id: PrincipalId) {
        // `change` loads the principal, runs this closure on a copy, and installs the copy by
        // compare-and-swap. The defaults and the time are read after that load. Install the copy
        // even if its limits are unchanged: a racing thread may have read older defaults, and its
        // compare-and-swap must fail.
        self.change(id, |next, window| {
            self.set_limits(next, next.own_limits(), window);
            Some(())
        });
    }

    /// Applies its `own` limits, and otherwise the defaults, to the principal `next`, which no
    /// other thread can see yet.
    pub(super) fn set_limits(&self, next: &mut PrincipalValue, own: OwnLimits, window: Window) {
        let quota = own.quota.unwrap_or_else(|| self.limits.default_quota.load().as_deref().copied());
        // If the last quota has refilled, two kinds of principal start the next one with its whole
        // burst: one without active keys, and one without a quota. A sweep or a restore may replace
        // their limiter by a new one at any time, and no answer may depend on whether it has.
        if next.keys.live_count(window) == 0 || next.quota_state.quota().is_none() {
            next.quota_state.renew_if_full(window.now_ms);
        }
        next.key_limit = self.limits.key_limit(own);
        next.has_own_quota = own.quota.is_some();
        next.has_own_key_limit = own.key_limit.is_some();
        if let Some(table) = &mut next.keys.table {
            table.grow_to_prepaid(next.key_limit, &self.budget, window);
        }
        let config = self.config.limiter_config();
        let now_ms = window.now_ms;
        next.quota_state = next.quota_state.changed(quota, config, now_ms);
        if let Some(sources) = &mut next.sources {
            let period_ms = next.quota_state.period_ms(config.window_ms);
            Arc::make_mut(sources).decay = sources.decay.with_period(period_ms, now_ms);
        }
    }
}
