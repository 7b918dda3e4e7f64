//! Saves an engine to a snapshot and restores it. src/snapshot.rs has the format.
//!
//! Principals are saved one by one while calls go on. To restore an engine, its overflow gate is
//! restored first, and then each principal is added as if its name were interned. What no longer
//! fits into the settings is left out and counted.

use super::Engine;
use crate::config::Config;
use crate::engine::principal::{Principal, PrincipalId};
use crate::engine::time::EngineTime;
use crate::snapshot::{EngineSnapshot, Head, PrincipalSnapshot, Restored, SnapshotError, Writer};
use crate::sync::Ordering::Relaxed;

impl Engine {
    /// Creates an engine that knows what a snapshot holds, and returns it with what could be kept.
    ///
    /// The engine goes on with the snapshot's seed, not with the config's. `now_ms` is by the clock
    /// of the engine that made the snapshot. Set the quotas of names again: a snapshot does not
    /// hold them.
    ///
    /// # Errors
    /// Returns an error if the bytes are cut, damaged, or of another version. In that case, create
    /// an empty engine with [`new`](Self::new).
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let config = Config::builder().seed(0x5eed).build()?;
    /// let engine = Engine::new(config.clone());
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.track(alice, 7, 0), Decision::Admitted);
    /// let snapshot = engine.snapshot(1_000);
    ///
    /// let (engine, restored) = Engine::restore(config, &snapshot, 2_000)?;
    /// assert_eq!(restored.principals, 1);
    /// let alice = engine.intern("alice", 2_000);
    /// assert_eq!(engine.track(alice, 7, 2_000), Decision::Known);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn restore(config: Config, snapshot: &[u8], now_ms: u64) -> Result<(Self, Restored), SnapshotError> {
        let snapshot = EngineSnapshot::from_bytes(snapshot)?;
        let Head { seed, taken_ms, lead_ms } = snapshot.head;
        let time = EngineTime::new(taken_ms, lead_ms);
        let now_ms = time.advance(now_ms);
        let overflow = snapshot.principals().find(|saved| saved.is_overflow);
        let (engine, mut restored) = Self::with_overflow(config.with_seed(seed), overflow.as_ref(), time);
        for saved in snapshot.principals().filter(|saved| !saved.is_overflow) {
            let layers = saved.filter.layers.len() as u64;
            if let Some(kept) = engine.add_restored(&saved, now_ms) {
                restored.principals += 1;
                restored.layers += kept;
                restored.layers_left_out += layers - kept;
            } else {
                restored.principals_left_out += 1;
                restored.layers_left_out += layers;
            }
        }
        Ok((engine, restored))
    }

    /// Saturating, because a snapshot may hold any number.
    fn count_restored(&self, known: u64) {
        let restored = &self.restored_known;
        restored.store(restored.load(Relaxed).saturating_add(known), Relaxed);
    }

    /// Returns how many layers were kept. `None` if there was no room for the principal, or its
    /// name came twice.
    fn add_restored(&self, saved: &PrincipalSnapshot, now_ms: u64) -> Option<u64> {
        if self.registry.find(&saved.name).is_some() {
            return None;
        }
        let mut kept = 0;
        let room = &self.budget;
        let id = self.registry.add(&saved.name, saved.last_call, room, |named, held, known_before| {
            let (principal, layers) =
                Principal::new(named, held, known_before, Some(saved), now_ms, &self.shared, room);
            kept = layers;
            principal
        });
        self.apply_quota(id?);
        self.count_restored(saved.known());
        Some(kept)
    }

    /// Returns what the engine remembers, as bytes for [`restore`](Self::restore).
    ///
    /// Calls may go on. An ID that is admitted meanwhile may or may not be in the snapshot. The
    /// quotas of names are not in it, because the host keeps them. The seed is in it, so keep the
    /// bytes secret.
    #[must_use]
    pub fn snapshot(&self, now_ms: u64) -> Vec<u8> {
        let now_ms = self.time.at(now_ms);
        let head = Head { seed: self.config().seed(), taken_ms: now_ms, lead_ms: self.time.lead_ms() };
        let mut writer = Writer::new(head, self.budget.used());
        for slot in self.registry.slots() {
            let loaded = slot.load();
            let Some(principal) = loaded.as_deref() else { continue };
            let id = principal.id;
            // Leaves out a principal that lost the race to intern its name, and one that a sweep is
            // removing.
            if id == PrincipalId::OVERFLOW || self.registry.find(&principal.life.name) == Some(id) {
                let known = self.registry.known_of(id);
                writer.add(&principal.save(known, || slot.last_call_ms(), now_ms, &self.shared));
            }
        }
        writer.finish()
    }
}
