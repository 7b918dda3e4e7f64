//! Splits one row of CSV into its fields.

use csv_core::{ReadFieldResult, Reader, ReaderBuilder};

use super::value::trim;

pub struct Fields {
    pub separator: u8,
    parser: Reader,
    text: Vec<u8>,
    /// Field `n` lies between the bounds `n` and `n + 1` of the text.
    bounds: Vec<usize>,
}

impl Fields {
    pub fn new(separator: u8) -> Self {
        Self {
            separator,
            parser: ReaderBuilder::new().delimiter(separator).build(),
            text: Vec::new(),
            bounds: vec![0],
        }
    }

    /// Returns false if the row ends within quotes.
    pub fn split(&mut self, row: &str) -> bool {
        self.parser.reset();
        self.text.resize(row.len() + 2, 0);
        self.bounds.truncate(1);
        let (mut rest, mut end) = (row.trim_start_matches('\u{feff}').as_bytes(), 0);
        loop {
            // The parser knows a quote only as the first byte of a field.
            let is_space = |byte: &&u8| byte.is_ascii_whitespace() && **byte != self.separator;
            rest = &rest[rest.iter().take_while(is_space).count()..];
            if rest.is_empty() {
                self.bounds.push(end);
                return true;
            }
            let (result, read, written) = self.parser.read_field(rest, &mut self.text[end..]);
            (rest, end) = (&rest[read..], end + written);
            self.bounds.push(end);
            if !matches!(result, ReadFieldResult::Field { .. }) {
                return self.parser.read_field(b"\n", &mut self.text[end..]).0 != ReadFieldResult::InputEmpty;
            }
        }
    }

    pub fn len(&self) -> usize {
        self.bounds.len() - 1
    }

    /// The number of fields without the empty ones at the end.
    pub fn filled(&self) -> usize {
        (0..self.len()).rfind(|index| !self.get(*index).is_empty()).map_or(0, |index| index + 1)
    }

    /// A field without the spaces around it. Those after the last one are empty.
    pub fn get(&self, index: usize) -> &str {
        let Some(&[from, to]) = self.bounds.get(index..index + 2) else { return "" };
        trim(str::from_utf8(&self.text[from..to]).expect("the parser removes only whole characters"))
    }
}
