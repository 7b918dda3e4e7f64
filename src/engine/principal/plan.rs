//! Decides what a call does with one key. These functions write nothing that other threads can see.
//!
//! The result is a [`Plan`], which view.rs publishes. A small change goes through the principal's
//! descriptor, and a larger one takes a swap.
//!
//! Terms are defined in [`engine`](crate::engine#terms), [`keys`](crate::engine::keys#terms) and
//! [`principal`](crate::engine::principal#terms).

use super::PrincipalValue;
use super::descriptor::Write;
use super::state::State;
use crate::decision::Refusal;
use crate::engine::keys::{Destination, Found, Lookup, Overfill};
use crate::quota::state::{Payment, Refused};
use crate::ring::HashedKey;

/// The kind of a call. The kinds differ only in what they do with an unknown key: they all renew a
/// known one.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Operation {
    /// Admits and charges the key if the limits allow it, as `track` and `track_from` do.
    Charge { source: Option<u64> },
    /// Only reports that the key is new, as `touch` does.
    Touch,
    /// Records the key without a charge, as `remember` does.
    Remember,
}

/// What a call has already tried in order to get memory for one key. This keeps the call from
/// asking for the same memory forever.
#[derive(Default)]
pub(crate) struct Attempt {
    /// How far the call may fill the newest layer beyond its capacity.
    pub(crate) overfill: Overfill,
    /// Whether the call has failed to get memory for a page of the table.
    pub(crate) has_no_page: bool,
    pub(crate) has_asked_for_source_counts: bool,
    /// How many times the call has paused to let another thread add a layer.
    pub(crate) wait_steps: u32,
}

/// What a principal lacks before a call can plan its key. The call adds the missing part, and then
/// plans again.
#[derive(Clone, Copy)]
pub(crate) enum Missing {
    /// A layer of the current period with free capacity.
    Layer,
    /// A page of the table to which the key can be written.
    Page,
    /// The counts of how many new keys each source has brought.
    SourceCounts,
    /// An entry for a second source in the principal's list of sources. The `u64` identifies that
    /// source, whose key is about to be refused. A lone source may fill the whole key limit, but
    /// once there are two, each must leave a part of the limit free.
    SecondSource(u64),
}

/// What a call has decided to do with one key.
pub(crate) enum Plan {
    /// Answer Known, and write nothing.
    Known,
    /// Answer that the key is new, and write nothing. Only [`Operation::Touch`] has this plan.
    New,
    /// Refuse the new key. Holds the reason, and the time to wait before a retry.
    Refuse(Refusal, Refused),
    /// Set the key's bits in the newest layer, to renew or `remember` the key. Nothing is charged,
    /// so this needs no descriptor or swap. `Found` says which older layer has the key, if any.
    SetBits(Found),
    /// Record the key through the descriptor or with a swap, and charge it if it is newly admitted.
    Record(Record),
}

impl Plan {
    #[inline(always)]
    pub(crate) fn records_key(&self) -> bool {
        matches!(self, Self::SetBits(_) | Self::Record(_))
    }
}

/// A plan to record one key. It says where the key was found, where it will be stored, and what it
/// is charged.
#[derive(Clone, Copy)]
pub(crate) struct Record {
    found: Found,
    destination: Destination,
    /// What the key takes from the quota. `None` if the key is not charged, because it is only
    /// renewed, or was passed to `remember`.
    pub(crate) payment: Option<Payment>,
    pub(crate) is_recently_expired: bool,
}

impl Record {
    /// Returns the write that stores the key in a layer or the table. Returns `None` if the key
    /// is not stored, or if a descriptor cannot address its place.
    #[inline(always)]
    pub(super) fn write(&self) -> Option<Write> {
        match self.destination {
            // A descriptor can address only the first 64 GiB of a layer.
            Destination::NewestLayer(place) => Write::to_layer(place),
            Destination::Table(word) => Some(Write::Table(word)),
            Destination::Nowhere => None,
        }
    }

    #[inline(always)]
    pub(crate) fn goes_to_table(&self) -> bool {
        matches!(self.destination, Destination::Table(_))
    }

    /// Returns whether this change is small enough for a descriptor: it only writes the key, and
    /// may take one token from a token bucket, but not from its reserve.
    #[inline(always)]
    pub(super) fn fits_into_descriptor(&self) -> bool {
        matches!(self.found, Found::Absent | Found::OlderInTable)
            && matches!(self.payment, None | Some(Payment::Free | Payment::Token(_)))
    }
}

impl PrincipalValue {
    /// Returns whether small changes to this principal can go through its descriptor. If not, every
    /// change takes a swap.
    #[inline(always)]
    pub(super) fn can_use_descriptor(&self) -> bool {
        self.keys.table().is_some() || !(self.keys.ring.is_empty() || self.quota_state.is_windowed())
    }

    /// Applies `record` to this unpublished copy of the principal, except for its `write` to a
    /// layer or the table. Other threads can see that memory, so the write must wait until the copy
    /// is published.
    #[inline(always)]
    pub(crate) fn apply(&mut self, record: &Record, write: Write) {
        if let Some(payment) = record.payment {
            self.quota_state.pay(payment);
            self.admitted = self.admitted.wrapping_add(1);
        }
        if let Found::OlderInLayer(index) = record.found {
            self.keys.ring.count_moved(index, 1);
        }
        if let (Destination::NewestLayer(place), Write::Pending) = (record.destination, write) {
            self.keys.add_pending(place);
        }
    }
}

