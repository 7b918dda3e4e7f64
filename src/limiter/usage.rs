//! Reports each tenant's active (unexpired) keys, its [limits](super#terms), and how often it was
//! refused. The limits are the key limit on its active keys, and the quota on its new keys.

use super::KeyLimiter;
use super::builder::UNREACHABLE_KEY_LIMIT;
use super::tenant::{NameBuffer, tenant_of};
use crate::engine::Usage;
use crate::key::{Key, ToKey};
use crate::quota::Quota;

/// A tenant's active keys, limits and refusals, as [`KeyLimiter::usage`] returns them.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct TenantUsage {
    /// The number of the tenant's keys that are active now.
    pub active_keys: u64,
    /// The maximum number of the tenant's active keys, or `None` if it has no key limit.
    pub key_limit: Option<u64>,
    /// The tenant's quota of new keys, or `None` if it has no quota.
    pub quota: Option<Quota>,
    /// How many new keys the tenant may add now, or `u64::MAX` if it has no limits.
    /// [`KeyLimiter::remaining`] returns the same number.
    pub remaining: u64,
    /// The number of calls that the key limit or the quota has refused. The count survives a
    /// restore. It restarts at 0 when the tenant is reset, or is dropped for being idle.
    pub refusals: u64,
    /// Whether `key_limit` is the tenant's own, and not the default.
    pub has_own_key_limit: bool,
    /// Whether `quota` is the tenant's own, and not the default.
    pub has_own_quota: bool,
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
            has_own_key_limit: usage.own.key_limit.is_some(),
            has_own_quota: usage.own.quota.is_some(),
        }
    }
}

impl KeyLimiter {
    /// Returns a tenant's active keys, limits and refusals.
    ///
    /// This uses none of the quota, and blocks no other call. It does not count as activity, so it
    /// does not keep an idle tenant from being dropped. For an unknown tenant it returns the limits
    /// that the tenant would get, without creating it.
    #[must_use]
    pub fn usage(&self, tenant: impl ToKey) -> TenantUsage {
        tenant.with_key(|tenant| self.usage_at(tenant, self.clock.now_ms()))
    }

    pub(crate) fn usage_at(&self, tenant: Key<'_>, now_ms: u64) -> TenantUsage {
        let mut buffer = NameBuffer::default();
        TenantUsage::of(
            &self.engine.usage_of(buffer.name_of(tenant, self.engine.config().seed()).bytes, now_ms),
        )
    }

    /// Calls `visit` with each tenant and its [`usage`](Self::usage), in no particular order. Other
    /// calls go on meanwhile, so a tenant that is just being added or dropped may be skipped or
    /// visited twice.
    ///
    /// `visit` gets the tenant as an integer, as text, or as bytes if those are not UTF-8. It gets
    /// `None` for a tenant of over 1,024 bytes, of which the limiter keeps only a hash. Each tenant
    /// with limits of its own is listed, also if it is idle.
    ///
    /// This call can be slow, because it first drops expired tenants, as [`tenants`](Self::tenants)
    /// does.
    ///
    /// # Examples
    /// ```
    /// let devices = tollgate::KeyLimiter::builder().key_limit(2).build()?;
    /// assert!(devices.check("alice", "phone").is_ok());
    /// devices.for_each_tenant(|tenant, usage| {
    ///     std::assert_matches!(tenant, Some(tollgate::Key::Text("alice")));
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
        self.engine.catch_up(now_ms);
        self.engine.for_each_usage(now_ms, |name, usage| visit(tenant_of(name), TenantUsage::of(&usage)));
    }
}
