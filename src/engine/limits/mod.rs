//! Keeps quotas and key limits, as defaults and for names, and applies them to principals.
//!
//! One thread stores a limit and then looks for its principals. Another one builds a principal with
//! the limits that it reads, publishes it, and then asks whether any limit has changed. In between,
//! each updates the count of changes with acquire and release. So the later one sees what the
//! earlier one has stored, and applies the limit.

mod names;
mod reserved;

pub(super) use reserved::ReservedForLimits;

use super::principal::{Principal, PrincipalId, NO_KEY_LIMIT};
use super::Engine;
use crate::memory::{Budget, NameMemory, Reservation};
use crate::ring::Window;
use crate::sync::Ordering::{AcqRel, Acquire, Relaxed};
use crate::sync::{Arc, AtomicU64, Swap};
use crate::{config::Config, error::ConfigError, quota::Quota};
use names::NameMap;

/// The bytes of a name with limits of its own: key, value, and their place in the map.
const NAME_ENTRY_BYTES: u64 = 256;

/// What was set for one name. `None` means that the default holds.
#[derive(Clone, Copy, Default, PartialEq)]
struct OwnLimits {
    /// `Some(None)` exempts the name from the default.
    quota: Option<Option<Quota>>,
    key_limit: Option<u64>,
}

/// The limits of one name, its own or the defaults.
#[derive(Clone, Copy)]
pub(super) struct EffectiveLimits {
    pub(super) quota: Option<Quota>,
    pub(super) key_limit: u64,
    is_own_quota: bool,
    pub(super) is_own_key_limit: bool,
}

#[derive(Clone)]
struct NameEntry {
    limits: OwnLimits,
    /// All later entries of the name share it.
    reservation: Arc<NameReservation>,
}

/// What a name with limits of its own takes.
struct NameReservation {
    _name_count: Reservation,
    memory: NameMemory,
}

pub(super) struct Limits {
    default_quota: Swap<Quota>,
    default_key_limit: Swap<u64>,
    /// Their principals may come and go.
    own: NameMap<NameEntry>,
    /// Its limit is a number of names, not of bytes.
    name_count: Budget,
    changes: AtomicU64,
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

    /// Returns the bytes that the next restore is to reserve for the limits of names.
    pub(super) fn bytes_to_save(&self, last_call_ms: u64, window: Window) -> u64 {
        self.reserved.as_ref().map_or(0, |reserved| reserved.bytes_to_save(last_call_ms, window))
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

    /// Read it before the limits of a new principal, which must include each counted change.
    pub(super) fn changes(&self) -> u64 {
        self.changes.load(Acquire)
    }

    /// Returns the count before. The head of this file explains the ordering.
    fn add_changes(&self, count: u64) -> u64 {
        self.changes.fetch_add(count, AcqRel)
    }
}

impl Engine {
    /// Sets the quota of a name, whether it is interned or not. `None` means no limit.
    ///
    /// The quota holds from the next call. It starts with the tokens that the last quota left, even
    /// if the name had no limit in between.
    ///
    /// # Errors
    /// Returns an error if `max_principals` names have a quota or a key limit already, or if there
    /// is no memory for one more. Threads that set the first limit of one name at once count as one
    /// name each, until their calls return.
    pub fn set_quota(&self, name: &str, quota: Option<Quota>, now_ms: u64) -> Result<(), ConfigError> {
        self.change_own_limits(name, now_ms, |own| OwnLimits { quota: Some(quota), ..own })
    }

    /// Removes the quota of a name, which puts it back under the default quota.
    pub fn clear_quota(&self, name: &str, now_ms: u64) {
        let cleared = self.change_own_limits(name, now_ms, |own| OwnLimits { quota: None, ..own });
        debug_assert!(cleared.is_ok(), "removing a limit reserves nothing");
    }

    /// Sets the quota of the overflow principal, and of all names that have none of their own.
    /// `None` means no limit.
    ///
    /// This visits every principal. When it returns, the quota holds for all of them.
    pub fn set_default_quota(&self, quota: Option<Quota>, now_ms: u64) {
        self.time.advance(now_ms);
        self.limits.default_quota.store(quota);
        self.apply_defaults();
    }

