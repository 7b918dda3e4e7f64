//! The default limits, those of single tenants, and what is left of them.

use super::builder::engine_key_limit;
use super::tenant::NameBuffer;
use super::KeyLimiter;
use crate::key::{Key, ToKey};
use crate::{ConfigError, Quota};

/// A change of one tenant. `None` means no limit.
#[derive(Clone, Copy)]
pub(crate) enum Change {
    SetKeyLimit(Option<u64>),
    ClearKeyLimit,
    SetQuota(Option<Quota>),
    ClearQuota,
    Reset,
}

impl KeyLimiter {
    /// Gives a tenant its own key limit, in place of the default. `None` means no limit.
    ///
    /// It holds from the next call until it is cleared, however long the tenant is idle. A lower
    /// limit ends no active key. Such a tenant also gets a place beyond `max_tenants`, if there is
    /// memory. A restore sets no limits, so set them again before the tenant's first call.
    ///
    /// # Errors
    /// Returns an error if `max_tenants` tenants have limits of their own already, or if the memory
    /// is full.
    ///
    /// # Examples
    /// ```
    /// let devices = tollgate::KeyLimiter::builder().key_limit(1).build()?;
    /// devices.set_key_limit("alice", Some(5))?;
    /// assert!(devices.check("alice", "phone").is_ok());
    /// assert_eq!(devices.remaining("alice"), 4);
    /// assert_eq!(devices.remaining("bob"), 1);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn set_key_limit(&self, tenant: impl ToKey, keys: Option<u64>) -> Result<(), ConfigError> {
        self.change(tenant, Change::SetKeyLimit(keys))
    }

    /// Puts a tenant back under the default key limit.
    pub fn clear_key_limit(&self, tenant: impl ToKey) {
        let cleared = self.change(tenant, Change::ClearKeyLimit);
        debug_assert!(cleared.is_ok(), "it takes no memory");
    }

    /// Gives a tenant its own quota, in place of the default. `None` means no quota.
    ///
    /// It holds from the next call until it is cleared. An active tenant keeps what it had left, up
    /// to the new burst, and refills at the new rate. So a change hands out no fresh burst. After
    /// a restore, set the quota again before the tenant's first call.
    ///
    /// # Errors
    /// Returns the error of [`set_key_limit`](Self::set_key_limit).
    pub fn set_quota(&self, tenant: impl ToKey, quota: Option<Quota>) -> Result<(), ConfigError> {
        self.change(tenant, Change::SetQuota(quota))
    }

    /// Puts a tenant back under the default quota.
    pub fn clear_quota(&self, tenant: impl ToKey) {
        let cleared = self.change(tenant, Change::ClearQuota);
        debug_assert!(cleared.is_ok(), "it takes no memory");
    }

    /// Ends all keys of a tenant, fills its quota, and frees its memory. Its own limits stay, and
    /// its count of refusals begins again.
    ///
    /// A call that races with this counts wholly after it, or wholly before it. In that case its
    /// key ends, and its token comes back.
    pub fn reset(&self, tenant: impl ToKey) {
        let reset = self.change(tenant, Change::Reset);
        debug_assert!(reset.is_ok(), "it takes no memory");
    }

    pub(crate) fn change(&self, tenant: impl ToKey, change: Change) -> Result<(), ConfigError> {
        tenant.with_key(|tenant| self.change_at(tenant, change, self.clock.now_ms()))
    }

    pub(crate) fn change_at(&self, tenant: Key<'_>, change: Change, now_ms: u64) -> Result<(), ConfigError> {
        let engine = &self.engine;
        let mut buffer = NameBuffer::default();
        let name = buffer.name_of(tenant, engine.config().seed());
        // An idle tenant gets the whole burst of a new quota, whether or not a sweep has come by.
        engine.sweep_name(name, now_ms);
        let full = |_| self.too_many_own_limits();
        match change {
            Change::SetKeyLimit(keys) => {
                let set = || engine.set_key_limit(name, engine_key_limit(keys), now_ms);
                self.sweeper.with_room(engine, set).map_err(full)?;
            }
            Change::ClearKeyLimit => engine.clear_key_limit(name, now_ms),
            Change::SetQuota(quota) => {
                self.sweeper.with_room(engine, || engine.set_quota(name, quota, now_ms)).map_err(full)?;
            }
            Change::ClearQuota => engine.clear_quota(name, now_ms),
            Change::Reset => engine.reset(name, now_ms),
        }
        Ok(())
    }

    fn too_many_own_limits(&self) -> ConfigError {
        let tenants = self.engine.config().max_principals();
        let bytes = self.engine.config().max_memory_bytes();
        ConfigError {
            field: "tenants with their own limits",
            value: "too many".to_owned(),
            range: format!("at most max_tenants = {tenants}, and fit into max_memory_bytes = {bytes}"),
        }
    }

    /// Sets the key limit of all tenants that have none of their own. `None` means no limit.
    ///
    /// This visits every tenant. When it returns, the limit holds for all of them. A lower limit
    /// ends no active key. A snapshot holds no defaults, so give the new ones to the next restore.
    pub fn set_default_key_limit(&self, keys: Option<u64>) {
        self.set_default_key_limit_at(keys, self.clock.now_ms());
    }

    pub(crate) fn set_default_key_limit_at(&self, keys: Option<u64>, now_ms: u64) {
        self.engine.set_default_key_limit(engine_key_limit(keys), now_ms);
    }

    /// Like [`set_default_key_limit`](Self::set_default_key_limit), for the quota. `None` means no
    /// quota.
    ///
    /// An active tenant keeps what it had left, up to the new burst, and refills at the new rate.
    pub fn set_default_quota(&self, quota: Option<Quota>) {
        self.set_default_quota_at(quota, self.clock.now_ms());
    }

    pub(crate) fn set_default_quota_at(&self, quota: Option<Quota>, now_ms: u64) {
        // An idle tenant gets the whole burst of a new quota, whether or not a sweep has come by.
        self.engine.sweep(now_ms);
        self.engine.set_default_quota(quota, now_ms);
    }

    /// Returns how many new keys a tenant may bring now, under both its key limit and its quota.
    /// That is `u64::MAX` if it has neither.
    ///
    /// This charges and reserves nothing, and an unknown tenant takes no place. A limiter that is
    /// full can refuse a key although the tenant has some left.
    #[must_use]
    pub fn remaining(&self, tenant: impl ToKey) -> u64 {
        self.usage(tenant).remaining
    }
}
