//! One Bloom filter, for the IDs that were recorded during one stretch of time.
//!
//! A layer is a row of 512-bit blocks. An ID has one bit in each of the eight words of its block,
//! which is one cache line. Bits are only ever set; a layer is forgotten as a whole.
//!
//! Each layer puts an ID into another block. Otherwise false positives would feed themselves: an ID
//! that an overfull block wrongly calls known is recorded again in the next layer, and would
//! overfill the same block there.
//!
//! Bits are read and set relaxed. A principal's next value is published with release after the bits
//! of all earlier admissions are set, and read with acquire (src/engine/slot.rs). So whoever sees a
//! value sees these bits.

use super::hash::PidHash;
use super::shape::Shape;
use crate::memory::Reservation;
use crate::snapshot::{Reader, Writer};
use crate::sync::{AtomicU64, Ordering::Relaxed};
use crossbeam_utils::CachePadded;
use xxhash_rust::xxh3::xxh3_64;

/// Words of a block. An ID has one bit in each.
#[cfg(any(not(tollgate_loom), tollgate_shuttle))]
const WORDS: usize = 8;
/// loom explores all orders in which the words are read. Two words show all that eight can.
#[cfg(all(tollgate_loom, not(tollgate_shuttle)))]
const WORDS: usize = 2;

/// The false-positive rate is measured on at most this many blocks: 64 KiB.
#[cfg(not(tollgate_loom))]
const SAMPLED_BLOCKS: usize = 1024;
/// Not measured under a model checker, which would explore all values that each load may return.
#[cfg(tollgate_loom)]
const SAMPLED_BLOCKS: usize = 0;

/// One cache line.
#[repr(align(64))]
#[derive(Default)]
struct Block([AtomicU64; WORDS]);

/// What a lookup reads comes first, on one cache line.
#[repr(C)]
pub(crate) struct Layer {
    start_ms: u64,
    /// Odd, and different in each new layer. It moves IDs to other blocks.
    salt: u64,
    blocks: Box<[Block]>,
    shape: Shape,
    reservation: Reservation,
    counts: CachePadded<Counts>,
}

/// On a cache line of their own, away from the fields that every lookup reads.
#[derive(Default)]
struct Counts {
    /// IDs recorded here.
    recorded: AtomicU64,
    /// How many of them were recorded again in a newer layer. They must not count as live twice.
    moved: AtomicU64,
}

impl Layer {
    /// The bytes that [`Layer::new`] needs.
    pub(crate) fn bytes_for(shape: Shape) -> u64 {
        shape.bytes() + size_of::<Self>() as u64
    }

    pub(crate) fn new(start_ms: u64, shape: Shape, reservation: Reservation) -> Self {
        debug_assert_eq!(reservation.bytes(), Self::bytes_for(shape));
        Self {
            start_ms,
            salt: salt(start_ms, shape.growth),
            shape,
            blocks: (0..shape.blocks).map(|_| Block::default()).collect(),
            reservation,
            counts: CachePadded::default(),
        }
    }

