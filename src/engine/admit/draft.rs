//! Decides about keys on one value of a principal, and makes the next value on the way.
//!
//! A draft is private to its call. Its outcomes hold only once it is published, and if another
//! thread was faster, they are thrown away. A draft that has changed nothing needs no swap. Nor
//! does one whose only change fits into the value's tally (tally.rs).

use super::call::{Attempt, Call};
use super::retry::retry_after;
use super::{Ask, Outcome};
use crate::engine::keys::{Destination, Found};
use crate::engine::principal::{Principal, Tallied, Tally};
use crate::engine::registry::Loaded;
use crate::engine::Engine;
use crate::quota::gate::{Payment, Refused};
use crate::ring::HashedKey;
use crate::sync::{step, Arc, Ordering::Relaxed};

/// Memory that a principal needs before a key can be decided.
#[derive(Clone, Copy)]
pub(crate) enum Lack {
    Layer,
    /// A page of the table with room for this key.
    Page(HashedKey),
    SourceCounts,
}

pub(crate) struct Draft<'a> {
    engine: &'a Engine,
    call: &'a Call<'a>,
    loaded: &'a Principal,
    tallied: Tallied,
    /// A tally takes one key at a time. Many keys are faster with one swap.
    is_for_one_key: bool,
    /// What replaces `tallied`. Then there is no `next`.
    next_tallied: Option<Tallied>,
    /// Made at the first change, and includes `tallied`. In an `Arc`, each change would cost a
    /// locked instruction. It lies on the caller's stack, so that moving a draft does not copy it.
    next: &'a mut Option<Principal>,
    admitted: u32,
    throttled: u32,
    refused_for_memory: u32,
    re_recorded: u32,
}

