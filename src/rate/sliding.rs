//! A rate over a sliding window, which is cut into four [samples](super#terms): equal stretches of
//! time that each have one count of events. The oldest sample counts by the fraction of it that is
//! still inside the window. So the rate never jumps without an event.
//!
//! The samples are stored in a ring of *slots*. Each slot is one atomic word
//! `{ index: 32 bits, count: 32 bits }`. The index is the number of the sample since time 0, modulo
//! 2^32. One compare-and-swap replaces an old sample and counts the first event of the new one. So
//! no event is ever added to a sample that has been replaced. Counts stop at 2^32 - 1.

use crate::sync::{AtomicU64, Ordering::Relaxed};
use crate::time::{ClockKind, steady::SteadyTime};

/// The number of samples in a window.
const SAMPLES: u64 = 4;
/// The number of slots in the ring: one for each of a window's samples, one for the sample that has
/// partly left the window, and a spare one for the next sample.
const SLOTS: usize = SAMPLES as usize + 2;

/// The maximum number of samples by which a paused caller is assumed to be late. If a slot's index
/// is ahead of the caller's by up to this number, the slot holds a newer sample, which must stay.
/// If it seems further ahead, the 32-bit index has wrapped around: the slot holds an old sample
/// from before a long idle time, which may be replaced.
const MAX_SAMPLES_AHEAD: u32 = 1 << 20;

/// Measures events per hour over a sliding window.
///
/// The window is cut into four samples. The oldest sample counts by the fraction of it that is
/// still in the window, so the rate never jumps without an event. Kafka's pull request 12045
/// proposes such a rate as a later improvement.
///
/// Times are milliseconds from any origin. The rate follows a clock that is set back. Each call
/// takes the length of the window, which must be the same in all calls. That length is rounded down
/// to a multiple of 4 ms, but is at least 4 ms.
///
/// # Examples
/// ```
/// use tollgate::rate::Sliding;
///
/// let rate = Sliding::new();
/// (0..3).for_each(|second| rate.record(second * 1000, 3_600_000));
/// assert_eq!(rate.per_hour(3_000, 3_600_000), 3.0);
/// ```
pub struct Sliding {
    samples: Samples,
    time: SteadyTime,
}

/// The samples of a sliding rate, for a time that is never set back.
#[derive(Default)]
pub(crate) struct Samples {
    slots: [AtomicU64; SLOTS],
}

fn pack(index: u32, count: u32) -> u64 {
    u64::from(index) << 32 | u64::from(count)
}

fn unpack(word: u64) -> (u32, u32) {
    ((word >> 32) as u32, word as u32)
}

fn sample_ms(window_ms: u64) -> u64 {
    (window_ms / SAMPLES).max(1)
}

impl Default for Sliding {
    fn default() -> Self {
        Self::new()
    }
}

impl Sliding {
    /// Creates a rate without events.
    #[must_use]
    pub fn new() -> Self {
        Self { samples: Samples::default(), time: SteadyTime::new() }
    }

    /// Says what the times of the calls are. Default: [`ClockKind::Real`].
    #[must_use]
    pub fn clock_kind(mut self, kind: ClockKind) -> Self {
        self.time.set_kind(kind);
        self
    }

    /// Counts one event at `now_ms`. Lock-free.
    pub fn record(&self, now_ms: u64, window_ms: u64) {
        self.samples.record_many(1, self.time.advance(now_ms), window_ms);
    }

    /// Returns the events per hour over the window that ends at `now_ms`. Wait-free.
    #[must_use]
    pub fn per_hour(&self, now_ms: u64, window_ms: u64) -> f64 {
        self.samples.per_hour(self.time.at(now_ms), window_ms)
    }
}

impl Samples {
    #[inline]
    pub(crate) fn record_many(&self, events: u32, now_ms: u64, window_ms: u64) {
        let number = now_ms / sample_ms(window_ms);
        let slot = &self.slots[(number % SLOTS as u64) as usize];
        let word = slot.load(Relaxed);
        let (index, count) = unpack(word);
        // Usually the sample exists already, and only its count changes.
        let counts = index == number as u32 && (1..=u32::MAX - events).contains(&count);
        if !(counts && slot.compare_exchange(word, word + u64::from(events), Relaxed, Relaxed).is_ok()) {
            Self::record_slowly(slot, number as u32, events);
        }
    }

