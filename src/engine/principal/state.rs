//! What can be read of a principal: its value together with the changes of its descriptor.

use super::descriptor::Finished;
use super::{Principal, Shared};
use crate::decision::Refusal;
use crate::engine::keys::{table::Table, Found};
use crate::quota::state::{Payment, QuotaState, Refused};
use crate::ring::{HashedKey, Layer, Window};
use crate::sync::Arc;

/// A view has one, and so has a value that is not published yet.
#[derive(Clone, Copy)]
pub(crate) struct State<'a> {
    pub(super) principal: &'a Principal,
    pub(super) finished: Finished,
    pub(crate) window: Window,
}

impl<'a> State<'a> {
    #[inline(always)]
    pub(crate) fn of_unpublished(principal: &'a Principal, window: Window) -> Self {
        Self { principal, finished: Finished::default(), window }
    }

    /// A plain value with all its counts, to read or to change. It may allocate.
    #[inline(always)]
    pub(crate) fn copy(&self) -> Principal {
        let old = self.principal;
        let mut keys = old.keys.copy(self.window);
        keys.ring.count_recorded(self.finished.keys_in_layer.into());
        Principal {
            name: Arc::clone(&old.name),
            keys,
            quota_state: self.quota_state(),
            sources: old.sources.clone(),
            admitted: old.admitted.wrapping_add(self.finished.spent.tokens),
            shared: Arc::clone(&old.shared),
            ..*old
        }
    }

    #[inline(always)]
    pub(crate) fn quota_state(&self) -> QuotaState {
        let mut quota_state = self.principal.quota_state.clone();
        quota_state.spend(self.finished.spent);
        quota_state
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

    /// The newest first.
    #[inline(always)]
    pub(crate) fn layers(&self) -> &'a [Layer] {
        &self.principal.keys.ring
    }

    pub(crate) fn has_expired_parts(&self) -> bool {
        self.principal.keys.has_expired_parts(self.window)
    }

    pub(crate) fn has_pending_keys(&self) -> bool {
        !self.principal.keys.pending().is_empty()
    }

    /// A call that does not check its view must pass a time from before its load. By a later one, a
    /// key may have expired here that was renewed in a newer value.
    pub(crate) fn contains(&self, key: HashedKey, window: Window) -> bool {
        self.principal.keys.find(key, window).found != Found::Absent
    }

    /// How many of the first keys are recent for sure.
    #[inline]
    pub(crate) fn count_recent(&self, keys: &[u64], seed: u64) -> usize {
        self.principal.keys.count_recent(keys, seed, self.window)
    }

    /// What a new key takes from the quota, if both the quota and the key limit let one pass. If
    /// both refuse, the one with the longer wait counts.
    #[inline(always)]
    pub(super) fn payment(&self, source: Option<u64>) -> Result<Payment, (Refusal, Refused)> {
        /// Room comes for many keys at once, so those who wait for it may come back close together.
        const SPREAD_MS: u64 = 1000;
        let source_count = source.map(|source| self.principal.source_count(source, self.window));
        let wait_ms = self.key_limit_wait_ms(source_count, 0);
        match self.principal.quota_state.payment(source_count, self.finished.spent, self.window.now_ms) {
            Ok(payment) if wait_ms == 0 => Ok(payment),
            Err(refused) if refused.wait_ms >= wait_ms => Err((Refusal::Quota, refused)),
            _ => Err((Refusal::KeyLimit, Refused { wait_ms, interval_ms: SPREAD_MS })),
        }
    }

    /// Which limit keeps a new key waiting. `None` if neither does.
    pub(crate) fn refusal(&self, source: Option<u64>) -> Option<Refusal> {
        let (refusal, _) = self.payment(source).err()?;
        Some(if self.principal.has_name() { refusal } else { Refusal::Overflow })
    }

    /// Milliseconds until a new key would pass, after `ahead` others. 0 means at once.
    pub(crate) fn wait_ms(&self, source: Option<u64>, ahead: u32) -> u64 {
        let source_count = source.map(|source| self.principal.source_count(source, self.window));
        self.quota_state()
            .wait_ms(source_count, ahead, self.window.now_ms)
            .max(self.key_limit_wait_ms(source_count, ahead))
    }

    #[inline(always)]
    fn key_limit_wait_ms(&self, source_count: Option<f64>, ahead: u32) -> u64 {
        let Some(key_limit) = self.key_limit() else { return 0 };
        match key_limit
            .checked_sub(self.principal.headroom_for_others(source_count, self.window) + u64::from(ahead) + 1)
        {
            Some(max_live) => self.principal.keys.wait_for_at_most(max_live, self.window),
            // The others fill the limit by themselves, or it is 0.
            None => self.window.window_ms,
        }
    }
}
