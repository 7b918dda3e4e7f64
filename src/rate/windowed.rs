//! A rate over sample windows, by one of three policies. A reading writes nothing, so it never
//! changes a later one.
//!
//! | policy | a new sample starts | a sample counts | divided by |
//! |---|---|---|---|
//! | `Grid` | on the grid of the first event | until N W after its start | time since the start |
//! | `Overlap` | at its first event | until N W after its last event | the same |
//! | `Sliding` | on the grid of time 0 | by its share within N W | N W |
//!
//! "Time since the start" is that of the oldest sample, and at least N-1 whole samples.
//!
//! `current` is the newest sample, in one word `{ start: 44 bits of ms, turn: 10, slot: 10 }`.
//! Samples use the slots in turn. A slot holds
//! - `word`, `{ tag: 24 bits, count: 40 }`. The tag is the turn and the low bits of the start. One
//!   compare-and-swap counts an event and checks whose sample it is. The first event of a sample
//!   overwrites the old count. So a caller that slept while its sample was replaced cannot add to
//!   the next one. (Tags repeat after 1,024 turns of all slots, if the low 14 bits of the start
//!   agree. A caller that slept that long must also find the count that it left.)
//! - `began`, the value that `current` had. It only grows.
//! - `last`, the time of its latest event. It only grows.
//!
//! There is one slot more than N. So a sample is overwritten N+1 samples later, when it counts no
//! more by any policy.
//!
//! A time before the newest sample's start counts as that start. 2^44 ms is the year 2527; later
//! times count as that.
//!
//! Orderings
//! - An event must not be read without its count. So a recorder counts first and then moves `last`,
//!   with release; a reader loads `last` first, with acquire. Otherwise old events that have left
//!   the window would be read again because of a new one that is not counted yet. A reader that
//!   sees the time of a slot's next sample also sees that it is another one (loom-tests:
//!   `reader_against_a_late_event`, `reader_against_a_recycled_slot`). A count whose time is not
//!   visible yet is read as if it had not come.
//! - `began` moves with acquire and release. So a caller that finds its slot taken by a later
//!   sample sees at least that one in `current`, and does not come back to the same slot
//!   (loom-tests: `a_sleeper_records_into_no_recycled_sample`).
//! - Everything else depends on single words, so it is relaxed.

use crate::config::MAX_WINDOW_MS;
use crate::error::{within, ConfigError};
use crate::sync::{
    AtomicU64,
    Ordering::{AcqRel, Acquire, Relaxed, Release},
};

const SLOT_BITS: u32 = 10;
const TURN_BITS: u32 = 10;
const START_SHIFT: u32 = SLOT_BITS + TURN_BITS;
const COUNT_BITS: u32 = 40;
const MAX_MS: u64 = (1 << 44) - 1;
const MAX_COUNT: u64 = (1 << COUNT_BITS) - 1;
/// No event yet. No sample has this value, because there are not so many slots.
const NOTHING: u64 = u64::MAX;
/// A slot that has held no sample yet. Turns begin at 1.
const NEVER: u64 = 0;
/// The most samples that a [`WindowedRate`] can have.
pub const MAX_SAMPLES: u32 = 1_000;

/// Which time a sample covers, and how it counts in a reading.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// Samples follow one another without gaps, from the first event on. Kafka's pull request 12045
    /// does this.
    Grid,
    /// A sample starts at its first event, and counts as long as its last event is in the window.
    /// Kafka does this since 3.8.
    Overlap,
    /// The window slides, and the oldest sample counts by the share of it that is still inside. So
    /// the rate never jumps without an event. It differs from the exact rate by at most what the
    /// oldest sample holds.
    Sliding,
}

/// Measures events per second, over N samples of W each, by one of three policies.
///
/// Any number of threads may use it. Times are milliseconds from any origin. Amounts are whole
/// numbers, such as events or bytes. A sample holds up to 2^40 - 1 of them.
///
/// # Differences from Kafka
/// With [`Policy::Overlap`], the rate, the window and the throttle time are those of Kafka's class
/// `Rate`, except in these cases. `KafkaRateTest` in java/engine checks both sides of each.
///
/// - Kafka's reading empties an expired sample, and starts it again at the time of the reading. A
///   reading before any event starts the first sample. Here a reading changes nothing.
/// - In Kafka, an event with an earlier time than the last one sets its sample's last event back.
///   Here the latest time counts.
/// - In Kafka, a reading before the start of the newest sample shortens the window. Here it counts
///   as a reading at that start.
/// - Kafka can take an event back with a negative amount. Here amounts are never negative.
///
/// # Examples
/// ```
/// use tollgate::rate::{Policy, WindowedRate};
///
/// let rate = WindowedRate::new(Policy::Grid, 2, 1000)?;
/// for now_ms in [0, 30, 995, 1020, 2010] {
///     rate.record(1, now_ms);
/// }
/// assert_eq!(rate.window_ms(2010), 1010);
/// assert_eq!(rate.per_second(2010), 2.0 / 1.01);
/// # Ok::<(), tollgate::ConfigError>(())
/// ```
#[derive(Debug)]
pub struct WindowedRate {
    policy: Policy,
    samples: u64,
    sample_ms: u64,
    current: AtomicU64,
    slots: Box<[SampleSlot]>,
}

