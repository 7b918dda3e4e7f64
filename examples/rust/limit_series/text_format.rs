//! Reads a line of Prometheus's text format 0.0.4: `name{label="value",...} number [timestamp]`.

const BLANKS: [char; 2] = [' ', '\t'];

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

struct Scanner<'a> {
    rest: &'a str,
}

impl<'a> Scanner<'a> {
    fn sample(&mut self) -> Option<String> {
        let mut series = self.name(|c| c == ':')?.to_owned();
        if self.take('{') {
            for (label, value) in self.labels()? {
                series.extend([",", label, "=\"", value, "\""]);
            }
        } else if !self.rest.starts_with(BLANKS) {
            return None;
        }
        self.is_at_number_and_timestamp().then_some(series)
    }

    /// Reads up to the closing brace. Returns the labels that are not empty, sorted.
    fn labels(&mut self) -> Option<Vec<(&'a str, &'a str)>> {
        let mut labels = Vec::new();
        while !self.take('}') {
            let label = self.name(|_| false)?;
            self.expect('=')?;
            labels.push((label, self.quoted()?));
            if !self.take(',') {
                self.expect('}')?;
                break;
            }
        }
        labels.sort_unstable();
        if labels.windows(2).any(|pair| pair[0].0 == pair[1].0) {
            return None;
        }
        labels.retain(|(_, value)| !value.is_empty());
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

    fn is_at_number_and_timestamp(&self) -> bool {
        let mut words = self.rest.split(BLANKS).filter(|word| !word.is_empty());
        let has_number = words.next().is_some_and(|word| word.parse::<f64>().is_ok());
        let has_no_bad_timestamp = words.next().is_none_or(|word| word.parse::<i64>().is_ok());
        has_number && has_no_bad_timestamp && words.next().is_none()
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
