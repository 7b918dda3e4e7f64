//! One principal, such as a Kafka user: the keys that it remembers, its limits, and its counts of
//! new keys.
//!
//! To change a [`PrincipalValue`], a thread publishes a changed copy, or one atomic word that
//! describes the change (view.rs). Counters that are only reported are in [`Shared`], which all
//! values of a principal share. Known answers are counted by the slot, for all principals that it
//! has ever held.
//!
//! # Terms
//!
//! This folder uses the terms of [`engine`](crate::engine#terms) and [`keys`](super::keys#terms),
//! and these:
//!
//! - A *change* is a small update that needs no swap, such as recording or removing one key. Each
//!   change has a sequence number.
//! - A value's *descriptor* is one atomic word that describes the last change (descriptor.rs).
//! - To *finish* a change is to carry out what the descriptor says. Any thread may do that.
//! - A *closed* descriptor takes no more changes, so a swap must replace its value.

mod descriptor;
mod own_limits;
mod plan;
mod state;
mod view;

pub(crate) use descriptor::Write;
pub(crate) use own_limits::OwnLimits;
pub(crate) use plan::{Attempt, EndPlan, Missing, Operation, Plan};
pub(crate) use state::State;
pub(crate) use view::{Loaded, Published, View};

use super::keys::{EXACT_KEYS, Keys, table};
use super::name::Label;
use crate::config::{Config, MAX_PRINCIPALS};
use crate::quota::sources::{Decay, Sources};
use crate::quota::{Limiter, state::QuotaState, windowed_limiter::SAMPLES_BYTES};
use crate::ring::Window;
use crate::sync::{ARC_BYTES, Arc, AtomicU64, next_serial};
use crate::{memory::NameMemory, rate::SlidingSamples};

/// The bytes reserved for a principal, not counting its name and keys. This number must not grow,
/// or an old snapshot might no longer fit into its memory limit.
const PRINCIPAL_BYTES: u64 = 472;
/// The bytes reserved for 64 prepaid keys. This number must not grow, or an old snapshot might no
/// longer fit into its memory limit.
const PREPAID_KEYS_BYTES: u64 = 976;

// `PRINCIPAL_BYTES` covers the value, its `Shared`, and the reference counts of three `Arc`s. It
// also has the 4 bytes by which a slot exceeds what the config counts for it.
#[cfg(not(tollgate_loom))]
const _: () =
    assert!((size_of::<Published>() + size_of::<Shared>()) as u64 + 3 * ARC_BYTES + 4 <= PRINCIPAL_BYTES);

/// The handle of a principal: the number of its slot, below a serial number of 43 bits.
///
/// All engines of a process draw their serial numbers from one counter. So a handle never stands
/// for another principal, not in its own engine and not in any other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PrincipalId(pub(crate) u64);

impl PrincipalId {
    /// A handle that is always stale.
    pub(crate) const NONE: Self = Self(0);
    /// The number of low bits that hold the slot's number. They suffice for twice `MAX_PRINCIPALS`.
    const SLOT_BITS: u32 = MAX_PRINCIPALS.ilog2() + 2;

    /// Returns a handle that the process has not used yet, for the slot with this number.
    pub(crate) fn unique(slot: u32) -> Self {
        Self(next_serial() << Self::SLOT_BITS | u64::from(slot))
    }

    #[inline(always)]
    pub(crate) fn slot(self) -> u32 {
        self.0 as u32 & ((1 << Self::SLOT_BITS) - 1)
    }

    /// Returns the low bits of the serial number.
    #[inline(always)]
    pub(crate) fn short_serial(self) -> u32 {
        (self.0 >> Self::SLOT_BITS) as u32
    }
}

/// The key limit that stands for "no limit". No count of keys can reach it.
pub(crate) const NO_KEY_LIMIT: u64 = u64::MAX;

/// The memory reservation and the statistics that all values of one principal share.
pub(crate) struct Shared {
    memory: NameMemory,
    pub(crate) throttled: AtomicU64,
    pub(crate) re_recorded: AtomicU64,
    pub(crate) ghost_hits: AtomicU64,
    /// The measured rate of admitted keys.
    pub(crate) rate: SlidingSamples,
}

/// The counters of a principal's sources, together with the memory reservation for them. All values
/// of the principal share them, and they change in place.
pub(crate) struct SharedSources {
    counts: Sources,
    _memory: NameMemory,
}

impl SharedSources {
    pub(crate) fn new(memory: NameMemory) -> Self {
        Self { counts: Sources::new(), _memory: memory }
    }
}

/// A principal's counters of sources, and the clock by which their counts fall. A change of the
/// quota replaces only the clock.
#[derive(Clone)]
pub(crate) struct CountedSources {
    pub(crate) shared: Arc<SharedSources>,
    pub(crate) decay: Decay,
}

impl CountedSources {
    pub(crate) const BYTES: u64 = (size_of::<Self>() + size_of::<SharedSources>()) as u64 + 2 * ARC_BYTES;

    #[inline(always)]
    pub(crate) fn counts(&self) -> &Sources {
        &self.shared.counts
    }
}

