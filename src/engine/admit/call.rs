//! What all keys of a call share, what it can be answered, and what it counts.

use crate::decision::{Refusal, Touch};
use crate::engine::keys::Found;
use crate::engine::principal::{Loaded, Operation, Plan, PrincipalId, Published, State};
use crate::engine::registry::SlotRef;
use crate::quota::state::Refused;
use crate::ring::{HashedKey, Window};
use crate::sync::{AtomicU64, Ordering::Relaxed};

#[derive(Clone, Copy)]
pub(crate) enum Outcome {
    Known,
    Admitted,
    Refused(Refusal, Refused),
    Stale,
    /// Only for a touch.
    New,
}

impl Outcome {
    #[inline]
    pub(crate) fn touch(self) -> Touch {
        match self {
            Self::Known => Touch::Known,
            Self::New => Touch::New,
            Self::Stale => Touch::Stale,
            Self::Admitted | Self::Refused(..) => unreachable!("a touch charges nothing"),
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Call<'a> {
    pub(crate) id: PrincipalId,
    pub(crate) slot: SlotRef<'a>,
    pub(crate) window: Window,
    pub(crate) operation: Operation,
}

impl Call<'_> {
    /// The call's principal in a loaded value. `None` if the handle is stale. It notes the time of
    /// the call, so that the principal is not idle.
    #[inline(always)]
    pub(crate) fn enter<'v>(&self, loaded: &'v Loaded) -> Option<&'v Published> {
        let principal = loaded.as_deref().filter(|principal| principal.id() == self.id)?;
        self.slot.note_call(self.window.now_ms);
        Some(principal)
    }

    #[inline(always)]
    pub(super) fn count_known(&self, known: usize) {
        // `remember` decides nothing.
        if known > 0 && self.operation != Operation::Remember {
            self.slot.add_known(known as u64);
        }
    }
}

/// What the plans of a call add to the statistics, once they hold.
#[derive(Default)]
pub(crate) struct Counts {
    known: u32,
    admitted: u32,
    throttled: u32,
    re_recorded: u32,
    ghost_hits: u32,
}

impl Counts {
    /// Counts a plan, and returns its outcome.
    #[inline(always)]
    pub(super) fn add(&mut self, plan: &Plan) -> Outcome {
        match *plan {
            Plan::New => Outcome::New,
            Plan::Refuse(refusal, refused) => {
                self.throttled += 1;
                Outcome::Refused(refusal, refused)
            }
            Plan::Record(record) if record.payment.is_some() => {
                self.admitted += 1;
                self.ghost_hits += u32::from(record.is_ghost);
                Outcome::Admitted
            }
            Plan::Known | Plan::SetBits(_) | Plan::Record(_) => {
                self.known += 1;
                self.re_recorded += u32::from(matches!(plan, Plan::Record(_)));
                Outcome::Known
            }
        }
    }

    #[inline(always)]
    pub(super) fn publish(self, call: &Call<'_>, state: &State<'_>) {
        let add = |counter: &AtomicU64, count: u32| {
            if count > 0 {
                counter.fetch_add(count.into(), Relaxed);
            }
        };
        let shared = state.shared();
        add(&shared.throttled, self.throttled);
        add(&shared.re_recorded, self.re_recorded);
        add(&shared.ghost_hits, self.ghost_hits);
        if self.admitted > 0 {
            shared.rate.record_many(self.admitted, state.window.now_ms, state.window.window_ms);
        }
        call.count_known(self.known as usize);
    }
}

/// Carries out [`Plan::SetBits`]. No change of the descriptor is needed to keep sweeps away: the
/// call that added the layer noted its time, and the layer is live.
#[inline(always)]
pub(super) fn set_bits(state: &State<'_>, key: HashedKey, found: Found) {
    let layers = state.layers();
    if let (true, Found::OlderInLayer(index)) = (layers[0].insert(key.hash), found) {
        layers[index].note_moved();
    }
    state.shared().re_recorded.fetch_add(1, Relaxed);
}
