//! The engine and its public calls.
//!
//! Each call first turns the host's time into the engine's own (time/). Then it finds the
//! principal's slot by its handle (registry.rs), and decides (decide.rs). Each memory ordering has
//! its reason beside it, and loom-tests/weaken.py names the model that fails without it.

use crate::config::{Config, BYTES_PER_ENGINE, BYTES_PER_PRINCIPAL_SLOT};
use crate::decision::{Decision, Touch};
use crate::filter::{Found, Sizing, Window};
use crate::memory::{Budget, Reservation};
use crate::quota::SourceCount;
use crate::stats::{Stats, Swept, Totals};
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{Arc, AtomicU64};
use {decide::Ask, principal::Principal, quotas::Quotas, registry::Registry, time::EngineTime};

mod decide;
mod free;
mod growth;
mod known;
mod names;
mod principal;
mod quotas;
mod registry;
mod restore;
mod retry;
mod slot;
#[cfg(all(test, not(tollgate_loom)))]
pub(crate) mod stopped;
mod time;

pub use principal::PrincipalId;

/// Decides for each principal whether a key is known, new and admitted, or over the quota.
///
/// Any number of threads may call the methods at the same time. Times are milliseconds from any
/// origin, and all calls must use the same clock. A time may be up to ten minutes late, and then
/// counts as the latest one. [`Totals::time_jumps`] counts times that cannot be right. The engine
/// reads no clock and does no I/O.
///
/// Decisions never fail. If there is no room for a new principal or layer, the call is decided
/// without it. If no layer can take a key, the engine does not remember it.
pub struct Engine {
    config: Config,
    /// Kept, because to compute it takes a division.
    period_ms: u64,
    sizing: Sizing,
    registry: Registry,
    quotas: Quotas,
    budget: Budget,
    /// The part of the memory that names and principals may take.
    names_budget: Budget,
    /// On a cache line of its own, because each call reads it.
    time: crossbeam_utils::CachePadded<EngineTime>,
    overflow_interns: AtomicU64,
    evicted_layers: AtomicU64,
    ignored_sources: AtomicU64,
    /// Counts of dropped principals.
    dropped: LastingCounts,
    /// The highest counts that `totals` has returned.
    returned: LastingCounts,
    /// The memory of the registry and its counters.
    _fixed: Reservation,
}