/// One value of a principal: its keys, limits and counts at one moment.
#[repr(C)] // what a known key reads comes first
pub(crate) struct PrincipalValue {
    /// The principal's name. It is stored here, and not in `shared`, to save a cache miss in each
    /// lookup by name.
    pub(crate) name: Arc<str>,
    pub(crate) id: PrincipalId,
    pub(crate) keys: Keys,
    pub(crate) quota_state: QuotaState,
    /// The number of live keys at which new keys are refused, or [`NO_KEY_LIMIT`].
    pub(crate) key_limit: u64,
    /// The counts of the principal's sources, or `None` if they are not allocated. They are
    /// allocated when a source first brings a new key, if there is memory.
    pub(crate) sources: Option<Arc<CountedSources>>,
    /// The number of keys that the principal had admitted when this value was published.
    pub(crate) admitted: u64,
    /// The number of Known answers that the slot had already counted for its earlier principals.
    pub(crate) known_before: u64,
    pub(crate) shared: Arc<Shared>,
    pub(crate) label: Option<Arc<Label>>,
    /// The number of keys whose memory was reserved when the principal was created, at most 64.
    pub(crate) prepaid_keys: u8,
    /// Whether the quota, or the lack of one, is the principal's own and not the default.
    pub(crate) has_own_quota: bool,
    /// The same for the key limit.
    pub(crate) has_own_key_limit: bool,
}

impl PrincipalValue {
    /// Returns the number of prepaid keys for a new principal with this key limit, from 1 to 64.
    pub(crate) fn prepaid_keys_for(key_limit: u64, config: &Config) -> u8 {
        // The result is 64 unless the engine belongs to a `KeyLimiter`, whose principals always
        // have a key limit. A table must also suffice for the default limit, which applies if the
        // principal's own limit is cleared.
        let configured = config.default_key_limit().filter(|_| config.has_only_tables);
        key_limit.max(configured.unwrap_or(NO_KEY_LIMIT)).clamp(1, EXACT_KEYS) as u8
    }

    /// Returns the bytes to reserve for a new principal, including its name and its prepaid keys.
    pub(crate) fn bytes_for(name: &str, prepaid_keys: u8, config: &Config) -> u64 {
        let samples = if config.limiter() == Limiter::Windowed { SAMPLES_BYTES } else { 0 };
        let keys = if config.has_only_tables {
            table::prepaid_table_bytes(prepaid_keys.into(), config.window())
        } else {
            // With more than 8 layers, the table's counts take up to 400 bytes beyond this.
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
            throttled: AtomicU64::new(0),
            re_recorded: AtomicU64::new(0),
            ghost_hits: AtomicU64::new(0),
            rate: SlidingSamples::default(),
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
            known_before,
            shared: Arc::new(shared),
            label: None,
            has_own_quota: false,
            has_own_key_limit: false,
        }
    }

    pub(crate) fn own_limits(&self) -> OwnLimits {
        OwnLimits {
            quota: self.has_own_quota.then(|| self.quota_state.quota()),
            key_limit: self.has_own_key_limit.then_some(self.key_limit),
        }
    }

    #[inline]
    pub(crate) fn has_key_limit(&self) -> bool {
        self.key_limit != NO_KEY_LIMIT
    }

    /// Whether the table takes the principal's next new key. Otherwise a layer does.
    #[inline(always)]
    fn records_in_table(&self, window: Window) -> bool {
        self.has_key_limit() || self.keys.is_small(window)
    }

    /// Whether the principal has a table that can be dropped, because its keys have expired.
    pub(crate) fn has_expired_table(&self, window: Window) -> bool {
        self.keys.table().is_some_and(|table| {
            // As a layer does, a small principal's table stays for one more period, so that the
            // statistic `ghost_hits` can count the keys that come back. Its memory is prepaid.
            let stays_ms = if self.has_key_limit() || table.has_grown() { 0 } else { window.period_ms };
            table.has_expired(window.at(window.now_ms.saturating_sub(stays_ms)))
        })
    }

    /// Drops an expired table, and the layers that expired at least a period ago. Returns the
    /// number of those layers.
    pub(crate) fn drop_expired_parts(&mut self, window: Window) -> usize {
        if self.has_expired_table(window) {
            self.keys.table = None;
        }
        let ring = &mut self.keys.ring;
        let expired = ring.expired(window);
        ring.keep_newest(ring.len() - expired, window);
        expired
    }

    /// Returns how many new keys a source has brought recently. Returns 0 if the principal has no
    /// counts of sources.
    fn source_count(&self, source: u64, window: Window) -> f64 {
        let Some(sources) = &self.sources else { return 0.0 };
        sources.counts().count(source, sources.decay.at(window.now_ms))
    }

    /// Returns how many keys of the key limit a source must leave free for other sources. That is
    /// as many as the source brings in a window, but at most a tenth of the limit.
    #[inline]
    fn headroom_for_others(&self, source_count: Option<f64>, window: Window) -> u64 {
        // A call without a source leaves nothing free. Nor does the only source so far.
        let (Some(source_count), Some(sources)) = (source_count, &self.sources) else { return 0 };
        if !sources.counts().has_several() {
            return 0;
        }
        // Under a quota with a small burst, a count covers only a part of the window.
        let periods = window.window_ms as f64 / self.quota_state.period_ms(window.window_ms);
        ((source_count * periods.max(1.0)) as u64).min(self.key_limit / 10)
    }

    /// Returns whether `source` is new to a principal that has seen exactly one other source.
    /// Always returns `false` without a key limit.
    fn is_second_source(&self, source: u64) -> bool {
        self.has_key_limit()
            && self.sources.as_ref().is_some_and(|sources| sources.counts().has_only_another(source))
    }

    /// Returns the number of this principal's Known answers. `of_slot` is the slot's count, which
    /// includes the slot's earlier principals.
    pub(crate) fn known(&self, of_slot: u64) -> u64 {
        of_slot.wrapping_sub(self.known_before)
    }
}
