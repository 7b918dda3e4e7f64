//! Decides about one key.
//!
//! A call loads its principal's value and looks for the key. If it was recorded within the last
//! layer period, it is Known: that is the way of nearly all calls. If the quota refuses, the call
//! only counts that. Otherwise it makes the next value and swaps it in. If another call was faster,
//! it begins again.
//!
//! So to admit a key and to charge it are one atomic step. A thread that is stopped in between
//! holds up nobody: either its swap has not come, and nothing is charged; or it has, and the value
//! holds all that others need. What takes memory comes before, with a swap of its own (growth.rs).

use super::slot::{Loaded, Slot};
use super::{growth::Growth, retry::retry_after, Engine, Principal, PrincipalId};
use crate::decision::Decision;
use crate::filter::{Found, KeyHash, Lookup};
use crate::sync::{step, Ordering::Relaxed};

/// What a call wants to do with a key that is not known.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Ask {
    Charge { source: Option<u64> },
    Touch,
    Record,
}

impl Engine {
    #[inline]
    pub(super) fn lookup(&self, key: u64, now_ms: u64) -> Lookup {
        Lookup { key, hash: KeyHash::new(key, self.config.seed()), window: self.window(now_ms) }
    }

    /// With [`Ask::Touch`], Admitted only means that the key is new.
    #[inline(always)]
    pub(super) fn ask(&self, id: PrincipalId, key: u64, ask: Ask, now_ms: u64) -> Decision {
        let (now_ms, number) = (self.time.advance(now_ms), self.registry.slot_of(id));
        let Some(slot) = self.registry.slots.get(number) else { return Decision::Stale };
        let (Lookup { hash, window, .. }, held) = (self.lookup(key, now_ms), slot.load());
        let Some(principal) = held.as_deref().filter(|held| held.id == id) else { return Decision::Stale };
        slot.note_call(now_ms);
        let decision = match principal.keys.recent_layer(window) {
            Some(newest) if newest.contains(hash) => Decision::Known,
            None if principal.keys.small.recorded_ms(key).is_some_and(|ms| window.is_recent(ms)) => {
                Decision::Known
            }
            _ => self.decide(slot, held, id, &Lookup { key, hash, window }, ask),
        };
        if decision == Decision::Known && ask != Ask::Record {
            self.registry.known.add(number);
        }
        decision
    }

    #[inline(never)]
    fn decide(&self, slot: &Slot, mut held: Loaded, id: PrincipalId, &lookup: &Lookup, ask: Ask) -> Decision {
        let (window, mut growth) = (lookup.window, Growth::default());
        let mut needs_sources = matches!(ask, Ask::Charge { source: Some(_) });
        while let Some(old) = held.as_deref().filter(|held| held.id == id) {
            let found = old.keys.find(lookup);
            let next = match (&found, ask) {
                (Found::Recent, _) => return Decision::Known,
                (Found::Absent, Ask::Touch) => return Decision::Admitted,
                (Found::Absent, _) if needs_sources && old.sources.is_none() => {
                    drop(held);
                    self.add_sources(id, window.now_ms);
                    (held, needs_sources) = (slot.load(), false);
                    continue;
                }
                (Found::Absent, Ask::Charge { source }) => match old.charged(source, lookup) {
                    Ok(next) => next,
                    Err(refused) => {
                        old.shared.throttled.fetch_add(1, Relaxed);
                        let (spread, most_ms) = (lookup.hash.spread(), self.config.max_throttle_ms());
                        return Decision::Throttled { retry_after_ms: retry_after(refused, spread, most_ms) };
                    }
                },
                _ => match old.keys.writable(window, growth.overfill) {
                    // No swap is needed to keep sweeps away: the call that added this layer noted its
                    // time, less than a period ago.
                    Some(newest) => {
                        newest.insert(lookup.hash, false);
                        return re_recorded(old, &found);
                    }
                    None => old.clone(),
                },
            };
            let Some(keys) = next.keys.with(lookup, growth.overfill) else {
                drop(held);
                self.grow(slot, id, window, &mut growth);
                held = slot.load();
                continue;
            };
            let (pending_in, is_charged) =
                (keys.pending.and(old.keys.layers.first()), next.admitted != old.admitted);
            if slot.replace(&held, Some(Principal { keys, ..next })) {
                step();
                pending_in.inspect(|newest| newest.insert(lookup.hash, true));
                if !is_charged {
                    return re_recorded(old, &found);
                }
                old.shared.rate.record(window.now_ms, window.window_ms);
                return Decision::Admitted;
            }
            held = slot.load();
        }
        Decision::Stale
    }
}

/// Counts a key that was recorded uncharged. `found` is its older record.
fn re_recorded(principal: &Principal, found: &Found<'_>) -> Decision {
    principal.shared.re_recorded.fetch_add(1, Relaxed);
    if let Found::Older(Some(layer)) = found {
        layer.info.moved.fetch_add(1, Relaxed);
    }
    Decision::Known
}
