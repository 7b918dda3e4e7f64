//! Saves an engine to a snapshot and restores it. src/snapshot.rs has the format.
//!
//! A snapshot saves the principals one by one, while other calls continue. A restore builds each
//! principal completely before it publishes it. The restore may have less memory than the saved
//! keys need, so it hands out memory in this order:
//!
//! 1. Each principal gets a slot, and memory for its name. Those with their own limits come first.
//! 2. The keys get memory in parts (keys/saved.rs). The newest keys of all principals come first,
//!    and expired keys last.
//! 3. The tables get back their unused capacity.
//!
//! If the memory limit is unchanged, everything fits, and each principal gets the memory that it
//! had.
//!
//! An *expired principal* has been unused for a window, has no limits of its own, and its quota has
//! refilled. Any other is a *live principal*. Expired principals get only the slots and the memory
//! that the live ones leave.
//!
//! Terms are defined in [`engine`](crate::engine#terms), [`keys`](crate::engine::keys#terms) and
//! [`table`](crate::engine::keys::table#terms).

use super::keys::{SavedKeys, table::SLICES_PER_PERIOD};
use super::principal::PrincipalValue;
use super::registry::{Rows, SlotRef};
use super::{Engine, Label, OwnLimits};
use crate::config::{BYTES_PER_ENGINE, Config, MAX_MEMORY_BYTES};
use crate::file;
use crate::memory::NameMemory;
use crate::memory::can_allocate;
use crate::quota::state::QuotaState;
use crate::ring::Window;
use crate::snapshot::{Head, Reader, Restored, SnapshotError, VERSION, Writer, out_of_memory};
use crate::sync::Ordering::Relaxed;
use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashSet};
use std::io;
use std::path::Path;

/// A principal that is being restored. It has a slot, and its saved keys still wait for memory.
struct SavedPrincipal<'a> {
    principal: PrincipalValue,
    own: OwnLimits,
    last_call_ms: u64,
    keys: SavedKeys<'a>,
    /// The number of parts of the saved keys that have been granted memory.
    parts: usize,
}

/// The state of a restore. It reads the saved principals up to twice: first to restore the live
/// ones, and then the expired ones.
struct Progress<'a> {
    /// Which principals are being restored now: the live ones or the expired ones.
    group: Group,
    /// Whether an expired principal was skipped while the live ones were restored. If so, the saved
    /// principals must be read a second time.
    has_skipped: bool,
    /// The names of the principals that have been read so far, to detect duplicates.
    names: HashSet<&'a str>,
    restored: Restored,
    /// Why the restore has stopped, if it has.
    error: SnapshotError,
}

/// The two groups of saved principals. A restore handles all live ones before the expired ones.
#[derive(PartialEq)]
enum Group {
    Live,
    /// Principals that have had no call for a window, and whose quota has refilled completely.
    Expired,
}

