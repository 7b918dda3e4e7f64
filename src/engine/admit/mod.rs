//! The way of a call, from its handle to its outcome.
//!
//! A call loads its principal's value and looks for the key. If it was recorded within the last
//! layer period, it is Known: that is the way of nearly all calls. Otherwise the call makes a draft
//! of the next value (draft.rs) and publishes it. If another call was faster, it begins again.
//! A single key that is over a limit changes nothing, so it is mostly refused without a draft.
//!
//! To admit a key and to charge it are one atomic step. A thread that is stopped in between
//! holds up nobody: either that step has not come, and nothing is charged; or it has, and the value
//! holds all that others need. What takes memory comes before, with a swap of its own (growth.rs).

mod call;
mod check;
mod draft;
mod many;
mod pinned;
mod retry;

pub(crate) use call::{Ask, Outcome};
pub(crate) use check::Checked;
pub use pinned::Pinned;

use super::keys::Found;
use super::principal::{Principal, PrincipalId, Tallied};
use super::registry::Loaded;
use super::Engine;
use crate::quota::gate::Refused;
use crate::ring::HashedKey;
use crate::sync::Ordering::Relaxed;
use call::{Attempt, Call};
use draft::{Draft, Lack};
use retry::retry_after;

/// The cache lines of so many keys are on their way while one is decided. A processor has room for
/// only a few dozen such requests.
pub(crate) const PREFETCHED_KEYS: usize = 4;

/// How far a draft has come.
struct Filled {
    decided: usize,
    /// What the next key needs. `None` if all keys are decided.
    lack: Option<Lack>,
}

impl Engine {
    /// Moves the engine's time, and finds the handle's slot. `None` if the number is no handle.
    #[inline(always)]
    pub(crate) fn begin(&self, id: PrincipalId, ask: Ask, now_ms: u64) -> Option<Call<'_>> {
        let window = self.window(self.time.advance(now_ms));
        Some(Call { id, slot: self.registry.slot(id)?, window, ask })
    }

    #[inline(always)]
    pub(crate) fn hashed(&self, key: u64) -> HashedKey {
        HashedKey::new(key, self.config.seed())
    }

    /// A whole call about one key. Each `return` calls `answer` by itself, so that the answer for a
    /// known key is a constant.
    #[inline(always)]
    pub(crate) fn ask<T>(
        &self,
        id: PrincipalId,
        key: u64,
        ask: Ask,
        now_ms: u64,
        answer: impl Fn(Outcome) -> T,
    ) -> T {
        let Some(call) = self.begin(id, ask, now_ms) else { return answer(Outcome::Stale) };
        let key = self.hashed(key);
        let loaded = call.slot.load();
        let Some(principal) = call.enter(&loaded) else { return answer(Outcome::Stale) };
        if principal.keys.is_recent(key, call.window) {
            call.count_known(1);
            return answer(Outcome::Known);
        }
        principal.keys.ring.prefetch(key.hash);
        answer(self.decide_one(call, loaded, key))
    }

    #[inline(never)]
    pub(crate) fn decide_one(&self, mut call: Call<'_>, loaded: Loaded, key: HashedKey) -> Outcome {
        let mut outcome = [Outcome::Stale];
        self.decide(&mut call, loaded, std::slice::from_ref(&key), &mut outcome);
        outcome[0]
    }

    /// Decides about keys in their order. They take one swap, unless one of them needs memory.
    #[inline(always)]
    pub(crate) fn decide(
        &self,
        call: &mut Call<'_>,
        mut loaded: Loaded,
        keys: &[HashedKey],
        outcomes: &mut [Outcome],
    ) {
        let mut decided = 0;
        // It belongs to the first key that is not decided, and begins again with each such key.
        let mut attempt = Attempt::default();
        loop {
            // Before the time, so that no key of the tally is later than this call.
            let tallied = loaded.as_deref().map_or(Tallied::NONE, Principal::tallied);
            self.move_to_latest_time(call);
            let Some(principal) = call.enter(&loaded) else {
                outcomes[decided..].fill(Outcome::Stale);
                break;
            };
            principal.catch_up(tallied);
            if let (&[key], Ask::Charge { source: None }) = (keys, call.ask) {
                if let Some(refused) = Self::refuse_without_draft(call, principal, tallied, key) {
                    principal.shared.throttled.fetch_add(1, Relaxed);
                    let retry_after_ms =
                        retry_after(refused, key.hash.spread(), self.config.max_throttle_ms());
                    outcomes[0] = Outcome::Throttled { retry_after_ms };
                    return;
                }
            }
            let (filled, is_published) = {
                let next = &mut None;
                let mut draft = Draft::new(self, call, principal, tallied, keys.len() - decided, next);
                let filled = Self::fill(&mut draft, &keys[decided..], &mut outcomes[decided..], &attempt);
                (filled, draft.publish(&loaded))
            };
            // A draft or a loaded value would keep evicted layers in memory.
            drop(loaded);
            if is_published {
                decided += filled.decided;
                if filled.decided > 0 {
                    attempt = Attempt::default();
                }
                let Some(lack) = filled.lack else { break };
                self.supply(call, lack, &mut attempt);
            }
            loaded = call.slot.load();
        }
        self.budget.releases().step();
        let known = outcomes.iter().filter(|&&outcome| outcome == Outcome::Known).count();
        if known > 0 {
            call.count_known(known);
        }
    }

    /// Refuses a single new key that is over a limit, as a draft would. Most calls of a flood end
    /// here. A call with a source needs a draft, because its refusal may change the principal.
    #[inline(always)]
    pub(crate) fn refuse_without_draft(
        call: &Call<'_>,
        principal: &Principal,
        tallied: Tallied,
        key: HashedKey,
    ) -> Option<Refused> {
        // The limits come first, so that a key within them is not searched for twice.
        let refused = principal.payment(None, tallied, call.window).err()?;
        let is_new = principal.keys.find(key, call.window) == Found::Absent;
        (is_new && call.slot.agrees_with_table(principal)).then_some(refused)
    }

    /// A call can be long, or pinned. At its own time it would revive keys that have expired for
    /// other calls, and whose places under a key limit are taken by now.
    #[inline(always)]
    pub(crate) fn move_to_latest_time(&self, call: &mut Call<'_>) {
        call.window.now_ms = self.time.latest_ms();
    }

    /// Decides about keys until one needs memory.
    #[inline(always)]
    fn fill(
        draft: &mut Draft<'_>,
        keys: &[HashedKey],
        outcomes: &mut [Outcome],
        first_attempt: &Attempt,
    ) -> Filled {
        let later_attempt = Attempt::default();
        for (index, &key) in keys.iter().enumerate() {
            let attempt = if index == 0 { first_attempt } else { &later_attempt };
            if let Some(later) = keys.get(index + PREFETCHED_KEYS) {
                draft.prefetch(*later);
            }
            match draft.decide(key, attempt) {
                Ok(outcome) => outcomes[index] = outcome,
                Err(lack) => return Filled { decided: index, lack: Some(lack) },
            }
        }
        Filled { decided: keys.len(), lack: None }
    }

    #[cold]
    fn supply(&self, call: &Call<'_>, lack: Lack, attempt: &mut Attempt) {
        match lack {
            Lack::Layer => self.grow(&call.slot, call.id, call.window, &mut attempt.growth),
            Lack::Page(key) => self.make_room(call.id, key, call.window, &mut attempt.growth),
            Lack::SourceCounts => {
                self.add_sources(call.id, call.window.now_ms);
                attempt.has_asked_for_source_counts = true;
            }
        }
    }
}
