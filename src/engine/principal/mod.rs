//! One owner of keys at one moment: what it remembers, its quota, and its counts of new keys.
//!
//! A [`Principal`] is a plain value, and view.rs shares it between threads. The statistics that
//! decide nothing stand beside it, in [`Shared`].

mod descriptor;
mod plan;
mod state;
mod view;

pub(crate) use descriptor::Write;
pub(crate) use plan::{Attempt, EndPlan, Missing, Operation, Plan};
pub(crate) use state::State;
pub(crate) use view::{Loaded, Published, View};

use super::keys::{table, Keys, SMALL_CAPACITY};
use crate::config::Config;
use crate::quota::{sources::Sources, state::QuotaState, windowed_limiter::SAMPLES_BYTES, Limiter};
use crate::ring::Window;
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed, ARC_BYTES};
use crate::{memory::NameMemory, rate::Sliding, stats::Stats};

/// Its published value, its `Shared`, and the counts of three `Arc`s. Neither this number nor the
/// next may grow, or a snapshot would not fit into the memory that held it.
const PRINCIPAL_BYTES: u64 = 472;
/// An exact set, or a table of as many keys with the counts of up to eight periods.
const PREPAID_KEYS_BYTES: u64 = 976;

#[cfg(not(tollgate_loom))]
const _: () =
    assert!((size_of::<Published>() + size_of::<Shared>()) as u64 + 3 * ARC_BYTES <= PRINCIPAL_BYTES);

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
    /// The handle of the overflow principal, which all names beyond `max_principals` share, under
    /// the default quota. It is never stale.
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
    pub(crate) ghost_hits: AtomicU64,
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

#[repr(C)] // what a known key reads comes first
pub(crate) struct Principal {
    /// The same in all values. It is not in `shared`, because `intern` compares it, and would have
    /// one more cache miss there.
    pub(crate) name: Arc<str>,
    pub(crate) id: PrincipalId,
    /// So many keys need no memory beyond its own.
    pub(crate) prepaid_keys: u8,
    pub(crate) keys: Keys,
    pub(crate) quota_state: QuotaState,
    /// A new key is refused while so many are live. [`NO_KEY_LIMIT`] if there is no limit.
    pub(crate) key_limit: u64,
    /// Made for the first new key whose call names a source.
    pub(crate) sources: Option<Arc<CountedSources>>,
    pub(crate) admitted: u64,
    pub(crate) shared: Arc<Shared>,
}

impl Principal {
    /// A principal that needs no exact set pays for no more keys than it may have. It pays at least
    /// for the configured limit, which it gets if its own is cleared.
    pub(crate) fn prepaid_keys_for(key_limit: u64, config: &Config) -> u8 {
        let configured = config.default_key_limit().filter(|_| config.has_only_tables);
        key_limit.max(configured.unwrap_or(NO_KEY_LIMIT)).clamp(1, SMALL_CAPACITY as u64) as u8
    }

    /// The bytes of a principal with its prepaid keys.
    pub(crate) fn bytes_for(name: &str, prepaid_keys: u8, config: &Config) -> u64 {
        let samples = if config.limiter() == Limiter::Windowed { SAMPLES_BYTES } else { 0 };
        let keys = if config.has_only_tables {
            table::prepaid_table_bytes(prepaid_keys.into(), config.window())
        } else {
            PREPAID_KEYS_BYTES
        };
        PRINCIPAL_BYTES + name.len() as u64 + samples + keys
    }

    pub(crate) fn new(
        id: PrincipalId,
        name: Arc<str>,
        prepaid_keys: u8,
        memory: NameMemory,
        known_before: u64,
    ) -> Self {
        let shared = Shared {
            memory,
            known_before,
            throttled: AtomicU64::new(0),
            re_recorded: AtomicU64::new(0),
            ghost_hits: AtomicU64::new(0),
            rate: Sliding::new(),
        };
        Self {
            name,
            id,
            prepaid_keys,
            keys: Keys::new(),
            quota_state: QuotaState::default(),
            key_limit: NO_KEY_LIMIT,
            sources: None,
            admitted: 0,
            shared: Arc::new(shared),
        }
    }

    #[inline]
    pub(crate) fn has_key_limit(&self) -> bool {
        self.key_limit != NO_KEY_LIMIT
    }

    /// What a source brought recently. Without memory for the counts, each has brought nothing.
    fn source_count(&self, source: u64, window: Window) -> f64 {
        let Some(sources) = &self.sources else { return 0.0 };
        sources.counts.count(source, self.quota_state.period_ms(window.window_ms), window.now_ms)
    }

    /// The places under the key limit that a source must leave to others: as many as it brings in a
    /// window, up to a tenth of the limit. A source that has always been alone leaves none.
    #[inline]
    fn headroom_for_others(&self, source_count: Option<f64>, window: Window) -> u64 {
        let (Some(source_count), Some(sources)) = (source_count, &self.sources) else { return 0 };
        if sources.counts.seen() < 2 {
            return 0;
        }
        // Under a quota with a small burst, a count covers only a part of the window.
        let periods = window.window_ms as f64 / self.quota_state.period_ms(window.window_ms);
        ((source_count * periods.max(1.0)) as u64).min(self.key_limit / 10)
    }

    /// Whether a refused source would be the first to show that another one is not alone.
    fn is_second_source(&self, source: u64) -> bool {
        let is_second =
            |sources: &Arc<CountedSources>| sources.counts.seen() == 1 && !sources.counts.has_seen(source);
        self.has_key_limit() && self.sources.as_ref().is_some_and(is_second)
    }

    /// `None` if another call was faster.
    pub(crate) fn note_second_source(&mut self, source: u64) -> Option<()> {
        if !self.is_second_source(source) {
            return None;
        }
        Arc::make_mut(self.sources.as_mut()?).counts.note(source);
        Some(())
    }

    /// Counts one more key of a source, if the principal has memory for the counts.
    fn count_source(&mut self, source: u64, window: Window) {
        if let Some(sources) = &mut self.sources {
            let period_ms = self.quota_state.period_ms(window.window_ms);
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
        let of_keys = self.keys.stats(window);
        Stats {
            known: self.known(known),
            admitted: self.admitted,
            throttled: self.shared.throttled.load(Relaxed),
            re_recorded: self.shared.re_recorded.load(Relaxed),
            ghost_hits: self.shared.ghost_hits.load(Relaxed),
            bytes: of_keys.bytes + self.shared.memory.bytes() + sources_bytes,
            rate_per_hour: self.shared.rate.per_hour(window.now_ms, window.window_ms),
            tokens: self.quota_state.tokens(window.now_ms).unwrap_or(f64::NAN),
            quota_per_hour: self.quota_state.quota().map_or(f64::NAN, |quota| quota.rate_per_hour()),
            ..of_keys
        }
    }

    /// `false` for the overflow principal.
    pub(crate) fn has_name(&self) -> bool {
        self.id != PrincipalId::OVERFLOW
    }
}