impl Engine {
    /// Creates an engine from a snapshot, and returns it with the counts of what was restored and
    /// what did not fit.
    ///
    /// The engine uses the snapshot's hash seed, not the config's. `now_ms` must come from the same
    /// clock as the times that the saved engine was given.
    ///
    /// Each principal keeps its own limits, and what is left of its quota. The defaults are those
    /// of `config`.
    ///
    /// # Errors
    /// Returns an error if the bytes are truncated or damaged, or have a format version that this
    /// library cannot read. In that case, create an empty engine with [`new`](Self::new), and keep
    /// the bytes if you may want them back. It is also an error if a limiter has saved the bytes,
    /// or if `config` has no room for the principals with their own limits.
    ///
    /// If the system has no memory for the engine, the process ends, as it does for any allocation
    /// in Rust. [`try_restore`](Self::try_restore) returns an error instead.
    ///
    /// # Examples
    /// ```
    /// use tollgate::{Config, Decision, Engine};
    ///
    /// let config = Config::builder().build()?;
    /// let engine = Engine::new(config.clone());
    /// let alice = engine.intern("alice", 0);
    /// assert_eq!(engine.track(&alice, 7, 0), Decision::Admitted);
    /// let snapshot = engine.snapshot(1_000);
    ///
    /// let (engine, restored) = Engine::restore(config, &snapshot, 2_000)?;
    /// assert_eq!(restored.principals, 1);
    /// assert_eq!(engine.track(&alice, 7, 2_000), Decision::Known);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn restore(config: Config, snapshot: &[u8], now_ms: u64) -> Result<(Self, Restored), SnapshotError> {
        // `Reader::new` verifies the checksum. So invalid contents come from another program that
        // writes this format.
        Self::from_reader(config, &mut Reader::new(snapshot)?, now_ms)
    }

    /// Creates an engine from a snapshot like [`restore`](Self::restore), but first checks that the
    /// system can provide the memory.
    ///
    /// # Errors
    /// Returns `OutOfMemory` if the system has too little memory, with a message that says how many
    /// bytes are needed, and for [`SnapshotError::NoRoomForLimits`]. Returns `InvalidData`, which
    /// wraps a [`SnapshotError`], if the snapshot is invalid.
    pub fn try_restore(config: Config, snapshot: &[u8], now_ms: u64) -> io::Result<(Self, Restored)> {
        let invalid = |error| match error {
            SnapshotError::NoRoomForLimits => io::Error::new(io::ErrorKind::OutOfMemory, error),
            _ => io::Error::new(io::ErrorKind::InvalidData, error),
        };
        let mut reader = Reader::new(snapshot).map_err(invalid)?;
        let bytes = max_bytes_to_restore(&config, reader.clone());
        if !can_allocate(bytes) {
            return Err(out_of_memory("a restore", bytes));
        }
        Self::from_reader(config, &mut reader, now_ms).map_err(invalid)
    }

    fn from_reader(
        config: Config,
        reader: &mut Reader<'_>,
        now_ms: u64,
    ) -> Result<(Self, Restored), SnapshotError> {
        let head = Head::read(reader).ok_or(SnapshotError::Damaged)?;
        if head.is_limiter.is_some_and(|is_limiter| is_limiter != config.has_only_tables) {
            return Err(SnapshotError::OtherType);
        }
        let mut engine = Self::new(config.with_seed(head.seed));
        engine.time.resume(head.taken_ms, head.lead_ms, now_ms);
        let mut progress = Progress {
            group: Group::Live,
            has_skipped: false,
            names: HashSet::new(),
            restored: Restored::default(),
            error: SnapshotError::Damaged,
        };
        engine.read_principals(reader, head, &mut progress).ok_or(progress.error)?;
        Ok((engine, progress.restored))
    }

    /// Restores all principals into this new engine. Returns `None` if the snapshot is invalid.
    // Not inlined, so that this stack frame and that of `Engine::new` are not needed at once.
    // tollgate.h promises that 16 kB of stack are enough.
    #[inline(never)]
    fn read_principals<'a>(
        &mut self,
        reader: &mut Reader<'a>,
        head: Head,
        progress: &mut Progress<'a>,
    ) -> Option<()> {
        let window = self.window(self.time.latest_ms());
        let mut second_reader = reader.clone();
        let live = self.read_group(reader, head, window, progress)?;
        if reader.version == 7 {
            let [_limits_bytes] = reader.numbers()?;
        }
        if !reader.rest.is_empty() {
            return None;
        }
        // An older snapshot does not say its type. A limiter puts each key into a table.
        let has_no_table = live.iter().all(|saved| !saved.keys.had_table);
        let is_of_engine =
            head.is_limiter.is_none() && has_no_table && live.iter().any(|saved| saved.keys.has_layers());
        if is_of_engine && self.config.has_only_tables {
            progress.error = SnapshotError::OtherType;
            return None;
        }
        self.fill_and_insert(live, head, window, &mut progress.restored)?;
        if progress.has_skipped {
            progress.group = Group::Expired;
            let expired = self.read_group(&mut second_reader, head, window, progress)?;
            self.fill_and_insert(expired, head, window, &mut progress.restored)?;
        }
        Some(())
    }

    /// Reads all saved principals, and returns the live or the expired ones, as `progress.group`
    /// says. Leaves out those that get no slot. Returns `None` if the snapshot is invalid.
    fn read_group<'a>(
        &self,
        reader: &mut Reader<'a>,
        head: Head,
        window: Window,
        progress: &mut Progress<'a>,
    ) -> Option<Vec<SavedPrincipal<'a>>> {
        let mut principals = Vec::new();
        reader.list(|reader| {
            principals.extend(self.read_principal(reader, head, window, progress)?);
            Some(())
        })?;
        Some(principals)
    }

    /// Restores as many of the principals' keys as fit into the free memory, and then adds the
    /// principals to the engine. Counts what is kept and what is left out in `restored`.
    fn fill_and_insert(
        &mut self,
        mut principals: Vec<SavedPrincipal<'_>>,
        head: Head,
        window: Window,
        restored: &mut Restored,
    ) -> Option<()> {
        distribute_memory(self.budget.limit - self.budget.used(), &mut principals);
        for SavedPrincipal { principal, keys, parts, .. } in &mut principals {
            let whole = keys.layers_in(*parts);
            restored.layers += whole as u64;
            restored.layers_left_out += (keys.layers() - whole) as u64;
            restored.leave_out_keys(keys.keys_beyond(*parts));
            principal.keys = keys.restore(*parts, head, window, &self.budget)?;
        }
        self.reserve_tables(&mut principals, window)?;
        for SavedPrincipal { mut principal, own, last_call_ms, .. } in principals {
            // Set the limits last, because a higher key limit grows the table into free memory.
            self.set_limits(&mut principal, own, window);
            self.registry.insert(principal, last_call_ms)?;
        }
        Some(())
    }

    /// Reserves the memory of the restored tables. If the saved capacities of all tables fit, each
    /// table gets its saved capacity back. Otherwise each gets only what its restored keys need.
    fn reserve_tables(&self, principals: &mut [SavedPrincipal<'_>], window: Window) -> Option<()> {
        let bytes_with_capacity = |saved: &SavedPrincipal<'_>| {
            let table = saved.principal.keys.table()?;
            Some(table.bytes(window) + saved.keys.table.resize_to_saved(table, window).extra_bytes)
        };
        let all_fit = self.budget.has_free(principals.iter().filter_map(bytes_with_capacity).sum());
        for SavedPrincipal { principal, keys, .. } in principals {
            if let Some(table) = &mut principal.keys.table {
                let resize =
                    if all_fit { keys.table.resize_to_saved(table, window) } else { table.same_size(window) };
                table.replace_reservation(resize, &self.budget, window)?;
            }
        }
        Some(())
    }

    /// Takes a slot and memory for a saved principal, and returns its empty value. Returns `None`
    /// if there is no room.
    fn place_saved(
        &self,
        name: &str,
        label: &[u8],
        own: OwnLimits,
        has_spare_slot: bool,
        prepaid_keys: u8,
    ) -> Option<PrincipalValue> {
        let label = if label.is_empty() { None } else { Some(Label::new(label, &self.budget)?) };
        let rows = if has_spare_slot { Rows::MainOrSpare } else { self.rows_for(own) };
        if own.any() && !self.limits.count_own(self.config.max_principals()) {
            return None;
        }
        let reserve = |bytes| self.reserve_without_eviction(bytes);
        let empty = self.registry.create(name, rows, prepaid_keys, &self.config, reserve);
        if own.any() && empty.is_none() {
            self.limits.uncount_own();
        }
        Some(PrincipalValue { label, ..empty? })
    }

    fn reserve_without_eviction(&self, bytes: u64) -> Option<NameMemory> {
        Some(NameMemory::new(self.names_budget.reserve(bytes)?, self.budget.reserve(bytes)?))
    }

    /// Reads one saved principal, and gives it a slot. Returns `None` if the snapshot is invalid,
    /// and `Some(None)` if the principal is skipped. That happens if it is live while the expired
    /// ones are being restored or the reverse, if it repeats a name, or if it gets no slot or
    /// memory.
    fn read_principal<'a>(
        &self,
        reader: &mut Reader<'a>,
        head: Head,
        window: Window,
        progress: &mut Progress<'a>,
    ) -> Option<Option<SavedPrincipal<'a>>> {
        let name = str::from_utf8(reader.slice::<1>()?.as_flattened()).ok()?;
        let is_overflow = reader.version < 8 && reader.flag()?;
        let label = if reader.version < 8 { &[] } else { reader.slice::<1>()?.as_flattened() };
        let has_own_key_limit = reader.version >= 8 && reader.flag()?;
        // A limiter's tenant always has a key limit.
        let max_key_limit = if self.config.has_only_tables { MAX_MEMORY_BYTES } else { u64::MAX };
        let key_limit = has_own_key_limit.then_some(reader.number_since(8)?.min(max_key_limit));
        let has_spare_slot = reader.version >= 5 && reader.flag()?;
        let [last_call_ms, known, admitted, throttled, re_recorded, ghost_hits] = reader.numbers()?;
        let (quota_state, has_own_quota) = QuotaState::read(
            reader,
            self.config.limiter_config(),
            self.config.default_quota(),
            head.taken_ms,
        )?;
        let own = OwnLimits { quota: has_own_quota.then(|| quota_state.quota()), key_limit };
        let is_idle = !window.is_live(last_call_ms);
        let keys = SavedKeys::read(reader, head, window, |keys| {
            PrincipalValue::prepaid_keys_for(keys, &self.config)
        })?;
        if is_overflow {
            // The keys of this principal belong to no name, so only its counters stay.
            if progress.group == Group::Live {
                self.known_of_dropped.store(known, Relaxed);
                let counts = [admitted, throttled, re_recorded, ghost_hits];
                self.dropped_counts.iter().zip(counts).for_each(|(sum, count)| sum.store(count, Relaxed));
                progress.restored.layers_left_out += keys.layers() as u64;
                progress.restored.leave_out_keys(keys.live_keys(window));
            }
            return Some(None);
        }
        let is_expired = is_idle && !own.any() && quota_state.is_full(window.now_ms);
        if is_expired != (progress.group == Group::Expired) {
            progress.has_skipped = true;
            return Some(None);
        }
        let Progress { names, restored, error, .. } = progress;
        // A principal is left out if it repeats a name, or gets no slot or memory.
        let create = || self.place_saved(name, label, own, has_spare_slot, keys.table.prepaid_keys);
        let Some(empty) = names.insert(name).then(create).flatten() else {
            if own.any() && reader.version >= 8 {
                *error = SnapshotError::NoRoomForLimits;
                return None;
            }
            restored.principals_left_out += u64::from(!is_expired);
            restored.layers_left_out += keys.layers() as u64;
            restored.leave_out_keys(keys.live_keys(window));
            return Some(None);
        };
        restored.principals += 1;
        self.registry.slot(empty.id)?.restore_known(known);
        empty.shared.throttled.store(throttled, Relaxed);
        empty.shared.re_recorded.store(re_recorded, Relaxed);
        empty.shared.ghost_hits.store(ghost_hits, Relaxed);
        let principal = PrincipalValue { quota_state, admitted, ..empty };
        Some(Some(SavedPrincipal { principal, own, last_call_ms, keys, parts: 0 }))
    }

    /// Returns what the engine remembers, as bytes for [`restore`](Self::restore).
    ///
    /// Other calls may run meanwhile. A key that they admit may or may not be in the snapshot. The
    /// bytes contain the engine's hash seed, so keep them secret.
    ///
    /// # Panics
    /// Panics if the system has no memory for the bytes. [`try_snapshot`](Self::try_snapshot) does
    /// not.
    #[must_use]
    pub fn snapshot(&self, now_ms: u64) -> Vec<u8> {
        self.try_snapshot(now_ms).unwrap_or_else(|error| panic!("{error}"))
    }

    /// Returns the same bytes as [`snapshot`](Self::snapshot), or an error if memory is short.
    ///
    /// # Errors
    /// Returns `OutOfMemory` if the system has no memory for the bytes.
    pub fn try_snapshot(&self, now_ms: u64) -> io::Result<Vec<u8>> {
        let (now_ms, lead_ms) = self.time.with_lead_at(now_ms);
        let window = self.window(now_ms);
        let max_bytes = self.budget.used();
        let mut writer = Writer::new(VERSION, max_bytes);
        Head {
            seed: self.config.seed(),
            taken_ms: now_ms,
            lead_ms,
            period_ms: window.period_ms,
            is_limiter: Some(self.config.has_only_tables),
        }
        .write(&mut writer);
        let mut handles: Vec<_> = self.registry.handles().filter(|&id| self.registry.is_listed(id)).collect();
        handles.sort_by_cached_key(|&id| self.view(id, |view| view.own_limits().any()) != Some(true));
        let principals = handles.into_iter().filter_map(|id| self.copy_of(id));
        let with_slots =
            principals.filter_map(|principal| Some((self.registry.slot(principal.id)?, principal)));
        writer.list(with_slots, |writer, (slot, principal)| {
            self.write_principal(writer, slot, &principal, window);
        });
        writer.finish().ok_or_else(|| out_of_memory("a snapshot", max_bytes))
    }

    /// Writes a snapshot to a file. To restore it, pass the result of
    /// [`read_file`](crate::snapshot::read_file) to [`restore`](Self::restore).
    ///
    /// Any number of threads may save at once. A save waits for this process's earlier saves to the
    /// path, and only then takes its snapshot, so the later one wins. The file is always whole, as
    /// [`write_file`](crate::snapshot::write_file) explains.
    ///
    /// # Errors
    /// Returns the error of the file system, or `OutOfMemory`.
    pub fn save(&self, path: impl AsRef<Path>, now_ms: u64) -> io::Result<()> {
        file::save(path.as_ref(), || self.try_snapshot(now_ms))
    }

    fn write_principal(
        &self,
        writer: &mut Writer,
        slot: SlotRef<'_>,
        principal: &PrincipalValue,
        window: Window,
    ) {
        writer.list(principal.name.bytes(), Writer::byte);
        writer.list(principal.label.iter().flat_map(|label| label.bytes.iter().copied()), Writer::byte);
        writer.byte(principal.has_own_key_limit.into());
        writer.numbers([principal.key_limit]);
        writer.byte((self.registry.rows_of(principal.id) == Rows::MainOrSpare).into());
        writer.numbers([slot.last_call_ms.load(Relaxed), principal.known(slot.known()), principal.admitted]);
        let shared = &principal.shared;
        writer.numbers([
            shared.throttled.load(Relaxed),
            shared.re_recorded.load(Relaxed),
            shared.ghost_hits.load(Relaxed),
        ]);
        principal.quota_state.write(writer, principal.has_own_quota, window.now_ms);
        principal.keys.write(writer, principal.prepaid_keys, window);
    }
}

