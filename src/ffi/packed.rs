//! The 64-bit word in which a decision crosses the C and JNI interfaces.
//!
//! Bits 0 to 7 of the word are the kind, and bits 32 to 63 `retry_after_ms`. The others are 0.

use super::engine::tollgate_kind as Kind;
use crate::{Decision, Touch};

/// The answer if the engine could not be asked, because of a null handle or a panic. The host lets
/// the call pass.
pub(crate) const KIND_FAULT: u64 = Kind::Fault as u64;

const RETRY_SHIFT: u32 = 32;

impl Decision {
    pub(crate) const fn pack(self) -> u64 {
        match self {
            Self::Known => Kind::Known as u64,
            Self::Admitted => Kind::Admitted as u64,
            Self::Throttled { retry_after_ms } => {
                Kind::Throttled as u64 | (retry_after_ms as u64) << RETRY_SHIFT
            }
        }
    }
}

impl Touch {
    pub(crate) const fn pack(self) -> u64 {
        match self {
            Self::Known => Kind::Known as u64,
            Self::New => Kind::New as u64,
        }
    }
}
