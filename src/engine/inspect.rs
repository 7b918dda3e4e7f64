//! What the types in src/simple read from their engine, beside its public calls.

use super::{Engine, Principal, PrincipalId};
use crate::decision::Refusal;
use crate::filter::{Found, GROUP};

/// Where a name stands against its limits.
pub(crate) struct Usage {
    pub(crate) key_limit: u64,
    pub(crate) live_keys: u64,
    /// `None` without a quota.
    pub(crate) tokens: Option<f64>,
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

    /// Like [`contains`](Self::contains), for a principal that has no limits and is never dropped.
    /// It need not read the tally, because each call writes the tally's last key before it answers.
    #[inline]
    pub(crate) fn has_written(&self, id: PrincipalId, key: u64, read_clock_ms: impl FnOnce() -> u64) -> bool {
        let hashed = self.hashed(key);
        let Some(seat) = self.registry.seat(id) else { return false };
        let loaded = seat.slot.load();
        let Some(principal) = loaded.as_deref() else { return false };
        principal.keys.ring.prefetch(hashed.hash);
        // The clock takes about as long as the cache misses, so the two overlap.
        let window = self.window(self.time.at(read_clock_ms()));
        let Some(recorded_ms) = principal.keys.recorded_ms(hashed) else { return false };
        if window.is_live(recorded_ms) {
            return true;
        }
        // The time is later than the value, so a newer value may have renewed the key meanwhile.
        seat.slot.load().as_deref().is_some_and(|newer| newer.keys.find(hashed, window) != Found::Absent)
    }

    /// Like one [`contains`](Self::contains) for each key, but their cache misses overlap.
    pub(crate) fn contains_many(&self, id: PrincipalId, keys: &[u64], now_ms: u64, answers: &mut [bool]) {
        let window = self.window(self.time.at(now_ms));
        answers.fill(false);
        self.registry.peek(id, |principal| {
            for (keys, answers) in keys.chunks(GROUP).zip(answers.chunks_mut(GROUP)) {
                principal.keys.are_live(keys, self.config.seed(), window, answers);
            }
        });
    }

    /// The limit that would refuse a new key, and the whole wait in milliseconds.
    pub(crate) fn reached_limit(&self, id: PrincipalId, now_ms: u64) -> Option<(Refusal, u64)> {
        let reached = |principal: &Principal| {
            let tallied = principal.tallied();
            // After the tally, so that none of its keys is later than this time.
            let window = self.window(self.time.at(now_ms));
            let wait_ms = principal.payment(None, tallied, window).err()?.wait_ms;
            match principal.gate.payment(None, tallied.spent(), window.now_ms) {
                Err(by_quota) if by_quota.wait_ms == wait_ms => Some((Refusal::Quota, wait_ms)),
                _ => Some((Refusal::KeyLimit, wait_ms)),
            }
        };
        self.registry.peek(id, reached).flatten()
    }

    /// Creates no principal, and keeps none from going idle.
    pub(crate) fn usage_of(&self, name: &str, now_ms: u64) -> Usage {
        let usage = |principal: &Principal| {
            let window = self.window(self.time.at(now_ms));
            // A new principal does not have its limits yet.
            (!principal.is_new).then(|| Usage {
                key_limit: principal.key_limit,
                live_keys: principal.keys.stats(window).live_pids,
                tokens: principal.gate.tokens(window.now_ms),
            })
        };
        if let Some(usage) = self.find(name).and_then(|id| self.registry.with(id, usage)).flatten() {
            return usage;
        }
        let (quota, key_limit) = self.limits_of(name);
        let window_ms = self.config.limiter_config().window_ms;
        Usage { key_limit, live_keys: 0, tokens: quota.map(|quota| quota.capacity(window_ms)) }
    }

    pub(crate) fn principal_count(&self) -> u32 {
        self.registry.principal_count()
    }

    pub(crate) fn memory_bytes(&self) -> u64 {
        if self.has_sole_principal() {
            return self.bytes_of_sole_principal();
        }
        self.budget.used()
    }

    /// About how many keys of Bloom filters were forgotten early, for lack of memory.
    pub(crate) fn lost_keys(&self) -> u64 {
        self.budget.lost_keys()
    }
}
