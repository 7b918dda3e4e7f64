//! Saves a snapshot to a file so that no crash, kill or second saver can damage it, and reads it.
//!
//! A save writes a temporary file in the same folder, syncs it, and renames it. That file has a
//! random name, because two containers can have the same process ID.
//!
//! Each save first removes the temporary files that it does not find locked, as leftovers of killed
//! savers. But a lock is only a hint: the storage may have none, or hide those of other hosts. So a
//! save that loses its file writes a second one, which the others spare for an hour. No save waits
//! for another process, except briefly on Windows: see windows.rs.
//!
//! The storage must be able to create, write and rename a file. A save does without any other call
//! that the storage lacks.

mod advice;
mod shared_list;
mod stamp;
#[cfg(all(test, unix, not(tollgate_loom)))]
mod tests;
mod turn;
#[cfg(windows)]
mod windows;
#[cfg(all(test, windows))]
mod windows_tests;

pub(crate) use stamp::Stamp;

use crate::sync::next_serial;
use std::ffi::{OsStr, OsString};
use std::fs::{self, DirEntry, File};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
#[cfg(all(test, unix, not(tollgate_loom)))]
use tests::before_call as disk;
use turn::Turn;
#[cfg(windows)]
use windows::{open_folder, retry_while_in_use};

/// As many as Linux follows.
const MOST_LINKS: u32 = 40;
/// A try fails only if the random name is taken.
const MOST_TRIES: u32 = 100;
const RANDOM_DIGITS: usize = 8;
const FIRST_SUFFIX: &str = ".new";
const SECOND_SUFFIX: &str = ".2nd";
/// Far longer than a sync takes, and than the clocks of two hosts differ.
const SECOND_FILE_SPARED: Duration = Duration::from_hours(1);
/// Tests fail between the writes, too.
const BYTES_PER_WRITE: usize = 1 << 20;
/// Enough for the start of any snapshot, from which a restore tells what the file is.
const FIRST_BYTES: u64 = 64;

/// Stands before each call to the disk. Tests let the call fail there, or kill the saver.
#[cfg(not(all(test, unix, not(tollgate_loom))))]
#[inline(always)]
fn disk(_call: &str) -> io::Result<()> {
    Ok(())
}

/// Runs `call` once. Only on Windows can another program's open file make it fail.
#[cfg(not(windows))]
fn retry_while_in_use<T>(call: impl Fn() -> io::Result<T>) -> io::Result<T> {
    call()
}

#[cfg(not(windows))]
fn open_folder(folder: &Path) -> io::Result<File> {
    File::open(folder)
}

/// Reads a file like [`read_if_it_begins_with`]. Returns `None` if nothing has been saved there
/// yet.
///
/// A missing folder is an error, because it may be a volume that is not mounted, and has the file.
pub(crate) fn read_if_saved(magic: &[u8], path: &Path) -> io::Result<Option<Vec<u8>>> {
    match read_if_it_begins_with(magic, path) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let folder = Target::of(path)?.folder;
            fs::metadata(folder).map(|_| None).map_err(advice::for_missing_folder)
        }
        read => read.map(Some),
    }
}

