//! Which quota to set.

mod clients;
mod habits;
pub mod impact;
mod need;
mod reasons;

use serde::Serialize;

use self::clients::{Application, Clients};
use self::reasons::reasons;
use crate::advise::census::Census;
use crate::advise::forecast::Forecast;
use crate::text::duration;

const LEAST_RATE: f64 = 10.0;
/// Used if no principal shows what an ordinary one needs.
const DEFAULT_RATE: f64 = 100.0;
const HOUR_MS: u64 = 3_600_000;
const WINDOWS_H: [u64; 6] = [1, 2, 4, 8, 12, 24];
/// Fewer pauses are no reason for a longer window.
const FEW_PAUSES: usize = 20;

#[derive(Clone, Debug)]
pub struct Leak {
    pub topic: String,
    pub most_per_hour: u64,
    /// When its last producer began.
    pub last_ms: i64,
}

#[derive(Clone, Debug, Serialize)]
pub struct Recommendation {
    pub producer_ids_rate: f64,
    pub window_ms: u64,
    /// With this burst, at most the quota of one hour can come at once.
    pub burst: f64,
    /// False if the log shows no leak, or the heap is safe. The quota is then only a precaution.
    pub is_needed: bool,
    /// The quota leaves out their short-lived producers.
    pub leaking_topics: Vec<String>,
    /// The same topics, the busiest first.
    #[serde(skip)]
    pub leaks: Vec<Leak>,
    /// Indexes of the principals of those topics.
    #[serde(skip)]
    pub leaking_principals: Vec<u32>,
    pub reasons: Vec<String>,
}

impl Recommendation {
    /// `None` if there was no producer ID.
    pub fn new(census: &Census<'_>, forecast: &Forecast) -> Option<Self> {
        if census.all.counts.producer_ids == 0 {
            return None;
        }
        let clients = Clients::new(census);
        let producer_ids_rate = match clients.most().quota() {
            0 => DEFAULT_RATE,
            needed => round_up(LEAST_RATE.max(needed as f64)),
        };
        let mut reasons = reasons(census, &clients, producer_ids_rate, forecast);
        let window_ms = window(&census.all.transactional_pauses, &mut reasons);
        let leak = |it: &Application| Leak {
            topic: census.scan.topics[it.topic].clone(),
            most_per_hour: it.counts.new_per_hour.most,
            last_ms: i64::from(it.last_start_s) * 1_000,
        };
        Some(Self {
            producer_ids_rate,
            window_ms,
            burst: (1_000 * HOUR_MS / window_ms) as f64 / 1_000.0,
            is_needed: !clients.leaks.is_empty() && !forecast.is_heap_safe(),
            leaking_topics: clients.leaks.iter().map(|it| census.scan.topics[it.topic].clone()).collect(),
            leaks: clients.leaks.iter().map(leak).collect(),
            leaking_principals: clients.leaks.iter().map(|it| census.principal_of[it.topic]).collect(),
            reasons,
        })
    }

    /// The settings that differ from the agent's defaults.
    pub fn properties(&self) -> String {
        let rate = format!("producer.id.quota.default.rate={}\n", self.producer_ids_rate);
        if self.window_ms == HOUR_MS {
            return rate;
        }
        let (seconds, burst) = (self.window_ms / 1_000, self.burst);
        format!("{rate}producer.id.quota.window.size.seconds={seconds}\nproducer.id.quota.burst={burst}\n")
    }

    /// The same as options of the other commands.
    pub fn options(&self) -> String {
        if self.window_ms == HOUR_MS {
            return format!("--rate {}", self.producer_ids_rate);
        }
        let hours = self.window_ms / HOUR_MS;
        format!("--rate {} --window {hours}h --burst {}", self.producer_ids_rate, self.burst)
    }
}

/// Rounds up to 1, 2 or 5 times a power of ten.
fn round_up(value: f64) -> f64 {
    let steps = (0..).flat_map(|power| [1.0, 2.0, 5.0].map(|digit| digit * 10f64.powi(power)));
    steps.into_iter().find(|step| *step >= value).unwrap_or(value)
}

/// The window must be longer than the usual pause of a transactional producer. The coordinator of a
/// transaction may be a broker whose partitions don't know the producer ID, and there only the
/// window remembers it. `pauses` must be sorted.
fn window(pauses: &[u32], reasons: &mut Vec<String>) -> u64 {
    let usual_s =
        pauses.get(pauses.len() * 95 / 100).filter(|_| pauses.len() >= FEW_PAUSES).copied().unwrap_or(0);
    // An ID is remembered for at least three of the four layers.
    let bridges = |hours: &u64| hours * HOUR_MS * 3 / 4 >= u64::from(usual_s) * 1_000;
    let window_ms = WINDOWS_H.into_iter().find(bridges).unwrap_or(WINDOWS_H[5]) * HOUR_MS;
    if window_ms > HOUR_MS {
        reasons.push(format!(
            "Transactional producers pause for up to {}, so the window is {}. Set the burst as below. Then no more than \
             the quota of one hour can come at once.",
            duration(u64::from(usual_s) * 1_000),
            duration(window_ms)
        ));
    }
    window_ms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_window_bridges_the_pauses_of_transactions() {
        for (pause_s, hours) in [(2_700, 1), (2_701, 2), (7_000, 4), (86_400, 24)] {
            assert_eq!(window(&[pause_s; 20], &mut Vec::new()), hours * HOUR_MS, "{pause_s}");
        }
        assert_eq!(window(&[50_000; 19], &mut Vec::new()), HOUR_MS);
    }
}
