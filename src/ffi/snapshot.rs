//! Saves what an engine remembers to memory or a file, and restores it.

use super::boundary::{
    borrow, borrow_slice, borrow_str, call_or, catch_panic, drop_raw, into_raw, write_output,
};
use super::config::tollgate_config;
use super::engine::tollgate_engine;
use super::saved::save_to;
use super::status::{attempt, tollgate_status};
use crate::Engine;
use crate::file::{self, Stamp};
use crate::snapshot::{Restored, read_snapshot_file};
use std::ffi::c_char;
use std::fmt::Display;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::ptr;

/// What an engine, a filter or a limiter remembered at one moment, as bytes. It never changes, so
/// any number of threads may read it.
pub struct tollgate_snapshot {
    bytes: Vec<u8>,
    stamp: Stamp,
}

/// Takes a snapshot with `take`, and gives it to the caller. Returns NULL if that fails.
pub(super) fn give_snapshot(take: impl FnOnce() -> io::Result<Vec<u8>>) -> *mut tollgate_snapshot {
    let stamp = Stamp::new();
    take().map_or(ptr::null_mut(), |bytes| into_raw(tollgate_snapshot { bytes, stamp }))
}

/// What a restore kept, and what it left out.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default)]
pub struct tollgate_restored {
    /// Principals that were restored.
    pub principals: u64,
    /// Layers that were restored. Under a key limit, the keys of a layer period count as one.
    pub layers: u64,
    /// Live principals that were left out, because of max_principals or for lack of memory.
    pub principals_left_out: u64,
    /// Layers that were left out, because they have expired under the new window or for lack of
    /// memory.
    pub layers_left_out: u64,
    /// Active keys that were left out, with their principal or for lack of memory. They are new
    /// again. The count is exact under a key limit, and an estimate for keys in Bloom filters.
    pub keys_left_out: u64,
}

impl From<Restored> for tollgate_restored {
    fn from(restored: Restored) -> Self {
        Self {
            principals: restored.principals,
            layers: restored.layers,
            principals_left_out: restored.principals_left_out,
            layers_left_out: restored.layers_left_out,
            keys_left_out: restored.keys_left_out,
        }
    }
}

/// Takes a snapshot of what an engine remembers. Free it with tollgate_snapshot_free.
///
/// Calls may go on. An ID that is admitted meanwhile may or may not be in the snapshot. The
/// snapshot holds the hash seed, so keep it secret. Returns NULL for NULL, if the system has no
/// memory for it, or after an internal error.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_snapshot_new(
    engine: *const tollgate_engine,
    now_ms: u64,
) -> *mut tollgate_snapshot {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { call_or(engine, ptr::null_mut(), |engine| give_snapshot(|| engine.0.try_snapshot(now_ms))) }
}

/// Frees a snapshot. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_snapshot_free(snapshot: *mut tollgate_snapshot) {
    // SAFETY: the caller hands over what tollgate_snapshot_new gave.
    catch_panic((), || unsafe { drop_raw(snapshot) });
}

/// Returns the bytes of a snapshot, which are valid until it is freed, or NULL for NULL. Their
/// number goes into `length`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_snapshot_bytes(
    snapshot: *const tollgate_snapshot,
    length: *mut usize,
) -> *const u8 {
    catch_panic(ptr::null(), || {
        // SAFETY: NULL or live, by the caller's promise.
        let held = unsafe { borrow(snapshot) };
        // SAFETY: NULL or writable, by the caller's promise.
        let written = unsafe { write_output(length, held.map_or(0, |snapshot| snapshot.bytes.len())) };
        held.filter(|_| written).map_or(ptr::null(), |snapshot| snapshot.bytes.as_ptr())
    })
}

/// Writes a snapshot into a file, in place of an older one.
///
/// The file is always whole, whoever else writes to it and whenever a writer is killed. If this
/// process has written a newer snapshot to the path, returns TOLLGATE_STATUS_IO, and that one
/// stays. The _save functions never fail for this reason.
///
/// After TOLLGATE_STATUS_IO the error text says why. The old file is unchanged then, unless only
/// the sync of its folder failed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_snapshot_write(
    snapshot: *const tollgate_snapshot,
    path: *const c_char,
    path_length: usize,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let write = |snapshot: &tollgate_snapshot| {
        // SAFETY: NULL or readable, by the caller's promise.
        let path = match unsafe { borrow_str(path, path_length) } {
            Ok(path) => path,
            Err(problem) => return problem.into(),
        };
        match file::save_held(Path::new(path), &snapshot.bytes, &snapshot.stamp) {
            Ok(()) => tollgate_status::Ok,
            Err(failed) => {
                let why = format!("{path}: {failed}");
                // SAFETY: NULL or writable, by the caller's promise.
                unsafe { tollgate_status::Io.because(why, error, error_capacity) }
            }
        }
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(snapshot, write) }
}

