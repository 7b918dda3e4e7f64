//! `tollgate size`: what a quota costs, in memory of the filter and in heap of the broker, and what
//! the agent does with a heap.

use clap::Args;
use serde::Serialize;
use tollgate::{Config, FilterSize, Quota};

use crate::budget::{Budget, Outlook, Settings, Thresholds, Verdict};
use crate::key_limit::Needs;
use crate::options::{heap, milliseconds, rate, refused};
use crate::output;
use crate::report::{Report, Table};
use crate::text::{bytes, count, duration, heap_size, number, thousands};

/// What a broker keeps for a producer ID in one partition, after its first batch and from the fifth
/// on. The first is a little above what docs/measurements.md has, so that a heap errs on the large
/// side. `OutOfMemoryIT` compares it with a real broker.
const FIRST_BATCH_BYTES: f64 = 276.0;
const FIVE_BATCHES_BYTES: f64 = 440.0;

pub fn entry_bytes(batches: u32) -> f64 {
    let further = f64::from(batches.clamp(1, 5) - 1);
    FIRST_BATCH_BYTES + further / 4.0 * (FIVE_BATCHES_BYTES - FIRST_BATCH_BYTES)
}

/// The broker looks for expired IDs this often (producer.id.expiration.check.interval.ms).
const EXPIRATION_CHECK_MS: f64 = 600_000.0;
const HOUR_MS: f64 = 3_600_000.0;

#[derive(Args)]
#[command(after_help = "Examples:
  tollgate size --heap 6G --partitions 50
  tollgate size --rate 1000 --principals 200 --partitions 50
  tollgate size --rate 1000 --principals 200 --partitions 50 --heap 6G
  tollgate size --tenants 6000 --keys 1000")]
pub struct Arguments {
    /// Quota: new producer IDs per hour for each user (producer_ids_rate)
    #[arg(long, required_unless_present_any = ["heap", "keys"], value_parser = rate)]
    rate: Option<f64>,
    /// The broker's heap as in -Xmx, such as 6G, to see from which size the agent packs entries and
    /// moves them to disk
    #[arg(long, value_name = "SIZE", allow_hyphen_values = true, value_parser = heap)]
    heap: Option<u64>,
    /// Longest time that a producer ID is remembered after its last use
    #[arg(long, requires = "rate", default_value = "1h", value_parser = milliseconds)]
    window: u64,
    /// Number of parts of the window; producer IDs are forgotten one part at a time
    #[arg(long, requires = "rate", default_value_t = 4)]
    layers: u32,
    /// Fraction of new producer IDs that may be mistaken for known ones, and so pass uncharged
    #[arg(long, requires = "rate", default_value_t = 0.001)]
    false_positive_rate: f64,
    /// Fraction of a window's quota that may come at once: 0 (evenly spaced) to 1 (all of it)
    #[arg(long, requires = "rate", default_value_t = 1.0)]
    burst: f64,
    #[command(flatten)]
    load: Load,
    /// For the library, not for a broker: the limit on each tenant's active keys
    #[arg(long, conflicts_with_all = ["rate", "heap", "partitions", "window", "layers", "false_positive_rate", "burst"])]
    keys: Option<u64>,
    /// Number of tenants that reach this limit
    #[arg(long, requires = "keys", conflicts_with_all = ["rate", "heap"], default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    tenants: u32,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// The load of the broker.
#[derive(Args, Clone, Copy, Serialize)]
pub struct Load {
    /// Long-lived producers of each user, in addition to the new ones
    #[arg(long, requires = "rate", default_value_t = 0)]
    pub active: u64,
    /// Number of users that use up their quota
    #[arg(long, requires = "rate", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub principals: u64,
    /// Partitions on one broker that each producer writes to, replicas included
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub partitions: u64,
    /// Number of brokers that lead these partitions; each of them admits the full quota
    #[arg(long, requires = "rate", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub leaders: u64,
    /// How long the broker keeps an idle producer ID (producer.id.expiration.ms)
    #[arg(long = "expiration", requires = "rate", default_value = "24h", value_parser = milliseconds)]
    pub expiration_ms: u64,
}

/// The costs of a quota. These are the fields of the JSON output.
#[derive(Serialize)]
pub struct Costs {
    pub rate_per_hour: f64,
    pub window_ms: u64,
    pub layers: u32,
    pub false_positive_rate: f64,
    pub burst: f64,
    #[serde(flatten)]
    pub load: Load,
    /// The least time for which an ID is remembered after its last use.
    pub remembered_least_ms: u64,
    pub remembered_most_ms: u64,
    /// New IDs that one address may bring at once. All addresses together may bring twice as many.
    pub burst_pids: f64,
    /// After such a burst, one more new ID may come in each interval of this length.
    pub refill_ms: f64,
    pub most_new_pids_per_window: f64,
    pub layer_pids: u64,
    pub layer_bits: u64,
    pub layer_bytes: u64,
    /// One more than `layers`: the newest expired one shows which IDs were forgotten too soon.
    pub layers_held: u64,
    pub principal_bytes: u64,
    pub all_principals_bytes: u64,
    pub false_positive_rate_when_full: f64,
    /// What a broker holds at most, for all principals.
    pub broker_pids: f64,
    pub broker_entries: f64,
    pub broker_heap_bytes: f64,
}

impl Costs {
    pub fn new(config: &Config, quota: Quota, load: Load) -> Self {
        let (window_ms, layers, rate) = (config.window_ms(), config.layers(), quota.rate_per_hour());
        let burst_pids = quota.capacity(window_ms);
        let burst_of_all = 2.0 * burst_pids;
        let most_new = burst_of_all + rate * (window_ms as f64 / HOUR_MS);
        // An active producer is recorded in each layer.
        let recorded = (most_new.ceil() as u64).saturating_add(load.active.saturating_mul(layers.into()));
        let FilterSize {
            layer_pids,
            layer_bits,
            layer_bytes,
            layers: layers_held,
            bytes,
            false_positive_rate,
            ..
        } = config.size_of_filter(recorded);
        let kept_hours = (load.expiration_ms as f64 + EXPIRATION_CHECK_MS) / HOUR_MS;
        // A follower also keeps what its leaders admitted.
        let admitted = load.leaders as f64 * (burst_of_all + rate * kept_hours);
        let broker_pids = load.principals as f64 * (admitted + load.active as f64);
        let broker_entries = broker_pids * load.partitions as f64;
        Self {
            rate_per_hour: rate,
            window_ms,
            layers,
            false_positive_rate: config.false_positive_rate(),
            burst: quota.burst(),
            load,
            remembered_least_ms: config.layer_period_ms() * u64::from(layers - 1),
            remembered_most_ms: config.layer_period_ms() * u64::from(layers),
            burst_pids,
            refill_ms: HOUR_MS / rate,
            most_new_pids_per_window: most_new,
            layer_pids,
            layer_bits,
            layer_bytes,
            layers_held,
            principal_bytes: bytes,
            all_principals_bytes: bytes.saturating_mul(load.principals),
            false_positive_rate_when_full: false_positive_rate,
            broker_pids,
            broker_entries,
            broker_heap_bytes: broker_entries * FIVE_BATCHES_BYTES,
        }
    }

