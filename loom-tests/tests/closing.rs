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
    use std::cell::Cell;

    thread_local! {
        /// In loom, two such fences order all that comes before and after them. Real fences do not,
        /// so a model that needs no fence turns them off. All threads of a model share this flag.
        pub static ARE_ON: Cell<bool> = const { Cell::new(true) };
    }

    #[derive(Clone, Copy, Default)]
    pub struct Fences(());

    impl Fences {
        pub fn light(self) {
            if ARE_ON.get() {
                fence(SeqCst);
            }
        }

        pub fn heavy(self) -> bool {
            self.light();
            true
        }
    }
}

use loom::cell::UnsafeCell;
use loom::sync::Arc;
use notes::{Note, Notes, Status};
use std::ptr;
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
    fn new() -> Self {
        let notes = Notes::new();
        // loom cannot see the list grow, so it has its notes before the race.
        [notes.take(), notes.take()].iter().for_each(|note| note.give_back());
        Self { notes, status: Status::default(), memory: UnsafeCell::new(()) }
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
    fences::ARE_ON.set(true);
    explore(2, || {
        let have_freed = race(&Arc::new(Object::new()), [Object::call, Object::call, Object::close]);
        assert_eq!(have_freed.iter().filter(|&&has_freed| has_freed).count(), 1);
    });
}

/// A thread ends its call, and another thread takes its note for another object. Whoever then sees
/// that object in the note may free the first one.
#[test]
fn a_note_that_changes_hands_hides_no_call() {
    type Shared = (&'static Object, &'static Note, Status);
    fences::ARE_ON.set(false);
    explore(3, || {
        let object: &Object = Box::leak(Box::new(Object::new()));
        let note = object.notes.take();
        assert!(object.status.enter(note));
        let end_call = |(object, note, _): &Shared| {
            object.memory.with(|_| ());
            assert!(!object.status.leave(note, &object.notes));
            note.give_back();
        };
        let take_over = |(object, note, other): &Shared| {
            if ptr::eq(object.notes.take(), *note) {
                other.enter(note);
            }
        };
        let close_both = |(object, _, other): &Shared| {
            if !other.close(&object.notes) {
                assert!(object.close());
            }
        };
        race(&Arc::new((object, note, Status::default())), [end_call, take_over, close_both]);
    });
}
