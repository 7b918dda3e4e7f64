//! One owner of keys at one moment: what it remembers, its quota, and its counts of new keys.
//!
//! All that decides about a new key stands in this value. Only its tally changes, and
//! src/engine/registry/slot.rs replaces the rest as a whole. What changes with nearly every call stands
//! beside it, in [`Shared`].

mod tally;

pub(crate) use tally::{Tallied, Tally};

use super::keys::{Added, Keys, SmallSet};
use crate::decision::Refusal;
use crate::quota::gate::{Gate, Payment, Refused};
use crate::quota::{sources::Sources, windowed_limiter::SAMPLES_BYTES, Limiter};
use crate::ring::Window;
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed, ARC_BYTES};
use crate::{memory::NameMemory, rate::Sliding, stats::Stats};

/// The handle of a principal, as a number that a host can keep.
///
/// A handle is good until its principal had no call for a window and was swept. After that, calls
/// answer [`Decision::Stale`](crate::Decision::Stale).
///
/// # Reuse of slots
/// The number holds the principal's slot and the slot's generation. The slot takes as many of the
/// 32 bits as twice `max_principals` need. The generation has the rest: 17 bits at the default of
/// 10,000 principals, 11 at 1,000,000. A principal holds its slot for at least a window. So an old
/// handle could only be taken for another principal's if its holder did not use it for 2^17 (2^11)
/// windows. Threads that intern one new name at once use up a generation each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct PrincipalId(pub(crate) u32);

impl PrincipalId {
    /// The handle of the gate that all principals beyond `max_principals` share, under the default
    /// quota. It is never stale.
    pub const OVERFLOW: Self = Self(u32::MAX);

    /// Returns the handle as a number.
    #[must_use]
    pub const fn raw(self) -> u32 {
        self.0
    }

    /// Returns the handle for a number that [`raw`](Self::raw) returned. A number that never was a
    /// handle gives a stale one.
    #[must_use]
    pub const fn from_raw(raw: u32) -> Self {
        Self(raw)
    }
}

/// No count gets so far.
pub(crate) const NO_KEY_LIMIT: u64 = u64::MAX;

/// What all values of a principal share.
pub(crate) struct Shared {
    memory: NameMemory,
    /// The slot's Known count when this principal moved in.
    known_before: u64,
    pub(crate) throttled: AtomicU64,
    pub(crate) re_recorded: AtomicU64,
    pub(crate) rate: Sliding,
}

/// The counts of a principal's sources, and their memory.
#[derive(Clone)]
pub(crate) struct CountedSources {
    pub(crate) counts: Sources,
    /// All later counts of the principal share it.
    _memory: Arc<NameMemory>,
}

impl CountedSources {
    pub(crate) const BYTES: u64 =
        (size_of::<Self>() + size_of::<NameMemory>()) as u64 + 2 * ARC_BYTES + Sources::BYTES;

    pub(crate) fn new(memory: NameMemory, now_ms: u64) -> Self {
        Self { counts: Sources::new(now_ms), _memory: Arc::new(memory) }
    }
}

/// Not `Clone`: [`successor`](Self::successor) makes the next value.
#[repr(C)] // what a known key reads comes first
pub(crate) struct Principal {
    /// The same in all values. It is not in `shared`, because `intern` compares it, and would have
    /// one more cache miss there.
    pub(crate) name: Arc<str>,
    pub(crate) id: PrincipalId,
    pub(crate) keys: Keys,
    pub(crate) gate: Gate,
    /// A new key is refused while so many are live. [`NO_KEY_LIMIT`] if there is no limit.
    pub(crate) key_limit: u64,
    /// Made for the first new key whose call names a source.
    pub(crate) sources: Option<Arc<CountedSources>>,
    pub(crate) admitted: u64,
    pub(crate) ghost_hits: u64,
    pub(crate) shared: Arc<Shared>,
    /// Keys that came after this value was published. A value gets a tally only if the key for
    /// which it was made could have gone into one. So other swaps allocate none.
    pub(crate) tally: Option<Box<Tally>>,
}

impl Principal {
    /// The bytes of a principal besides its layers.
    pub(crate) fn bytes_for(name: &str, limiter: Limiter) -> u64 {
        /// Its bucket counts with the slots.
        const PLACE_IN_MAP_BYTES: u64 = size_of::<(Arc<str>, PrincipalId)>() as u64;
        let value = size_of::<Self>() as u64 + ARC_BYTES;
        let shared = size_of::<Shared>() as u64 + ARC_BYTES;
        let name = name.len() as u64 + ARC_BYTES + PLACE_IN_MAP_BYTES;
        let samples = if limiter == Limiter::Windowed { SAMPLES_BYTES } else { 0 };
        value + shared + name + samples + SmallSet::BYTES
    }

