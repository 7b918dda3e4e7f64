//! Reads what a Kafka broker keeps in its log directories: the headers of record batches, and
//! producer snapshots. [`LogDirectory`] lists the files, [`Segment`] reads a `*.log`,
//! [`producer_snapshot`] a `*.snapshot`, and [`packed`] the agent's `*.tollgate` beside it.
//! [`records`] opens a batch, which only those of the [`transaction_log`] need.
//!
//! Files are only read, and the broker may run meanwhile. Damage never ends the reading: it is
//! reported as a [`Finding`], and reading goes on at the next good batch.
//!
//! Formats: batches since Kafka 0.11 (magic 2), and snapshots of version 1, the only one so far.
//! Older messages are counted and skipped.

mod batch;
mod compression;
mod cursor;
mod directory;
mod old_format;
pub mod packed;
pub mod producer_snapshot;
pub mod records;
mod segment;
mod source;
mod swap;
pub mod transaction_log;
mod varint;

pub use batch::{BatchHeader, HEADER_BYTES};
pub use directory::{LogDirectory, PartitionFiles};
pub use segment::{Item, Segment};
pub use source::Source;

use std::path::{Path, PathBuf};

use serde::Serialize;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct File {
    /// The offset in its name.
    pub offset: u64,
    pub path: PathBuf,
    /// Its length when it was listed. The last segment grows while the broker runs.
    pub bytes: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// Messages from before Kafka 0.11, which have no producer IDs.
    OldFormat,
    DamagedBatch,
    /// The file ends within a batch.
    HalfWritten,
    /// Zeros up to the end: the broker made the file longer than its contents (`log.preallocate`).
    Preallocated,
    /// Compaction removed records.
    Compacted,
    DamagedSnapshot,
    UnknownSnapshotVersion,
    /// A snapshot names a file of the agent that is not there.
    MissingPackedFile,
    DamagedPackedFile,
    /// The agent's file is whole, but belongs to another snapshot.
    StalePackedFile,
    UnknownPackedFileVersion,
    /// The broker replaced or deleted a snapshot and its file while they were read.
    ReplacedPackedFile,
    /// Older segments are in remote storage (KIP-405).
    TieredStorage,
    /// Files that serve no clients, because the broker will delete them or does not use them yet.
    Leftover,
    /// The system refused to read it.
    Unreadable,
    /// A record of `__transaction_state` that is not about a transactional ID.
    UnknownKeyVersion,
    /// A later Kafka wrote this state of a transactional ID.
    UnknownValueVersion,
}

impl FindingKind {
    /// Something was not read that may have had producer IDs or transactional IDs.
    pub fn is_skip(self) -> bool {
        !matches!(self, Self::Compacted | Self::Preallocated | Self::Leftover | Self::UnknownKeyVersion)
    }
}

/// Something that was not read, or that explains the counts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// A file or a directory.
    pub path: PathBuf,
    /// Where in the file.
    pub offset: Option<u64>,
    pub kind: FindingKind,
    pub skipped_bytes: u64,
    /// A sentence without the path and the offset.
    pub text: String,
}

fn note(path: &Path, kind: FindingKind, text: &str) -> Finding {
    Finding { path: path.to_owned(), offset: None, kind, skipped_bytes: 0, text: text.to_owned() }
}
