//! Reads the results of benchmarks from target/bench/round-N: JMH's file, and our own.

use super::ratio::least;
use crate::target_dir;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Where the numbers of a contestant come from.
#[derive(Clone, Copy)]
pub enum Source {
    /// A file that one of our own benchmarks wrote, and a key in it: a number for each process.
    Ours(&'static str, &'static str),
    /// Like `Ours`, but halved: in the time of one thread's call, two threads handle two keys.
    BothThreads(&'static str, &'static str),
    /// A JMH benchmark by class and method, and its perLayer parameter: the nanoseconds of each
    /// process's best iteration.
    Jmh(&'static str, Option<u64>),
    /// Like `Jmh`, but the CPU time that the benchmark reports in its counter cpuNanos.
    JmhCpu(&'static str),
    /// Like `Ours`, but divided by the best number of a second key. Within one process, a slow
    /// divisor would make a quotient look good.
    Quotient(&'static str, &'static str, &'static str),
}

/// All results of one run.
pub struct Results(Vec<Round>);

struct Round {
    folder: PathBuf,
    jmh: Vec<Value>,
}

fn json(path: &Path) -> Option<Value> {
    let text = std::fs::read_to_string(path).ok()?;
    Some(serde_json::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display())))
}

/// Panics if there are none.
fn numbers(found: &Value, name: &str) -> Vec<f64> {
    let numbers = serde_json::from_value::<Vec<f64>>(found.clone()).ok().filter(|all| !all.is_empty());
    numbers.unwrap_or_else(|| panic!("{name}: must be a list of numbers, and is {found}"))
}

/// One number for each process of a JMH metric.
fn best_iterations(metric: &Value, name: &str) -> Vec<f64> {
    let processes: Vec<Value> = serde_json::from_value(metric["rawData"].clone())
        .unwrap_or_else(|error| panic!("{name}: rawData: {error}"));
    processes.iter().map(|iterations| least(&numbers(iterations, name))).collect()
}

impl Results {
    pub fn find() -> Self {
        let folders = (1..).map(|round| target_dir().join(format!("bench/round-{round}")));
        Self(folders.take_while(|folder| folder.is_dir()).map(Round::read).collect())
    }

    pub fn rounds(&self) -> usize {
        self.0.len()
    }

    /// The version of Java that ran JMH.
    pub fn jvm(&self) -> Option<String> {
        let run = self.0.first()?.jmh.first()?;
        Some(format!("Java {}", run["jdkVersion"].as_str()?))
    }

    /// The numbers of all rounds. `None` if it was not measured.
    pub fn values(&self, source: Source) -> Option<Vec<f64>> {
        let rounds = self.0.iter();
        let all: Vec<_> = match source {
            Source::Ours(file, key) => rounds.filter_map(|round| round.ours(file, key)).flatten().collect(),
            Source::BothThreads(file, key) => {
                self.values(Source::Ours(file, key))?.iter().map(|time| time / 2.0).collect()
            }
            Source::Jmh(name, per_layer) => {
                rounds.filter_map(|round| round.of_jmh(name, per_layer)).flatten().collect()
            }
            Source::JmhCpu(name) => rounds.filter_map(|round| round.cpu_of_jmh(name)).flatten().collect(),
            Source::Quotient(file, key, divisor) => {
                let divisor = least(&self.values(Source::Ours(file, divisor))?);
                self.values(Source::Ours(file, key))?.iter().map(|value| value / divisor).collect()
            }
        };
        (!all.is_empty()).then_some(all)
    }
}

impl Round {
    fn read(folder: PathBuf) -> Self {
        let jmh = match json(&folder.join("jmh.json")) {
            Some(Value::Array(benchmarks)) => benchmarks,
            Some(other) => panic!("jmh.json must be a list of benchmarks, and is {other}"),
            None => Vec::new(),
        };
        Self { folder, jmh }
    }

    fn ours(&self, file: &str, key: &str) -> Option<Vec<f64>> {
        let results = json(&self.folder.join(format!("{file}.json")))?;
        Some(numbers(results.get(key)?, &format!("{file}/{key}")))
    }

    fn of_jmh(&self, name: &str, per_layer: Option<u64>) -> Option<Vec<f64>> {
        let metric = &self.jmh_run(name, per_layer)?["primaryMetric"];
        assert_eq!(metric["scoreUnit"], "ns/op", "{name}");
        Some(best_iterations(metric, name))
    }

    fn cpu_of_jmh(&self, name: &str) -> Option<Vec<f64>> {
        Some(best_iterations(&self.jmh_run(name, None)?["secondaryMetrics"]["cpuNanos"], name))
    }

    fn jmh_run(&self, name: &str, per_layer: Option<u64>) -> Option<&Value> {
        let benchmark = format!("io.tollgate.bench.{name}");
        let per_layer = per_layer.map(|n| n.to_string());
        self.jmh.iter().find(|run| {
            run["benchmark"] == benchmark.as_str()
                && run["params"]["perLayer"].as_str() == per_layer.as_deref()
        })
    }
}