    /// Returns the start and the bytes of a layer, and a function that makes it.
    pub(crate) fn read<'a>(reader: &mut Reader<'a>) -> Option<(u64, u64, impl Fn(Reservation) -> Self + 'a)> {
        let ([start_ms, capacity, growth, recorded, moved], words) = (reader.numbers()?, reader.slice()?);
        let growth = if reader.version < 3 { UNSALTED } else { growth.try_into().ok()? };
        let shape = Shape { capacity, blocks: (words.len() / WORDS) as u64, growth };
        let make = move |reservation| {
            let layer = Self::new(start_ms, shape, reservation);
            layer.words().zip(words).for_each(|(bits, &word)| bits.store(u64::from_le_bytes(word), Relaxed));
            layer.counts.recorded.store(recorded, Relaxed);
            layer.counts.moved.store(moved, Relaxed);
            layer
        };
        let is_whole = capacity > 0 && !words.is_empty() && words.len().is_multiple_of(WORDS);
        is_whole.then_some((start_ms, Self::bytes_for(shape), make))
    }

    pub(crate) fn write(&self, writer: &mut Writer) {
        let (Shape { capacity, growth, .. }, moved) = (self.shape(), self.counts.moved.load(Relaxed));
        writer.numbers([self.start_ms, capacity, growth.into(), self.recorded(), moved]);
        writer.list(self.words().map(|bits| [bits.load(Relaxed)]), Writer::numbers);
    }

    fn words(&self) -> impl Iterator<Item = &AtomicU64> {
        self.blocks.iter().flat_map(|block| &block.0)
    }

    /// The start of its layer period. All layers of a period have the same.
    pub(crate) fn start_ms(&self) -> u64 {
        self.start_ms
    }

    pub(crate) fn shape(&self) -> Shape {
        self.shape
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.reservation.bytes()
    }

    /// Notes that the layer was evicted. It comes free when its last reader is done.
    pub(crate) fn leave(&self) {
        self.reservation.leave();
    }

    pub(crate) fn recorded(&self) -> u64 {
        self.counts.recorded.load(Relaxed)
    }

    pub(crate) fn is_full(&self) -> bool {
        self.recorded() >= self.shape.capacity
    }

    /// IDs whose newest record is here.
    pub(crate) fn newest_here(&self) -> u64 {
        self.recorded().saturating_sub(self.counts.moved.load(Relaxed))
    }

    /// Notes that an ID of this layer was recorded again in a newer one.
    pub(crate) fn note_moved(&self) {
        self.counts.moved.fetch_add(1, Relaxed);
    }

    /// The share of never-seen IDs that this layer calls known, measured on its bits. IDs spread
    /// over the blocks at random, so the first blocks are a fair sample.
    pub(crate) fn false_positive_rate(&self) -> f64 {
        let sample = &self.blocks[..self.blocks.len().min(SAMPLED_BLOCKS)];
        let share_set = |bits: &AtomicU64| f64::from(bits.load(Relaxed).count_ones()) / f64::from(u64::BITS);
        let rates = sample.iter().map(|block| block.0.iter().map(share_set).product::<f64>());
        rates.sum::<f64>() / sample.len().max(1) as f64
    }

    #[inline]
    fn block(&self, hash: PidHash) -> &Block {
        let place = hash.block.wrapping_mul(self.salt);
        let index = (u128::from(place) * self.blocks.len() as u128) >> 64;
        &self.blocks[index as usize]
    }

    /// Reads one cache line. Wait-free.
    #[inline]
    pub(crate) fn contains(&self, hash: PidHash) -> bool {
        // Reads all eight without a branch: they share a cache line, and a hit needs all of them.
        let words = self.block(hash).0.iter().enumerate();
        words.fold(1, |found, (word, bits)| found & (bits.load(Relaxed) >> hash.bit(word))) != 0
    }

    /// Sets the ID's bits. Returns whether one of them was unset. Wait-free.
    pub(crate) fn set(&self, hash: PidHash) -> bool {
        let mut flipped = false;
        for (word, bits) in self.block(hash).0.iter().enumerate() {
            let mask = hash.mask(word);
            // Loads first: a bit that is set already needs no exclusive cache line.
            if bits.load(Relaxed) & mask == 0 {
                flipped |= bits.fetch_or(mask, Relaxed) & mask == 0;
            }
        }
        flipped
    }

    /// Counts an ID that was recorded here.
    pub(crate) fn count(&self) {
        self.counts.recorded.fetch_add(1, Relaxed);
    }

    /// Records an ID, and counts it if it was not here.
    pub(crate) fn insert(&self, hash: PidHash) {
        if self.set(hash) {
            self.count();
        }
    }
}

/// The growth step of layers from snapshots of version 2, which had no salt. The layers by which
/// they grow have none either.
const UNSALTED: u32 = u32::MAX;

