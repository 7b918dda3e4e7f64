//! Keeps a snapshot that a caller has held for a while from replacing a newer one.
//!
//! In C and C++, a caller can take a snapshot and write it later. Such a snapshot has a [`Stamp`].
//! Each save notes its path in all older stamps, and a snapshot is not written to a path that its
//! stamp lists. The notes go with the stamp, so nothing is kept while no snapshot is held.

#![cfg_attr(any(not(feature = "ffi"), tollgate_loom), allow(dead_code, reason = "only C holds snapshots"))]

use super::shared_list::SharedList;
use crate::sync::next_serial;
use std::path::{Path, PathBuf};

static HELD: SharedList<Held> = SharedList::new();

/// A snapshot that a caller holds.
#[derive(Clone)]
struct Held {
    serial: u64,
    /// The files into which this process has written a newer snapshot.
    newer_files: Vec<PathBuf>,
}

/// The place of a snapshot in the order of all snapshots of this process.
pub(crate) struct Stamp {
    pub(super) serial: u64,
}

impl Stamp {
    /// Returns the stamp for a snapshot that is about to be taken.
    pub(crate) fn new() -> Self {
        let serial = next_serial();
        HELD.change(|all| all.push(Held { serial, newer_files: Vec::new() }));
        Self { serial }
    }

    pub(super) fn is_older_than(&self, file: &PathBuf) -> bool {
        HELD.any(|held| held.serial == self.serial && held.newer_files.contains(file))
    }
}

impl Drop for Stamp {
    fn drop(&mut self) {
        HELD.change(|all| all.retain(|held| held.serial != self.serial));
    }
}

/// Notes in all older stamps that `file` has the snapshot with this serial number.
pub(super) fn note_written(serial: u64, file: &Path) {
    let lacks_note = |held: &Held| held.serial < serial && held.newer_files.iter().all(|noted| noted != file);
    if HELD.any(lacks_note) {
        HELD.change(|all| {
            for held in all.iter_mut().filter(|held| lacks_note(held)) {
                held.newer_files.push(file.to_owned());
            }
        });
    }
}
