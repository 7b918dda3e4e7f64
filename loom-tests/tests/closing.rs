//! The notes by which `close` in Java finds the last call of an object.
#![cfg(all(tollgate_loom, not(tollgate_shuttle)))]
#![allow(dead_code, reason = "the models use only a part of the notes")]

#[path = "../../src/jni/closable/notes.rs"]
mod notes;

/// What the notes take from the engine.
mod sync {
    pub use loom::sync::atomic::{AtomicBool, AtomicU64, Ordering};
    pub use std::sync::OnceLock;
}

/// Stands in for the pair of fences, with what they promise together.
mod fences {
    use loom::sync::atomic::{Ordering::SeqCst, fence};

    pub fn light() {
        fence(SeqCst);
    }

    pub fn heavy() -> bool {
        fence(SeqCst);
        true
    }
}

use loom::cell::UnsafeCell;
use loom::sync::Arc;
use notes::{Notes, Status};
use tollgate_loom_tests::{explore, race};

struct Object {
    notes: Notes,
    status: Status,
    /// loom fails if a read and a write of this cell are not ordered.
    memory: UnsafeCell<()>,
}

// SAFETY: the cell holds nothing.
unsafe impl Sync for Object {}

impl Object {
    fn new() -> Arc<Self> {
        let notes = Notes::new();
        // loom cannot see the list grow, so it has its notes before the race.
        [notes.take(), notes.take()].iter().for_each(|note| note.give_back());
        Arc::new(Self { notes, status: Status::default(), memory: UnsafeCell::new(()) })
    }

    /// Makes one call on a thread that then ends. Returns whether it has freed the object.
    fn call(&self) -> bool {
        let note = self.notes.take();
        if self.status.enter(note) {
            self.memory.with(|_| ());
        }
        let has_freed = self.free_if(self.status.leave(note, &self.notes));
        note.give_back();
        has_freed
    }

    fn close(&self) -> bool {
        self.free_if(self.status.close(&self.notes))
    }

    fn free_if(&self, is_last: bool) -> bool {
        if is_last {
            self.memory.with_mut(|_| ());
        }
        is_last
    }
}

#[test]
fn an_object_is_freed_once_and_after_its_last_call() {
    explore(2, || {
        let have_freed = race(&Object::new(), [Object::call, Object::call, Object::close]);
        assert_eq!(have_freed.iter().filter(|&&has_freed| has_freed).count(), 1);
    });
}

#[test]
fn a_note_that_changes_hands_hides_no_call() {
    explore(3, || {
        let take_note = |object: &Object| {
            object.notes.take().give_back();
            false
        };
        assert!(race(&Object::new(), [Object::call, take_note, Object::close]).contains(&true));
    });
}
