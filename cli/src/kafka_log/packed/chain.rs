//! The files that together hold the packed entries of one snapshot: its own file, that file's base,
//! the base of the base, and so on. Each has only what differs from the next.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::EXTENSION;
use super::block::{Row, Version};
use super::file::{Identity, PackedFile, unreadable};
use crate::kafka_log::FindingKind;
use crate::kafka_log::producer_snapshot::{Fault, ProducerEntry};
use crate::kafka_log::source::Source;

/// What is wrong, and with which file.
pub(super) struct Broken {
    pub path: PathBuf,
    pub fault: Fault,
}

impl Broken {
    /// A running broker can cause this, if it replaces files while the tool opens them.
    pub fn is_absent(&self) -> bool {
        matches!(self.fault.0, FindingKind::MissingPackedFile | FindingKind::StalePackedFile)
    }
}

pub(super) struct Link<S> {
    pub path: PathBuf,
    pub file: PackedFile<S>,
}

impl<S: Source> Link<S> {
    fn next_row(&mut self) -> Result<Option<Row>, Broken> {
        self.file.next_row().map_err(|fault| Broken { path: self.path.clone(), fault })
    }
}

pub(super) fn open_regular(path: &Path) -> Result<fs::File, Fault> {
    let opened = fs::metadata(path).and_then(|it| {
        // Opening a pipe would wait forever.
        if it.is_file() { fs::File::open(path) } else { Err(io::Error::other("it is not a regular file")) }
    });
    opened.map_err(|e| match e.kind() {
        io::ErrorKind::NotFound => {
            (FindingKind::MissingPackedFile, 0, "The agent's file is missing.".to_owned())
        }
        _ => unreadable(&e),
    })
}

fn open_link(path: PathBuf, wanted: Identity) -> Result<Link<fs::File>, Broken> {
    match open_regular(&path).and_then(|file| PackedFile::open(file, wanted)) {
        Ok(file) => Ok(Link { path, file }),
        Err(fault) => Err(Broken { path, fault }),
    }
}

/// The agent renames a file when a later one takes its name. In this order, one of the two names
/// has it, even if that happens meanwhile.
fn find(own: &Path, wanted: Identity) -> Result<Link<fs::File>, Broken> {
    let Identity { offset, id } = wanted;
    open_link(own.with_file_name(format!("{offset:020}.{EXTENSION}")), wanted).or_else(|first| {
        let renamed = open_link(own.with_file_name(format!("{offset:020}-{id:08x}.{EXTENSION}")), wanted);
        renamed
            .map_err(|second| if second.fault.0 == FindingKind::MissingPackedFile { first } else { second })
    })
}

/// The files stay open, so they can still be read when the broker has replaced or deleted them.
pub(super) fn open(own: &Path, identity: Identity) -> Result<Vec<Link<fs::File>>, Broken> {
    let mut chain = vec![find(own, identity)?];
    while let Some(base) = chain.last().and_then(|link| link.file.header.base) {
        let link = find(own, base)?;
        if link.file.header.version == Version::One {
            let text = "The agent's file is stale: a file of version 1 is no base.".to_owned();
            return Err(Broken { path: link.path, fault: (FindingKind::StalePackedFile, 0, text) });
        }
        chain.push(link);
    }
    Ok(chain)
}

/// Checks all files before it gives out an entry, because a start uses all of them or none.
pub(super) fn walk(
    chain: &mut [Link<impl Source>],
    mut each: impl FnMut(ProducerEntry),
) -> Result<(), Broken> {
    for Link { path, file } in chain.iter_mut() {
        file.check().map_err(|fault| Broken { path: path.clone(), fault })?;
    }
    let own = &mut chain[0];
    if own.file.header.version == Version::One {
        while let Some(row) = own.next_row()? {
            each(row.entry);
        }
        return Ok(());
    }
    let snapshot_offset = own.file.header.identity.offset.cast_signed();
    merge(chain, |Row { entry, has_batch }| {
        let is_later = has_batch && entry.last_offset >= snapshot_offset;
        let is_tombstone = !has_batch && entry.timestamp_ms == 0;
        if !is_later && !is_tombstone {
            each(entry);
        }
    })
}

/// For each producer ID, gives out the row of the first file that has it.
fn merge(chain: &mut [Link<impl Source>], mut each: impl FnMut(Row)) -> Result<(), Broken> {
    let mut heads = chain.iter_mut().map(Link::next_row).collect::<Result<Vec<_>, _>>()?;
    let key = |index: usize, head: Option<Row>| head.map(|row| Reverse((row.entry.producer_id, index)));
    let mut lowest: BinaryHeap<_> =
        heads.iter().enumerate().filter_map(|(index, head)| key(index, *head)).collect();
    let mut last_id = None;
    while let Some(Reverse((id, index))) = lowest.pop() {
        if let Some(row) = heads[index].filter(|_| last_id != Some(id)) {
            each(row);
        }
        last_id = Some(id);
        heads[index] = chain[index].next_row()?;
        lowest.extend(key(index, heads[index]));
    }
    Ok(())
}
