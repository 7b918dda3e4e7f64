//! Sizes a principal's first layer for the rate of new keys that the caller expects.
//!
//! A principal needs that layer once its keys outgrow the exact set. Without a quota, the engine
//! has no other hint of how large the layer should be.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`keys`](crate::engine::keys#terms).

use crate::decision::Decision;
use crate::engine::keys::EXACT_SET_CAPACITY;
use crate::engine::principal::View;
use crate::engine::{Engine, Principal};
use crate::ring::Layer;

impl Engine {
    /// Decides about one key like [`track`](Self::track), and sizes the principal's first layer for
    /// `keys_per_window` new keys in each window. It is meant for principals without limits.
    #[cfg_attr(any(not(feature = "jni"), tollgate_loom), allow(dead_code, reason = "only Java calls it"))]
    pub(crate) fn track_expecting(
        &self,
        principal: &Principal,
        key: u64,
        keys_per_window: u64,
        now_ms: u64,
    ) -> Decision {
        let decision = self.track(principal, key, now_ms);
        if decision != Decision::Admitted {
            return decision;
        }
        // Once the exact set is full, add a layer for one period's share of the expected keys, if
        // that memory is free. Later layers are sized by the keys that have really come.
        let window = self.window(self.time.at(now_ms));
        let id = principal.id();
        let first_layer = |view: &View<'_>| {
            if view.key_limit().is_some()
                || view.layers().first().is_some_and(|newest| window.is_live(newest.start_ms))
            {
                return None;
            }
            let keys = view.copy().keys;
            let is_set_full = keys.live_count(window) >= EXACT_SET_CAPACITY as u64;
            is_set_full.then(|| self.growth.expected_layer(&keys, keys_per_window, window))
        };
        if let Some(shape) = self.view(id, first_layer).flatten()
            && let Some(memory) = self.budget.reserve(Layer::bytes_for(shape))
        {
            self.publish_layer(id, &Layer::reserved(window.now_ms, shape, memory), window);
        }
        decision
    }
}
