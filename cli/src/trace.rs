//! A trace lists which principal used which producer ID when, sorted by time. It is CSV, or has a
//! JSON object on each line:
//!
//! ```text
//! time_ms,principal,producer_id
//! 1796063100000,alice,4711
//! ```
//! ```text
//! {"time_ms":1796063100000,"principal":"alice","producer_id":4711}
//! ```
//!
//! A fourth field, `held`, is 1 if a partition knew the ID before the trace began. Such an ID
//! passes uncharged.
//!
//! In CSV, a name that a spreadsheet would take for a formula gets an apostrophe before it. A fifth
//! field, `name_is_escaped`, is then 1. Without that field, an apostrophe is part of the name.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

use atomic_write_file::AtomicWriteFile;
use serde_json::json;

use crate::output;
pub use crate::table::TableError as TraceError;
use crate::table::value::{self, quoted};
use crate::table::{Names, Shape, TableReader};

const SHAPE: Shape = Shape {
    columns: &[
        &["time_ms", "time", "timestamp"],
        &["principal", "user"],
        &["producer_id"],
        &["held"],
        &["name_is_escaped"],
    ],
    needed: 3,
    is_handwritten: false,
    rule: "must name the columns time_ms, principal and producer_id, or the trace must be JSON such as \
           {\"time_ms\":0,\"principal\":\"alice\",\"producer_id\":7}",
};

/// One use of a producer ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event {
    /// Milliseconds since 1970.
    pub time_ms: u64,
    /// An index into the list of principals.
    pub principal: u32,
    pub producer_id: u64,
    /// A partition knew the ID before the trace began.
    pub is_held: bool,
}

pub struct TraceReader {
    table: TableReader,
    /// `None` for a pipe.
    pub total_bytes: Option<u64>,
    names: Names,
    latest_ms: u64,
}

impl TraceReader {
    /// Opens a file, or standard input for `-`.
    pub fn open(path: &Path) -> Result<Self, String> {
        if path.as_os_str() == "-" {
            return Self::new(Box::new(io::stdin()), "standard input", None);
        }
        let refused = |e: io::Error| format!("can't read {}: {e}", path.display());
        let metadata = fs::metadata(path).map_err(refused)?;
        let file = File::open(path).map_err(refused)?;
        let total = metadata.is_file().then_some(metadata.len());
        Self::new(Box::new(file), &path.display().to_string(), total)
    }

    pub fn new(input: Box<dyn Read>, name: &str, total_bytes: Option<u64>) -> Result<Self, String> {
        Ok(Self {
            table: TableReader::new(input, name, &SHAPE)?,
            total_bytes,
            names: Names::default(),
            latest_ms: 0,
        })
    }

    /// The principals of the events so far.
    pub fn principals(&self) -> &[String] {
        &self.names.all
    }

    pub fn bytes_read(&self) -> u64 {
        self.table.bytes_read()
    }

    /// What may have been misunderstood.
    pub fn notes(&self) -> Vec<String> {
        self.names.note().into_iter().collect()
    }

    fn event(&mut self) -> Result<Option<Event>, TraceError> {
        let Some((event, is_escaped)) = self.table.read(|cells| parse(cells, self.latest_ms))? else {
            return Ok(None);
        };
        self.latest_ms = event.time_ms;
        let cell = &self.table.row.cells[1];
        // A spreadsheet may have removed the apostrophe.
        let name = cell.strip_prefix('\'').filter(|name| is_escaped && is_formula(name)).unwrap_or(cell);
        let principal = self.names.number(name, self.table.row.line);
        let principal = principal.map_err(|why| TraceError::Unreadable(self.table.at_row(&why)))?;
        Ok(Some(Event { principal, ..event }))
    }
}

impl Iterator for TraceReader {
    type Item = Result<Event, TraceError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.event().transpose()
    }
}

/// East Asian versions of Excel also take the wide forms of these signs.
fn is_formula(name: &str) -> bool {
    name.trim_start().starts_with(['=', '+', '-', '@', '\u{ff1d}', '\u{ff0b}', '\u{ff0d}', '\u{ff20}'])
}

