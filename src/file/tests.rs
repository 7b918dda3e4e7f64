//! Lets each call to the disk fail in turn, and kills or overtakes the saver before each.

use super::{read_if_it_begins_with, save};
use crate::{KeyLimiter, LayeredBloomFilter, SnapshotError};
use rustix::io::Errno;
use std::cell::{Cell, RefCell};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, symlink};
use std::panic::{catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, SystemTime};

type Hook = Box<dyn FnMut() -> io::Result<()>>;

thread_local! {
    static BEFORE_CALL: RefCell<Option<Hook>> = const { RefCell::new(None) };
    static REFUSED: Cell<Option<(&'static str, Errno)>> = const { Cell::new(None) };
}

pub(super) fn before_call(call: &str) -> io::Result<()> {
    if let Some((_, answer)) = REFUSED.get().filter(|&(refused, _)| refused == call) {
        return Err(answer.into());
    }
    BEFORE_CALL.with_borrow_mut(|hook| hook.as_mut().map_or(Ok(()), |hook| hook()))
}

/// Runs `work` on storage that always gives this answer to one call.
fn refusing<T>(call: &'static str, answer: Errno, work: impl FnOnce() -> T) -> T {
    REFUSED.set(Some((call, answer)));
    let result = work();
    REFUSED.set(None);
    result
}

/// Runs `work`, and `hook` with the number of each of its calls to the disk. Returns their count,
/// too.
fn with_hook<T>(mut hook: impl FnMut(u32) -> io::Result<()> + 'static, work: impl FnOnce() -> T) -> (T, u32) {
    let (called, calls) = mpsc::channel();
    let mut numbers = 0..;
    BEFORE_CALL.set(Some(Box::new(move || {
        called.send(()).unwrap();
        hook(numbers.next().unwrap())
    })));
    let result = work();
    BEFORE_CALL.set(None);
    (result, calls.iter().count() as u32)
}

/// Has a link to a file with the snapshot 0, and the leftover of a killed save.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let folder = Self(std::env::temp_dir().join(format!("tollgate-{name}-{}", std::process::id())));
        fs::create_dir_all(folder.0.join("volume")).unwrap();
        symlink("volume/saved", folder.link()).unwrap();
        fs::write(folder.link(), snapshot(0)).unwrap();
        fs::write(folder.0.join("volume/saved.0123abcd.new"), "half").unwrap();
        folder
    }

    fn link(&self) -> PathBuf {
        self.0.join("link")
    }

    fn save(&self, number: u8) -> io::Result<()> {
        save(&self.link(), || Ok(snapshot(number)))
    }

    /// The number of the snapshot in the file, which must be whole.
    fn saved(&self) -> u8 {
        assert!(self.link().is_symlink());
        let bytes = fs::read(self.link()).unwrap();
        assert!(bytes == snapshot(bytes[0]), "the file is damaged");
        bytes[0]
    }

    fn leftovers(&self) -> usize {
        fs::read_dir(self.0.join("volume")).unwrap().count() - 1
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).unwrap();
    }
}

/// It takes two writes.
fn snapshot(number: u8) -> Vec<u8> {
    vec![number; super::BYTES_PER_WRITE + 1 + usize::from(number)]
}

fn calls_of_a_save(name: &str) -> u32 {
    let folder = Folder::new(name);
    let (saved, calls) = with_hook(|_| Ok(()), || folder.save(1));
    assert!(saved.is_ok() && calls > 12 && folder.leftovers() == 0);
    calls
}

#[test]
fn a_save_leaves_a_whole_file_whichever_call_fails() {
    let calls = calls_of_a_save("fails");
    for (first, last) in (0..calls).flat_map(|first| [(first, first), (first, u32::MAX)]) {
        let folder = Folder::new("fails");
        let fail = move |call| {
            if (first..=last).contains(&call) { Err(ErrorKind::StorageFull.into()) } else { Ok(()) }
        };
        match with_hook(fail, || folder.save(1)).0 {
            Ok(()) => assert_eq!(folder.saved(), 1, "call {first}"),
            Err(error) => {
                assert_eq!(error.kind(), ErrorKind::StorageFull, "call {first}");
                // The last call syncs the folder, after the rename.
                assert_eq!(folder.saved(), u8::from(first == calls - 1), "call {first}");
            }
        }
        assert!(folder.leftovers() <= 1, "call {first}");
        folder.save(2).unwrap();
        assert_eq!((folder.saved(), folder.leftovers()), (2, 0), "call {first}");
    }
}

