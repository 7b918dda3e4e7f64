//! The limiter's calls, for small and large tenants, alone and beside idle threads. The page shows
//! them in one table, with a column for each of these four cases.

use super::Measured;
use super::results::{Results, Source};
use super::rows::{DASHMAP, Row, Target};
use tollgate_cli::report::Table;

/// Each column's comparison in benches/simple, and its heading.
const CASES: [(&str, &str); 4] = [
    ("tenants/small/alone", "5 keys"),
    ("tenants/small/sleepers", "5 keys, idle threads"),
    ("tenants/large/alone", "1,000 keys"),
    ("tenants/large/sleepers", "1,000 keys, idle threads"),
];

/// A line's name, its result, and its target in each case. A case without a target stays empty.
type Line = (&'static str, &'static str, [Option<Target>; 4]);

const fn ratio(most: f64) -> Option<Target> {
    Some(Target::Ratio(most))
}

const fn bytes(most: f64) -> Option<Target> {
    Some(Target::Figure(most))
}

#[rustfmt::skip]
const LINES: [Line; 9] = [
    ("allow an active key", "known/tollgate", [ratio(1.6), ratio(1.6), ratio(1.0), ratio(1.0)]),
    ("allow a new key, up to the 64th", "first/tollgate", [ratio(2.0), ratio(2.0), ratio(1.3), ratio(1.3)]),
    ("allow a later new key", "new/tollgate", [None, None, ratio(1.3), ratio(1.3)]),
    ("renew a key", "renewed/tollgate", [ratio(2.0), ratio(2.0), ratio(1.3), ratio(1.3)]),
    ("forget a key", "forget/tollgate", [ratio(2.0), ratio(2.0), ratio(1.3), ratio(1.3)]),
    ("refuse a key", "refused/tollgate", [ratio(2.0); 4]),
    ("add a tenant", "tenant/tollgate", [ratio(3.0), ratio(20.0), None, None]),
    ("a tenant's memory, counted", "bytes/counted", [bytes(500.0), bytes(500.0), bytes(11_100.0), bytes(11_100.0)]),
    ("a tenant's memory, resident", "bytes/resident", [bytes(500.0), bytes(500.0), bytes(16_500.0), bytes(16_500.0)]),
];

/// The texts are leaked, because a row has static ones and this program runs only for a moment.
fn row((name, result, targets): Line, case: usize) -> Option<Row> {
    let target = targets[case]?;
    let (comparison, heading) = CASES[case];
    let (phase, _) = result.split_once('/')?;
    Some(Row {
        name: format!("Limiter, {heading}: {name}").leak(),
        unit: if phase == "bytes" { "bytes" } else { "ns" },
        ours: Source::Ours("simple", format!("{comparison}/{result}").leak()),
        peer: DASHMAP,
        peers: Source::Ours("simple", format!("{comparison}/{phase}/dashmap").leak()),
        target: Some(target),
        size_in_readme: None,
    })
}

/// A row of the report for each cell.
pub fn rows() -> Vec<Row> {
    (0..CASES.len()).flat_map(|case| LINES.map(|line| row(line, case))).flatten().collect()
}

fn cell(line: Line, case: usize, results: &Results) -> Option<String> {
    let measured = Measured::of(&row(line, case)?, results)?;
    Some(match measured.row.target? {
        Target::Ratio(_) => format!("{:.2}", measured.ratio.of_best),
        Target::Figure(_) => format!("{:.0} {}", measured.ours, measured.row.unit),
    })
}

pub fn table(results: &Results) -> String {
    let mut head = vec!["Limiter: ratio to governor with DashMap"];
    head.extend(CASES.map(|(_, heading)| heading));
    let mut table = Table::new(1, &head);
    for line @ (name, ..) in LINES {
        let mut cells = vec![name.to_owned()];
        cells.extend((0..CASES.len()).map(|case| cell(line, case, results).unwrap_or_default()));
        table.row(cells);
    }
    table.markdown()
}
