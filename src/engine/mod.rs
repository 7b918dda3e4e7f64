//! The [`Engine`], and how it creates, reads and changes a principal. calls.rs has the calls about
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
//! - A *principal* is a named owner of keys and limits, such as a Kafka user. The host keeps a
//!   [`Principal`] for it (interned.rs).
//! - A *slot* is a numbered place in the registry that holds one principal at a time.
//! - A *handle* ([`PrincipalId`]) is the number by which a call finds its principal. It is *stale*
//!   once that principal has been dropped. No host sees a handle.
//! - A principal is *idle* after a window without a call. A *sweep* drops idle principals that have
//!   no limits of their own, and frees the memory of expired keys.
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
//! - A [`PrincipalValue`] is an immutable *value* in an arc-swap cell: the principal at one moment.
//!   A *swap* replaces the value by a changed copy.
//! - To *load* a value is to take a reference that keeps it in memory. A thread that has a value
//!   loaded is a *reader*. Threads read and change a principal through a [`View`]
//!   (principal/view.rs).

use crate::config::{BYTES_PER_ENGINE, Config};
use crate::error::{ConfigError, within};
use crate::memory::{Budget, NameMemory, Reservation};
use crate::ring::Window;
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed};
use crate::time::{EngineTime, MAX_ANY_MS, MAX_REAL_MS};
use crossbeam_utils::CachePadded;
use keys::{SharedGrowth, table::Table};
use limits::Limits;
use maintenance::{Shortage, Sweeper};
use name::Label;
use principal::{Loaded, PrincipalValue, State, View};
use registry::{Registry, Rows, Slot};
use totals::CumulativeCounts;

mod admit;
mod calls;
mod interned;
mod keys;
mod limits;
mod maintenance;
mod name;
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
pub use interned::Principal;
pub(crate) use name::Name;
#[cfg(all(feature = "jni", not(tollgate_loom)))]
pub(crate) use principal::Operation;
pub(crate) use principal::OwnLimits;
pub(crate) use principal::PrincipalId;
pub use size::FilterSize;
pub(crate) use tenants::Usage;

/// Decides for each principal whether a key is known, new and admitted, or over the quota.
///
/// Any number of threads may call the methods at the same time. The engine reads no clock and does
/// no I/O.
///
/// Calls pass the time in milliseconds. The origin is up to you, but all calls must use the same
/// clock. [`ClockKind`](crate::ClockKind) says what becomes of times that are late or wrong. A time
/// above [`MAX_TIME_MS`](Self::MAX_TIME_MS) is an error.
///
/// The memory follows the keys that come. The engine forgets no key early, unless you set a
/// [memory limit](crate::ConfigBuilder::max_memory_bytes) or the system refuses it memory. A
/// decision never returns an error, even when the engine is full:
///
/// - The keys of a new principal that gets no slot or no memory are refused.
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
/// // Each user may bring one new producer ID per hour.
/// let quota = Quota::per_hour(1.0, 1.0)?;
/// let config = Config::builder().default_quota(Some(quota));
/// let engine = Engine::new(config.build()?);
/// let alice = engine.intern("alice", 0);
/// assert_eq!(engine.track(&alice, 7, 0), Decision::Admitted);
/// assert_eq!(engine.track(&alice, 7, 0), Decision::Known);
/// std::assert_matches!(engine.track(&alice, 8, 0), Decision::Throttled { .. });
/// assert_eq!(engine.stats(&alice, 0).rate_per_hour, 1.0);
///
/// // Two hours later, a sweep drops the idle principal. Its next key brings it back.
/// let now_ms = 7_200_000;
/// engine.sweep(now_ms);
/// assert_eq!(engine.track(&alice, 8, now_ms), Decision::Admitted);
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
    /// The limit on the memory of names and principals: half of `budget`, or all of it in a
    /// limiter. That memory also counts towards `budget`.
    names_budget: Budget,
    shortage: Shortage,
    sweeper: Sweeper,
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
    fixed: Reservation,
}

impl Engine {
    /// The highest time that a call may pass, in milliseconds: 4,459 years.
    ///
    /// A higher time is a negative number that was cast, or is in another unit. A call that decides
    /// refuses its key for [`Refusal::Time`](crate::Refusal::Time), and no call finds a key known.
    /// `forget`, `set_quota` and `set_key_limit` return an error. Any other call uses the engine's
    /// latest time.
    pub const MAX_TIME_MS: u64 = MAX_REAL_MS;

    /// Creates an empty engine.
    #[must_use]
    #[allow(clippy::missing_panics_doc, reason = "a checked config leaves no cause")]
    pub fn new(config: Config) -> Self {
        let budget = config.memory_limit.map_or_else(Budget::unlimited, Budget::new);
        let fixed_bytes = BYTES_PER_ENGINE + config.bytes_of_slots(config.max_principals());
        // A limiter has no layers that need the other half. Its builder allows only as many tenants
        // as fit, together with as many that have limits of their own.
        let names_limit = if config.has_only_tables { budget.limit } else { budget.limit / 2 };
        // A limiter's clock may have any origin.
        let max_time_ms = if config.has_only_tables { MAX_ANY_MS } else { Self::MAX_TIME_MS };
        Self {
            fixed: budget.reserve(fixed_bytes).expect("Config checks that the fixed part fits"),
            period_ms: config.layer_period_ms(),
            growth: Box::new(SharedGrowth::new(
                config.false_positive_rate(),
                config.layers(),
                config.memory_limit,
            )),
            registry: Registry::new(&config),
            limits: Limits::new(&config),
            names_budget: Budget::new(names_limit),
            shortage: Shortage::new(),
            sweeper: Sweeper::new(&config),
            time: CachePadded::new(EngineTime::new(config.clock_kind, max_time_ms, config.window_ms())),
            config,
            budget,
            overflow_interns: AtomicU64::new(0),
            evicted_layers: AtomicU64::new(0),
            refused_for_memory: AtomicU64::new(0),
            ignored_sources: AtomicU64::new(0),
            dropped_counts: CumulativeCounts::default(),
            known_of_dropped: AtomicU64::new(0),
            max_reported_counts: CumulativeCounts::default(),
        }
    }

