//! Writes a Bloom filter [layer](super#terms) into a snapshot, and reads it back.
//!
//! A saved layer has the start time of its period, its *shape* (its size and its capacity in keys),
//! the salt of its hash, and its bits. It also has two counts: the keys that were *recorded* in it,
//! and those of them that have *moved* out by being recorded again elsewhere. [`crate::snapshot`]
//! has the layout and its versions.

use super::layer::{UNSALTED, salt};
use super::shape::Shape;
use super::{Counts, Layer, WORDS};
use crate::snapshot::{Reader, Writer};
use crate::sync::{Ordering::Relaxed, step};

/// A layer that was parsed from a snapshot. It borrows its bits from the snapshot's bytes, so no
/// memory is allocated for it yet.
pub(crate) struct SavedLayer<'a> {
    pub(crate) start_ms: u64,
    pub(crate) shape: Shape,
    salt: u64,
    pub(crate) counts: Counts,
    words: &'a [[u8; 8]],
}

impl<'a> SavedLayer<'a> {
    /// Parses one layer of a snapshot. Returns `None` if the bytes end early, or describe no valid
    /// layer.
    pub(crate) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        let [start_ms, capacity, growth, recorded, moved] = reader.numbers()?;
        let saved_salt = reader.number_since(5)?;
        let words = reader.slice()?;
        if capacity == 0 || words.is_empty() || !words.len().is_multiple_of(WORDS) {
            return None;
        }
        let growth = if reader.version < 3 { UNSALTED } else { growth.try_into().ok()? };
        let shape = Shape { capacity, blocks: (words.len() / WORDS) as u64, growth };
        let salt = if reader.version < 5 { salt(start_ms, growth) } else { saved_salt };
        Some(Self { start_ms, shape, salt, counts: Counts { recorded, moved }, words })
    }

    /// Returns a layer with the saved bits and counts. The function `empty` allocates that layer
    /// from a start time and a shape. If it returns `None`, so does this method.
    pub(crate) fn restore(&self, empty: impl FnOnce(u64, Shape) -> Option<Layer>) -> Option<Layer> {
        let mut layer = empty(self.start_ms, self.shape)?;
        for (held, &word) in layer.words().zip(self.words) {
            // Skip zeros: a page takes no memory as long as nobody writes to it.
            if word != [0; 8] {
                held.store(u64::from_le_bytes(word), Relaxed);
            }
        }
        // Keep the saved salt. `empty` has computed one from the start time, which a restore may
        // have changed.
        layer.salt = self.salt;
        layer.recorded_by_swaps = self.counts.recorded;
        layer.info.moved.store(self.counts.moved, Relaxed);
        Some(layer)
    }
}

impl Layer {
    /// Writes the layer into a snapshot, with its counts of `moved` and `recorded` keys. `recorded`
    /// is a function that is called only after the bits have been copied. So its count can include
    /// the keys that other threads have added during the copy.
    pub(crate) fn write(&self, writer: &mut Writer, moved: u64, recorded: impl FnOnce() -> u64) {
        let Shape { capacity, growth, .. } = self.info.shape;
        writer.numbers([self.start_ms, capacity, growth.into()]);
        writer.number_before(|writer| {
            writer.numbers([moved, self.salt]);
            step();
            writer.list(self.words().map(|held| [held.load(Relaxed)]), Writer::numbers);
            recorded()
        });
    }
}
