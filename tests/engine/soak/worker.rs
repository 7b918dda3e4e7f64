//! One thread: what it does and what it sees.

use super::oracle::{Cell, Said, Verdict};
use super::tokens::Change;
use super::{
    HOT_SLOTS, Kind, LAYER_PERIOD_MS, NAMES, PRINCIPALS, SURE_MS, Soak, WINDOW_MS, is_silent, kind_of,
    may_change, pool_size,
};
use crate::random::Random;
use std::collections::HashSet;
use std::sync::atomic::Ordering::SeqCst;
use tollgate::{Decision, Touch};

/// Hot IDs in a row.
const HOT_IDS: u64 = 16;
const CALLS: u64 = 500;
/// How many of its own IDs a thread remembers, to ask for them again.
const OWN_IDS: usize = 4096;
/// New IDs in one burst, so that layers grow.
const BURST: u64 = 600;

#[derive(Clone, Copy)]
enum Call {
    Track,
    Touch,
    Contains,
}

/// An id that only this thread asks for.
struct Own {
    principal: usize,
    pid: u64,
    cell: Cell,
    /// When the last call returned that may have recorded it.
    last: u64,
}

/// Counts of one thread. They are added up when all have ended.
#[derive(Default)]
pub struct Tally {
    pub known: u64,
    pub admitted: u64,
    pub throttled: u64,
    /// Admissions whose call took a window or longer. A sweep may have dropped the principal before
    /// they were counted.
    pub slept: u64,
    /// How often a hot id was new to this thread and known to it a moment later.
    pub races: u64,
    /// Answers about IDs that had to be known.
    pub held: u64,
    /// Ids that nobody had asked for within a window, and how many of them were called known.
    pub never_seen: u64,
    pub wrong: u64,
    pub quota_changes: u64,
    pub dropped: u64,
    pub layers_dropped: u64,
    pub changes: Vec<(usize, Change)>,
}

impl Tally {
    pub fn add(&mut self, other: Self) {
        for (sum, part) in [
            (&mut self.known, other.known),
            (&mut self.admitted, other.admitted),
            (&mut self.throttled, other.throttled),
            (&mut self.slept, other.slept),
            (&mut self.races, other.races),
            (&mut self.held, other.held),
            (&mut self.never_seen, other.never_seen),
            (&mut self.wrong, other.wrong),
            (&mut self.quota_changes, other.quota_changes),
            (&mut self.dropped, other.dropped),
            (&mut self.layers_dropped, other.layers_dropped),
        ] {
            *sum += part;
        }
        self.changes.extend(other.changes);
    }
}

pub struct Worker<'a> {
    soak: &'a Soak,
    thread: u64,
    random: Random,
    own: Vec<Own>,
    next_own: u64,
    tally: Tally,
}

impl<'a> Worker<'a> {
    pub fn new(soak: &'a Soak, thread: u64) -> Self {
        Self {
            soak,
            thread,
            random: Random::new(soak.seed ^ thread.wrapping_mul(0xd134_2543_de82_ef95)),
            own: Vec::new(),
            next_own: 0,
            tally: Tally::default(),
        }
    }

    /// Runs until the soak names the last step.
    pub fn run(mut self) -> Tally {
        let mut step = 0;
        loop {
            self.hot(step);
            if self.soak.last_step.load(SeqCst) == step {
                return self.tally;
            }
            step += 1;
            if step % HOT_IDS == 0 {
                (0..CALLS).for_each(|_| self.anything());
                if self.thread == 0 {
                    self.soak.watch(step, &self.tally);
                }
            }
        }
    }

    /// Makes one call, and checks the answer with the id's cell.
    fn call(&mut self, call: Call, principal: usize, pid: u64, oracle: &Cell) -> Said {
        let soak = self.soak;
        let asked = oracle.ask(&soak.clock);
        let (id, now) = (&soak.principals[principal], asked.before);
        let said = match call {
            Call::Track => match soak.engine.track(id, pid, now) {
                Decision::Known => Said::Known,
                Decision::Admitted => Said::Admitted,
                Decision::Throttled { .. } => Said::Absent,
            },
            Call::Touch if soak.engine.touch(id, pid, now) == Touch::Known => Said::Known,
            Call::Contains if soak.engine.contains(id, pid, now) => Said::Contained,
            Call::Touch | Call::Contains => Said::Absent,
        };
        let after = soak.clock.now();
        self.count(call, said, principal, (now, after));
        match oracle.judge(asked, said, after, SURE_MS) {
            Verdict::Free => {}
            Verdict::Held => self.tally.held += 1,
            verdict => soak.violation(format!(
                "{verdict:?}: id {pid:#x} of principal {principal} answered {said:?} between {now} and {after}"
            )),
        }
        said
    }

