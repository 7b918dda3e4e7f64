//! Most races need one thread to stand still while another makes a whole call. A scheduler that
//! draws a thread at each step hardly ever does that, so this one lets each thread run for a while.

use shuttle::scheduler::{RandomScheduler, Schedule, Scheduler, Task, TaskId};

/// Each run takes one of these as its mean number of steps.
const MEAN_RUNS: [u64; 4] = [4, 20, 50, 300];

pub struct InRuns {
    /// Chooses the next thread, and gives the scenario its numbers.
    inner: RandomScheduler,
    /// A stream of its own, so that a replay gives the scenario the same numbers.
    dice: RandomScheduler,
    mean_run: u64,
}

impl InRuns {
    pub fn new(seed: u64, schedules: usize) -> Self {
        Self {
            inner: RandomScheduler::new_from_seed(seed, schedules),
            dice: RandomScheduler::new_from_seed(!seed, schedules),
            mean_run: 1,
        }
    }
}

impl Scheduler for InRuns {
    fn new_execution(&mut self) -> Option<Schedule> {
        self.inner.new_execution()
    }

    fn next_task(
        &mut self,
        runnable: &[&Task],
        current: Option<TaskId>,
        is_yielding: bool,
    ) -> Option<TaskId> {
        let can_go_on = !is_yielding && runnable.iter().any(|task| Some(task.id()) == current);
        if can_go_on && !self.dice.next_u64().is_multiple_of(self.mean_run) {
            return current;
        }
        self.mean_run = MEAN_RUNS[self.dice.next_u64() as usize % MEAN_RUNS.len()];
        self.inner.next_task(runnable, current, is_yielding)
    }

    fn next_u64(&mut self) -> u64 {
        self.inner.next_u64()
    }
}