    pub(crate) fn new(id: PrincipalId, name: Arc<str>, memory: NameMemory, known_before: u64) -> Self {
        let shared = Shared {
            memory,
            known_before,
            throttled: AtomicU64::new(0),
            re_recorded: AtomicU64::new(0),
            rate: Sliding::new(),
        };
        Self {
            name,
            id,
            keys: Keys::new(),
            gate: Gate::default(),
            key_limit: NO_KEY_LIMIT,
            sources: None,
            admitted: 0,
            ghost_hits: 0,
            shared: Arc::new(shared),
            tally: None,
        }
    }

    /// A copy to change, and then to publish in place of this value. It closes the tally.
    #[inline(always)]
    pub(crate) fn successor(&self) -> Self {
        self.with(self.close_tally())
    }

    /// A copy that includes the tally. `None` if that holds no key.
    pub(crate) fn with_tally(&self) -> Option<Self> {
        let tallied = self.tallied();
        (!tallied.is_empty()).then(|| self.with(tallied))
    }

    #[inline(always)]
    pub(crate) fn tallied(&self) -> Tallied {
        self.tally.as_deref().map_or(Tallied::NONE, |tally| tally.read(self.has_key_limit()))
    }

    #[inline(always)]
    pub(crate) fn close_tally(&self) -> Tallied {
        self.tally.as_deref().map_or(Tallied::NONE, |tally| tally.close(self.has_key_limit()))
    }

    /// Writes what a slow call may have left unwritten. Do that before you answer from this value.
    ///
    /// The limits count the tally's last key, so a search must find it. A search of the table stops
    /// at an empty word, so no key may be tallied beyond one. And the quick test reads only the
    /// words, so it must see a key's end once another call has seen it.
    #[inline(always)]
    pub(crate) fn catch_up(&self, tallied: Tallied) {
        self.keys.settle_table();
        self.settle(tallied);
    }

    /// Writes the last key of the tally.
    #[inline(always)]
    pub(crate) fn settle(&self, tallied: Tallied) {
        if let Some(place) = tallied.last_place() {
            self.keys.write_tallied(place, self.has_key_limit());
        }
    }

    /// A copy that includes these keys, and has no tally.
    #[inline(always)]
    pub(crate) fn with(&self, tallied: Tallied) -> Self {
        if tallied.is_empty() {
            return self.copy();
        }
        self.copy_and_add(tallied)
    }

    #[inline(never)]
    fn copy_and_add(&self, tallied: Tallied) -> Self {
        self.settle(tallied);
        let mut next = self.copy();
        next.keys.count_tallied(tallied.added(), self.has_key_limit());
        next.gate.spend(tallied.spent());
        next.admitted = next.admitted.wrapping_add(tallied.keys());
        next
    }

    #[inline(always)]
    fn copy(&self) -> Self {
        Self {
            name: Arc::clone(&self.name),
            id: self.id,
            keys: self.keys.successor(),
            gate: self.gate.clone(),
            key_limit: self.key_limit,
            sources: self.sources.clone(),
            admitted: self.admitted,
            ghost_hits: self.ghost_hits,
            shared: Arc::clone(&self.shared),
            tally: None,
        }
    }

    #[inline]
    pub(crate) fn has_key_limit(&self) -> bool {
        self.key_limit != NO_KEY_LIMIT
    }

    /// What a source brought recently. Without memory for the counts, each has brought nothing.
    fn count_of(&self, source: u64, window: Window) -> f64 {
        let Some(sources) = &self.sources else { return 0.0 };
        sources.counts.count(source, self.gate.period_ms(window.window_ms), window.now_ms)
    }

    /// What a new key takes from the gate, if both the quota and the key limit let one pass.
    #[inline(always)]
    pub(crate) fn payment(
        &self,
        source: Option<u64>,
        tallied: Tallied,
        window: Window,
    ) -> Result<Payment, Refused> {
        /// Room comes for many keys at once, so those who wait for it may come back close together.
        const SPREAD_MS: u64 = 1000;
        let brought = source.map(|source| self.count_of(source, window));
        let payment = self.gate.payment(brought, tallied.spent(), window.now_ms);
        let wait_ms = self.wait_for_room_ms(brought, 0, tallied.added(), window);
        match payment {
            Ok(payment) if wait_ms == 0 => Ok(payment),
            Err(refused) if refused.wait_ms >= wait_ms => Err(refused),
            _ => Err(Refused { wait_ms, interval_ms: SPREAD_MS }),
        }
    }

