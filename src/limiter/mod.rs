//! A limiter with one call: an engine with a principal for each tenant.

#![allow(clippy::needless_pass_by_value, reason = "a key may be a number or a reference")]

mod builder;
pub(crate) mod limits;
mod refused;
mod sweeper;
pub(crate) mod tenant;
mod usage;

pub use builder::KeyLimiterBuilder;
pub use refused::{Reason, Refused};
pub use usage::TenantUsage;

use crate::engine::Outcome;
use crate::key::{Key, ToKey};
use crate::sync::{AtomicU64, Ordering::Relaxed};
use crate::time::source::Clock;
use crate::{file, snapshot, Engine, PrincipalId, Refusal, Restored};
use std::path::Path;
use std::{fmt, io};
use sweeper::Sweeper;
use tenant::NameBuffer;

/// Limits each tenant's active keys, its new keys per hour, or both. Any number of threads may
/// share it.
///
/// An active key always passes. It stays active for at least the window after it last passed, and
/// at most a third longer. The limiter keeps a fingerprint of each key, so its counts are exact.
/// Tenants never share a limit: one that finds no room is refused.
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
    /// Boxed, because a restore has several copies of a limiter on a stack that may be small.
    pub(crate) engine: Box<Engine>,
    clock: Clock,
    sweeper: Sweeper,
    restored: Restored,
    /// Relaxed, because it is only a count.
    refused_for_room: AtomicU64,
}

impl KeyLimiter {
    /// Returns a builder. Give it a key limit, a quota or both.
    #[must_use]
    pub fn builder() -> KeyLimiterBuilder {
        KeyLimiterBuilder::default()
    }

    fn new(engine: Engine, clock: Clock, restored: Restored) -> Self {
        Self {
            sweeper: Sweeper::new(&engine),
            engine: Box::new(engine),
            clock,
            restored,
            refused_for_room: AtomicU64::new(0),
        }
    }

    #[cfg(feature = "jni")]
    pub(crate) fn clock(&self) -> &Clock {
        &self.clock
    }

    /// Lets a key pass if it is active, or if its tenant may have another one. Then it is active.
    ///
    /// # Errors
    /// Returns why a new key is refused, and when to try again.
    #[inline]
    pub fn check(&self, tenant: impl ToKey, key: impl ToKey) -> Result<(), Refused> {
        self.insert(tenant, key).map(drop)
    }

    /// Like [`check`](Self::check), but also returns whether the key was new.
    ///
    /// Of the threads that bring one new key at once, exactly one gets `true`. After
    /// [`forget`](Self::forget), the key is new again.
    ///
    /// # Errors
    /// Returns why a new key is refused, and when to try again.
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

    /// Returns whether the key was new.
    fn decide(&self, name: &str, key: u64, now_ms: u64) -> Result<bool, Refused> {
        let outcome = match self.engine.check(name, key, now_ms) {
            None | Some(Outcome::Refused(Refusal::Memory, _)) => self.check_with_room(name, key, now_ms)?,
            Some(outcome) => outcome,
        };
        let refused = |reason, retry_after_ms| Err(Refused { reason, retry_after_ms });
        match outcome {
            Outcome::Admitted => {
                self.sweeper.after_new_key(&self.engine);
                Ok(true)
            }
            Outcome::Refused(Refusal::Quota, by) => refused(Reason::Quota, by.wait_ms),
            Outcome::Refused(_, by) => refused(Reason::KeyLimit, by.wait_ms),
            _ => Ok(false),
        }
    }

    /// For a new tenant, or a key that has found no memory.
    #[inline(never)]
    fn check_with_room(&self, name: &str, key: u64, now_ms: u64) -> Result<Outcome, Refused> {
        let engine = &self.engine;
        self.sweeper.hurry_if_nearly_full(engine);
        let attempt = || {
            // A reset may drop the tenant before its key is decided.
            while engine.intern(name, now_ms) != PrincipalId::OVERFLOW {
                match engine.check(name, key, now_ms) {
                    Some(Outcome::Refused(Refusal::Memory, _)) => return Err(Reason::Memory),
                    Some(outcome) => return Ok(outcome),
                    None => {}
                }
            }
            Err(Reason::TooManyTenants)
        };
        self.sweeper.with_room(engine, attempt).map_err(|reason| {
            self.refused_for_room.fetch_add(1, Relaxed);
            Refused { reason, retry_after_ms: engine.config().layer_period_ms() }
        })
    }

    /// Returns whether a key is active. Unlike [`check`](Self::check), this admits, charges and
    /// renews nothing. Wait-free on most processors: see [Progress](crate::engine_guide#progress).
    #[must_use]
    pub fn is_active(&self, tenant: impl ToKey, key: impl ToKey) -> bool {
        tenant.with_key(|tenant| key.with_key(|key| self.is_active_at(tenant, key, self.clock.now_ms())))
    }

    pub(crate) fn is_active_at(&self, tenant: Key<'_>, key: Key<'_>, now_ms: u64) -> bool {
        let mut buffer = NameBuffer::default();
        let name = buffer.name_of(tenant, self.engine.config().seed());
        self.engine.is_active(name, key.number(self.engine.config().seed()), now_ms)
    }

    /// Ends a key, such as a session at its logout. Returns `false` if it was not active.
    ///
    /// Its place under the key limit is free at once. The quota gets nothing back.
    pub fn forget(&self, tenant: impl ToKey, key: impl ToKey) -> bool {
        tenant.with_key(|tenant| key.with_key(|key| self.forget_at(tenant, key, self.clock.now_ms())))
    }

    pub(crate) fn forget_at(&self, tenant: Key<'_>, key: Key<'_>, now_ms: u64) -> bool {
        let mut buffer = NameBuffer::default();
        let name = buffer.name_of(tenant, self.engine.config().seed());
        self.engine.forget_by_name(name, key.number(self.engine.config().seed()), now_ms)
    }

    /// Returns the active keys and what is left of each quota, for [`KeyLimiterBuilder::restore`].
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
    /// The file is always whole, whoever else saves to it and whenever a saver is killed. Saves of
    /// one process to one path wait for each other, so the later one wins.
    ///
    /// # Errors
    /// Returns the error of the file system, or `OutOfMemory`.
    pub fn save(&self, path: impl AsRef<Path>) -> io::Result<()> {
        file::save(path.as_ref(), || self.snapshot())
    }

    /// Returns what the restore has kept and left out. All counts are 0 if there was no restore.
    #[must_use]
    pub fn restored(&self) -> Restored {
        self.restored
    }

    /// Counts the tenants. An expired one counts for up to a third of a window more.
    ///
    /// This call can be slow, because it first does the cleanup that is due. After 100,000 tenants
    /// have expired, that takes about 0.1 s, or 0.9 s if 200 threads have used the library.
    #[must_use]
    pub fn tenants(&self) -> u64 {
        self.sweeper.catch_up(&self.engine, self.clock.now_ms());
        self.engine.principal_count().into()
    }

    /// Returns the bytes that count against `max_memory_bytes` now.
    ///
    /// This call can be as slow as [`tenants`](Self::tenants), because it does the same cleanup.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        self.sweeper.catch_up(&self.engine, self.clock.now_ms());
        self.engine.memory_bytes()
    }

    /// Returns how many calls were refused with [`Reason::TooManyTenants`] or [`Reason::Memory`].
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
