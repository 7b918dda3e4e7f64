//! Decides about a key of a `KeyLimiter`, whose calls name a tenant and want a refusal's reason.
//!
//! With the public calls, that would load the principal three times: to find it, to decide, and to
//! explain. Here one load serves all three.
//!
//! A tenant's next call first frees what has expired for it. So no answer depends on when a sweep
//! came by, which differs after a restart.

use super::call::Call;
use super::{Ask, Outcome};
use crate::engine::principal::{Principal, PrincipalId, Tallied};
use crate::engine::registry::Loaded;
use crate::engine::Engine;
use crate::ring::vector::prefetch_to_write;
use crate::ring::{HashedKey, Window};
use crate::sync::Ordering::Relaxed;

#[derive(Clone, Copy)]
pub(crate) enum Checked {
    Known,
    New,
    OverQuota { wait_ms: u64 },
    OverKeyLimit { wait_ms: u64 },
    NoMemory,
    NoSlot,
}

impl Engine {
    /// Like [`intern`](Self::intern) and [`track`](Self::track). It counts the refusals by the
    /// name's limits, but none for lack of room, which the caller may try again. Lock-free.
    #[inline]
    pub(crate) fn check(&self, name: &str, key: u64, now_ms: u64) -> Checked {
        let key = self.hashed(key);
        let window = self.window(self.time.advance(now_ms));
        if let Some((id, slot, loaded)) = self.registry.load(name) {
            let call = Call { id, slot, window, ask: Ask::Check };
            if !needs_sweep(&call, &loaded) {
                if let Some(checked) = self.check_loaded(call, loaded, key) {
                    return checked;
                }
            }
        }
        self.check_by_map(name, key, now_ms)
    }

    /// It begins again only if another call has dropped the principal, or changed its room.
    #[inline(never)]
    fn check_by_map(&self, name: &str, key: HashedKey, now_ms: u64) -> Checked {
        let mut has_swept = false;
        loop {
            let id = self.intern(name, now_ms);
            let Some(call) = self.begin(id, Ask::Check, now_ms).filter(|_| id != PrincipalId::OVERFLOW)
            else {
                return Checked::NoSlot;
            };
            let loaded = call.slot.load();
            if !has_swept && needs_sweep(&call, &loaded) {
                drop(loaded);
                self.sweep_name(name, now_ms);
                has_swept = true;
            } else if let Some(checked) = self.check_loaded(call, loaded, key) {
                return checked;
            }
        }
    }

    /// `None` if the call must begin again.
    #[inline(always)]
    fn check_loaded(&self, mut call: Call<'_>, loaded: Loaded, key: HashedKey) -> Option<Checked> {
        let principal = call.enter(&loaded)?;
        if principal.keys.is_recent(key, call.window) {
            call.count_known(1);
            return Some(Checked::Known);
        }
        // The call ends with a locked write to one of them, whose cache miss would overlap nothing.
        prefetch_to_write(&principal.shared.throttled);
        prefetch_to_write(&principal.shared.rate);
        let tallied = principal.tallied();
        self.move_to_latest_time(&mut call);
        principal.catch_up(tallied);
        if let Some(refused) = Self::refuse_without_draft(&call, principal, tallied, key) {
            principal.shared.throttled.fetch_add(1, Relaxed);
            return Some(explained(refused.wait_ms, principal, tallied, call.window));
        }
        let refused_for_memory = self.refused_for_memory();
        match self.decide_one(call, loaded, key) {
            Outcome::Known => Some(Checked::Known),
            Outcome::Admitted => Some(Checked::New),
            Outcome::Throttled { .. } if self.is_short_of_memory(call.id, refused_for_memory) => {
                Some(Checked::NoMemory)
            }
            // If another call has taken the last place, the next try finds that out.
            Outcome::Throttled { .. } | Outcome::Stale | Outcome::New => None,
        }
    }

    /// Whether the engine has refused for memory since that count, and no limit explains a refusal.
    #[cold]
    fn is_short_of_memory(&self, id: PrincipalId, count_before: u64) -> bool {
        let is_within_limits = |principal: &Principal| {
            let tallied = principal.tallied();
            principal.payment(None, tallied, self.window(self.time.latest_ms())).is_ok()
        };
        self.refused_for_memory() != count_before && self.registry.peek(id, is_within_limits) == Some(true)
    }
}

#[inline(always)]
fn needs_sweep(call: &Call<'_>, loaded: &Loaded) -> bool {
    let is_idle = !call.window.is_live(call.slot.last_call_ms.load(Relaxed));
    is_idle || loaded.as_deref().is_some_and(|principal| principal.keys.has_expired_table(call.window))
}

/// If both limits refuse, the one with the longer wait counts.
#[inline(always)]
fn explained(wait_ms: u64, principal: &Principal, tallied: Tallied, window: Window) -> Checked {
    match principal.gate.payment(None, tallied.spent(), window.now_ms) {
        Err(by_quota) if by_quota.wait_ms == wait_ms => Checked::OverQuota { wait_ms },
        _ => Checked::OverKeyLimit { wait_ms },
    }
}
