//! The engine and its public calls: names, decisions, quotas, sweeps and statistics.
//!
//! Each call first turns the host's time into the engine's own (time.rs). Then it finds the
//! principal's slot by its handle (registry.rs), and the slot decides (slot.rs).
//!
//! Memory is reserved before it is allocated. When none is left, the engine evicts the oldest
//! layers of the largest principals, and tries again.
//!
//! Orderings
//! - The totals keep the counts of dropped principals. A sweep removes a principal, and then adds
//!   its counts to `dropped` with release. `totals` reads `dropped` with acquire, and then visits
//!   the principals. So it never counts one twice. It may miss one between the two steps. Then it
//!   returns the counts that it returned before, because a monitoring system takes a counter that
//!   falls for a restart (loom-tests: `totals_stay_while_a_principal_is_dropped`).

use crate::config::{Config, BYTES_PER_ENGINE, BYTES_PER_PRINCIPAL_SLOT};
use crate::decision::{Decision, Touch};
use crate::engine::principal::Principal;
use crate::engine::quotas::Quotas;
use crate::engine::registry::Registry;
use crate::engine::shared::Shared;
use crate::engine::time::EngineTime;
use crate::memory::{Budget, Held, Reservation, Room};
use crate::quota::SourceCount;
use crate::stats::{Stats, Swept, Totals};
use crate::sync::{
    Arc, AtomicU64,
    Ordering::{Acquire, Relaxed, Release},
    Wait,
};

mod free;
mod known;
mod names;
mod principal;
mod quotas;
mod registry;
mod restore;
mod retry;
mod shared;
mod slot;
#[cfg(all(test, not(tollgate_loom)))]
pub(crate) mod stopped;
mod time;

pub use principal::PrincipalId;

/// Decides for each principal whether a producer ID is known, new and admitted, or over the quota.
///
/// Any number of threads may call the methods at the same time. Times are milliseconds from any
/// origin, and all calls must use the same clock. [`Totals::time_jumps`] counts times that cannot
/// be right. The engine reads no clock and does no I/O.
///
/// Decisions never fail. If there is no room for a new principal or layer, the call is decided
/// without it, and [`Totals`] counts that.
pub struct Engine {
    shared: Shared,
    registry: Registry,
    quotas: Quotas,
    budget: Arc<Budget>,
    time: EngineTime,
    overflow_interns: AtomicU64,
    evicted_layers: AtomicU64,
    /// Counts of dropped principals.
    dropped: LastingCounts,
    /// The highest counts that `totals` has returned.
    returned: LastingCounts,
    /// The memory of the registry and its counters.
    _fixed: Reservation,
}

/// They take some microseconds.
const QUICK_TRIES: u32 = 8;
/// Together they take about a tenth of a second.
const PATIENT_TRIES: u32 = 110;

const LASTING: usize = 4;
type LastingCounts = [AtomicU64; LASTING];

/// The counts of a principal that stay in the totals when it is dropped.
fn counts(stats: &mut Stats) -> [&mut u64; LASTING] {
    [&mut stats.admitted, &mut stats.throttled, &mut stats.re_recorded, &mut stats.ghost_hits]
}

impl Engine {
    /// Creates an empty engine.
    #[must_use]
    pub fn new(config: Config) -> Self {
        Self::with_time(config, EngineTime::new(0, 0))
    }

    fn with_time(config: Config, time: EngineTime) -> Self {
        let budget = Arc::new(Budget::new(config.max_memory_bytes()));
        let reserve =
            |bytes| Budget::reserve(&budget, bytes).expect("Config checks that the fixed part fits");
        let slots = u64::from(config.max_principals()) * BYTES_PER_PRINCIPAL_SLOT;
        let fixed = reserve(BYTES_PER_ENGINE + slots);
        let held = Held::outside(reserve(Principal::bytes_for("", config.limiter())));
        let (registry, shared) = (Registry::new(&config), Shared::new(config));
        let slot = registry.slot(PrincipalId::OVERFLOW).expect("it has the last slot");
        slot.move_in(Principal::new(PrincipalId::OVERFLOW, "".into(), held, 0), 0);
        let engine = Self {
            registry,
            quotas: Quotas::new(&shared.config),
            shared,
            _fixed: fixed,
            budget,
            time,
            overflow_interns: AtomicU64::new(0),
            evicted_layers: AtomicU64::new(0),
            dropped: LastingCounts::default(),
            returned: LastingCounts::default(),
        };
        engine.apply_quota(PrincipalId::OVERFLOW);
        engine
    }