/// The event of a row, and whether its name is escaped. Its principal is not numbered yet.
fn parse(cells: &[String], latest_ms: u64) -> Result<(Event, bool), String> {
    let wrong = |column: usize, must_be: &str| {
        format!("{} = {}: must be {must_be}", SHAPE.columns[column][0], quoted(&cells[column]))
    };
    let time_ms = value::time_ms(&cells[0]).map_err(|must_be| wrong(0, must_be))?;
    if cells[1].is_empty() {
        return Err(wrong(1, "a name"));
    }
    let producer_id = value::whole(&cells[2]).map_err(|must_be| wrong(2, must_be))?;
    let is_held = value::flag(&cells[3]).map_err(|must_be| wrong(3, must_be))?;
    let is_escaped = value::flag(&cells[4]).map_err(|must_be| wrong(4, must_be))?;
    if time_ms < latest_ms {
        return Err(format!(
            "time_ms = {time_ms}: is earlier than {latest_ms} in the line before: sort the trace by time"
        ));
    }
    Ok((Event { time_ms, principal: 0, producer_id, is_held }, is_escaped))
}

enum Rows {
    Csv(Box<csv::Writer<AtomicWriteFile>>),
    Json(BufWriter<AtomicWriteFile>),
}

/// Writes a trace as CSV, or as JSON if its name ends in `.jsonl` or `.ndjson`. It appears under
/// its name when it is finished.
pub struct TraceWriter<'a> {
    path: PathBuf,
    names: &'a [String],
    /// The CSV has the fifth column only if a name needs it.
    has_formulas: bool,
    rows: Rows,
}

impl<'a> TraceWriter<'a> {
    /// `names` are those of the events' principals.
    pub fn create(path: &Path, names: &'a [String]) -> Result<Self, String> {
        let file = output::create(path)?;
        let has_formulas = names.iter().any(|name| is_formula(name));
        let writer = |rows| Self { path: path.to_owned(), names, has_formulas, rows };
        let extension = path.extension().map(OsStr::to_ascii_lowercase);
        if extension.is_some_and(|extension| extension == "jsonl" || extension == "ndjson") {
            return Ok(writer(Rows::Json(BufWriter::new(file))));
        }
        let mut rows = csv::Writer::from_writer(file);
        let columns = &SHAPE.columns[..if has_formulas { 5 } else { 4 }];
        let header = rows.write_record(columns.iter().map(|names| names[0]));
        header.map_err(|e| format!("can't write {}: {e}", path.display()))?;
        Ok(writer(Rows::Csv(Box::new(rows))))
    }

    pub fn write(&mut self, event: &Event) -> Result<(), String> {
        let principal = &self.names[event.principal as usize];
        let Event { time_ms, producer_id, is_held, .. } = *event;
        let written = match &mut self.rows {
            Rows::Csv(rows) => {
                let held = u8::from(is_held);
                let written = if !self.has_formulas {
                    rows.serialize((time_ms, principal, producer_id, held))
                } else if is_formula(principal) {
                    rows.serialize((time_ms, format!("'{principal}"), producer_id, held, 1))
                } else {
                    rows.serialize((time_ms, principal, producer_id, held, 0))
                };
                written.map_err(|e| e.to_string())
            }
            Rows::Json(lines) => {
                let row = json!({"time_ms": time_ms, "principal": principal, "producer_id": producer_id, "held": is_held});
                writeln!(lines, "{row}").map_err(|e| e.to_string())
            }
        };
        written.map_err(|e| format!("can't write {}: {e}", self.path.display()))
    }

