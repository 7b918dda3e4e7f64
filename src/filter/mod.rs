//! Remembers keys, and knows whether a key is new. src/README.md is the map.
//!
//! A `LayeredBloomFilter` and an engine share these parts:
//!
//! | file | holds |
//! |---|---|
//! | layer | one Bloom filter, for the keys of one stretch of time |
//! | ring | the layers, the newest first, and their expiry |
//! | block, vector | one cache line of a layer, and its test in vector instructions |
//! | blocks, mapped, release | the memory of a layer's bits, and how it goes back to the system |
//! | shape, size | how large a layer must be for its false-positive rate |
//! | growth | for how many keys the next layer is made |
//! | hash | a key's place in a layer |
//! | window | what an age means |
//!
//! A filter adds claims.rs, which decides between racing inserts. An engine has `Keys` for each
//! principal:
//!
//! | file | holds |
//! |---|---|
//! | keys | a ring, an exact set and a table, and how a key is found in them |
//! | record | where a key is recorded, and how it ends |
//! | tallied | keys that came without a swap, and are not counted here yet |
//! | upkeep | how layers are added, and expired parts dropped |
//! | pages | how the table begins |
//! | live | how many keys are live, and when there will be fewer |
//! | saved | the keys in a snapshot |
//! | pending | keys whose bits may not be set yet |
//! | small | the exact set of a principal with up to 64 keys |
//! | table | the fingerprints of a larger principal under a key limit |
//!
//! All are plain values, except a layer's bits and counts, the claims, and a table's words.

mod block;
mod blocks;
mod claims;
mod growth;
mod hash;
mod keys;
mod layer;
mod live;
mod mapped;
mod pages;
mod pending;
mod record;
mod release;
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

pub(crate) use claims::Claims;
pub(crate) use growth::{Losses, SharedGrowth, SoleGrowth};
pub(crate) use hash::{key_of, HashedKey, KeyHash};
pub(crate) use keys::{Found, Keys};
pub(crate) use layer::{Layer, SavedLayer};
pub(crate) use pending::MOST_PENDING;
pub(crate) use record::{Destination, Overfill};
pub(crate) use release::Releases;
pub(crate) use ring::{Ring, GROUP};
pub(crate) use saved::SavedKeys;
pub use size::FilterSize;
pub(crate) use small::SmallSet;
pub(crate) use table::{
    most_bytes as most_table_bytes, Need, Page, Resize, Room, Table, FINGERPRINT_BITS, SLICES,
};
pub(crate) use tallied::Added;
pub(crate) use vector::prefetch_to_write;
pub(crate) use window::Window;
