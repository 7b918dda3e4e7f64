//! A rate over a window of N [samples](super#terms), which each count the events of W milliseconds.
//! A [`Policy`] says when a sample starts and how long it counts. Reading the rate writes nothing,
//! so it never changes a later reading.
//!
//! | policy | a new sample starts | a sample counts | the sum is divided by |
//! |---|---|---|---|
//! | `Grid` | a multiple of W after the first event | for N x W from its start | the elapsed time |
//! | `Overlap` | at its first event | until N x W after its last event | the elapsed time |
//! | `Sliding` | at a multiple of W | by its fraction within the last N x W | N x W |
//!
//! The elapsed time runs from the start of the oldest sample that counts, and is at least N-1 whole
//! samples.
//!
//! Samples are stored in a ring of *slots*, and a *turn* is one pass through that ring. The atomic
//! word `current` identifies the newest sample, as `{ start: 44 bits of ms, turn: 10, slot: 10 }`.
//! A slot holds three atomic words:
//! - `word` is `{ tag: 24 bits, count: 40 }`. The *tag* identifies the sample by its turn and the
//!   low bits of its start. One compare-and-swap both checks the tag and counts an event. The first
//!   event of a sample overwrites the old count. So a caller that was paused while its sample was
//!   replaced cannot add to the next sample. (Tags repeat after 1,024 turns, if the low 14 bits of
//!   the start agree. A caller that was paused for that long must also find the same count.)
//! - `began` is the value of `current` that identifies the slot's sample. It only grows.
//! - `last` is the time of the sample's latest event. It only grows.
//!
//! There are N+1 slots. So a sample is overwritten N+1 samples later, when no policy counts it any
//! more.
//!
//! A time before the newest sample's start counts as that start. Times are cut to 2^44 ms, which is
//! the year 2527.
//!
//! # Orderings
//! - An event's time must not be read without its count. So a writer counts first and then raises
//!   `last`, with release. A reader loads `last` first, with acquire. Otherwise a new event that is
//!   not counted yet would make expired events count again. A reader that sees the time of a slot's
//!   next sample also sees that the sample has changed (loom-tests: `reader_against_a_late_event`,
//!   `reader_against_a_recycled_slot`). A count whose time is not visible yet is read as if its
//!   event had not happened.
//! - `began` is raised with acquire and release. So a caller that finds its slot taken by a later
//!   sample sees at least that sample in `current`, and does not come back to the same slot
//!   (loom-tests: `a_sleeper_records_into_no_recycled_sample`).
//! - All other accesses depend on a single word, so they are relaxed.

use crate::config::MAX_WINDOW_MS;
use crate::error::{ConfigError, within};
use crate::sync::{
    AtomicU64,
    Ordering::{AcqRel, Acquire, Relaxed, Release},
};
use crate::time::{ClockKind, steady::SteadyTime};

const SLOT_BITS: u32 = 10;
const TURN_BITS: u32 = 10;
const START_SHIFT: u32 = SLOT_BITS + TURN_BITS;
const COUNT_BITS: u32 = 40;
const MAX_MS: u64 = (1 << 44) - 1;
const MAX_COUNT: u64 = (1 << COUNT_BITS) - 1;
/// The value of `current` before the first event. No real sample has this value, because its slot
/// bits are 1,023, and the ring has at most 1,001 slots.
const NO_SAMPLE: u64 = u64::MAX;
/// The value of `began` in a slot that has never held a sample. No real sample has this value. Even
/// one that starts at time 0 in slot 0 differs from it, because the first turn has the number 1.
const UNUSED: u64 = 0;
/// The maximum number of samples in the window of a [`WindowedRate`].
pub const MAX_SAMPLES: u32 = 1_000;