#[derive(Debug)]
struct SampleSlot {
    began: AtomicU64,
    last: AtomicU64,
    word: AtomicU64,
}

impl SampleSlot {
    /// Moves `last`. Called after the count.
    #[inline]
    fn note(&self, now: u64) {
        // Loads first: within one millisecond, all callers but one only read.
        if self.last.load(Relaxed) < now {
            self.last.fetch_max(now, Release); // after the count
        }
    }
}

/// A sample in a reading.
struct Sample {
    start: u64,
    last: u64,
    count: u64,
}

/// The result of a reading.
struct Reading {
    count: f64,
    window_ms: u64,
}

fn start_of(current: u64) -> u64 {
    current >> START_SHIFT
}

fn slot_of(current: u64) -> usize {
    (current & ((1 << SLOT_BITS) - 1)) as usize
}

/// The tag of the sample in `current`, at its place in a slot's word.
fn tag_of(current: u64) -> u64 {
    current >> SLOT_BITS << COUNT_BITS
}

fn is_tagged(word: u64, current: u64) -> bool {
    word & !MAX_COUNT == tag_of(current)
}

impl WindowedRate {
    /// Creates a rate over `samples` samples (N) of `sample_ms` each (W).
    ///
    /// # Errors
    /// Returns an error if there are no samples or more than [`MAX_SAMPLES`], or if a sample takes
    /// no time or more than thirty days.
    pub fn new(policy: Policy, samples: u32, sample_ms: u64) -> Result<Self, ConfigError> {
        within("samples", samples, 1, MAX_SAMPLES, "")?;
        within("sample_ms", sample_ms, 1, MAX_WINDOW_MS, " (milliseconds)")?;
        let slot =
            |_| SampleSlot { began: AtomicU64::new(NEVER), last: AtomicU64::new(0), word: AtomicU64::new(0) };
        Ok(Self {
            policy,
            samples: samples.into(),
            sample_ms,
            current: AtomicU64::new(NOTHING),
            slots: (0..=samples).map(slot).collect(),
        })
    }

    /// Counts `amount` at `now_ms`. Lock-free.
    #[inline]
    pub fn record(&self, amount: u64, now_ms: u64) {
        let current = self.current.load(Relaxed);
        // If time went back, this wraps to more than any `sample_ms`.
        if now_ms.wrapping_sub(start_of(current)) < self.sample_ms {
            if let Some(slot) = self.slots.get(slot_of(current)) {
                let word = slot.word.load(Relaxed);
                let counted = word.wrapping_sub(tag_of(current));
                if counted <= MAX_COUNT
                    && amount <= MAX_COUNT - counted
                    && slot.word.compare_exchange_weak(word, word + amount, Relaxed, Relaxed).is_ok()
                {
                    slot.note(now_ms);
                    return;
                }
            }
        }
        self.record_slowly(amount, now_ms);
    }

    /// [`record`](Self::record) for the rare cases: a new sample, a race, time that went back, a
    /// full count.
    #[cold]
    fn record_slowly(&self, amount: u64, now_ms: u64) {
        let now = now_ms.min(MAX_MS);
        loop {
            let current = self.current.load(Relaxed);
            if current != NOTHING && now.saturating_sub(start_of(current)) < self.sample_ms {
                if self.count(current, amount, now) {
                    return;
                }
            } else {
                // Fails if another thread has begun one.
                let _ = self.current.compare_exchange(current, self.next(current, now), Relaxed, Relaxed);
            }
        }
    }

    /// Counts in the sample that `current` names. False if a later sample has taken its slot.
    fn count(&self, current: u64, amount: u64, now: u64) -> bool {
        let slot = &self.slots[slot_of(current)];
        let now = now.max(start_of(current));
        let mut word = slot.word.load(Relaxed);
        loop {
            let is_ours = is_tagged(word, current);
            if !is_ours && slot.began.fetch_max(current, AcqRel) > current {
                return false;
            }
            let counted = if is_ours { word & MAX_COUNT } else { 0 };
            let next = tag_of(current) | counted.saturating_add(amount).min(MAX_COUNT);
            match slot.word.compare_exchange_weak(word, next, Relaxed, Relaxed) {
                Ok(_) => break,
                Err(held) => word = held,
            }
        }
        slot.note(now);
        true
    }

