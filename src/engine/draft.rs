//! Decides about keys on one value of a principal, and makes the next value on the way.
//!
//! A draft is private to its call. Its outcomes hold only once it is published, and if another
//! thread was faster, they are thrown away. A draft that has changed nothing needs no swap.

use super::call::{Ask, Attempt, Call, Outcome};
use super::retry::retry_after;
use super::slot::Loaded;
use super::{Engine, Principal};
use crate::filter::{Destination, Found, HashedKey};
use crate::quota::gate::Refused;
use crate::sync::{step, Arc, Ordering::Relaxed};

/// Memory that a principal needs before a key can be decided.
#[derive(Clone, Copy)]
pub(super) enum Lack {
    Layer,
    /// A page of the table with room for this key.
    Page(HashedKey),
    SourceCounts,
}

pub(super) struct Draft<'a> {
    engine: &'a Engine,
    call: &'a Call<'a>,
    loaded: &'a Principal,
    /// Made at the first change. In an `Arc`, each change would cost a locked instruction.
    next: Option<Principal>,
    admitted: u32,
    throttled: u32,
    refused_for_memory: u32,
    re_recorded: u32,
}

impl<'a> Draft<'a> {
    #[inline]
    pub(super) fn new(engine: &'a Engine, call: &'a Call<'a>, loaded: &'a Principal) -> Self {
        Self {
            engine,
            call,
            loaded,
            next: None,
            admitted: 0,
            throttled: 0,
            refused_for_memory: 0,
            re_recorded: 0,
        }
    }

    /// The principal with the changes so far.
    #[inline]
    fn current(&self) -> &Principal {
        self.next.as_ref().unwrap_or(self.loaded)
    }

    #[inline(always)]
    fn change(&mut self) -> &mut Principal {
        match &mut self.next {
            Some(next) => next,
            // Not `get_or_insert_with`, which is not inlined, and copies the value once more.
            none => none.insert(self.loaded.successor()),
        }
    }

    #[inline(always)]
    pub(super) fn prefetch(&self, key: HashedKey) {
        self.loaded.keys.prefetch(key.hash);
    }

    /// After an error the draft is as before.
    #[inline(always)]
    pub(super) fn decide(&mut self, key: HashedKey, attempt: &Attempt) -> Result<Outcome, Lack> {
        let found = self.current().keys.find(key, self.call.window);
        match (found, self.call.ask) {
            (Found::Recent, _) => Ok(Outcome::Known),
            (Found::Absent, Ask::Touch) => Ok(Outcome::New),
            (Found::Absent, Ask::Charge { source }) => self.admit(key, source, attempt),
            (Found::Absent, Ask::Record)
            | (Found::OlderInLayer(_) | Found::OlderInSet | Found::OlderInTable, _) => {
                self.record_uncharged(key, found, attempt)
            }
        }
    }

    #[inline(always)]
    fn admit(&mut self, key: HashedKey, source: Option<u64>, attempt: &Attempt) -> Result<Outcome, Lack> {
        let window = self.call.window;
        let principal = self.current();
        if source.is_some() && principal.sources.is_none() && !attempt.has_asked_for_source_counts {
            return Err(Lack::SourceCounts);
        }
        let payment = match principal.payment(source, window) {
            Ok(payment) => payment,
            Err(refused) => {
                if let Some(second) = source.filter(|&source| principal.is_second_source(source)) {
                    self.change().note_source(second);
                }
                return Ok(self.refuse(key, refused));
            }
        };
        let destination = self.destination(key, Found::Absent, attempt)?;
        // A key that is not remembered would not count, and the limit would refuse nobody.
        if destination == Destination::Nowhere && principal.has_key_limit() {
            self.refused_for_memory += 1;
            // Memory comes free as keys expire, which they do once in a period.
            return Ok(self.refuse(key, Refused { wait_ms: window.period_ms, interval_ms: window.period_ms }));
        }
        let is_ghost = principal.keys.is_ghost(key, window);
        self.engine.time.note_new_key();

        let next = self.change();
        next.gate.pay(payment);
        next.keys.record(key, destination, window);
        next.admitted = next.admitted.wrapping_add(1);
        next.ghost_hits = next.ghost_hits.wrapping_add(is_ghost.into());
        if let Some(source) = source {
            next.count_source(source, window);
        }
        self.admitted += 1;
        Ok(Outcome::Admitted)
    }

