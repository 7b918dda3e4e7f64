//! The index of names by itself. In a whole engine, this race takes three threads and too many
//! steps.
#![cfg(all(tollgate_loom, not(tollgate_shuttle)))]
#![allow(dead_code, reason = "the model uses only a part of the index")]

#[path = "../../src/engine/registry/chunks.rs"]
mod chunks;
#[path = "../../src/engine/registry/index.rs"]
mod index;

/// What the index takes from the engine.
mod sync {
    pub use loom::sync::atomic::{AtomicU32, AtomicU64, Ordering};
    pub use std::sync::OnceLock;

    pub fn step() {}
}

use index::Index;
use loom::sync::Arc;
use tollgate_loom_tests::{explore, race};

const OLD_HASH: u64 = 1 << 8;
const NEW_HASH: u64 = 2 << 8;

/// A search has read that an entry is a member. Then the entry goes to a name that loses its race.
#[test]
fn a_search_trusts_no_entry_that_has_changed_hands() {
    explore(3, || {
        let index = Arc::new(Index::new(1, 4));
        assert!(index.search_to_change(OLD_HASH).add(0));
        let take_over = |index: &Index| {
            let outdated = index.search_to_change(NEW_HASH);
            index.search_to_change(OLD_HASH).remove(0);
            outdated.add(1)
        };
        let finds = |index: &Index| {
            let mut search = index.search_to_change(NEW_HASH);
            search.next().is_some() && search.is_current()
        };
        assert_eq!(race(&index, [take_over, finds]), [false; 2]);
    });
}
