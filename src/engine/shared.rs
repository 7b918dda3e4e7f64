//! What all principals of an engine share.

use crate::config::Config;
use crate::filter::{Hasher, Lookup, Sizing, Window};
use crate::quota::Terms;

/// One layer takes at most an eighth of the memory.
const LARGEST_LAYER: u64 = 8;

pub(crate) struct Shared {
    pub(crate) config: Config,
    pub(crate) window: Window,
    pub(crate) sizing: Sizing,
    pub(crate) sizing_under_quota: Sizing,
    pub(crate) hasher: Hasher,
}

impl Shared {
    pub(crate) fn new(config: Config) -> Self {
        let largest_layer = config.max_memory_bytes() / LARGEST_LAYER;
        let sizing = Sizing::new(config.false_positive_rate(), config.layers(), largest_layer);
        Self {
            window: Window { window_ms: config.window_ms(), period_ms: config.layer_period_ms() },
            sizing_under_quota: sizing.under_quota(),
            sizing,
            hasher: Hasher::new(config.seed()),
            config,
        }
    }

    #[inline]
    pub(crate) fn lookup(&self, pid: u64, now_ms: u64) -> Lookup {
        Lookup { pid, hash: self.hasher.hash(pid), now_ms }
    }

    pub(crate) fn terms(&self) -> Terms {
        self.config.terms()
    }
}
