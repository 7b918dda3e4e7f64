//! JSON: an object on each line, or objects in any layout, with or without an array around them.

use std::borrow::Cow;
use std::io::{self, BufRead, Read};

use serde::Deserialize;
use serde_json::{Deserializer, Map, Value};

use super::lines::{Lines, is_remark};
use super::value::{quoted, trim};
use super::{Fault, MOST_ROW_BYTES, NOT_TEXT, Row, Shape};

type Object = Map<String, Value>;

pub enum Json {
    /// A bad line does not spoil the next one.
    Lines,
    Stream {
        is_in_array: bool,
    },
}

impl Json {
    /// `None` if a text with this start is not JSON.
    pub fn detect(start: &str) -> Option<Self> {
        let mut lines = start.lines().map(trim).filter(|line| !line.is_empty() && !is_remark(line));
        let first = lines.next()?;
        let stream = Self::Stream { is_in_array: false };
        if let Some(rest) = first.strip_prefix('[') {
            // Anything else is a title in brackets.
            return matches!(trim(rest).chars().next(), None | Some('{' | ']')).then_some(stream);
        }
        let is_indented = !first.ends_with('}') && lines.next().is_some_and(|second| second.starts_with('"'));
        first.starts_with('{').then_some(if is_indented { stream } else { Self::Lines })
    }

    pub fn read(&mut self, lines: &mut Lines, shape: &Shape, row: &mut Row) -> Result<bool, Fault> {
        let object = match self {
            Self::Lines => on_next_line(lines, row)?,
            Self::Stream { is_in_array } => next_in_stream(lines, row, is_in_array)?,
        };
        let Some(object) = object else { return Ok(false) };
        let picks = shape.picks(&object.keys().map(String::as_str));
        if let Some(name) = shape.missing(&picks).first() {
            return Err(Fault::Row(format!("has no {name}")));
        }
        let values: Vec<_> = object.values().map(text).collect();
        row.fill(shape, &picks, |index| trim(&values[index]))?;
        Ok(true)
    }
}

fn text(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Null => "".into(),
        Value::String(text) => text.into(),
        other => match other.as_f64().filter(|number| number.fract() != 0.0) {
            // Three decimals would look like thousands.
            Some(number) => format!("{number:.6}").into(),
            None => other.to_string().into(),
        },
    }
}

fn on_next_line(lines: &mut Lines, row: &mut Row) -> Result<Option<Object>, Fault> {
    let mut line = String::new();
    while trim(&line).is_empty() || is_remark(&line) {
        row.line = lines.number + 1;
        if !lines.read(&mut line)? {
            return Ok(None);
        }
    }
    let object = serde_json::from_str(trim(&line).trim_end_matches(','));
    object
        .map(Some)
        .map_err(|e| Fault::Row(format!("is not a JSON object: {}: {}", cause(&e), quoted(&line))))
}

/// An array may be one line of gigabytes, so this does not read by lines.
fn next_in_stream(lines: &mut Lines, row: &mut Row, is_in_array: &mut bool) -> Result<Option<Object>, Fault> {
    loop {
        row.line = lines.number + 1;
        match lines.text.fill_buf()?.first() {
            None if std::mem::take(is_in_array) => {
                return Err(Fault::Row("the array has no ]: the file was cut".to_owned()));
            }
            None => return Ok(None),
            Some(b'[') if !*is_in_array => *is_in_array = true,
            Some(b']') => *is_in_array = false,
            Some(b' ' | b'\t' | b',') => {}
            Some(b'\n') => lines.number += 1,
            Some(b'#' | b'/' | b'`') if !*is_in_array => {
                lines.read(&mut String::new())?;
                continue;
            }
            Some(_) => break,
        }
        lines.text.consume(1);
    }
    let mut limited = Counting(lines).take(MOST_ROW_BYTES as u64);
    let object = Object::deserialize(&mut Deserializer::from_reader(&mut limited));
    object.map(Some).map_err(|e| {
        let cause = if limited.limit() == 0 {
            format!("it is longer than {MOST_ROW_BYTES} bytes")
        } else {
            cause(&e)
        };
        Fault::Table(format!("can't read the JSON object that begins in line {}: {cause}", row.line))
    })
}

/// Leaves out the place, which the parser counts from the start of the object.
fn cause(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let cause = text.rsplit_once(" at line ").map_or(&text[..], |(cause, _)| cause);
    format!("{:.100}", cause.replace("invalid unicode code point", &format!("it {NOT_TEXT}")))
}

/// Counts the lines that the parser reads.
struct Counting<'a>(&'a mut Lines);

impl Read for Counting<'_> {
    fn read(&mut self, to: &mut [u8]) -> io::Result<usize> {
        let read = self.0.text.read(to)?;
        self.0.number += to[..read].iter().map(|byte| u64::from(*byte == b'\n')).sum::<u64>();
        Ok(read)
    }
}
