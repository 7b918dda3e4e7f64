//! The [`KeyLimiter`], which limits each tenant's keys with one call. It wraps an [`Engine`] that
//! has a principal for each tenant. Unlike the engine, it reads the clock and frees expired state
//! by itself.
//!
//! # Terms
//! - A *tenant* is a named owner of keys, such as a customer.
//! - A key is *active* from the time when it passes until it expires, at least a window after its
//!   last use. Any other key is *new*.
//! - The *key limit* is the maximum number of a tenant's active keys. The *quota* limits its new
//!   keys per hour. A tenant has the *default* limits, unless it was given its *own*.
//! - Each tenant takes one of the engine's *slots*. A tenant is *idle* after a window without a
//!   call. The *sweep* drops idle tenants and expired keys, which frees their slots and memory.

#![allow(clippy::needless_pass_by_value, reason = "a key may be a number or a reference")]

mod builder;
pub(crate) mod limits;
mod many;
mod refused;
pub(crate) mod tenant;
mod usage;

pub use builder::KeyLimiterBuilder;
pub use refused::{Reason, Refused};
pub use usage::TenantUsage;

use crate::decision::Refusal;
use crate::engine::Engine;
use crate::engine::{Name, Outcome, OwnLimits};
use crate::file;
use crate::key::{Key, ToKey};
use crate::snapshot::{self, Restored};
use crate::sync::{AtomicU64, Ordering::Relaxed};
use crate::time::source::Clock;
use std::path::Path;
use std::{fmt, io};
use tenant::NameBuffer;

/// Limits each tenant's active keys, its new keys per hour, or both. Any number of threads may
/// share it.
///
/// An active key always passes. It stays active for at least the window after it last passed, and
/// at most a third longer. The limiter stores a hash of each key instead of using Bloom filters, so
/// its counts are exact. Tenants never share a limit: if there is no slot or no memory for a new
/// tenant, its keys are refused.
///
/// # Examples
/// ```
/// use tollgate::{KeyLimiter, Reason};
///
/// let series = KeyLimiter::builder().key_limit(1).build()?;
/// assert!(series.check("acme", "cpu").is_ok());
/// assert_eq!(series.check("acme", "disk").unwrap_err().reason(), Reason::KeyLimit);
/// assert!(series.check("acme", "cpu").is_ok());
/// # Ok::<(), tollgate::ConfigError>(())
/// ```
pub struct KeyLimiter {
    /// The engine that holds the tenants. It is boxed to keep the limiter small: a restore puts
    /// several copies of the limiter on the caller's stack, which may have little room.
    pub(crate) engine: Box<Engine>,
    clock: Clock,
    restored: Restored,
    /// The number of calls that were refused for lack of memory or of a slot. It is only a
    /// statistic, so its ordering is relaxed.
    refused_for_room: AtomicU64,
}

impl KeyLimiter {
    /// Returns a builder. Give it a key limit, a quota or both.
    #[must_use]
    pub fn builder() -> KeyLimiterBuilder {
        KeyLimiterBuilder::default()
    }

    fn new(engine: Engine, clock: Clock, restored: Restored) -> Self {
        Self { engine: Box::new(engine), clock, restored, refused_for_room: AtomicU64::new(0) }
    }

    #[cfg(feature = "jni")]
    pub(crate) fn clock(&self) -> &Clock {
        &self.clock
    }

    /// Lets a key pass if it is already active, or if its tenant's limits allow a new key. A key
    /// that passes is active afterwards.
    ///
    /// # Errors
    /// Returns why a new key is refused, and when to try again.
    #[inline]
    pub fn check(&self, tenant: impl ToKey, key: impl ToKey) -> Result<(), Refused> {
        self.insert(tenant, key).map(drop)
    }

