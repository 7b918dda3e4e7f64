//! Sizes layers for keys that a host has announced without a quota.

use super::{Engine, Principal, PrincipalId};
use crate::config::{Config, BYTES_PER_ENGINE, MIN_MEMORY_BYTES};
use crate::decision::Decision;
use crate::filter::{Layer, Sizing};

/// A rate may be far above what comes, and many principals may have it. So its layer takes at most
/// this part of the memory: 64 KiB by default.
const ANNOUNCED_LAYER_DIVISOR: u64 = 1024;

impl Engine {
    /// Prepares a new or restored engine for one principal that brings `keys` different keys in all
    /// periods but one.
    pub(crate) fn expect_keys(&mut self, keys: u64) {
        self.sizing.expect(keys, self.config.layers());
    }

    /// The memory that such an engine needs, if its keys come evenly and once each.
    pub(crate) fn bytes_to_expect(config: &Config, keys: u64) -> u64 {
        let mut sizing = Sizing::new(config.false_positive_rate(), config.layers(), u64::MAX);
        sizing.expect(keys, config.layers());
        let shape = sizing.shape(sizing.start_capacity(None, config.window_ms(), config.layers()), 0);
        let layers = u64::from(config.layers()) + 1;
        (BYTES_PER_ENGINE + layers * Layer::bytes_for(shape)).max(MIN_MEMORY_BYTES)
    }

    /// Like [`track`](Self::track), for a principal without limits that is expected to bring
    /// `keys_per_window` new keys. Once its exact set is full, it gets a layer for a period of
    /// them, if that memory is free. Later layers follow the keys that have come.
    #[cfg_attr(any(not(feature = "jni"), tollgate_loom), allow(dead_code, reason = "only Java calls it"))]
    pub(crate) fn track_expecting(
        &self,
        id: PrincipalId,
        key: u64,
        keys_per_window: u64,
        now_ms: u64,
    ) -> Decision {
        let decision = self.track(id, key, now_ms);
        if decision != Decision::Admitted {
            return decision;
        }
        let window = self.window(self.time.at(now_ms));
        let first_layer = |principal: &Principal| {
            if principal.has_key_limit() || !principal.keys.needs_first_layer(window) {
                return None;
            }
            let most = self.sizing.capacity_of(self.budget.limit / ANNOUNCED_LAYER_DIVISOR);
            let least = keys_per_window.div_ceil(self.config.layers().into()).clamp(1, most);
            principal.keys.next_layer(&self.sizing, least, window)
        };
        if let Some((start_ms, shape)) = self.registry.peek(id, first_layer).flatten() {
            if let Some(memory) = self.budget.reserve(Layer::bytes_for(shape)) {
                self.publish_layer(id, &Layer::new(start_ms, shape, memory), window);
            }
        }
        decision
    }
}
