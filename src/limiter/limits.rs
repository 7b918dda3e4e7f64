//! The calls that change the [limits](super#terms) of a running [`KeyLimiter`]: the key limit on a
//! tenant's active keys, and the quota on its new keys. They change either the defaults, or one
//! tenant's own limits.
//!
//! A quota is a token bucket. Each new key takes a token, and the *burst* is the number of tokens
//! that a tenant can save up.

use super::KeyLimiter;
use super::builder::engine_key_limit;
use super::tenant::NameBuffer;
use crate::engine::OwnLimits;
use crate::error::ConfigError;
use crate::key::{Key, ToKey};
use crate::quota::Quota;

/// A change to one tenant's limits or state. `Set` gives the tenant its own limit, where `None`
/// means unlimited. `Clear` puts it back under the default. `Reset` removes its keys and refills
/// its quota.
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
    /// The limit applies from the next call until it is cleared, also after a restore. Lowering it
    /// removes no active key. A tenant with its own limits keeps its place however long it is idle,
    /// and does not count towards `max_tenants`.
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
    ///
    /// If it has no own quota either, its place is free at once. Only a tenant with active keys or
    /// a used quota stays, and counts towards `max_tenants` again. [`reset`](Self::reset) ends it.
    pub fn clear_key_limit(&self, tenant: impl ToKey) {
        let cleared = self.change(tenant, Change::ClearKeyLimit);
        debug_assert!(cleared.is_ok(), "it takes no memory");
    }

    /// Gives a tenant its own quota, in place of the default. `None` means no quota.
    ///
    /// The quota applies from the next call until it is cleared, also after a restore. An active
    /// tenant keeps its unused tokens, up to the new burst, and refills at the new rate. So a
    /// change gives no fresh burst.
    ///
    /// # Errors
    /// Returns an error if `max_tenants` tenants have limits of their own already, or if the memory
    /// is full.
    pub fn set_quota(&self, tenant: impl ToKey, quota: Option<Quota>) -> Result<(), ConfigError> {
        self.change(tenant, Change::SetQuota(quota))
    }

    /// Puts a tenant back under the default quota, which can free its place as
    /// [`clear_key_limit`](Self::clear_key_limit) does.
    pub fn clear_quota(&self, tenant: impl ToKey) {
        let cleared = self.change(tenant, Change::ClearQuota);
        debug_assert!(cleared.is_ok(), "it takes no memory");
    }

    /// Removes all keys of a tenant, refills its quota, and frees its memory. The tenant keeps its
    /// own limits, and its count of refusals restarts at 0.
    ///
    /// A concurrent check of a key takes effect either completely before the reset or completely
    /// after it. If it comes before, the reset also removes that key and refunds its token.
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
        let set =
            |limits| engine.set_own_limits(name, limits, now_ms).map_err(|_| self.too_many_own_limits());
        match change {
            Change::SetKeyLimit(keys) => set(OwnLimits { key_limit: engine_key_limit(keys), quota: None })?,
            Change::ClearKeyLimit => engine.clear_key_limit(name.text(), now_ms),
            Change::SetQuota(quota) => set(OwnLimits { quota: Some(quota), key_limit: None })?,
            Change::ClearQuota => engine.clear_quota(name.text(), now_ms),
            Change::Reset => engine.reset(name.bytes, now_ms),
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
    /// This visits every tenant. When it returns, the limit applies to all of them. Lowering the
    /// limit removes no active key. A snapshot does not store the default, so at the next restore,
    /// pass the new default to the builder.
    pub fn set_default_key_limit(&self, keys: Option<u64>) {
        self.set_default_key_limit_at(keys, self.clock.now_ms());
    }

    pub(crate) fn set_default_key_limit_at(&self, keys: Option<u64>, now_ms: u64) {
        self.engine.set_default_key_limit(engine_key_limit(keys), now_ms);
    }

    /// Sets the quota of all tenants that have none of their own. `None` means no quota. This
    /// visits every tenant, so it takes longer with many tenants.
    ///
    /// An active tenant keeps its unused tokens, up to the new burst, and refills at the new rate.
    pub fn set_default_quota(&self, quota: Option<Quota>) {
        self.set_default_quota_at(quota, self.clock.now_ms());
    }

    pub(crate) fn set_default_quota_at(&self, quota: Option<Quota>, now_ms: u64) {
        self.engine.set_default_quota(quota, now_ms);
    }

    /// Returns how many new keys a tenant may add now, under both its key limit and its quota.
    /// Returns `u64::MAX` if the tenant has neither.
    ///
    /// This takes no token, reserves nothing, and does not create an unknown tenant. The number
    /// covers only the tenant's limits. So a key can still be refused if the limiter has reached
    /// its memory limit, or its maximum number of tenants.
    #[must_use]
    pub fn remaining(&self, tenant: impl ToKey) -> u64 {
        self.usage(tenant).remaining
    }
}
