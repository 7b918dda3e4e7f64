//! Spreads the [sweep](super::sweep), which frees idle principals and expired keys, over calls. So
//! a limiter needs no background thread, and a full engine finds room without a call of `sweep`.
//!
//! A cursor goes through the engine's slots, which each hold one tenant. One pass over all slots is
//! a *round*. A *visit* sweeps one slot. It has one *part*, or several if the tenant's table of
//! keys must shrink page by page. A *step* is the batch of parts that a call sweeps at a time.
//!
//! Visits become *due* as time passes, at a rate of at least one round in each layer period. So
//! whenever no visit is due, all that expired more than a period ago is gone.
//!
//! | a limiter's call that | visits |
//! |---|---|
//! | has an active key, or a key that a limit refuses | no slot |
//! | admits a key | a few slots, if they are due |
//! | needs a slot or memory while nearly all slots are taken | a few slots, due or not |
//! | gets no slot or no memory | the slots that are due, until it succeeds |
//! | counts tenants or memory | all slots that are due, which is at most one round |
//!
//! An engine's own calls visit slots only if they get no slot or no memory for a principal.
//!
//! No thread owns the cursor, so a paused thread blocks no other. All orderings are relaxed: any
//! value of the cursor is safe, and a race at worst repeats some visits.

use crate::config::Config;
use crate::engine::Engine;
use crate::stats::Swept;
use crate::sync::{AtomicU64, AtomicU128, Ordering::Relaxed};

/// The maximum number of slots, or pages of a tenant's table, that a normal step sweeps.
const MAX_PARTS_PER_STEP: u64 = 16;
/// The maximum number of tenants that a normal step drops. It is small, because each drop takes a
/// slow arc-swap write. Two are enough to drop tenants faster than they come, because a call adds
/// at most one tenant.
const MAX_DROPPED_PER_STEP: u32 = 2;
/// The number of slots, or pages of a table, that are swept for each new tenant while the limiter
/// is nearly full. So the sweep passes over all slots, and frees those of idle tenants, before new
/// tenants have taken another 1/32 of the slots.
const PARTS_WHEN_NEARLY_FULL: u64 = 32;
/// The limiter counts as nearly full when at most `1 / FEW_SLOTS_DIVISOR` of its slots are free.
const FEW_SLOTS_DIVISOR: u32 = 8;
/// The number of visits that are scheduled for each round in addition to one for each slot. One is
/// spent on moving the cursor back to the start, one on finishing a slot that was left partly
/// swept, and one makes up for rounding.
const EXTRA_VISITS: u64 = 3;
const NS_PER_MS: u64 = 1_000_000;

/// The position and the schedule of the sweep, which all threads share.
pub(crate) struct Sweeper {
    /// The nanoseconds after which one more visit becomes due.
    visit_ns: u64,
    /// How far the sweep has got on its schedule, in nanoseconds of the engine's time: all visits
    /// that were due by this time have been made.
    done_ns: AtomicU128,
    cursor: AtomicU64,
}

impl Sweeper {
    pub(crate) fn new(config: &Config) -> Self {
        let period_ns = config.layer_period_ms() * NS_PER_MS;
        // The engine has a main row of slots, and a spare row that it can add at any time.
        let max_slots = 2 * u64::from(config.max_principals());
        Self {
            visit_ns: period_ns / (max_slots + EXTRA_VISITS),
            done_ns: AtomicU128::new(0),
            cursor: AtomicU64::new(0),
        }
    }
}

impl Engine {
    #[inline]
    fn time_ns(&self) -> u128 {
        u128::from(self.time.latest_ms()) * u128::from(NS_PER_MS)
    }

    #[inline]
    pub(crate) fn sweep_if_due(&self) {
        self.step_if_due(self.time_ns());
    }

    /// Sweeps a few slots, due or not, if nearly all slots are taken. A nearly full limiter cannot
    /// wait a whole period for the slots of its idle principals.
    pub(crate) fn sweep_if_nearly_full(&self) {
        let slots = self.config.max_principals();
        if self.principal_count() >= slots - slots / FEW_SLOTS_DIVISOR {
            self.sweep_parts(self.time_ns(), PARTS_WHEN_NEARLY_FULL, u32::MAX);
        }
    }

    /// Calls `attempt` until it succeeds, and sweeps after each failure to free memory or a slot.
    /// Gives up and returns the error if an attempt fails although no visit was due, because the
    /// sweep has then caught up.
    pub(crate) fn retry_with_sweep<T, E>(&self, attempt: impl Fn() -> Result<T, E>) -> Result<T, E> {
        let now_ns = self.time_ns();
        loop {
            // Check this before the attempt, because another thread may finish the sweep right
            // after the attempt has failed.
            let was_due = self.due_visits(now_ns) > 0;
            let result = attempt();
            if result.is_ok() || !was_due {
                return result;
            }
            let bytes = self.memory_bytes();
            while self.step_if_due(now_ns) && self.memory_bytes() >= bytes {}
        }
    }

    /// Advances the engine's time to `now_ms`, and makes all visits that are due by then.
    pub(crate) fn catch_up(&self, now_ms: u64) {
        self.time.advance(now_ms);
        let until_ns = self.time_ns();
        while self.step_if_due(until_ns) {}
    }

    #[inline]
    fn due_visits(&self, now_ns: u128) -> u64 {
        let late_ns = now_ns.saturating_sub(self.sweeper.done_ns.load(Relaxed));
        u64::try_from(late_ns).unwrap_or(u64::MAX) / self.sweeper.visit_ns
    }

    /// Sweeps one step if a visit is due at `now_ns`. Returns whether a visit was due.
    #[inline]
    fn step_if_due(&self, now_ns: u128) -> bool {
        let visits = self.due_visits(now_ns);
        if visits > 0 {
            self.sweep_parts(now_ns, visits.min(MAX_PARTS_PER_STEP), MAX_DROPPED_PER_STEP);
        }
        visits > 0
    }

    #[cold]
    fn sweep_parts(&self, now_ns: u128, parts: u64, max_dropped: u32) {
        let before_ns = self.sweeper.done_ns.load(Relaxed);
        // However long the pause was, at most one round is due.
        let round_ns = (self.registry.slot_count() as u64 + EXTRA_VISITS) * self.sweeper.visit_ns;
        let mut done_ns = before_ns.max(now_ns.saturating_sub(round_ns.into()));
        let first = self.sweeper.cursor.load(Relaxed);
        let mut cursor = first;
        let mut swept = Swept::default();
        for _ in 0..parts {
            cursor = self.sweep_step(cursor, &mut swept).unwrap_or(0);
            if Self::is_between_slots(cursor) {
                done_ns += u128::from(self.sweeper.visit_ns);
            }
            if swept.principals == max_dropped {
                break;
            }
        }
        let is_first = self.sweeper.cursor.compare_exchange(first, cursor, Relaxed, Relaxed).is_ok();
        // Early visits do not count, because they cannot find what expires later.
        if is_first && before_ns < now_ns {
            let _ = self.sweeper.done_ns.compare_exchange(before_ns, done_ns.min(now_ns), Relaxed, Relaxed);
        }
    }
}
