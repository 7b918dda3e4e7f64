//! Decides what a call does with one key. These functions write nothing that others can see.

use super::descriptor::Write;
use super::state::State;
use super::Principal;
use crate::decision::Refusal;
use crate::engine::keys::{Destination, Found, Lookup, Overfill};
use crate::quota::state::{Payment, Refused};
use crate::ring::{HashedKey, Window};

/// What a call wants to do with a key that is not known.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Operation {
    Charge { source: Option<u64> },
    Touch,
    Remember,
}

/// What a call has tried to get memory for one key.
#[derive(Default)]
pub(crate) struct Attempt {
    pub(crate) overfill: Overfill,
    /// Apart from `overfill`, because a key limit may come after the call has added a layer.
    pub(crate) has_no_page: bool,
    pub(crate) has_asked_for_source_counts: bool,
    /// How often it has waited for another thread's layer.
    pub(crate) wait_steps: u32,
}

/// What must come first, with a swap of its own.
#[derive(Clone, Copy)]
pub(crate) enum Missing {
    Layer,
    /// A page of the table that takes the key.
    Page,
    SourceCounts,
    /// A count for this refused source, which shows that the first one is not alone.
    SecondSource(u64),
}

pub(crate) enum Plan {
    Known,
    /// The key is absent, and the call only asked.
    New,
    Refuse(Refusal, Refused),
    /// The key is known anyway, so its bits may be set in the newest layer at any time.
    SetBits(Found),
    Record(Record),
}

