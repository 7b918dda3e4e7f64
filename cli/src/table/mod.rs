//! Reads a table as people, spreadsheets and other tools save it: CSV or JSON, one row at a time.
//!
//! [`input`] and [`lines`] make text of the bytes. [`delimited`] or [`json`] finds the columns of a
//! [`Shape`] in it. The caller reads the cells with [`value`] and [`Names`].

mod delimited;
mod fields;
mod input;
mod json;
mod lines;
mod names;
pub mod value;

use std::cell::Cell;
use std::io::{self, Read};
use std::rc::Rc;

use delimited::Delimited;
use json::Json;
use lines::Lines;
pub use names::Names;
use value::quoted;

/// Longer rows are refused, so that a damaged table cannot fill the memory.
const MOST_ROW_BYTES: usize = 64 << 10;
/// What a message says of a workbook, a compressed file, or text in another encoding.
const NOT_TEXT: &str = "is not text in UTF-8: decompress the file, or save it as CSV in UTF-8";

/// The columns that a caller wants.
pub struct Shape {
    /// The names of each column. If a table has several of them, the earliest here counts.
    pub columns: &'static [&'static [&'static str]],
    /// A table must have this many of the first columns.
    pub needed: usize,
    /// The header may be missing, rows may be short, and `#` always begins a comment.
    pub is_handwritten: bool,
    /// For messages: "must ...".
    pub rule: &'static str,
}

impl Shape {
    /// Which name of a column this is. Only letters and digits count, in any case.
    fn rank(&self, column: usize, name: &str) -> Option<usize> {
        fn letters(name: &str) -> impl Iterator<Item = char> + '_ {
            name.chars().filter(|c| c.is_alphanumeric()).map(|c| c.to_ascii_lowercase())
        }
        self.columns[column].iter().position(|known| letters(known).eq(letters(name)))
    }

    /// The index of each wanted name and its column, sorted by column.
    fn picks<'a>(&self, names: &(impl Iterator<Item = &'a str> + Clone)) -> Vec<(usize, usize)> {
        let mut picks = Vec::new();
        for column in 0..self.columns.len() {
            let (start, mut best) = (picks.len(), usize::MAX);
            for (index, name) in names.clone().enumerate() {
                let Some(rank) = self.rank(column, name).filter(|rank| *rank <= best) else { continue };
                if rank < std::mem::replace(&mut best, rank) {
                    picks.truncate(start);
                }
                picks.push((index, column));
            }
        }
        picks
    }

    fn missing(&self, picks: &[(usize, usize)]) -> Vec<&'static str> {
        let missing = (0..self.needed).filter(|column| picks.iter().all(|pick| pick.1 != *column));
        missing.map(|column| self.columns[column][0]).collect()
    }
}

pub struct Row {
    /// One for each column of the shape, without spaces around it. Missing ones are empty.
    pub cells: Vec<String>,
    pub line: u64,
    pub is_above_header: bool,
}

impl Row {
    fn fill<'a>(
        &mut self,
        shape: &Shape,
        picks: &[(usize, usize)],
        field: impl Fn(usize) -> &'a str,
    ) -> Result<(), Fault> {
        self.cells.iter_mut().for_each(String::clear);
        for &(index, column) in picks {
            let (cell, value) = (&mut self.cells[column], field(index));
            if cell.is_empty() {
                cell.push_str(value);
            } else if !value.is_empty() && cell != value {
                let name = shape.columns[column][0];
                return Err(Fault::Row(format!(
                    "has {name} twice, {} and {}: remove one column",
                    quoted(cell),
                    quoted(value)
                )));
            }
        }
        Ok(())
    }
}

#[derive(Debug, PartialEq, Eq)]
pub enum TableError {
    /// One line is wrong; the next one may be right.
    BadLine(String),
    /// Nothing more can be read.
    Unreadable(String),
}

/// A [`TableError`] before it gets the name of the table and the line of the row.
enum Fault {
    Row(String),
    Table(String),
}

impl From<io::Error> for Fault {
    fn from(error: io::Error) -> Self {
        Self::Table(format!("can't read on: {error}"))
    }
}

enum Form {
    Delimited(Box<Delimited>),
    Json(Json),
    Ended,
}

pub struct TableReader {
    name: String,
    shape: &'static Shape,
    lines: Lines,
    form: Form,
    /// The row that was read last.
    pub row: Row,
    bytes_read: Rc<Cell<u64>>,
}

impl TableReader {
    pub fn new(source: Box<dyn Read>, name: &str, shape: &'static Shape) -> Result<Self, String> {
        let bytes_read = Rc::default();
        let (text, start) =
            input::open(source, Rc::clone(&bytes_read)).map_err(|e| format!("can't read {name}: {e}"))?;
        let mut lines = Lines::new(text);
        let form = match Json::detect(&start) {
            Some(json) => Form::Json(json),
            None => match Delimited::new(&mut lines, shape) {
                Ok(delimited) => Form::Delimited(Box::new(delimited)),
                Err(Fault::Row(why) | Fault::Table(why)) => return Err(format!("{name}: {why}")),
            },
        };
        let row = Row { cells: vec![String::new(); shape.columns.len()], line: 0, is_above_header: false };
        Ok(Self { name: name.to_owned(), shape, lines, form, row, bytes_read })
    }

    /// Parses the cells of the next row. Above the header, a row that `parse` refuses is a title.
    pub fn read<T>(
        &mut self,
        parse: impl Fn(&[String]) -> Result<T, String>,
    ) -> Result<Option<T>, TableError> {
        loop {
            let is_read = match &mut self.form {
                Form::Delimited(delimited) => delimited.read(&mut self.lines, &mut self.row),
                Form::Json(json) => json.read(&mut self.lines, self.shape, &mut self.row),
                Form::Ended => Ok(false),
            };
            match is_read
                .and_then(|is_read| is_read.then(|| parse(&self.row.cells).map_err(Fault::Row)).transpose())
            {
                Ok(parsed) => return Ok(parsed),
                Err(Fault::Row(_)) if self.row.is_above_header => {}
                Err(Fault::Row(why)) => return Err(TableError::BadLine(self.at_row(&why))),
                Err(Fault::Table(why)) => {
                    self.form = Form::Ended;
                    return Err(TableError::Unreadable(format!("{}: {why}", self.name)));
                }
            }
        }
    }

    /// Puts the place of the last row before a message.
    pub fn at_row(&self, message: &str) -> String {
        format!("{}, line {}: {message}", self.name, self.row.line)
    }

    pub fn bytes_read(&self) -> u64 {
        self.bytes_read.get()
    }
}
