//! Shows where tenants stand against their limits.

use super::builder::UNREACHABLE_KEY_LIMIT;
use super::tenant::{tenant_of, NameBuffer};
use super::KeyLimiter;
use crate::engine::Usage;
use crate::key::{Key, ToKey};
use crate::Quota;

/// Where a tenant stands against its limits, from [`KeyLimiter::usage`].
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct TenantUsage {
    /// The keys that are active now.
    pub active_keys: u64,
    /// The key limit in force, if there is one.
    pub key_limit: Option<u64>,
    /// The quota in force, if there is one.
    pub quota: Option<Quota>,
    /// What [`KeyLimiter::remaining`] returns.
    pub remaining: u64,
    /// Calls that the key limit or the quota has refused. The count goes on after a restore, but
    /// begins again once the tenant was reset, or was dropped as idle.
    pub refusals: u64,
}

impl TenantUsage {
    fn of(usage: &Usage) -> Self {
        let key_limit = Some(usage.key_limit).filter(|&keys| keys != UNREACHABLE_KEY_LIMIT);
        let under_key_limit = key_limit.map_or(u64::MAX, |keys| keys.saturating_sub(usage.live_keys));
        Self {
            active_keys: usage.live_keys,
            key_limit,
            quota: usage.quota,
            remaining: under_key_limit.min(usage.tokens.unwrap_or(u64::MAX)),
            refusals: usage.throttled,
        }
    }
}

impl KeyLimiter {
    /// Returns a tenant's active keys, limits and refusals.
    ///
    /// This charges nothing, holds up no other call, and does not keep the tenant from going idle.
    /// An unknown tenant has the limits that it would get, and takes no place.
    #[must_use]
    pub fn usage(&self, tenant: impl ToKey) -> TenantUsage {
        tenant.with_key(|tenant| self.usage_at(tenant, self.clock.now_ms()))
    }

    pub(crate) fn usage_at(&self, tenant: Key<'_>, now_ms: u64) -> TenantUsage {
        let mut buffer = NameBuffer::default();
        TenantUsage::of(&self.engine.usage_of(buffer.name_of(tenant, self.engine.config().seed()), now_ms))
    }

    /// Calls `visit` with each of the [`tenants`](Self::tenants) and its [`usage`](Self::usage), in
    /// no order. Other calls go on, so a tenant that comes or goes may be missing or come twice.
    ///
    /// A tenant comes as an integer or as text. It is `None` if the limiter has kept only its hash:
    /// if it has over 64 bytes, is not UTF-8, or begins with a zero byte.
    ///
    /// This call can be slow, because it first does the cleanup of [`tenants`](Self::tenants).
    ///
    /// # Examples
    /// ```
    /// let devices = tollgate::KeyLimiter::builder().key_limit(2).build()?;
    /// assert!(devices.check("alice", "phone").is_ok());
    /// devices.for_each_tenant(|tenant, usage| {
    ///     assert!(matches!(tenant, Some(tollgate::Key::Text("alice"))));
    ///     assert_eq!((usage.active_keys, usage.remaining), (1, 1));
    /// });
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn for_each_tenant(&self, visit: impl FnMut(Option<Key<'_>>, TenantUsage)) {
        self.for_each_tenant_at(self.clock.now_ms(), visit);
    }

    pub(crate) fn for_each_tenant_at(
        &self,
        now_ms: u64,
        mut visit: impl FnMut(Option<Key<'_>>, TenantUsage),
    ) {
        self.sweeper.catch_up(&self.engine, now_ms);
        self.engine.for_each_usage(now_ms, |name, usage| visit(tenant_of(name), TenantUsage::of(&usage)));
    }
}
