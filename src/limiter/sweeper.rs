//! Spreads the engine's sweep over the calls.
//!
//! A cursor goes round the slots. Visits fall due as time passes, at least one round in each layer
//! period. So whenever none is due, all that expired more than a period ago is gone.
//!
//! | a call that | visits |
//! |---|---|
//! | brings an active key, or one that a limit refuses | no slot |
//! | admits a key | a few slots, if they are due |
//! | needs room while nearly all slots are taken | a few slots, due or not |
//! | finds no room | the slots that are due, until it has room |
//! | counts tenants or memory | all slots that are due, which is at most one round |
//!
//! Nobody owns the cursor, so a thread that is stopped holds up no other. All orderings are
//! relaxed: any cursor is safe, and a race at worst repeats some visits.

use crate::sync::{AtomicU128, AtomicU64, Ordering::Relaxed};
use crate::{Engine, Swept};

/// Slots, or pages of a table.
const PARTS_PER_STEP: u64 = 16;
/// Each takes a swap. A call adds at most one tenant, so they still go faster than they come.
const DROPPED_PER_STEP: u32 = 2;
/// With so many for each new tenant, a round ends before those have taken a 32nd of the slots.
const PARTS_WHEN_NEARLY_FULL: u64 = 32;
/// The limiter is nearly full when no more than this part of its slots is free.
const FEW_SLOTS_DIVISOR: u32 = 8;
/// For the end of a round, a slot that was half done, and rounding.
const EXTRA_VISITS: u64 = 3;
const NS_PER_MS: u64 = 1_000_000;

pub(super) struct Sweeper {
    /// A visit falls due each time that so many nanoseconds have passed.
    visit_ns: u64,
    /// The engine's time up to which all visits are done.
    done_ns: AtomicU128,
    cursor: AtomicU64,
}

#[inline]
fn time_ns(engine: &Engine) -> u128 {
    u128::from(engine.latest_ms()) * u128::from(NS_PER_MS)
}

impl Sweeper {
    pub(super) fn new(engine: &Engine) -> Self {
        let period_ns = engine.config().layer_period_ms() * NS_PER_MS;
        // Both rows and the overflow principal: the spare row can come at any time.
        let most_slots = 2 * u64::from(engine.config().max_principals()) + 1;
        Self {
            visit_ns: period_ns / (most_slots + EXTRA_VISITS),
            done_ns: AtomicU128::new(0),
            cursor: AtomicU64::new(0),
        }
    }

    #[inline]
    pub(super) fn after_new_key(&self, engine: &Engine) {
        self.step_if_due(engine, time_ns(engine));
    }

    /// A nearly full limiter cannot wait a period for its idle tenants' slots.
    pub(super) fn hurry_if_nearly_full(&self, engine: &Engine) {
        let slots = engine.config().max_principals();
        if engine.principal_count() >= slots - slots / FEW_SLOTS_DIVISOR {
            self.step(engine, time_ns(engine), PARTS_WHEN_NEARLY_FULL, u32::MAX);
        }
    }

    /// Sweeps until `attempt` finds room. It fails only if no visit was due.
    pub(super) fn with_room<T, E>(
        &self,
        engine: &Engine,
        attempt: impl Fn() -> Result<T, E>,
    ) -> Result<T, E> {
        let now_ns = time_ns(engine);
        loop {
            // Before the attempt, because another thread may finish the sweep right after it.
            let was_due = self.due_visits(now_ns) > 0;
            let result = attempt();
            if result.is_ok() || !was_due {
                return result;
            }
            let bytes = engine.memory_bytes();
            while self.step_if_due(engine, now_ns) && engine.memory_bytes() >= bytes {}
        }
    }

    pub(super) fn catch_up(&self, engine: &Engine, now_ms: u64) {
        engine.advance_time(now_ms);
        let until_ns = time_ns(engine);
        while self.step_if_due(engine, until_ns) {}
    }

    #[inline]
    fn due_visits(&self, now_ns: u128) -> u64 {
        let late_ns = now_ns.saturating_sub(self.done_ns.load(Relaxed));
        u64::try_from(late_ns).unwrap_or(u64::MAX) / self.visit_ns
    }

    /// Returns whether it has taken a step.
    #[inline]
    fn step_if_due(&self, engine: &Engine, now_ns: u128) -> bool {
        let visits = self.due_visits(now_ns);
        if visits > 0 {
            self.step(engine, now_ns, visits.min(PARTS_PER_STEP), DROPPED_PER_STEP);
        }
        visits > 0
    }

    #[cold]
    fn step(&self, engine: &Engine, now_ns: u128, parts: u64, most_dropped: u32) {
        let before_ns = self.done_ns.load(Relaxed);
        // One round makes up for any pause.
        let round_ns = (engine.slot_count() + EXTRA_VISITS) * self.visit_ns;
        let mut done_ns = before_ns.max(now_ns.saturating_sub(round_ns.into()));
        let first = self.cursor.load(Relaxed);
        let mut cursor = first;
        let mut swept = Swept::default();
        for _ in 0..parts {
            cursor = engine.sweep_step(cursor, &mut swept).unwrap_or(0);
            if Engine::is_between_slots(cursor) {
                done_ns += u128::from(self.visit_ns);
            }
            if swept.principals == most_dropped {
                break;
            }
        }
        let is_first = self.cursor.compare_exchange(first, cursor, Relaxed, Relaxed).is_ok();
        // Early visits do not count, because they cannot find what expires later.
        if is_first && before_ns < now_ns {
            let _ = self.done_ns.compare_exchange(before_ns, done_ns.min(now_ns), Relaxed, Relaxed);
        }
    }
}
