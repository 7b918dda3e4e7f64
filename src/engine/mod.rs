//! The [`Engine`], and its calls that find or create a principal. calls.rs has the calls about
//! keys.
//!
//! Each call first turns the host's time into the engine's own, which never goes back (src/time).
//! Then it finds the principal's slot by its handle (registry/), and decides (admit/). Each memory
//! ordering has its reason beside it, and loom-tests/weaken.py names the model that fails without
//! it.
//!
//! # Terms
//!
//! All files of this folder use the terms below. [`keys`], [`keys::table`] and [`principal`] define
//! further terms for their own folders.
//!
//! Principals:
//!
//! - The *host* is the program that calls the engine.
//! - A *principal* is a named owner of keys and limits, such as a Kafka user. To *intern* a name is
//!   to look up or create its principal. All names that get no principal of their own share the
//!   *overflow principal*, which always has the default limits.
//! - A *slot* is a numbered place in the registry that holds one principal at a time.
//! - A *handle* ([`PrincipalId`]) is the number by which a call finds its principal. It is *stale*
//!   once that principal has been dropped.
//! - A principal is *idle* after a window without a call. A *sweep* drops idle principals, and
//!   frees the memory of expired keys.
//! - Limits may change while a principal is being created. So callers get its handle only once it
//!   is *listed*: marked as having the latest limits.
//!
//! Keys and time:
//!
//! - The *window* is how long the engine remembers a key. It is cut into equal *periods*, also
//!   called layer periods. A *layer* is a Bloom filter that takes the keys of one period.
//! - A key is *live* (also called active or known) for up to one window after it was recorded, and
//!   then *expires*. A period, with its layers and keys, is live for one window from its start.
//! - A key is *recent* for one period after it was recorded. A call that finds a live key that is
//!   no longer recent *renews* it: it records the key again, so that a key in use does not expire.
//!
//! Limits:
//!
//! - A *quota* limits the rate of a principal's new keys. Each new key is *charged* one *token* of
//!   the quota.
//! - A *key limit* is the maximum number of a principal's live keys.
//! - A *source* is one of the callers that share a principal, such as an IP address. A 64-bit
//!   number identifies it. Its *count* is the number of new keys that it has brought recently, and
//!   decays with time.
//!
//! Threads:
//!
//! - A [`Principal`] is an immutable *value* in an arc-swap cell: the principal at one moment. A
//!   *swap* replaces the value by a changed copy.
//! - To *load* a value is to take a reference that keeps it in memory. A thread that has a value
//!   loaded is a *reader*. Threads read and change a principal through a [`View`]
//!   (principal/view.rs).

use crate::config::{Config, BYTES_PER_ENGINE};
use crate::memory::{Budget, NameMemory, Reservation};
use crate::ring::Window;
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed};
use crate::time::EngineTime;
use crossbeam_utils::CachePadded;
use keys::{table::Table, SharedGrowth};
use limits::Limits;
use maintenance::Shortage;
use principal::{Loaded, Principal, View, NO_KEY_LIMIT};
use registry::{Registry, Rows, Slot};
use totals::CumulativeCounts;

mod admit;
mod calls;
mod keys;
mod limits;
mod maintenance;
mod principal;
mod registry;
mod required_memory;
mod restore;
mod size;
mod tenants;
#[cfg(all(test, not(tollgate_loom)))]
mod tests;
mod totals;

pub(crate) use admit::Outcome;
pub use admit::Pinned;
pub use principal::PrincipalId;
pub use size::FilterSize;
pub(crate) use tenants::Usage;