impl<'a> Draft<'a> {
    /// The last key of `tallied` must be written.
    #[inline(always)]
    pub(crate) fn new(
        engine: &'a Engine,
        call: &'a Call<'a>,
        loaded: &'a Principal,
        tallied: Tallied,
        keys: usize,
        next: &'a mut Option<Principal>,
    ) -> Self {
        Self {
            engine,
            call,
            loaded,
            tallied,
            is_for_one_key: keys == 1,
            next_tallied: None,
            next,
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

    /// What [`current`](Self::current) does not include.
    #[inline]
    fn tallied(&self) -> Tallied {
        if self.next.is_some() {
            Tallied::NONE
        } else {
            self.tallied
        }
    }

    #[inline(always)]
    fn change(&mut self) -> &mut Principal {
        match &mut *self.next {
            Some(next) => next,
            // Not `get_or_insert_with`, which is not inlined, and copies the value once more.
            none => none.insert(self.loaded.with(self.tallied)),
        }
    }

    #[inline(always)]
    pub(crate) fn prefetch(&self, key: HashedKey) {
        self.loaded.keys.prefetch(key.hash);
    }

    /// After an error the draft is as before.
    #[inline(always)]
    pub(crate) fn decide(&mut self, key: HashedKey, attempt: &Attempt) -> Result<Outcome, Lack> {
        let found = self.current().keys.find(key, self.call.window);
        match (found, self.call.ask) {
            (Found::Recent, _) => Ok(Outcome::Known),
            (Found::Absent, Ask::Touch) => Ok(Outcome::New),
            (Found::Absent, Ask::Charge { source }) => self.admit(key, source, attempt),
            (Found::Absent, Ask::Check) => self.admit(key, None, attempt),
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
        let payment = match principal.payment(source, self.tallied(), window) {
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
        self.admitted += 1;
        if self.is_for_one_key && source.is_none() && !is_ghost && self.tally(key, destination, payment) {
            return Ok(Outcome::Admitted);
        }

        let next = self.change();
        next.gate.pay(payment);
        next.keys.record(key, destination, window);
        next.admitted = next.admitted.wrapping_add(1);
        next.ghost_hits = next.ghost_hits.wrapping_add(is_ghost.into());
        if let Some(source) = source {
            next.count_source(source, window);
        }
        Ok(Outcome::Admitted)
    }

    /// Puts an admitted key into the tally. `false` if it takes a swap.
    #[inline(always)]
    fn tally(&mut self, key: HashedKey, destination: Destination, payment: Payment) -> bool {
        let place = self.loaded.keys.place_to_tally(key.hash, destination, self.call.window);
        let Some((place, ticks)) = place.zip(self.loaded.gate.ticks_after(payment)) else { return false };
        self.next_tallied = self.tallied.with(place, ticks);
        if self.next_tallied.is_none() {
            self.change().tally = Some(Box::new(Tally::new()));
        }
        self.next_tallied.is_some()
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
        if destination == Destination::NewestLayer && found != Found::OlderInSet {
            self.insert_without_swap(key, found);
            return Ok(Outcome::Known);
        }
        if let Found::OlderInLayer(index) = found {
            if destination == Destination::Nowhere {
                return Ok(Outcome::Known);
            }
            self.change().keys.ring.count_moved(index, 1);
        }
        self.re_recorded += 1;
        if found != Found::OlderInTable || !self.tally_renewal(key, destination) {
            self.change().keys.record(key, destination, window);
        }
        Ok(Outcome::Known)
    }

    /// Puts a table's key into the tally, at its first use in a period. `false` if it takes a swap.
    fn tally_renewal(&mut self, key: HashedKey, destination: Destination) -> bool {
        if !self.is_for_one_key || !self.loaded.has_key_limit() {
            return false;
        }
        let keys = &self.loaded.keys;
        let renewal =
            keys.place_to_tally(key.hash, destination, self.call.window).zip(keys.age_at(destination));
        self.next_tallied = renewal.and_then(|(place, age)| self.tallied.with_renewed(place, age));
        if self.next_tallied.is_none() {
            self.change().tally = Some(Box::new(Tally::new()));
        }
        self.next_tallied.is_some()
    }

    /// This holds even if the draft is thrown away, and does no harm then: the key is known anyway.
    ///
    /// No swap is needed to keep sweeps away. The call that added the layer noted its time, and the
    /// layer is live.
    fn insert_without_swap(&self, key: HashedKey, found: Found) {
        let layers = &self.loaded.keys.ring;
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
        let tallied = self.tallied().added();
        let growth = &attempt.growth;
        if found == Found::OlderInTable {
            // Its page can always be rebuilt, whatever an earlier try for memory has given.
            return principal.keys.destination_in_table(key.hash, tallied, window).ok_or(Lack::Page(key));
        }
        if principal.has_key_limit() {
            return principal
                .keys
                .exact_destination(key, tallied, window, growth.lacks_page)
                .ok_or(Lack::Page(key));
        }
        principal.keys.destination(key.key, tallied.keys, window, growth.overfill).ok_or(Lack::Layer)
    }

    /// Makes the outcomes hold, and counts them. `false` if another thread was faster.
    #[must_use]
    #[inline(always)]
    pub(crate) fn publish(mut self, loaded: &Loaded) -> bool {
        let is_published = match self.next_tallied {
            Some(next) => self.replace_tally(next),
            // Asked first, because `take` copies the room of a whole value even if there is none.
            None if self.next.is_some() => self.swap(loaded),
            None => self.holds_unchanged(),
        };
        if !is_published {
            return false;
        }
        self.count();
        true
    }

    /// An outcome that rests on one word was right when that was read. Others need the whole value.
    #[inline(always)]
    fn holds_unchanged(&self) -> bool {
        let rests_on_one_word = self.is_for_one_key && self.throttled == 0;
        rests_on_one_word || self.call.slot.agrees_with_table(self.loaded)
    }

    #[inline(always)]
    fn replace_tally(&self, next: Tallied) -> bool {
        if !self.loaded.tally.as_ref().is_some_and(|tally| tally.replace(self.tallied, next)) {
            return false;
        }
        step();
        self.loaded.settle(next);
        true
    }

    #[inline(always)]
    fn swap(&mut self, loaded: &Loaded) -> bool {
        if !self.loaded.close_tally().has_keys_of(self.tallied) {
            return false;
        }
        let next = Arc::new(self.next.take().expect("the draft has a change"));
        if !self.call.slot.replace(loaded, Some(Arc::clone(&next))) {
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
        if self.throttled > 0 && self.call.ask != Ask::Check {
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
