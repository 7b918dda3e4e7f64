//! Reads a line of Prometheus's text format or of OpenMetrics:
//! `name{label="value",...} number [timestamp] [# {label="value",...} number [timestamp]]`.
//!
//! Names may be quoted. The quoted name of a series stands in the braces: `{"a.b","c.d"="e"} 1`.

const BLANKS: [char; 2] = [' ', '\t'];
/// To Prometheus, the name of a series is the value of this label.
const NAME: &str = "__name__";

#[derive(Debug, PartialEq, Eq)]
pub enum Line {
    /// A comment, HELP, TYPE, or an empty line.
    Comment,
    /// A sample, with the name of its series. All spellings of a series give the same name: as in
    /// Prometheus, the order of labels does not count, and an empty label is no label.
    Sample(String),
    Malformed,
}

/// Reads a line without its line break.
pub fn parse(line: &str) -> Line {
    let line = line.trim_start_matches(BLANKS);
    if line.is_empty() || line.starts_with('#') {
        return Line::Comment;
    }
    Scanner { rest: line }.sample().map_or(Line::Malformed, Line::Sample)
}

/// In quotes only if it needs them, so that no name can pose as a name with labels.
fn spelled(name: &str) -> String {
    if name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_' || c == ':') {
        return name.to_owned();
    }
    format!("\"{name}\"")
}

/// OpenMetrics has timestamps in seconds, with a fraction.
fn is_number_and_timestamp(text: &str) -> bool {
    let mut words = text.split(BLANKS).filter(|word| !word.is_empty());
    let has_number = words.next().is_some_and(|word| word.parse::<f64>().is_ok());
    let has_no_bad_timestamp = words.next().is_none_or(|word| word.parse().is_ok_and(f64::is_finite));
    has_number && has_no_bad_timestamp && words.next().is_none()
}

struct Scanner<'a> {
    rest: &'a str,
}

impl<'a> Scanner<'a> {
    fn sample(&mut self) -> Option<String> {
        let is_named_in_braces = self.rest.starts_with('{');
        let name = if is_named_in_braces { None } else { Some(self.name(|c| c == ':')?) };
        let mut labels = Vec::new();
        if self.take('{') {
            labels = self.labels()?;
        } else if !self.rest.starts_with(BLANKS) {
            return None;
        }
        labels.extend(name.map(|name| (NAME, name)));
        labels.sort_unstable();
        if labels.windows(2).any(|pair| pair[0].0 == pair[1].0) {
            return None;
        }
        labels.retain(|(_, value)| !value.is_empty());
        let (_, name) = labels.remove(labels.iter().position(|(label, _)| *label == NAME)?);
        let mut series = spelled(name);
        for (label, value) in labels {
            series.extend([",", &spelled(label), "=\"", value, "\""]);
        }
        self.values().map(|()| series)
    }

    /// Reads up to the closing brace. A quoted name without a value is the name of the series.
    fn labels(&mut self) -> Option<Vec<(&'a str, &'a str)>> {
        let mut labels = Vec::new();
        while !self.take('}') {
            let is_quoted = self.rest.trim_start_matches(BLANKS).starts_with('"');
            let label = if is_quoted { self.quoted()? } else { self.name(|_| false)? };
            if self.take('=') {
                labels.push((label, self.quoted()?));
            } else if is_quoted {
                labels.push((NAME, label));
            } else {
                return None;
            }
            if !self.take(',') {
                self.expect('}')?;
                break;
            }
        }
        Some(labels)
    }

    fn name(&mut self, is_also_allowed: fn(char) -> bool) -> Option<&'a str> {
        let text = self.rest.trim_start_matches(BLANKS);
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '_' || is_also_allowed(c);
        let (name, rest) = text.split_at(text.find(|c| !is_allowed(c)).unwrap_or(text.len()));
        self.rest = rest;
        name.starts_with(|c: char| !c.is_ascii_digit()).then_some(name)
    }

    /// Returns the text between the quotes with its escapes, because a value has only one spelling.
    fn quoted(&mut self) -> Option<&'a str> {
        self.expect('"')?;
        let text = self.rest;
        let mut characters = text.char_indices();
        loop {
            match characters.next()? {
                (end, '"') => {
                    self.rest = characters.as_str();
                    return Some(&text[..end]);
                }
                (_, '\\') => {
                    let (_, escaped) = characters.next()?;
                    if !matches!(escaped, '\\' | '"' | 'n') {
                        return None;
                    }
                }
                _ => {}
            }
        }
    }

    /// Reads the rest of the line. An exemplar is no part of the series.
    fn values(&mut self) -> Option<()> {
        let Some((numbers, exemplar)) = self.rest.split_once('#') else {
            return is_number_and_timestamp(self.rest).then_some(());
        };
        self.rest = exemplar;
        self.expect('{')?;
        self.labels()?;
        (is_number_and_timestamp(numbers) && is_number_and_timestamp(self.rest)).then_some(())
    }

    /// Skips blanks and `mark`, if that comes next.
    fn take(&mut self, mark: char) -> bool {
        let Some(rest) = self.rest.trim_start_matches(BLANKS).strip_prefix(mark) else {
            return false;
        };
        self.rest = rest;
        true
    }

    fn expect(&mut self, mark: char) -> Option<()> {
        self.take(mark).then_some(())
    }
}
