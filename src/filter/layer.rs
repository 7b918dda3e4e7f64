//! One Bloom filter, for the keys that were recorded during one stretch of time.
//!
//! A layer is a row of 512-bit blocks. A key has one bit in each of the eight words of its block,
//! which is one cache line. Bits are only ever set; a layer is forgotten as a whole.
//!
//! Each layer puts a key into another block. Otherwise false positives would feed themselves: a key
//! that an overfull block wrongly calls known is recorded again in the next layer, and would
//! overfill the same block there.

use super::block::{Block, WORDS};
use super::hash::KeyHash;
use super::shape::Shape;
use super::vector;
use crate::memory::Reservation;
use crate::snapshot::{Reader, Writer};
use crate::sync::{Arc, AtomicU64, Ordering::Relaxed};
use xxhash_rust::xxh3::xxh3_64;

/// The false-positive rate is measured on at most 64 KiB. A model checker would explore each load.
const SAMPLED_BLOCKS: usize = if cfg!(tollgate_loom) { 0 } else { 1024 };
/// A layer's `Info`, its place in a list, and the counts of their `Arc`s.
const BYTES_BESIDE_BLOCKS: u64 = 256;

/// Clones share their bits and counts.
#[derive(Clone)]
pub(crate) struct Layer {
    /// The start of its layer period. All layers of a period have the same.
    pub(crate) start_ms: u64,
    /// Odd, and different in each new layer. It moves keys to other blocks.
    salt: u64,
    blocks: Arc<[Block]>,
    pub(crate) info: Arc<Info>,
}

/// On a cache line of its own, away from what every lookup reads.
#[repr(align(64))]
pub(crate) struct Info {
    pub(crate) shape: Shape,
    pub(crate) memory: Reservation,
    /// Keys recorded here.
    recorded: AtomicU64,
    /// How many of them were recorded again in a newer layer. They must not count as live twice.
    pub(crate) moved: AtomicU64,
}

impl Layer {
    /// The bytes that [`Layer::new`] needs.
    pub(crate) fn bytes_for(shape: Shape) -> u64 {
        shape.bytes() + BYTES_BESIDE_BLOCKS
    }

    pub(crate) fn new(start_ms: u64, shape: Shape, memory: Reservation) -> Self {
        let info = Arc::new(Info { shape, memory, recorded: AtomicU64::new(0), moved: AtomicU64::new(0) });
        let blocks = (0..shape.blocks as usize).map(|_| Block::default()).collect();
        Self { start_ms, salt: salt(start_ms, shape.growth), blocks, info }
    }

    /// Returns the start and the bytes of a layer, and a function that makes it.
    pub(crate) fn read<'a>(reader: &mut Reader<'a>) -> Option<(u64, u64, impl Fn(Reservation) -> Self + 'a)> {
        let ([start_ms, capacity, growth, recorded, moved], words) = (reader.numbers()?, reader.slice()?);
        let growth = if reader.version < 3 { UNSALTED } else { growth.try_into().ok()? };
        let shape = Shape { capacity, blocks: (words.len() / WORDS) as u64, growth };
        let make = move |reservation| {
            let layer = Self::new(start_ms, shape, reservation);
            layer.words().zip(words).for_each(|(bits, &word)| bits.store(u64::from_le_bytes(word), Relaxed));
            layer.info.recorded.store(recorded, Relaxed);
            layer.info.moved.store(moved, Relaxed);
            layer
        };
        let is_whole = capacity > 0 && !words.is_empty() && words.len().is_multiple_of(WORDS);
        is_whole.then_some((start_ms, Self::bytes_for(shape), make))
    }

    pub(crate) fn write(&self, writer: &mut Writer) {
        let (Shape { capacity, growth, .. }, moved) = (self.info.shape, self.info.moved.load(Relaxed));
        writer.numbers([self.start_ms, capacity, growth.into(), self.recorded(), moved]);
        writer.list(self.words().map(|bits| [bits.load(Relaxed)]), Writer::numbers);
    }

    fn words(&self) -> impl Iterator<Item = &AtomicU64> {
        self.blocks.iter().flat_map(Block::words)
    }

    pub(crate) fn recorded(&self) -> u64 {
        self.info.recorded.load(Relaxed)
    }

    /// The share of never-seen keys that this layer calls known, measured on its bits. Keys spread
    /// over the blocks at random, so the first blocks are a fair sample.
    pub(crate) fn false_positive_rate(&self) -> f64 {
        let sample = &self.blocks[..self.blocks.len().min(SAMPLED_BLOCKS)];
        let share_set = |bits: &AtomicU64| f64::from(bits.load(Relaxed).count_ones()) / f64::from(u64::BITS);
        let rates = sample.iter().map(|block| block.words().iter().map(share_set).product::<f64>());
        rates.sum::<f64>() / sample.len().max(1) as f64
    }

    #[inline(always)]
    fn block_of(&self, hash: KeyHash) -> &Block {
        let salted = u128::from(hash.block.wrapping_mul(self.salt));
        let number = (salted * self.blocks.len() as u128) >> 64;
        &self.blocks[number as usize]
    }

    /// Reads one cache line. Wait-free.
    #[inline(always)]
    pub(crate) fn contains(&self, hash: KeyHash) -> bool {
        self.block_of(hash).contains(hash.bits)
    }

    /// Lets the processor begin to fetch a key's cache line.
    #[inline(always)]
    pub(crate) fn prefetch(&self, hash: KeyHash) {
        vector::prefetch(self.block_of(hash));
    }

    /// Sets the key's bits. Returns whether this call has set one of them. Wait-free.
    pub(crate) fn set(&self, hash: KeyHash) -> bool {
        let block = self.block_of(hash);
        // Reads first: bits that are set already need no exclusive cache line.
        !block.contains(hash.bits) && block.insert(hash.bits)
    }

    /// Records a key, and counts it if it was not here. A pending one counts whoever set its bits.
    pub(crate) fn insert(&self, hash: KeyHash, is_pending: bool) {
        if self.set(hash) || is_pending {
            self.info.recorded.fetch_add(1, Relaxed);
        }
    }
}