    fn count(&mut self, call: Call, said: Said, principal: usize, (before, after): (u64, u64)) {
        if matches!(call, Call::Track) {
            self.soak.tracked_ms[principal].fetch_max(before, SeqCst);
        }
        match said {
            Said::Known => self.tally.known += 1,
            Said::Admitted => {
                self.tally.admitted += 1;
                self.tally.slept += u64::from(after - before >= WINDOW_MS);
                self.soak.admitted[principal].fetch_add(1, SeqCst);
            }
            Said::Absent => self.tally.throttled += u64::from(matches!(call, Call::Track)),
            Said::Contained => {}
        }
    }

    /// All threads ask for one new id at once.
    fn hot(&mut self, step: u64) {
        let soak = self.soak;
        let slot = &soak.hot[step as usize % HOT_SLOTS];
        let principal = soak.hot_principal(step);
        soak.in_step.wait(step);
        let new = self.call(Call::Touch, principal, step, &slot.cell) == Said::Absent;
        // A layer, or the whole window, may expire in the middle of the race.
        if self.thread == step % 8 && self.random.below(64) == 0 {
            soak.clock.forward(1 + self.random.below(LAYER_PERIOD_MS));
        }
        match self.call(Call::Track, principal, step, &slot.cell) {
            Said::Admitted => slot.admitted.fetch_add(1, SeqCst),
            Said::Known => {
                self.tally.races += u64::from(new);
                soak.raced.fetch_or(new, SeqCst);
                slot.known.fetch_add(u64::from(new), SeqCst)
            }
            _ => 0,
        };
        // All threads have reached this step, so the previous one is decided.
        if step > 0 && self.thread == step % 8 {
            soak.hot[(step - 1) as usize % HOT_SLOTS].close(soak);
        }
    }

    fn anything(&mut self) {
        match self.random.below(1000) {
            0..=449 => self.pool(),
            450..=749 => self.new_id(),
            750..=979 => self.own_id(),
            980..=981 => self.burst(),
            982..=985 => self.change_quota(),
            986..=996 => self.look(),
            _ => self.pass_time(),
        }
    }

    fn a_principal(&mut self) -> usize {
        loop {
            let principal = self.random.below(PRINCIPALS as u64) as usize;
            if !is_silent(principal, self.soak.clock.now()) {
                return principal;
            }
        }
    }

    /// An id that any thread may ask for.
    fn pool(&mut self) {
        let principal = self.a_principal();
        let n = self.random.below(pool_size(principal));
        let soak = self.soak;
        let call = match self.random.below(10) {
            0..=5 => Call::Track,
            6..=7 => Call::Touch,
            _ => Call::Contains,
        };
        self.call(call, principal, 1 << 40 | n, &soak.pools[principal][n as usize]);
    }

    fn new_id(&mut self) {
        let principal = self.a_principal();
        self.new_id_of(principal);
    }

    /// An id that nobody has asked for. Only a false positive can make it known.
    fn new_id_of(&mut self, principal: usize) {
        // Sequential, as in a broker. Each thread has a block of its own.
        let pid = (self.thread + 2) << 40 | self.next_own;
        self.next_own += 1;
        let own = Own { principal, pid, cell: Cell::default(), last: 0 };
        let touched =
            if self.random.below(3) == 0 { self.ask_never_seen(Call::Touch, &own) } else { Said::Absent };
        let said = match touched {
            Said::Absent if !self.next_own.is_multiple_of(3) => self.ask_never_seen(Call::Track, &own),
            other => other,
        };
        self.keep(own, said);
    }

    fn ask_never_seen(&mut self, call: Call, own: &Own) -> Said {
        let said = self.call(call, own.principal, own.pid, &own.cell);
        self.tally.never_seen += 1;
        self.tally.wrong += u64::from(said == Said::Known);
        said
    }

