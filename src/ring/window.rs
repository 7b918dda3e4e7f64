//! What an age means: live, recent or just expired. A time ahead of `now_ms` counts as now.

/// The window W that ends with a call.
#[derive(Clone, Copy, Debug)]
#[allow(clippy::struct_field_names, reason = "each names its unit")]
pub(crate) struct Window {
    pub(crate) now_ms: u64,
    pub(crate) window_ms: u64,
    /// W/L rounded up, so that a key is known for at least W(L-1)/L in whole milliseconds.
    pub(crate) period_ms: u64,
}

impl Window {
    /// At the time 0, the window of so many periods that keeps a key for at least `least_ms`.
    pub(crate) fn keeping(least_ms: u64, periods: u32) -> Self {
        let period_ms = least_ms.div_ceil(u64::from(periods) - 1);
        Self { now_ms: 0, window_ms: period_ms * u64::from(periods), period_ms }
    }

    #[inline]
    pub(crate) fn at(self, now_ms: u64) -> Self {
        Self { now_ms, ..self }
    }

    pub(crate) fn is_recent(self, start_ms: u64) -> bool {
        self.now_ms.saturating_sub(start_ms) < self.period_ms
    }

    pub(crate) fn is_live(self, start_ms: u64) -> bool {
        self.now_ms.saturating_sub(start_ms) < self.window_ms
    }

    /// Whether a key or layer from `start_ms` is live, or expired less than a layer period ago.
    pub(crate) fn is_retained(self, start_ms: u64) -> bool {
        self.now_ms.saturating_sub(start_ms) < self.window_ms + self.period_ms
    }
}

/// Live keys that expire together, a window after `recorded_ms`.
#[derive(Clone, Copy)]
pub(crate) struct Cohort {
    pub(crate) recorded_ms: u64,
    pub(crate) count: u64,
}
