//! Reads a principal's current state: its keys, its quota, and how long a new key must wait.
//!
//! A [`PrincipalValue`] is the value as it was published. A [`Finished`] holds the sums of the
//! changes since then (view.rs). A [`State`] combines both. `source_count` is the count of the
//! call's source.
//!
//! Terms are defined in [`engine`](crate::engine#terms), [`keys`](crate::engine::keys#terms) and
//! [`principal`](crate::engine::principal#terms).

use super::OwnLimits;
use super::descriptor::Finished;
use super::{CountedSources, PrincipalId, PrincipalValue, Shared};
use crate::decision::Refusal;
use crate::engine::keys::{Found, table::FoundGroup, table::Table};
use crate::engine::name::Label;
use crate::quota::state::{Payment, QuotaState, Refused};
use crate::ring::{HashedKey, Layer, Window};
use crate::stats::Stats;
use crate::sync::{Arc, Ordering::Relaxed};

/// A principal as it is at one moment: its published value, plus the small changes since then.
#[derive(Clone, Copy)]
pub(crate) struct State<'a> {
    pub(super) principal: &'a PrincipalValue,
    pub(super) finished: Finished,
    pub(crate) window: Window,
}

impl<'a> State<'a> {
    /// Returns the state of an unpublished copy of a principal, which has no small changes to add.
    #[inline(always)]
    pub(crate) fn of_unpublished(principal: &'a PrincipalValue, window: Window) -> Self {
        Self { principal, finished: Finished::default(), window }
    }

    /// Returns a copy of the principal that includes all changes since its publication. The caller
    /// may change the copy and publish it. This may allocate.
    #[inline(always)]
    pub(crate) fn copy(&self) -> PrincipalValue {
        let old = self.principal;
        let mut keys = old.keys.copy(self.window);
        keys.ring.count_recorded(self.finished.keys_in_layer);
        PrincipalValue {
            name: Arc::clone(&old.name),
            keys,
            quota_state: self.quota_state(),
            sources: old.sources.clone(),
            admitted: old.admitted.wrapping_add(self.finished.spent.tokens),
            shared: Arc::clone(&old.shared),
            label: old.label.clone(),
            ..*old
        }
    }

    /// Returns the principal's current quota state, which includes the tokens that the small
    /// changes have spent.
    #[inline(always)]
    pub(crate) fn quota_state(&self) -> QuotaState {
        let mut quota_state = self.principal.quota_state.clone();
        quota_state.spend(self.finished.spent);
        quota_state
    }

    pub(crate) fn own_limits(&self) -> OwnLimits {
        self.principal.own_limits()
    }

    /// Returns `false` for the stand-in of a principal that has no place in the engine.
    pub(crate) fn is_published(&self) -> bool {
        self.principal.id != PrincipalId::NONE
    }

