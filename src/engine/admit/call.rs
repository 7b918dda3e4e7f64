//! The arguments, the outcome and the statistics of one call such as `track` or `track_many`.
//!
//! A [`Plan`] is what the call has decided to do with one key (principal/plan.rs).
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use crate::decision::{Refusal, Touch};
use crate::engine::keys::Found;
use crate::engine::principal::{Loaded, Operation, Plan, PrincipalId, Published, State};
use crate::engine::registry::SlotRef;
use crate::quota::state::Refused;
use crate::ring::{HashedKey, Window};
use crate::sync::{AtomicU64, Ordering::Relaxed};

/// The engine's internal answer about one key. Each public call converts it into its own type.
#[derive(Clone, Copy)]
pub(crate) enum Outcome {
    Known,
    Admitted,
    /// The key is new and was refused, with the reason and the time to wait.
    Refused(Refusal, Refused),
    /// The handle is stale, and nothing was decided. No public call returns this.
    Stale,
    /// The key is new, and was neither admitted nor refused. Only [`Operation::Touch`] has this
    /// outcome.
    New,
}

impl Outcome {
    #[inline]
    pub(crate) fn touch(self) -> Touch {
        match self {
            Self::Known => Touch::Known,
            Self::New | Self::Refused(..) => Touch::New,
            Self::Admitted | Self::Stale => unreachable!("a touch charges nothing, and finds its principal"),
        }
    }
}

/// The arguments that all keys of one call share.
#[derive(Clone, Copy)]
pub(crate) struct Call<'a> {
    pub(crate) id: PrincipalId,
    pub(crate) slot: SlotRef<'a>,
    pub(crate) window: Window,
    pub(crate) operation: Operation,
}

impl Call<'_> {
    /// Returns the principal that was `loaded` from the call's slot, and marks it as not idle.
    /// Returns `None` if the call's handle is stale.
    #[inline(always)]
    pub(crate) fn enter<'v>(&self, loaded: &'v Loaded) -> Option<&'v Published> {
        let principal = loaded.as_deref().filter(|principal| principal.id() == self.id)?;
        self.slot.note_call(self.window.now_ms);
        Some(principal)
    }

    /// Adds `known` to the principal's count of Known answers.
    #[inline(always)]
    pub(super) fn count_known(&self, known: usize) {
        // `remember` decides nothing, so its answers do not count.
        if known > 0 && self.operation != Operation::Remember {
            self.slot.add_known(known as u64);
        }
    }
}

/// The statistics that one call collects about its keys, before it adds them to the principal's.
#[derive(Default)]
pub(crate) struct Counts {
    known: u32,
    admitted: u32,
    throttled: u32,
    re_recorded: u32,
    ghost_hits: u32,
}

impl Counts {
    /// Counts one plan in these statistics, and returns the plan's outcome.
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
                self.ghost_hits += u32::from(record.is_recently_expired);
                Outcome::Admitted
            }
            Plan::Known | Plan::SetBits(_) | Plan::Record(_) => {
                self.known += 1;
                self.re_recorded += u32::from(matches!(plan, Plan::Record(_)));
                Outcome::Known
            }
        }
    }

    /// Adds these counts to the principal's statistics, and to the count of the call's source. Call
    /// it only after the counted plans have taken effect.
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
            if let Operation::Charge { source: Some(source) } = call.operation {
                state.count_for_source(source, self.admitted);
            }
        }
        call.count_known(self.known as usize);
    }
}

/// Carries out [`Plan::SetBits`]: records a key in the newest Bloom filter layer. `found` says
/// where the key was before, so that an older layer can count it as moved out.
#[inline(always)]
pub(super) fn set_bits(state: &State<'_>, key: HashedKey, found: Found) {
    // No sweep can drop the principal during this write, so the write need not be published. The
    // layer is less than a window old, and the call that added the layer noted its time in the
    // slot. So the principal is not idle.
    let layers = state.layers();
    if let (true, Found::OlderInLayer(index)) = (layers[0].insert(key.hash), found) {
        layers[index].note_moved();
    }
    state.shared().re_recorded.fetch_add(1, Relaxed);
}
