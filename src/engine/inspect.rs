//! What a `KeyLimiter` reads from its engine, beside its public calls.

use super::{Engine, Principal, PrincipalId};

/// Where a name stands against its limits.
pub(crate) struct Usage {
    pub(crate) key_limit: u64,
    pub(crate) live_keys: u64,
    /// `None` without a quota.
    pub(crate) tokens: Option<u64>,
}

impl Engine {
    /// The engine's own time when the host's clock shows `now_ms`.
    #[inline]
    pub(crate) fn time_at(&self, now_ms: u64) -> u64 {
        self.time.at(now_ms)
    }

    /// Like [`intern`](Self::intern), but creates no principal.
    pub(crate) fn find(&self, name: &str) -> Option<PrincipalId> {
        self.registry.find(name)
    }

    /// Creates no principal, and keeps none from going idle.
    pub(crate) fn usage_of(&self, name: &str, now_ms: u64) -> Usage {
        let usage = |principal: &Principal| {
            let window = self.window(self.time.at(now_ms));
            // A new principal does not have its limits yet.
            (!principal.is_new).then(|| Usage {
                key_limit: principal.key_limit,
                live_keys: principal.keys.stats(window).live_pids,
                tokens: principal.gate.whole_tokens(window.now_ms),
            })
        };
        if let Some(usage) = self.find(name).and_then(|id| self.registry.with(id, usage)).flatten() {
            return usage;
        }
        let (quota, key_limit) = self.limits_of(name);
        let window_ms = self.config.limiter_config().window_ms;
        Usage { key_limit, live_keys: 0, tokens: quota.map(|quota| quota.capacity(window_ms) as u64) }
    }

    pub(crate) fn principal_count(&self) -> u32 {
        self.registry.principal_count()
    }

    pub(crate) fn memory_bytes(&self) -> u64 {
        self.budget.used()
    }
}
