//! Principals: how to get and free them, their names and their sources.

use super::boundary::{
    borrow, borrow_output_slice, borrow_str, catch_panic, drop_raw, into_raw, write_c_str, write_output,
};
use super::engine::{ask, tollgate_engine, tollgate_principal};
use super::status::{attempt, attempt_at, tollgate_status};
use crate::Engine;
use std::ffi::c_char;

/// Gets the principal with this name. Free it with tollgate_principal_free.
///
/// The principal takes a place in the engine only with its first key. So to read its statistics
/// creates nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_intern(
    engine: *const tollgate_engine,
    name: *const c_char,
    name_length: usize,
    now_ms: u64,
    principal: *mut *mut tollgate_principal,
) -> tollgate_status {
    let intern = |engine: &tollgate_engine| {
        // SAFETY: NULL or readable, by the caller's promise.
        match unsafe { borrow_str(name, name_length) } {
            _ if principal.is_null() => tollgate_status::NullPointer,
            Ok(name) => {
                let interned = into_raw(tollgate_principal(engine.0.intern(name, now_ms)));
                // SAFETY: not NULL, so writable by the caller's promise.
                tollgate_status::from_written(unsafe { write_output(principal, interned) })
            }
            Err(problem) => problem.into(),
        }
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt_at(engine, now_ms, intern) }
}

/// Frees a principal. The engine keeps its keys and limits. NULL does nothing.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_principal_free(principal: *mut tollgate_principal) {
    // SAFETY: the caller hands over what tollgate_intern or tollgate_list_principals gave.
    catch_panic((), || unsafe { drop_raw(principal) });
}

/// Returns true if the principal has a place in the engine: it has brought a key or got a limit of
/// its own, and no sweep has dropped it since. Returns false for NULL. This is far faster than
/// tollgate_read_stats.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_has_place(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
) -> bool {
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { ask(engine, principal, false, Engine::has_place) }
}

/// Lists all principals that have a place in the engine. Free each with tollgate_principal_free.
///
/// `count` gets their number. If that is larger than `capacity`, `principals` gets none, so call
/// again with more room. `principals` may be NULL if `capacity` is 0.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_list_principals(
    engine: *const tollgate_engine,
    principals: *mut *mut tollgate_principal,
    capacity: usize,
    count: *mut usize,
) -> tollgate_status {
    let list = |engine: &tollgate_engine| {
        if count.is_null() {
            return tollgate_status::NullPointer;
        }
        // SAFETY: NULL or `capacity` writable pointers that nobody else uses now, by the caller's
        // promise.
        let Some(places) = (unsafe { borrow_output_slice(principals, capacity) }) else {
            return tollgate_status::NullPointer;
        };
        let mut all = Vec::new();
        engine.0.for_each_principal(|principal| all.push(principal));
        let found = all.len();
        for (place, principal) in places.get_mut(..found).unwrap_or_default().iter_mut().zip(all) {
            place.write(into_raw(tollgate_principal(principal)));
        }
        // SAFETY: not NULL, so writable by the caller's promise.
        tollgate_status::from_written(unsafe { write_output(count, found) })
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(engine, list) }
}

/// How many new IDs a source brought to its principal recently.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct tollgate_source {
    /// The number that tollgate_track_from was given.
    pub source: u64,
    /// New IDs that were admitted recently. The count falls to 1/e in the time in which the
    /// quota's burst refills.
    pub new_pids: f64,
}

/// Lists the sources that brought most of a principal's new IDs, the heaviest first.
///
/// `sources` gets at most `capacity` of them, and `count` their number, which is at most 64.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_list_sources(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    now_ms: u64,
    sources: *mut tollgate_source,
    capacity: usize,
    count: *mut usize,
) -> tollgate_status {
    let list = |engine: &tollgate_engine| {
        if count.is_null() {
            return tollgate_status::NullPointer;
        }
        // SAFETY: NULL or `capacity` writable structs that nobody else uses now, by the caller's
        // promise.
        let Some(places) = (unsafe { borrow_output_slice(sources, capacity) }) else {
            return tollgate_status::NullPointer;
        };
        // SAFETY: NULL or live, by the caller's promise.
        let Some(principal) = (unsafe { borrow(principal) }) else { return tollgate_status::NullPointer };
        let held = engine.0.sources(&principal.0, now_ms);
        for (place, held) in places.iter_mut().zip(&held) {
            place.write(tollgate_source { source: held.source, new_pids: held.new_ids });
        }
        // SAFETY: not NULL, so writable by the caller's promise.
        tollgate_status::from_written(unsafe { write_output(count, held.len()) })
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt_at(engine, now_ms, list) }
}

/// Writes the name of a principal into `name`. The text is terminated, and cut at a character if it
/// doesn't fit. The length of the whole name in bytes goes into `length`, which may be NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_principal_name(
    principal: *const tollgate_principal,
    name: *mut c_char,
    capacity: usize,
    length: *mut usize,
) -> tollgate_status {
    let read = |principal: &tollgate_principal| {
        let held = principal.0.name();
        // SAFETY: NULL or writable, by the caller's promise. NULL leaves that output out.
        unsafe {
            write_c_str(name, capacity, held);
            let _ = write_output(length, held.len());
        }
        tollgate_status::Ok
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(principal, read) }
}
