//! One owner of IDs at one moment: what it remembers, its quota, and its counts of new IDs.
//!
//! All that decides about a new ID stands in this value. It never changes; src/engine/slot.rs
//! replaces it as a whole. What changes with nearly every call stands beside it, in [`Life`].

use crate::config::Config;
use crate::engine::shared::Shared;
use crate::filter::{Found, Ids, Lookup, Shape, SmallSet};
use crate::memory::Held;
use crate::quota::gate::{Gate, Refused};
use crate::quota::sources::{SourceCount, Sources};
use crate::quota::window::SAMPLES_BYTES;
use crate::quota::Limiter;
use crate::rate::Sliding;
use crate::stats::Stats;
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed};
use std::borrow::Cow;

/// The handle of a principal, as a number that a host can keep.
///
/// A handle is good until its principal had no call for a window and was swept. After that, calls
/// answer [`Decision::Stale`](crate::Decision::Stale).
///
/// # Reuse of slots
/// The number holds the principal's slot and the slot's generation. The slot takes as many of the
/// 32 bits as `max_principals` needs. The generation has the rest: 18 bits at the default of 10,000
/// principals, 12 at 1,000,000. A principal holds its slot for at least a window. So an old handle
/// could only be taken for another principal's if its holder did not use it for 2^18 (2^12)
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

/// What stays the same from a principal's first value to its last, and what changes without a new
/// value.
pub(crate) struct Life {
    pub(crate) name: Arc<str>,
    held: Held,
    /// The slot's Known count when this principal moved in.
    known_before: u64,
    pub(crate) throttled: AtomicU64,
    pub(crate) re_recorded: AtomicU64,
    rate: Sliding,
}

impl Life {
    pub(crate) fn count_throttled(&self) {
        self.throttled.fetch_add(1, Relaxed);
    }

    pub(crate) fn count_admitted(&self, now_ms: u64, config: &Config) {
        self.rate.record(now_ms, config.window_ms());
    }
}

/// The counts of the sources, and their memory, which all later counts share.
pub(crate) struct HeldSources {
    counts: Sources,
    held: Arc<Held>,
}

impl HeldSources {
    /// With the counts of two `Arc`s.
    pub(crate) const BYTES: u64 = (size_of::<Self>() + size_of::<Held>() + 4 * size_of::<usize>()) as u64;
}

#[derive(Clone)]
pub(crate) struct Principal {
    pub(crate) id: PrincipalId,
    /// Its name is not in the map yet, or its quota not applied. Sweeps leave it alone, and whoever
    /// finds it applies the quota first.
    pub(crate) is_new: bool,
    pub(crate) ids: Ids,
    pub(crate) gate: Gate,
    /// Made for the first new ID whose call names a source.
    pub(crate) sources: Option<Arc<HeldSources>>,
    pub(crate) admitted: u64,
    pub(crate) ghost_hits: u64,
    pub(crate) life: Arc<Life>,
}

/// What a new ID changes besides what is remembered.
pub(crate) struct Charged {
    gate: Gate,
    sources: Option<Arc<HeldSources>>,
}

impl Principal {
    /// The bytes of a principal besides its layers.
    pub(crate) fn bytes_for(name: &str, limiter: Limiter) -> u64 {
        /// Its place in the map of names, and the counts of three `Arc`s.
        const PLACE: u64 = 56 + 48;
        let samples = if limiter == Limiter::Windowed { SAMPLES_BYTES } else { 0 };
        (size_of::<Self>() + size_of::<Life>()) as u64 + PLACE + SmallSet::BYTES + samples + name.len() as u64
    }

    pub(crate) fn new(id: PrincipalId, name: Arc<str>, held: Held, known_before: u64) -> Self {
        let (throttled, re_recorded, rate, gate) = Default::default();
        let life = Arc::new(Life { name, held, known_before, throttled, re_recorded, rate });
        Self { id, is_new: true, ids: Ids::new(), gate, sources: None, admitted: 0, ghost_hits: 0, life }
    }

    pub(crate) fn has_source_counts(&self) -> bool {
        self.sources.is_some()
    }