    /// Returns the settings of this engine.
    #[must_use]
    pub fn config(&self) -> &Config {
        &self.shared.config
    }

    /// Returns the handle of the principal with this name, and creates the principal if there is
    /// none.
    ///
    /// If there is no slot or no memory for it, returns [`PrincipalId::OVERFLOW`]. All names
    /// without a principal share that gate, under the default quota. Do not keep this handle: there
    /// may be room when the name is interned again.
    pub fn intern(&self, name: &str, now_ms: u64) -> PrincipalId {
        let mut found = self.registry.find(name);
        if let Some(id) = found {
            match self.registry.with(id, |principal| principal.is_new) {
                Some(false) => return id,
                Some(true) => {}
                None => {
                    // A sweep has dropped the principal, but not yet removed its name.
                    self.registry.forget(&Arc::from(name), id);
                    found = None;
                }
            }
        }
        let now_ms = self.time.advance(now_ms);
        let Some(id) = found.or_else(|| self.registry.add(name, now_ms, self)) else {
            self.overflow_interns.fetch_add(1, Relaxed);
            return PrincipalId::OVERFLOW;
        };
        // The quota must hold before anyone gets the handle, even if another thread made the
        // principal.
        self.apply_quota_of(name);
        id
    }

    /// Returns `true` if the handle still stands for its principal. Changes nothing.
    #[must_use]
    pub fn is_live(&self, id: PrincipalId) -> bool {
        self.registry.with(id, |_| ()).is_some()
    }

    /// Decides about one producer ID.
    ///
    /// An admitted ID is remembered. A known one is recorded again when that is due.
    ///
    /// Wait-free if the ID was recorded within the last layer period, otherwise lock-free. The first
    /// new ID of a layer period may wait for memory.
    #[inline]
    pub fn track(&self, id: PrincipalId, pid: u64, now_ms: u64) -> Decision {
        self.track_for(id, pid, None, now_ms)
    }

    /// Decides about one producer ID that comes from a source within the principal.
    ///
    /// A source is any 64-bit key, such as a hash of the caller's address. Sources share the
    /// principal's quota. The more new IDs a source brought recently, the more tokens it has to
    /// leave for the others. A source that brought none is refused only when all tokens are gone.
    ///
    /// To make that possible, the bucket holds up to twice as much. One source alone can have what
    /// [`Quota::capacity`](crate::Quota::capacity) allows at once, and all sources together twice
    /// that. The rate is the same. With [`Limiter::Windowed`](crate::Limiter::Windowed) sources are
    /// counted, but not held back.
    ///
    /// A call of [`track`](Self::track) gets the answer that it would get if no call named a
    /// source.
    #[inline]
    pub fn track_from(&self, id: PrincipalId, source: u64, pid: u64, now_ms: u64) -> Decision {
        self.track_for(id, pid, Some(source), now_ms)
    }

    #[inline]
    fn track_for(&self, id: PrincipalId, pid: u64, source: Option<u64>, now_ms: u64) -> Decision {
        let lookup = self.shared.lookup(pid, self.time.advance(now_ms));
        let Some(slot) = self.registry.slot(id) else { return Decision::Stale };
        let decision = slot.track(id, lookup, source, &self.shared, self);
        if decision == Decision::Known {
            self.registry.count_known(id);
        }
        decision
    }

    /// Looks for a producer ID, but does not admit it if it is new.
    ///
    /// This is for hosts that check something else before an ID is charged. After [`Touch::New`]
    /// they go on with [`track`](Self::track) or [`remember`](Self::remember). A known ID is
    /// recorded again when that is due. Wait-free or lock-free, like `track`.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine, Touch};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.touch(alice, 7, 0), Touch::New);
    /// // The host finds the ID in its own records, so it must not be charged.
    /// assert_eq!(engine.remember(alice, 7, 0), Decision::Known);
    /// assert_eq!(engine.touch(alice, 7, 0), Touch::Known);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[inline]
    pub fn touch(&self, id: PrincipalId, pid: u64, now_ms: u64) -> Touch {
        let lookup = self.shared.lookup(pid, self.time.advance(now_ms));
        let Some(slot) = self.registry.slot(id) else { return Touch::Stale };
        let touch = slot.touch(id, lookup, &self.shared, self);
        if touch == Touch::Known {
            self.registry.count_known(id);
        }
        touch
    }

