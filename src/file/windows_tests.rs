//! Saves beside other savers, and beside programs that hold the file open.

use super::{FIRST_SUFFIX, Target, read_if_it_begins_with, save};
use std::fs::{self, File};
use std::os::windows::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let folder = Self(std::env::temp_dir().join(format!("tollgate-Büro {name}-{}", std::process::id())));
        fs::create_dir_all(&folder.0).unwrap();
        save(&folder.file(), || Ok("old")).unwrap();
        folder
    }

    fn file(&self) -> PathBuf {
        self.0.join("saved")
    }

    fn saved(&self) -> Vec<u8> {
        read_if_it_begins_with(b"", &self.file()).unwrap()
    }

    fn files(&self) -> usize {
        fs::read_dir(&self.0).unwrap().count()
    }

    /// Opens the file as a backup does, so that nobody else can use it.
    fn hold(&self) -> File {
        File::options().read(true).share_mode(0).open(self.file()).unwrap()
    }

    /// Runs `work` while another program holds the file for a moment.
    fn briefly_held<T>(&self, work: impl FnOnce() -> T) -> T {
        let held = self.hold();
        thread::scope(|scope| {
            scope.spawn(|| {
                thread::sleep(Duration::from_millis(100));
                drop(held);
            });
            work()
        })
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[test]
fn a_save_replaces_the_file_and_removes_what_a_killed_one_has_left() {
    let folder = Folder::new("replace");
    fs::write(folder.0.join("saved.0123abcd.new"), "half").unwrap();
    save(&folder.file(), || Ok("new")).unwrap();
    assert_eq!((folder.saved(), folder.files()), (b"new".to_vec(), 1));
}

#[test]
fn a_save_and_a_restore_outlast_a_program_that_reads_the_file() {
    let folder = Folder::new("scanned");
    folder.briefly_held(|| save(&folder.file(), || Ok("new"))).unwrap();
    assert_eq!(folder.briefly_held(|| folder.saved()), b"new");
}

#[test]
fn a_file_that_stays_open_is_kept_and_the_error_says_so() {
    let folder = Folder::new("held");
    let held = folder.hold();
    let error = save(&folder.file(), || Ok("new")).unwrap_err();
    assert!(error.to_string().contains("close other programs"), "{error}");
    drop(held);
    assert_eq!((folder.saved(), folder.files()), (b"old".to_vec(), 1));
}

#[test]
fn a_save_spares_the_file_that_another_saver_is_writing() {
    let folder = Folder::new("spared");
    let (_writing, temporary) = Target::of(&folder.file()).unwrap().create_temporary(FIRST_SUFFIX).unwrap();
    save(&folder.file(), || Ok("new")).unwrap();
    assert!(fs::read(temporary).is_ok());
}

#[test]
fn racing_savers_all_succeed_and_the_file_is_always_whole() {
    let folder = Folder::new("raced");
    thread::scope(|scope| {
        // These spellings name one file, but do not take turns. So they race as processes do.
        for (name, byte) in [("saved", 1), ("Saved", 2), ("SAVED", 3)] {
            let folder = &folder;
            scope.spawn(move || {
                for _ in 0..30 {
                    save(&folder.0.join(name), || Ok([byte; 10_000])).unwrap();
                    let saved = folder.saved();
                    assert_eq!(saved, [saved[0]; 10_000]);
                }
            });
        }
    });
    assert_eq!(folder.files(), 1);
}