/// Decides for each principal whether a key is known, new and admitted, or over the quota.
///
/// Any number of threads may call the methods at the same time. The engine reads no clock and does
/// no I/O.
///
/// Calls pass the time in milliseconds. The origin is up to you, but all calls must use the same
/// clock. The engine's time never goes back: if a call is up to ten minutes behind the highest time
/// so far, the engine uses that highest time. [`Totals::time_jumps`](crate::Totals::time_jumps)
/// counts clock errors, such as a time more than a year ahead.
///
/// A decision never returns an error, even when the engine is full:
///
/// - A new name that gets no slot or no memory shares the overflow principal.
/// - If there is no memory to store a new key, the engine admits it as the quota allows, but does
///   not remember it.
/// - A principal with a key limit refuses such a key instead. It never forgets an active key early.
///
/// [The guide](crate::engine_guide) has the rules and the settings.
///
/// # Examples
/// ```
/// use tollgate::{Config, Decision, Engine, Quota};
///
/// // Each user may bring one new producer ID per hour. Choose the seed at random.
/// let quota = Quota::per_hour(1.0, 1.0)?;
/// let config = Config::builder().default_quota(Some(quota)).monotonic_clock(true);
/// let engine = Engine::new(config.build()?);
/// let alice = engine.intern("alice", 0);
/// assert_eq!(engine.track(alice, 7, 0), Decision::Admitted);
/// assert_eq!(engine.track(alice, 7, 0), Decision::Known);
/// assert!(matches!(engine.track(alice, 8, 0), Decision::Throttled { .. }));
/// assert_eq!(engine.stats(alice, 0).map(|stats| stats.rate_per_hour), Some(1.0));
///
/// // Two hours later, a sweep drops the idle principal. Its name then gets a new handle.
/// let now_ms = 7_200_000;
/// engine.sweep(now_ms);
/// assert_eq!(engine.track(alice, 8, now_ms), Decision::Stale);
/// let alice = engine.intern("alice", now_ms);
/// assert_eq!(engine.track(alice, 8, now_ms), Decision::Admitted);
/// # Ok::<(), tollgate::ConfigError>(())
/// ```
pub struct Engine {
    config: Config,
    /// The length of a layer period. It is cached, because computing it takes a division.
    period_ms: u64,
    /// The rules that size new layers. The box keeps `Engine` small, because a restore from a
    /// snapshot puts several copies of `Engine` on the stack.
    growth: Box<SharedGrowth>,
    registry: Registry,
    limits: Limits,
    /// The engine's memory limit, `max_memory_bytes`, and how much of it is used.
    budget: Budget,
    /// The limit on the memory of names and principals: half of `budget`. That memory also counts
    /// towards `budget`.
    names_budget: Budget,
    shortage: Shortage,
    /// The engine's own time. It has a cache line to itself, because each call reads it.
    time: CachePadded<EngineTime>,
    overflow_interns: AtomicU64,
    evicted_layers: AtomicU64,
    ignored_sources: AtomicU64,
    refused_for_memory: AtomicU64,
    /// The summed counters of all dropped principals, which stay in [`Engine::totals`].
    dropped_counts: CumulativeCounts,
    /// The number of Known answers that belong to no principal's statistics. A [`Pinned`] reports
    /// its answers late, and adds them here if its principal has been dropped by then.
    known_of_dropped: AtomicU64,
    /// The highest value that [`Engine::totals`] has returned for each counter. It keeps the
    /// reported counters from falling.
    max_reported_counts: CumulativeCounts,
    /// The reservation for the engine's fixed memory, including the registry and its counters.
    _fixed: Reservation,
}

