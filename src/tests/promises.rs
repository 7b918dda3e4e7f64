//! What a filter promises to threads, shown by its public calls alone.
//!
//! A seed draws the settings, each thread's calls, the clock, and the places where a thread is
//! stopped (turns.rs). Each play also checks that a stopped thread holds up no other.
//! `TOLLGATE_PLAYS` sets how many plays each test draws.

use super::binomial::most_wrong;
use super::turns::{call, in_turns, without_stops};
use super::{LONGEST_MS, WINDOW, WINDOW_MS, random::Random};
use crate::{LayeredBloomFilter, LayeredBloomFilterBuilder};
use std::cell::Cell;
use std::collections::HashMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

/// No play inserts a key from here on.
const STRANGERS: u64 = 1 << 40;

thread_local! {
    /// How late this thread's clock is.
    static LAG_MS: Cell<u64> = const { Cell::new(0) };
}

#[derive(Clone, Debug)]
struct Settings {
    seed: u64,
    expected_keys: u64,
    rate: f64,
    limit: u64,
    threads: usize,
    mean_run: u64,
    keys: u64,
    /// The time that all keys take to come, without the leaps of the clock.
    duration_ms: u64,
    has_leaps: bool,
}

impl Settings {
    /// From a quarter of the expected keys to 16 times as many, within an instant or many windows.
    fn draw(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let keys = 500 << random.below(4);
        Self {
            seed,
            expected_keys: (4 * keys) >> random.below(7),
            rate: [0.01, 0.001, 0.000_001][random.below(3) as usize],
            limit: 64 << 20,
            threads: 2 + random.below(7) as usize,
            mean_run: 10 << random.below(7),
            keys,
            duration_ms: [0, WINDOW_MS / 2, WINDOW_MS, 4 * WINDOW_MS][random.below(4) as usize],
            has_leaps: random.below(3) == 0,
        }
    }
}

/// When a call took effect, as far as its caller can know.
#[derive(Clone, Copy)]
struct Span {
    /// Counts the calls that had ended when this one began.
    began: u64,
    earliest_ms: u64,
    latest_ms: u64,
}

#[derive(Clone, Copy)]
struct Insert {
    span: Span,
    ended: u64,
    was_new: bool,
}

/// Only one thread runs at a time, so its lock orders nothing that was not in order.
#[derive(Default)]
struct History {
    now_ms: u64,
    ended_calls: u64,
    /// The keys below this one have been handed out.
    next_key: u64,
    inserts: HashMap<u64, Vec<Insert>>,
}

impl History {
    /// Whether an insert of the key had returned before a call began, and no more than a window
    /// ago.
    fn must_know(&self, key: u64, span: Span) -> bool {
        let counts = |insert: &Insert| {
            insert.ended <= span.began && span.latest_ms <= insert.span.earliest_ms + WINDOW_MS
        };
        self.inserts.get(&key).is_some_and(|inserts| inserts.iter().any(counts))
    }
}

struct Play {
    settings: Settings,
    history: Arc<Mutex<History>>,
    builder: LayeredBloomFilterBuilder,
    filter: LayeredBloomFilter,
}

impl Play {
    fn new(settings: Settings) -> Self {
        let history = Arc::new(Mutex::new(History { now_ms: WINDOW_MS, ..History::default() }));
        let shown = Arc::clone(&history);
        let builder = LayeredBloomFilter::builder(settings.expected_keys, WINDOW, settings.rate)
            .max_memory_bytes(settings.limit)
            .clock(move || Duration::from_millis(shown.lock().unwrap().now_ms - LAG_MS.get()));
        Self { filter: builder.clone().build().unwrap(), settings, history, builder }
    }

    fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap()
    }

    /// Each thread inserts keys until all have come, and calls `between` after each insert.
    fn run(&self, between: impl Fn(&mut Random) + Sync) {
        let Settings { seed, threads, mean_run, has_leaps, .. } = self.settings;
        in_turns(seed, threads, mean_run, |thread| {
            let mut random = Random::new(seed << 8 | thread);
            LAG_MS.set(if has_leaps { random.below(WINDOW_MS / 2) * (thread % 2) } else { 0 });
            while let Some(keys) = self.draw_keys(&mut random) {
                self.insert(&keys);
                between(&mut random);
            }
        });
    }

    /// One key or a batch. Half of them are fresh, and the others have just come or are on their
    /// way.
    fn draw_keys(&self, random: &mut Random) -> Option<Vec<u64>> {
        let settings = &self.settings;
        let mut history = self.history();
        if history.next_key >= settings.keys {
            return None;
        }
        if settings.has_leaps && random.below(settings.keys / 8) == 0 {
            history.now_ms += random.below(LONGEST_MS);
        }
        let count = if random.below(50) == 0 { random.below(200) } else { 1 };
        let mut draw = |_| {
            if random.below(2) == 0 {
                history.now_ms += settings.duration_ms / settings.keys;
                history.next_key += 1;
                return history.next_key - 1;
            }
            let most_back = 1 << random.below(12);
            history.next_key.saturating_sub(random.below(most_back))
        };
        Some((0..count).map(&mut draw).collect())
    }

    fn timed<T>(&self, work: impl FnOnce() -> T) -> (T, Span) {
        let history = self.history();
        let began = history.ended_calls;
        let earliest_ms = history.now_ms - LAG_MS.get();
        drop(history);
        let result = call(work);
        (result, Span { began, earliest_ms, latest_ms: self.history().now_ms })
    }

    fn insert(&self, keys: &[u64]) {
        let (are_new, span) = self.timed(|| match keys {
            [key] => vec![self.filter.insert(key)],
            _ => self.filter.insert_many(keys),
        });
        self.check_known(&self.filter, keys, span, |index| !are_new[index]);
        let mut history = self.history();
        history.ended_calls += 1;
        let ended = history.ended_calls;
        for (&key, was_new) in keys.iter().zip(are_new) {
            history.inserts.entry(key).or_default().push(Insert { span, ended, was_new });
        }
    }

    /// The filter may miss a key only if it has counted a loss by now.
    fn check_known(
        &self,
        filter: &LayeredBloomFilter,
        keys: &[u64],
        span: Span,
        is_known: impl Fn(usize) -> bool,
    ) {
        for (index, &key) in keys.iter().enumerate() {
            let is_missed = !is_known(index) && self.history().must_know(key, span);
            let is_counted = || without_stops(|| filter.lost_keys()) > 0;
            assert!(!is_missed || is_counted(), "the key {key} is missing: {:?}", self.settings);
        }
    }

    fn look_up(&self, random: &mut Random) {
        let end = self.history().next_key + 1;
        let keys: Vec<_> = (0..=random.below(3)).map(|_| random.below(end)).collect();
        let (answers, span) = self.timed(|| match keys[..] {
            [key] => vec![self.filter.contains(key)],
            _ => self.filter.contains_many(&keys),
        });
        self.check_known(&self.filter, &keys, span, |index| answers[index]);
    }

    fn check_rate(&self, filter: &LayeredBloomFilter) {
        const PROBES: u64 = 50_000;
        let answers = filter.contains_many(STRANGERS..STRANGERS + PROBES);
        let wrong = answers.iter().filter(|&&is_known| is_known).count() as u64;
        assert!(
            wrong <= most_wrong(PROBES, self.settings.rate),
            "{wrong} false positives: {:?}",
            self.settings
        );
    }
}

fn seeds(usual: u64) -> Range<u64> {
    0..std::env::var("TOLLGATE_PLAYS").map_or(usual, |count| count.parse().unwrap())
}