/// Returns the whole file, or only its first bytes if it does not begin with `magic`.
pub(crate) fn read_if_it_begins_with(magic: &[u8], path: &Path) -> io::Result<Vec<u8>> {
    let file =
        disk("open").and_then(|()| retry_while_in_use(|| File::open(path))).map_err(advice::for_read)?;
    disk("stat")?;
    let length = file.metadata()?.len();
    let mut unread = file.take(length);
    let mut bytes = Vec::new();
    disk("read")?;
    unread.by_ref().take(FIRST_BYTES).read_to_end(&mut bytes)?;
    if !bytes.starts_with(magic) {
        return Ok(bytes);
    }
    if !usize::try_from(unread.limit()).is_ok_and(|rest| bytes.try_reserve_exact(rest).is_ok()) {
        return Err(io::Error::new(
            ErrorKind::OutOfMemory,
            format!("not enough memory for its {length} bytes"),
        ));
    }
    disk("read")?;
    unread.read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Waits for this process's earlier saves to the path, and then takes the snapshot. So an older
/// snapshot never replaces a newer one.
pub(crate) fn save<B: AsRef<[u8]>>(path: &Path, snapshot: impl FnOnce() -> io::Result<B>) -> io::Result<()> {
    let target = Target::of(path)?;
    let _turn = Turn::wait_for(target.path());
    let serial = next_serial();
    write(&target, snapshot()?.as_ref(), serial)
}

/// Writes a snapshot that was taken earlier. Fails if this process has written a newer one to the
/// path meanwhile.
#[cfg_attr(any(not(feature = "ffi"), tollgate_loom), allow(dead_code, reason = "only C holds snapshots"))]
pub(crate) fn save_held(path: &Path, snapshot: &[u8], stamp: &Stamp) -> io::Result<()> {
    let target = Target::of(path)?;
    let _turn = Turn::wait_for(target.path());
    if stamp.is_older_than(&target.path()) {
        return Err(io::Error::other("this process has written a newer snapshot there; that one stays"));
    }
    write(&target, snapshot, stamp.serial)
}

/// Replaces the file with the snapshot that has this serial number. The caller must have the turn.
fn write(target: &Target, snapshot: &[u8], serial: u64) -> io::Result<()> {
    // First, because the leftovers may have filled the disk.
    target.remove_leftovers();
    match target.replace(snapshot, FIRST_SUFFIX) {
        Err(error) if is_removed(&error) => target.replace(snapshot, SECOND_SUFFIX)?,
        replaced => replaced?,
    }
    stamp::note_written(serial, &target.path());
    match disk("sync folder").and_then(|()| open_folder(&target.folder)?.sync_all()) {
        // A folder can be writable but not readable.
        Err(error) if is_unsupported(&error) || error.kind() == ErrorKind::PermissionDenied => Ok(()),
        synced => synced,
    }
}

/// Whether the storage lacks the call, as opposed to having failed in it.
fn is_unsupported(error: &io::Error) -> bool {
    // On macOS, ENOTSUP differs from the EOPNOTSUPP that std knows. And a sync is an fcntl there,
    // which some storage answers with ENOTTY.
    #[cfg(unix)]
    if let Some(rustix::io::Errno::NOTSUP | rustix::io::Errno::NOTTY) =
        rustix::io::Errno::from_io_error(error)
    {
        return true;
    }
    #[cfg(windows)]
    if windows::is_unsupported(error) {
        return true;
    }
    matches!(error.kind(), ErrorKind::Unsupported | ErrorKind::InvalidInput)
}

/// On NFS, an open file goes stale when another host removes it.
fn is_removed(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::StaleNetworkFileHandle)
}

/// Closes the file, because some storage writes it only then, or renames no open file.
fn fill(mut file: File, path: &Path, bytes: &[u8]) -> io::Result<()> {
    for part in bytes.chunks(BYTES_PER_WRITE) {
        disk("write")?;
        file.write_all(part)?;
    }
    match disk("sync").and_then(|()| file.sync_all()) {
        Err(error) if is_unsupported(&error) => {}
        synced => synced?,
    }
    drop(file);
    // Without a sync, only the close reports a failed write, and std ignores that.
    disk("stat")?;
    if retry_while_in_use(|| fs::metadata(path))?.len() != bytes.len() as u64 {
        return Err(io::Error::other("the storage has lost a part of the new file; check its free space"));
    }
    Ok(())
}

/// Returns the path to which a symbolic link leads, or `None` for another kind of file. It asks for
/// the kind first, because each system has its own errors for reading a link that is none.
fn follow_link(path: &Path) -> io::Result<Option<PathBuf>> {
    if !retry_while_in_use(|| fs::symlink_metadata(path))?.is_symlink() {
        return Ok(None);
    }
    Ok(Some(path.with_file_name(fs::read_link(path)?)))
}

/// The file that a save replaces, behind all symbolic links. It need not exist yet.
struct Target {
    folder: PathBuf,
    name: OsString,
}

