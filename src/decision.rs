//! What `track` answers, and the 64-bit word in which the answer crosses the C and JNI interfaces.
//!
//! Bits 0 to 7 of the word are the kind, bits 32 to 63 `retry_after_ms`; the others are 0. The
//! numbers of kinds are never reused.

/// The answer of [`Engine::track`](crate::Engine::track).
///
/// The first three are about the key, [`Stale`](Decision::Stale) is about the handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Decision {
    /// The key was seen within the window. Nothing was charged.
    Known,
    /// The key is new. One token was charged, and the key is remembered from now on.
    Admitted,
    /// The key is new, and the quota is spent or the key limit reached. Nothing was charged or
    /// remembered. [`Engine::refusal`](crate::Engine::refusal) tells the reason.
    Throttled {
        /// Milliseconds to wait before the next try, at least 1.
        retry_after_ms: u32,
    },
    /// The handle is stale, because its principal had no call for a window and was dropped. Nothing
    /// was decided. Intern the name again and repeat the call.
    Stale,
}

/// Why a new key is refused. [`Engine::refusal`](crate::Engine::refusal) returns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusal {
    /// The quota is spent, or the source must leave the rest to others.
    Quota = 1,
    /// The key limit is reached, or the source must leave the rest to others.
    KeyLimit = 2,
    /// The key limit has room, but the engine's memory is full. Raise `max_memory_bytes`.
    Memory = 3,
    /// The name found no room, and shares a quota and a key limit with all such names. Raise
    /// `max_principals`, and `max_memory_bytes` with it.
    Overflow = 4,
}

/// The answer of [`Engine::touch`](crate::Engine::touch).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Touch {
    /// The key was seen within the window. It was recorded again if that was due.
    Known,
    /// The key is new. Nothing changed.
    New,
    /// The handle is stale: see [`Decision::Stale`].
    Stale,
}

/// Deprecated: use `Decision::Known.pack()`.
#[cfg_attr(doc, deprecated = "use `Decision::Known.pack()`")]
pub const KIND_KNOWN: u64 = 0;
/// Deprecated: use `Decision::Admitted.pack()`.
#[cfg_attr(doc, deprecated = "use `Decision::Admitted.pack()`")]
pub const KIND_ADMITTED: u64 = 1;
/// The low byte of a packed [`Decision::Throttled`].
pub const KIND_THROTTLED: u64 = 2;
/// Deprecated: use `Decision::Stale.pack()`.
#[cfg_attr(doc, deprecated = "use `Decision::Stale.pack()`")]
pub const KIND_STALE: u64 = 3;
/// Deprecated: use `Touch::New.pack()`.
#[cfg_attr(doc, deprecated = "use `Touch::New.pack()`")]
pub const KIND_NEW: u64 = 4;
/// What C and JNI answer if the engine could not be asked, because of a null handle or a panic. The
/// host lets the call pass.
pub const KIND_FAULT: u64 = 255;

const RETRY_SHIFT: u32 = 32;

impl Decision {
    /// Returns the word in which the C and JNI interfaces answer.
    #[must_use]
    pub const fn pack(self) -> u64 {
        match self {
            Self::Known => KIND_KNOWN,
            Self::Admitted => KIND_ADMITTED,
            Self::Throttled { retry_after_ms } => KIND_THROTTLED | ((retry_after_ms as u64) << RETRY_SHIFT),
            Self::Stale => KIND_STALE,
        }
    }

    /// Returns the decision in a word that [`pack`](Self::pack) returned, and `None` for any other.
    #[must_use]
    pub const fn unpack(word: u64) -> Option<Self> {
        let retry_after_ms = (word >> RETRY_SHIFT) as u32;
        match word & u32::MAX as u64 {
            KIND_THROTTLED => Some(Self::Throttled { retry_after_ms }),
            _ if retry_after_ms != 0 => None,
            KIND_KNOWN => Some(Self::Known),
            KIND_ADMITTED => Some(Self::Admitted),
            KIND_STALE => Some(Self::Stale),
            _ => None,
        }
    }
}

impl Touch {
    /// Returns the word in which the C and JNI interfaces answer.
    #[must_use]
    pub const fn pack(self) -> u64 {
        match self {
            Self::Known => KIND_KNOWN,
            Self::New => KIND_NEW,
            Self::Stale => KIND_STALE,
        }
    }
}
