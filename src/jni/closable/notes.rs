//! Finds the moment at which a closed object has no call left, at almost no cost to a call.
//!
//! Each calling thread has a *note*: one word in which it names the object that it is in. A call
//! writes its note, and then reads whether the object is closed. `close` writes that flag, and then
//! reads all notes. Each has a fence in between, so at least one of them sees the other. A call
//! that ends after `close` reads the notes again, so whoever is last frees the object.
//!
//! The call's fence is light, and that of `close` is heavy (fences.rs).

use super::fences::Fences;
use crate::sync::Ordering::{Acquire, Relaxed, Release};
use crate::sync::{AtomicBool, AtomicU64, OnceLock};
use std::{iter, ptr};

/// The word of a note that belongs to no thread.
const FREE: u64 = 0;
/// The word of a note whose thread is in no call. No object has this address.
const BLANK: u64 = 1;

/// A list of notes. It grows to the most threads that have had one at once, and never shrinks.
pub(super) struct Notes(OnceLock<Box<Note>>);

/// One thread's note. It is aligned, so that no two notes share a cache line.
#[repr(align(128))]
pub(super) struct Note {
    word: AtomicU64,
    rest: Notes,
}

impl Notes {
    pub(super) const fn new() -> Self {
        Self(OnceLock::new())
    }

    /// Takes a free note, and adds one if there is none.
    pub(super) fn take(&self) -> &Note {
        let mut notes = self;
        loop {
            let make = || Box::new(Note { word: AtomicU64::new(FREE), rest: Self::new() });
            let note = notes.0.get_or_init(make);
            // Acquire: whoever reads this thread's words must see the last owner's calls ended.
            if note.word.compare_exchange(FREE, BLANK, Acquire, Relaxed).is_ok() {
                return note;
            }
            notes = &note.rest;
        }
    }

    fn have(&self, address: u64) -> bool {
        let mut all = iter::successors(self.0.get(), |note| note.rest.0.get());
        // Acquire: an ended call's use of the object comes before this thread frees it.
        all.any(|note| note.word.load(Acquire) == address)
    }
}

impl Note {
    /// Returns whether the note's thread is in no call. Only that thread may ask.
    #[inline(always)]
    pub(super) fn is_blank(&self) -> bool {
        self.word.load(Relaxed) == BLANK
    }

    pub(super) fn give_back(&self) {
        self.write(FREE);
    }

    #[inline(always)]
    fn write(&self, word: u64) {
        // Release: whoever reads the word must see this thread's earlier calls ended.
        self.word.store(word, Release);
    }
}

/// Whether one object is closed, and whether it is freed. Its address stands for the object.
///
/// Its accesses are relaxed, because the fences and the notes order all else.
#[derive(Default)]
pub(super) struct Status {
    is_closed: AtomicBool,
    is_freed: AtomicBool,
    fences: Fences,
}

impl Status {
    /// Begins a call with a blank note, and returns whether it may use the object. Either way,
    /// [`leave`](Self::leave) must follow.
    #[inline(always)]
    pub(super) fn enter(&self, note: &Note) -> bool {
        self.write(note, self.address());
        !self.is_closed.load(Relaxed)
    }

    /// Ends a call, and returns whether the caller must free the object.
    #[inline(always)]
    pub(super) fn leave(&self, note: &Note, notes: &Notes) -> bool {
        self.write(note, BLANK);
        self.is_closed.load(Relaxed) && self.is_last(notes)
    }

    /// Closes the object, and returns whether the caller must free it.
    pub(super) fn close(&self, notes: &Notes) -> bool {
        self.is_closed.store(true, Relaxed);
        self.is_last(notes)
    }

    /// Returns `true` to one thread, once no call is in the closed object. If a sandbox that came
    /// after the object refuses the fence, no thread gets `true`. The object then stays until Java
    /// can no longer reach it.
    #[cold]
    fn is_last(&self, notes: &Notes) -> bool {
        self.fences.heavy() && !notes.have(self.address()) && !self.is_freed.swap(true, Relaxed)
    }

    /// Writes a call's note, so that the call may read the flag next.
    #[inline(always)]
    fn write(&self, note: &Note, word: u64) {
        note.write(word);
        self.fences.light();
    }

    #[inline(always)]
    fn address(&self) -> u64 {
        ptr::from_ref(self).addr() as u64
    }
}
