//! What the agent would do with one load.

use serde::Serialize;

use super::{Budget, Demand, Step};
use crate::text::duration;

/// The default stands for a load that is not known.
#[derive(Default, Serialize)]
pub struct Verdict {
    pub entries: Option<u64>,
    pub new_entries_per_hour: Option<u64>,
    pub packs: Option<bool>,
    pub step: Option<Step>,
    pub idle_kept_ms: Option<u64>,
    /// The steady load passes, but not the bursts of all principals at once.
    pub refuses_bursts: bool,
    pub refuses_transactional_ids: bool,
}

impl Verdict {
    pub fn new(budget: &Budget, demand: &Demand) -> Self {
        let step = budget.step(demand);
        let in_burst = Demand {
            in_use: demand.in_use.saturating_add(demand.burst),
            added: demand.added.saturating_add(demand.burst),
            ..*demand
        };
        Self {
            entries: Some(demand.entries),
            new_entries_per_hour: Some(budget.settings.per_hour(demand.added)),
            packs: Some(demand.entries > budget.unpacked_entries()),
            step: Some(step),
            idle_kept_ms: match step {
                Step::ForgetIdle => Some(demand.fitting_idle_ms.max(budget.settings.min_idle_ms)),
                Step::Refuse => Some(budget.settings.min_idle_ms),
                Step::None | Step::LastResort => None,
            },
            refuses_bursts: step == Step::ForgetIdle && budget.step(&in_burst) == Step::Refuse,
            refuses_transactional_ids: budget.refuses_transactional_ids(demand),
        }
    }

    pub(super) fn text(&self, budget: &Budget) -> Option<String> {
        let min_idle = duration(budget.settings.min_idle_ms);
        Some(match self.step? {
            Step::None if self.packs == Some(true) => {
                "That is over the budget, so the agent packs producers. It forgets none, and refuses nobody.".to_owned()
            }
            Step::None => "That is within the budget: the agent changes nothing.".to_owned(),
            Step::ForgetIdle => {
                let whole_minutes_ms = self.idle_kept_ms.unwrap_or(0) / 60_000 * 60_000;
                let is_too_fast = self.new_entries_per_hour > Some(budget.absorbed_entries_per_hour);
                let refused = if is_too_fast {
                    "new ones only if the heap is nearly full"
                } else if self.refuses_bursts {
                    "new ones only if many users use their burst at once"
                } else {
                    "nobody"
                };
                let kept = duration(whole_minutes_ms.max(budget.settings.min_idle_ms));
                format!("That is over the budget even when packed: the agent keeps idle producers for about {kept}. It refuses {refused}.")
            }
            Step::Refuse => format!(
                "That is too fast: the agent refuses new producers from the heaviest clients. It keeps \
                 idle producers for {min_idle}."
            ),
            Step::LastResort => format!(
                "That is too much for this heap: the agent also forgets producers that were used within {min_idle}. \
                 Their retries can then write duplicates. Give the broker more heap."
            ),
        })
    }
}
