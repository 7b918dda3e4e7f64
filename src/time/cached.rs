//! The system's monotonic clock in whole milliseconds, mostly without asking the system.
//!
//! Reading the system's clock waits for all earlier instructions, and takes up to half of a
//! filter's call. Reading the processor's [counter of ticks](super::ticks), its time stamp counter,
//! does not wait. So each thread caches its last *reading* of the system's clock, and reuses it
//! until the counter shows that the millisecond may be over. For that it is enough to know the
//! longest possible duration of a tick, so the counter needs no calibration.
//!
//! Each answer is a reading of the system, so the time never goes back and is never ahead. A thread
//! asks the system again if the counter has jumped or stood still, or is another processor's. So
//! the time does not lag either. The child of a `fork()` may go on with its parent's reading.
//!
//! One fault would go unnoticed, for less than a millisecond of ticks: a counter that loses nearly
//! all of a pause between two calls, but not all of it. Processors that promise an invariant
//! counter do not do that, and no other processor's counter is used.

use super::ticks::{Counter, Ticks};
use super::uptime::{Uptime, whole_ms};
use crate::sync::{OnceLock, ProcessFlag};
use std::cell::Cell;
use std::time::Duration;

const NS_PER_MS: u32 = 1_000_000;
/// The maximum duration of one tick, in nanoseconds. Two nanoseconds are a counter of 500 MHz. The
/// real counter runs at the processor's nominal frequency, which is far higher, so the bound is
/// safe.
const MAX_NS_PER_TICK: u32 = 2;
/// How many nanoseconds before the end of its millisecond a cached reading expires. The processor
/// may read the tick counter early, before it has finished the preceding instructions. The count is
/// then slightly too low, so without a margin a thread could reuse a reading whose millisecond is
/// already over.
const MARGIN_NS: u32 = 5_000;

/// A thread's last reading of the system's clock.
#[derive(Clone, Copy)]
struct Reading {
    ms: u64,
    /// The value of the tick counter at the thread's last call.
    last: Ticks,
    /// The tick count at which this reading expires, because its millisecond may be over.
    end_count: u64,
}

impl Reading {
    /// A reading that has always expired, so that a thread's first call asks the system.
    const NONE: Self = Self { ms: 0, last: Ticks { count: 0, processor: 0 }, end_count: 0 };

    /// Returns this reading if it is still valid at the counter value `ticks`, or else a new
    /// reading from `system`, the system's clock.
    ///
    /// A new reading's expiry is counted from `ticks`, which the caller has read first. So if the
    /// thread is paused between the counter and the clock, the reading expires too early, but never
    /// too late.
    #[inline(always)]
    fn next(self, ticks: Ticks, system: impl FnOnce() -> Duration) -> Self {
        let holds = ticks.processor == self.last.processor
            && self.last.count < ticks.count
            && ticks.count < self.end_count;
        if holds { Self { last: ticks, ..self } } else { Self::new(ticks, system()) }
    }

    fn new(ticks: Ticks, time: Duration) -> Self {
        let left_ns = (NS_PER_MS - time.subsec_nanos() % NS_PER_MS).saturating_sub(MARGIN_NS);
        let end_count = ticks.count.saturating_add((left_ns / MAX_NS_PER_TICK).into());
        Self { ms: whole_ms(time), last: ticks, end_count }
    }
}

thread_local! {
    static READING: Cell<Reading> = const { Cell::new(Reading::NONE) };
}

/// The one cached clock of this process. All filters and limiters share it, so that they share each
/// thread's reading, too.
#[derive(Clone, Copy)]
pub(crate) struct CachedClock {
    counter: Counter,
    start: Uptime,
}

impl CachedClock {
    /// Returns the process's cached clock, and creates it on first use. Returns `None` if the
    /// processor has no usable tick counter, or if another thread is just creating the clock.
    ///
    /// This never waits for the creating thread. If the process calls `fork()` during the creation,
    /// that thread does not exist in the child, which would wait for ever.
    pub(super) fn get() -> Option<Self> {
        static CLOCK: OnceLock<Option<CachedClock>> = OnceLock::new();
        static HAS_CREATOR: ProcessFlag = ProcessFlag::new();
        if CLOCK.get().is_none() {
            let clock = Counter::detect().map(|counter| Self { counter, start: Uptime::now() });
            if HAS_CREATOR.is_first_to_set() {
                CLOCK.get_or_init(|| clock);
            }
        }
        *CLOCK.get()?
    }