    /// What the agent does if all principals use up their quota.
    fn verdict(&self, budget: &Budget) -> Verdict {
        let Load { principals, partitions, leaders, .. } = self.load;
        let entries_per_id = principals as f64 * partitions as f64 * leaders as f64;
        let steady = (self.broker_entries - 2.0 * self.burst_pids * entries_per_id) as u64;
        let per_hour = (self.rate_per_hour * entries_per_id).round() as u64;
        Verdict::new(budget, self.broker_entries.round() as u64, steady, per_hour)
    }

    fn report(&self, report: &mut Report) {
        let whole = |value: f64| thousands(value.round() as u64);
        report.paragraph(format!(
            "A quota of {} new producer IDs per hour for each user",
            number(self.rate_per_hour)
        ));
        let (burst, all) = (whole(self.burst_pids), whole(2.0 * self.burst_pids));
        let (least, most) = (duration(self.remembered_least_ms), duration(self.remembered_most_ms));
        let within_window = format!("at most within {}", duration(self.window_ms));
        report.table(Table::facts([
            ("at once, after a quiet time", format!("{burst} from one address, {all} from all")),
            ("then one more every", duration(self.refill_ms as u64)),
            (within_window.as_str(), whole(self.most_new_pids_per_window)),
            ("a producer ID is remembered for", format!("{least} to {most} after its last use")),
        ]));
        report.heading("Memory that Tollgate needs for this, outside the Java heap");
        let rate_when_full = (1.0 / self.false_positive_rate_when_full) as u64;
        let wanted_rate = (1.0 / self.false_positive_rate).round() as u64;
        let one_layer = format!("one of {} layers", self.layers);
        report.table(Table::facts([
            (
                one_layer.as_str(),
                format!("{} for {}", bytes(self.layer_bytes as f64), count(self.layer_pids, "ID")),
            ),
            ("one user", bytes(self.principal_bytes as f64)),
            (
                "all users",
                format!(
                    "{} for {}",
                    bytes(self.all_principals_bytes as f64),
                    thousands(self.load.principals)
                ),
            ),
            (
                "new IDs that pass uncharged",
                format!(
                    "1 in {} when all layers are full (allowed: 1 in {})",
                    thousands(rate_when_full),
                    thousands(wanted_rate)
                ),
            ),
        ]));
        report.heading("Heap of a broker in the worst case: all users use up their quota");
        report.table(Table::facts([
            ("leaders", format!("{} (--leaders)", thousands(self.load.leaders))),
            (
                "producer IDs",
                format!("{}, each kept for {}", whole(self.broker_pids), duration(self.load.expiration_ms)),
            ),
            (
                "entries",
                format!(
                    "{}: each producer ID in {}",
                    whole(self.broker_entries),
                    count(self.load.partitions, "partition")
                ),
            ),
            ("heap", heap_size(self.broker_heap_bytes)),
        ]));
    }
}

/// The JSON output.
#[derive(Serialize)]
struct Answer {
    /// `None` without `--rate`.
    #[serde(flatten)]
    costs: Option<Costs>,
    /// `None` without `--heap`.
    agent: Option<Outlook>,
}

impl Answer {
    fn report(&self) -> Report {
        let mut report = Report::new("Costs of a quota");
        if let Some(costs) = &self.costs {
            costs.report(&mut report);
        }
        let Some(agent) = &self.agent else {
            report.paragraph("That leaves out the agent's heap budget. Add the broker's heap, such as --heap 6G, to see it.");
            return report;
        };
        agent.thresholds.report(&mut report, Some(&agent.verdict));
        report
    }
}

pub fn run(arguments: &Arguments) -> Result<(), String> {
    if let Some(keys) = arguments.keys {
        let needs = Needs::new(arguments.tenants, keys)?;
        if arguments.json {
            return output::print_json(&needs);
        }
        return output::print(needs.report().text().trim_start());
    }
    let costs = arguments.rate.map(|rate| costs(rate, arguments)).transpose()?;
    let agent = arguments.heap.map(|heap| {
        let budget = Budget::new(heap, Settings::DEFAULT);
        let verdict = costs.as_ref().map(|costs| costs.verdict(&budget));
        Outlook {
            thresholds: Thresholds::new(budget, arguments.load.partitions),
            verdict: verdict.unwrap_or_default(),
        }
    });
    let answer = Answer { costs, agent };
    if arguments.json {
        output::print_json(&answer)
    } else {
        output::print(answer.report().text().trim_start())
    }
}

fn costs(rate: f64, arguments: &Arguments) -> Result<Costs, String> {
    let quota = Quota::per_hour(rate, arguments.burst).map_err(|e| refused(&e))?;
    let config = Config::builder()
        .window_ms(arguments.window)
        .layers(arguments.layers)
        .false_positive_rate(arguments.false_positive_rate)
        // Nothing is hashed here.
        .seed(0)
        .build()
        .map_err(|e| refused(&e))?;
    Ok(Costs::new(&config, quota, arguments.load))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn costs(rate: f64, load: Load) -> Costs {
        Costs::new(&Config::builder().seed(0).build().unwrap(), Quota::per_hour(rate, 1.0).unwrap(), load)
    }

    #[test]
    fn the_heap_grows_with_quota_expiration_and_partitions() {
        let a_day_with_the_check = 24 * 3_600_000 - 600_000;
        let costs = costs(
            100.0,
            Load {
                active: 10,
                principals: 2,
                partitions: 50,
                leaders: 1,
                expiration_ms: a_day_with_the_check,
            },
        );
        assert!((costs.broker_pids - 2.0 * (200.0 + 2_400.0 + 10.0)).abs() < 1e-6, "{}", costs.broker_pids);
        assert!(
            (costs.broker_heap_bytes - 440.0 * 50.0 * 5_220.0).abs() < 1e-3,
            "{}",
            costs.broker_heap_bytes
        );
    }

    #[test]
    fn each_leader_adds_its_new_ids_to_the_heap_but_not_to_the_filter() {
        let load =
            |leaders| Load { active: 10, principals: 1, partitions: 1, leaders, expiration_ms: 3_000_000 };
        let (one, three) = (costs(100.0, load(1)), costs(100.0, load(3)));
        assert_eq!([one.broker_pids, three.broker_pids], [310.0, 910.0]);
        assert_eq!(one.principal_bytes, three.principal_bytes);
    }

    #[test]
    fn an_active_producer_is_recorded_in_each_layer() {
        let load = |active| Load { active, principals: 1, partitions: 1, leaders: 1, expiration_ms: 1 };
        assert!(costs(100.0, load(0)).layer_pids < 100);
        assert!(costs(100.0, load(10_000)).layer_pids >= 10_050);
    }

    #[test]
    fn an_entry_grows_up_to_its_fifth_batch() {
        let sizes = [1, 2, 3, 4, 5].map(entry_bytes);
        assert!(sizes.is_sorted_by(|a, b| a < b), "{sizes:?}");
        assert_eq!([0, 1_000].map(entry_bytes), [sizes[0], sizes[4]]);
    }
}