    #[inline(always)]
    fn refuse(&mut self, key: HashedKey, refused: Refused) -> Outcome {
        self.throttled += 1;
        let most_ms = self.engine.config.max_throttle_ms();
        Outcome::Throttled { retry_after_ms: retry_after(refused, key.hash.spread(), most_ms) }
    }

    /// Records a key that is known already, to the engine or to the host.
    fn record_uncharged(&mut self, key: HashedKey, found: Found, attempt: &Attempt) -> Result<Outcome, Lack> {
        let window = self.call.window;
        let destination = self.destination(key, found, attempt)?;
        if found == Found::Absent {
            self.engine.time.note_new_key();
        }
        if destination == Destination::NewestLayer && found != Found::OlderInSet {
            self.insert_without_swap(key, found);
            return Ok(Outcome::Known);
        }
        if let Found::OlderInLayer(index) = found {
            if destination == Destination::Nowhere {
                return Ok(Outcome::Known);
            }
            self.change().keys.leave_layer(index);
        }
        self.change().keys.record(key, destination, window);
        self.re_recorded += 1;
        Ok(Outcome::Known)
    }

    /// This holds even if the draft is thrown away, and does no harm then: the key is known anyway.
    ///
    /// No swap is needed to keep sweeps away. The call that added the layer noted its time, and the
    /// layer is live.
    fn insert_without_swap(&self, key: HashedKey, found: Found) {
        let layers = &self.loaded.keys.layers;
        let is_counted = layers[0].insert(key.hash);
        match found {
            Found::OlderInLayer(index) if is_counted => layers[index].note_moved(),
            _ => {}
        }
        self.loaded.shared.re_recorded.fetch_add(1, Relaxed);
    }

    #[inline(always)]
    fn destination(&self, key: HashedKey, found: Found, attempt: &Attempt) -> Result<Destination, Lack> {
        let principal = self.current();
        let window = self.call.window;
        let overfill = attempt.growth.overfill;
        if found == Found::OlderInTable {
            // Its page can always be rebuilt, whatever an earlier try for memory has given.
            return principal.keys.destination_in_table(key.hash, window).ok_or(Lack::Page(key));
        }
        if principal.has_key_limit() {
            return principal.keys.exact_destination(key, window, overfill).ok_or(Lack::Page(key));
        }
        principal.keys.destination(key.key, window, overfill).ok_or(Lack::Layer)
    }

    /// Makes the outcomes hold, and counts them. `false` if another thread was faster. Call it
    /// once: it borrows the draft only because a move would copy the whole value.
    #[must_use]
    #[inline(always)]
    pub(super) fn publish(&mut self, loaded: &Loaded) -> bool {
        // Asked first, because `take` copies the room of a whole value even if there is none.
        if self.next.is_some() && !self.swap(loaded) {
            return false;
        }
        self.count();
        true
    }

    #[inline(always)]
    fn swap(&mut self, loaded: &Loaded) -> bool {
        let next = Arc::new(self.next.take().expect("the draft has a change"));
        if !self.call.seat.slot.replace(loaded, Some(Arc::clone(&next))) {
            return false;
        }
        step();
        next.keys.settle();
        true
    }

    #[inline]
    fn count(&self) {
        let shared = &self.loaded.shared;
        let window = self.call.window;
        if self.admitted > 0 {
            shared.rate.record_many(self.admitted, window.now_ms, window.window_ms);
        }
        if self.throttled > 0 {
            shared.throttled.fetch_add(self.throttled.into(), Relaxed);
        }
        if self.refused_for_memory > 0 {
            self.engine.refused_for_memory.fetch_add(self.refused_for_memory.into(), Relaxed);
        }
        if self.re_recorded > 0 {
            shared.re_recorded.fetch_add(self.re_recorded.into(), Relaxed);
        }
    }
}