/// A panic cleans up nothing on the disk, and closes the files as a kill does.
#[test]
fn savers_that_are_killed_anywhere_leave_a_whole_file_and_one_leftover() {
    let calls = calls_of_a_save("killed");
    let folder = Folder::new("killed");
    let mut newest = 0;
    for (number, last) in (1..).zip((0..calls).chain((0..calls).rev())) {
        let kill = move |call| if call == last { resume_unwind(Box::new(())) } else { Ok(()) };
        let _ = with_hook(kill, || catch_unwind(|| folder.save(number)));
        assert!([newest, number].contains(&folder.saved()) && folder.leftovers() <= 1, "call {last}");
        newest = folder.saved();
    }
    assert!(newest > 0);
}

/// The other saver stands for another process, so it does not wait for its turn.
#[test]
fn a_save_succeeds_wherever_another_process_cleans_up() {
    for stop in 0..calls_of_a_save("overtaken") {
        let folder = Folder::new("overtaken");
        let link = folder.link();
        let clean_up = move |call| {
            if call == stop {
                thread::scope(|scope| {
                    _ = scope.spawn(|| super::Target::of(&link).unwrap().remove_leftovers());
                });
            }
            Ok(())
        };
        with_hook(clean_up, || folder.save(1)).0.unwrap();
        assert_eq!((folder.saved(), folder.leftovers()), (1, 0), "call {stop}");
    }
}

#[test]
fn a_save_succeeds_although_a_host_that_sees_no_lock_keeps_cleaning_up() {
    for first in 0..calls_of_a_save("hosts") {
        let folder = Folder::new("hosts");
        let target = super::Target::of(&folder.link()).unwrap();
        let clean_up = move |call| {
            if call >= first {
                let other_host = || refusing("lock", Errno::NOLCK, || target.remove_leftovers());
                thread::scope(|scope| _ = scope.spawn(other_host));
            }
            Ok(())
        };
        with_hook(clean_up, || folder.save(1)).0.unwrap();
        assert_eq!((folder.saved(), folder.leftovers()), (1, 0), "call {first}");
    }
}

#[test]
fn a_leftover_goes_even_if_it_cannot_be_locked_or_opened() {
    for (call, answer) in [("lock", Errno::NOLCK), ("lock", Errno::NOSYS), ("open", Errno::ACCESS)] {
        let folder = Folder::new("unlocked");
        refusing(call, answer, || folder.save(1)).unwrap();
        assert_eq!((folder.saved(), folder.leftovers()), (1, 0), "{call}: {answer}");
    }
}

#[test]
fn a_save_spares_a_locked_file_and_for_an_hour_a_second_one() {
    let folder = Folder::new("spared");
    let [first, second] = ["new", "2nd"]
        .map(|end| File::create(folder.0.join(format!("volume/saved.0123abcd.{end}"))).unwrap());
    super::try_lock(&first).unwrap();
    for (minutes, left) in [(59, 2), (61, 1)] {
        second.set_modified(SystemTime::now() - Duration::from_mins(minutes)).unwrap();
        folder.save(1).unwrap();
        assert_eq!(folder.leftovers(), left, "after {minutes} minutes");
    }
}

#[test]
fn a_save_does_without_the_calls_that_the_storage_lacks() {
    let calls = ["read link", "resolve", "list", "lock", "remove", "sync", "sync folder"];
    let answers = [Errno::NOSYS, Errno::NOTSUP, Errno::OPNOTSUPP, Errno::INVAL, Errno::NOTTY];
    let lacking = calls.into_iter().flat_map(|call| answers.map(|answer| (call, answer)));
    let forbidden = ["resolve", "list", "sync folder"].map(|call| (call, Errno::ACCESS));
    for (call, answer) in lacking.chain(forbidden) {
        let folder = Folder::new("lacks");
        let saved = refusing(call, answer, || save(&folder.0.join("volume/saved"), || Ok(snapshot(1))));
        assert!(saved.is_ok() && folder.saved() == 1, "{call}: {saved:?}");
    }
}

