//! Reads a file at any position, with a buffer.

use std::time::Duration;
use std::{fs, io};

/// Bytes that can be read at any position: a file, or memory in tests.
pub trait Source {
    /// The length as of now: the file of a running broker grows.
    fn length(&self) -> io::Result<u64>;

    /// Reads at most the length of `to`, and 0 bytes only at the end.
    fn read_at(&self, position: u64, to: &mut [u8]) -> io::Result<usize>;

    /// Waits until more of a write may be visible. Returns `false` if nobody is writing.
    fn wait(&self) -> bool {
        false
    }

    /// The first place from `position` on that may hold something else than zeros. The file system
    /// knows where a file has holes.
    fn data_from(&self, position: u64) -> Option<u64> {
        Some(position)
    }
}

impl Source for fs::File {
    fn length(&self) -> io::Result<u64> {
        Ok(self.metadata()?.len())
    }

    #[cfg(unix)]
    fn read_at(&self, position: u64, to: &mut [u8]) -> io::Result<usize> {
        std::os::unix::fs::FileExt::read_at(self, to, position)
    }

    #[cfg(windows)]
    fn read_at(&self, position: u64, to: &mut [u8]) -> io::Result<usize> {
        std::os::windows::fs::FileExt::seek_read(self, to, position)
    }

    fn wait(&self) -> bool {
        std::thread::sleep(Duration::from_millis(20));
        let changed = self.metadata().and_then(|file| file.modified());
        changed.is_ok_and(|at| at.elapsed().is_ok_and(|age| age < Duration::from_secs(10)))
    }

    #[cfg(target_os = "linux")]
    fn data_from(&self, position: u64) -> Option<u64> {
        use nix::unistd::{Whence, lseek};
        match lseek(self, position as i64, Whence::SeekData) {
            Ok(data) => Some(data as u64),
            Err(nix::errno::Errno::ENXIO) => None,
            // A file system without holes.
            Err(_) => Some(position),
        }
    }
}

impl Source for &[u8] {
    fn length(&self) -> io::Result<u64> {
        Ok(self.len() as u64)
    }

    fn read_at(&self, position: u64, to: &mut [u8]) -> io::Result<usize> {
        let rest = self.get(position as usize..).unwrap_or_default();
        let length = rest.len().min(to.len());
        to[..length].copy_from_slice(&rest[..length]);
        Ok(length)
    }
}

const BUFFER_BYTES: usize = 64 << 10;

pub(super) struct Buffered<S> {
    pub source: S,
    /// The length at the start. What a broker adds later is not read.
    pub end: u64,
    buffer: Vec<u8>,
    /// The place of the buffer's first byte.
    start: u64,
}

impl<S: Source> Buffered<S> {
    pub fn new(source: S) -> io::Result<Self> {
        Ok(Self { end: source.length()?, source, buffer: Vec::new(), start: 0 })
    }

    /// The bytes from `position` on: at least `least` of them, unless the end is nearer.
    pub fn at(&mut self, position: u64, least: usize) -> io::Result<&[u8]> {
        let held = self.start..=self.start + self.buffer.len() as u64;
        if !held.contains(&position) || !held.contains(&(position + least as u64)) {
            self.fill(position, least)?;
        }
        Ok(&self.buffer[(position - self.start) as usize..])
    }

    fn fill(&mut self, position: u64, least: usize) -> io::Result<()> {
        let wanted = self.end.saturating_sub(position).min(BUFFER_BYTES as u64) as usize;
        self.start = position;
        self.buffer.resize(wanted, 0);
        let mut filled = 0;
        while filled < wanted {
            match self.source.read_at(position + filled as u64, &mut self.buffer[filled..]) {
                Ok(0) => {
                    // The broker has cut the file meanwhile.
                    self.end = position + filled as u64;
                    break;
                }
                Ok(read) => filled += read,
                Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
                // The bytes before the bad place are enough. Another call will report the error if
                // it needs more.
                Err(_) if filled >= least => break,
                Err(e) => {
                    self.buffer.clear();
                    return Err(e);
                }
            }
        }
        self.buffer.truncate(filled);
        Ok(())
    }

    /// `length` bytes, or fewer if the end is nearer.
    pub fn copy(&mut self, position: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut copy = Vec::with_capacity(length);
        while copy.len() < length {
            let bytes = self.at(position + copy.len() as u64, 1)?;
            if bytes.is_empty() {
                break;
            }
            copy.extend_from_slice(&bytes[..bytes.len().min(length - copy.len())]);
        }
        Ok(copy)
    }

    /// The next read comes from the source.
    pub fn discard_buffer(&mut self) {
        self.buffer.clear();
    }

    pub fn ends_in_zeros(&self) -> bool {
        let mut last = [1; 16];
        let read = self.source.read_at(self.end.saturating_sub(last.len() as u64), &mut last);
        read.is_ok() && last == [0; 16]
    }

    /// CRC32C of `length` bytes; `None` if the end is nearer.
    pub fn crc(&mut self, mut position: u64, mut length: u64) -> io::Result<Option<u32>> {
        let mut crc = 0;
        while length > 0 {
            let bytes = self.at(position, 1)?;
            let bytes = &bytes[..bytes.len().min(length as usize)];
            if bytes.is_empty() {
                return Ok(None);
            }
            crc = crc32c::crc32c_append(crc, bytes);
            (position, length) = (position + bytes.len() as u64, length - bytes.len() as u64);
        }
        Ok(Some(crc))
    }

    pub fn is_zero_from(&mut self, mut position: u64) -> io::Result<bool> {
        while position < self.end {
            let Some(data) = self.source.data_from(position) else { return Ok(true) };
            position = data.max(position);
            let bytes = self.at(position, 1)?;
            if bytes.iter().any(|byte| *byte != 0) {
                return Ok(false);
            }
            position += bytes.len().max(1) as u64;
        }
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_is_short_only_at_the_end_of_the_file() {
        let bytes: Vec<u8> = (0..=250).cycle().take(3 * BUFFER_BYTES).collect();
        let mut buffered = Buffered::new(&bytes[..]).unwrap();
        let end = bytes.len();
        for place in [0, 1, BUFFER_BYTES - 30, end - 61, 5, end - 60, end - 1, end, end + 7] {
            let got = buffered.at(place as u64, 61).unwrap();
            let all = bytes.get(place..).unwrap_or_default();
            assert!(got.len() >= 61.min(all.len()) && all.starts_with(got), "{place}");
        }
        let length = end as u64;
        assert_eq!(buffered.crc(3, length - 3).unwrap(), Some(crc32c::crc32c(&bytes[3..])));
        assert_eq!(buffered.crc(3, length - 2).unwrap(), None);
    }
}
