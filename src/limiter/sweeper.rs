//! Spreads the engine's sweep over the calls: a round begins once in each layer period, and each
//! new key takes one step until the round is done. Other calls need no room, so they never wait for
//! the expiry of other tenants.
//!
//! Nobody owns a round, so a thread that is stopped holds up no other. All orderings are relaxed:
//! any cursor is safe, and a race at worst repeats a step or moves a round by one period.

use crate::sync::{AtomicU64, Ordering::Relaxed};
use crate::{Engine, Swept};

/// Slots, or pages of a table.
const PARTS_PER_STEP: u32 = 16;
/// Each takes a swap. A call adds at most one tenant, so they still go faster than they come.
const DROPPED_PER_STEP: u32 = 2;

/// Its times are the engine's own, which ignore a reading that cannot be right.
#[derive(Default)]
pub(super) struct Sweeper {
    due_ms: AtomicU64,
    round_start_ms: AtomicU64,
    cursor: AtomicU64,
}

impl Sweeper {
    /// Returns whether it has taken a step.
    #[inline]
    pub(super) fn step_if_due(&self, engine: &Engine, now_ms: u64) -> bool {
        let now_ms = engine.advance_time(now_ms);
        let is_due = now_ms >= self.due_ms.load(Relaxed);
        if is_due {
            self.step(engine, now_ms);
        }
        is_due
    }

    #[cold]
    fn step(&self, engine: &Engine, now_ms: u64) {
        let cursor = self.cursor.load(Relaxed);
        if cursor == 0 {
            self.round_start_ms.store(now_ms, Relaxed);
        }
        let mut swept = Swept::default();
        let next = (0..PARTS_PER_STEP).try_fold(cursor, |cursor, _| match swept.principals {
            DROPPED_PER_STEP => Some(cursor),
            _ => engine.sweep_step(cursor, &mut swept),
        });
        let is_first = self.cursor.compare_exchange(cursor, next.unwrap_or(0), Relaxed, Relaxed).is_ok();
        if is_first && next.is_none() {
            // From the round's start: if the host has paused since, the next round is due at once.
            let period_ms = engine.config().layer_period_ms();
            self.due_ms.store(self.round_start_ms.load(Relaxed).saturating_add(period_ms), Relaxed);
        }
    }
}
