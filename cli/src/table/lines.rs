//! Lines of limited length, with a look at the next ones.

use std::collections::VecDeque;
use std::io::{BufRead, Read};

use super::input::Text;
use super::{Fault, MOST_ROW_BYTES, NOT_TEXT};

pub struct Lines {
    /// What follows the lines that were read or peeked at.
    pub text: Text,
    /// The number of lines that were read.
    pub number: u64,
    ahead: VecDeque<String>,
    /// The rest of a long line is still to be skipped.
    is_cut: bool,
}

impl Lines {
    pub fn new(text: Text) -> Self {
        Self { text, number: 0, ahead: VecDeque::new(), is_cut: false }
    }

    /// Reads the next line without its end. Returns false if there is none.
    pub fn read(&mut self, line: &mut String) -> Result<bool, Fault> {
        if let Some(next) = self.ahead.pop_front() {
            *line = next;
        } else if !self.fetch(line)? {
            return Ok(false);
        }
        self.number += 1;
        if line.len() > MOST_ROW_BYTES {
            return Err(Fault::Row(format!("is longer than {MOST_ROW_BYTES} bytes")));
        }
        Ok(true)
    }

    /// The next line for 0, the one after it for 1. It does not look past a line that is too long.
    pub fn peek(&mut self, index: usize) -> Result<Option<&str>, Fault> {
        let mut line = String::new();
        while self.ahead.len() <= index && !self.is_cut && self.fetch(&mut line)? {
            self.ahead.push_back(std::mem::take(&mut line));
        }
        Ok(self.ahead.get(index).map(String::as_str))
    }

    fn fetch(&mut self, line: &mut String) -> Result<bool, Fault> {
        if self.is_cut {
            self.text.skip_until(b'\n')?;
        }
        let mut bytes = std::mem::take(line).into_bytes();
        bytes.clear();
        let read = self.text.by_ref().take(MOST_ROW_BYTES as u64 + 1).read_until(b'\n', &mut bytes)?;
        bytes.pop_if(|last| *last == b'\n');
        self.is_cut = bytes.len() > MOST_ROW_BYTES;
        let number = self.number + self.ahead.len() as u64 + 1;
        *line = match String::from_utf8(bytes) {
            // UTF-16 without a byte order mark can be valid UTF-8, but begins with many zeros.
            Ok(text) if number > 1 || !text.contains('\0') => text,
            // The limit has cut a character in two.
            Err(other) if self.is_cut && other.utf8_error().error_len().is_none() => {
                String::from_utf8_lossy(other.as_bytes()).into_owned()
            }
            _ => return Err(Fault::Table(format!("line {number} {NOT_TEXT}"))),
        };
        Ok(read > 0)
    }
}

/// A comment, a code fence of Markdown, or Excel's hint at the separator.
pub fn is_remark(line: &str) -> bool {
    let line = line.trim_start();
    ["#", "//", "```"].iter().any(|start| line.starts_with(start))
        || line.trim_matches('"').strip_prefix("sep=").is_some_and(|separator| separator.len() <= 1)
}