    /// Records a producer ID without charging it, because the host knows it already.
    ///
    /// Returns [`Decision::Known`] or [`Decision::Stale`]. The call only counts in
    /// [`Stats::re_recorded`], since it decides nothing.
    pub fn remember(&self, id: PrincipalId, pid: u64, now_ms: u64) -> Decision {
        let lookup = self.shared.lookup(pid, self.time.advance(now_ms));
        let Some(slot) = self.registry.slot(id) else { return Decision::Stale };
        slot.remember(id, lookup, &self.shared, self)
    }

    /// Returns `true` if [`track`](Self::track) would answer Known, and `false` for a stale handle.
    /// Changes nothing. Wait-free.
    #[must_use]
    pub fn contains(&self, id: PrincipalId, pid: u64, now_ms: u64) -> bool {
        let lookup = self.shared.lookup(pid, self.time.at(now_ms));
        self.registry.slot(id).is_some_and(|slot| slot.contains(id, lookup, &self.shared))
    }

    /// Returns the milliseconds until [`track`](Self::track) would admit a new ID, or `None` for a
    /// stale handle.
    ///
    /// 0 means at once. The result assumes that `ahead` other new IDs are admitted first, and that
    /// no more come. Nothing is charged or counted. Lock-free.
    #[must_use]
    pub fn wait_ms(&self, id: PrincipalId, ahead: u32, now_ms: u64) -> Option<u64> {
        self.wait_ms_for(id, None, ahead, now_ms)
    }

    /// Returns the milliseconds until [`track_from`](Self::track_from) would admit a new ID, or
    /// `None` for a stale handle.
    ///
    /// Like [`wait_ms`](Self::wait_ms), but the `ahead` others come from the same source. If there
    /// are any, the result is an estimate.
    #[must_use]
    pub fn wait_ms_from(&self, id: PrincipalId, source: u64, ahead: u32, now_ms: u64) -> Option<u64> {
        self.wait_ms_for(id, Some(source), ahead, now_ms)
    }

    fn wait_ms_for(&self, id: PrincipalId, source: Option<u64>, ahead: u32, now_ms: u64) -> Option<u64> {
        let now_ms = self.time.at(now_ms);
        self.registry.with(id, |principal| principal.wait_ms(source, ahead, now_ms, &self.shared))
    }

    /// Returns the sources that brought most of a principal's new IDs, the heaviest first, or
    /// `None` for a stale handle.
    ///
    /// Only admitted IDs count. A count falls to 1/e in the time in which the quota's burst
    /// refills. Without a quota, and with [`Limiter::Windowed`](crate::Limiter::Windowed), that
    /// time is a window. At most 64 sources are counted. Those with less than half an ID are left
    /// out.
    #[must_use]
    pub fn sources(&self, id: PrincipalId, now_ms: u64) -> Option<Vec<SourceCount>> {
        let now_ms = self.time.at(now_ms);
        self.registry.with(id, |principal| principal.heaviest_sources(now_ms, &self.shared))
    }

    /// Drops expired layers and idle principals. Call it once per layer period.
    pub fn sweep(&self, now_ms: u64) -> Swept {
        let now_ms = self.time.advance(now_ms);
        let mut swept = Swept::default();
        for slot in self.registry.slots() {
            let mut layers = 0;
            let pruned = slot.change(|principal| {
                let (next, dropped) = principal.pruned(now_ms, &self.shared)?;
                layers = dropped as u32;
                Some(next)
            });
            swept.layers += if pruned.is_some() { layers } else { 0 };
            if let Some(idle) = slot.retire(now_ms, &self.shared) {
                idle.as_deref().inspect(|idle| self.drop_principal(idle, now_ms));
                swept.principals += 1;
            }
        }
        swept
    }