#[test]
fn a_failed_sync_keeps_the_old_file() {
    let folder = Folder::new("sync");
    for answer in [Errno::IO, Errno::ACCESS, Errno::DQUOT] {
        assert!(refusing("sync", answer, || folder.save(1)).is_err(), "{answer}");
        assert_eq!((folder.saved(), folder.leftovers()), (0, 0), "{answer}");
    }
}

#[test]
fn a_write_that_is_lost_without_an_error_keeps_the_old_file() {
    let folder = Folder::new("lost");
    let volume = folder.0.join("volume");
    let cut = move |_| {
        let paths = fs::read_dir(&volume)?.map(|entry| entry.unwrap().path());
        paths.filter(|path| path.extension().is_some()).try_for_each(|path| fs::write(path, "cut"))
    };
    let error = with_hook(cut, || folder.save(1)).0.unwrap_err();
    assert!(error.to_string().contains("lost a part"), "{error}");
    assert_eq!((folder.saved(), folder.leftovers()), (0, 0));
}

#[test]
fn an_error_keeps_its_kind_and_says_what_to_do() {
    let folder = Folder::new("advice");
    for (call, answer, advice) in [
        ("create", Errno::ROFS, "mount the folder"),
        ("create", Errno::ACCESS, "make the folder writable"),
        ("create", Errno::NOTSUP, "another path"),
        ("rename", Errno::BUSY, "mount the folder"),
        ("rename", Errno::XDEV, "mount the folder"),
        ("rename", Errno::PERM, "as its owner"),
        ("rename", Errno::NOSYS, "other storage"),
        ("rename", Errno::EXIST, "other storage"),
    ] {
        let error = refusing(call, answer, || folder.save(1)).unwrap_err();
        let text = error.to_string();
        assert!(error.kind() == answer.kind() && text.contains(advice) && text.len() < 158, "{error:?}");
        assert_eq!((folder.saved(), folder.leftovers()), (0, 0), "{error}");
    }
    let error = save(&folder.0.join("missing/saved"), || Ok([1])).unwrap_err();
    assert!(error.kind() == ErrorKind::NotFound && error.to_string().ends_with("create or mount it"));
    let error = refusing("open", Errno::ACCESS, || read_if_it_begins_with(&[], &folder.link())).unwrap_err();
    assert!(error.to_string().contains("give this user the file"), "{error}");
}

#[test]
fn root_leaves_the_file_to_its_owner_and_a_new_one_to_the_folders() {
    let folder = Folder::new("owner");
    if chown(folder.link(), Some(54_321), Some(54_322)).is_err() {
        eprintln!("skipped: this test needs root");
        return;
    }
    chown(folder.0.join("volume"), Some(54_323), Some(54_324)).unwrap();
    let access_after_save = || {
        folder.save(1).unwrap();
        let file = fs::metadata(folder.link()).unwrap();
        (file.uid(), file.gid(), file.mode() & 0o777)
    };
    assert_eq!(access_after_save(), (54_321, 54_322, 0o600));
    fs::remove_file(folder.0.join("volume/saved")).unwrap();
    assert_eq!(access_after_save(), (54_323, 54_324, 0o600));
    assert_eq!(refusing("chown", Errno::PERM, access_after_save).0, 0);
}

#[test]
fn root_keeps_a_file_that_it_could_not_read_or_rename_as_another_users() {
    const USER: u32 = 54_321;
    for (call, mode, owner) in
        [("open", 0o777, 0), ("chmod", 0o1777, 0), ("chmod", 0o777, USER), ("none", 0o1777, USER)]
    {
        let folder = Folder::new("confined");
        if chown(folder.link(), Some(USER), None).is_err() {
            eprintln!("skipped: this test needs root");
            return;
        }
        fs::set_permissions(folder.0.join("volume"), fs::Permissions::from_mode(mode)).unwrap();
        refusing(call, Errno::PERM, || folder.save(1)).unwrap();
        assert_eq!(fs::metadata(folder.link()).unwrap().uid(), owner, "{call}, {mode:o}");
        assert_eq!((folder.saved(), folder.leftovers()), (1, 0));
    }
}