    /// Lets a key pass if it is active or its tenant's limits allow a new key, as
    /// [`check`](Self::check) does. Returns `true` if the key was new, and `false` if it was a
    /// repeat.
    ///
    /// If several threads insert the same new key at once, it is new to exactly one. A key that
    /// [`forget`](Self::forget) has removed is new again.
    ///
    /// # Errors
    /// Returns why a new key is refused, and when to try again. A refused key is no repeat.
    ///
    /// # Examples
    /// ```
    /// use tollgate::KeyLimiter;
    ///
    /// let orders = KeyLimiter::builder().key_limit(1_000).build()?;
    /// match orders.insert("acme", "order-17") {
    ///     Ok(true) => println!("handle it"),
    ///     Ok(false) => println!("drop it"),
    ///     Err(refused) => println!("retry it after {:?}", refused.retry_after()),
    /// }
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[inline]
    pub fn insert(&self, tenant: impl ToKey, key: impl ToKey) -> Result<bool, Refused> {
        tenant.with_key(|tenant| key.with_key(|key| self.insert_at(tenant, key, self.clock.now_ms())))
    }

    #[inline]
    pub(crate) fn insert_at(&self, tenant: Key<'_>, key: Key<'_>, now_ms: u64) -> Result<bool, Refused> {
        let mut buffer = NameBuffer::default();
        let name = buffer.name_of(tenant, self.engine.config().seed());
        self.decide(name, key.number(self.engine.config().seed()), now_ms)
    }

    /// Admits or refuses a key of the tenant `name`. If the key passes, returns whether it was new.
    fn decide(&self, name: Name<'_>, key: u64, now_ms: u64) -> Result<bool, Refused> {
        let outcome = match self.engine.check(name, key, now_ms) {
            None | Some(Outcome::Refused(Refusal::Memory, _)) => self.intern_and_check(name, key, now_ms)?,
            Some(outcome) => outcome,
        };
        if matches!(outcome, Outcome::Admitted) {
            self.engine.sweep_if_due();
        }
        Self::answer_of(outcome)
    }

    /// Returns whether the key was new, or why a limit has refused it.
    #[inline]
    fn answer_of(outcome: Outcome) -> Result<bool, Refused> {
        let refused = |reason, retry_after_ms| Err(Refused { reason, retry_after_ms });
        match outcome {
            Outcome::Admitted => Ok(true),
            Outcome::Refused(Refusal::Quota, by) => refused(Reason::Quota, by.wait_ms),
            Outcome::Refused(_, by) => refused(Reason::KeyLimit, by.wait_ms),
            _ => Ok(false),
        }
    }

    /// Creates the tenant if it is new, and admits or refuses the key. If there is no free slot or
    /// no memory, this sweeps and tries again. It is the slow path, which is taken only if a first
    /// try has found no such tenant, or no memory for the key.
    #[inline(never)]
    fn intern_and_check(&self, name: Name<'_>, key: u64, now_ms: u64) -> Result<Outcome, Refused> {
        let engine = &self.engine;
        engine.sweep_if_nearly_full();
        let attempt = || {
            // A reset may drop the tenant before its key is decided.
            while engine.add(name, OwnLimits::default()).is_some() {
                match engine.check(name, key, now_ms) {
                    Some(Outcome::Refused(Refusal::Memory, _)) => return Err(Reason::Memory),
                    Some(outcome) => return Ok(outcome),
                    None => {}
                }
            }
            Err(Reason::TooManyTenants)
        };
        engine.retry_with_sweep(attempt).map_err(|reason| {
            self.refused_for_room.fetch_add(1, Relaxed);
            Refused { reason, retry_after_ms: engine.config().layer_period_ms() }
        })
    }

    /// Returns whether a key is active. Unlike [`check`](Self::check), this never admits the key,
    /// charges the quota, or extends the key's life. It is [wait-free on most
    /// processors](crate::engine_guide#progress).
    #[must_use]
    pub fn is_active(&self, tenant: impl ToKey, key: impl ToKey) -> bool {
        tenant.with_key(|tenant| key.with_key(|key| self.is_active_at(tenant, key, self.clock.now_ms())))
    }

    pub(crate) fn is_active_at(&self, tenant: Key<'_>, key: Key<'_>, now_ms: u64) -> bool {
        let mut buffer = NameBuffer::default();
        let name = buffer.name_of(tenant, self.engine.config().seed());
        self.engine.is_active(name.bytes, key.number(self.engine.config().seed()), now_ms)
    }

