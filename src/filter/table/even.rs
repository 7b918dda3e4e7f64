//! Makes room in a full page without memory, by moving its borders.
//!
//! A key that ends frees a word of its own page, but the next key may belong to any page. So a full
//! page and its neighbours share their keys out anew. Each keeps its size and its memory.
//!
//! A table keeps a 64th of its words free (`Table::most_keys`). So a few neighbours nearly always
//! have enough room, and each page gets enough of it for many keys.

use super::page::{Entry, Page};
use super::Table;
use crate::filter::window::Window;
use crate::sync::Arc;
use std::collections::BinaryHeap;
use std::ops::Range;

/// Neighbours are enough if this part of their words is free: half of what the table keeps free.
const ENOUGH_ROOM_DIVISOR: u64 = 128;

impl Table {
    /// The table with room for a key that it lacks. It must be settled. `None` if it is full by
    /// now, or has the key.
    pub(super) fn evened_out_for(&self, fingerprint: u64, window: Window) -> Option<Self> {
        let (neighbours, mut entries) = self.neighbours_with_room(self.page_of(fingerprint), window);
        if self.is_full(0, window) || entries.iter().any(|entry| entry.fingerprint == fingerprint) {
            return None;
        }
        let old = &self.pages[neighbours.clone()];
        // The new key gets its share, but no word. No real entry has the period 0.
        entries.push(Entry { fingerprint, period: 0 });
        // The usual sort is recursive, and overflows the 16 kB of stack that tollgate.h asks for.
        let entries = BinaryHeap::from(entries).into_sorted_vec();
        let mut pages = self.pages[..neighbours.start].to_vec();
        let mut rest = &entries[..];
        for (index, (page, share)) in old.iter().zip(shares(entries.len() as u64, old)?).enumerate() {
            let (own, later) = rest.split_at(share);
            rest = later;
            let first = if index == 0 { page.first } else { own[0].fingerprint };
            let own = own.iter().copied().filter(|entry| entry.period > 0);
            let memory = Arc::clone(&page.info.memory);
            pages.push(Page::new(first, page.bucket_count(), self.oldest_live(window), own, memory));
        }
        pages.extend_from_slice(&self.pages[neighbours.end..]);
        Some(self.with_pages(pages.into()))
    }

    /// The fewest pages around this one that have enough room, or else all. And their live keys.
    fn neighbours_with_room(&self, index: usize, window: Window) -> (Range<usize>, Vec<Entry>) {
        let mut neighbours = index..index + 1;
        let mut entries = Vec::new();
        let mut capacity = 0;
        let mut next = index;
        loop {
            entries.extend(self.live_entries(next, window));
            capacity += self.pages[next].capacity();
            let has_room = (entries.len() as u64) < capacity - capacity / ENOUGH_ROOM_DIVISOR;
            if has_room || neighbours.len() == self.pages.len() {
                return (neighbours, entries);
            }
            let is_turn_of_lower = neighbours.len().is_multiple_of(2) || neighbours.end == self.pages.len();
            if is_turn_of_lower && neighbours.start > 0 {
                neighbours.start -= 1;
                next = neighbours.start;
            } else {
                next = neighbours.end;
                neighbours.end += 1;
            }
        }
    }
}

/// How many of the keys each page gets: one, so that it has a border, and the others by its size.
/// `None` if they do not fit, which only a value that is out of date can find.
fn shares(keys: u64, pages: &[Page]) -> Option<impl Iterator<Item = usize> + '_> {
    let mut keys_left = keys.checked_sub(pages.len() as u64)?;
    let mut room_left: u64 = pages.iter().map(|page| page.capacity() - 1).sum();
    let fits = keys_left <= room_left;
    let shares = pages.iter().map(move |page| {
        let room = page.capacity() - 1;
        let share = (keys_left * room).div_ceil(room_left);
        keys_left -= share;
        room_left -= room;
        1 + share as usize
    });
    fits.then_some(shares)
}