    fn keep(&mut self, mut own: Own, said: Said) {
        if said == Said::Absent {
            return;
        }
        own.last = self.soak.clock.now();
        if self.own.len() < OWN_IDS {
            self.own.push(own);
        } else {
            let index = self.random.below(OWN_IDS as u64) as usize;
            self.own[index] = own;
        }
    }

    /// Asks for one of this thread's IDs again: while it must be known, and when it must be
    /// forgotten.
    fn own_id(&mut self) {
        if self.own.is_empty() {
            return;
        }
        let index = self.random.below(self.own.len() as u64) as usize;
        let own = self.own.swap_remove(index);
        if is_silent(own.principal, self.soak.clock.now()) {
            self.own.push(own);
            return;
        }
        let call = if self.random.below(4) == 0 { Call::Touch } else { Call::Track };
        let said = if self.soak.clock.now() - own.last >= WINDOW_MS {
            self.ask_never_seen(call, &own)
        } else {
            self.call(call, own.principal, own.pid, &own.cell)
        };
        self.keep(own, said);
    }

    fn burst(&mut self) {
        let principal = self.random.below(PRINCIPALS as u64 / 5) as usize * 5;
        if kind_of(principal) == Kind::Unlimited && !is_silent(principal, self.soak.clock.now()) {
            (0..=self.random.below(BURST)).for_each(|_| self.new_id_of(principal));
        }
    }

    /// Only one thread changes a principal's quota. So it knows which quota was in force when.
    fn change_quota(&mut self) {
        let soak = self.soak;
        let principal = self.random.below(PRINCIPALS as u64) as usize;
        let next = may_change(&mut self.random);
        let before = soak.clock.now();
        match kind_of(principal) {
            Kind::Changing if principal as u64 % 8 == self.thread => {
                let has_admitted = soak.admitted[principal].load(SeqCst) > 0;
                let tracked_ms = soak.tracked_ms[principal].load(SeqCst);
                soak.engine
                    .set_quota(&soak.names[principal], Some(next), before)
                    .expect("room for all names");
                let after = soak.clock.now();
                let may_start_full = !has_admitted || after - tracked_ms >= WINDOW_MS;
                self.tally.changes.push((principal, Change { quota: next, before, after, may_start_full }));
            }
            Kind::OnAndOff if principal as u64 % 8 == self.thread => {
                let quota = (self.random.below(2) == 0).then_some(next);
                soak.engine.set_quota(&soak.names[principal], quota, before).expect("room for all names");
            }
            Kind::Default if self.thread == 0 => soak.engine.set_default_quota(Some(next), before),
            _ => return,
        }
        self.tally.quota_changes += 1;
    }

    /// Reads statistics and snapshots, and sweeps.
    fn look(&mut self) {
        let soak = self.soak;
        let now = soak.clock.now();
        match self.random.below(40) {
            0 => {
                let totals = soak.engine.totals(now);
                soak.check_bounds(&totals);
            }
            1 => drop(soak.engine.snapshot(now)),
            2 => {
                // A principal that is dropped and comes back meanwhile may be listed in both of
                // its slots.
                let mut names = HashSet::new();
                soak.engine.for_each_principal(|principal| {
                    if principal.name().starts_with(NAMES) {
                        names.insert(principal.name().to_owned());
                    }
                });
                if names.len() > PRINCIPALS {
                    soak.violation(format!("{} principals of {PRINCIPALS}", names.len()));
                }
            }
            3..=10 => {
                let swept = soak.engine.sweep(now);
                self.tally.dropped += u64::from(swept.principals);
                self.tally.layers_dropped += u64::from(swept.layers);
            }
            _ => {
                let principal = self.a_principal();
                let tokens = soak.engine.stats(&soak.principals[principal], now).tokens;
                if tokens < 0.0 {
                    soak.violation(format!("{tokens} tokens left of principal {principal}"));
                }
            }
        }
    }

    /// Mostly moves time by a few milliseconds, sometimes by half a layer period, seldom by a
    /// window.
    fn pass_time(&mut self) {
        let step = match self.random.below(2000) {
            0..=1899 => 1 + self.random.below(4),
            1900..=1998 => 1 + self.random.below(LAYER_PERIOD_MS / 2),
            _ => WINDOW_MS + self.random.below(WINDOW_MS),
        };
        self.soak.clock.forward(step);
    }
}