    /// Returns the milliseconds since this clock was created.
    #[inline(always)]
    pub(super) fn now_ms(&self) -> u64 {
        let ticks = self.counter.read();
        READING.with(|reading| {
            reading.set(reading.get().next(ticks, || self.start.elapsed()));
            reading.get().ms
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// A machine whose processors each have a counter, and one thread that reads the time.
    struct Machine {
        now_ns: u64,
        ticks_per_us: u64,
        /// What each processor's counter shows.
        counts: [u64; 2],
        processor: usize,
        reading: Reading,
        system_calls: u64,
    }

    impl Machine {
        fn new(ticks_per_us: u64, counts: [u64; 2]) -> Self {
            Self { now_ns: 0, ticks_per_us, counts, processor: 0, reading: Reading::NONE, system_calls: 0 }
        }

        fn pass(&mut self, us: u64) {
            self.now_ns += us * 1000;
            self.counts = self.counts.map(|count| count.wrapping_add(us * self.ticks_per_us));
        }

        /// Reads the time, which must be the system's.
        fn call(&mut self) {
            let ticks = Ticks { count: self.counts[self.processor], processor: self.processor as u64 };
            self.reading = self.reading.next(ticks, || {
                self.system_calls += 1;
                Duration::from_nanos(self.now_ns)
            });
            assert_eq!(self.reading.ms, self.now_ns / u64::from(NS_PER_MS));
        }
    }

    #[derive(Clone, Debug)]
    enum Event {
        /// This many microseconds pass.
        Pass(u64),
        /// This many microseconds pass, while the counters stand still.
        StandStill(u64),
        /// The thread moves to the other processor, and waits for this many microseconds.
        Move(u64),
        /// The counter of the thread's processor jumps by this many ticks, just after a call.
        Jump(i32),
    }

    fn any_event() -> impl Strategy<Value = Event> {
        let us = || prop_oneof![4 => 0..50_u64, 2 => 0..3_000_u64, 1 => 0..10_000_000_u64];
        prop_oneof![
            8 => us().prop_map(Event::Pass),
            1 => us().prop_map(Event::StandStill),
            1 => us().prop_map(Event::Move),
            1 => prop_oneof![any::<i32>(), -2_000..2_000].prop_map(Event::Jump),
        ]
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: prop::test_runner::RngSeed::Fixed(39),
            ..ProptestConfig::default()
        })]

        #[test]
        fn the_time_is_the_systems_whatever_the_counters_do(
            ticks_per_us in prop_oneof![Just(500), 500..6_000_u64],
            first_count in prop_oneof![any::<u64>(), u64::MAX - 1_000_000..],
            skew in -10_000_000..10_000_000_i64,
            events in prop::collection::vec(any_event(), 1..500),
        ) {
            let mut machine = Machine::new(ticks_per_us, [first_count, first_count.wrapping_add_signed(skew)]);
            for event in events {
                match event {
                    Event::Pass(us) => machine.pass(us),
                    Event::StandStill(us) => machine.now_ns += us * 1000,
                    Event::Move(us) => {
                        machine.processor ^= 1;
                        machine.pass(us);
                    }
                    Event::Jump(ticks) => {
                        let count = &mut machine.counts[machine.processor];
                        *count = count.wrapping_add_signed(ticks.into());
                    }
                }
                machine.call();
            }
        }
    }

    /// The thread pauses for five seconds, and moves to a processor whose counter is five seconds
    /// behind. By the counts alone, it would think that only a microsecond has passed.
    #[test]
    fn a_counter_that_is_behind_by_the_threads_pause_is_not_believed() {
        let mut machine = Machine::new(1_000, [5_000_000_000, 1_000]);
        machine.call();
        machine.processor = 1;
        machine.pass(5_000_000);
        machine.call();
    }

    #[test]
    fn a_busy_thread_seldom_asks_the_system() {
        let mut machine = Machine::new(3_000, [7, 7]);
        for _ in 0..100_000 {
            machine.pass(1);
            machine.call();
        }
        assert!(machine.system_calls < 4_000, "{}", machine.system_calls);
    }

    #[test]
    fn real_threads_read_the_systems_time() {
        let Some(clock) = CachedClock::get() else { return };
        let system_ms = || whole_ms(clock.start.elapsed());
        let end_ms = system_ms() + 200;
        let read = || {
            while system_ms() < end_ms {
                let (before_ms, cached_ms, after_ms) = (system_ms(), clock.now_ms(), system_ms());
                assert!((before_ms..=after_ms).contains(&cached_ms), "{before_ms} {cached_ms} {after_ms}");
            }
        };
        std::thread::scope(|scope| (0..8).for_each(|_| _ = scope.spawn(read)));
    }
}