    /// How long a new key waits after `ahead` others: for a token, and for room under the key limit.
    ///
    /// Both count the keys of the tally. This does not use `with_tally` for that, because its copy
    /// may allocate, and `Engine::wait_ms` must be wait-free.
    fn waits_for_token_and_room_ms(&self, source: Option<u64>, ahead: u32, window: Window) -> (u64, u64) {
        let tallied = self.tallied();
        let mut gate = self.gate.clone();
        gate.spend(tallied.spent());
        let brought = source.map(|source| self.count_of(source, window));
        let for_token_ms = gate.wait_ms(brought, ahead, window.now_ms);
        (for_token_ms, self.wait_for_room_ms(brought, ahead, tallied.added(), window))
    }

    /// Milliseconds until a new key would pass, after `ahead` others. 0 means at once.
    pub(crate) fn wait_ms(&self, source: Option<u64>, ahead: u32, window: Window) -> u64 {
        let (for_token_ms, for_room_ms) = self.waits_for_token_and_room_ms(source, ahead, window);
        for_token_ms.max(for_room_ms)
    }

    /// Which limit keeps a new key waiting longer. `None` if neither does.
    pub(crate) fn refusal(&self, source: Option<u64>, window: Window) -> Option<Refusal> {
        let (for_token_ms, for_room_ms) = self.waits_for_token_and_room_ms(source, 0, window);
        match (for_token_ms, for_room_ms) {
            (0, 0) => None,
            _ if self.id == PrincipalId::OVERFLOW => Some(Refusal::Overflow),
            _ if for_token_ms >= for_room_ms => Some(Refusal::Quota),
            _ => Some(Refusal::KeyLimit),
        }
    }

    /// The places under the key limit that a source must leave to others: as many as it brings in a
    /// window, up to a tenth of the limit. A source that has always been alone leaves none.
    #[inline]
    fn places_to_leave(&self, brought: Option<f64>, window: Window) -> u64 {
        let (Some(brought), Some(sources)) = (brought, &self.sources) else { return 0 };
        if sources.counts.seen() < 2 {
            return 0;
        }
        // Under a quota with a small burst, a count covers only a part of the window.
        let periods = window.window_ms as f64 / self.gate.period_ms(window.window_ms);
        ((brought * periods.max(1.0)) as u64).min(self.key_limit / 10)
    }

    /// Whether a refused source would be the first to show that another one is not alone.
    pub(crate) fn is_second_source(&self, source: u64) -> bool {
        let is_second =
            |sources: &Arc<CountedSources>| sources.counts.seen() == 1 && !sources.counts.has_seen(source);
        self.has_key_limit() && self.sources.as_ref().is_some_and(is_second)
    }

    pub(crate) fn note_source(&mut self, source: u64) {
        if let Some(sources) = &mut self.sources {
            Arc::make_mut(sources).counts.note(source);
        }
    }

    #[inline(always)]
    fn wait_for_room_ms(&self, brought: Option<f64>, ahead: u32, tallied: Added, window: Window) -> u64 {
        if !self.has_key_limit() {
            return 0;
        }
        match self.key_limit.checked_sub(self.places_to_leave(brought, window) + u64::from(ahead) + 1) {
            Some(most_live) => self.keys.wait_for_at_most(most_live, tallied, window),
            // The others fill the limit by themselves, or it is 0.
            None => window.window_ms,
        }
    }

    /// Counts one more key of a source, if the principal has memory for the counts.
    pub(crate) fn count_source(&mut self, source: u64, window: Window) {
        if let Some(sources) = &mut self.sources {
            let period_ms = self.gate.period_ms(window.window_ms);
            Arc::make_mut(sources).counts.add(source, period_ms, window.now_ms);
        }
    }

    /// The principal's part of its slot's Known count.
    pub(crate) fn known(&self, of_slot: u64) -> u64 {
        of_slot.wrapping_sub(self.shared.known_before)
    }

    /// `known` is the slot's Known count.
    pub(crate) fn stats(&self, known: u64, window: Window) -> Stats {
        let sources_bytes = if self.sources.is_some() { CountedSources::BYTES } else { 0 };
        Stats {
            known: self.known(known),
            admitted: self.admitted,
            throttled: self.shared.throttled.load(Relaxed),
            re_recorded: self.shared.re_recorded.load(Relaxed),
            ghost_hits: self.ghost_hits,
            bytes: self.keys.ring.bytes()
                + self.keys.table_bytes()
                + self.shared.memory.bytes()
                + sources_bytes,
            rate_per_hour: self.shared.rate.per_hour(window.now_ms, window.window_ms),
            tokens: self.gate.tokens(window.now_ms).unwrap_or(f64::NAN),
            quota_per_hour: self.gate.quota().map_or(f64::NAN, |quota| quota.rate_per_hour()),
            ..self.keys.stats(window)
        }
    }

    /// `false` for the overflow gate.
    pub(crate) fn has_name(&self) -> bool {
        self.id != PrincipalId::OVERFLOW
    }
}