    /// Charges a new ID. `held` is memory for the counts of the sources, if there are none yet.
    pub(crate) fn charge(
        &self,
        source: Option<u64>,
        held: Option<&Arc<Held>>,
        now_ms: u64,
        shared: &Shared,
    ) -> Result<Charged, Refused> {
        let gate = &self.gate;
        let Some(source) = source else {
            return Ok(Charged { gate: gate.charge(None, now_ms)?, sources: self.sources.clone() });
        };
        let period_ms = gate.period_ms(shared.terms());
        let counts = self.sources.as_ref().map(|sources| &sources.counts);
        // Without memory for the counts, each source counts as one that has brought nothing yet.
        let count = counts.map_or(0.0, |counts| counts.count(source, period_ms, now_ms));
        let gate = gate.charge(Some(count), now_ms)?;
        let held = self.sources.as_ref().map(|sources| &sources.held).or(held);
        let sources = held.map(|held| {
            let counts = counts.map_or_else(|| Cow::Owned(Sources::new(now_ms)), Cow::Borrowed);
            Arc::new(HeldSources { counts: counts.with(source, period_ms, now_ms), held: Arc::clone(held) })
        });
        Ok(Charged { gate, sources })
    }

    /// The principal after an ID is recorded in `ids`. It is a new one if it was charged.
    pub(crate) fn with(&self, ids: Ids, charged: Option<Charged>, lookup: Lookup, shared: &Shared) -> Self {
        let (id, is_new, life) = (self.id, self.is_new, Arc::clone(&self.life));
        let Some(Charged { gate, sources }) = charged else { return Self { ids, ..self.clone() } };
        let ghost_hits = self.ghost_hits.wrapping_add(u64::from(self.ids.is_ghost(lookup, shared.window)));
        Self { id, is_new, ids, gate, sources, admitted: self.admitted.wrapping_add(1), ghost_hits, life }
    }

    /// Counts an ID that was recorded uncharged. `found` is its older record.
    pub(crate) fn count_re_recorded(&self, found: &Found<'_>) {
        self.life.re_recorded.fetch_add(1, Relaxed);
        if let Found::Older(Some(layer)) = found {
            layer.note_moved();
        }
    }

    pub(crate) fn without_oldest_layer(&self) -> Option<Self> {
        Some(Self { ids: self.ids.without_oldest()?, ..self.clone() })
    }

    /// Without the layers that have expired, and how many they were. `None` if there are none.
    pub(crate) fn pruned(&self, now_ms: u64, shared: &Shared) -> Option<(Self, usize)> {
        let (ids, dropped) = self.ids.pruned(now_ms, shared.window);
        (dropped > 0).then(|| (Self { ids, ..self.clone() }, dropped))
    }

    /// The shape of its next layer.
    pub(crate) fn next_layer(&self, now_ms: u64, shared: &Shared) -> (u64, Shape) {
        let config = &shared.config;
        let rate = self.gate.quota.map(|quota| quota.rate_per_hour());
        let sizing = if rate.is_some() { &shared.sizing_under_quota } else { &shared.sizing };
        let start_capacity = sizing.start_capacity(rate, config.window_ms(), config.layers());
        self.ids.next_layer(sizing, start_capacity, now_ms, shared.window)
    }

    /// How long a new ID would wait behind `ahead` others.
    pub(crate) fn wait_ms(&self, source: Option<u64>, ahead: u32, now_ms: u64, shared: &Shared) -> u64 {
        let gate = &self.gate;
        let count = source.map(|source| {
            let count =
                |held: &Arc<HeldSources>| held.counts.count(source, gate.period_ms(shared.terms()), now_ms);
            self.sources.as_ref().map_or(0.0, count)
        });
        gate.wait_ms(count, ahead, now_ms)
    }

    /// The sources that brought new IDs recently, the heaviest first.
    pub(crate) fn heaviest_sources(&self, now_ms: u64, shared: &Shared) -> Vec<SourceCount> {
        let period_ms = self.gate.period_ms(shared.terms());
        self.sources.as_ref().map_or_else(Vec::new, |held| held.counts.heaviest(period_ms, now_ms))
    }

    /// `known` is the slot's Known count.
    pub(crate) fn stats(&self, known: u64, now_ms: u64, shared: &Shared) -> Stats {
        let (gate, filter) = (&self.gate, self.ids.stats(now_ms, shared.window, shared.hasher));
        let life = &self.life;
        Stats {
            known: known.wrapping_sub(life.known_before),
            admitted: self.admitted,
            throttled: life.throttled.load(Relaxed),
            re_recorded: life.re_recorded.load(Relaxed),
            ghost_hits: self.ghost_hits,
            bytes: filter.bytes
                + life.held.bytes()
                + self.sources.as_ref().map_or(0, |sources| sources.held.bytes()),
            rate_per_hour: life.rate.per_hour(now_ms, shared.config.window_ms()),
            tokens: gate.tokens(now_ms).unwrap_or(f64::NAN),
            quota_per_hour: gate.quota.map_or(f64::NAN, |quota| quota.rate_per_hour()),
            ..filter
        }
    }
}
