//! Writes the results of the benchmarks into docs/measurements.md and target/bench/report.json.
//!
//! If a row was not measured, the page stays as it is.

mod machine;
mod results;
mod rows;

use results::Results;
use rows::{Row, Target, ROWS};
use serde_json::{json, Value};
use std::path::Path;
use tollgate_cli::output;
use tollgate_cli::report::Table;

/// A row with its numbers.
struct Measured {
    row: &'static Row,
    ours: f64,
    peers: f64,
}

impl Measured {
    fn of(row: &'static Row, results: &Results) -> Option<Self> {
        Some(Self { row, ours: results.value(row.ours)?, peers: results.value(row.peers)? })
    }

    fn ratio(&self) -> f64 {
        self.ours / self.peers
    }

    /// Whether the target is met. `None` if there is none.
    fn met(&self) -> Option<bool> {
        match self.row.target? {
            Target::AtMost(most) => Some(self.ratio() <= most),
            Target::AtLeast(least) => Some(self.ratio() >= least),
        }
    }

    /// Two decimals. A miss gets more if it would otherwise read like its target.
    fn ratio_text(&self) -> String {
        let ratio = self.ratio();
        let is_near = match self.row.target {
            Some(Target::AtMost(target) | Target::AtLeast(target)) => (ratio - target).abs() < 0.005,
            None => false,
        };
        let decimals = if is_near && self.met() == Some(false) { 4 } else { 2 };
        format!("{ratio:.decimals$}")
    }

    fn cells(&self) -> Vec<String> {
        let number = |value| format!("{} {}", rounded(value), self.row.unit);
        let target = match self.row.target {
            None => String::new(),
            Some(Target::AtMost(most)) => format!("≤ {most}"),
            Some(Target::AtLeast(least)) => format!("≥ {least}"),
        };
        let verdict = if self.met() == Some(false) { " **missed**" } else { "" };
        vec![
            self.row.name.to_owned(),
            self.row.peer.to_owned(),
            number(self.ours),
            number(self.peers),
            self.ratio_text(),
            target + verdict,
        ]
    }

    /// The row of report.json. `None` if there is no target.
    fn json(&self) -> Option<Value> {
        let (Target::AtMost(target) | Target::AtLeast(target)) = self.row.target?;
        let name = format!("{}, against {}", self.row.name, self.row.peer);
        Some(json!({ "name": name, "ratio": self.ratio(), "target": target, "met": self.met() }))
    }
}

/// Three digits, because the others change with each run.
fn rounded(value: f64) -> String {
    let decimals = match value.abs() {
        v if v >= 100.0 => 0,
        v if v >= 10.0 => 1,
        _ => 2,
    };
    format!("{value:.decimals$}")
}

fn table<'a>(rows: impl Iterator<Item = &'a Measured>) -> String {
    let mut table = Table::new(2, &["what", "peer", "Tollgate", "peer's", "ratio", "target"]);
    rows.for_each(|row| table.row(row.cells()));
    table.markdown()
}

/// The manual shows no targets, and no times, which hold for one machine only.
fn ratios<'a>(rows: impl Iterator<Item = &'a Measured>) -> String {
    let mut table = Table::new(2, &["what", "peer", "ratio"]);
    for measured in rows {
        let Row { name, peer, .. } = *measured.row;
        table.row(vec![name.to_owned(), peer.to_owned(), format!("{:.2}", measured.ratio())]);
    }
    table.markdown()
}

pub fn write() -> Result<(), String> {
    let results = Results::find();
    let measured: Vec<_> = ROWS.iter().filter_map(|row| Measured::of(row, &results)).collect();
    let targets: Vec<_> = measured.iter().filter_map(Measured::json).collect();
    output::write(&crate::target_dir().join("bench/report.json"), &format!("{:#}\n", json!(targets)))?;

    let machine = machine::describe(results.jvm());
    let missing = ROWS.len() - measured.len();
    // A quick run only shows that the benchmarks work. Its numbers are not good enough for the
    // page.
    let is_quick = std::env::var_os("QUICK").is_some_and(|value| value != "0" && !value.is_empty());
    if missing == 0 && !is_quick {
        let on_page = ratios(measured.iter().filter(|measured| measured.row.is_on_page));
        crate::replace_part(
            Path::new("docs/measurements.md"),
            "make bench",
            &format!("{on_page}\n{machine}\n"),
        )?;
    }
    let met = measured.iter().filter(|row| row.met() == Some(true)).count();
    let all = table(measured.iter());
    output::print(format!(
        "{all}\n{machine}\n\n{met} of {} targets met, {missing} rows not measured\n",
        targets.len()
    ))
}
