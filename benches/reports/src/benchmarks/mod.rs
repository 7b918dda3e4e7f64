//! Writes the results of the benchmarks into docs/measurements.md and target/bench/report.json.
//!
//! If a row was not measured, the page stays as it is.

mod machine;
mod ratio;
mod results;
mod rows;

use ratio::{median, Ratio, Verdict};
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
    ratio: Ratio,
}

impl Measured {
    fn of(row: &'static Row, results: &Results) -> Option<Self> {
        let (ours, peers) = (results.values(row.ours)?, results.values(row.peers)?);
        Some(Self { row, ours: median(&ours), peers: median(&peers), ratio: Ratio::of(&ours, &peers) })
    }

    /// `None` if there is no target.
    fn verdict(&self) -> Option<Verdict> {
        Some(self.ratio.verdict(self.row.target?))
    }

    /// The ratio and its spread.
    fn ratio_cells(&self) -> [String; 2] {
        let Ratio { median, low, high } = self.ratio;
        [format!("{median:.2}"), format!("{low:.2} to {high:.2}")]
    }

    fn cells(&self) -> Vec<String> {
        let number = |value| format!("{} {}", rounded(value), self.row.unit);
        let target = match self.row.target {
            None => String::new(),
            Some(Target::AtMost(most)) => format!("≤ {most}"),
            Some(Target::AtLeast(least)) => format!("≥ {least}"),
        };
        let verdict = match self.verdict() {
            Some(Verdict::Missed) => " **missed**",
            Some(Verdict::Close) => " close",
            Some(Verdict::Met) | None => "",
        };
        let [ratio, spread] = self.ratio_cells();
        vec![
            self.row.name.to_owned(),
            self.row.peer.to_owned(),
            number(self.ours),
            number(self.peers),
            ratio,
            spread,
            target + verdict,
        ]
    }

    /// The row of report.json. `None` if there is no target.
    fn json(&self) -> Option<Value> {
        let target = self.row.target?;
        let (Target::AtMost(limit) | Target::AtLeast(limit)) = target;
        let name = format!("{}, against {}", self.row.name, self.row.peer);
        let Ratio { median, low, high } = self.ratio;
        let met = target.is_met_by(median);
        Some(json!({ "name": name, "ratio": median, "spread": [low, high], "target": limit, "met": met }))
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
    let mut table = Table::new(2, &["what", "peer", "Tollgate", "peer's", "ratio", "spread", "target"]);
    rows.for_each(|row| table.row(row.cells()));
    table.markdown()
}

/// The manual shows no targets, and no times, which hold for one machine only.
fn ratios<'a>(rows: impl Iterator<Item = &'a Measured>) -> String {
    let mut table = Table::new(2, &["what", "peer", "ratio", "spread"]);
    for measured in rows {
        let Row { name, peer, .. } = *measured.row;
        let [ratio, spread] = measured.ratio_cells();
        table.row(vec![name.to_owned(), peer.to_owned(), ratio, spread]);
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
    let count = |verdict| measured.iter().filter(|row| row.verdict() == Some(verdict)).count();
    let [met, close, missed] = [Verdict::Met, Verdict::Close, Verdict::Missed].map(count);
    let all = table(measured.iter());
    output::print(format!(
        "{all}\n{machine}\n\n{met} targets met, {close} within their spread, {missed} missed; {missing} rows not measured\n"
    ))
}
