//! Stores quotas and key limits, and applies them to principals.
//!
//! Each limit has a default. A name can have its *own* limits, even while its principal does not
//! exist.
//!
//! Setting a limit can race with creating a principal. One thread stores the limit and then looks
//! for its principals. The other builds a principal with the limits that it reads, publishes it,
//! and then checks whether any limit has changed. Between its two steps, each thread updates the
//! *change counter* with acquire and release. So the later thread sees what the earlier one has
//! stored, and applies the limit.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

mod names;
mod reserved;

pub(super) use reserved::ReservedForLimits;

use super::principal::{PrincipalId, PrincipalValue, NO_KEY_LIMIT};
use super::{Engine, Principal};
use crate::memory::{Budget, NameMemory, Reservation};
use crate::ring::Window;
use crate::sync::Ordering::{AcqRel, Acquire, Relaxed};
use crate::sync::{Arc, AtomicU64, Swap};
use crate::{config::Config, error::ConfigError, quota::Quota};
use names::NameMap;

/// The bytes reserved for each name that has its own limits, in addition to the name's length. They
/// cover the name's entry in the map.
const NAME_ENTRY_BYTES: u64 = 256;

/// The limits that were set for one name. A field that is `None` means that the default applies.
#[derive(Clone, Copy, Default, PartialEq)]
struct OwnLimits {
    /// The name's own quota. `Some(None)` means no quota, even if there is a default.
    quota: Option<Option<Quota>>,
    key_limit: Option<u64>,
}

/// The limits that apply to one name: its own where it has them, and otherwise the defaults.
#[derive(Clone, Copy)]
pub(super) struct EffectiveLimits {
    pub(super) quota: Option<Quota>,
    pub(super) key_limit: u64,
    is_own_quota: bool,
    is_own_key_limit: bool,
}

impl EffectiveLimits {
    pub(super) fn is_own(self) -> bool {
        self.is_own_quota || self.is_own_key_limit
    }
}

#[derive(Clone)]
struct NameEntry {
    limits: OwnLimits,
    /// This entry's share of the engine's memory and of the allowed number of entries. When the
    /// name's limits change, the new entry keeps the same reservation.
    reservation: Arc<NameReservation>,
}

/// What one [`NameEntry`] reserves: its memory, and one place in the limited number of entries.
struct NameReservation {
    _name_count: Reservation,
    memory: NameMemory,
}

/// An engine's default limits, and the own limits of names.
pub(super) struct Limits {
    default_quota: Swap<Quota>,
    default_key_limit: Swap<u64>,
    /// The own limits of each name that has any. An entry stays when the name's principal is
    /// dropped.
    own: NameMap<NameEntry>,
    /// Counts the names that have their own limits, up to the setting `max_principals`. This
    /// `Budget` counts names, not bytes.
    name_count: Budget,
    /// The change counter: the number of times that any limit was set or cleared.
    changes: AtomicU64,
    /// Memory that was set aside when this engine was loaded from a snapshot. A snapshot omits the
    /// own limits of names, so the host needs this memory to set them again.
    pub(super) reserved: Option<ReservedForLimits>,
}

