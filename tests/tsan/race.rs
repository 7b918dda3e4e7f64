//! Data races on purpose. tests/tsan/run builds this program with the flags and the suppressions of
//! the real run, and expects a report. So if ThreadSanitizer reports nothing in the real run, it
//! did look.
//!
//! | argument | what two scoped threads do | report |
//! |---|---|---|
//! | `plain` | write one number without an atomic | yes |
//! | `relaxed` | publish a number through an atomic without release and acquire | yes |
//! | `dropped` | one frees what the other has read, no Arc between them | yes |
//! | `ordered` | as `relaxed`, with release and acquire | no |

use std::cell::UnsafeCell;
use std::sync::atomic::{
    AtomicBool, AtomicPtr,
    Ordering::{self, Acquire, Relaxed, Release},
};
use std::sync::Arc;

struct Shared {
    number: UnsafeCell<u64>,
    ready: AtomicBool,
}

// SAFETY: this is not safe. ThreadSanitizer must report it.
unsafe impl Sync for Shared {}

fn write(shared: &Shared, number: u64) {
    // SAFETY: as above.
    unsafe { *shared.number.get() = number }
}

fn read(shared: &Shared) -> u64 {
    // SAFETY: as above.
    unsafe { *shared.number.get() }
}

/// Waits until the flag is set. With `Relaxed`, that fixes the order in time and orders no memory.
///
/// Each race has such an order, because ThreadSanitizer can miss two accesses at the same instant.
fn wait_for(flag: &AtomicBool, ordering: Ordering) {
    while !flag.load(ordering) {
        std::thread::yield_now();
    }
}

/// One thread frees the number that another has read.
fn dropped() {
    static NUMBER: AtomicPtr<u64> = AtomicPtr::new(std::ptr::null_mut());
    static WAS_READ: AtomicBool = AtomicBool::new(false);
    NUMBER.store(Box::into_raw(Box::new(1)), Relaxed);
    let reader = std::thread::spawn(|| {
        // SAFETY: none, as above.
        let number = unsafe { *NUMBER.load(Relaxed) };
        WAS_READ.store(number == 1, Relaxed);
    });
    wait_for(&WAS_READ, Relaxed);
    // SAFETY: none, as above.
    drop(unsafe { Box::from_raw(NUMBER.load(Relaxed)) });
    let _ = reader.join();
}

fn main() {
    let which = std::env::args().nth(1).unwrap_or_default();
    if which == "dropped" {
        return dropped();
    }
    let (store, load) = if which == "ordered" { (Release, Acquire) } else { (Relaxed, Relaxed) };
    let shared = Arc::new(Shared { number: UnsafeCell::new(0), ready: AtomicBool::new(false) });
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            write(&shared, 1);
            shared.ready.store(true, store);
        });
        let other = scope.spawn(|| {
            wait_for(&shared.ready, load);
            if which == "plain" {
                write(&shared, 2);
            } else {
                assert_eq!(read(&shared), 1);
            }
        });
        // ThreadSanitizer does not see how the scope waits, because that is inside std.
        writer.join().expect("it does not panic");
        other.join().expect("it does not panic");
    });
}
