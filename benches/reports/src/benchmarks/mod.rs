//! Writes the results of the benchmarks into README.md, docs/library-measurements.md and
//! docs/benchmarks.svg.
//!
//! If a row was not measured, these stay as they are. target/bench always gets the chart, report.md
//! with all rows, and report.json with those that have a target.

mod chart;
mod machine;
mod ratio;
mod results;
mod rows;
mod tenants;

use ratio::{Ratio, least};
use results::Results;
use rows::{ON_PAGE, OTHERS, Row, Target};
use serde_json::{Value, json};
use std::path::Path;
use tollgate_cli::output;
use tollgate_cli::report::Table;

const COLUMNS: [&str; 6] = ["what", "peer", "Tollgate", "peer's", "ratio", "spread"];

/// A row with its numbers.
struct Measured {
    row: Row,
    ours: f64,
    peers: f64,
    ratio: Ratio,
}

impl Measured {
    fn of(row: &Row, results: &Results) -> Option<Self> {
        let (ours, peers) = (results.values(row.ours)?, results.values(row.peers)?);
        Some(Self { row: *row, ours: least(&ours), peers: least(&peers), ratio: Ratio::of(&ours, &peers) })
    }

    /// The highest ratio that is aimed at.
    fn target(&self) -> Option<f64> {
        Some(match self.row.target? {
            Target::Ratio(ratio) => ratio,
            Target::Figure(figure) => figure / self.peers,
        })
    }

    /// `None` if there is no target.
    fn is_met(&self) -> Option<bool> {
        Some(self.ratio.of_best <= self.target()?)
    }

    /// In the order of [`COLUMNS`].
    fn cells(&self) -> Vec<String> {
        let number = |value| format!("{} {}", rounded(value), self.row.unit);
        let Ratio { of_best, spread: [low, high] } = self.ratio;
        vec![
            self.row.name.to_owned(),
            self.row.peer.to_owned(),
            number(self.ours),
            number(self.peers),
            format!("{of_best:.2}"),
            format!("{low:.2} to {high:.2}"),
        ]
    }

    fn target_cell(&self) -> String {
        let target = self.target().map_or_else(String::new, |most| format!("≤ {most:.2}"));
        let verdict = if self.is_met() == Some(false) { " **missed**" } else { "" };
        target + verdict
    }

    /// The row of report.json. `None` if there is no target.
    fn json(&self) -> Option<Value> {
        let (target, met) = self.target().zip(self.is_met())?;
        let name = format!("{}, against {}", self.row.name, self.row.peer);
        let Ratio { of_best, spread } = self.ratio;
        Some(json!({ "name": name, "ratio": of_best, "spread": spread, "target": target, "met": met }))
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

fn with_targets(rows: &[Measured]) -> String {
    let mut table = Table::new(2, &[COLUMNS.as_slice(), &["target"]].concat());
    for measured in rows {
        let mut cells = measured.cells();
        cells.push(measured.target_cell());
        table.row(cells);
    }
    table.markdown()
}

fn for_page(rows: &[Measured]) -> String {
    let mut table = Table::new(2, &COLUMNS);
    for measured in rows {
        table.row(measured.cells());
    }
    table.markdown()
}

/// The times depend on the machine more than their ratio does, so they stand only on the page.
fn for_readme(rows: &[Measured]) -> String {
    let mut table = Table::new(3, &["what", "size", "peer", "Tollgate's time"]);
    for Measured { row, ratio, .. } in rows {
        if let Some(size) = row.size_in_readme {
            let time = format!("{:.1} × the peer's", ratio.of_best);
            table.row(vec![row.name.to_owned(), size.to_owned(), row.peer.to_owned(), time]);
        }
    }
    table.markdown()
}

pub fn write() -> Result<(), String> {
    let results = Results::find();
    let measure = |row| Measured::of(row, &results);
    let all_rows = [ON_PAGE, &tenants::rows(), OTHERS].concat();
    let on_page: Vec<_> = ON_PAGE.iter().filter_map(measure).collect();
    let measured: Vec<_> = all_rows.iter().filter_map(measure).collect();
    let tenants = tenants::table(&results);
    let targets: Vec<_> = measured.iter().filter_map(Measured::json).collect();
    output::write(&crate::target_dir().join("bench/report.json"), &format!("{:#}\n", json!(targets)))?;

    let machine = machine::describe(results.rounds(), results.jvm());
    let chart = chart::svg(&on_page);
    output::write(&crate::target_dir().join("bench/benchmarks.svg"), &chart)?;
    let missing = all_rows.len() - measured.len();
    // A quick run only shows that the benchmarks work. Its numbers are not good enough for the
    // page.
    let is_quick = std::env::var_os("QUICK").is_some_and(|value| value != "0" && !value.is_empty());
    if missing == 0 && !is_quick {
        let table = format!("{}\n{tenants}\n{machine}\n", for_page(&on_page));
        crate::replace_part(Path::new("docs/library-measurements.md"), "make bench", &table)?;
        crate::replace_part(Path::new("README.md"), "make bench", &for_readme(&on_page))?;
        output::write(Path::new("docs/benchmarks.svg"), &chart)?;
    }
    let count = |is_met| measured.iter().filter(|row| row.is_met() == Some(is_met)).count();
    let [met, missed] = [true, false].map(count);
    let all = with_targets(&measured);
    let report = format!(
        "{all}\n{tenants}\n{machine}\n\n{met} targets met, {missed} missed; {missing} rows not measured\n"
    );
    output::write(&crate::target_dir().join("bench/report.md"), &report)?;
    output::print(report)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_readme_says_for_which_size_a_ratio_holds() {
        let measured = |&row| Measured { row, ours: 3.0, peers: 2.0, ratio: Ratio::of(&[3.0], &[2.0]) };
        let table = for_readme(&ON_PAGE.iter().map(measured).collect::<Vec<_>>());
        let table = table.split_whitespace().collect::<Vec<_>>().join(" ");
        let row = "| Filter: look up a key | a million keys | fastbloom in a ring | 1.5 × the peer's |";
        assert!(table.contains(row), "{table}");
        assert!(!table.contains("memory"), "only the chosen rows are in {table}");
    }
}