/// One layer takes at most an eighth of the memory.
const LARGEST_LAYER_DIVISOR: u64 = 8;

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
        let budget = Budget::new(config.max_memory_bytes());
        let reserve = |bytes| budget.reserve(bytes).expect("Config checks that the fixed part fits");
        let held = (reserve(0), reserve(Principal::bytes_for("", config.limiter())));
        let engine = Self {
            _fixed: reserve(BYTES_PER_ENGINE + u64::from(config.max_principals()) * BYTES_PER_PRINCIPAL_SLOT),
            period_ms: config.layer_period_ms(),
            sizing: Sizing::new(
                config.false_positive_rate(),
                config.layers(),
                budget.limit / LARGEST_LAYER_DIVISOR,
            ),
            registry: Registry::new(&config, Principal::new(PrincipalId::OVERFLOW, "".into(), held, 0)),
            quotas: Quotas::new(&config),
            names_budget: Budget::new(budget.limit / 2),
            time: EngineTime::new(config.monotonic_clock()).into(),
            config,
            budget,
            overflow_interns: AtomicU64::new(0),
            evicted_layers: AtomicU64::new(0),
            ignored_sources: AtomicU64::new(0),
            dropped: LastingCounts::default(),
            returned: LastingCounts::default(),
        };
        engine.apply_quota(PrincipalId::OVERFLOW);
        engine
    }

    #[inline]
    fn window(&self, now_ms: u64) -> Window {
        Window { now_ms, window_ms: self.config.window_ms(), period_ms: self.period_ms }
    }

    /// Returns the settings of this engine.
    #[must_use]
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the handle of the principal with this name. Creates the principal if it is missing.
    ///
    /// If there is no slot or no memory for it, returns [`PrincipalId::OVERFLOW`]. All names
    /// without a principal share that gate, under the default quota. Do not keep this handle: there
    /// may be room when the name is interned again.
    pub fn intern(&self, name: &str, now_ms: u64) -> PrincipalId {
        let found = match self.registry.find(name).map(|id| (id, self.registry.with(id, |it| it.is_new))) {
            Some((id, Some(false))) => return id,
            Some((id, None)) => {
                // A sweep has dropped the principal, but not yet removed its name.
                self.registry.forget(&name.into(), id);
                None
            }
            new => new.map(|(id, _)| id),
        };
        let now_ms = self.time.advance(now_ms);
        let hold = || self.reserve_for_name(Principal::bytes_for(name, self.config.limiter()));
        let Some(id) = found.or_else(|| self.registry.add(name, now_ms, hold)) else {
            self.overflow_interns.fetch_add(1, Relaxed);
            return PrincipalId::OVERFLOW;
        };
        // The quota must hold before anyone gets the handle, whichever thread made the principal.
        self.apply_quota_of(name);
        id
    }

    /// Returns `true` if the handle still stands for its principal. Changes nothing.
    #[must_use]
    pub fn is_live(&self, id: PrincipalId) -> bool {
        self.registry.with(id, |_| ()).is_some()
    }

    /// Decides about one key. Remembers an admitted key, and records a known one again when due.
    ///
    /// Wait-free for most known keys, and otherwise lock-free: see [Progress](crate#progress).
    #[inline]
    pub fn track(&self, id: PrincipalId, key: u64, now_ms: u64) -> Decision {
        self.ask(id, key, Ask::Charge { source: None }, now_ms)
    }

    /// Decides about one key that comes from a source within the principal.
    ///
    /// A source is any 64-bit number, such as a hash of the caller's address. Sources share the
    /// principal's quota. The more new keys a source brought recently, the more tokens it has to
    /// leave for the others. A source that brought none is refused only when all tokens are gone.
    ///
    /// To make that possible, the bucket holds up to twice as much. One source alone can have what
    /// [`Quota::capacity`](crate::Quota::capacity) allows at once, and all sources together twice
    /// that. The rate is the same. With [`Limiter::Windowed`](crate::Limiter::Windowed) sources are
    /// counted, but not held back.
    ///
    /// [`track`](Self::track) answers as if no call named a source.
    #[inline]
    pub fn track_from(&self, id: PrincipalId, source: u64, key: u64, now_ms: u64) -> Decision {
        self.ask(id, key, Ask::Charge { source: Some(source) }, now_ms)
    }

    /// Looks for a key, but does not admit it if it is new.
    ///
    /// This is for hosts that check something else before a key is charged. After [`Touch::New`]
    /// they go on with [`track`](Self::track) or [`remember`](Self::remember). A known key is
    /// recorded again when that is due. Wait-free or lock-free, like `track`.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine, Touch};
    ///
    /// let engine = Engine::new(Config::builder().seed(0x5eed).build()?);
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.touch(alice, 7, 0), Touch::New);
    /// // The host finds the key in its own records, so it must not be charged.
    /// assert_eq!(engine.remember(alice, 7, 0), Decision::Known);
    /// assert_eq!(engine.touch(alice, 7, 0), Touch::Known);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[inline]
    pub fn touch(&self, id: PrincipalId, key: u64, now_ms: u64) -> Touch {
        match self.ask(id, key, Ask::Touch, now_ms) {
            Decision::Known => Touch::Known,
            Decision::Stale => Touch::Stale,
            _ => Touch::New,
        }
    }

    /// Records a key without charging it, because the host knows it already.
    ///
    /// Returns [`Decision::Known`] or [`Decision::Stale`]. The call only counts in
    /// [`Stats::re_recorded`], since it decides nothing.
    pub fn remember(&self, id: PrincipalId, key: u64, now_ms: u64) -> Decision {
        self.ask(id, key, Ask::Record, now_ms)
    }

    /// Returns `true` if [`track`](Self::track) would answer Known, and `false` for a stale handle.
    /// Changes nothing. Wait-free.
    #[must_use]
    pub fn contains(&self, id: PrincipalId, key: u64, now_ms: u64) -> bool {
        let lookup = self.lookup(key, self.time.at(now_ms));
        self.registry.with(id, |it| matches!(it.keys.find(lookup), Found::Absent)) == Some(false)
    }

    /// Returns the milliseconds until [`track`](Self::track) would admit a new key.
    ///
    /// 0 means at once, and `None` a stale handle. The result assumes that `ahead` other new keys
    /// are admitted first, and that no more come. Nothing is charged or counted. Wait-free.
    #[must_use]
    pub fn wait_ms(&self, id: PrincipalId, ahead: u32, now_ms: u64) -> Option<u64> {
        self.registry.with(id, |principal| principal.gate.wait_ms(None, ahead, self.time.at(now_ms)))
    }

    /// Returns the milliseconds until [`track_from`](Self::track_from) would admit a new key.
    ///
    /// Like [`wait_ms`](Self::wait_ms), but the `ahead` others come from the same source. If there
    /// are any, the result is an estimate.
    #[must_use]
    pub fn wait_ms_from(&self, id: PrincipalId, source: u64, ahead: u32, now_ms: u64) -> Option<u64> {
        let window = self.window(self.time.at(now_ms));
        self.registry.with(id, |it| it.gate.wait_ms(Some(it.count_of(source, window)), ahead, window.now_ms))
    }

    /// Returns the sources that brought most of a principal's new keys, the heaviest first, or
    /// `None` for a stale handle.
    ///
    /// Only admitted keys count. A count falls to 1/e in the time in which the quota's burst
    /// refills. Without a quota, and with [`Limiter::Windowed`](crate::Limiter::Windowed), that
    /// time is a window. At most 64 sources are counted. Those below half a key are left out.
    #[must_use]
    pub fn sources(&self, id: PrincipalId, now_ms: u64) -> Option<Vec<SourceCount>> {
        self.registry.with(id, |it| {
            let (period_ms, now_ms) = (it.gate.period_ms(self.config.window_ms()), self.time.at(now_ms));
            it.sources.as_deref().map_or(Vec::new(), |(counts, _)| counts.heaviest(period_ms, now_ms))
        })
    }

    /// Returns how often a source was ignored, because there was no memory to count it.
    #[must_use]
    pub fn ignored_sources(&self) -> u64 {
        self.ignored_sources.load(Relaxed)
    }

    /// Drops expired layers and idle principals. Call it once per layer period.
    pub fn sweep(&self, now_ms: u64) -> Swept {
        let (window, mut swept) = (self.window(self.time.advance(now_ms)), Swept::default());
        for slot in &self.registry.slots {
            let before =
                slot.change(|old| (old.keys.expired(window) > 0).then(|| old.with(old.keys.pruned(window))));
            swept.layers += before.map_or(0, |before| before.keys.expired(window) as u32);
            let Some(idle) = slot.retire(window) else { continue };
            self.registry.free(&idle);
            swept.principals += 1;
            let mut last = idle.stats(0, window, self.config.seed());
            for (dropped, last) in self.dropped.iter().zip(counts(&mut last)) {
                // Whoever reads these counts must not find the principal and count it twice.
                dropped.fetch_add(*last, Release);
            }
        }
        swept
    }

    /// Returns the statistics of one principal, or `None` for a stale handle.
    #[must_use]
    pub fn stats(&self, id: PrincipalId, now_ms: u64) -> Option<Stats> {
        let known = self.registry.known.of(self.registry.slot_of(id));
        self.registry.with(id, |it| it.stats(known, self.window(self.time.at(now_ms)), self.config.seed()))
    }

    /// Returns the statistics of all principals together, including dropped ones.
    #[must_use]
    pub fn totals(&self, now_ms: u64) -> Totals {
        let (window, known) = (self.window(self.time.at(now_ms)), self.registry.known.total());
        let mut sum = Stats { known, tokens: f64::NAN, quota_per_hour: f64::NAN, ..Stats::default() };
        for (sum, dropped) in counts(&mut sum).into_iter().zip(&self.dropped) {
            *sum = dropped.load(Acquire); // before the principals
        }
        // A restored count may be any number.
        let add = |sum: &mut u64, count: u64| *sum = sum.saturating_add(count);
        let mut principals = 0;
        for principal in self.registry.principals() {
            let mut stats = principal.stats(0, window, self.config.seed());
            for (sum, count) in counts(&mut sum).into_iter().zip(counts(&mut stats)) {
                add(sum, *count);
            }
            add(&mut sum.live_pids, stats.live_pids);
            add(&mut sum.layers, stats.layers);
            add(&mut sum.bytes, stats.bytes);
            sum.rate_per_hour += stats.rate_per_hour;
            sum.fill = sum.fill.max(stats.fill);
            sum.false_positive_rate = sum.false_positive_rate.max(stats.false_positive_rate);
            principals += u64::from(principal.is_listed());
        }
        // A principal that is being dropped may be missed. A monitoring system would take a counter
        // that falls for a restart.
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
        self.registry.with(id, |principal| Arc::clone(&principal.shared.name))
    }

    /// Calls `visit` with the handle and name of each principal, except the overflow gate.
    pub fn for_each_principal(&self, mut visit: impl FnMut(PrincipalId, &str)) {
        self.registry.principals().filter(|it| it.is_listed()).for_each(|it| visit(it.id, &it.shared.name));
    }
}