/// The rule by which a [`WindowedRate`] starts its samples, and decides how long each one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// Samples follow one another without gaps, from the first event on. A sample counts as long as
    /// its start is in the window. Kafka's pull request 12045 does this.
    Grid,
    /// A sample starts at its first event, and counts as long as its last event is in the window.
    /// Kafka does this since 3.8.
    Overlap,
    /// The window slides, and the oldest sample counts by the fraction of it that is still inside.
    /// So the rate never jumps without an event. That fraction assumes evenly spread events, so the
    /// count is wrong by at most the events of the oldest sample.
    Sliding,
}

/// Measures events per second over a window of N samples, which each last W milliseconds. A
/// [`Policy`] says when a sample starts and how long it counts.
///
/// Any number of threads may use it. Times are milliseconds from any origin. Amounts are whole
/// numbers, such as events or bytes. A sample's count stops at 2^40 - 1. If the clock is set back,
/// samples follow each other again within two minutes.
///
/// # Differences from Kafka
/// With [`Policy::Overlap`], the rate, the window and the throttle time are those of Kafka's class
/// `Rate`, except in these cases. `KafkaRateTest` in java/engine checks both sides of each.
///
/// - In Kafka, reading the rate changes it: a reading empties an expired sample and restarts it at
///   that time, and a reading before any event starts the first sample. Here a reading changes
///   nothing.
/// - If an event has an earlier time than the one before, Kafka keeps that earlier time as its
///   sample's last event. Here the latest time is kept.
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
    time: SteadyTime,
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
    /// Raises the time of the sample's latest event to `now`. Call this only after counting the
    /// event, so that a reader who sees the time also sees the count.
    #[inline]
    fn raise_last(&self, now: u64) {
        // Load first, so that only one caller in each millisecond has to write.
        if self.last.load(Relaxed) < now {
            self.last.fetch_max(now, Release); // after the count
        }
    }
}

/// A copy of one sample: its start and the time of its last event in milliseconds, and its count.
struct Sample {
    start: u64,
    last: u64,
    count: u64,
}

/// The events that count in the window, and the milliseconds to divide them by to get the rate.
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

/// Returns the tag of the sample that `current` identifies, shifted to its position in a slot's
/// `word`.
fn tag_of(current: u64) -> u64 {
    current >> SLOT_BITS << COUNT_BITS
}

fn is_tagged(word: u64, current: u64) -> bool {
    word & !MAX_COUNT == tag_of(current)
}

impl WindowedRate {
    /// Creates a rate whose window has `samples` samples (N) of `sample_ms` milliseconds each (W).
    ///
    /// # Errors
    /// Returns an error if there are no samples or more than [`MAX_SAMPLES`], or if a sample takes
    /// no time or more than thirty days.
    pub fn new(policy: Policy, samples: u32, sample_ms: u64) -> Result<Self, ConfigError> {
        within("samples", samples, 1, MAX_SAMPLES, "")?;
        within("sample_ms", sample_ms, 1, MAX_WINDOW_MS, " (milliseconds)")?;
        let slot = |_| SampleSlot {
            began: AtomicU64::new(UNUSED),
            last: AtomicU64::new(0),
            word: AtomicU64::new(0),
        };
        Ok(Self {
            policy,
            samples: samples.into(),
            sample_ms,
            time: SteadyTime::new(),
            current: AtomicU64::new(NO_SAMPLE),
            slots: (0..=samples).map(slot).collect(),
        })
    }

    /// Says what the times of the calls are. Default: [`ClockKind::Real`].
    #[must_use]
    pub fn clock_kind(mut self, kind: ClockKind) -> Self {
        self.time.set_kind(kind);
        self
    }