impl Limits {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            default_quota: Swap::new(config.default_quota()),
            default_key_limit: Swap::new(config.default_key_limit()),
            own: NameMap::new(config.max_principals(), config.seed()),
            name_count: Budget::new(config.max_principals().into()),
            changes: AtomicU64::new(0),
            reserved: None,
        }
    }

    /// Returns the bytes that an engine which loads a snapshot of this one must set aside, so that
    /// the host can set the own limits of names again. These are the bytes that those limits take
    /// now, and those that are still set aside for them.
    pub(super) fn bytes_to_save(&self, window: Window) -> u64 {
        let unexpired = self.reserved.as_ref().filter(|reserved| window.is_live(reserved.restored_ms));
        unexpired.map_or(0, |reserved| reserved.memory.bytes())
            + self.own.sum(|entry| entry.reservation.memory.bytes())
    }

    pub(super) fn of(&self, name: &str) -> EffectiveLimits {
        self.or_defaults(self.own.get(name, |entry| entry.limits).unwrap_or_default())
    }

    pub(super) fn defaults(&self) -> EffectiveLimits {
        self.or_defaults(OwnLimits::default())
    }

    fn or_defaults(&self, own: OwnLimits) -> EffectiveLimits {
        let key_limit = own.key_limit.or_else(|| self.default_key_limit.load().as_deref().copied());
        EffectiveLimits {
            quota: own.quota.unwrap_or_else(|| self.default_quota.load().as_deref().copied()),
            key_limit: key_limit.unwrap_or(NO_KEY_LIMIT),
            is_own_quota: own.quota.is_some(),
            is_own_key_limit: own.key_limit.is_some(),
        }
    }

    /// Returns the change counter. Call this before reading the limits for a new principal, and
    /// pass the result to `Engine::list`, which detects a change in between.
    pub(super) fn changes(&self) -> u64 {
        // Acquire: the limits that the caller reads next include every counted change.
        self.changes.load(Acquire)
    }

    /// Adds `count` to the change counter, and returns its previous value.
    fn add_changes(&self, count: u64) -> u64 {
        // A thread that has set a limit adds 1, and a thread that has created a principal adds 0.
        // Both acquire and release, so the later thread sees what the earlier one has stored.
        self.changes.fetch_add(count, AcqRel)
    }
}

impl Engine {
    /// Sets the quota of a name, whether it is interned or not. `None` means no limit.
    ///
    /// The quota applies from the next call. A quota is a token bucket, and changing it does not
    /// refill the bucket: the name keeps the tokens that its last quota left, even if it had no
    /// limit in between.
    ///
    /// # Errors
    /// Returns an error if `max_principals` names have a quota or a key limit already, or if there
    /// is no memory for one more. While several threads race to set the first limit of the same
    /// name, that name may count once for each thread.
    pub fn set_quota(&self, name: &str, quota: Option<Quota>, now_ms: u64) -> Result<(), ConfigError> {
        self.check_host_time(now_ms)?;
        self.change_own_limits(name, now_ms, |own| OwnLimits { quota: Some(quota), ..own })
    }

    /// Removes the quota of a name, which puts it back under the default quota.
    pub fn clear_quota(&self, name: &str, now_ms: u64) {
        let cleared = self.change_own_limits(name, now_ms, |own| OwnLimits { quota: None, ..own });
        debug_assert!(cleared.is_ok(), "removing a limit reserves nothing");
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
    /// assert!(matches!(engine.track(&alice, 8, 0), Decision::Throttled { .. }));
    /// assert_eq!(engine.wait_ms(&alice, 0, 0), 60_000);
    /// assert_eq!(engine.track(&alice, 8, 60_000), Decision::Admitted);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn set_key_limit(&self, name: &str, limit: Option<u64>, now_ms: u64) -> Result<(), ConfigError> {
        self.check_host_time(now_ms)?;
        let key_limit = Some(limit.unwrap_or(NO_KEY_LIMIT));
        self.change_own_limits(name, now_ms, |own| OwnLimits { key_limit, ..own })
    }

    /// Removes the key limit of a name, which puts it back under the default one.
    pub fn clear_key_limit(&self, name: &str, now_ms: u64) {
        let cleared = self.change_own_limits(name, now_ms, |own| OwnLimits { key_limit: None, ..own });
        debug_assert!(cleared.is_ok(), "removing a limit reserves nothing");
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
        self.read(principal, 0, |state| state.key_limit())
    }

