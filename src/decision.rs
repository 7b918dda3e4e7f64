//! What the engine answers about a key.

use std::fmt;

/// The answer of [`Engine::track`](crate::Engine::track).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Decision {
    /// The key was seen within the window. Nothing was charged.
    Known,
    /// The key is new. One token was charged, and the key is remembered from now on.
    Admitted,
    /// The key is refused, most often because it is new and a limit is reached. Nothing was charged
    /// or remembered. [`Engine::refusal`](crate::Engine::refusal) tells the reason.
    Throttled {
        /// Milliseconds to wait before the next try, at least 1.
        retry_after_ms: u32,
    },
}

/// Why a key is refused. [`Engine::refusal`](crate::Engine::refusal) returns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusal {
    /// The quota is spent, or the source must leave the rest to others.
    Quota = 1,
    /// The key limit is reached, or the source must leave the rest to others.
    KeyLimit = 2,
    /// The key limit has room, but the engine's memory is full. Raise `max_memory_bytes`.
    Memory = 3,
    /// The principal is new, and the engine has no room for another. Raise `max_principals`, and
    /// `max_memory_bytes` with it.
    Overflow = 4,
    /// The call's time is above [`Engine::MAX_TIME_MS`](crate::Engine::MAX_TIME_MS). It is
    /// probably negative, or in another unit.
    Time = 5,
}

/// The answer of [`Engine::touch`](crate::Engine::touch).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Touch {
    /// The key was seen within the window. It was recorded again if that was due.
    Known,
    /// The key is new. Nothing changed.
    New,
}

/// Why [`Engine::forget`](crate::Engine::forget) has failed. If the key was active, it still is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ForgetError {
    /// The principal has no key limit. So its keys go into Bloom filters, which cannot remove one.
    NoKeyLimit,
    /// The key came before the principal's key limit, and stays in a Bloom filter until it expires.
    InBloomFilter,
    /// The call's time is above [`Engine::MAX_TIME_MS`](crate::Engine::MAX_TIME_MS).
    Time,
}

impl fmt::Display for ForgetError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoKeyLimit => "forget needs a key limit: set one before the principal's first key",
            Self::InBloomFilter => "the key came before the key limit, and stays until it expires",
            Self::Time => "the time is negative, or is not in milliseconds",
        })
    }
}

impl std::error::Error for ForgetError {}
