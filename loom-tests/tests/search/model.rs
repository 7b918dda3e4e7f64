//! What one principal answers if its calls come one after the other. It uses no code of the engine.

use std::collections::BTreeMap;
use tollgate_loom_tests::{PERIOD, WINDOW};

/// Time moves by whole periods, so each key expires after exactly so many.
pub const PERIODS: u32 = (WINDOW / PERIOD) as u32;

/// One atomic step. A call of `track_many` or `check_many` is one for each key.
#[derive(Clone, Copy, Debug)]
pub enum Step {
    Track(u64),
    /// Like `Track`, but tells only whether the key passes.
    Check(u64),
    Touch(u64),
    Remember(u64),
    Forget(u64),
    Contains(u64),
    IsRefused(u64),
    MustWait,
    LiveKeys,
    AdmittedKeys,
    SetLimit(Option<u64>),
    PassPeriod,
    Reset,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Answer {
    Admitted,
    Known,
    Throttled,
    Is(bool),
    Count(u64),
    Done,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Model {
    /// The periods since each live key came last.
    ages: BTreeMap<u64, u32>,
    limit: Option<u64>,
    /// The tokens of a window.
    quota: Option<u32>,
    spent: u32,
    admitted: u64,
}

impl Model {
    pub fn new(limit: Option<u64>, quota: Option<u32>) -> Self {
        Self { ages: BTreeMap::new(), limit, quota, spent: 0, admitted: 0 }
    }

    pub fn answer(&mut self, step: Step) -> Answer {
        match step {
            Step::Track(key) => self.track(key),
            Step::Check(key) => Answer::Is(self.track(key) != Answer::Throttled),
            Step::Touch(key) => Answer::Is(self.touch(key)),
            Step::Remember(key) => {
                self.ages.insert(key, 0);
                Answer::Known
            }
            Step::Forget(key) => Answer::Is(self.ages.remove(&key).is_some()),
            Step::Contains(key) => Answer::Is(self.ages.contains_key(&key)),
            Step::IsRefused(key) => Answer::Is(!self.ages.contains_key(&key) && self.is_full()),
            Step::MustWait => Answer::Is(self.is_full()),
            Step::LiveKeys => Answer::Count(self.ages.len() as u64),
            Step::AdmittedKeys => Answer::Count(self.admitted),
            Step::SetLimit(limit) => {
                self.limit = limit;
                Answer::Done
            }
            Step::Reset => {
                *self = Self::new(self.limit, self.quota);
                Answer::Done
            }
            Step::PassPeriod => {
                self.ages.values_mut().for_each(|age| *age += 1);
                self.ages.retain(|_, age| *age < PERIODS);
                self.spent = self.spent.saturating_sub(self.quota.unwrap_or(0) / PERIODS);
                Answer::Done
            }
        }
    }

    fn track(&mut self, key: u64) -> Answer {
        if self.touch(key) {
            return Answer::Known;
        }
        if self.is_full() {
            return Answer::Throttled;
        }
        self.ages.insert(key, 0);
        self.spent += 1;
        self.admitted += 1;
        Answer::Admitted
    }

    fn touch(&mut self, key: u64) -> bool {
        let Some(age) = self.ages.get_mut(&key) else { return false };
        *age = 0;
        true
    }

    fn is_full(&self) -> bool {
        self.limit.is_some_and(|limit| self.ages.len() as u64 >= limit)
            || self.quota.is_some_and(|quota| self.spent >= quota)
    }
}
