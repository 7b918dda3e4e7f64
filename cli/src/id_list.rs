//! The exact list of IDs that a simulation keeps beside the engines, in limited memory.

use hashbrown::HashMap;

/// A slot of the hash table, and its share of the table before it while that grows.
const SLOT_BYTES: usize = 62;
const LEAST_IDS: usize = 4_096;

/// A principal and a producer ID.
type Key = (u32, u64);

/// What really happened to an ID. The masks have a bit for each setting.
#[derive(Clone, Copy, Default)]
pub struct Seen {
    last_ms: u64,
    /// The last call was refused, so the engine does not know the ID.
    pub refused: u64,
    pub ever_refused: u64,
}

/// IDs that left the list because it was full.
#[derive(Clone, Copy, Default)]
pub struct Dropped {
    /// All settings had refused them. Dropping them changes no decision.
    pub refused: u64,
    pub passed: u64,
}

pub struct IdList {
    seen: HashMap<Key, Seen>,
    settings: u32,
    /// IDs that were idle for this long are new again.
    horizon_ms: u64,
    tidy_at: usize,
    most: usize,
    pub dropped: Dropped,
}

impl IdList {
    pub fn new(settings: u32, horizon_ms: u64) -> Self {
        Self {
            seen: HashMap::new(),
            settings,
            horizon_ms,
            tidy_at: LEAST_IDS,
            most: usize::MAX,
            dropped: Dropped::default(),
        }
    }

    pub fn limit(&mut self, bytes: usize) {
        // A table has a power of two of slots. After removals, it grows if 7/16 of them are in use.
        let slots = 1 << (bytes / SLOT_BYTES).max(1).ilog2();
        self.most = LEAST_IDS.max(slots / 16 * 7);
    }

    /// Records a use. Returns how long the ID was idle, or `None` if it is new.
    pub fn used(&mut self, key: Key, now_ms: u64) -> (Option<u64>, &mut Seen) {
        if self.seen.len() >= self.tidy_at {
            self.seen.retain(|_, seen| now_ms - seen.last_ms < self.horizon_ms);
            if self.seen.len() > self.most / 4 * 3 {
                self.drop_all_but(self.most / 2);
            }
            self.tidy_at = (2 * self.seen.len()).clamp(LEAST_IDS, self.most);
        }
        let seen = self.seen.entry(key).or_insert(Seen { last_ms: u64::MAX, ..Seen::default() });
        let idle_ms = now_ms.checked_sub(seen.last_ms).filter(|idle_ms| *idle_ms < self.horizon_ms);
        if idle_ms.is_none() {
            *seen = Seen::default();
        }
        seen.last_ms = now_ms;
        (idle_ms, seen)
    }

    /// Drops refused IDs first, and the oldest first. The key breaks ties, so that the same trace
    /// always gives the same report.
    fn drop_all_but(&mut self, kept: usize) {
        let rank =
            |key: &Key, seen: &Seen| (seen.refused.count_ones() < self.settings, seen.last_ms, key.1, key.0);
        let mut ranks: Vec<_> = self.seen.iter().map(|(key, seen)| rank(key, seen)).collect();
        let (dropped, &mut first_kept, _) = ranks.select_nth_unstable(self.seen.len() - kept);
        let passed = dropped.iter().filter(|(has_passed, ..)| *has_passed).count();
        self.dropped.passed += passed as u64;
        self.dropped.refused += (dropped.len() - passed) as u64;
        self.seen.retain(|key, seen| rank(key, seen) >= first_kept);
    }
}
