//! Maps topics to principals. A log does not say which principal used an ID. So a topic stands in
//! for its principal, unless the operator names that.

use std::collections::HashMap;
use std::fs::File;
use std::path::Path;

use crate::table::value::quoted;
use crate::table::{Names, Shape, TableError, TableReader};
use crate::text::thousands;

const SHAPE: Shape = Shape {
    columns: &[&["topic"], &["principal", "user"]],
    needed: 2,
    is_handwritten: true,
    rule: "must be a topic and a user, such as orders,alice; a topic may end in *",
};
const MOST_RULES: usize = 100_000;
/// The longest name of a topic in Kafka.
const MOST_TOPIC_BYTES: usize = 249;

pub struct Rule {
    pattern: String,
    principal: u32,
    /// It stands above the header, so it may be no rule at all.
    may_be_title: bool,
}

pub enum Principals {
    /// Each topic is a principal.
    Topics,
    /// The whole broker is one principal.
    One,
    /// Rules and the names of their principals. The first rule that matches a topic counts.
    Listed(Vec<Rule>, Vec<String>),
}

/// A pattern is the name of a topic, or its beginning and `*`.
fn matches(pattern: &str, topic: &str) -> bool {
    pattern.strip_suffix('*').map_or(topic == pattern, |beginning| topic.starts_with(beginning))
}

/// Checks a row, and returns its pattern.
fn pattern(cells: &[String]) -> Result<String, String> {
    let (pattern, principal) = (&cells[0], &cells[1]);
    if pattern.is_empty() || principal.is_empty() || pattern.trim_end_matches('*').contains('*') {
        return Err(format!("{}; it has {} and {}", SHAPE.rule, quoted(pattern), quoted(principal)));
    }
    if pattern.strip_suffix('*').unwrap_or(pattern).len() > MOST_TOPIC_BYTES {
        return Err(format!("topic = {}: must have at most {MOST_TOPIC_BYTES} characters", quoted(pattern)));
    }
    Ok(pattern.clone())
}

impl Principals {
    /// Reads a table of topics and principals.
    pub fn read(path: &Path) -> Result<Self, String> {
        let name = path.display().to_string();
        let file = File::open(path).map_err(|e| format!("can't read {name}: {e}"))?;
        let mut table = TableReader::new(Box::new(file), &name, &SHAPE)?;
        let (mut rules, mut names) = (Vec::new(), Names::default());
        let message = |(TableError::BadLine(message) | TableError::Unreadable(message))| message;
        while let Some(pattern) = table.read(pattern).map_err(message)? {
            if rules.len() == MOST_RULES {
                let most = thousands(MOST_RULES as u64);
                return Err(table
                    .at_row(&format!("at most {most} topics can be listed: use patterns such as orders-*")));
            }
            let principal =
                names.number(&table.row.cells[1], table.row.line).map_err(|why| table.at_row(&why))?;
            rules.push(Rule { pattern, principal, may_be_title: table.row.is_above_header });
        }
        let empty = rules.is_empty().then(|| "It lists no topic, so it is not used.".to_owned());
        for note in [names.note(), empty].into_iter().flatten() {
            eprintln!("tollgate: {name}: {note}");
        }
        Ok(Self::Listed(rules, names.all))
    }

    /// The principal of a topic, if the operator has named it.
    pub fn named(&self, topic: &str) -> Option<&str> {
        match self {
            Self::Topics => None,
            Self::One => Some("all"),
            Self::Listed(rules, names) => {
                let found = rules.iter().find(|rule| matches(&rule.pattern, topic));
                found.map(|rule| names[rule.principal as usize].as_str())
            }
        }
    }

    fn of<'a>(&'a self, topic: &'a str) -> &'a str {
        self.named(topic).unwrap_or(topic)
    }

    /// Patterns that match no topic. Most often they are misspelled.
    pub fn unused(&self, topics: &[String]) -> Vec<&str> {
        let Self::Listed(rules, _) = self else { return Vec::new() };
        let patterns = rules.iter().filter(|rule| !rule.may_be_title).map(|rule| rule.pattern.as_str());
        patterns.filter(|pattern| !topics.iter().any(|topic| matches(pattern, topic))).collect()
    }

    /// The names of the principals, and for each topic an index into them.
    pub fn number(&self, topics: &[String]) -> (Vec<u32>, Vec<String>) {
        let (mut names, mut numbers) = (Vec::new(), HashMap::new());
        let of_topics = topics.iter().map(|topic| self.of(topic)).map(|name| {
            *numbers.entry(name).or_insert_with(|| {
                names.push(name.to_owned());
                names.len() as u32 - 1
            })
        });
        (of_topics.collect(), names)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(test: &str, content: &str) -> Result<Principals, String> {
        let path =
            std::env::temp_dir().join(format!("tollgate-principals-{test}-{}.csv", std::process::id()));
        std::fs::write(&path, content).unwrap();
        let read = Principals::read(&path);
        std::fs::remove_file(&path).unwrap();
        read.map_err(|e| e.replace(&path.display().to_string(), "FILE"))
    }

    #[test]
    fn the_first_matching_pattern_gives_the_principal_or_else_the_topic_is_it() {
        let principals =
            read("match", "topic,principal\n# shops\norders-eu,alice\norders-*, bob\nodrers,c\n").unwrap();
        let topics = ["orders-us", "logs", "orders-eu", "orders-x"].map(str::to_owned);
        assert_eq!(
            principals.number(&topics),
            (vec![0, 1, 2, 0], ["bob", "logs", "alice"].map(str::to_owned).to_vec())
        );
        assert_eq!(principals.unused(&topics), ["odrers"]);
    }

    #[test]
    fn a_list_needs_no_header_and_has_a_limit() {
        for text in ["a;CN=x,O=y", "sep=;\n# it's \"\na\tCN=x,O=y\t", "a\t, \"CN=x,O=y\"\ntopic,principal"] {
            assert_eq!(read("bare", text).unwrap().of("a"), "CN=x,O=y", "{text}");
        }
        let message = read("many", &"a,b\n".repeat(MOST_RULES + 1)).err().unwrap();
        assert!(message.starts_with("FILE, line 100001: at most 100,000 topics"), "{message}");
    }

    #[test]
    fn an_error_names_the_line_that_is_not_a_pair() {
        for (test, text, line) in
            [("star", "a*b,alice\n", 1), ("one", "topic,principal\nalice\n", 2), ("empty", "a,\n", 1)]
        {
            let message = read(test, text).err().unwrap();
            assert!(
                message.starts_with(&format!("FILE, line {line}: must be a topic and a user")),
                "{message}"
            );
        }
    }
}
