//! Two files of filters. Both have the same history, with a window of an hour:
//!
//! | minutes before the save | keys |
//! |---|---|
//! | 600 | a flood that overflowed the memory, of which only the count of lost keys is left |
//! | 70 | 0 to 31 |
//! | 55 | 32 to 63 |
//! | 30 | 64 to 999 |
//! | 0 | 60 to 99 again, 1,000 to 1,099, and one key of each other kind |

use crate::{Clock, SAVED_S, sample};
use std::net::Ipv4Addr;
use std::ops::Range;
use std::time::Duration;
use tollgate::LayeredBloomFilter;

/// A quarter of an hour after the save, the keys of 55 minutes ago are beyond the window, but may
/// stay. `first_kept` is the lowest key that does.
fn assert_keys_expire_in_order(name: &str, first_kept: u64) {
    let clock = Clock::new();
    let builder = LayeredBloomFilter::builder(300, Duration::from_hours(1), 0.000_001);
    let filter = builder.max_memory_bytes(1 << 20).clock(clock.reader()).restore(&sample(name)).unwrap();
    let contained = |keys: Range<u64>| keys.filter(|key| filter.contains(key)).count();
    assert_eq!((contained(0..1100), contained(1100..2000)), (1100, 0));
    assert!(filter.contains(-1) && filter.contains("zoë") && filter.contains(Ipv4Addr::new(192, 0, 2, 1)));
    assert_eq!(filter.estimated_keys(), 1103);
    assert!(filter.lost_keys() > 100_000);

    clock.set(SAVED_S + 15 * 60);
    assert!((0..1100).all(|key| filter.contains(key) == (key >= first_kept)));
    clock.set(SAVED_S + 55 * 60);
    assert_eq!((contained(60..100), contained(0..1100)), (40, 140));
}

#[test]
fn version_1_with_its_first_64_keys_in_an_exact_set() {
    assert_keys_expire_in_order("filter-1/8eb86223-filter.tollgate", 32);
}

#[test]
fn version_1_with_layers_alone() {
    assert_keys_expire_in_order("filter-1/cb48d99a-filter.tollgate", 60);
}
