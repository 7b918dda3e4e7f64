//! The bytes of a table as UTF-8 with one kind of line end.

use std::cell::Cell;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::rc::Rc;

use encoding_rs_io::DecodeReaderBytesBuilder;

/// The form of a table must show within this many bytes.
const START_BYTES: u64 = 8 << 10;

pub type Text = Box<dyn BufRead>;

/// Returns the text with `\n` as its line end, and a copy of its start. A byte order mark selects
/// the encoding. Without one, the bytes stay as they are.
pub fn open(source: Box<dyn Read>, bytes_read: Rc<Cell<u64>>) -> io::Result<(Text, String)> {
    let source = Counted { source, bytes_read };
    let source = DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(source);
    let (start, text) = peek(LineEnds { source, is_after_return: false })?;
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