/// The period and the growth step tell a layer from its neighbours. Multiplying by an odd number
/// loses nothing of the hash, and a random one moves two IDs of one block far apart.
fn salt(start_ms: u64, growth: u32) -> u64 {
    if growth == UNSALTED {
        return 1;
    }
    let mut key = [0; 12];
    key[..8].copy_from_slice(&start_ms.to_le_bytes());
    key[8..].copy_from_slice(&growth.to_le_bytes());
    xxh3_64(&key) | 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::filter::hash::Hasher;
    use crate::filter::shape::Sizing;
    use crate::memory::Budget;
    use crate::sync::Arc;

    fn of_shape(start_ms: u64, shape: Shape) -> Layer {
        let budget = Arc::new(Budget::new(u64::MAX));
        Layer::new(start_ms, shape, Budget::reserve(&budget, Layer::bytes_for(shape)).unwrap())
    }

    fn layer(capacity: u64) -> Layer {
        of_shape(0, Sizing::new(0.001, 4, u64::MAX).shape(capacity, 0))
    }

    #[test]
    fn what_was_inserted_is_contained() {
        let (layer, hasher) = (layer(1000), Hasher::new(3));
        (0..1000).for_each(|pid| layer.insert(hasher.hash(pid)));
        assert!((0..1000).all(|pid| layer.contains(hasher.hash(pid))));
    }

    /// The bits depend on the hash, the salt and the layout of a block. A snapshot has only the
    /// bits.
    #[test]
    fn ids_keep_their_bits_from_version_to_version() {
        let (layer, hasher) = (of_shape(7, Shape { capacity: 100, blocks: 50, growth: 1 }), Hasher::new(3));
        (0..100).for_each(|pid| layer.insert(hasher.hash(pid)));
        let bits: Vec<u8> = layer.words().flat_map(|word| word.load(Relaxed).to_le_bytes()).collect();
        let why = "layers of older snapshots do not know their ids any more: raise snapshot::VERSION";
        assert_eq!(xxh3_64(&bits), 0x5d29_8c1d_1faa_40f6, "{why}");
    }

    #[test]
    fn distinct_ids_count_once() {
        let (layer, hasher) = (layer(10), Hasher::new(3));
        (0..9).for_each(|_| layer.insert(hasher.hash(7)));
        assert_eq!(layer.recorded(), 1);
    }

    #[test]
    fn bits_of_two_threads_in_one_word_add_up() {
        let (layer, hasher) = (layer(1), Hasher::new(3));
        assert_eq!(layer.blocks.len(), 1);
        std::thread::scope(|scope| {
            for pid in 0..2 {
                let (layer, hash) = (&layer, hasher.hash(pid));
                scope.spawn(move || layer.insert(hash));
            }
        });
        for (word, bits) in layer.blocks[0].0.iter().enumerate() {
            assert_eq!(bits.load(Relaxed), hasher.hash(0).mask(word) | hasher.hash(1).mask(word));
        }
    }

    #[test]
    fn sequential_ids_stay_within_the_layers_rate() {
        let (layer, hasher) = (layer(250_000), Hasher::new(3));
        (0..layer.shape.capacity).for_each(|pid| layer.insert(hasher.hash(pid)));
        let asked = 1_000_000u64;
        let wrong =
            (1_000_000..1_000_000 + asked).filter(|&pid| layer.contains(hasher.hash(pid))).count() as f64;
        // The first layer of a period gets three quarters of the period's rate; that is a quarter
        // of 0.001.
        let expected = 0.000_187_6 * asked as f64;
        assert!(wrong <= expected + 4.0 * expected.sqrt(), "{wrong} of {expected}");
    }

    #[test]
    fn the_last_block_of_a_large_layer_is_reachable() {
        let (layer, hasher) = (layer(250_000), Hasher::new(3));
        let mut used = vec![false; layer.blocks.len()];
        for pid in 0..1_000_000u64 {
            let block: *const Block = layer.block(hasher.hash(pid));
            let first: *const Block = &raw const layer.blocks[0];
            used[(block.addr() - first.addr()) / size_of::<Block>()] = true;
        }
        assert!(used.iter().all(|&used| used));
    }
}
