//! The 64-bit word in which a decision crosses the C and JNI interfaces.
//!
//! Bits 0 to 7 of the word are the kind, and bits 32 to 63 `retry_after_ms`. The others are 0.

use crate::{Decision, Touch};

/// What was decided: the low byte of a packed decision. tollgate_decision_kind reads it. Numbers
/// are never reused.
#[repr(u8)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum tollgate_kind {
    /// The ID was seen within the window. Let it pass.
    Known = 0,
    /// The ID is new. The quota was charged, and the ID is remembered from now on. Let it pass.
    Admitted = 1,
    /// Refuse the ID, most often because it is new and a limit is reached. Nothing was charged or
    /// remembered. tollgate_refusal tells the reason.
    Throttled = 2,
    /// The ID is new, and nothing was changed. Only tollgate_touch answers this.
    New = 4,
    /// A pointer is NULL, or the engine failed inside. Let the ID pass, and count the fault.
    Fault = 255,
}

/// The answer if the engine could not be asked, because of a null handle or a panic. The host lets
/// the call pass.
pub(crate) const KIND_FAULT: u64 = tollgate_kind::Fault as u64;

const RETRY_SHIFT: u32 = 32;

impl Decision {
    pub(crate) const fn pack(self) -> u64 {
        match self {
            Self::Known => tollgate_kind::Known as u64,
            Self::Admitted => tollgate_kind::Admitted as u64,
            Self::Throttled { retry_after_ms } => {
                tollgate_kind::Throttled as u64 | (retry_after_ms as u64) << RETRY_SHIFT
            }
        }
    }
}

impl Touch {
    pub(crate) const fn pack(self) -> u64 {
        match self {
            Self::Known => tollgate_kind::Known as u64,
            Self::New => tollgate_kind::New as u64,
        }
    }
}
