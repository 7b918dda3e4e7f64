//! Words that a value has changed in its table, and that may not be written yet.
//!
//! They are to a table what pending keys are to a layer (pending.rs): the value names them, and
//! they count as written. Whoever makes the next value writes them first.

use super::page::Page;
use super::tree::PageNumber;
use crate::engine::keys::MOST_PENDING;
use crate::ring::WORDS;
use std::num::NonZeroU64;

/// Two words, also in an `Option`: a larger table would not fit where older releases' did.
#[derive(Clone, Copy)]
pub(super) struct Write {
    pub(super) page: PageNumber,
    place: u32,
    word: NonZeroU64,
}

impl Write {
    #[inline]
    pub(super) fn new(page: PageNumber, place: usize, word: u64) -> Self {
        Self { page, place: place as u32, word: NonZeroU64::new(word).expect("no key has the stamp 0") }
    }

    /// The number of the word in its page.
    #[inline]
    pub(super) fn place(self) -> usize {
        self.place as usize
    }

    #[inline]
    pub(super) fn word(self) -> u64 {
        self.word.get()
    }
}

#[derive(Clone, Default)]
pub(super) struct Writes {
    /// Stands apart, so that a single key allocates nothing.
    first: Option<Write>,
    further: Option<Box<List>>,
}

#[derive(Clone)]
struct List {
    writes: Vec<Write>,
    /// A bit for the bucket of each write, modulo 1,024. It spares most lookups the whole list.
    buckets: [u64; 16],
}

/// The word of `buckets` for a bucket, and its bit there.
#[inline]
fn mark_of(bucket: usize) -> (usize, u64) {
    (bucket / 64 % 16, 1 << (bucket % 64))
}

impl Writes {
    #[inline]
    pub(super) fn push(&mut self, write: Write) {
        if self.first.is_none() {
            self.first = Some(write);
            return;
        }
        let new_list = || Box::new(List { writes: Vec::with_capacity(MOST_PENDING), buckets: [0; 16] });
        let list = self.further.get_or_insert_with(new_list);
        let (word, bit) = mark_of(write.place() / WORDS);
        list.buckets[word] |= bit;
        list.writes.push(write);
        debug_assert!(list.writes.len() < MOST_PENDING);
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.first.is_none()
    }

    pub(super) fn is_allocated(&self) -> bool {
        self.further.is_some()
    }

    /// `false` if no write is for this key.
    #[inline]
    pub(super) fn may_hold(&self, fingerprint: u64) -> bool {
        self.is_allocated() || self.first.is_some_and(|write| Page::holds(write.word(), fingerprint))
    }

    #[inline]
    pub(super) fn iter(&self) -> impl Iterator<Item = &Write> {
        let further = self.further.as_ref().map_or(&[][..], |list| &list.writes);
        self.first.iter().chain(further)
    }

    /// Turns the words that were read from a bucket into what they will be.
    #[inline]
    pub(super) fn apply_to(&self, page: PageNumber, bucket: usize, words: &mut [u64; WORDS]) {
        let mut apply = |write: &Write| {
            if write.page == page && write.place() / WORDS == bucket {
                let word = &mut words[write.place() % WORDS];
                *word = write.word().max(*word);
            }
        };
        if let Some(first) = &self.first {
            apply(first);
        }
        let (word, bit) = mark_of(bucket);
        if let Some(list) = self.further.as_ref().filter(|list| list.buckets[word] & bit != 0) {
            list.writes.iter().for_each(apply);
        }
    }
}
