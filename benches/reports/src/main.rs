//! Writes what this repository measures as pages and charts.

mod benchmarks;
mod demo;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{fs, io};

use clap::Parser;
use serde::de::DeserializeOwned;
use tollgate_cli::output;
use tollgate_cli::report::Table;

#[derive(Parser)]
#[command(about)]
enum Command {
    /// Write the report of the demo
    Demo {
        /// Directory with report.json and samples.json; report.html and demo.svg are written there
        directory: PathBuf,
    },
    /// Write the ratios of README.md and docs/library-measurements.md
    Benchmarks {
        /// File with the lines that the benchmarks have printed
        results: PathBuf,
    },
    /// Write a part of a page from Markdown on standard input, and align its tables
    Part {
        page: PathBuf,
        /// The command between the part's markers, such as "make test-cost"
        command: String,
    },
}

fn main() -> ExitCode {
    let done = match Command::parse() {
        Command::Demo { directory } => demo::write(&directory),
        Command::Benchmarks { results } => benchmarks::write(&results),
        Command::Part { page, command } => io::read_to_string(io::stdin())
            .map_err(|e| format!("can't read standard input: {e}"))
            .and_then(|part| replace_part(&page, &command, &with_aligned_tables(&part))),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("tollgate-reports: {message}");
            ExitCode::FAILURE
        }
    }
}

fn read(path: &Path) -> Result<String, String> {
    fs::read_to_string(path).map_err(|e| format!("can't read {}: {e}", path.display()))
}

fn read_json<T: DeserializeOwned>(path: &Path) -> Result<T, String> {
    serde_json::from_str(&read(path)?)
        .map_err(|e| format!("{} does not have the expected fields: {e}", path.display()))
}

/// Replaces the part of a page that `command` writes.
fn replace_part(page: &Path, command: &str, part: &str) -> Result<(), String> {
    let (begin, end) =
        (format!("<!-- made by `{command}`: begin -->"), format!("<!-- made by `{command}`: end -->"));
    let text = read(page)?;
    let parts = text.split_once(&begin).and_then(|(before, rest)| Some((before, rest.split_once(&end)?.1)));
    let (before, after) =
        parts.ok_or_else(|| format!("{} lacks the lines {begin} and {end}", page.display()))?;
    output::write(page, &format!("{before}{begin}\n\n{part}\n{end}{after}"))
}

/// Aligns the columns of the tables in Markdown.
fn with_aligned_tables(text: &str) -> String {
    let cells = |row: &str| -> Vec<String> {
        row.trim_matches('|').split('|').map(|cell| cell.trim().to_owned()).collect()
    };
    let mut aligned = String::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        if !line.starts_with('|') {
            aligned += line;
            aligned.push('\n');
            continue;
        }
        let head = cells(line);
        // A colon at the end of a rule aligns a column of numbers to the right.
        let rules = cells(lines.next().unwrap_or_default());
        let words = rules.iter().filter(|rule| !rule.ends_with(':')).count();
        let mut table = Table::new(words, &head.iter().map(String::as_str).collect::<Vec<_>>());
        while let Some(row) = lines.next_if(|line| line.starts_with('|')) {
            table.row(cells(row));
        }
        aligned += &table.markdown();
    }
    aligned
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_are_aligned_and_other_lines_stay() {
        let text = "Two:\n\n| who | n |\n|---|--:|\n| alice | 1 |\n| b | 1,000 |\n\nEnd.\n";
        let aligned =
            "Two:\n\n| who   |     n |\n|-------|------:|\n| alice |     1 |\n| b     | 1,000 |\n\nEnd.\n";
        assert_eq!(with_aligned_tables(text), aligned);
        assert_eq!(with_aligned_tables(aligned), aligned);
    }
}
