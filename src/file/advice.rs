//! Adds to an error of the system what the operator should do. The error keeps its kind.
//!
//! The texts are short, because the C++ header has room for 160 bytes beside the path.

use super::is_unsupported;
use std::io::{Error, ErrorKind};

#[cfg(windows)]
const IN_USE: &str = "close other programs that use the file, or give this user access";

pub(super) fn for_create(error: Error) -> Error {
    let advice = match error.kind() {
        // A save creates no folder, because that would hide a volume that is not mounted.
        ErrorKind::NotFound => return for_missing_folder(error),
        ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => {
            "a save creates a second file; make the folder writable, and mount the folder instead of the file"
        }
        _ if is_unsupported(&error) => "this storage cannot create the file; save to another path",
        _ => return error,
    };
    advised(&error, advice)
}

pub(super) fn for_missing_folder(error: Error) -> Error {
    match error.kind() {
        ErrorKind::NotFound => advised(&error, "the folder does not exist; create or mount it"),
        _ => error,
    }
}

pub(super) fn for_rename(error: Error) -> Error {
    let advice = match error.kind() {
        #[cfg(windows)]
        _ if super::windows::may_be_in_use(&error) => IN_USE,
        ErrorKind::ResourceBusy | ErrorKind::CrossesDevices => {
            "a save cannot replace a mounted file; mount the folder instead"
        }
        ErrorKind::PermissionDenied => {
            "this user may not replace the file; save as its owner, or to another folder"
        }
        kind if kind == ErrorKind::AlreadyExists || is_unsupported(&error) => {
            "this storage cannot rename one file over another; save to other storage"
        }
        _ => return error,
    };
    advised(&error, advice)
}

pub(super) fn for_read(error: Error) -> Error {
    match error.kind() {
        #[cfg(windows)]
        _ if super::windows::may_be_in_use(&error) => advised(&error, IN_USE),
        ErrorKind::PermissionDenied => advised(&error, "give this user the file, and access to its folder"),
        _ => error,
    }
}

fn advised(error: &Error, advice: &str) -> Error {
    Error::new(error.kind(), format!("{error}: {advice}"))
}