impl Engine {
    /// Creates an empty engine.
    #[must_use]
    #[allow(clippy::missing_panics_doc, reason = "a checked config leaves no cause")]
    pub fn new(config: Config) -> Self {
        let budget = Budget::new(config.max_memory_bytes());
        let reserve = |bytes| budget.reserve(bytes).expect("Config checks that the fixed part fits");
        let registry_bytes = config.bytes_of_slots(config.max_principals());
        let prepaid_keys = Principal::prepaid_keys_for(NO_KEY_LIMIT, &config);
        let overflow_memory =
            NameMemory::outside_names_part(reserve(Principal::bytes_for("", prepaid_keys, &config)));
        let mut overflow = Principal::new(PrincipalId::OVERFLOW, "".into(), prepaid_keys, overflow_memory, 0);
        let mut engine = Self {
            _fixed: reserve(BYTES_PER_ENGINE + registry_bytes),
            period_ms: config.layer_period_ms(),
            growth: Box::new(SharedGrowth::new(config.false_positive_rate(), config.layers(), budget.limit)),
            registry: Registry::new(&config),
            limits: Limits::new(&config),
            names_budget: Budget::new(budget.limit / 2),
            shortage: Shortage::new(),
            time: CachePadded::new(EngineTime::new(config.monotonic_clock())),
            config,
            budget,
            overflow_interns: AtomicU64::new(0),
            evicted_layers: AtomicU64::new(0),
            refused_for_memory: AtomicU64::new(0),
            ignored_sources: AtomicU64::new(0),
            dropped_counts: CumulativeCounts::default(),
            known_of_dropped: AtomicU64::new(0),
            max_reported_counts: CumulativeCounts::default(),
        };
        engine.set_limits(&mut overflow, engine.limits.defaults(), engine.window(0));
        engine.registry.insert(overflow, 0);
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
    /// If there is no slot or no memory for it, returns [`PrincipalId::OVERFLOW`]. All such names
    /// share the overflow principal, which has the default limits. Do not cache that handle,
    /// because a later `intern` may give the name a principal of its own.
    ///
    /// A name with a [key limit of its own](Self::set_key_limit) can get a slot even if there are
    /// already `max_principals` principals.
    #[inline]
    pub fn intern(&self, name: &str, now_ms: u64) -> PrincipalId {
        self.registry.load(name, None).map_or_else(|| self.intern_new(name, now_ms), |(id, ..)| id)
    }

    #[inline(never)]
    fn intern_new(&self, name: &str, now_ms: u64) -> PrincipalId {
        let window = self.window(self.time.advance(now_ms));
        if let Some(id) = self.registry.find(name) {
            // Another thread has added the principal, but may have stalled before listing it.
            self.list(id, None);
            return id;
        }
        self.add_principal(name, window).unwrap_or_else(|| {
            self.overflow_interns.fetch_add(1, Relaxed);
            PrincipalId::OVERFLOW
        })
    }

    /// Creates the principal of a name, marks it as listed, and returns its handle. Returns `None`
    /// if there is no slot or no memory for it.
    fn add_principal(&self, name: &str, window: Window) -> Option<PrincipalId> {
        let changes = self.limits.changes();
        let limits = self.limits.of(name);
        let prepaid_keys = Principal::prepaid_keys_for(limits.key_limit, &self.config);
        let rows = if limits.is_own_key_limit { Rows::MainOrSpare } else { Rows::Main };
        let mut principal = self
            .registry
            .create(name, rows, prepaid_keys, &self.config, |bytes| self.reserve_for_name(bytes))?;
        if limits.key_limit != NO_KEY_LIMIT {
            principal.keys.set_table(Table::empty(prepaid_keys.into(), window), window);
        }
        self.set_limits(&mut principal, limits, window);
        let own_id = principal.id;
        // If another thread has added the name first, list and return that thread's principal.
        let id = self.registry.add(name, principal, window.now_ms)?;
        self.list(id, (id == own_id).then_some(changes));
        Some(id)
    }

    /// Returns `true` if the handle still stands for its principal. Changes nothing.
    #[must_use]
    pub fn is_live(&self, id: PrincipalId) -> bool {
        self.registry.slot(id).is_some_and(|slot| slot.handle() == Some(id))
    }

    /// Returns the name of a principal, or `None` for a stale handle.
    #[must_use]
    pub fn name(&self, id: PrincipalId) -> Option<Arc<str>> {
        self.registry
            .slot(id)?
            .load()
            .as_ref()
            .filter(|published| published.id() == id)
            .map(|published| Arc::clone(published.name()))
    }

    /// Calls `visit` with the handle and name of each principal, except the overflow principal.
    pub fn for_each_principal(&self, mut visit: impl FnMut(PrincipalId, &str)) {
        for principal in self.principals() {
            if principal.has_name() {
                visit(principal.id, &principal.name);
            }
        }
    }
}

/// Helpers that read or change a principal. Those that take a handle return `None` if it is stale.
impl Engine {
    /// Returns a view of the principal that was `loaded` from `slot`, or `None` if `id` is stale.
    #[inline(always)]
    fn view_of<'a>(
        &self,
        slot: &'a Slot,
        loaded: &'a Loaded,
        id: PrincipalId,
        window: Window,
    ) -> Option<View<'a>> {
        loaded.as_ref().filter(|published| published.id() == id)?;
        View::new(&slot.principal, loaded, window, &self.time)
    }

    /// Runs `call` on a view of the principal, and repeats with a new view while `call` returns
    /// `None`. Returns the result of `call`, or `None` if the handle is stale.
    ///
    /// The view's time is the later of `at_ms` and the engine's time.
    fn retry<T>(
        &self,
        id: PrincipalId,
        at_ms: u64,
        mut call: impl FnMut(&View<'_>) -> Option<T>,
    ) -> Option<T> {
        let slot = self.registry.slot(id)?;
        loop {
            if let Some(result) = call(&self.view_of(&slot, &slot.load(), id, self.window(at_ms))?) {
                return Some(result);
            }
        }
    }

    /// Calls `read` once with a view of the principal, and returns its result. Wait-free.
    fn view<T>(&self, id: PrincipalId, read: impl Fn(&View<'_>) -> T) -> Option<T> {
        self.retry(id, 0, |view| Some(read(view)))
    }

    /// Returns a consistent copy of the principal, or `None` if the handle is stale. Lock-free.
    fn copy_of(&self, id: PrincipalId) -> Option<Principal> {
        self.retry(id, 0, |view| Some(view.copy()).filter(|_| view.is_consistent()))
    }

    /// Returns a copy of each listed principal, including the overflow principal.
    fn principals(&self) -> impl Iterator<Item = Principal> + '_ {
        self.registry.handles().filter(|&id| self.registry.is_listed(id)).filter_map(|id| self.copy_of(id))
    }

    /// Replaces the principal by a copy that `change` has edited, and returns the result of
    /// `change`. `change` can cancel the edit by returning `None`.
    ///
    /// Lock-free: `change` runs again if another thread has changed the principal meanwhile.
    fn change<T>(&self, id: PrincipalId, change: impl Fn(&mut Principal, Window) -> Option<T>) -> Option<T> {
        self.retry(id, 0, |view| {
            let mut next = view.copy();
            let result = change(&mut next, view.window);
            if next.keys.has_grown() {
                self.registry.slot(id)?.has_grown.store(true, Relaxed);
            }
            (result.is_none() || view.replace(next)).then_some(result)
        })?
    }
}
