//! Runs threads one at a time, and stops each at drawn steps of its calls. So a seed gives the same
//! race on any machine.

use super::random::Random;
use crate::sync::STEP;
use std::cell::Cell;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

/// A call that goes on for so many steps while no other thread moves is waiting for one.
const MOST_STEPS_ALONE: u64 = 5_000;
/// Most calls have fewer steps. The later steps of a call add a layer, so they get more stops.
const USUAL_STEPS: u64 = 6;

thread_local! {
    /// The steps since this thread began its call, or was last stopped.
    static STEPS_ALONE: Cell<u64> = const { Cell::new(0) };
}

struct Schedule {
    random: Random,
    mean_run: u64,
    steps: u64,
    running: usize,
    /// For each thread, the step until which it is stopped. `None` once it has ended.
    stopped_until: Vec<Option<u64>>,
}

impl Schedule {
    fn choose_next(&mut self) {
        let waiting = self.stopped_until.iter().enumerate();
        let first = waiting.filter_map(|(thread, until)| Some(((*until)?, thread))).min();
        self.running = first.map_or(usize::MAX, |(_, thread)| thread);
    }
}

struct Turns {
    schedule: Mutex<Schedule>,
    changed: Condvar,
}

impl Turns {
    fn lock(&self) -> MutexGuard<'_, Schedule> {
        self.schedule.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn wait_for_turn(&self, schedule: MutexGuard<'_, Schedule>, thread: usize) {
        drop(self.changed.wait_while(schedule, |schedule| schedule.running != thread));
    }

    fn step(&self, thread: usize) {
        let steps_alone = STEPS_ALONE.replace(STEPS_ALONE.get() + 1);
        assert!(steps_alone < MOST_STEPS_ALONE, "a call waits for a thread that is stopped");
        let mut schedule = self.lock();
        schedule.steps += 1;
        let mean_run =
            if (USUAL_STEPS..8 * USUAL_STEPS).contains(&steps_alone) { 8 } else { schedule.mean_run };
        if schedule.random.below(mean_run) > 0 {
            return;
        }
        let length = 1 << schedule.random.below(17);
        schedule.stopped_until[thread] = Some(schedule.steps + length);
        schedule.choose_next();
        if schedule.running != thread {
            STEPS_ALONE.set(0);
            self.changed.notify_all();
            self.wait_for_turn(schedule, thread);
        }
    }
}

/// Lets the other threads go on when one ends, also by a failed assertion.
struct End<'a>(&'a Turns, usize);

impl Drop for End<'_> {
    fn drop(&mut self) {
        STEP.set(None);
        let mut schedule = self.0.lock();
        schedule.stopped_until[self.1] = None;
        schedule.choose_next();
        self.0.changed.notify_all();
    }
}

/// Runs `work` in each thread, which gets its number. A thread runs for about `mean_run` steps.
pub(super) fn in_turns(seed: u64, threads: usize, mean_run: u64, work: impl Fn(u64) + Sync) {
    let random = Random::new(seed);
    let schedule = Schedule { random, mean_run, steps: 0, running: 0, stopped_until: vec![Some(0); threads] };
    let turns = Arc::new(Turns { schedule: Mutex::new(schedule), changed: Condvar::new() });
    let run = |thread: usize| {
        turns.wait_for_turn(turns.lock(), thread);
        let _end = End(&turns, thread);
        let shared = Arc::clone(&turns);
        STEP.set(Some(Box::new(move || shared.step(thread))));
        work(thread as u64);
    };
    std::thread::scope(|scope| (0..threads).for_each(|thread| _ = scope.spawn(move || run(thread))));
}

/// Makes one call of the filter, which must end while all other threads are stopped.
pub(super) fn call<T>(call: impl FnOnce() -> T) -> T {
    STEPS_ALONE.set(0);
    call()
}

/// Runs checks, during which this thread is not stopped.
pub(super) fn without_stops<T>(check: impl FnOnce() -> T) -> T {
    let step = STEP.take();
    let result = check();
    STEP.set(step);
    result
}
