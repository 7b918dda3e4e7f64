//! Adds layers in an engine whose memory belongs to one principal, as a `LayeredBloomFilter`'s
//! does.
//!
//! The limit holds for the published value, and one swap both adds a layer and evicts for it. So a
//! thread that loses the race has evicted nothing, and one that is stopped costs no key. In return,
//! a call that is under way may hold memory beyond the limit: an empty layer that it has yet to
//! publish, or dropped ones that it still reads.

use super::growth::LayerTry;
use super::{Engine, Principal, PrincipalId};
use crate::config::{BYTES_PER_ENGINE, BYTES_PER_PRINCIPAL_SLOT};
use crate::filter::{Layer, Losses, Window};
use crate::sync::{AtomicU64, Ordering::Relaxed};
use std::cell::Cell;

const NEVER: u64 = u64::MAX;

/// The latest run of losses, which ends after a window without one. It only guides the size of
/// layers, so all orderings are relaxed.
pub(super) struct LossTimes {
    first_ms: AtomicU64,
    last_ms: AtomicU64,
}

impl LossTimes {
    pub(super) fn new() -> Self {
        Self { first_ms: AtomicU64::new(NEVER), last_ms: AtomicU64::new(NEVER) }
    }

    fn note(&self, window: Window) {
        if self.losses(window) == Losses::None {
            self.first_ms.store(window.now_ms, Relaxed);
        }
        self.last_ms.store(window.now_ms, Relaxed);
    }

    fn losses(&self, window: Window) -> Losses {
        let last_ms = self.last_ms.load(Relaxed);
        if last_ms == NEVER || !window.is_live(last_ms) {
            Losses::None
        } else if last_ms.saturating_sub(self.first_ms.load(Relaxed)) < window.period_ms {
            Losses::Recent
        } else {
            Losses::Lasting
        }
    }
}

impl Engine {
    pub(super) fn has_sole_principal(&self) -> bool {
        self.sizing.is_expecting()
    }

    /// A filter shows neither ghost hits nor the rate of new keys, so nobody has to count them.
    #[inline]
    pub(super) fn shows_statistics(&self) -> bool {
        !self.has_sole_principal()
    }

    /// The bytes that count against the limit.
    pub(super) fn bytes_of_sole_principal(&self) -> u64 {
        let layers = self.registry.peek(PrincipalId::OVERFLOW, |principal| principal.keys.ring.bytes());
        self.bytes_beside_layers() + layers.unwrap_or(0)
    }

    fn bytes_beside_layers(&self) -> u64 {
        BYTES_PER_ENGINE + BYTES_PER_PRINCIPAL_SLOT + Principal::bytes_for("", self.config.limiter())
    }

    pub(super) fn add_fitted_layer(&self, id: PrincipalId, window: Window) -> LayerTry {
        let limit = self.budget.limit - self.bytes_beside_layers();
        let losses = self.loss_times.losses(window);
        let plan = |principal: &Principal| {
            let (start_ms, wanted) = self.next_layer(principal, window)?;
            Some((start_ms, principal.keys.fit(wanted, &self.sizing_now(false), limit, losses, window)))
        };
        let Some((start_ms, fit)) = self.registry.with(id, plan).flatten() else {
            return LayerTry::NotNeeded;
        };
        let layer = Layer::new(start_ms, fit.shape, self.budget.overdraw(Layer::bytes_for(fit.shape)));
        let lost = Cell::new(0);
        let is_added = self.registry.change(id, |old| {
            // While no other layer has come, the plan holds.
            if !old.keys.ring.is_next(&layer, window) {
                return None;
            }
            let mut next = old.successor();
            next.keys.add_layer(&layer, window);
            lost.set(next.keys.ring.keep_newest(1 + fit.kept_layers, window));
            Some(next)
        });
        if !is_added {
            return LayerTry::NotNeeded;
        }
        if lost.get() > 0 {
            self.budget.count_lost(lost.get());
            self.loss_times.note(window);
        }
        LayerTry::Added
    }
}
