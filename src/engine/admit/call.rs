//! What a call asks, and what it can be answered.

use crate::decision::{Decision, Touch};
use crate::engine::principal::{Principal, PrincipalId};
use crate::engine::registry::{Loaded, SlotRef};
use crate::engine::upkeep::Growth;
use crate::ring::Window;

/// What a call wants to do with a key that is not known.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Ask {
    Charge {
        source: Option<u64>,
    },
    /// A charge without a source, whose caller counts a refusal itself (check.rs).
    Check,
    Touch,
    Record,
}

/// A [`Decision`] or a [`Touch`].
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Outcome {
    Known,
    Admitted,
    Throttled { retry_after_ms: u32 },
    Stale,
    New,
}

impl Outcome {
    #[inline]
    pub(crate) fn decision(self) -> Decision {
        match self {
            Self::Known => Decision::Known,
            Self::Admitted => Decision::Admitted,
            Self::Throttled { retry_after_ms } => Decision::Throttled { retry_after_ms },
            Self::Stale => Decision::Stale,
            Self::New => unreachable!("only a touch leaves a key new"),
        }
    }

    #[inline]
    pub(crate) fn touch(self) -> Touch {
        match self {
            Self::Known => Touch::Known,
            Self::New => Touch::New,
            Self::Stale => Touch::Stale,
            Self::Admitted | Self::Throttled { .. } => unreachable!("a touch charges nothing"),
        }
    }
}

/// What all keys of a call share.
#[derive(Clone, Copy)]
pub(crate) struct Call<'a> {
    pub(crate) id: PrincipalId,
    pub(crate) slot: SlotRef<'a>,
    pub(crate) window: Window,
    pub(crate) ask: Ask,
}

impl Call<'_> {
    /// The call's principal in a loaded value. `None` if the handle is stale.
    ///
    /// It notes the time of the call, which must come before any swap: see `Slot::retire`.
    #[inline(always)]
    pub(crate) fn enter<'v>(&self, loaded: &'v Loaded) -> Option<&'v Principal> {
        let principal = loaded.as_deref().filter(|principal| principal.id == self.id)?;
        self.slot.note_call(self.window.now_ms);
        Some(principal)
    }

    #[inline(always)]
    pub(crate) fn count_known(&self, known: usize) {
        // `remember` decides nothing.
        if self.ask != Ask::Record {
            self.slot.add_known(known as u64);
        }
    }
}

/// What a call has tried to get memory for one key.
#[derive(Default)]
pub(crate) struct Attempt {
    pub(crate) growth: Growth,
    pub(crate) has_asked_for_source_counts: bool,
}
