//! What loom-tests/ needs besides the public calls: one principal without a registry, which is small
//! enough to explore all interleavings. Exists only under the private cfg `tollgate_loom`.

use crate::config::Config;
use crate::decision::{Decision, Touch};
use crate::engine::principal::{Principal, PrincipalId};
use crate::engine::shared::Shared;
use crate::engine::slot::Slot;
use crate::memory::{Budget, Room};
use crate::quota::{Limiter, Quota};
use crate::stats::Stats;
use crate::sync::{self, Arc};

/// The window of the model, in its own milliseconds.
pub const WINDOW: u64 = 1000;
/// The layer period of the model.
pub const PERIOD: u64 = 250;

const ID: PrincipalId = PrincipalId::from_raw(0);

/// Sets whether a replaced value is dropped with its last reader, or kept so that a late load may
/// still return it. Models of memory need the first, models of orderings the second.
pub fn free_replaced(frees: bool) {
    sync::free_replaced(frees);
}

/// A principal, with what its calls need.
pub struct Model {
    slot: Slot,
    shared: Shared,
    budget: Arc<Budget>,
}

fn quota(tokens: Option<u32>) -> Option<Quota> {
    // The rate at which that many tokens come in a window.
    tokens.map(|n| Quota::per_hour(f64::from(n) * 3_600_000.0 / WINDOW as f64, 1.0).unwrap())
}

impl Model {
    /// Creates a principal with a quota of `tokens` in a window, or without a quota.
    #[must_use]
    pub fn new(tokens: Option<u32>, limiter: Limiter) -> Self {
        free_replaced(false);
        let config = Config::builder().seed(1).window_ms(WINDOW).limiter(limiter).build().unwrap();
        let (shared, budget) = (Shared::new(config), Arc::new(Budget::new(1 << 20)));
        let held = budget.reserve_for_principal(Principal::bytes_for("p", limiter)).unwrap();
        let principal = Principal::new((ID, "p".into()), held, 0, None, 0, &shared, &budget).0;
        let slot = Slot::vacant();
        slot.move_in(principal.with_quota(Some(quota(tokens)), 0, &shared), 0);
        Self { slot, shared, budget }
    }

    fn stats(&self, now_ms: u64) -> Stats {
        self.slot
            .with(ID, |principal| principal.stats(0, now_ms, &self.shared))
            .expect("nobody else moves in")
    }

    /// Like `Engine::track`.
    pub fn track(&self, pid: u64, now_ms: u64) -> Decision {
        self.slot.track(ID, self.shared.lookup(pid, now_ms), None, &self.shared, &self.budget)
    }

    /// Like `Engine::touch`.
    pub fn touch(&self, pid: u64, now_ms: u64) -> Touch {
        self.slot.touch(ID, self.shared.lookup(pid, now_ms), &self.shared, &self.budget)
    }

    /// Like `Engine::contains`.
    pub fn contains(&self, pid: u64, now_ms: u64) -> bool {
        self.slot.contains(ID, self.shared.lookup(pid, now_ms), &self.shared)
    }

    /// Like `Engine::set_quota`, with `tokens` in a window.
    pub fn set_quota(&self, tokens: Option<u32>, now_ms: u64) {
        self.slot.change(|principal| Some(principal.with_quota(Some(quota(tokens)), now_ms, &self.shared)));
    }

    /// Tokens left.
    pub fn tokens(&self, now_ms: u64) -> f64 {
        self.stats(now_ms).tokens
    }

    /// The first half of a sweep.
    pub fn prune(&self, now_ms: u64) {
        self.slot.change(|principal| Some(principal.pruned(now_ms, &self.shared)?.0));
    }

    /// The second half of a sweep. Returns whether the principal is gone now.
    pub fn retire(&self, now_ms: u64) -> bool {
        self.slot.retire(now_ms, &self.shared).is_some()
    }

    /// Evicts one layer.
    pub fn evict(&self) -> bool {
        self.slot.change(Principal::without_oldest_layer).is_some()
    }

    /// IDs admitted so far.
    pub fn admitted(&self, now_ms: u64) -> u64 {
        self.stats(now_ms).admitted
    }
}