/// The first save stops until the second has returned, or has evidently had to wait.
#[test]
fn of_two_saves_the_later_one_wins() {
    let builder = || LayeredBloomFilter::builder(100, Duration::from_hours(1), 0.000_001);
    for stop in 0..calls_of_a_save("later") {
        let folder = Folder::new("later");
        let filter = builder().build().unwrap();
        let (stopped, is_stopped) = mpsc::channel();
        let (returned, has_returned) = mpsc::channel();
        let wait = move |call| {
            if call == stop {
                stopped.send(()).unwrap();
                let _ = has_returned.recv_timeout(Duration::from_millis(30));
            }
            Ok(())
        };
        thread::scope(|scope| {
            scope.spawn(|| with_hook(wait, || filter.save(folder.link())).0.unwrap());
            let _ = is_stopped.recv();
            filter.insert("last");
            filter.save(folder.0.join("volume/../volume/saved")).unwrap();
            let _ = returned.send(());
        });
        assert!(builder().restore_file(folder.link()).unwrap().contains("last"), "call {stop}");
    }
}

#[test]
fn a_save_follows_a_link_to_a_missing_file_and_spares_other_files() {
    let folder = Folder::new("others");
    fs::remove_file(folder.0.join("volume/saved")).unwrap();
    let others = ["saved.new", "saved.0123abcd", "saved.1-0.new", "saved.0123abcx.new", "other.0123abcd.new"];
    others.iter().for_each(|name| fs::write(folder.0.join("volume").join(name), "").unwrap());
    folder.save(1).unwrap();
    assert_eq!((folder.saved(), folder.leftovers()), (1, others.len()));
}

#[test]
fn a_save_replaces_neither_a_socket_nor_a_link_to_itself() {
    let folder = Folder::new("special");
    let [socket, circle] = ["socket", "circle"].map(|name| folder.0.join(name));
    let _listener = std::os::unix::net::UnixListener::bind(&socket).unwrap();
    symlink("circle", &circle).unwrap();
    assert_eq!(save(&socket, || Ok([1])).unwrap_err().to_string(), "not a regular file");
    assert!(save(&circle, || Ok([1])).is_err() && circle.is_symlink());
}

#[test]
fn a_read_fails_whole_whichever_call_fails() {
    let folder = Folder::new("read");
    let read = |failing| {
        let fail = move |call| if call == failing { Err(ErrorKind::TimedOut.into()) } else { Ok(()) };
        with_hook(fail, || read_if_it_begins_with(&[0], &folder.link()))
    };
    let (bytes, calls) = read(u32::MAX);
    assert!(bytes.unwrap() == snapshot(0));
    assert!(
        (0..calls).all(|failing| read(failing).0.is_err_and(|error| error.kind() == ErrorKind::TimedOut))
    );
}

/// No memory holds these sparse files, so a restore that read them would report that.
#[test]
fn a_wrong_file_is_refused_by_its_first_bytes() {
    let folder = Folder::new("wrong");
    let of_filter = |path: &Path| {
        LayeredBloomFilter::builder(1, Duration::from_secs(1), 0.1).restore_file(path).unwrap_err()
    };
    let of_limiter = |path: &Path| KeyLimiter::builder().key_limit(1).restore_file(path).unwrap_err();
    let beginning_with = |first_bytes: &[u8]| {
        let mut file = File::create(folder.link()).unwrap();
        file.write_all(first_bytes).unwrap();
        file.set_len(1 << 40).unwrap();
        folder.link()
    };
    for error in [of_filter(&beginning_with(b"SQLite format 3")), of_limiter(&beginning_with(b""))] {
        assert_eq!(error.downcast::<SnapshotError>().unwrap(), SnapshotError::NotASnapshot);
    }
    assert!(
        of_filter(&beginning_with(b"TOLLGATE")).to_string().starts_with("this is a snapshot of a KeyLimiter")
    );
    assert!(
        of_limiter(&beginning_with(b"TGFILTER")).to_string().starts_with("this is a snapshot of a Layered")
    );
}

#[test]
fn an_empty_file_is_refused_with_advice() {
    let folder = Folder::new("empty");
    fs::write(folder.link(), "").unwrap();
    let filter = LayeredBloomFilter::builder(1, Duration::from_secs(1), 0.1).restore_file(folder.link());
    let limiter = KeyLimiter::builder().key_limit(1).restore_file(folder.link());
    for error in [filter.unwrap_err(), limiter.unwrap_err()] {
        assert!(error.to_string().contains("remove an empty file"), "{error}");
        assert_eq!(error.downcast::<SnapshotError>().unwrap(), SnapshotError::NotASnapshot);
    }
    assert!(folder.link().exists());
}
