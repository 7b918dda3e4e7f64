//! Reads the tables in tests/vectors. Each holds a formula of the agent and its copy in this tool
//! to the same numbers.

/// Returns a table's rows, without its header and comments. Panics if it has none.
pub fn rows<const COLUMNS: usize>(table: &str) -> Vec<[&str; COLUMNS]> {
    let rows: Vec<_> = table
        .lines()
        .skip(1)
        .filter(|line| !line.starts_with('#'))
        .map(|line| line.split(',').collect::<Vec<_>>().try_into().expect(line))
        .collect();
    assert!(!rows.is_empty(), "the table has no rows");
    rows
}

pub fn number(text: &str) -> u64 {
    text.parse().expect(text)
}
