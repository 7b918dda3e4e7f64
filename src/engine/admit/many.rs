//! Decides about many keys in one call.
//!
//! The keys go in groups. A group loads its principal once, and its cache misses overlap. Its
//! leading known keys take the quick test. From the first other key on, it shares one draft, and so
//! one swap.

use super::call::Call;
use super::{Ask, Outcome, PREFETCHED_KEYS};
use crate::decision::Decision;
use crate::engine::keys::MOST_PENDING;
use crate::engine::principal::PrincipalId;
use crate::engine::registry::{Loaded, Slot};
use crate::engine::Engine;
use crate::ring::HashedKey;

const GROUP: usize = MOST_PENDING;

impl Engine {
    /// Decides about many keys of one principal, and writes a decision for each.
    ///
    /// The decisions are those of one [`track`](Self::track) for each key, in their order. That is
    /// faster than such calls. Calls of other threads may come in between.
    ///
    /// # Panics
    /// Panics if `keys` and `decisions` differ in length.
    ///
    /// # Examples
    /// ```
    /// use tollgate::Decision::{Admitted, Known};
    /// use tollgate::{Config, Engine};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).build()?);
    /// let alice = engine.intern("alice", 0);
    /// let mut decisions = [Known; 3];
    /// engine.track_many(alice, &[7, 8, 7], 0, &mut decisions);
    /// assert_eq!(decisions, [Admitted, Admitted, Known]);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn track_many(&self, id: PrincipalId, keys: &[u64], now_ms: u64, decisions: &mut [Decision]) {
        self.ask_many(id, None, keys, now_ms, decisions);
    }

    /// Like [`track_many`](Self::track_many), with one [`track_from`](Self::track_from) for each
    /// key.
    ///
    /// # Panics
    /// Panics if `keys` and `decisions` differ in length.
    pub fn track_many_from(
        &self,
        id: PrincipalId,
        source: u64,
        keys: &[u64],
        now_ms: u64,
        decisions: &mut [Decision],
    ) {
        self.ask_many(id, Some(source), keys, now_ms, decisions);
    }

    fn ask_many(
        &self,
        id: PrincipalId,
        source: Option<u64>,
        keys: &[u64],
        now_ms: u64,
        decisions: &mut [Decision],
    ) {
        assert_eq!(keys.len(), decisions.len(), "each key needs a place for its decision");
        let Some(call) = self.begin(id, Ask::Charge { source }, now_ms) else {
            decisions.fill(Decision::Stale);
            return;
        };
        let mut were_all_recent = true;
        for (keys, decisions) in keys.chunks(GROUP).zip(decisions.chunks_mut(GROUP)) {
            let loaded = call.slot.load();
            let Some(principal) = call.enter(&loaded) else {
                decisions.fill(Decision::Stale);
                continue;
            };
            let known = principal.keys.count_recent(keys, self.config.seed(), call.window);
            if known > 1 && !call.slot.agrees_with_table(principal) {
                // One of them may have ended before an earlier one came. Single calls cannot mix
                // two values, and are wait-free for known keys, which a second try would not be.
                drop(loaded);
                for (&key, decision) in keys.iter().zip(decisions) {
                    *decision = self.decide_one(call, call.slot.load(), self.hashed(key)).decision();
                }
                continue;
            }
            decisions[..known].fill(Decision::Known);
            call.count_known(known);
            if known < keys.len() {
                for &key in keys[known..].iter().take(PREFETCHED_KEYS) {
                    principal.keys.prefetch(self.hashed(key).hash);
                }
                self.decide_rest(call, loaded, &keys[known..], &mut decisions[known..]);
                were_all_recent = false;
            }
        }
        // Recent keys change nothing, and their call must stay wait-free.
        if !were_all_recent {
            free_pending_list(&call.slot);
        }
    }

    #[inline(never)]
    fn decide_rest(&self, mut call: Call<'_>, loaded: Loaded, keys: &[u64], decisions: &mut [Decision]) {
        let outcomes = &mut [Outcome::Stale; GROUP][..keys.len()];
        let hashed = &mut [HashedKey::default(); GROUP][..keys.len()];
        for (hashed, &key) in hashed.iter_mut().zip(keys) {
            *hashed = self.hashed(key);
        }
        self.decide(&mut call, loaded, hashed, outcomes);
        for (decision, outcome) in decisions.iter_mut().zip(outcomes) {
            *decision = outcome.decision();
        }
    }
}

/// The engine's memory counts no list of pending keys, so none may outlive its call.
fn free_pending_list(slot: &Slot) {
    slot.change(|old| {
        if !old.keys.has_pending_list() {
            return None;
        }
        Some(old.successor())
    });
}
