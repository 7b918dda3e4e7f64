//! Draws the settings, the keys and the calls from the seed of the schedule.

use crate::model::{PERIODS, Step};
use shuttle::rand::{Rng, thread_rng};
use xxhash_rust::xxh3::xxh3_128_with_seed;

/// More keys than any scenario has.
const ROOMY_LIMIT: u64 = 40;
/// In a layer, `remember` does not stop the charge of a racing `track`, as its documentation says.
const UNTRACKED_KEY: u64 = 1 << 40;

/// Where the keys go. A layer can neither end a key nor count exactly, so the calls differ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Store {
    Table,
    Layers,
    /// A roomy key limit comes and goes.
    Both,
}

#[derive(Clone, Debug)]
pub enum Call {
    Plain(Step),
    TrackFrom(u64),
    TrackMany(Vec<u64>),
    TrackPinned(Vec<u64>),
    SetSameQuota,
    Sweep,
}

#[derive(Debug)]
pub struct Scenario {
    pub store: Store,
    pub seed: u64,
    pub limit: Option<u64>,
    pub quota: Option<u32>,
    /// These come before the race.
    old_keys: Vec<u64>,
    /// The few that the racers use: some old ones, and some new ones.
    hot_keys: Vec<u64>,
}

pub fn one_of<T: Clone>(values: &[T]) -> T {
    values[below(values.len())].clone()
}

pub fn below(end: usize) -> usize {
    thread_rng().gen_range(0..end)
}

/// Whether the key's search begins in the first bucket of any small page.
fn collides(key: u64, seed: u64) -> bool {
    let fingerprint = xxh3_128_with_seed(&key.to_le_bytes(), seed) >> (128 - 53);
    (fingerprint as u32) < u32::MAX / 8
}

impl Scenario {
    pub fn draw(store: Store) -> Self {
        let seed = thread_rng().r#gen();
        let must_collide = below(4) > 0;
        let mut keys = (0..).filter(|&key| !must_collide || collides(key, seed));
        // Just below where a small table, a layer, a bucket or a page is full.
        let old = one_of(&[2, 4, 6, 8, 8, 8, 15]) - one_of(&[0, 1, 1, 2]);
        let old_keys: Vec<_> = keys.by_ref().take(old).collect();
        let mut hot_keys: Vec<_> = keys.take(one_of(&[1, 2, 2, 3])).collect();
        hot_keys.extend((0..one_of(&[0, 0, 1, 2]).min(old)).map(|_| one_of(&old_keys)));
        let tokens = (1 + old as u32).next_multiple_of(PERIODS);
        let quota = one_of(&[None, None, Some(tokens)]);
        let mut scenario = Self { store, seed, limit: None, quota, old_keys, hot_keys };
        scenario.limit = scenario.any_limit();
        scenario
    }

    fn any_limit(&self) -> Option<u64> {
        let tight = (self.old_keys.len() + below(3)) as u64;
        match self.store {
            Store::Table => Some(one_of(&[tight, ROOMY_LIMIT])),
            Store::Layers => None,
            Store::Both => one_of(&[None, Some(ROOMY_LIMIT)]),
        }
    }

    /// Leaves keys of any age, also expired ones, and a value with or without changes in its
    /// descriptor.
    pub fn before_race(&self) -> Vec<Call> {
        let mut calls: Vec<_> = self.old_keys.iter().map(|&key| Call::Plain(Step::Track(key))).collect();
        for _ in 0..one_of(&[0, 0, 1, 2, 5]) {
            let at = one_of(&[calls.len(), below(calls.len() + 1)]);
            calls.insert(at, Call::Plain(Step::PassPeriod));
        }
        if self.store == Store::Table && !self.old_keys.is_empty() && below(3) == 0 {
            // This key is the first of a period, in which the racers renew theirs.
            calls.extend([Step::PassPeriod, Step::Track(one_of(&self.old_keys))].map(Call::Plain));
        }
        calls.extend((0..one_of(&[0, 0, 1, 2])).map(|_| self.any_call()));
        calls.extend(one_of(&[None, Some(Call::SetSameQuota)]));
        calls
    }

    pub fn racers(&self) -> Vec<Vec<Call>> {
        let are_sessions = below(2) == 0;
        let calls_of = |racer: usize| {
            if are_sessions {
                return self.session(self.hot_keys[racer % self.hot_keys.len()]);
            }
            (0..=below(4)).map(|_| self.any_call()).collect()
        };
        (0..one_of(&[2, 3, 3, 4])).map(calls_of).collect()
    }

    /// A racer brings a key, and then goes on with that one.
    fn session(&self, key: u64) -> Vec<Call> {
        let mut calls = vec![Call::Plain(Step::Track(key))];
        calls.extend(one_of(&[None, Some(Call::Plain(Step::Contains(key)))]));
        calls.extend((0..below(3)).map(|_| self.call_for(key)));
        calls
    }

    /// Shows what the race has left: each key, the counts, and when the racers' keys expire.
    pub fn after_race(&self) -> Vec<Call> {
        let mut steps: Vec<_> = self.old_keys.iter().map(|&key| Step::Contains(key)).collect();
        steps.extend([Step::Contains(UNTRACKED_KEY), Step::AdmittedKeys, self.count()]);
        if self.store == Store::Table {
            steps.push(Step::Forget(one_of(&self.hot_keys)));
        }
        for _ in 0..=PERIODS {
            steps.extend(self.hot_keys.iter().map(|&key| Step::Contains(key)));
            steps.extend([self.count(), Step::PassPeriod]);
        }
        steps.into_iter().map(Call::Plain).collect()
    }

    fn count(&self) -> Step {
        match self.store {
            Store::Table => Step::LiveKeys,
            Store::Layers | Store::Both => Step::AdmittedKeys,
        }
    }

    fn any_call(&self) -> Call {
        self.call_for(one_of(&self.hot_keys))
    }

    fn call_for(&self, key: u64) -> Call {
        match below(22) {
            0 => Call::Plain(Step::Touch(key)),
            1 if self.store == Store::Table => Call::Plain(Step::Remember(key)),
            1 => Call::Plain(Step::Remember(UNTRACKED_KEY)),
            2 | 3 => Call::Plain(Step::Contains(key)),
            4 => Call::Plain(Step::IsRefused(key)),
            5 => Call::Plain(Step::MustWait),
            6 => Call::Plain(self.count()),
            7 => Call::TrackMany(vec![key, one_of(&self.hot_keys), one_of(&self.hot_keys)]),
            // A pinned principal may go on knowing a key that has ended.
            8 if self.store == Store::Table => Call::TrackPinned(vec![key]),
            8 => Call::TrackPinned(vec![key, one_of(&self.hot_keys)]),
            9 => one_of(&[Call::Sweep, Call::SetSameQuota]),
            // Under a quota, sources have rules of their own.
            10 if self.quota.is_none() => Call::TrackFrom(key),
            11 => Call::Plain(Step::SetLimit(self.any_limit())),
            12..=14 if self.store == Store::Both => Call::Plain(Step::SetLimit(self.any_limit())),
            12..=15 if self.store == Store::Table => Call::Plain(Step::Forget(key)),
            _ => Call::Plain(Step::Track(key)),
        }
    }
}