    #[inline(always)]
    pub(crate) fn shared(&self) -> &'a Shared {
        &self.principal.shared
    }

    #[inline(always)]
    pub(crate) fn key_limit(&self) -> Option<u64> {
        self.principal.has_key_limit().then_some(self.principal.key_limit)
    }

    #[inline(always)]
    pub(crate) fn table(&self) -> Option<&'a Table> {
        self.principal.keys.table()
    }

    /// Returns the principal's layers, the newest first.
    #[inline(always)]
    pub(crate) fn layers(&self) -> &'a [Layer] {
        &self.principal.keys.ring
    }

    pub(crate) fn has_expired_parts(&self) -> bool {
        self.principal.keys.ring.expired(self.window) > 0 || self.has_expired_table()
    }

    pub(crate) fn has_expired_table(&self) -> bool {
        self.principal.has_expired_table(self.window)
    }

    /// Whether the table takes the principal's next new key.
    #[inline(always)]
    pub(crate) fn records_in_table(&self) -> bool {
        self.principal.records_in_table(self.window)
    }

    pub(crate) fn has_pending_keys(&self) -> bool {
        !self.principal.keys.pending().is_empty()
    }

    /// Returns whether a key is live at `window.now_ms`.
    ///
    /// A newer value may have renewed a key that looks expired in this one. To rule that out, the
    /// caller must read the time before it loads the value, or check
    /// [`View::is_consistent`](super::View::is_consistent) afterwards.
    pub(crate) fn contains(&self, key: HashedKey, window: Window) -> bool {
        self.principal.keys.find(key, window).found != Found::Absent
    }

    /// Returns how many keys at the start of `keys` are recent. The result may be too low, but
    /// never too high. `seed` is the engine's seed for hashing keys.
    #[inline]
    pub(crate) fn count_recent(&self, keys: &[u64], seed: u64) -> usize {
        self.principal.keys.count_recent(keys, seed, self.window)
    }

    /// Looks for a group of keys at once. Returns `None` unless all keys are in a table.
    #[inline]
    pub(crate) fn find_group(&self, keys: &[u64], seed: u64) -> Option<FoundGroup> {
        self.principal.keys.find_group(keys, seed, self.window)
    }

    pub(crate) fn live_count(&self) -> u64 {
        self.principal.keys.live_count(self.window).saturating_add(self.finished.keys_in_layer)
    }

    /// Returns the principal's statistics, except for the false-positive rate. `known` is the
    /// slot's count of Known answers, which includes the slot's earlier principals.
    pub(crate) fn counts(&self, known: u64) -> Stats {
        let (principal, shared, window) = (self.principal, self.shared(), self.window);
        let sources_bytes = if principal.sources.is_some() { CountedSources::BYTES } else { 0 };
        let of_keys = principal.keys.stats(self.finished.keys_in_layer, window);
        let quota_state = self.quota_state();
        Stats {
            known: principal.known(known),
            admitted: principal.admitted.wrapping_add(self.finished.spent.tokens),
            throttled: shared.throttled.load(Relaxed),
            re_recorded: shared.re_recorded.load(Relaxed),
            ghost_hits: shared.ghost_hits.load(Relaxed),
            bytes: of_keys.bytes + shared.memory.bytes() + sources_bytes,
            rate_per_hour: shared.rate.per_hour(window.now_ms, window.window_ms),
            tokens: quota_state.tokens(window.now_ms).unwrap_or(f64::NAN),
            quota_per_hour: quota_state.quota().map_or(f64::NAN, |quota| quota.rate_per_hour()),
            ..of_keys
        }
    }

    /// Adds the false-positive rate to `counts`. That reads the layers' bits, and takes
    /// microseconds.
    pub(crate) fn with_false_positive_rate(&self, counts: Stats) -> Stats {
        let layers = self.principal.keys.ring.live(self.window);
        let passes_all: f64 = layers.iter().map(|layer| 1.0 - layer.false_positive_rate()).product();
        Stats { false_positive_rate: 1.0 - passes_all, ..counts }
    }

    /// Returns the principal's name and its label.
    pub(crate) fn name_and_label(&self) -> (Arc<str>, Option<Arc<Label>>) {
        (Arc::clone(&self.principal.name), self.principal.label.clone())
    }

    /// Whether a token bucket limits the principal's new keys.
    pub(crate) fn has_token_bucket(&self) -> bool {
        self.principal.quota_state.quota().is_some() && !self.principal.quota_state.is_windowed()
    }

    /// Adds admitted keys to the count of a source, if the principal has counters of sources.
    // Inlined, its logarithm would be computed ahead of time, also by calls without a source.
    #[inline(never)]
    pub(crate) fn count_for_source(&self, source: u64, keys: u32) {
        if let Some(sources) = &self.principal.sources {
            let now = sources.decay.at(self.window.now_ms);
            (0..keys).for_each(|_| sources.counts().add(source, now));
        }
    }

    /// Gives a source a counter without a key, if the principal has a free one.
    pub(crate) fn note_source(&self, source: u64) {
        if let Some(sources) = &self.principal.sources {
            sources.counts().note(source);
        }
    }

    /// Returns what one new key would take from the quota. If the quota or the key limit refuses
    /// the key, returns the reason and the time to wait.
    #[inline(always)]
    pub(crate) fn payment(&self, source: Option<u64>) -> Result<Payment, (Refusal, Refused)> {
        /// The time over which retries are spread after a refusal by the key limit. It can be
        /// short, because keys expire in batches, which makes room for many callers at once.
        const SPREAD_MS: u64 = 1000;
        let source_count = source.map(|source| self.principal.source_count(source, self.window));
        let wait_ms = self.key_limit_wait_ms(source_count, 0);
        // If both limits refuse, report the one with the longer wait.
        match self.principal.quota_state.payment(source_count, self.finished.spent, self.window.now_ms) {
            Ok(payment) if wait_ms == 0 => Ok(payment),
            Err(refused) if refused.wait_ms >= wait_ms => Err((Refusal::Quota, refused)),
            _ => Err((Refusal::KeyLimit, Refused { wait_ms, interval_ms: SPREAD_MS })),
        }
    }

    /// Returns why a new key would be refused now, or `None` if the quota and the key limit both
    /// admit it.
    pub(crate) fn refusal(&self, source: Option<u64>) -> Option<Refusal> {
        self.payment(source).err().map(|(refusal, _)| refusal)
    }

    /// Returns the milliseconds until a new key would be admitted, if `ahead` other new keys are
    /// admitted first. 0 means at once.
    pub(crate) fn wait_ms(&self, source: Option<u64>, ahead: u32) -> u64 {
        let source_count = source.map(|source| self.principal.source_count(source, self.window));
        self.quota_state()
            .wait_ms(source_count, ahead, self.window.now_ms)
            .max(self.key_limit_wait_ms(source_count, ahead))
    }

    /// Returns the milliseconds until the key limit has room for `ahead + 1` new keys. Returns 0
    /// without a key limit.
    #[inline(always)]
    fn key_limit_wait_ms(&self, source_count: Option<f64>, ahead: u32) -> u64 {
        let Some(key_limit) = self.key_limit() else { return 0 };
        match key_limit
            .checked_sub(self.principal.headroom_for_others(source_count, self.window) + u64::from(ahead) + 1)
        {
            Some(max_live) => self.principal.keys.wait_for_at_most(max_live, self.window),
            // No expiry is enough: the keys ahead and the headroom for other sources fill the limit
            // by themselves, or the limit is 0.
            None => self.window.window_ms,
        }
    }
}
