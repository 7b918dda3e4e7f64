//! The calls of a save that differ on Windows.
//!
//! Windows has no advisory locks. Instead, whoever opens a file says what others may do with it
//! meanwhile. That protects a temporary file while it is written. But it also lets any program that
//! reads a file, such as a virus scanner or a backup, block a rename for a moment.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::windows::fs::OpenOptionsExt;
use std::path::Path;
use std::time::Duration;

const FILE_SHARE_READ: u32 = 1;
const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;

const ERROR_INVALID_FUNCTION: i32 = 1;
const ERROR_ACCESS_DENIED: i32 = 5;
const ERROR_SHARING_VIOLATION: i32 = 32;
const ERROR_NOT_SUPPORTED: i32 = 50;
const ERROR_DELETE_PENDING: i32 = 303;

/// How often a call is repeated while its file is in use. The pauses double from 1 ms, so they take
/// two seconds in all.
const MAX_RETRIES: u32 = 11;

/// Keeps other savers from removing the file while it is open.
pub(super) fn forbid_removal(options: &mut OpenOptions) {
    options.share_mode(FILE_SHARE_READ);
}

/// Whether the storage lacks the call.
pub(super) fn is_unsupported(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(ERROR_INVALID_FUNCTION | ERROR_NOT_SUPPORTED))
}

/// Whether another program may have the file open. Windows often reports that like a missing
/// permission.
pub(super) fn may_be_in_use(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION | ERROR_DELETE_PENDING))
}

/// Runs `call`, and repeats it for up to two seconds while its file may be in use.
pub(super) fn retry_while_in_use<T>(call: impl Fn() -> io::Result<T>) -> io::Result<T> {
    for retry in 0..MAX_RETRIES {
        match call() {
            Err(error) if may_be_in_use(&error) => std::thread::sleep(Duration::from_millis(1 << retry)),
            done => return done,
        }
    }
    call()
}

/// Opens a folder so that it can be synced.
pub(super) fn open_folder(folder: &Path) -> io::Result<File> {
    File::options().write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(folder)
}
