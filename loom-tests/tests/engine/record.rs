//! Records calls and their answers, and checks what must hold in any schedule.
//!
//! A call is kept with its place among the beginnings and ends of all calls, and with the latest
//! time at both. The call was decided at a time between the two.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use tollgate::{Decision, Engine, Principal};

/// One call of `track`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call {
    /// The index of the name in the scenario.
    pub(crate) name: usize,
    pub(crate) pid: u64,
    pub(crate) answer: Decision,
    /// The place of its beginning among all beginnings and ends.
    pub(crate) begin: u64,
    /// The place of its end.
    pub(crate) end: u64,
    /// The latest time when it began.
    pub(crate) begin_ms: u64,
    /// The latest time when it ended.
    pub(crate) end_ms: u64,
}

impl Call {
    fn remembers(&self) -> bool {
        matches!(self.answer, Decision::Admitted | Decision::Known)
    }

    fn concerns(&self, other: &Self) -> bool {
        (self.name, self.pid) == (other.name, other.pid)
    }
}

/// An engine, the time, and all calls. The recording adds no step to the schedule.
pub(crate) struct Record {
    /// Called by [`track`](Self::track).
    pub(crate) engine: Engine,
    clock: AtomicU64,
    order: AtomicU64,
    calls: Mutex<Vec<Call>>,
}

impl Record {
    /// Starts at time 0.
    pub(crate) fn new(engine: Engine) -> Self {
        Self { engine, clock: AtomicU64::new(0), order: AtomicU64::new(0), calls: Mutex::new(Vec::new()) }
    }

    pub(crate) fn now(&self) -> u64 {
        self.clock.load(SeqCst)
    }

    /// Lets time pass, and returns the new time.
    pub(crate) fn pass(&self, ms: u64) -> u64 {
        self.clock.fetch_add(ms, SeqCst) + ms
    }

    /// The next place in the order.
    pub(crate) fn tick(&self) -> u64 {
        self.order.fetch_add(1, SeqCst)
    }

    /// Calls the engine and records the call.
    pub(crate) fn track(&self, name: usize, id: &Principal, pid: u64) -> Decision {
        let (begin, begin_ms) = (self.tick(), self.now());
        let answer = self.engine.track(id, pid, begin_ms);
        let (end, end_ms) = (self.tick(), self.now());
        self.calls.lock().unwrap().push(Call { name, pid, answer, begin, end, begin_ms, end_ms });
        answer
    }

    /// All calls so far, one in each line.
    pub(crate) fn story(&self) -> String {
        self.calls().iter().fold(String::new(), |story, call| format!("{story}\n{call:?}"))
    }

    pub(crate) fn calls(&self) -> Vec<Call> {
        self.calls.lock().unwrap().clone()
    }

    /// How many calls satisfy `is`.
    pub(crate) fn answered(&self, is: impl Fn(&Call) -> bool) -> u64 {
        self.calls().iter().filter(|call| is(call)).count() as u64
    }

    /// Checks all calls. With too little memory, an ID may be forgotten.
    pub(crate) fn check(&self, window_ms: u64, period_ms: u64, short_of_memory: bool) {
        let calls = self.calls();
        let kept_ms = window_ms - period_ms;
        for call in &calls {
            let others = || calls.iter().filter(|other| other.concerns(call) && other.begin != call.begin);
            if call.answer == Decision::Known {
                // Only an ID that was admitted, and not long ago, may be known.
                let admitted =
                    others().any(|other| other.answer == Decision::Admitted && other.begin < call.end);
                let live = others().any(|other| {
                    other.remembers() && other.begin < call.end && call.begin_ms < other.end_ms + window_ms
                });
                assert!(admitted && live, "known without a cause: {call:?} in{}", self.story());
            }
            if short_of_memory {
                continue;
            }
            if call.remembers() {
                for later in others().filter(|o| call.end < o.begin && o.end_ms <= call.begin_ms + kept_ms) {
                    assert!(
                        later.answer == Decision::Known,
                        "forgotten: {call:?}, then {later:?} in{}",
                        self.story()
                    );
                }
            }
            if call.answer == Decision::Admitted {
                for other in others().filter(|other| other.answer == Decision::Admitted) {
                    // Two admissions must be more than a window less a period apart.
                    let most = call
                        .end_ms
                        .saturating_sub(other.begin_ms)
                        .max(other.end_ms.saturating_sub(call.begin_ms));
                    assert!(most > kept_ms, "admitted twice: {call:?}, {other:?} in{}", self.story());
                }
            }
        }
    }
}