    /// Removes an active key, such as a session at its logout. Returns `false` if the key was not
    /// active.
    ///
    /// The key stops counting against the key limit at once. The quota is not refunded.
    pub fn forget(&self, tenant: impl ToKey, key: impl ToKey) -> bool {
        tenant.with_key(|tenant| key.with_key(|key| self.forget_at(tenant, key, self.clock.now_ms())))
    }

    pub(crate) fn forget_at(&self, tenant: Key<'_>, key: Key<'_>, now_ms: u64) -> bool {
        let mut buffer = NameBuffer::default();
        let name = buffer.name_of(tenant, self.engine.config().seed());
        self.engine.forget_by_name(name.bytes, key.number(self.engine.config().seed()), now_ms)
    }

    /// Returns a snapshot of all active keys, and each tenant's own limits and remaining quota, as
    /// bytes for [`KeyLimiterBuilder::restore`].
    ///
    /// Calls may go on meanwhile. Keep the bytes secret, because they hold the seed of the hash.
    ///
    /// # Errors
    /// Returns `OutOfMemory` if the system has no memory for the bytes.
    pub fn snapshot(&self) -> io::Result<Vec<u8>> {
        self.snapshot_at(self.clock.now_ms())
    }

    pub(crate) fn snapshot_at(&self, now_ms: u64) -> io::Result<Vec<u8>> {
        let mut bytes = self.engine.try_snapshot(now_ms)?;
        snapshot::add_to_lead(&mut bytes, self.clock.drift_ms());
        Ok(bytes)
    }

    /// Writes a snapshot to a file, for [`KeyLimiterBuilder::restore_file`].
    ///
    /// The file is always complete, even if several processes save to it, or one is killed while it
    /// saves. Within one process, saves to the same path wait for each other, so the later one
    /// wins.
    ///
    /// # Errors
    /// Returns the error of the file system, or `OutOfMemory`.
    pub fn save(&self, path: impl AsRef<Path>) -> io::Result<()> {
        file::save(path.as_ref(), || self.snapshot())
    }

    /// Returns how much of a snapshot this limiter has kept when it was restored, and how much it
    /// had to leave out. All counts are 0 if it was not restored.
    #[must_use]
    pub fn restored(&self) -> Restored {
        self.restored
    }

    /// Returns the number of tenants. An idle tenant expires once its keys have expired and its
    /// quota has refilled, unless it has limits of its own. It may still be counted for up to a
    /// third of a window after that.
    ///
    /// This call can be slow, because it first drops the tenants that have expired. For 100,000
    /// tenants that takes about 0.1 s, or 0.9 s if 200 threads have used the library, because each
    /// drop must check every such thread.
    #[must_use]
    pub fn tenants(&self) -> u64 {
        self.tenants_at(self.clock.now_ms())
    }

    pub(crate) fn tenants_at(&self, now_ms: u64) -> u64 {
        self.engine.catch_up(now_ms);
        self.engine.principal_count().into()
    }

    /// Returns the bytes of memory that the limiter uses now, as counted against
    /// `max_memory_bytes`.
    ///
    /// This call can be as slow as [`tenants`](Self::tenants), because it also drops expired
    /// tenants first.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        self.memory_bytes_at(self.clock.now_ms())
    }

    pub(crate) fn memory_bytes_at(&self, now_ms: u64) -> u64 {
        self.engine.catch_up(now_ms);
        self.engine.memory_bytes()
    }

    /// Returns how many calls were refused because the limiter had no slot for a new tenant
    /// ([`Reason::TooManyTenants`]) or no memory ([`Reason::Memory`]).
    #[must_use]
    pub fn refused_for_room(&self) -> u64 {
        self.refused_for_room.load(Relaxed)
    }
}

impl fmt::Debug for KeyLimiter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("KeyLimiter")
            .field("memory_bytes", &self.engine.memory_bytes())
            .field("refused_for_room", &self.refused_for_room())
            .finish_non_exhaustive()
    }
}