impl Plan {
    #[inline(always)]
    pub(crate) fn records_key(&self) -> bool {
        matches!(self, Self::SetBits(_) | Self::Record(_))
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Record {
    key: u64,
    found: Found,
    destination: Destination,
    /// `None` if the key is known, to the engine or to the host.
    pub(crate) payment: Option<Payment>,
    source: Option<u64>,
    pub(crate) is_ghost: bool,
}

impl Record {
    /// `None` if no descriptor can name the key.
    #[inline(always)]
    pub(super) fn write(&self) -> Option<Write> {
        match self.destination {
            Destination::NewestLayer(place) => Write::to_layer(place),
            Destination::Table(word) => Some(Write::Table(word)),
            Destination::Set | Destination::Nowhere => None,
        }
    }

    /// Whether nothing changes beside the key's bits or word, and a token bucket.
    #[inline(always)]
    pub(super) fn fits_into_descriptor(&self) -> bool {
        matches!(self.found, Found::Absent | Found::OlderInTable)
            && self.source.is_none()
            && !matches!(self.payment, Some(Payment::Place { .. }))
    }
}

impl Principal {
    /// `false` if each of its changes takes a swap.
    #[inline(always)]
    pub(super) fn can_use_descriptor(&self) -> bool {
        self.keys.table().is_some() || !(self.keys.ring.is_empty() || self.quota_state.is_windowed())
    }

    /// Makes all changes of a record in this copy, except the `write` that its descriptor will
    /// name.
    #[inline(always)]
    pub(crate) fn apply(&mut self, record: &Record, write: Write, window: Window) {
        if let Some(payment) = record.payment {
            self.quota_state.pay(payment);
            self.admitted = self.admitted.wrapping_add(1);
        }
        if let Some(source) = record.source {
            self.count_source(source, window);
        }
        match record.found {
            Found::OlderInLayer(index) => self.keys.ring.count_moved(index, 1),
            Found::OlderInSet => self.keys.remove_from_set(record.key),
            _ => {}
        }
        match (record.destination, write) {
            (Destination::Set, _) => self.keys.record_in_set(record.key, window),
            (Destination::NewestLayer(place), Write::Pending) => self.keys.add_pending(place),
            _ => {}
        }
    }
}

/// How a key ends.
pub(crate) enum EndPlan {
    /// It is not live, or a layer would go on calling it known.
    Impossible,
    InSet,
    InTable(Write),
}

impl State<'_> {
    #[inline(always)]
    pub(crate) fn plan(
        &self,
        key: HashedKey,
        operation: Operation,
        attempt: &Attempt,
    ) -> Result<Plan, Missing> {
        let principal = self.principal;
        let lookup = principal.keys.find(key, self.window);
        let source = match (lookup.found, operation) {
            (Found::Recent, _) => return Ok(Plan::Known),
            (Found::Absent, Operation::Touch) => return Ok(Plan::New),
            (Found::Absent, Operation::Charge { source }) => source,
            _ => return self.plan_without_charge(&lookup, attempt),
        };
        if source.is_some() && principal.sources.is_none() && !attempt.has_asked_for_source_counts {
            return Err(Missing::SourceCounts);
        }
        let payment = match (self.payment(source), source) {
            (Ok(payment), _) => Some(payment),
            (Err(_), Some(source)) if principal.is_second_source(source) => {
                return Err(Missing::SecondSource(source))
            }
            (Err((refusal, refused)), _) => return Ok(Plan::Refuse(refusal, refused)),
        };
        let destination = self.destination(&lookup, attempt)?;
        // A key that is not remembered would not count, and the limit would refuse nobody.
        if matches!(destination, Destination::Nowhere) && principal.has_key_limit() {
            // Memory comes free as keys expire, which they do once in a period.
            let wait_ms = self.window.period_ms;
            return Ok(Plan::Refuse(Refusal::Memory, Refused { wait_ms, interval_ms: wait_ms }));
        }
        let is_ghost = principal.keys.is_ghost(&lookup, self.window);
        Ok(Plan::Record(Record {
            key: key.key,
            found: Found::Absent,
            destination,
            payment,
            source,
            is_ghost,
        }))
    }

    #[inline(always)]
    fn plan_without_charge(&self, lookup: &Lookup, attempt: &Attempt) -> Result<Plan, Missing> {
        let Lookup { key: HashedKey { key, .. }, found, .. } = *lookup;
        Ok(match self.destination(lookup, attempt)? {
            Destination::NewestLayer(_) if found != Found::OlderInSet => Plan::SetBits(found),
            Destination::Nowhere if found != Found::Absent => Plan::Known,
            destination => {
                Plan::Record(Record { key, found, destination, payment: None, source: None, is_ghost: false })
            }
        })
    }

    #[inline(always)]
    fn destination(&self, lookup: &Lookup, attempt: &Attempt) -> Result<Destination, Missing> {
        let keys = &self.principal.keys;
        let is_in_table = lookup.found == Found::OlderInTable;
        if !is_in_table && !self.principal.has_key_limit() && !keys.has_small_table(self.window) {
            return self.set_or_layer(lookup.key, attempt.overfill).ok_or(Missing::Layer);
        }
        match keys.word_to_record(lookup, self.window) {
            Some(word) => Ok(Destination::Table(word)),
            // The page of a live key can always be copied, whatever a try for memory has given.
            None if is_in_table || !attempt.has_no_page => Err(Missing::Page),
            None if lookup.found == Found::OlderInSet => Ok(Destination::Set),
            None => Ok(Destination::Nowhere),
        }
    }

    /// `None` if the key needs another layer.
    #[inline(always)]
    fn set_or_layer(&self, key: HashedKey, overfill: Overfill) -> Option<Destination> {
        let keys = &self.principal.keys;
        let Some(newest) = keys.ring.first().filter(|newest| self.window.is_live(newest.start_ms)) else {
            if keys.fits_in_set(key.key, self.window) {
                return Some(Destination::Set);
            }
            return (overfill == Overfill::Any).then_some(Destination::Nowhere);
        };
        let is_recent = self.window.is_recent(newest.start_ms);
        let capacity = newest.info.shape.capacity;
        let recorded = keys.ring.recorded_in(0).saturating_add(self.finished.keys_in_layer.into());
        let takes_it = match overfill {
            Overfill::None => is_recent && recorded < capacity,
            Overfill::Double => is_recent && recorded / 2 < capacity,
            Overfill::Any => true,
        };
        takes_it.then(|| Destination::NewestLayer(newest.place_of(key.hash)))
    }

    #[inline(always)]
    pub(crate) fn plan_end(&self, key: HashedKey) -> Result<EndPlan, Missing> {
        let keys = &self.principal.keys;
        let lookup = keys.find(key, self.window);
        if lookup.found == Found::Absent || keys.find_in_layers(key.hash, self.window) != Found::Absent {
            return Ok(EndPlan::Impossible);
        }
        let in_table = lookup.in_table.filter(|held| self.window.is_live(held.recorded_ms));
        let Some((table, held)) = self.table().zip(in_table) else { return Ok(EndPlan::InSet) };
        Ok(EndPlan::InTable(Write::Table(table.word_to_end(held).ok_or(Missing::Page)?)))
    }
}
