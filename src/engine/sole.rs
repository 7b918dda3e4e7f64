//! Adds layers in an engine whose memory belongs to one principal, as a `LayeredBloomFilter`'s does.
//!
//! The limit holds for the published value, and one swap both adds a layer and evicts for it. So a
//! thread that loses the race has evicted nothing, and one that is stopped costs no key. In return,
//! a call that is under way may hold memory beyond the limit: an empty layer that it has yet to
//! publish, or dropped ones that it still reads.

use super::growth::LayerTry;
use super::{Engine, Principal, PrincipalId};
use crate::config::{BYTES_PER_ENGINE, BYTES_PER_PRINCIPAL_SLOT};
use crate::filter::{Layer, Window};
use std::cell::Cell;

impl Engine {
    pub(super) fn has_sole_principal(&self) -> bool {
        self.sizing.is_expecting()
    }

    /// The bytes that count against the limit.
    pub(super) fn bytes_of_sole_principal(&self) -> u64 {
        let layers = self.registry.peek(PrincipalId::OVERFLOW, |principal| principal.keys.layer_bytes());
        self.bytes_beside_layers() + layers.unwrap_or(0)
    }

    fn bytes_beside_layers(&self) -> u64 {
        BYTES_PER_ENGINE + BYTES_PER_PRINCIPAL_SLOT + Principal::bytes_for("", self.config.limiter())
    }

    pub(super) fn add_fitted_layer(&self, id: PrincipalId, window: Window) -> LayerTry {
        let limit = self.budget.limit - self.bytes_beside_layers();
        let is_losing = self.shortage.is_within(window.window_ms, window.now_ms);
        let plan = |principal: &Principal| {
            let (start_ms, wanted) = self.next_layer(principal, window)?;
            Some((start_ms, principal.keys.fit(wanted, limit, is_losing, window)))
        };
        let Some((start_ms, fit)) = self.registry.with(id, plan).flatten() else {
            return LayerTry::NotNeeded;
        };
        let layer = Layer::new(start_ms, fit.shape, self.budget.overdraw(Layer::bytes_for(fit.shape)));
        let lost = Cell::new(0);
        let is_added = self.registry.change(id, |old| {
            // While no other layer has come, the plan holds.
            if !old.keys.is_next(&layer, window) {
                return None;
            }
            let mut next = old.successor();
            next.keys.add_layer(&layer, window);
            lost.set(next.keys.keep_layers(1 + fit.kept_layers, window));
            Some(next)
        });
        if !is_added {
            return LayerTry::NotNeeded;
        }
        if lost.get() > 0 {
            self.budget.count_lost(lost.get());
            self.shortage.note(window.now_ms);
        }
        LayerTry::Added
    }
}