    pub fn finish(self) -> Result<(), String> {
        let file = match self.rows {
            Rows::Csv(rows) => rows.into_inner().map_err(|e| e.to_string()),
            Rows::Json(lines) => lines.into_inner().map_err(|e| e.to_string()),
        };
        let written = file.and_then(|file| file.commit().map_err(|e| e.to_string()));
        written.map_err(|e| format!("can't write {}: {e}", self.path.display()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &[u8]) -> Result<TraceReader, String> {
        TraceReader::new(Box::new(io::Cursor::new(text.to_vec())), "trace", None)
    }

    /// Time, name and ID of each event, or what is wrong.
    fn rows(text: &str) -> Vec<Result<(u64, String, u64), String>> {
        let mut reader = read(text.as_bytes()).unwrap();
        let mut rows = Vec::new();
        while let Some(event) = reader.next() {
            rows.push(match event {
                Ok(event) => Ok((
                    event.time_ms,
                    reader.principals()[event.principal as usize].clone(),
                    event.producer_id,
                )),
                Err(TraceError::BadLine(message) | TraceError::Unreadable(message)) => Err(message),
            });
        }
        assert_eq!(reader.bytes_read(), text.len() as u64);
        rows
    }

    fn row(time_ms: u64, name: &str, id: u64) -> Result<(u64, String, u64), String> {
        Ok((time_ms, name.to_owned(), id))
    }

    #[test]
    fn csv_and_json_give_the_same_events() {
        let events = [row(5, "CN=a, O=\"b\"", 7), row(5, "bob", 8), row(9_000, "bob", u64::MAX)];
        let csv = "\u{feff}producer_id,host,time,principal\r\n7,h,5,\"CN=a, O=\"\"b\"\"\"\r\n\r\n8,h,5,bob\n\
                   18446744073709551615,h,1970-01-01T02:00:09+02:00,bob";
        assert_eq!(rows(csv), events);
        let json = "{\"time_ms\":5,\"principal\":\"CN=a, O=\\\"b\\\"\",\"producer_id\":7}\n\
                    {\"producer_id\":8,\"principal\":\"bob\",\"time_ms\":5,\"more\":[1]}\n\
                    {\"time\":\"1970-01-01T00:00:09Z\",\"principal\":\"bob\",\"producer_id\":18446744073709551615}";
        assert_eq!(rows(json), events);
    }

    #[test]
    fn an_error_names_line_field_and_value_and_the_next_line_is_read() {
        let long = "x".repeat(200_000);
        for (line, wrong) in [
            (
                "soon,a,1",
                "time_ms = 'soon': must be milliseconds since 1970, or a time such as 2026-11-30T18:25:00Z",
            ),
            ("2026-11-30T18:25:00,a,1", "time_ms = '2026-11-30T18:25:00': must be"),
            ("1796063100000000,a,1", "time_ms = '1796063100000000': must be milliseconds since 1970"),
            ("5,a,-1", "producer_id = '-1': must be a whole number"),
            ("5,,1", "principal = '': must be a name"),
            ("5,a,b,1", "has 4 fields, the header has 3: a name with a comma needs quotes"),
            ("5,\"a,1", "has an open quote"),
            ("4,a,1", "time_ms = 4: is earlier than 5 in the line before: sort the trace by time"),
            (&long, "is longer than 65536 bytes"),
        ] {
            let rows = rows(&format!("time_ms,principal,producer_id\n5,a,1\n{line}\n6,a,2\n"));
            assert_eq!((&rows[0], &rows[2], rows.len()), (&row(5, "a", 1), &row(6, "a", 2), 3), "{rows:?}");
            let message = rows[1].as_ref().unwrap_err();
            assert!(message.starts_with(&format!("trace, line 3: {wrong}")), "{message}");
        }
        let json = rows(
            "{\"time_ms\":1,\"principal\":\"a\"}\n{\"time_ms\":1,\"principal\":\"a\",\"producer_id\":[]}\n",
        );
        assert_eq!(json[0], Err("trace, line 1: has no producer_id".to_owned()));
        assert_eq!(json[1], Err("trace, line 2: producer_id = '[]': must be a whole number".to_owned()));
    }

    #[test]
    fn a_trace_may_mark_ids_that_a_partition_held() {
        let held = read(b"held,time_ms,principal,producer_id\n1,5,a,1\n0,5,a,2\n,5,a,3\n").unwrap();
        assert_eq!(held.map(|event| event.unwrap().is_held).collect::<Vec<_>>(), [true, false, false]);
    }

    #[test]
    fn an_error_says_what_a_trace_looks_like() {
        let refused = |text: &[u8]| read(text).err().unwrap();
        assert!(refused(b"1,alice,7\n").contains("must name the columns time_ms, principal and producer_id"));
        assert!(refused(b"\x1f\x8b123").starts_with("trace: line 1 is not text in UTF-8: decompress"));
        assert_eq!(rows(""), []);
    }
}
