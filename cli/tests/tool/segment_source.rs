//! The file behind a segment: how much of it is read, and what happens if it grows or shrinks
//! meanwhile, or if the disk fails.

use crate::common::batch::Batch;
use crate::common::seen::{REAL, walk, walk_source};
use std::cell::Cell;
use std::io;
use tollgate_cli::kafka_log::{FindingKind, Source};

/// Counts the bytes that are read.
struct Counted<'a> {
    bytes: &'a [u8],
    read: &'a Cell<u64>,
}

impl Source for Counted<'_> {
    fn length(&self) -> io::Result<u64> {
        self.bytes.length()
    }

    fn read_at(&self, position: u64, to: &mut [u8]) -> io::Result<usize> {
        let read = self.bytes.read_at(position, to)?;
        self.read.set(self.read.get() + read as u64);
        Ok(read)
    }
}

/// A batch header with a wrong checksum. Its length reaches almost to the end of a file of `length`
/// bytes, where no batch follows.
fn greedy(position: usize, length: usize) -> Vec<u8> {
    let mut bytes = Batch::new(position as i64, 0).bytes();
    let reach = length.saturating_sub(position + 12 + 7).max(49);
    bytes[8..12].copy_from_slice(&(reach as u32).to_be_bytes());
    bytes
}

#[test]
fn a_file_made_to_be_slow_is_given_up_in_time() {
    let length = 61 * 60_000;
    let mut headers = Vec::new();
    while headers.len() < length {
        headers.extend(greedy(headers.len(), length));
    }
    // With good batches in between, the search for the next batch always succeeds.
    let mut mixed = Vec::new();
    while mixed.len() < length {
        mixed.extend(Batch::new(mixed.len() as i64, 0).bytes());
        mixed.extend(greedy(mixed.len(), length));
    }
    for bytes in [&headers, &mixed] {
        for check_crc in [false, true] {
            let read = Cell::new(0);
            let seen = walk_source(Counted { bytes, read: &read }, check_crc);
            assert!(read.get() <= 16 * bytes.len() as u64, "{} of {}", read.get(), bytes.len());
            let last = seen.findings.last().unwrap();
            assert!(last.text.contains("took too long"), "{last:?}");
        }
    }
}

#[test]
fn records_are_not_read_where_batches_are_large() {
    let bytes: Vec<u8> = (0..40).flat_map(|i| Batch::new(i, 1_000_000).bytes()).collect();
    let read = Cell::new(0);
    let seen = walk_source(Counted { bytes: &bytes, read: &read }, false);
    assert_eq!((seen.batches.len(), seen.findings.len()), (40, 0));
    assert!(read.get() < bytes.len() as u64 / 15, "{} of {}", read.get(), bytes.len());
    assert_eq!(walk(&bytes, true), seen);
}

/// The file of a live broker. Its length was `then` when it was opened, and is `now` by now.
struct Live<'a> {
    bytes: &'a [u8],
    then: usize,
    now: usize,
    /// How often the old length is returned. The broker stops writing after seven times.
    looks: u32,
    asked: Cell<u32>,
}

impl Source for Live<'_> {
    fn length(&self) -> io::Result<u64> {
        self.asked.set(self.asked.get() + 1);
        Ok(if self.asked.get() <= self.looks { self.then } else { self.now } as u64)
    }

    fn read_at(&self, position: u64, to: &mut [u8]) -> io::Result<usize> {
        (&self.bytes[..self.now]).read_at(position, to)
    }

    fn wait(&self) -> bool {
        self.asked.get() < 7
    }
}

#[test]
fn a_batch_that_a_live_broker_was_writing_is_no_finding() {
    for then in 848..946 {
        let live = |now| Live { bytes: REAL, then, now, looks: 1, asked: Cell::new(0) };
        let seen = walk_source(live(946), true);
        assert_eq!((seen.batches.len(), &seen.findings[..]), (9, &[][..]), "{then}");
        // If the file stays like that, it is a finding. But an offset begins with zeros, which
        // could also be preallocated space.
        if then < 855 {
            continue;
        }
        assert_eq!(walk_source(live(then), true).findings[0].kind, FindingKind::HalfWritten, "{then}");
    }
}