    fn drop_principal(&self, principal: &Principal, now_ms: u64) {
        let mut last = principal.stats(0, now_ms, &self.shared);
        self.registry.free(principal);
        for (dropped, last) in self.dropped.iter().zip(counts(&mut last)) {
            dropped.fetch_add(*last, Release);
        }
    }

    /// Returns the statistics of one principal, or `None` for a stale handle.
    #[must_use]
    pub fn stats(&self, id: PrincipalId, now_ms: u64) -> Option<Stats> {
        let now_ms = self.time.at(now_ms);
        let known = self.registry.known_of(id);
        self.registry.with(id, |principal| principal.stats(known, now_ms, &self.shared))
    }

    /// Returns the statistics of all principals together, including dropped ones.
    #[must_use]
    pub fn totals(&self, now_ms: u64) -> Totals {
        let now_ms = self.time.at(now_ms);
        let mut sum = Stats {
            known: self.registry.known_total(),
            tokens: f64::NAN,
            quota_per_hour: f64::NAN,
            ..Stats::default()
        };
        for (sum, dropped) in counts(&mut sum).into_iter().zip(&self.dropped) {
            *sum = dropped.load(Acquire);
        }
        // A restored count may be any number.
        let add = |sum: &mut u64, count: u64| *sum = sum.saturating_add(count);
        let mut principals = 0;
        self.registry.for_each(|principal| {
            let mut stats = principal.stats(0, now_ms, &self.shared);
            for (sum, count) in counts(&mut sum).into_iter().zip(counts(&mut stats)) {
                add(sum, *count);
            }
            add(&mut sum.live_pids, stats.live_pids);
            add(&mut sum.layers, stats.layers);
            add(&mut sum.bytes, stats.bytes);
            sum.rate_per_hour += stats.rate_per_hour;
            sum.fill = sum.fill.max(stats.fill);
            sum.false_positive_rate = sum.false_positive_rate.max(stats.false_positive_rate);
            principals += u64::from(Self::is_listed(principal));
        });
        for (sum, returned) in counts(&mut sum).into_iter().zip(&self.returned) {
            *sum = returned.fetch_max(*sum, Relaxed).max(*sum);
        }
        Totals {
            stats: sum,
            principals,
            overflow_interns: self.overflow_interns.load(Relaxed),
            evicted_layers: self.evicted_layers.load(Relaxed),
            memory_bytes: self.budget.used(),
            time_jumps: self.time.jumps(),
        }
    }

    /// Returns the name of a principal, or `None` for a stale handle.
    #[must_use]
    pub fn name(&self, id: PrincipalId) -> Option<Arc<str>> {
        self.registry.with(id, |principal| Arc::clone(&principal.life.name))
    }

    /// Calls `visit` with the handle and name of each principal, except the overflow gate.
    pub fn for_each_principal(&self, mut visit: impl FnMut(PrincipalId, &str)) {
        self.registry.for_each(|principal| {
            if Self::is_listed(principal) {
                visit(principal.id, &principal.life.name);
            }
        });
    }

    /// Returns `false` for the overflow gate, and for a principal that is not interned yet. If two
    /// threads intern one name at once, only one of their principals stays.
    fn is_listed(principal: &Principal) -> bool {
        principal.id != PrincipalId::OVERFLOW && !principal.is_new
    }
}

/// The memory of an engine, for a call that holds no principal: its layers could not come free.
impl Room for Engine {
    fn reserve(&self, bytes: u64, is_patient: bool) -> Option<Reservation> {
        let evict = |free: u64| {
            let evicted = self.registry.evict(free, &self.budget);
            self.evicted_layers.fetch_add(evicted, Relaxed);
            Budget::reserve(&self.budget, bytes)
        };
        let (wait, tries) = (Wait::new(), if is_patient { PATIENT_TRIES } else { QUICK_TRIES });
        let reserved = (0..tries).find_map(|_| {
            let reserved = Budget::reserve(&self.budget, bytes).or_else(|| evict(bytes));
            if reserved.is_none() {
                wait.pause();
            }
            reserved
        });
        let insist = || evict(bytes.saturating_add(self.budget.leaving()));
        reserved.or_else(|| if is_patient { insist() } else { None })
    }

    fn reserve_for_principal(&self, bytes: u64) -> Option<Held> {
        self.registry.reserve(bytes, self)
    }
}
