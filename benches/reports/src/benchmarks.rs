//! Writes the results of `make bench` into README.md and docs/library-measurements.md.
//!
//! Each process prints a line for each row that it has measured, with tabs between the fields:
//! what, peer, unit, Tollgate's figure and the peer's. A row is published as the range of those
//! ratios.

use std::fmt;
use std::path::Path;
use std::process::Command;
use tollgate_cli::output;
use tollgate_cli::report::Table;

const PAGE: &str = "docs/library-measurements.md";
/// A range of fewer processes says too little to be published.
const MIN_PROCESSES: usize = 5;
/// The rows that README.md shows, with their peers and the sizes for which they hold.
const IN_README: [(&str, &str, &str); 6] = [
    ("Engine in Java: track a known producer ID", "commons-collections", "a million IDs"),
    ("KIP-936's class: track a known ID", "the KIP's design, tuned", "1,000 users of 8 IDs"),
    ("KIP-936's class: track a new ID, small users", "the KIP's design, tuned", "1,000 users of 32 IDs"),
    ("Filter: look up a key", "fastbloom in a ring", "a million keys"),
    ("Limiter: check 1,000 active keys at once", "a map of maps", "1,000 tenants of 1,000 keys"),
    ("Limiter: refuse a key", "governor with DashMap", "1,000 tenants of 1,000 keys"),
];

struct Row<'a> {
    what: &'a str,
    peer: &'a str,
    unit: &'a str,
    /// Tollgate's figure and the peer's, for each process.
    figures: Vec<[f64; 2]>,
}

impl Row<'_> {
    fn sorted(&self, value: impl Fn([f64; 2]) -> f64) -> Vec<f64> {
        let mut values: Vec<_> = self.figures.iter().copied().map(value).collect();
        values.sort_by(f64::total_cmp);
        values
    }

    fn median(&self, value: impl Fn([f64; 2]) -> f64) -> f64 {
        self.sorted(value)[self.figures.len() / 2]
    }

    fn range(&self) -> Range {
        let ratios = self.sorted(ratio);
        Range(to_step(ratios[0], f64::floor), to_step(ratios[ratios.len() - 1], f64::ceil))
    }

    fn cells(&self) -> Vec<String> {
        let figure = |side: usize| {
            let median = self.median(|figures| figures[side]);
            format!("{median:.0$} {1}", usize::from(median < 100.0), self.unit)
        };
        vec![self.what.to_owned(), self.peer.to_owned(), figure(0), figure(1), self.range().to_string()]
    }

    /// Returns the range that `page` has for this row.
    fn published_in(&self, page: &str) -> Option<Range> {
        page.lines().find_map(|line| {
            let cells: Vec<_> = line.trim_matches('|').split('|').map(str::trim).collect();
            let (low, high) = cells.last()?.split_once(" to ")?;
            cells.starts_with(&[self.what, self.peer]).then_some(Range(low.parse().ok()?, high.parse().ok()?))
        })
    }
}

fn ratio([ours, peers]: [f64; 2]) -> f64 {
    ours / peers
}

/// The lowest and the highest ratio.
struct Range(f64, f64);

impl fmt::Display for Range {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} to {:?}", self.0, self.1)
    }
}

/// Rounds a ratio to a step of about a tenth of itself, because finer digits change with each run.
fn to_step(ratio: f64, round: fn(f64) -> f64) -> f64 {
    let steps_in_one = match ratio {
        ..0.3 => 50.0,
        ..1.0 => 20.0,
        ..3.0 => 10.0,
        _ => 2.0,
    };
    round(ratio * steps_in_one) / steps_in_one
}

/// Returns the rows in the order of their first lines.
fn rows_of(results: &str) -> Result<Vec<Row<'_>>, String> {
    let mut rows = Vec::<Row<'_>>::new();
    for line in results.lines() {
        let invalid = || format!("not a line of a benchmark: {line}");
        let fields: Vec<_> = line.split('\t').collect();
        let [what, peer, unit, ours, peers] = fields[..] else { return Err(invalid()) };
        let number = |text: &str| text.parse().ok().filter(|&number: &f64| number > 0.0).ok_or_else(invalid);
        let figures = [number(ours)?, number(peers)?];
        match rows.iter_mut().find(|row| (row.what, row.peer) == (what, peer)) {
            Some(row) => row.figures.push(figures),
            None => rows.push(Row { what, peer, unit, figures: vec![figures] }),
        }
    }
    Ok(rows)
}

/// Says for which rows this run does not repeat what `page` has published.
fn agreement(rows: &[Row<'_>], page: &str) -> String {
    let mut lines = Vec::new();
    for row in rows {
        let Row { what, peer, .. } = row;
        let median = row.median(ratio);
        match row.published_in(page) {
            Some(range) if (range.0..=range.1).contains(&median) => {}
            Some(range) => lines.push(format!("{what}, to {peer}: {median:.2} is not within {range}")),
            None => lines.push(format!("{what}, to {peer}: not published")),
        }
    }
    let within = rows.len() - lines.len();
    lines.push(format!("{within} of {} medians are within their published ranges.", rows.len()));
    lines.join("\n")
}

/// The times depend on the machine more than their ratio does, so they stand only on the page.
fn for_readme(rows: &[Row<'_>]) -> Result<String, String> {
    let mut table = Table::new(3, &["what", "size", "peer", "Tollgate's time"]);
    for (what, peer, size) in IN_README {
        let row = rows.iter().find(|row| (row.what, row.peer) == (what, peer));
        let range = row.ok_or_else(|| format!("no benchmark has printed the row '{what}'"))?.range();
        table.row([what, size, peer, &format!("{range} × the peer's")].map(str::to_owned));
    }
    Ok(table.markdown())
}

/// Describes the machine that has measured, without names of hosts.
fn machine(processes: usize) -> String {
    let cpu_info = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let cpu = |name| {
        let line = cpu_info.lines().find(|line| line.starts_with(name));
        line.and_then(|line| line.split_once(": ")).map_or("unknown", |(_, value)| value)
    };
    let version = |program| {
        let said = Command::new(program).arg("--version").output().map(|output| output.stdout);
        String::from_utf8_lossy(&said.unwrap_or_default()).split(' ').nth(1).unwrap_or("unknown").to_owned()
    };
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    format!(
        "Measured in {processes} processes on {cores} cores of {} (family {}), with Rust {} and Java {}.",
        cpu("model name"),
        cpu("cpu family"),
        version("rustc"),
        version("java"),
    )
}

/// Prints the report of `results`, and publishes it if each row has enough processes.
pub fn write(results: &Path) -> Result<(), String> {
    let results = crate::read(results)?;
    let rows = rows_of(&results)?;
    let mut table = Table::new(2, &["what", "peer", "Tollgate", "peer's", "ratio"]);
    rows.iter().for_each(|row| table.row(row.cells()));
    let processes = rows.iter().map(|row| row.figures.len()).min().unwrap_or(0);
    let report = format!("{}\n{}\n", table.markdown(), machine(processes));
    let readme = for_readme(&rows)?;
    output::print(format!("{report}\n{}\n", agreement(&rows, &crate::read(Path::new(PAGE))?)))?;
    if processes >= MIN_PROCESSES {
        crate::replace_part(Path::new(PAGE), "make bench", &report)?;
        crate::replace_part(Path::new("README.md"), "make bench", &readme)?;
    }
    Ok(())
}