    /// Replaces a name's own limits by the result of `change`, and applies them to its principal,
    /// if there is one. Removes the name's entry if no own limit is left. Fails if a new entry
    /// would exceed the number of names or the memory.
    fn change_own_limits(
        &self,
        name: &str,
        now_ms: u64,
        change: impl Fn(OwnLimits) -> OwnLimits,
    ) -> Result<(), ConfigError> {
        self.time.advance(now_ms);
        // A retry must reuse the first try's reservation, which may have taken the memory that a
        // restore had set aside.
        let mut reserved = None;
        let stored = self.limits.own.update(&name.into(), |before| {
            let limits = change(before.map(|before| before.limits).unwrap_or_default());
            if limits == OwnLimits::default() {
                return None;
            }
            let reservation = match (before, &reserved) {
                (Some(NameEntry { reservation, .. }), _) | (None, Some(reservation)) => {
                    Arc::clone(reservation)
                }
                (None, None) => Arc::clone(reserved.insert(Arc::new(self.reserve_entry(name)?))),
            };
            Some(NameEntry { limits, reservation })
        });
        let sets_something = change(OwnLimits::default()) != OwnLimits::default();
        if sets_something && stored.is_none() {
            return Err(self.too_many_names());
        }
        self.limits.add_changes(1);
        if let Some(id) = self.registry.find(name) {
            self.apply_limits(id);
        }
        Ok(())
    }

    fn apply_defaults(&self) {
        self.limits.add_changes(1);
        self.registry.handles().for_each(|id| self.apply_limits(id));
    }

    fn reserve_entry(&self, name: &str) -> Option<NameReservation> {
        let bytes = NAME_ENTRY_BYTES + name.len() as u64;
        let set_aside = || self.limits.reserved.as_ref()?.memory.split_off(bytes);
        Some(NameReservation {
            _name_count: self.limits.name_count.reserve(1)?,
            memory: set_aside().or_else(|| self.reserve_for_name(bytes))?,
        })
    }

    fn too_many_names(&self) -> ConfigError {
        let names = self.config.max_principals();
        let bytes = self.config.max_memory_bytes();
        ConfigError {
            field: "names with a quota",
            value: "too many".to_owned(),
            range: format!(
                "at most max_principals = {names}, and fit into half of max_memory_bytes = {bytes}"
            ),
        }
    }

    /// Finishes the creation of a principal: applies any limits that have changed meanwhile, and
    /// then lets callers get its `PrincipalId`.
    ///
    /// `changes` is the change counter from before this thread built the principal, or `None` if
    /// another thread built it.
    pub(super) fn list(&self, id: PrincipalId, changes: Option<u64>) {
        // A search by name must find the principal already, so that a thread which sets a limit
        // after this check cannot miss it.
        if Some(self.limits.add_changes(0)) != changes {
            self.apply_limits(id);
        }
        if let Some(slot) = self.registry.slot(id) {
            slot.list(id);
        }
    }

    /// Gives a principal the limits that now apply to its name.
    fn apply_limits(&self, id: PrincipalId) {
        // `change` loads the principal, runs this closure on a copy, and installs the copy by
        // compare-and-swap. The limits and the time are read after that load. Install the copy even
        // if its limits are unchanged: a racing thread may have read older limits, and its
        // compare-and-swap must fail.
        self.change(id, |next, window| {
            let limits = self.limits.of(&next.name);
            next.quota_state.end_wait(self.registry.slot(id)?.last_call_ms.load(Relaxed));
            self.set_limits(next, limits, window);
            Some(())
        });
    }

    /// Applies `limits` to the principal `next`, which no other thread can see yet.
    pub(super) fn set_limits(&self, next: &mut PrincipalValue, limits: EffectiveLimits, window: Window) {
        next.key_limit = limits.key_limit;
        if let Some(table) = next.keys.table_mut() {
            table.grow_to_prepaid(limits.key_limit, &self.budget, window);
        }
        let config = self.config.limiter_config();
        let now_ms = window.now_ms;
        next.quota_state = next.quota_state.changed(limits.quota, limits.is_own_quota, config, now_ms);
        if let Some(sources) = &mut next.sources {
            let period_ms = next.quota_state.period_ms(config.window_ms);
            Arc::make_mut(sources).decay = sources.decay.with_period(period_ms, now_ms);
        }
    }
}