#[test]
fn a_key_is_new_exactly_once_within_a_window() {
    for seed in seeds(60) {
        let play = Play::new(Settings::draw(seed));
        play.run(|_| {});
        let history = play.history();
        let mut never_new = 0;
        for (key, inserts) in &history.inserts {
            let winners: Vec<_> =
                inserts.iter().filter(|insert| insert.was_new).map(|insert| insert.span).collect();
            never_new += u64::from(winners.is_empty());
            for (index, one) in winners.iter().enumerate() {
                for other in &winners[..index] {
                    let is_after = |one: &Span, other: &Span| one.latest_ms > other.earliest_ms + WINDOW_MS;
                    assert!(
                        is_after(one, other) || is_after(other, one),
                        "{key} is new twice: {:?}",
                        play.settings
                    );
                }
            }
        }
        let most = most_wrong(history.inserts.len() as u64, play.settings.rate);
        assert!(never_new <= most, "{never_new} keys were never new: {:?}", play.settings);
        assert_eq!(play.filter.lost_keys(), 0, "{:?}", play.settings);
    }
}

#[test]
fn a_lookup_finds_each_key_of_the_last_window() {
    for seed in seeds(40) {
        let play = Play::new(Settings::draw(!seed));
        play.run(|random| play.look_up(random));
        assert_eq!(play.filter.lost_keys(), 0, "{:?}", play.settings);
    }
}

/// At this rate, the memory holds about 50,000 keys.
#[test]
fn each_false_negative_is_counted() {
    for seed in seeds(4) {
        let drawn = Settings::draw(seed);
        let full = Settings { rate: 0.000_001, limit: 1 << 20, keys: 100_000, mean_run: 2_000, ..drawn };
        let play = Play::new(Settings { duration_ms: WINDOW_MS / 2 * (seed % 3), has_leaps: false, ..full });
        play.run(|random| {
            play.look_up(random);
            assert!(without_stops(|| play.filter.memory_bytes()) <= play.settings.limit);
        });
        let (answers, span) = play.timed(|| play.filter.contains_many(0..play.settings.keys));
        let history = play.history();
        let missing = (0..).zip(answers).filter(|&(key, is_known)| !is_known && history.must_know(key, span));
        let missing = missing.count() as u64;
        // No count has a key that was a false positive when it came.
        let most = play.filter.lost_keys() + most_wrong(play.settings.keys, play.settings.rate);
        assert!(missing > 0 && missing <= most, "{missing} missing, {:?}: {:?}", play.filter, play.settings);
    }
}

#[test]
fn the_chosen_rate_holds() {
    for seed in seeds(30) {
        let drawn = Settings::draw(seed << 32);
        let play = Play::new(Settings { rate: 0.001, keys: 4 * drawn.keys, ..drawn });
        play.run(|random| {
            if random.below(play.settings.keys) == 0 {
                without_stops(|| play.check_rate(&play.filter));
            }
        });
        play.check_rate(&play.filter);
    }
}

/// The restored filter goes on to fill its layers, and must keep the rate then, too.
#[test]
fn a_snapshot_has_each_key_whose_insert_had_returned() {
    for seed in seeds(30) {
        let play = Play::new(Settings { rate: 0.001, ..Settings::draw(!seed << 32) });
        let Settings { keys: count, expected_keys, .. } = play.settings;
        play.run(|random| {
            if random.below(count / 8) > 0 {
                return;
            }
            let (snapshot, span) = play.timed(|| play.filter.snapshot().unwrap());
            without_stops(|| {
                let restored = play.builder.clone().restore(&snapshot).unwrap();
                let keys: Vec<_> = (0..count).collect();
                let answers = restored.contains_many(&keys);
                play.check_known(&restored, &keys, span, |index| answers[index]);
                assert_eq!(restored.lost_keys(), 0, "{:?}", play.settings);
                restored.insert_many(2 * STRANGERS..2 * STRANGERS + expected_keys.min(count));
                play.check_rate(&restored);
            });
        });
    }
}
