//! Decides about many keys in one call.
//!
//! The keys are processed in groups of up to 64. A group loads its principal once, and the cache
//! misses of its keys overlap.
//!
//! The fast path answers the recent keys at the start of a group. The remaining keys are recorded
//! with one swap, whose new value lists them as pending.
//!
//! Recording a key in a table needs no swap, so such keys are decided one by one. So are keys with
//! a source under a token bucket, because each changes the source's share.
//!
//! Terms are defined in [`engine`](crate::engine#terms), [`keys`](crate::engine::keys#terms) and
//! [`admit`](crate::engine::admit).

use super::call::{Call, Counts, Outcome, set_bits};
use crate::decision::Decision;
use crate::engine::principal::{Attempt, Operation, Plan, PrincipalValue, Published, State, View, Write};
use crate::engine::{Engine, Principal};
use crate::ring::{GROUP, HashedKey};

/// How many keys ahead a call prefetches. The number is small, because a processor can have only a
/// few dozen memory requests in flight.
const PREFETCHED_KEYS: usize = 4;

impl Engine {
    /// Decides about many keys of one principal, and writes a decision for each.
    ///
    /// The decisions are the same as if [`track`](Self::track) were called for each key in order,
    /// but this is faster. Calls of other threads may take effect between two keys.
    ///
    /// # Panics
    /// Panics if `keys` and `decisions` differ in length.
    ///
    /// # Examples
    /// ```
    /// use tollgate::Decision::{Admitted, Known};
    /// use tollgate::{Config, Engine};
    ///
    /// let engine = Engine::new(Config::builder().build()?);
    /// let alice = engine.intern("alice", 0);
    /// let mut decisions = [Known; 3];
    /// engine.track_many(&alice, &[7, 8, 7], 0, &mut decisions);
    /// assert_eq!(decisions, [Admitted, Admitted, Known]);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    pub fn track_many(&self, principal: &Principal, keys: &[u64], now_ms: u64, decisions: &mut [Decision]) {
        self.decide_many(principal, None, keys, now_ms, decisions);
    }

    /// Decides about many keys that all come from one source, and writes a decision for each.
    ///
    /// A source is a number that identifies the sender, such as a hash of its address. The
    /// decisions are the same as if [`track_from`](Self::track_from) were called for each key in
    /// order. As with [`track_many`](Self::track_many), calls of other threads may take effect
    /// between two keys.
    ///
    /// # Panics
    /// Panics if `keys` and `decisions` differ in length.
    pub fn track_many_from(
        &self,
        principal: &Principal,
        source: u64,
        keys: &[u64],
        now_ms: u64,
        decisions: &mut [Decision],
    ) {
        self.decide_many(principal, Some(source), keys, now_ms, decisions);
    }

    pub(crate) fn decide_many(
        &self,
        principal: &Principal,
        source: Option<u64>,
        keys: &[u64],
        now_ms: u64,
        decisions: &mut [Decision],
    ) {
        assert_eq!(keys.len(), decisions.len(), "each key needs a place for its decision");
        let operation = Operation::Charge { source };
        // To prepare a group takes longer than a single call.
        if let [key] = *keys {
            let answer = |outcome, spread| self.decision(outcome, spread);
            decisions[0] = self.decide_one(principal, key, operation, now_ms, answer);
            return;
        }
        let begun = self.begin(principal.id(), operation, now_ms);
        let mut decided = begun.map_or(0, |call| self.decide_groups(call, keys, decisions));
        while decided < keys.len() {
            match self.begin_by_name(principal, operation, now_ms) {
                Ok(call) => decided += self.decide_groups(call, &keys[decided..], &mut decisions[decided..]),
                Err(refused) => {
                    for (&key, decision) in keys.iter().zip(decisions).skip(decided) {
                        *decision = self.decision(refused, self.hashed(key).hash.spread());
                    }
                    return;
                }
            }
        }
    }

    /// Decides about the keys group by group, until the call's handle turns out to be stale.
    /// Returns the number of decided keys.
    fn decide_groups(&self, call: Call<'_>, keys: &[u64], decisions: &mut [Decision]) -> usize {
        let mut has_recorded = false;
        let mut decided = 0;
        for (keys, decisions) in keys.chunks(GROUP).zip(decisions.chunks_mut(GROUP)) {
            let known = self.count_recent(&call, keys);
            decisions[..known].fill(Decision::Known);
            call.count_known(known);
            decided += known;
            if known < keys.len() {
                let others =
                    self.decide_rest(call, &keys[known..], &mut decisions[known..], &mut has_recorded);
                decided += others;
                if known + others < keys.len() {
                    return decided;
                }
            }
        }
        // A swap leaves a list of its keys in the principal. The memory limit does not count that
        // list, so drop it before the call returns. A call with only recent keys makes no list, and
        // must stay wait-free.
        if has_recorded {
            self.retry(call.id, 0, |view| {
                (!view.has_pending_keys() || view.replace(view.copy())).then_some(())
            });
        }
        decided
    }

    /// Returns how many keys at the start of `keys` are recent. The result may be too low, but
    /// never too high.
    #[inline(always)]
    fn count_recent(&self, call: &Call<'_>, keys: &[u64]) -> usize {
        let loaded = call.slot.load();
        let Some(view) = self.view_of(&call.slot, &loaded, call.id, call.window) else { return 0 };
        call.slot.note_call(view.window.now_ms);
        let known = view.count_recent(keys, self.config.seed());
        // After a concurrent change, the keys may never have been known all at once: one may have
        // ended before an earlier one was admitted. Then decide them one by one. That is wait-free
        // for known keys, and a second try would not be.
        if view.is_consistent() { known } else { 0 }
    }

    /// Decides about the keys of a group that the fast path has not answered, until the call's
    /// handle turns out to be stale. Returns the number of decided keys.
    ///
    /// Sets `has_recorded` if the principal may now have a list of pending keys. The caller must
    /// then remove that list, because the memory limit does not count it.
    #[inline(never)]
    fn decide_rest(
        &self,
        call: Call<'_>,
        keys: &[u64],
        decisions: &mut [Decision],
        has_recorded: &mut bool,
    ) -> usize {
        let hashed = &mut [HashedKey::default(); GROUP][..keys.len()];
        for (hashed, &key) in hashed.iter_mut().zip(keys) {
            *hashed = self.hashed(key);
        }
        let mut decided = 0;
        while decided < keys.len() {
            let loaded = call.slot.load();
            let view = self.view_of(&call.slot, &loaded, call.id, call.window);
            let Some((view, principal)) = view.zip(loaded.as_deref()) else {
                break;
            };
            hashed[decided..].iter().take(PREFETCHED_KEYS).for_each(|&key| principal.prefetch(key));
            let rest = &mut decisions[decided..];
            match self.decide_together(&call, &view, principal, &hashed[decided..], rest, has_recorded) {
                0 => {
                    let key = hashed[decided];
                    match self.decide(call, loaded, key) {
                        Outcome::Stale => break,
                        outcome => decisions[decided] = self.decision(outcome, key.hash.spread()),
                    }
                    decided += 1;
                }
                count => decided += count,
            }
        }
        decided
    }

    /// Decides about as many of the first keys as one swap can cover, and returns their number. If
    /// it returns 0, the caller must pass the first key to `decide` instead.
    ///
    /// Sets `has_recorded` if the principal may now have a list of pending keys.
    #[inline(always)]
    fn decide_together(
        &self,
        call: &Call<'_>,
        view: &View<'_>,
        principal: &Published,
        keys: &[HashedKey],
        decisions: &mut [Decision],
        has_recorded: &mut bool,
    ) -> usize {
        // Sharing a swap saves nothing for a single key, or for keys that go to a table.
        if keys.len() == 1 || view.records_in_table() {
            return 0;
        }
        // A source's count rises only after the swap, but may decide about its next key.
        if matches!(call.operation, Operation::Charge { source: Some(_) }) && view.has_token_bucket() {
            return 0;
        }
        call.slot.note_call(view.window.now_ms);
        let mut next: Option<PrincipalValue> = None;
        let mut counts = Counts::default();
        let mut decided = 0;
        for (&key, decision) in keys.iter().zip(decisions) {
            if let Some(&later) = keys.get(decided + PREFETCHED_KEYS) {
                principal.prefetch_layers(later);
            }
            let state = next.as_ref().map_or(**view, |next| State::of_unpublished(next, view.window));
            // Stop before a key that needs an allocation, such as a new Bloom filter layer.
            let Ok(plan) = state.plan(key, call.operation, &Attempt::default()) else { break };
            if matches!(&plan, Plan::Record(record) if record.goes_to_table()) {
                break;
            }
            *has_recorded |= plan.records_key();
            match &plan {
                Plan::SetBits(found) => set_bits(view, key, *found),
                Plan::Record(record) => {
                    next.get_or_insert_with(|| view.copy()).apply(record, Write::Pending);
                }
                _ => {}
            }
            *decision = self.decision(counts.add(&plan), key.hash.spread());
            decided += 1;
        }
        // If another call has won the race, the decisions above do not count.
        if !next.map_or_else(|| view.is_consistent(), |next| view.replace(next)) {
            return 0;
        }
        counts.publish(call, view);
        if *has_recorded {
            self.budget.releases().step();
        }
        decided
    }
}
