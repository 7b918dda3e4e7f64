//! Saves a snapshot to a file so that no crash, kill or second saver can damage it, and reads it.
//!
//! A save writes a temporary file in the same folder, syncs it, and renames it. That file has a
//! random name, because two containers can have the same process ID. Its saver holds a lock on it,
//! which the system drops when the saver dies. So each save can remove the leftovers of dead ones,
//! and never waits for another process.
//!
//! Only that cleanup relies on locks. On a file system without them, the file is still whole.

#[cfg(all(test, unix, not(tollgate_loom)))]
mod tests;
mod turn;

use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use turn::Turn;

/// As many as Linux follows.
const MOST_LINKS: u32 = 40;
/// A try fails only if the name is taken, or if another saver removes the file before it is locked.
const MOST_TRIES: u32 = 100;
const RANDOM_DIGITS: usize = 8;
const SUFFIX: &str = ".new";
/// Tests fail between the writes, too.
const BYTES_PER_WRITE: usize = 1 << 20;
/// Enough for the start of any snapshot, from which a restore tells what the file is.
const FIRST_BYTES: u64 = 64;

/// Stands before each call to the disk. Tests let the call fail there, or kill the saver.
#[inline(always)]
fn disk() -> io::Result<()> {
    #[cfg(all(test, unix, not(tollgate_loom)))]
    tests::before_call()?;
    Ok(())
}

/// Returns the whole file, or only its first bytes if it does not begin with `magic`.
pub(crate) fn read_if_it_begins_with(magic: &[u8], path: &Path) -> io::Result<Vec<u8>> {
    disk()?;
    let file = File::open(path)?;
    disk()?;
    let length = file.metadata()?.len();
    let mut unread = file.take(length);
    let mut bytes = Vec::new();
    disk()?;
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
    disk()?;
    unread.read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Waits for this process's earlier saves to the path, and then takes the snapshot. So an older
/// snapshot never replaces a newer one.
pub(crate) fn save<B: AsRef<[u8]>>(path: &Path, snapshot: impl FnOnce() -> io::Result<B>) -> io::Result<()> {
    let target = Target::of(path)?;
    let _turn = Turn::wait_for(target.path());
    let snapshot = snapshot()?;
    // First, because the leftovers may have filled the disk.
    target.remove_leftovers();
    let (mut file, temporary) = target.create_temporary()?;
    let replaced = fill(&mut file, snapshot.as_ref()).and_then(|()| {
        disk()?;
        fs::rename(&temporary, target.path())
    });
    if replaced.is_err() {
        // If this fails too, the next save removes the file.
        let _ = disk().and_then(|()| fs::remove_file(&temporary));
        return replaced;
    }
    disk()?;
    File::open(&target.folder)?.sync_all()
}

fn fill(file: &mut File, bytes: &[u8]) -> io::Result<()> {
    for part in bytes.chunks(BYTES_PER_WRITE) {
        disk()?;
        file.write_all(part)?;
    }
    disk()?;
    file.sync_all()
}

/// The file that a save replaces, behind all symbolic links. It need not exist yet.
struct Target {
    folder: PathBuf,
    name: OsString,
}

impl Target {
    fn of(path: &Path) -> io::Result<Self> {
        // Here the system follows the links, and refuses those that another user has planted.
        match disk().and_then(|()| fs::metadata(path)) {
            Ok(found) if found.is_dir() => return Err(ErrorKind::IsADirectory.into()),
            Ok(found) if !found.is_file() => return Err(io::Error::other("not a regular file")),
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        let mut path = Path::new(".").join(path);
        for _ in 0..MOST_LINKS {
            match disk().and_then(|()| fs::read_link(&path)) {
                Ok(next) => path = path.with_file_name(next),
                Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::NotFound) => break,
                Err(error) => return Err(error),
            }
        }
        let (folder, name) = path.parent().zip(path.file_name()).ok_or(ErrorKind::NotFound)?;
        disk()?;
        Ok(Self { folder: fs::canonicalize(folder)?, name: name.to_owned() })
    }

    fn path(&self) -> PathBuf {
        self.folder.join(&self.name)
    }

    /// Returns an empty file that is locked until it is closed, and its path.
    fn create_temporary(&self) -> io::Result<(File, PathBuf)> {
        let mut options = File::options();
        options.write(true).create_new(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        for _ in 0..MOST_TRIES {
            // The children of a fork have the same RandomState.
            let random = RandomState::new().hash_one((std::process::id(), SystemTime::now())) as u32;
            let mut path = self.path().into_os_string();
            path.push(format!(".{random:0RANDOM_DIGITS$x}{SUFFIX}"));
            let file = match disk().and_then(|()| options.open(&path)) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => continue,
                opened => opened?,
            };
            // Until it is locked, another saver may take it for a leftover.
            let is_taken = try_lock(&file).is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
            disk()?;
            if !is_taken && fs::exists(&path)? {
                return Ok((file, path.into()));
            }
        }
        Err(io::Error::other("other savers keep removing the temporary file"))
    }

    fn is_temporary(&self, name: &OsStr) -> bool {
        let rest = name.as_encoded_bytes().strip_prefix(self.name.as_encoded_bytes());
        let digits = rest.and_then(|rest| rest.strip_prefix(b".")?.strip_suffix(SUFFIX.as_bytes()));
        digits.is_some_and(|digits| digits.len() == RANDOM_DIGITS && digits.iter().all(u8::is_ascii_hexdigit))
    }

    /// A save can do without this, so errors do not count.
    fn remove_leftovers(&self) {
        let Ok(entries) = disk().and_then(|()| fs::read_dir(&self.folder)) else { return };
        for entry in entries.map_while(Result::ok).filter(|entry| self.is_temporary(&entry.file_name())) {
            if entry.file_type().is_ok_and(|kind| kind.is_file()) {
                let _ = remove_if_unlocked(&entry.path());
            }
        }
    }
}

fn remove_if_unlocked(path: &Path) -> io::Result<()> {
    disk()?;
    // NFS locks only a file that is open for writing.
    let file = File::options().write(true).open(path)?;
    try_lock(&file)?;
    disk()?;
    fs::remove_file(path)
}

#[cfg(unix)]
fn try_lock(file: &File) -> io::Result<()> {
    disk()?;
    Ok(rustix::fs::flock(file, rustix::fs::FlockOperation::NonBlockingLockExclusive)?)
}

#[cfg(not(unix))]
fn try_lock(_: &File) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}