/// The growth step of layers from snapshots of version 2, which had no salt. The layers by which
/// they grow have none either.
const UNSALTED: u32 = u32::MAX;

/// The period and the growth step tell a layer from its neighbours. Multiplying by an odd number
/// loses nothing of the hash, and a random one moves two keys of one block far apart.
fn salt(start_ms: u64, growth: u32) -> u64 {
    if growth == UNSALTED {
        return 1;
    }
    xxh3_64(&(u128::from(growth) << 64 | u128::from(start_ms)).to_le_bytes()[..12]) | 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{filter::Sizing, memory::Budget};

    fn hash(key: u64) -> KeyHash {
        KeyHash::new(key, 3)
    }

    fn shape(capacity: u64) -> Shape {
        Sizing::new(0.001, 4, u64::MAX).shape(capacity, 0)
    }

    fn layer(shape: Shape, keys: impl IntoIterator<Item = u64>) -> Layer {
        let layer = Layer::new(7, shape, Budget::new(0).reserve(0).unwrap());
        keys.into_iter().for_each(|key| layer.insert(hash(key), false));
        layer
    }

    /// The bits depend on the hash, the salt and the layout of a block. A snapshot has only them.
    #[test]
    fn keys_keep_their_bits_from_version_to_version() {
        let layer = layer(Shape { capacity: 100, blocks: 50, growth: 1 }, 0..100);
        let bits: Vec<u8> = layer.words().flat_map(|word| word.load(Relaxed).to_le_bytes()).collect();
        let why = "layers of older snapshots do not know their keys any more: raise snapshot::VERSION";
        assert_eq!(xxh3_64(&bits), 0x5d29_8c1d_1faa_40f6, "{why}");
    }

    #[test]
    fn distinct_keys_count_once() {
        assert_eq!(layer(shape(10), [7; 9]).recorded(), 1);
    }

    #[test]
    fn sequential_keys_are_contained_and_stay_within_the_layers_rate() {
        let keys = 0..shape(250_000).capacity;
        let layer = layer(shape(250_000), keys.clone());
        assert!(keys.map(hash).all(|hash| layer.contains(hash)));
        // The first layer of a period gets three quarters of a quarter of 0.001.
        let wrong = (1_000_000..2_000_000).filter(|&key| layer.contains(hash(key))).count() as f64;
        assert!(wrong <= 187.6 + 4.0 * f64::sqrt(187.6), "{wrong} of a million");
    }

    #[test]
    fn the_last_block_of_a_large_layer_is_reachable() {
        assert!(layer(shape(250_000), 0..1_000_000).words().all(|bits| bits.load(Relaxed) != 0));
    }
}
