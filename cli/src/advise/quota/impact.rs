//! Whom a quota would have throttled, and what it would have saved.

use serde::Serialize;
use tollgate::Quota;

use super::Recommendation;
use crate::advise::census::Census;
use crate::options::refused;
use crate::output;
use crate::simulation::{Outcome, Setting, Simulation};
use crate::size::{Costs, Load};

/// Events between two updates of the progress bar.
const PROGRESS_STEP: usize = 65_536;

/// What a quota would have done.
#[derive(Serialize)]
pub struct Impact {
    pub rate_per_hour: f64,
    pub throttled: u64,
    pub throttled_ids: u64,
    /// The throttled IDs as a share of all new ones.
    pub throttled_share: f64,
    pub principals_throttled: u64,
    /// If one principal has all topics whose principal nobody has named. `None` if there are none.
    pub throttled_ids_as_one_principal: Option<u64>,
    /// The heap that the broker needs if all principals use up the quota.
    pub worst_heap_bytes: f64,
}

/// Runs the engine over all producers: with the recommended quota, and with those asked for.
pub fn try_quotas(
    census: &Census<'_>,
    recommended: &Recommendation,
    asked: &[f64],
) -> Result<Vec<Impact>, String> {
    let mut rates = asked.to_vec();
    rates.push(recommended.producer_ids_rate);
    rates.sort_by(f64::total_cmp);
    rates.dedup();
    let one_in = census.scan.producers.one_in();
    let setting = |rate: f64| Setting {
        rate_per_hour: Some(rate),
        window_ms: recommended.window_ms,
        burst: recommended.burst,
        ..Setting::default()
    };
    // If only a part of the IDs was kept, it gets the same part of the quota.
    let settings: Vec<Setting> = rates.iter().map(|rate| setting(rate / one_in as f64)).collect();
    let outcomes = simulate(census, &settings, &census.principal_of)?;
    let pooled =
        census.pooled_principal_of().map(|pooled| simulate(census, &settings, &pooled)).transpose()?;
    let load = Load {
        active: 0,
        leaders: 1,
        principals: census.summaries.iter().filter(|it| it.counts.producer_ids > 0).count().max(1) as u64,
        partitions: census.partitions_per_id(),
        expiration_ms: census.expiration_ms,
    };
    let impact = |(index, (rate, outcome)): (usize, (f64, Outcome))| {
        let quota = Quota::per_hour(rate, recommended.burst).map_err(|e| refused(&e))?;
        let costs = Costs::new(&setting(rate).config(1).map_err(|e| refused(&e))?, quota, load);
        Ok(Impact {
            rate_per_hour: rate,
            throttled: one_in * outcome.throttled,
            throttled_ids: one_in * outcome.throttled_ids,
            throttled_share: outcome.throttled_ids as f64
                / (outcome.admitted + outcome.throttled_ids).max(1) as f64,
            principals_throttled: outcome.principals_throttled,
            throttled_ids_as_one_principal: pooled.as_ref().map(|all| one_in * all[index].throttled_ids),
            worst_heap_bytes: costs.broker_heap_bytes,
        })
    };
    rates.into_iter().zip(outcomes).enumerate().map(impact).collect()
}

fn simulate(census: &Census<'_>, settings: &[Setting], principal_of: &[u32]) -> Result<Vec<Outcome>, String> {
    let names = &census.names;
    let mut simulation = Simulation::new(settings, census.expiration_ms, names.len().max(1) as u32)?;
    let bar = output::progress(None, "events replayed");
    for (index, event) in census.scan.producers.events(principal_of).enumerate() {
        simulation.event(&event, &names[event.principal as usize]);
        if index % PROGRESS_STEP == 0 {
            bar.set_position(index as u64);
        }
    }
    bar.finish_and_clear();
    Ok(simulation.finish(names))
}
