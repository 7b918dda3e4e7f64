//! The bytes of a table as text, whatever its encoding and its line ends are.

use std::cell::Cell;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::rc::Rc;

use encoding_rs::{UTF_16BE, UTF_16LE};
use encoding_rs_io::DecodeReaderBytesBuilder;

use super::Shape;

/// The form of a table must show within this many bytes.
const START_BYTES: u64 = 8 << 10;

pub type Text = Box<dyn BufRead>;

/// Returns the text with `\n` as its line end, and a copy of its start. UTF-16 becomes UTF-8.
pub fn open(
    source: Box<dyn Read>,
    name: &str,
    shape: &Shape,
    bytes_read: Rc<Cell<u64>>,
) -> Result<(Text, String), String> {
    let refused = |e: io::Error| format!("can't read {name}: {e}");
    let (start, source) = peek(Counted { source, bytes_read }).map_err(refused)?;
    if let Some(what) = other_format(&start, shape) {
        return Err(format!("{name} is {what}"));
    }
    let without_mark = match start[..] {
        [1..=255, 0, 1..=255, 0, ..] => Some(UTF_16LE),
        [0, 1..=255, 0, 1..=255, ..] => Some(UTF_16BE),
        _ => None,
    };
    let source = DecodeReaderBytesBuilder::new()
        .encoding(without_mark)
        .utf8_passthru(true)
        .strip_bom(true)
        .build(source);
    let (start, text) = peek(LineEnds { source, is_after_return: false }).map_err(refused)?;
    Ok((Box::new(BufReader::with_capacity(64 << 10, text)), String::from_utf8_lossy(&start).into_owned()))
}

/// The start of a source, and the whole source again.
fn peek(mut source: impl Read) -> io::Result<(Vec<u8>, impl Read)> {
    let mut start = Vec::new();
    source.by_ref().take(START_BYTES).read_to_end(&mut start)?;
    // A terminal would wait for a second Ctrl-D.
    let rest = if (start.len() as u64) < START_BYTES { 0 } else { u64::MAX };
    Ok((start.clone(), Cursor::new(start).chain(source.take(rest))))
}

fn other_format(start: &[u8], shape: &Shape) -> Option<String> {
    let compressed = |command| format!("compressed: use {command} -dc FILE | {}", shape.piped);
    let other = |what| format!("{what}: save the table as CSV in UTF-8");
    Some(match start {
        [0x1f, 0x8b, ..] => compressed("gzip"),
        [0x28, 0xb5, 0x2f, 0xfd, ..] => compressed("zstd"),
        [0xfd, b'7', b'z', b'X', b'Z', ..] => compressed("xz"),
        [b'B', b'Z', b'h', _, b'1', b'A', b'Y', ..] => compressed("bzip2"),
        [b'P', b'K', 3, 4, ..] | [0xd0, 0xcf, 0x11, 0xe0, ..] => other("a workbook or a ZIP archive"),
        [b'P', b'A', b'R', b'1', 0x15, ..] => other("a Parquet file"),
        [0xff, 0xfe, 0, 0, ..] | [0, 0, ..] => other("binary or UTF-32"),
        _ => return None,
    })
}

struct Counted {
    source: Box<dyn Read>,
    bytes_read: Rc<Cell<u64>>,
}

impl Read for Counted {
    fn read(&mut self, to: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read(to)?;
        self.bytes_read.set(self.bytes_read.get() + read as u64);
        Ok(read)
    }
}

/// Turns `\r\n` and `\r` into `\n`.
struct LineEnds<R> {
    source: R,
    is_after_return: bool,
}

impl<R: Read> Read for LineEnds<R> {
    fn read(&mut self, to: &mut [u8]) -> io::Result<usize> {
        loop {
            let read = self.source.read(to)?;
            if !self.is_after_return && !to[..read].contains(&b'\r') {
                return Ok(read);
            }
            let mut kept = 0;
            for index in 0..read {
                let byte = to[index];
                to[kept] = if byte == b'\r' { b'\n' } else { byte };
                kept += usize::from(!(self.is_after_return && byte == b'\n'));
                self.is_after_return = byte == b'\r';
            }
            if kept > 0 || read == 0 {
                return Ok(kept);
            }
        }
    }
}
