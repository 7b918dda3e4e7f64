//! Writes to the terminal, and to files that appear only when they are complete.

use std::fmt::Display;
use std::fs;
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::path::Path;
use std::time::Duration;
use std::{process, thread};

use atomic_write_file::AtomicWriteFile;
use indicatif::{ProgressBar, ProgressStyle, WeakProgressBar};
use serde::Serialize;

use crate::text::{bytes, thousands};

/// The time between two lines of progress, where there is no terminal.
const PROGRESS_EVERY: Duration = Duration::from_secs(30);

/// Prints to standard output. If the reader stops early, as `head` does, that is not an error.
pub fn print(text: impl AsRef<[u8]>) -> Result<(), String> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_ref()).and_then(|()| out.flush()) {
        Err(e) if e.kind() != ErrorKind::BrokenPipe => Err(format!("can't print: {e}")),
        _ => Ok(()),
    }
}

pub fn print_json(value: &impl Serialize) -> Result<(), String> {
    print(serde_json::to_string_pretty(value).map_err(|e| e.to_string())? + "\n")
}

fn refused(path: &Path, why: impl Display) -> String {
    format!("can't write {}: {why}", path.display())
}

/// Creates a file that gets its name when it is committed. Until then, an older file stays.
pub fn create(path: &Path) -> Result<AtomicWriteFile, String> {
    // The commit would replace a device or a pipe by a file.
    if path.as_os_str() == "-" || fs::metadata(path).is_ok_and(|found| !found.is_file()) {
        return Err(refused(path, "must be the name of a regular file"));
    }
    // If the path is a link, the commit replaces the file behind it, not the link.
    let target = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    AtomicWriteFile::open(target).map_err(|e| refused(path, e))
}

/// Checks that a file can be written, before hours are spent on its contents.
pub fn check_writable(path: &Path) -> Result<(), String> {
    create(path).map(drop)
}

pub fn write(path: &Path, text: &str) -> Result<(), String> {
    let mut file = create(path)?;
    file.write_all(text.as_bytes()).and_then(|()| file.commit()).map_err(|e| refused(path, e))
}

/// Makes Ctrl-C and SIGTERM end the program with a message. A file gets its name when it is
/// complete. Until then it has none, or a temporary one if the file system needs that.
pub fn announce_interrupts() {
    // Without a handler the program ends as well, but silently.
    let _ = ctrlc::set_handler(|| {
        let mut stderr = io::stderr().lock();
        let erase_progress_bar = if stderr.is_terminal() { "\r\x1b[2K" } else { "" };
        let _ = writeln!(stderr, "{erase_progress_bar}tollgate: stopped; no output file is incomplete");
        process::exit(130);
    });
}

/// A progress bar for bytes, or a counter if the total is unknown. Without a terminal, as in a
/// container, a line now and then takes its place.
pub fn progress(total_bytes: Option<u64>, what: &'static str) -> ProgressBar {
    let (bar, template) = match total_bytes {
        Some(bytes) => {
            (ProgressBar::new(bytes), "{bar:32} {decimal_bytes} of {decimal_total_bytes}, {eta} left")
        }
        None => (ProgressBar::no_length(), "{spinner} {human_pos} {msg}, {elapsed}"),
    };
    if bar.is_hidden() {
        let bar = bar.downgrade();
        thread::spawn(move || print_progress(&bar, PROGRESS_EVERY, io::stderr()));
    }
    bar.with_message(what).with_style(ProgressStyle::with_template(template).expect("a valid template"))
}

fn print_progress(bar: &WeakProgressBar, every: Duration, mut out: impl Write) -> io::Result<()> {
    loop {
        thread::sleep(every);
        let Some(bar) = bar.upgrade().filter(|bar| !bar.is_finished()) else { return Ok(()) };
        match bar.length() {
            Some(all) => {
                writeln!(out, "tollgate: {} of {} read", bytes(bar.position() as f64), bytes(all as f64))?;
            }
            None => writeln!(out, "tollgate: {} {}", thousands(bar.position()), bar.message())?,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_printed_until_the_work_is_done() {
        let bar = ProgressBar::hidden().with_position(2_000);
        bar.set_length(5_000);
        let expected = "tollgate: 2.00 kB of 5.00 kB read\n".repeat(2);
        let mut out = vec![0; expected.len()];
        print_progress(&bar.downgrade(), Duration::ZERO, &mut out[..]).expect_err("the buffer is full");
        assert_eq!(out, expected.as_bytes());
        bar.finish_and_clear();
        print_progress(&bar.downgrade(), Duration::ZERO, &mut out[..0]).unwrap();
    }
}