    /// Counts `amount` events at the time `now_ms`. Lock-free.
    #[inline]
    pub fn record(&self, amount: u64, now_ms: u64) {
        let now_ms = self.time.advance(now_ms);
        let current = self.current.load(Relaxed);
        // If time went back, this wraps to more than any `sample_ms`.
        if now_ms.wrapping_sub(start_of(current)) < self.sample_ms
            && let Some(slot) = self.slots.get(slot_of(current))
        {
            let word = slot.word.load(Relaxed);
            let counted = word.wrapping_sub(tag_of(current));
            if counted <= MAX_COUNT
                && amount <= MAX_COUNT - counted
                && slot.word.compare_exchange_weak(word, word + amount, Relaxed, Relaxed).is_ok()
            {
                slot.raise_last(now_ms);
                return;
            }
        }
        self.record_slowly(amount, now_ms);
    }

    /// Counts `amount` events at `now_ms`. This is the slow path of [`record`](Self::record), for
    /// its rare cases: a new sample must start, another thread interfered, the time went back, or
    /// the count would overflow.
    #[cold]
    fn record_slowly(&self, amount: u64, now_ms: u64) {
        let now = now_ms.min(MAX_MS);
        loop {
            let current = self.current.load(Relaxed);
            if current != NO_SAMPLE && now.saturating_sub(start_of(current)) < self.sample_ms {
                if self.count(current, amount, now) {
                    return;
                }
            } else {
                // If this fails, another thread has started a new sample.
                let _ = self.current.compare_exchange(current, self.next(current, now), Relaxed, Relaxed);
            }
        }
    }

    /// Adds `amount` to the sample that `current` identifies. Returns `false` and adds nothing if a
    /// later sample has taken over its slot.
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
        slot.raise_last(now);
        true
    }

    /// Returns the value of `current` for a new sample that covers the time `now`, in the next
    /// slot.
    fn next(&self, current: u64, now: u64) -> u64 {
        let start = match self.policy {
            Policy::Overlap => now,
            Policy::Sliding => now - now % self.sample_ms,
            Policy::Grid if current == NO_SAMPLE => now,
            Policy::Grid => now - (now - (start_of(current) + self.sample_ms)) % self.sample_ms,
        };
        let turn = current >> SLOT_BITS & ((1 << TURN_BITS) - 1);
        let (turn, slot) = match slot_of(current) + 1 {
            _ if current == NO_SAMPLE => (1, 0),
            slot if slot < self.slots.len() => (turn, slot as u64),
            _ => ((turn + 1) % (1 << TURN_BITS), 0),
        };
        start << START_SHIFT | turn << SLOT_BITS | slot
    }

    /// Reads the sample in a slot. Returns `None` if the slot is unused, or if it is just being
    /// reused, so that its words belong to two different samples.
    fn sample(slot: &SampleSlot) -> Option<Sample> {
        let last = slot.last.load(Acquire); // before the count
        let word = slot.word.load(Relaxed);
        let began = slot.began.load(Relaxed);
        let whole = began != UNUSED && is_tagged(word, began);
        whole.then_some(Sample { start: start_of(began), last, count: word & MAX_COUNT })
    }

    fn read(&self, now_ms: u64) -> Reading {
        let current = self.current.load(Relaxed);
        let newest = if current == NO_SAMPLE { 0 } else { start_of(current) };
        let now = self.time.at(now_ms).min(MAX_MS).max(newest);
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
            // Without samples, `sum()` would return -0, which is printed with its sign.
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

    /// Returns the length of time by which the count of events is divided to get the rate at
    /// `now_ms`, in milliseconds and at least 1. Wait-free.
    #[must_use]
    pub fn window_ms(&self, now_ms: u64) -> u64 {
        self.read(now_ms).window_ms
    }

    /// Returns how long a caller should wait to bring the rate down to `per_second_limit`, in
    /// rounded milliseconds. This is Kafka's throttle time. Wait-free.
    ///
    /// The throttle time is `(rate - limit) / limit * window`. It is 0 if the rate is at or below
    /// the limit. It is `u64::MAX` if the rate exceeds a limit of 0 or less.
    ///
    /// The formula is only an estimate, because events leave the window a whole sample at a time.
    /// After the throttle time, the rate may stay above the limit for up to one more window (N x
    /// W). So call this again after waiting.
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
