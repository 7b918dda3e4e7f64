//! What the engine answers about a key.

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
