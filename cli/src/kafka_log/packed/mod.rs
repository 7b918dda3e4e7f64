//! The agent's files of packed producers (`*.tollgate`): the entries that did not fit into a
//! snapshot. A broker without the agent does not load them.
//!
//! The snapshot's [`Marker`] names a `file`, which may be the first of a `chain`.
//! docs/formats.md has the format.

mod block;
mod chain;
mod file;

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, thread};

use block::Version;
use chain::{Broken, Link};
use file::{Identity, PackedFile};

use super::producer_snapshot::{self, Fault, Marker, ProducerEntry, Snapshot};
use super::source::Buffered;
use super::{File, Finding, FindingKind};
use crate::text::thousands;

pub(super) const EXTENSION: &str = "tollgate";
/// How often the files are opened again, if the broker may be replacing them.
const RETRIES: u32 = 3;
const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// A folder that has changed within this time may belong to a running broker.
const RECENTLY: Duration = Duration::from_secs(10);

/// The entries of a file in memory, for the snapshot with this offset and this ID in its marker.
/// Those of its base are left out.
pub fn parse(bytes: &[u8], offset: u64, id: u32) -> Result<Vec<ProducerEntry>, Fault> {
    let link = Link { path: PathBuf::new(), file: PackedFile::open(bytes, Identity { offset, id })? };
    let mut entries = Vec::new();
    chain::walk(&mut [link], |entry| entries.push(entry)).map_err(|broken| broken.fault)?;
    Ok(entries)
}

/// A file of version 1 is of no use without its snapshot. A later one may be a base.
pub fn needs_snapshot(path: &Path) -> bool {
    let opened = chain::open_regular(path).ok().and_then(|file| Buffered::new(file).ok());
    opened.is_some_and(|mut bytes| file::version(&mut bytes) == Ok(Version::One))
}

/// Calls `each` for the packed entries of a snapshot. The snapshot may have some of their IDs, too,
/// and then its entries count.
pub fn read(snapshot: &File, marker: Marker, each: impl FnMut(ProducerEntry)) -> Result<(), Finding> {
    // The agent always writes ASCII digits, whatever those of the snapshot are.
    let own = snapshot.path.with_file_name(format!("{:020}.{EXTENSION}", snapshot.offset));
    let read = open(&own, Identity { offset: snapshot.offset, id: marker.file_id })
        .and_then(|mut chain| chain::walk(&mut chain, each));
    read.map_err(|broken| {
        if broken.is_absent() && !still_has(snapshot, marker) {
            return replaced(own, marker);
        }
        finding(broken, &own, marker)
    })
}

fn open(own: &Path, identity: Identity) -> Result<Vec<Link<fs::File>>, Broken> {
    for _ in 0..RETRIES {
        match chain::open(own, identity) {
            Err(broken) if broken.is_absent() && has_folder_changed(own) => thread::sleep(RETRY_PAUSE),
            opened => return opened,
        }
    }
    chain::open(own, identity)
}

fn has_folder_changed(file: &Path) -> bool {
    let changed = file.parent().and_then(|folder| fs::metadata(folder).ok()?.modified().ok());
    changed.is_some_and(|at| at.elapsed().unwrap_or_default() < RECENTLY)
}

fn still_has(snapshot: &File, marker: Marker) -> bool {
    producer_snapshot::read(&snapshot.path, |_| {}) == Ok(Some(Snapshot { marker: Some(marker) }))
}

fn replaced(path: PathBuf, marker: Marker) -> Finding {
    let text = format!(
        "The broker replaced or deleted this file and its snapshot while the tool read them. Its packed entries \
         ({}) are not counted. Run the command again.",
        thousands(marker.entries.into())
    );
    Finding { path, offset: None, kind: FindingKind::ReplacedPackedFile, skipped_bytes: 0, text }
}

fn finding(Broken { path, fault: (kind, at, why) }: Broken, own: &Path, marker: Marker) -> Finding {
    let whose = match own.file_name().filter(|_| path != own) {
        Some(name) => format!("It is a base of {}, whose", name.display()),
        None => "Its".to_owned(),
    };
    let start = match kind {
        FindingKind::Unreadable | FindingKind::UnknownPackedFileVersion => {
            "If the agent can't read the file either, a restart"
        }
        _ => "A restart with the agent",
    };
    let has_place = !matches!(kind, FindingKind::Unreadable | FindingKind::MissingPackedFile);
    Finding {
        offset: has_place.then_some(at),
        kind,
        skipped_bytes: fs::metadata(&path).map_or(0, |file| file.len()),
        text: format!(
            "{why} {whose} packed entries ({}) count only if the log still has their batches. {start} replays \
             the log to find them.",
            thousands(marker.entries.into())
        ),
        path,
    }
}
