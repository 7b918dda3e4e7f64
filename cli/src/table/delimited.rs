//! CSV: finds the header and the separator, and picks the wanted columns from each row.

use super::fields::Fields;
use super::lines::{Lines, is_remark};
use super::value::{quoted, trim};
use super::{Fault, MOST_ROW_BYTES, Row, Shape};

const SEPARATORS: [(u8, &str); 4] = [(b',', "comma"), (b';', "semicolon"), (b'\t', "tab"), (b'|', "bar")];
/// The header must be within this many lines, and a row may have as many.
const MOST_LINES: usize = 100;

pub struct Delimited {
    shape: &'static Shape,
    fields: Fields,
    /// The index of a field, and the column of the shape that it belongs to.
    picks: Vec<(usize, usize)>,
    /// 0 if there is no header.
    header_line: u64,
    /// The fields of the header, and those of them up to the last one with a name.
    width: usize,
    named: usize,
    first_row_width: Option<usize>,
    line: String,
}

impl Delimited {
    pub fn new(lines: &mut Lines, shape: &'static Shape) -> Result<Self, Fault> {
        let new = |separator, picks, header_line, (width, named)| {
            let fields = Fields::new(separator);
            Ok(Self {
                shape,
                fields,
                picks,
                header_line,
                width,
                named,
                first_row_width: None,
                line: String::new(),
            })
        };
        let mut candidates = SEPARATORS.map(|(separator, _)| Fields::new(separator));
        // The first of the lines that are most like a header: its number, text and missing columns.
        let mut nearest: Option<(usize, String, Vec<&str>)> = None;
        for index in 0..MOST_LINES {
            let Some(line) = lines.peek(index)? else { break };
            for fields in &mut candidates {
                fields.split(line);
                // A column of row numbers may have the name #.
                let is_comment =
                    shape.is_handwritten && is_remark(line) && (fields.get(0) != "#" || fields.filled() == 1);
                if is_comment || trim(line).is_empty() {
                    continue;
                }
                let picks = shape.picks(&(0..fields.len()).map(|index| fields.get(index)));
                let missing = shape.missing(&picks);
                if missing.is_empty() {
                    return new(fields.separator, picks, index as u64 + 1, (fields.len(), fields.filled()));
                }
                if nearest.as_ref().is_none_or(|(.., fewest)| missing.len() < fewest.len()) {
                    nearest = Some((index + 1, line.to_owned(), missing));
                }
            }
        }
        match nearest {
            Some((number, line, missing)) if !shape.is_handwritten => Err(Fault::Table(format!(
                "line {number} is {} and has no {}: one of the first {MOST_LINES} lines {}",
                quoted(&line),
                missing.join(", no "),
                shape.rule
            ))),
            _ => {
                let separator = nearest.and_then(|(_, line, _)| first_separator(&line)).unwrap_or(b',');
                new(
                    separator,
                    (0..shape.needed).map(|index| (index, index)).collect(),
                    0,
                    (shape.needed, shape.needed),
                )
            }
        }
    }

    pub fn read(&mut self, lines: &mut Lines, row: &mut Row) -> Result<bool, Fault> {
        loop {
            row.line = lines.number + 1;
            row.is_above_header = row.line < self.header_line;
            if !lines.read(&mut self.line)? {
                return Ok(false);
            }
            let is_whole = self.fields.split(&self.line);
            // In an export, the first field of a row may begin like a comment.
            if (self.shape.is_handwritten || self.fields.len() < self.named) && is_remark(&self.line) {
                continue;
            }
            if !is_whole {
                self.join(lines)?;
            }
            let filled = self.fields.filled();
            // Files that were joined have several headers.
            let is_name =
                |&(index, column): &(usize, usize)| self.shape.rank(column, self.fields.get(index)).is_some();
            if filled == 0 || self.picks.iter().all(is_name) {
                continue;
            }
            if !row.is_above_header {
                self.first_row_width.get_or_insert(self.fields.len());
            }
            self.check_width(filled)?;
            row.fill(self.shape, &self.picks, |index| self.fields.get(index))?;
            return Ok(true);
        }
    }

    /// Adds the further lines of cells with line breaks. A stray quote spoils only its own line.
    fn join(&mut self, lines: &mut Lines) -> Result<(), Fault> {
        let mut row = self.line.clone();
        for index in 0..MOST_LINES - 1 {
            let Some(next) = lines.peek(index)?.filter(|next| row.len() + next.len() < MOST_ROW_BYTES) else {
                break;
            };
            row.extend(["\n", next]);
            let unescaped = next.replace("\"\"", "");
            let Some((_, after)) = unescaped.split_once('"') else { continue };
            if after.bytes().find(|byte| *byte != b' ').is_some_and(|byte| byte != self.fields.separator) {
                break;
            }
            if self.fields.split(&row) {
                return (0..=index).try_for_each(|_| lines.read(&mut self.line).map(drop));
            }
        }
        Err(Fault::Row(format!("has an open quote: {}", quoted(&self.line))))
    }

    fn check_width(&self, filled: usize) -> Result<(), Fault> {
        let (fields, width) = (self.fields.len(), self.width);
        // One more empty field may also mean that a separator in a name has shifted the others.
        let is_padded =
            filled <= width && (self.named == self.shape.needed || Some(fields) == self.first_row_width);
        let cause = if fields > width && !is_padded {
            let separator = SEPARATORS.iter().find(|(byte, _)| *byte == self.fields.separator);
            format!("a name with a {} needs quotes", separator.map_or("", |(_, name)| name))
        } else if fields < self.named && !self.shape.is_handwritten {
            "a field is missing".to_owned()
        } else {
            return Ok(());
        };
        let other = if self.header_line == 0 { "a list without a header" } else { "the header" };
        Err(Fault::Row(format!("has {fields} fields, {other} has {width}: {cause}: {}", quoted(&self.line))))
    }
}

/// The separator after the first field. Tabs before another separator only align it.
fn first_separator(line: &str) -> Option<u8> {
    let is_separator = |byte: &u8| SEPARATORS.iter().any(|(separator, _)| separator == byte);
    let rest = &line.trim()[line.trim().bytes().position(|byte| is_separator(&byte))?..];
    rest.trim_start().bytes().next().filter(is_separator).or(Some(b'\t'))
}
