//! Runs a trace through the real engine, with several settings at once. An exact list of the IDs
//! shows where the engines' filters are wrong.
//!
//! IDs that were idle for long leave the list, so a trace can be larger than the memory.

use serde::Serialize;
use tollgate::{Config, ConfigError, Decision, Engine, Quota, Refusal};

use crate::id_list::{Dropped, IdList, Seen};
use crate::options::refused;
use crate::trace::Event;

/// The masks in `Seen` have a bit for each setting.
const MOST_SETTINGS: usize = 64;
/// The least time between two sweeps. With short windows, one per layer would take long.
const SWEEP_EVERY_MS: u64 = 60_000;
/// Fixed, so that the same trace always gives the same report.
const SEED: u64 = 0x5eed;
const MOST_POINTS: u64 = 512;
const WORST: usize = 10;

/// Settings of the engine. All principals have the same quota.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Setting {
    /// New producer IDs per hour and principal; `None` throttles nobody.
    pub rate_per_hour: Option<f64>,
    pub window_ms: u64,
    pub layers: u32,
    pub false_positive_rate: f64,
    pub burst: f64,
}

impl Default for Setting {
    fn default() -> Self {
        Self { rate_per_hour: None, window_ms: 3_600_000, layers: 4, false_positive_rate: 0.001, burst: 1.0 }
    }
}

impl Setting {
    pub fn config(&self, principals: u32) -> Result<Config, ConfigError> {
        // The burst is checked without a rate, too.
        let quota = Quota::per_hour(self.rate_per_hour.unwrap_or(1.0), self.burst)?;
        // Unlike the agent, this has no memory limit, so the report shows what a setting needs.
        Config::builder()
            .window_ms(self.window_ms)
            .layers(self.layers)
            .false_positive_rate(self.false_positive_rate)
            .default_quota(self.rate_per_hour.map(|_| quota))
            .max_principals(principals)
            // A trace is in order, and may have a gap of years.
            .monotonic_clock(true)
            .seed(SEED)
            .build()
    }
}