/// Takes a snapshot and writes it into a file, like tollgate_snapshot_write. Of two saves to one
/// path, the later one wins. Returns TOLLGATE_STATUS_FULL if the system has no memory for it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_engine_save(
    engine: *const tollgate_engine,
    path: *const c_char,
    path_length: usize,
    now_ms: u64,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe {
        attempt(engine, |engine| {
            save_to(|path| engine.0.save(path, now_ms), path, path_length, error, error_capacity)
        })
    }
}

/// Where a restore's results go.
struct Outputs {
    engine: *mut *mut tollgate_engine,
    restored: *mut tollgate_restored,
    error: *mut c_char,
    error_capacity: usize,
}

impl Outputs {
    /// # Safety
    /// `config` is NULL or live; each output is NULL or writable.
    unsafe fn restore(
        &self,
        config: *const tollgate_config,
        snapshot: &[u8],
        now_ms: u64,
    ) -> tollgate_status {
        // SAFETY: this function's own contract.
        let Some(config) = (unsafe { borrow(config) }) else {
            return tollgate_status::NullPointer;
        };
        if self.engine.is_null() {
            return tollgate_status::NullPointer;
        }
        let config = match Engine::check_time(now_ms).and_then(|()| config.builder().build()) {
            Ok(config) => config,
            // SAFETY: this function's own contract.
            Err(refused) => return unsafe { self.refuse(tollgate_status::OutOfRange, refused) },
        };
        match Engine::try_restore(config, snapshot, now_ms) {
            Ok((engine, restored)) => {
                // SAFETY: this function's own contract. NULL leaves that output out.
                let _ = unsafe { write_output(self.restored, restored.into()) };
                // SAFETY: not NULL, so writable by this function's contract.
                tollgate_status::from_written(unsafe {
                    write_output(self.engine, into_raw(tollgate_engine(engine)))
                })
            }
            Err(refused) => {
                let is_full = refused.kind() == ErrorKind::OutOfMemory;
                let status = if is_full { tollgate_status::Full } else { tollgate_status::Damaged };
                // SAFETY: this function's own contract.
                unsafe { self.refuse(status, refused) }
            }
        }
    }

    /// # Safety
    /// `error` is NULL or writable.
    unsafe fn refuse(&self, status: tollgate_status, why: impl Display) -> tollgate_status {
        // SAFETY: this function's own contract.
        unsafe { status.because(why, self.error, self.error_capacity) }
    }
}

/// Creates an engine that knows what a snapshot holds, for what is left of the window.
///
/// `now_ms` is by the clock of the engine that made the snapshot. The settings may differ from that
/// engine's. What no longer fits is left out and counted in `restored`, which may be NULL. Each
/// principal keeps its own limits.
///
/// If the bytes are damaged, returns TOLLGATE_STATUS_DAMAGED, and the error text says why. In that
/// case, create an empty engine with tollgate_engine_new. If the system has no memory for the
/// engine, or the settings no room for those limits, returns TOLLGATE_STATUS_FULL.
/// Free the engine with tollgate_engine_free.
#[allow(clippy::too_many_arguments, reason = "C has no slices and no results: two of them take four")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_engine_restore(
    config: *const tollgate_config,
    snapshot: *const u8,
    length: usize,
    now_ms: u64,
    engine: *mut *mut tollgate_engine,
    restored: *mut tollgate_restored,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        let outputs = Outputs { engine, restored, error, error_capacity };
        // SAFETY: NULL or readable, by the caller's promise.
        match unsafe { borrow_slice(snapshot, length) } {
            // SAFETY: NULL, live or writable, by the caller's promise.
            Ok(snapshot) => unsafe { outputs.restore(config, snapshot, now_ms) },
            Err(problem) => problem.into(),
        }
    })
}

/// Creates an engine from a file that tollgate_engine_save wrote. This is like
/// tollgate_engine_restore, but returns TOLLGATE_STATUS_IO if the file can't be read.
#[allow(clippy::too_many_arguments, reason = "C has no strings and no results: two of them take four")]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_engine_restore_file(
    config: *const tollgate_config,
    path: *const c_char,
    path_length: usize,
    now_ms: u64,
    engine: *mut *mut tollgate_engine,
    restored: *mut tollgate_restored,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    catch_panic(tollgate_status::Fault, || {
        let outputs = Outputs { engine, restored, error, error_capacity };
        // SAFETY: NULL or readable, by the caller's promise.
        let path = match unsafe { borrow_str(path, path_length) } {
            Ok(path) => path,
            Err(problem) => return problem.into(),
        };
        match read_snapshot_file(Path::new(path)) {
            // SAFETY: NULL, live or writable, by the caller's promise.
            Ok(snapshot) => unsafe { outputs.restore(config, &snapshot, now_ms) },
            // SAFETY: NULL or writable, by the caller's promise.
            Err(failed) => unsafe { outputs.refuse(tollgate_status::Io, format!("{path}: {failed}")) },
        }
    })
}