    /// Limits how many keys of a name may be active at a time. `None` means no limit.
    ///
    /// A key is active while the engine remembers it: for a window after it last came, or up to a
    /// layer period less. Known keys always pass. A new key is throttled while `limit` keys are
    /// active, and a lower limit drops none of them. If the name also has a quota, a new key must
    /// pass both.
    ///
    /// [`Stats::live_pids`](crate::Stats::live_pids) is the count. It is exact for keys that came
    /// under a limit. Keys that the host records with [`remember`](Self::remember) count, but are
    /// never refused.
    ///
    /// No active key is forgotten for lack of memory. If the memory is full, new keys are refused
    /// below the limit, and [`refusal`](Self::refusal) says so.
    /// [`Config::memory_for_keys`] tells how much a limit needs.
    ///
    /// Set the limit before the first keys come. Earlier keys need new memory when they are next
    /// used. While the memory is full, such a use does not start their window again.
    ///
    /// # Errors
    /// Returns an error if there is no room for the name, like [`set_quota`](Self::set_quota).
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).window_ms(60_000).build()?);
    /// engine.set_key_limit("alice", Some(1), 0)?;
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.track(alice, 7, 0), Decision::Admitted);
    /// assert!(matches!(engine.track(alice, 8, 0), Decision::Throttled { .. }));
    /// assert_eq!(engine.wait_ms(alice, 0, 0), Some(60_000));
    /// assert_eq!(engine.track(alice, 8, 60_000), Decision::Admitted);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn set_key_limit(&self, name: &str, limit: Option<u64>, now_ms: u64) -> Result<(), ConfigError> {
        let key_limit = Some(limit.unwrap_or(NO_KEY_LIMIT));
        self.change_own_limits(name, now_ms, |own| OwnLimits { key_limit, ..own })
    }

    /// Removes the key limit of a name, which puts it back under the default one.
    pub fn clear_key_limit(&self, name: &str, now_ms: u64) {
        let cleared = self.change_own_limits(name, now_ms, |own| OwnLimits { key_limit: None, ..own });
        debug_assert!(cleared.is_ok(), "removing a limit reserves nothing");
    }

    /// Sets the key limit of the overflow principal, and of all names that have none of their own.
    /// `None` means no limit.
    ///
    /// This visits every principal. When it returns, the limit holds for all of them.
    pub fn set_default_key_limit(&self, limit: Option<u64>, now_ms: u64) {
        self.time.advance(now_ms);
        self.limits.default_key_limit.store(limit);
        self.apply_defaults();
    }

    /// Returns the key limit in force. `None` if there is none, or the handle is stale.
    #[must_use]
    pub fn key_limit(&self, id: PrincipalId) -> Option<u64> {
        self.view(id, |view| view.key_limit())?
    }

    /// A name has an entry while something is set for it.
    fn change_own_limits(
        &self,
        name: &str,
        now_ms: u64,
        change: impl Fn(OwnLimits) -> OwnLimits,
    ) -> Result<(), ConfigError> {
        self.time.advance(now_ms);
        // A second try must not reserve again: the first may have taken what was kept free.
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

    /// Lists a principal that is in the index. `changes` is the count from before it was built, if
    /// this thread has built it.
    pub(super) fn list(&self, id: PrincipalId, changes: Option<u64>) {
        if Some(self.limits.add_changes(0)) != changes {
            self.apply_limits(id);
        }
        if let Some(slot) = self.registry.slot(id) {
            slot.list(id);
        }
    }

    /// The limits and the time are read after the value, and the value is replaced even if it has
    /// those limits. So a thread that has read older ones fails with its swap.
    fn apply_limits(&self, id: PrincipalId) {
        self.change(id, |next, window| {
            let limits = if next.has_name() { self.limits.of(&next.name) } else { self.limits.defaults() };
            next.quota_state.end_wait(self.registry.slot(id)?.last_call_ms.load(Relaxed));
            self.set_limits(next, limits, window);
            Some(())
        });
    }

    pub(super) fn set_limits(&self, next: &mut Principal, limits: EffectiveLimits, window: Window) {
        next.key_limit = limits.key_limit;
        if let Some(table) = next.keys.table_mut() {
            table.grow_to_limit(limits.key_limit, &self.budget, window);
        }
        let config = self.config.limiter_config();
        let now_ms = window.now_ms;
        let period_ms = next.quota_state.period_ms(config.window_ms);
        next.quota_state = next.quota_state.changed(limits.quota, limits.is_own_quota, config, now_ms);
        if let Some(sources) = &mut next.sources {
            Arc::make_mut(sources)
                .counts
                .stretch(next.quota_state.period_ms(config.window_ms) / period_ms, now_ms);
        }
    }
}