/// Decides how many parts of each principal's keys fit into `free_bytes`, and stores that number in
/// its `parts`.
fn distribute_memory(mut free_bytes: u64, principals: &mut [SavedPrincipal<'_>]) {
    // Memory is handed out in rounds: the newest layer or table period of each principal, then the
    // next of each, and so on. The heap yields live parts first, then the earliest round, then the
    // principal with the fewest bytes so far.
    let priority = |saved: &SavedPrincipal<'_>, given: u64, index: usize| {
        Reverse((saved.keys.is_expired(saved.parts), saved.keys.layers_in(saved.parts), given, index))
    };
    let mut waiting: BinaryHeap<_> =
        principals.iter().enumerate().map(|(index, saved)| priority(saved, 0, index)).collect();
    while let Some(Reverse((_, _, given, index))) = waiting.pop() {
        let saved = &mut principals[index];
        if let Some(bytes) = saved.keys.bytes_of(saved.parts).filter(|&bytes| bytes <= free_bytes) {
            free_bytes -= bytes;
            saved.parts += 1;
            waiting.push(priority(saved, given + bytes, index));
        }
    }
}

/// Returns an upper estimate of the bytes that a restore allocates: the new engine, and the
/// temporary lists.
fn max_bytes_to_restore(config: &Config, mut reader: Reader<'_>) -> u64 {
    /// The estimated bytes of one principal during a restore, including its prepaid keys, its
    /// [`SavedPrincipal`], and the headers of its layers.
    const BYTES_PER_PRINCIPAL: u64 = 4096;
    let length = reader.rest.len() as u64;
    let saved_principals = Head::read(&mut reader).and_then(|_| reader.numbers()).map_or(0, |[count]| count);
    let slots = u64::from(config.max_principals());
    let slice_list_bytes = u64::from(config.layers() + 1) * (SLICES_PER_PERIOD * size_of::<u64>()) as u64;
    let principals = saved_principals.min(2 * slots) * (BYTES_PER_PRINCIPAL + slice_list_bytes);
    // A table takes up to a quarter more memory than its keys take in the snapshot.
    let keys = (length + length / 4).min(config.max_memory_bytes());
    BYTES_PER_ENGINE + config.bytes_of_slots(config.max_principals()) + principals + keys
}

#[cfg(all(test, not(tollgate_loom)))]
mod tests {
    use super::*;
    use std::time::Duration;
    use std::{fs, thread};

    /// A save waits behind an earlier one, and a limit is set meanwhile.
    #[test]
    fn a_save_takes_its_snapshot_when_its_turn_has_come() {
        let path = std::env::temp_dir().join(format!("tollgate-engine-save-{}", std::process::id()));
        let config = Config::builder().build().unwrap();
        let engine = Engine::new(config.clone());
        thread::scope(|scope| {
            let earlier_snapshot = || {
                scope.spawn(|| engine.save(&path, 0).unwrap());
                // This gives a save that does not wait the time to take its snapshot.
                thread::sleep(Duration::from_millis(100));
                engine.set_key_limit("blocked", Some(0), 0).unwrap();
                Ok([])
            };
            file::save(&path, earlier_snapshot).unwrap();
        });
        let (restored, _) = Engine::restore(config, &fs::read(&path).unwrap(), 0).unwrap();
        assert_eq!(restored.key_limit(&restored.intern("blocked", 0)), Some(0));
        fs::remove_file(&path).unwrap();
    }
}
