//! Saves an engine to a snapshot and restores it. src/snapshot.rs has the format.
//!
//! Principals are saved one by one while calls go on, and restored as if their names were interned.

use super::{Engine, Principal, PrincipalId};
use crate::config::Config;
use crate::filter::{Keys, Window};
use crate::memory::{Budget, NameMemory};
use crate::quota::gate::Gate;
use crate::snapshot::{Reader, Restored, SnapshotError, Writer};
use crate::sync::Ordering::Relaxed;

impl Engine {
    /// Creates an engine that knows what a snapshot holds, and returns it with what could be kept.
    ///
    /// The engine goes on with the snapshot's seed, not with the config's. `now_ms` is by the clock
    /// of the engine that made the snapshot. Set the quotas and key limits of names again: a
    /// snapshot does not hold them.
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
        // If the checksum fits and the contents do not, another program wrote this format.
        Self::read(config, &mut Reader::new(snapshot)?, now_ms).ok_or(SnapshotError::Damaged)
    }

    fn read(config: Config, reader: &mut Reader<'_>, now_ms: u64) -> Option<(Self, Restored)> {
        let [seed, taken_ms] = reader.numbers()?;
        let lead_ms = reader.number_since(3)?;
        let engine = Self::new(config.with_seed(seed));
        engine.time.resume(taken_ms, lead_ms, now_ms);
        let mut restored = Restored::default();
        reader.list(|reader| engine.read_principal(reader, taken_ms, &mut restored))?;
        reader.rest.is_empty().then_some((engine, restored))
    }

    fn read_principal(&self, reader: &mut Reader<'_>, taken_ms: u64, restored: &mut Restored) -> Option<()> {
        let name = str::from_utf8(reader.slice::<1>()?.as_flattened()).ok()?;
        let is_overflow = reader.flag()?;
        let [last_call_ms, known, admitted, throttled, re_recorded, ghost_hits] = reader.numbers()?;
        let id = if is_overflow { Some(PrincipalId::OVERFLOW) } else { self.add_saved(name, last_call_ms) };
        let window = self.window(self.time.latest_ms());
        let gate = Gate::read(reader, taken_ms, window.now_ms + window.window_ms)?;
        // The layers of a principal that is left out are only skipped.
        let budget = if id.is_some() { &self.budget } else { &Budget::new(0) };
        let (keys, saved_layers) = Keys::read(reader, window, self.config.seed(), budget)?;
        restored.layers += keys.layers.len() as u64;
        restored.layers_left_out += (saved_layers - keys.layers.len()) as u64;
        let Some(id) = id else {
            restored.principals_left_out += 1;
            return Some(());
        };
        restored.principals += u64::from(!is_overflow);

        let number = self.registry.slot_of(id);
        let empty = self.registry.with(id, Principal::successor)?;
        self.registry.known.restore(number, known);
        empty.shared.throttled.store(throttled, Relaxed);
        empty.shared.re_recorded.store(re_recorded, Relaxed);
        let principal = Principal { keys, gate, admitted, ghost_hits, ..empty };
        self.registry.slots[number].store(Some(principal), last_call_ms);
        self.apply_quota(id);
        Some(())
    }

    /// Adds a name of a snapshot, and evicts nothing for it. A name that comes twice is left out.
    fn add_saved(&self, name: &str, last_call_ms: u64) -> Option<PrincipalId> {
        if self.registry.find(name).is_some() {
            return None;
        }
        let bytes = Principal::bytes_for(name, self.config.limiter());
        let reserve =
            || Some(NameMemory::new(self.names_budget.reserve(bytes)?, self.budget.reserve(bytes)?));
        self.registry.add(name, last_call_ms, reserve)
    }

    /// Returns what the engine remembers, as bytes for [`restore`](Self::restore).
    ///
    /// Calls may go on. A key that is admitted meanwhile may or may not be in the snapshot. The
    /// quotas and key limits of names are not in it, because the host keeps them. The seed is in
    /// it, so keep the bytes secret.
    #[must_use]
    pub fn snapshot(&self, now_ms: u64) -> Vec<u8> {
        let window = self.window(self.time.without_leap(now_ms));
        let mut writer = Writer::new(self.budget.used());
        writer.numbers([self.config.seed(), window.now_ms, self.time.lead_ms()]);
        // A new principal holds nothing yet, and may still lose the race for its name.
        let principals = self.registry.principals().filter(|principal| !principal.is_new);
        writer.list(principals, |writer, principal| self.write_principal(writer, &principal, window));
        writer.finish()
    }

    fn write_principal(&self, writer: &mut Writer, principal: &Principal, window: Window) {
        let number = self.registry.slot_of(principal.id);
        let last_call_ms = self.registry.slots[number].last_call_ms.load(Relaxed);
        let stats = principal.stats(self.registry.known.of(number), window);
        writer.list(principal.shared.name.bytes(), |writer, byte| writer.0.push(byte));
        writer.0.push((principal.id == PrincipalId::OVERFLOW).into());
        writer.numbers([last_call_ms, stats.known]);
        writer.numbers([stats.admitted, stats.throttled, stats.re_recorded, stats.ghost_hits]);
        principal.gate.write(writer, window.now_ms);
        principal.keys.write(writer, window);
    }
}
