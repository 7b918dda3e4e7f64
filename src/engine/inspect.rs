//! What a `KeyLimiter` reads from its engine, beside its public calls.

use super::principal::{Principal, PrincipalId};
use super::Engine;
use crate::quota::Quota;
use crate::sync::Ordering::Relaxed;

/// Where a name stands against its limits.
pub(crate) struct Usage {
    pub(crate) key_limit: u64,
    pub(crate) live_keys: u64,
    pub(crate) quota: Option<Quota>,
    /// `None` without a quota.
    pub(crate) tokens: Option<u64>,
    pub(crate) throttled: u64,
}

impl Engine {
    /// The engine's own time when the host's clock shows `now_ms`.
    #[inline]
    pub(crate) fn time_at(&self, now_ms: u64) -> u64 {
        self.time.at(now_ms)
    }

    /// Like [`intern`](Self::intern), but creates no principal.
    pub(crate) fn find(&self, name: &str) -> Option<PrincipalId> {
        self.registry.load(name).map(|(id, ..)| id)
    }

    /// Creates no principal, and keeps none from going idle.
    pub(crate) fn usage_of(&self, name: &str, now_ms: u64) -> Usage {
        let usage = |principal: &Principal| self.usage(principal, now_ms);
        if let Some(usage) = self.find(name).and_then(|id| self.registry.with(id, usage)) {
            return usage;
        }
        let (quota, key_limit) = self.limits_of(name);
        let window_ms = self.config.limiter_config().window_ms;
        let tokens = quota.map(|quota| quota.capacity(window_ms) as u64);
        Usage { key_limit, live_keys: 0, quota, tokens, throttled: 0 }
    }

    /// Like [`usage_of`](Self::usage_of), for each principal that has a name.
    pub(crate) fn for_each_usage(&self, now_ms: u64, mut visit: impl FnMut(&str, Usage)) {
        for principal in self.registry.principals().filter(|principal| principal.has_name()) {
            visit(&principal.name, self.usage(&principal, now_ms));
        }
    }

    fn usage(&self, principal: &Principal, now_ms: u64) -> Usage {
        let window = self.window(self.time.at(now_ms));
        Usage {
            key_limit: principal.key_limit,
            live_keys: principal.keys.stats(window).live_pids,
            quota: principal.gate.quota(),
            tokens: principal.gate.whole_tokens(window.now_ms),
            throttled: principal.shared.throttled.load(Relaxed),
        }
    }

    pub(crate) fn principal_count(&self) -> u32 {
        self.registry.principal_count()
    }

    pub(crate) fn memory_bytes(&self) -> u64 {
        self.budget.used()
    }
}