impl Target {
    fn of(path: &Path) -> io::Result<Self> {
        // Here the system follows the links, and refuses those that another user has planted.
        match disk("stat").and_then(|()| retry_while_in_use(|| fs::metadata(path))) {
            Ok(found) if found.is_dir() => return Err(ErrorKind::IsADirectory.into()),
            Ok(found) if !found.is_file() => return Err(io::Error::other("not a regular file")),
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        let mut path = Path::new(".").join(path);
        for _ in 0..MOST_LINKS {
            match disk("read link").and_then(|()| follow_link(&path)) {
                Ok(Some(next)) => path = next,
                Ok(None) => break,
                Err(error) if is_unsupported(&error) || error.kind() == ErrorKind::NotFound => break,
                Err(error) => return Err(error),
            }
        }
        let (folder, name) = path.parent().zip(path.file_name()).ok_or(ErrorKind::NotFound)?;
        // This only lets two spellings of a path share their turns. It needs access to each parent.
        let resolved = disk("resolve").and_then(|()| fs::canonicalize(folder));
        Ok(Self { folder: resolved.unwrap_or_else(|_| folder.to_owned()), name: name.to_owned() })
    }

    fn path(&self) -> PathBuf {
        self.folder.join(&self.name)
    }

    fn replace(&self, bytes: &[u8], suffix: &str) -> io::Result<()> {
        let (file, temporary) = self.create_temporary(suffix).map_err(advice::for_create)?;
        let _ = try_lock(&file);
        // The storage may have no owners, and a container may forbid the change.
        #[cfg(unix)]
        let _ = self.hand_over(&file, &temporary);
        let replaced = fill(file, &temporary, bytes).and_then(|()| {
            let rename = || fs::rename(&temporary, self.path());
            disk("rename").and_then(|()| retry_while_in_use(rename)).map_err(advice::for_rename)
        });
        if replaced.is_err() {
            // If this fails too, a later save removes the file.
            let _ = disk("remove").and_then(|()| fs::remove_file(&temporary));
        }
        replaced
    }

    /// Root gives its new file to the owner of the old one, or else of the folder. Other users do
    /// not even try, because a sandbox may kill them for that call.
    #[cfg(unix)]
    fn hand_over(&self, file: &File, path: &Path) -> io::Result<()> {
        use std::os::unix::fs::{MetadataExt, fchown};
        const ROOT: u32 = 0;
        disk("stat")?;
        let old = fs::metadata(self.path()).or_else(|_| fs::metadata(&self.folder))?;
        let new = file.metadata()?;
        if old.uid() == ROOT || new.uid() != ROOT {
            return Ok(());
        }
        disk("chown")?;
        fchown(file, Some(old.uid()), Some(old.gid()))?;
        // In a container, root may have no rights to the files of others. Then it keeps its own.
        self.check_access(file, path).or_else(|_| fchown(file, Some(ROOT), Some(new.gid())))
    }

    /// Fails if this process could not read or rename a file that it has given away.
    #[cfg(unix)]
    fn check_access(&self, file: &File, path: &Path) -> io::Result<()> {
        use std::os::unix::fs::MetadataExt;
        const STICKY: u32 = 0o1000;
        disk("open").and_then(|()| File::open(path))?;
        if fs::metadata(&self.folder)?.mode() & STICKY != 0 {
            // In such a folder, a rename takes the same right as a change of the mode.
            disk("chmod")?;
            file.set_permissions(file.metadata()?.permissions())?;
        }
        Ok(())
    }

    fn create_temporary(&self, suffix: &str) -> io::Result<(File, PathBuf)> {
        let mut options = File::options();
        options.write(true).create_new(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        #[cfg(windows)]
        windows::forbid_removal(&mut options);
        for _ in 0..MOST_TRIES {
            // The children of a fork have the same RandomState.
            let random = RandomState::new().hash_one((std::process::id(), SystemTime::now())) as u32;
            let mut path = self.path().into_os_string();
            path.push(format!(".{random:0RANDOM_DIGITS$x}{suffix}"));
            match disk("create").and_then(|()| options.open(&path)) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
                opened => return Ok((opened?, path.into())),
            }
        }
        Err(io::Error::other("each name for a temporary file is taken"))
    }

    fn is_temporary(&self, name: &OsStr, suffix: &str) -> bool {
        let rest = name.as_encoded_bytes().strip_prefix(self.name.as_encoded_bytes());
        let digits = rest.and_then(|rest| rest.strip_prefix(b".")?.strip_suffix(suffix.as_bytes()));
        digits.is_some_and(|digits| digits.len() == RANDOM_DIGITS && digits.iter().all(u8::is_ascii_hexdigit))
    }

    fn is_leftover(&self, entry: &DirEntry) -> bool {
        let name = entry.file_name();
        let may_go = self.is_temporary(&name, FIRST_SUFFIX)
            || self.is_temporary(&name, SECOND_SUFFIX) && age(entry) > Some(SECOND_FILE_SPARED);
        may_go && entry.file_type().is_ok_and(|kind| kind.is_file()) && !is_locked(&entry.path())
    }

    /// A save can do without this, so errors do not count.
    fn remove_leftovers(&self) {
        let Ok(entries) = disk("list").and_then(|()| fs::read_dir(&self.folder)) else { return };
        for entry in entries.map_while(Result::ok).filter(|entry| self.is_leftover(entry)) {
            let _ = disk("remove").and_then(|()| fs::remove_file(entry.path()));
        }
    }
}

/// The time since the last write.
fn age(entry: &DirEntry) -> Option<Duration> {
    disk("stat").and_then(|()| entry.metadata()?.modified()).ok()?.elapsed().ok()
}

fn is_locked(path: &Path) -> bool {
    // NFS locks only a file that is open for writing.
    let opened = disk("open").and_then(|()| File::options().write(true).open(path));
    opened.and_then(|file| try_lock(&file)).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
}

/// The system drops the lock when the file is closed, or when its saver dies.
#[cfg(unix)]
fn try_lock(file: &File) -> io::Result<()> {
    disk("lock")?;
    Ok(file.try_lock()?)
}

/// Windows needs no lock, because it refuses to remove a temporary file that is open.
#[cfg(not(unix))]
fn try_lock(_: &File) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}
