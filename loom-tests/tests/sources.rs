//! The counters of one principal's sources. A model checker has four of them.
#![cfg(all(tollgate_loom, not(tollgate_shuttle)))]

use loom::sync::Arc;
use tollgate::Decision::{self, Admitted, Known};
use tollgate::{Engine, Principal};
use tollgate_loom_tests::{config, explore, quota, race};

/// An engine and its only principal.
struct Model(Engine, Principal);

impl Model {
    /// Each of `sources` has brought one key. The table holds two keys, and the third goes to a
    /// layer.
    fn new(tokens: u32, sources: &[u64]) -> Arc<Self> {
        let engine = Engine::new(config(1).default_quota(quota(tokens)).build().unwrap());
        let id = engine.place("alice", 0).unwrap();
        let model = Self(engine, id);
        (100..).zip(sources).for_each(|(key, &source)| model.admit(source, key));
        Arc::new(model)
    }

    fn admit(&self, source: u64, key: u64) {
        assert_eq!(self.0.track_from(&self.1, source, key, 0), Admitted);
    }

    /// Returns the count of a source, rounded.
    fn count(&self, source: u64) -> f64 {
        let counts = self.0.sources(&self.1, 0);
        counts.iter().find(|count| count.source == source).map_or(0.0, |count| count.new_ids.round())
    }
}

#[test]
fn racers_of_one_source_lose_no_count() {
    explore(2, || {
        let model = Model::new(20, &[1, 1, 1]);
        race(&model, [|model| model.admit(1, 7), |model| model.admit(1, 8)]);
        assert_eq!(model.count(1), 5.0);
    });
}

#[test]
fn racers_for_a_free_counter_get_one_each() {
    explore(2, || {
        let model = Model::new(20, &[1, 1, 1]);
        race(&model, [|model| model.admit(2, 7), |model| model.admit(3, 8)]);
        assert_eq!([1, 2, 3].map(|source| model.count(source)), [3.0, 1.0, 1.0]);
    });
}

/// The two light sources have not come for so long that no other count falls.
#[test]
fn racers_for_the_lightest_counter_get_one_each() {
    const LATER_MS: u64 = 500;
    fn admit_later(model: &Model, source: u64) {
        assert_eq!(model.0.track_from(&model.1, source, source, LATER_MS), Admitted);
    }
    explore(2, || {
        let model = Model::new(20, &[1, 2]);
        admit_later(&model, 3);
        admit_later(&model, 4);
        race(&model, [|model| admit_later(model, 5), |model| admit_later(model, 6)]);
        assert_eq!([1, 2, 3, 4, 5, 6].map(|source| model.count(source)), [0.0, 0.0, 1.0, 1.0, 1.0, 1.0]);
    });
}

#[test]
fn a_change_of_the_quota_loses_no_count() {
    explore(2, || {
        let model = Model::new(20, &[1, 1, 1]);
        race(&model, [|model| model.admit(1, 7), |model| model.0.set_default_quota(quota(40), 0)]);
        assert_eq!(model.count(1), 4.0);
    });
}

/// Another source has emptied the bucket. This one has brought two keys, so it may take just one of
/// the three tokens in the reserve. A call that reads the count of that key must also find the key.
#[test]
fn the_key_that_took_a_sources_last_token_is_not_refused() {
    /// A millisecond later, the count is just below two, so no rounding decides.
    fn track_later(model: &Model) -> Decision {
        model.0.track_from(&model.1, 2, 7, 1)
    }
    explore(2, || {
        let decisions = race(&Model::new(5, &[1, 1, 1, 1, 1, 2, 2]), [track_later, track_later]);
        std::assert_matches!(decisions, [Admitted, Known] | [Known, Admitted]);
    });
}
