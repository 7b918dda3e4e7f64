//! Remembers the keys of one principal, and knows whether a key is new.
//!
//! | file | holds |
//! |---|---|
//! | keys | what a principal remembers at one moment, and how a key is found in it |
//! | lookup | lookups that record nothing |
//! | record | where a key is recorded, and how it ends |
//! | tallied | keys that came without a swap, and are not counted here yet |
//! | ring | when layers are added and dropped |
//! | fit | how the next layer fits into the memory of a single principal |
//! | pages | how the table begins |
//! | live | how many keys are live, and when there will be fewer |
//! | saved | the keys in a snapshot |
//! | pending | keys whose bits may not be set yet |
//! | layers | the list of layers, which a principal's values share |
//! | layer | one Bloom filter, for the keys of one stretch of time |
//! | blocks | the memory of a layer's bits |
//! | block, vector | one cache line of a layer, and its test in vector instructions |
//! | small | the exact set of a principal with up to 64 keys |
//! | table | the fingerprints of a larger principal under a key limit |
//! | shape, size | how large a layer must be for its false-positive rate |
//! | hash | a key's place in a layer |
//! | window | what an age means |
//!
//! The first nine files implement `Keys`. The others are its parts, and do not import it.
//!
//! All are plain values, except the bits and counts of a layer, and the words of a table.

mod block;
mod blocks;
mod fit;
mod hash;
mod keys;
mod layer;
mod live;
mod lookup;
mod pages;
mod pending;
mod record;
mod ring;
mod saved;
mod shape;
mod size;
mod small;
mod table;
mod tallied;
mod upkeep;
mod vector;
mod window;

pub(crate) use fit::Losses;
pub(crate) use hash::{key_of, HashedKey};
pub(crate) use keys::{Found, Keys};
pub(crate) use layer::Layer;
pub(crate) use pending::MOST_PENDING;
pub(crate) use record::{Destination, Overfill};
pub(crate) use ring::GROUP;
pub(crate) use saved::SavedKeys;
pub(crate) use shape::{Shape, Sizing};
pub use size::FilterSize;
pub(crate) use small::SmallSet;
pub(crate) use table::{
    most_bytes as most_table_bytes, Need, Page, Resize, Room, Table, FINGERPRINT_BITS, SLICES,
};
pub(crate) use tallied::PLACE_BITS;
pub(crate) use window::Window;