    /// Returns an error if a host's time is above [`MAX_TIME_MS`](Self::MAX_TIME_MS).
    pub(crate) fn check_time(now_ms: u64) -> Result<(), ConfigError> {
        within("now_ms", now_ms, 0, Self::MAX_TIME_MS, " (milliseconds)")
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

    /// Returns the handle of a name's principal, and creates the principal if it is missing.
    /// Returns `None` if there is no slot or no memory for it. `coming` are the own limits that the
    /// caller is about to set.
    pub(crate) fn add(&self, name: Name<'_>, coming: OwnLimits) -> Option<PrincipalId> {
        let Some(id) = self.registry.find(name.text()) else { return self.add_principal(name, coming) };
        if !self.registry.is_listed(id) {
            // Another thread has added the principal, but may have stalled before listing it.
            self.list(id, None);
        }
        Some(id)
    }

    /// Creates the principal of a name, marks it as listed, and returns its handle. Returns `None`
    /// if there is no slot or no memory for it.
    fn add_principal(&self, name: Name<'_>, coming: OwnLimits) -> Option<PrincipalId> {
        // A principal whose own limits were cleared may have left a free slot in the main row. That
        // slot must stay free for the next name with limits of its own.
        if !coming.any() && !self.has_slot_for_others() {
            return None;
        }
        let window = self.window(self.time.latest_ms());
        let changes = self.limits.changes();
        let key_limit = self.limits.key_limit(coming);
        let prepaid_keys = PrincipalValue::prepaid_keys_for(key_limit, &self.config);
        let label = name.label.map_or(Some(None), |bytes| Label::new(bytes, &self.budget).map(Some))?;
        let reserve = |bytes| self.reserve_for_name(bytes);
        let mut principal =
            self.registry.create(name.text(), self.rows_for(coming), prepaid_keys, &self.config, reserve)?;
        principal.label = label;
        // A table's periods start with its first key, and an own limit may come long before that.
        if !coming.any() {
            principal.keys.table = Some(Table::empty(prepaid_keys.into(), window));
        }
        self.set_limits(&mut principal, OwnLimits::default(), window);
        let own_id = principal.id;
        // If another thread has added the name first, list and return that thread's principal.
        let id = self.registry.add(name.text(), principal, window.now_ms)?;
        self.list(id, (id == own_id).then_some(changes));
        Some(id)
    }

    /// Returns the rows in which a new principal with these own limits may get a slot. The spare
    /// row takes such principals, and as many others as they keep out of the main row.
    fn rows_for(&self, own: OwnLimits) -> Rows {
        let has_room = self.limits.own_count() > 0 && self.has_slot_for_others();
        if own.any() || has_room { Rows::MainOrSpare } else { Rows::Main }
    }

    /// Returns whether fewer than `max_principals` principals have no limits of their own.
    fn has_slot_for_others(&self) -> bool {
        self.principal_count() < self.config.max_principals() + self.limits.own_count()
    }

    /// Returns the value that a name without a place would get. It has no keys, and no memory.
    fn unused(&self, window: Window) -> PrincipalValue {
        let mut value =
            PrincipalValue::new(PrincipalId::NONE, Arc::default(), 0, NameMemory::none(&self.budget), 0);
        self.set_limits(&mut value, OwnLimits::default(), window);
        value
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
    fn copy_of(&self, id: PrincipalId) -> Option<PrincipalValue> {
        self.retry(id, 0, |view| {
            // The check covers only what was read before it.
            let copy = view.copy();
            view.is_consistent().then_some(copy)
        })
    }

    /// Returns what `read` finds in a principal at the host's time `now_ms`. If the principal has
    /// no place, `read` gets the state of a new one.
    ///
    /// If other threads keep changing the principal, this answers from the last of a few readings.
    /// That bound keeps it wait-free.
    fn read<T>(&self, principal: &Principal, now_ms: u64, read: impl Fn(&State<'_>) -> T) -> T {
        const MAX_TRIES: u32 = 16;
        let at_ms = self.time.at(now_ms);
        let mut tries = 0;
        let mut read_view = |view: &View<'_>| {
            tries += 1;
            // The check covers only what was read before it.
            let value = read(view);
            (view.is_consistent() || tries >= MAX_TRIES).then_some(value)
        };
        self.with_handle(principal, |id| self.retry(id, at_ms, &mut read_view)).unwrap_or_else(|| {
            let window = self.window(at_ms);
            read(&State::of_unpublished(&self.unused(window), window))
        })
    }

    /// Returns a copy of each listed principal.
    fn principals(&self) -> impl Iterator<Item = PrincipalValue> + '_ {
        self.registry.handles().filter(|&id| self.registry.is_listed(id)).filter_map(|id| self.copy_of(id))
    }

    /// Replaces the principal by a copy that `change` has edited, and returns the result of
    /// `change`. `change` can cancel the edit by returning `None`.
    ///
    /// Lock-free: `change` runs again if another thread has changed the principal meanwhile.
    fn change<T>(
        &self,
        id: PrincipalId,
        change: impl Fn(&mut PrincipalValue, Window) -> Option<T>,
    ) -> Option<T> {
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
