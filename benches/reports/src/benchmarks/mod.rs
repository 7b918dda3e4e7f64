//! Writes the results of the benchmarks into docs/benchmarks.md.
//!
//! If a row with a target was not measured, docs/benchmarks.md stays as it is.

mod machine;
mod results;
mod rows;

use machine::Fact;
use results::{Results, Source};
use rows::{Row, Target, FURTHER, TARGETS};
use std::path::Path;
use tollgate_cli::output;
use tollgate_cli::report::Table;

/// A row with its numbers.
struct Measured {
    row: &'static Row,
    ours: Option<f64>,
    peers: Option<f64>,
}

impl Measured {
    fn of(row: &'static Row, results: &Results) -> Self {
        Self { row, ours: results.value(row.ours), peers: results.value(row.peers) }
    }

    fn ratio(&self) -> Option<f64> {
        Some(self.ours? / self.peers?)
    }

    /// Whether the target is met. `None` if there is no target, or no measurement.
    fn met(&self) -> Option<bool> {
        match self.row.target? {
            Target::TimesPeer(times) => self.ratio().map(|ratio| ratio <= times),
            Target::AtLeastTimesPeer(times) => self.ratio().map(|ratio| ratio >= times),
        }
    }

    fn target(&self) -> String {
        match self.row.target {
            None => String::new(),
            Some(Target::TimesPeer(times)) if times < 1.0 => format!("≤ 1/{:.0} x peer", 1.0 / times),
            Some(Target::TimesPeer(times)) => format!("≤ {times} x peer"),
            Some(Target::AtLeastTimesPeer(times)) => format!("≥ {times} x peer"),
        }
    }

    fn has_peer(&self) -> bool {
        !matches!(self.row.peers, Source::Nothing)
    }

    fn is_whole(&self) -> bool {
        self.ours.is_some() && (self.peers.is_some() || !self.has_peer())
    }

    /// The cells of the row: name, our number, peer, its number, ratio. A row with a target also
    /// has the target, and whether it is met.
    fn cells(&self, with_target: bool) -> Vec<String> {
        let number = |value: Option<f64>| match value {
            Some(value) => format!("{} {}", rounded(value), self.row.unit),
            None => "not measured".to_owned(),
        };
        let peers = if self.has_peer() { number(self.peers) } else { String::new() };
        let ratio = self.ratio().map_or(String::new(), rounded);
        let mut cells =
            vec![self.row.name.to_owned(), number(self.ours), self.row.peer.to_owned(), peers, ratio];
        if with_target {
            cells.push(self.target());
            cells.push(match self.met() {
                Some(true) => "yes".to_owned(),
                Some(false) => "**no**".to_owned(),
                None => "not measured".to_owned(),
            });
        }
        cells
    }
}

/// Three digits, because the others change with each run.
fn rounded(value: f64) -> String {
    let decimals = match value.abs() {
        v if v >= 100.0 => 0,
        v if v >= 10.0 => 1,
        v if v >= 1.0 => 2,
        _ => 4,
    };
    format!("{value:.decimals$}")
}

fn table(words: usize, head: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let mut table = Table::new(words, head);
    rows.into_iter().for_each(|row| table.row(row));
    table.markdown()
}

fn page(machine: &[Fact], targets: &[Measured], further: &[Measured]) -> String {
    let head = ["what", "Tollgate", "peer", "peer's", "ratio", "target", "met"];
    let targets = table(1, &head, targets.iter().map(|row| row.cells(true)));
    let further = table(1, &head[..5], further.iter().map(|row| row.cells(false)));
    let machine = table(
        2,
        &["what", "is"],
        machine.iter().map(|(name, value)| vec![(*name).to_owned(), value.clone()]),
    );
    format!("## Targets\n\n{targets}\n## Further measurements\n\n{further}\n## Machine\n\n{machine}")
}

pub fn write() -> Result<(), String> {
    let results = Results::find();
    let measured =
        |rows: &'static [Row]| rows.iter().map(|row| Measured::of(row, &results)).collect::<Vec<_>>();
    let (targets, further) = (measured(TARGETS), measured(FURTHER));
    let page = page(&machine::describe(results.jvm()), &targets, &further);
    let missing = targets.iter().filter(|row| !row.is_whole()).count();
    // A quick run only shows that the benchmarks work. Its numbers are not good enough for the
    // page.
    let is_quick = std::env::var_os("QUICK").is_some_and(|value| value != "0" && !value.is_empty());
    if missing == 0 && !is_quick {
        crate::replace_part(Path::new("docs/benchmarks.md"), "make bench", &page)?;
    }
    let met = targets.iter().filter(|row| row.met() == Some(true)).count();
    output::print(format!("{page}\n{met} of {} targets met, {missing} not measured\n", targets.len()))
}