    #[cold]
    fn record_slowly(slot: &AtomicU64, index: u32, events: u32) {
        let _ = slot.try_update(Relaxed, Relaxed, |word| {
            let (held, count) = unpack(word);
            if held == index && count > 0 {
                return Some(pack(index, count.saturating_add(events)));
            }
            // If the slot holds a newer sample, the caller was paused for a window or longer. Its
            // sample has been replaced, so its events are dropped.
            let is_late = count > 0 && held.wrapping_sub(index) <= MAX_SAMPLES_AHEAD;
            (!is_late).then(|| pack(index, events))
        });
    }

    pub(crate) fn per_hour(&self, now_ms: u64, window_ms: u64) -> f64 {
        let sample = sample_ms(window_ms);
        let number = now_ms / sample;
        let gone = (now_ms % sample) as f64 / sample as f64;
        let events: f64 = self
            .slots
            .iter()
            .map(|slot| {
                let (index, count) = unpack(slot.load(Relaxed));
                let weight = match u64::from((number as u32).wrapping_sub(index)) {
                    age if age < SAMPLES => 1.0,
                    SAMPLES => 1.0 - gone,
                    _ => 0.0,
                };
                weight * f64::from(count)
            })
            .sum();
        // The samples may span up to three milliseconds less than the window.
        events * 3_600_000.0 / (sample * SAMPLES) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sliding_fades_without_a_jump() {
        let rate = Sliding::new();
        (0..100).for_each(|_| rate.record(0, 4000));
        assert_eq!(rate.per_hour(0, 4000), 90_000.0);
        assert_eq!(rate.per_hour(4000, 4000), 90_000.0);
        assert_eq!(rate.per_hour(4500, 4000), 45_000.0);
        assert_eq!(rate.per_hour(5000, 4000), 0.0);
    }

    #[test]
    fn two_events_an_hour_are_two_per_hour() {
        let rate = Sliding::new();
        rate.record(60_000, 3_600_000);
        rate.record(59 * 60_000, 3_600_000);
        assert_eq!(rate.per_hour(59 * 60_000, 3_600_000), 2.0);
    }

    #[test]
    fn a_window_of_no_whole_samples_has_its_rate() {
        // One event a millisecond is 3,600,000 an hour.
        for window_ms in [1, 2, 3, 4, 5, 6, 7, 8, 1001] {
            let rate = Sliding::new();
            (0..5000).for_each(|now| rate.record(now, window_ms));
            let per_hour = rate.per_hour(4999, window_ms);
            // The newest sample counts whole.
            assert!((3_600_000.0..=4_500_000.0).contains(&per_hour), "{window_ms}: {per_hour}");
        }
    }

    #[test]
    fn an_event_after_a_long_idle_time_counts() {
        const DAY: u64 = 24 * 3_600_000;
        for days in [1, 24, 25, 30, 49, 365] {
            let rate = Sliding::new();
            rate.record(0, 4);
            rate.record(days * DAY, 4);
            assert_eq!(rate.per_hour(days * DAY, 4), 900_000.0, "{days} days");
        }
    }

    #[test]
    fn the_rate_is_right_again_a_window_after_the_clock_was_set_back() {
        const HOUR: u64 = 3_600_000;
        let rate = Sliding::new();
        (0..3600).for_each(|second| rate.record(30 * HOUR + second * 1000, 60_000));
        (0..180).for_each(|second| rate.record(HOUR + second * 1000, 60_000));
        let per_hour = rate.per_hour(HOUR + 180_000, 60_000);
        assert!((per_hour - 3600.0).abs() < 100.0, "{per_hour}");
    }

    #[test]
    fn a_clock_may_have_any_origin() {
        let rate = Sliding::new();
        (0..100).for_each(|second| rate.record((1 << 60) + second * 1000, 10_000));
        assert!((3_000.0..4_000.0).contains(&rate.per_hour((1 << 60) + 99_000, 10_000)));
    }

    #[test]
    fn ends_of_time() {
        let rate = Sliding::new();
        rate.record(u64::MAX, 1000);
        assert_eq!(rate.per_hour(u64::MAX, 1000), 3_600.0);
        rate.record(0, u64::MAX);
        // With times since 1970 and a short window, sample numbers are in the upper half of the 32
        // bits.
        let rate = Sliding::new();
        rate.record(1_700_000_000_000, 1000);
        assert_eq!(rate.per_hour(1_700_000_000_000, 1000), 3_600.0);
    }
}