#[test]
fn a_file_cut_while_it_is_read_ends_where_it_ends() {
    for now in 0..946 {
        let seen = walk_source(Live { bytes: REAL, then: 946, now, looks: 1, asked: Cell::new(0) }, false);
        assert_eq!(seen, walk(&REAL[..now], false), "{now}");
    }
}

/// The write of a large batch becomes visible in pieces.
#[test]
fn a_half_written_batch_is_read_again() {
    for (looks, findings) in [(1, 0), (4, 0), (6, 0), (9, 1)] {
        let seen = walk_source(Live { bytes: REAL, then: 900, now: 946, looks, asked: Cell::new(0) }, true);
        assert_eq!((seen.batches.len(), seen.findings.len()), (9, findings), "{looks}: {seen:?}");
    }
}

/// A file with reserved space. The broker has written `then` bytes at the first read of its start,
/// and all of them once `is_done` is set: by that read, or else by a wait.
struct Reserved<'a> {
    bytes: &'a [u8],
    then: usize,
    needs_wait: bool,
    is_done: Cell<bool>,
}

impl Source for Reserved<'_> {
    fn length(&self) -> io::Result<u64> {
        Ok(1 << 20)
    }

    fn read_at(&self, position: u64, to: &mut [u8]) -> io::Result<usize> {
        let written = if self.is_done.get() { self.bytes } else { &self.bytes[..self.then] };
        if position == 0 && !self.needs_wait {
            self.is_done.set(true);
        }
        let length = (self.length()?.saturating_sub(position) as usize).min(to.len());
        to[..length].fill(0);
        written.read_at(position, &mut to[..length])?;
        Ok(length)
    }

    fn wait(&self) -> bool {
        !self.is_done.replace(true)
    }
}

#[test]
fn batches_that_a_live_broker_writes_over_reserved_zeros_are_no_damage() {
    let bytes: Vec<u8> = (0..1_000).flat_map(|offset| Batch::new(offset, 39).bytes()).collect();
    for then in 200..=300 {
        for (needs_wait, check_crc) in [(false, false), (false, true), (true, false), (true, true)] {
            let file = Reserved { bytes: &bytes, then, needs_wait, is_done: Cell::new(false) };
            let seen = walk_source(file, check_crc);
            assert!(seen.findings.iter().all(|it| !it.kind.is_skip()), "{then}: {:?}", seen.findings);
            assert_eq!(seen.positions()[..2], [0, 100], "{then}");
        }
    }
}

#[test]
fn half_a_batch_before_reserved_zeros_is_damage_if_it_stays() {
    let file = Reserved { bytes: &REAL[..920], then: 920, needs_wait: true, is_done: Cell::new(false) };
    let seen = walk_source(file, true);
    assert_eq!((seen.batches.len(), seen.findings[0].kind), (9, FindingKind::DamagedBatch));
}

#[test]
fn a_read_error_is_reported_with_the_skipped_bytes() {
    struct Bad;
    impl Source for Bad {
        fn length(&self) -> io::Result<u64> {
            Ok(1 << 20)
        }
        fn read_at(&self, position: u64, to: &mut [u8]) -> io::Result<usize> {
            // The system first returns the data before the bad place.
            match REAL.read_at(position, to)? {
                0 => Err(io::Error::other("input/output error")),
                read => Ok(read),
            }
        }
    }
    let seen = walk_source(Bad, false);
    assert_eq!(seen.batches.len(), 10);
    let [finding] = &seen.findings[..] else { panic!("{seen:?}") };
    assert_eq!((finding.kind, finding.offset), (FindingKind::Unreadable, Some(946)));
    assert_eq!(
        finding.text,
        "The file can't be read from here on: input/output error (1,047,630 bytes skipped)."
    );
}
