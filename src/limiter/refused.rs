//! Why a limiter has refused a key, and for how long.
//!
//! Each tenant can have a *quota* on its new keys per hour, and a *key limit* on its active keys. A
//! key stays active for one *window* of time after its last use, and at most a third longer.

use std::fmt;
use std::time::Duration;

/// Why [`KeyLimiter::check`](super::KeyLimiter::check) has refused a new key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Reason {
    /// The tenant has spent its quota of new keys.
    Quota = 1,
    /// The tenant has as many active keys as it may have.
    KeyLimit = 2,
    /// The tenant is within its limits, but the memory is full. Raise `max_memory_bytes`.
    Memory = 3,
    /// The tenant is new, and the limiter has its maximum number of tenants, or no memory for
    /// another. Raise `max_tenants` and `max_memory_bytes`.
    TooManyTenants = 4,
}

/// The error that [`KeyLimiter::check`](super::KeyLimiter::check) returns for a refused key. That
/// key has used none of the quota, and has not become active.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refused {
    pub(super) reason: Reason,
    pub(crate) retry_after_ms: u64,
}

impl Refused {
    /// Returns why the key was refused. If both the quota and the key limit refuse it, this is the
    /// reason with the longer wait.
    #[must_use]
    pub fn reason(&self) -> Reason {
        self.reason
    }

    /// Returns the time until the key would pass, if its tenant makes no other call until then.
    ///
    /// The time is at least a millisecond. In two cases it is only a suggestion. The limiter cannot
    /// know when it will have room again, so for [`Reason::Memory`] and [`Reason::TooManyTenants`]
    /// it returns a third of the window. Under a key limit of 0 no key ever passes, and it returns
    /// four thirds of the window.
    #[must_use]
    pub fn retry_after(&self) -> Duration {
        Duration::from_millis(self.retry_after_ms)
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cause = match self.reason {
            Reason::Quota => "the tenant's quota of new keys is spent",
            Reason::KeyLimit => "the tenant has reached its key limit",
            Reason::Memory => "the limiter's memory is full",
            Reason::TooManyTenants => "the limiter has no room for another tenant",
        };
        write!(f, "{cause}; retry after {:?}", self.retry_after())
    }
}

impl std::error::Error for Refused {}