    /// The next sample, which holds `now`.
    fn next(&self, current: u64, now: u64) -> u64 {
        let start = match self.policy {
            Policy::Overlap => now,
            Policy::Sliding => now - now % self.sample_ms,
            Policy::Grid if current == NOTHING => now,
            Policy::Grid => now - (now - (start_of(current) + self.sample_ms)) % self.sample_ms,
        };
        let turn = current >> SLOT_BITS & ((1 << TURN_BITS) - 1);
        let (turn, slot) = match slot_of(current) + 1 {
            _ if current == NOTHING => (1, 0),
            slot if slot < self.slots.len() => (turn, slot as u64),
            _ => ((turn + 1) % (1 << TURN_BITS), 0),
        };
        start << START_SHIFT | turn << SLOT_BITS | slot
    }

    /// The sample in a slot. `None` if what was read belongs to two samples.
    fn sample(slot: &SampleSlot) -> Option<Sample> {
        let last = slot.last.load(Acquire); // before the count
        let word = slot.word.load(Relaxed);
        let began = slot.began.load(Relaxed);
        let whole = began != NEVER && is_tagged(word, began);
        whole.then_some(Sample { start: start_of(began), last, count: word & MAX_COUNT })
    }

    fn read(&self, now_ms: u64) -> Reading {
        let current = self.current.load(Relaxed);
        let newest = if current == NOTHING { 0 } else { start_of(current) };
        let now = now_ms.min(MAX_MS).max(newest);
        let span = self.samples * self.sample_ms;
        let samples = self.slots.iter().filter_map(Self::sample);
        if self.policy == Policy::Sliding {
            let gone = (now % self.sample_ms) as f64 / self.sample_ms as f64;
            let share = |sample: Sample| {
                let age = (now - now % self.sample_ms).saturating_sub(sample.start) / self.sample_ms;
                let share = match age {
                    age if age < self.samples => 1.0,
                    age if age == self.samples => 1.0 - gone,
                    _ => 0.0,
                };
                share * sample.count as f64
            };
            // Not sum(), which is -0 without samples, and would be shown like that.
            let count = samples.fold(0.0, |count, sample| count + share(sample));
            return Reading { count, window_ms: span };
        }
        let counts = |sample: &Sample| {
            let since = if self.policy == Policy::Grid { sample.start } else { sample.last };
            now.saturating_sub(since) < span
        };
        let (count, oldest) = samples.filter(counts).fold((0, now), |(count, oldest): (u64, u64), sample| {
            (count.saturating_add(sample.count), oldest.min(sample.start))
        });
        let elapsed = now - oldest;
        // Time before the first event counts as time without events, for all samples but the
        // newest.
        let missing = (self.samples - 1).saturating_sub(elapsed / self.sample_ms) * self.sample_ms;
        Reading { count: count as f64, window_ms: (elapsed + missing).max(1) }
    }

    /// Returns the rate at `now_ms`, per second. Wait-free.
    #[must_use]
    pub fn per_second(&self, now_ms: u64) -> f64 {
        let Reading { count, window_ms } = self.read(now_ms);
        count / (window_ms as f64 / 1000.0)
    }

    /// Returns the milliseconds over which [`per_second`](Self::per_second) measures at `now_ms`,
    /// at least 1. Wait-free.
    #[must_use]
    pub fn window_ms(&self, now_ms: u64) -> u64 {
        self.read(now_ms).window_ms
    }

    /// Returns Kafka's throttle time in milliseconds, rounded. Wait-free.
    ///
    /// It is the excess over the limit, as a share of the limit, times the window. At or below the
    /// limit it is 0. Above a limit of 0 or less it is `u64::MAX`.
    ///
    /// Samples leave the window as a whole. So the rate may still be above the limit for up to N W
    /// after that time: ask again.
    #[must_use]
    pub fn throttle_ms(&self, per_second_limit: f64, now_ms: u64) -> u64 {
        let Reading { count, window_ms } = self.read(now_ms);
        let excess = count / (window_ms as f64 / 1000.0) - per_second_limit;
        if excess > 0.0 && per_second_limit <= 0.0 {
            // A division would give the sign of the limit, even that of -0.
            u64::MAX
        } else if excess > 0.0 {
            // Float to integer conversion saturates.
            (excess / per_second_limit * window_ms as f64).round() as u64
        } else {
            0
        }
    }
}