/// What happened to a trace under one setting.
#[derive(Debug, PartialEq, Serialize)]
pub struct Outcome {
    #[serde(flatten)]
    pub setting: Setting,
    /// Calls with an ID that the engine or a partition knew.
    pub known: u64,
    /// New IDs that passed and were charged.
    pub admitted: u64,
    /// Calls that were refused.
    pub throttled: u64,
    /// Distinct IDs of these calls.
    pub throttled_ids: u64,
    pub principals_throttled: u64,
    /// New IDs that the filter took for known, so that they passed uncharged.
    pub wrongly_known: u64,
    /// IDs that came back within the longest window, and were charged again.
    pub charged_again: u64,
    pub bytes_most: u64,
    pub step_ms: u64,
    /// At most 512 steps.
    pub over_time: Vec<Point>,
    /// The principals that were throttled most, at most ten.
    pub worst: Vec<PrincipalCounts>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Point {
    pub time_ms: u64,
    pub admitted: u64,
    pub throttled: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct PrincipalCounts {
    pub principal: String,
    pub throttled: u64,
    pub throttled_ids: u64,
    pub admitted: u64,
}

pub struct Simulation {
    trials: Vec<Trial>,
    ids: IdList,
    expiration_ms: u64,
    now_ms: u64,
}

impl Simulation {
    /// A broker's partitions still know an ID that was idle for less than `expiration_ms`, so it
    /// passes uncharged. Up to `principals` have a quota at a time. Further ones have none, as with
    /// the agent.
    pub fn new(settings: &[Setting], expiration_ms: u64, principals: u32) -> Result<Self, String> {
        if settings.len() > MOST_SETTINGS {
            return Err(format!("{} settings: at most {MOST_SETTINGS} can be tried at once", settings.len()));
        }
        let trials = settings.iter().map(|setting| Trial::new(setting, principals));
        let trials: Vec<Trial> = trials.collect::<Result<_, _>>().map_err(|e| refused(&e))?;
        let longest_window = trials.iter().map(|trial| trial.setting.window_ms + trial.period_ms).max();
        let horizon_ms = longest_window.unwrap_or(0).max(expiration_ms);
        Ok(Self { trials, ids: IdList::new(settings.len() as u32, horizon_ms), expiration_ms, now_ms: 0 })
    }

    /// Limits the memory of the exact list.
    pub(crate) fn limit(&mut self, bytes: usize) {
        self.ids.limit(bytes);
    }

    pub(crate) fn dropped(&self) -> Dropped {
        self.ids.dropped
    }

    /// The memory that all engines take now.
    pub(crate) fn engine_bytes(&self) -> u64 {
        self.trials.iter().map(|trial| trial.engine.totals(self.now_ms).stats.bytes).sum()
    }

    pub fn event(&mut self, event: &Event, principal: &str) {
        self.now_ms = event.time_ms.clamp(self.now_ms, Engine::MAX_TIME_MS);
        let now_ms = self.now_ms;
        let (idle_ms, entry) = self.ids.used((event.principal, event.producer_id), now_ms);
        let is_held = event.is_held || idle_ms.is_some_and(|idle_ms| idle_ms < self.expiration_ms);
        for (index, trial) in self.trials.iter_mut().enumerate() {
            trial.event(event, principal, now_ms, idle_ms, is_held, entry, 1 << index);
        }
    }

    /// Returns an outcome for each setting, in the same order. `names` has the principals' names.
    pub fn finish(self, names: &[String]) -> Vec<Outcome> {
        self.trials.into_iter().map(|trial| trial.finish(names, self.now_ms)).collect()
    }
}

/// One setting with its engine, and what it has counted so far.
struct Trial {
    setting: Setting,
    engine: Engine,
    period_ms: u64,
    swept_ms: u64,
    known: u64,
    wrongly_known: u64,
    charged_again: u64,
    bytes_most: u64,
    principals: Vec<PrincipalCounts>,
    from_ms: u64,
    step_ms: u64,
    points: Vec<Point>,
}

impl Trial {
    fn new(setting: &Setting, principals: u32) -> Result<Self, ConfigError> {
        let config = setting.config(principals)?;
        Ok(Self {
            setting: setting.clone(),
            period_ms: config.layer_period_ms(),
            engine: Engine::new(config),
            swept_ms: 0,
            known: 0,
            wrongly_known: 0,
            charged_again: 0,
            bytes_most: 0,
            principals: Vec::new(),
            from_ms: 0,
            step_ms: 1_000,
            points: Vec::new(),
        })
    }

    #[expect(clippy::too_many_arguments, reason = "one caller, which has just computed them")]
    fn event(
        &mut self,
        event: &Event,
        name: &str,
        now_ms: u64,
        idle_ms: Option<u64>,
        is_held: bool,
        seen: &mut Seen,
        bit: u64,
    ) {
        if now_ms - self.swept_ms >= self.period_ms.max(SWEEP_EVERY_MS) {
            self.sweep(now_ms);
        }
        let id = &self.engine.intern(name, now_ms);
        let was_refused = seen.refused & bit != 0;
        if is_held && !was_refused {
            // A partition knows the ID. So the engine remembers it uncharged, as with the agent.
            let _ = self.engine.remember(id, event.producer_id, now_ms);
            self.known += 1;
            return;
        }
        let index = event.principal as usize;
        if self.principals.len() <= index {
            self.principals.resize(index + 1, PrincipalCounts::default());
        }
        let is_really_known = idle_ms.is_some_and(|idle_ms| idle_ms < self.setting.window_ms) && !was_refused;
        let has_no_room =
            || self.engine.refusal(id, None, event.producer_id, now_ms) == Some(Refusal::Overflow);
        let decision = match self.engine.track(id, event.producer_id, now_ms) {
            Decision::Throttled { .. } if has_no_room() => {
                if is_really_known {
                    Decision::Known
                } else {
                    Decision::Admitted
                }
            }
            decision => decision,
        };
        let is_refused = matches!(decision, Decision::Throttled { .. });
        if decision == Decision::Known {
            self.known += 1;
            self.wrongly_known += u64::from(!is_really_known);
        } else {
            self.charged_again += u64::from(idle_ms.is_some() && !was_refused);
            let principal = &mut self.principals[index];
            principal.admitted += u64::from(!is_refused);
            principal.throttled += u64::from(is_refused);
            principal.throttled_ids += u64::from(is_refused && seen.ever_refused & bit == 0);
            let point = self.point(now_ms);
            point.admitted += u64::from(!is_refused);
            point.throttled += u64::from(is_refused);
        }
        seen.refused = if is_refused { seen.refused | bit } else { seen.refused & !bit };
        seen.ever_refused |= seen.refused;
    }

    fn sweep(&mut self, now_ms: u64) {
        self.bytes_most = self.bytes_most.max(self.engine.totals(now_ms).stats.bytes);
        self.engine.sweep(now_ms);
        self.swept_ms = now_ms;
    }

    /// The step that contains a time. When there are too many steps, they become twice as long.
    fn point(&mut self, now_ms: u64) -> &mut Point {
        if self.points.is_empty() {
            self.from_ms = now_ms - now_ms % self.step_ms;
        }
        while (now_ms - self.from_ms) / self.step_ms >= MOST_POINTS {
            self.step_ms = self.step_ms.saturating_mul(2);
            let merged = |pair: &[Point]| Point {
                admitted: pair.iter().map(|point| point.admitted).sum(),
                throttled: pair.iter().map(|point| point.throttled).sum(),
                ..pair[0]
            };
            self.points = self.points.chunks(2).map(merged).collect();
        }
        while self.points.len() as u64 <= (now_ms - self.from_ms) / self.step_ms {
            let time_ms = self.from_ms + self.points.len() as u64 * self.step_ms;
            self.points.push(Point { time_ms, ..Point::default() });
        }
        &mut self.points[((now_ms - self.from_ms) / self.step_ms) as usize]
    }

    fn finish(mut self, names: &[String], now_ms: u64) -> Outcome {
        self.sweep(now_ms);
        // Adds the steps up to the end of the trace, so that all settings have the same ones.
        self.point(now_ms);
        for (principal, name) in self.principals.iter_mut().zip(names) {
            principal.principal.clone_from(name);
        }
        let sum = |count: fn(&PrincipalCounts) -> u64| self.principals.iter().map(count).sum();
        let (admitted, throttled) = (sum(|of| of.admitted), sum(|of| of.throttled));
        let throttled_ids = sum(|of| of.throttled_ids);
        let mut worst = self.principals;
        worst.retain(|principal| principal.throttled > 0);
        worst.sort_by(|a, b| b.throttled.cmp(&a.throttled).then_with(|| a.principal.cmp(&b.principal)));
        let principals_throttled = worst.len() as u64;
        worst.truncate(WORST);
        Outcome {
            setting: self.setting,
            known: self.known,
            admitted,
            throttled,
            throttled_ids,
            principals_throttled,
            wrongly_known: self.wrongly_known,
            charged_again: self.charged_again,
            bytes_most: self.bytes_most,
            step_ms: self.step_ms,
            over_time: self.points,
            worst,
        }
    }
}