/// How `forget` removes a key from the principal.
pub(crate) enum EndPlan {
    /// The key cannot be removed: it is not live, is in a layer, or has no key limit.
    Impossible,
    /// Mark the key as removed in the table, with this write.
    InTable(Write),
}

impl State<'_> {
    /// Returns the plan for one key. An error says what the principal lacks, such as a new layer.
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
                return Err(Missing::SecondSource(source));
            }
            (Err((refusal, refused)), _) => return Ok(Plan::Refuse(refusal, refused)),
        };
        let destination = self.destination(&lookup, attempt)?;
        // Refuse a key that cannot be stored. It would not count, so the limit would never be
        // reached.
        if matches!(destination, Destination::Nowhere) && principal.has_key_limit() {
            // Memory becomes free when keys expire, which happens once in each period.
            let wait_ms = self.window.period_ms;
            return Ok(Plan::Refuse(Refusal::Memory, Refused { wait_ms, interval_ms: wait_ms }));
        }
        let is_recently_expired = principal.keys.is_recently_expired(&lookup, self.window);
        Ok(Plan::Record(Record { found: Found::Absent, destination, payment, is_recently_expired }))
    }

    /// Returns the plan for a key that is recorded without a charge, because it is renewed or
    /// passed to `remember`.
    #[inline(always)]
    fn plan_without_charge(&self, lookup: &Lookup, attempt: &Attempt) -> Result<Plan, Missing> {
        let found = lookup.found;
        Ok(match self.destination(lookup, attempt)? {
            Destination::NewestLayer(_) => Plan::SetBits(found),
            Destination::Nowhere if found != Found::Absent => Plan::Known,
            destination => {
                Plan::Record(Record { found, destination, payment: None, is_recently_expired: false })
            }
        })
    }

    /// Returns where to record a key. An error says that a new layer or page is needed first.
    #[inline(always)]
    fn destination(&self, lookup: &Lookup, attempt: &Attempt) -> Result<Destination, Missing> {
        let keys = &self.principal.keys;
        let is_in_table = lookup.found == Found::OlderInTable;
        if !is_in_table && !self.records_in_table() {
            return self.place_in_layer(lookup.key, attempt.overfill).ok_or(Missing::Layer);
        }
        let spares_expired = !self.principal.has_key_limit();
        let word = match keys.table() {
            Some(table) => {
                table.word_to_record(lookup.key.hash, lookup.in_table, spares_expired, self.window)
            }
            None => None,
        };
        // `attempt.overfill` cannot stand in for `has_no_page`, because it is also set after a
        // layer was added. If the principal gets a key limit just then, the call must still ask for
        // a page.
        match word {
            Some(word) => Ok(Destination::Table(word)),
            // The page of a live key can be copied without more memory, so an earlier failure to
            // get memory does not matter for it.
            None if is_in_table || !attempt.has_no_page => Err(Missing::Page),
            None => Ok(Destination::Nowhere),
        }
    }

    /// Returns a key's place in the newest layer, or `None` if the key needs a new layer.
    #[inline(always)]
    fn place_in_layer(&self, key: HashedKey, overfill: Overfill) -> Option<Destination> {
        let keys = &self.principal.keys;
        let Some(newest) = keys.ring.first().filter(|newest| self.window.is_live(newest.start_ms)) else {
            // If the call has already tried to add a layer, it gives up on storing the key.
            return (overfill == Overfill::Any).then_some(Destination::Nowhere);
        };
        let is_recent = self.window.is_recent(newest.start_ms);
        let capacity = newest.info.shape.capacity;
        let recorded = keys.ring.recorded_in(0).saturating_add(self.finished.keys_in_layer);
        let takes_it = match overfill {
            Overfill::None => is_recent && recorded < capacity,
            Overfill::Double => is_recent && recorded / 2 < capacity,
            Overfill::Any => true,
        };
        takes_it.then(|| Destination::NewestLayer(newest.place_of(key.hash)))
    }

    /// Returns the plan to remove a key. Returns [`Missing::Page`] if the key's page takes no more
    /// writes, and must be replaced first.
    #[inline(always)]
    pub(crate) fn plan_end(&self, key: HashedKey) -> Result<EndPlan, Missing> {
        // Without a key limit, only the first 64 keys are exact. If those could end, a caller's
        // small test would pass, and its large tenants would fail.
        if !self.principal.has_key_limit() {
            return Ok(EndPlan::Impossible);
        }
        let keys = &self.principal.keys;
        let in_table =
            keys.find(key, self.window).in_table.filter(|held| self.window.is_live(held.recorded_ms));
        let Some((table, held)) = self.table().zip(in_table) else { return Ok(EndPlan::Impossible) };
        if keys.find_in_layers(key.hash, self.window) != Found::Absent {
            return Ok(EndPlan::Impossible);
        }
        Ok(EndPlan::InTable(Write::Table(table.word_to_end(held).ok_or(Missing::Page)?)))
    }
}
