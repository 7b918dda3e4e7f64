//! Checks or inserts many keys of one tenant in one call.
//!
//! Most keys change nothing: they are active and were used in this period, or a limit refuses them.
//! A *run* of such keys shares one reading of the tenant, and their cache misses overlap. Each
//! other key takes the path of a single call, which ends the run before it.

use super::tenant::NameBuffer;
use super::{KeyLimiter, Refused};
use crate::engine::Name;
use crate::key::{Key, ToKey, fill_numbers};
use crate::ring::{GROUP, set_bit_indexes};

impl KeyLimiter {
    /// Does one [`check`](Self::check) for each key of a tenant, and returns the answers in the
    /// order of the keys.
    ///
    /// The keys share the fixed cost of a call, and their cache misses overlap. The call is not
    /// atomic: other threads may come between two of its keys.
    ///
    /// # Examples
    /// ```
    /// let series = tollgate::KeyLimiter::builder().key_limit(2).build()?;
    /// let answers = series.check_many("acme", ["cpu", "disk", "net", "cpu"]);
    /// assert!(answers.iter().map(Result::is_ok).eq([true, true, false, true]));
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[must_use]
    pub fn check_many(
        &self,
        tenant: impl ToKey,
        keys: impl IntoIterator<Item: ToKey>,
    ) -> Vec<Result<(), Refused>> {
        self.collect_answers(tenant, keys, |answer| answer.map(drop))
    }

    /// Does one [`insert`](Self::insert) for each key of a tenant, and returns the answers in the
    /// order of the keys. Otherwise it works like [`check_many`](Self::check_many).
    ///
    /// # Examples
    /// ```
    /// let orders = tollgate::KeyLimiter::builder().key_limit(2).build()?;
    /// let answers = orders.insert_many("acme", [17, 18, 17, 19]);
    /// std::assert_matches!(answers[..], [Ok(true), Ok(true), Ok(false), Err(_)]);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[must_use]
    pub fn insert_many(
        &self,
        tenant: impl ToKey,
        keys: impl IntoIterator<Item: ToKey>,
    ) -> Vec<Result<bool, Refused>> {
        self.collect_answers(tenant, keys, |answer| answer)
    }

    /// Inserts each key, and returns what `convert` makes of its answer.
    fn collect_answers<T>(
        &self,
        tenant: impl ToKey,
        keys: impl IntoIterator<Item: ToKey>,
        convert: impl Fn(Result<bool, Refused>) -> T,
    ) -> Vec<T> {
        let keys = keys.into_iter();
        let mut all = Vec::with_capacity(keys.size_hint().0);
        let take = |answers: &[_]| all.extend(answers.iter().copied().map(&convert));
        tenant.with_key(|tenant| self.insert_each(tenant, keys, None, take));
        all
    }

    /// Inserts each key, and passes the answers to `take`, one group at a time.
    ///
    /// `now_ms` is the time for all keys. If it is `None`, the clock is read for each group, after
    /// its keys have been taken from `keys`. With an earlier reading, the keys from a slow iterator
    /// would expire early.
    pub(crate) fn insert_each(
        &self,
        tenant: Key<'_>,
        keys: impl Iterator<Item: ToKey>,
        now_ms: Option<u64>,
        mut take: impl FnMut(&[Result<bool, Refused>]),
    ) {
        let seed = self.engine.config().seed();
        let mut buffer = NameBuffer::default();
        let name = buffer.name_of(tenant, seed);
        let mut keys = keys.fuse();
        let mut numbers = [0; GROUP];
        while let group @ [_, ..] = fill_numbers(&mut numbers, &mut keys, seed) {
            let answers = &mut [Ok(false); GROUP][..group.len()];
            self.insert_group(name, group, now_ms.unwrap_or_else(|| self.clock.now_ms()), answers);
            take(answers);
        }
    }

    /// Inserts up to [`GROUP`] keys. `answers` must be all repeats, and gets each other answer.
    fn insert_group(&self, name: Name<'_>, keys: &[u64], now_ms: u64, answers: &mut [Result<bool, Refused>]) {
        // A bit for each key that a run has left to a single call. So no key is in over two runs.
        let mut singles = 0_u64;
        let mut next = 0;
        while next < keys.len() {
            let end = keys.len().min(next + (singles >> next).trailing_zeros() as usize);
            if end - next < 2 {
                answers[next] = self.decide(name, keys[next], now_ms);
                next += 1;
                continue;
            }
            let run = self.engine.check_run(name, &keys[next..end], now_ms);
            if let Some((refusal, keys)) = run.refused {
                let answer = Self::answer_of(refusal);
                set_bit_indexes(keys).for_each(|index| answers[next + index] = answer);
            }
            singles |= run.singles << next;
            next = end.min(next + run.singles.trailing_zeros() as usize);
        }
    }
}
