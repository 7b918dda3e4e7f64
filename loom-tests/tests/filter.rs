//! A `LayeredBloomFilter`: inserts against each other, against a new layer, and against an
//! eviction.
#![cfg(all(tollgate_loom, not(tollgate_shuttle)))]

use loom::sync::Arc;
use std::cell::Cell;
use std::time::Duration;
use tollgate::LayeredBloomFilter;
use tollgate_loom_tests::{explore, filter_claim_of, race};

loom::thread_local! {
    /// The period that this thread's clock shows.
    static PERIOD: Cell<u64> = Cell::new(0);
}

/// A filter whose first layer takes four keys for each twelve that are expected.
struct Model(LayeredBloomFilter);

impl Model {
    /// Its first layer has the key 0, so that the racers find a layer and claims.
    fn new(expected_keys: u64) -> Arc<Self> {
        let clock = || Duration::from_secs(PERIOD.with(Cell::get));
        let builder = LayeredBloomFilter::builder(expected_keys, Duration::from_secs(3), 0.01);
        let model = Self(builder.max_memory_bytes(2048).clock(clock).build().unwrap());
        assert!(model.0.insert(0));
        Arc::new(model)
    }

    /// Inserts the `nth` key of one claim, and counts it if it was new.
    fn insert(&self, nth: usize, period: u64) -> u32 {
        PERIOD.with(|shown| shown.set(period));
        self.0.insert(key_of(1, nth)).into()
    }
}

fn key_of(claim: usize, nth: usize) -> u64 {
    (1..).filter(|&key| filter_claim_of(key) == claim).nth(nth).unwrap()
}

/// Together the racers bring so many keys of one claim. Each is new once, known, and counted once.
fn race_for_keys(keys: u32, racers: [fn(&Model) -> u32; 2]) {
    explore(2, move || {
        let model = Model::new(24);
        let new_keys = race(&model, racers);
        assert_eq!(new_keys.iter().sum::<u32>(), keys, "{new_keys:?}");
        assert!((0..keys as usize).all(|nth| model.0.contains(key_of(1, nth))));
        // The key that both bring may count twice, if it moves to a new layer while claims close.
        assert!((1..=2).contains(&(model.0.estimated_keys() - u64::from(keys))));
    });
}

/// The loser must find the key, whether the winner has set its bits or not.
#[test]
fn racers_on_one_key_of_a_filter() {
    race_for_keys(1, [|model| model.insert(0, 0), |model| model.insert(0, 0)]);
}

/// The claim that a thread reads no longer names the key, so the thread must see its bits.
#[test]
fn an_insert_against_an_earlier_key_of_its_claim() {
    race_for_keys(2, [|model| model.insert(0, 0) + model.insert(1, 0), |model| model.insert(0, 0)]);
}

/// The next ring must have all keys of the claims, and no key may come after it was made.
#[test]
fn claimed_keys_against_a_new_layer() {
    race_for_keys(2, [|model| model.insert(0, 0) + model.insert(1, 0), |model| model.insert(0, 1)]);
}

/// The fresh claims name no key of the old layer, so whoever loads them must see its bits.
#[test]
fn an_insert_against_the_layer_before_the_new_one() {
    race_for_keys(2, [|model| model.insert(0, 0) + model.insert(1, 1), |model| model.insert(0, 1)]);
}

/// The racers have a claim each, and no shared count tells them that the layer is full.
#[test]
fn racers_for_the_last_place_in_a_layer() {
    explore(2, || {
        let model = Model::new(12);
        assert!(model.0.insert(key_of(0, 0)) && model.0.insert(key_of(1, 0)));
        let bytes_of_one_layer = model.0.memory_bytes();
        let racers: [fn(&Model) -> bool; 2] =
            [|model| model.0.insert(key_of(0, 1)), |model| model.0.insert(key_of(1, 1))];
        assert_eq!(race(&model, racers), [true, true]);
        assert_eq!(model.0.estimated_keys(), 5);
        assert!(model.0.memory_bytes() > bytes_of_one_layer + 256, "the layer is overfilled");
    });
}

/// Whoever misses a key must see its loss counted.
#[test]
fn a_lookup_against_an_eviction() {
    /// The first key that no longer fits.
    const EVICTING_KEY: u64 = 40;
    explore(2, || {
        let model = Model::new(12);
        (1..EVICTING_KEY).for_each(|key| _ = model.0.insert(key));
        assert_eq!(model.0.lost_keys(), 0);
        let is_accounted_for = |model: &Model| model.0.contains(0) || model.0.lost_keys() > 0;
        assert_eq!(race(&model, [|model| model.0.insert(EVICTING_KEY), is_accounted_for]), [true, true]);
        assert!(!model.0.contains(0), "nothing was evicted");
    });
}

/// The lookup drops the layer of the key 0, while a late insert still uses the claims.
#[test]
fn an_insert_against_a_lookup_that_drops_a_layer() {
    explore(2, || {
        let model = Model::new(24);
        assert_eq!(model.insert(0, 2), 1);
        let look_up = |model: &Model| {
            PERIOD.with(|shown| shown.set(4));
            u32::from(model.0.contains(0))
        };
        assert_eq!(race(&model, [|model| model.insert(1, 2), look_up]), [1, 0]);
        assert!(model.0.contains(key_of(1, 0)) && model.0.contains(key_of(1, 1)));
        assert_eq!((model.0.estimated_keys(), model.0.lost_keys()), (2, 0));
    });
}
