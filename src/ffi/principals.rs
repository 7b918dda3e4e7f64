//! Lists principals, their sources and their names.

use super::boundary::{borrow_output_slice, write_c_str, write_output};
use super::engine::tollgate_engine;
use super::status::{attempt, tollgate_status};
use crate::PrincipalId;
use std::os::raw::c_char;

/// Lists the handles of all principals, except the overflow principal.
///
/// `principals` gets at most `capacity` handles, and `count` the number of principals. If that is
/// larger than `capacity`, call again with more room. `principals` may be NULL if `capacity` is 0.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_list_principals(
    engine: *const tollgate_engine,
    principals: *mut u32,
    capacity: usize,
    count: *mut usize,
) -> tollgate_status {
    let list = |engine: &tollgate_engine| {
        if count.is_null() {
            return tollgate_status::NullPointer;
        }
        // SAFETY: NULL or `capacity` writable numbers that nobody else uses now, by the caller's
        // promise.
        let Some(places) = (unsafe { borrow_output_slice(principals, capacity) }) else {
            return tollgate_status::NullPointer;
        };
        let mut held = 0;
        engine.0.for_each_principal(|id, _| {
            if let Some(place) = places.get_mut(held) {
                place.write(id.raw());
            }
            held += 1;
        });
        // SAFETY: not NULL, so writable by the caller's promise.
        tollgate_status::from_written(unsafe { write_output(count, held) })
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
    principal: u32,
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
        let Some(held) = engine.0.sources(PrincipalId::from_raw(principal), now_ms) else {
            return tollgate_status::Stale;
        };
        for (place, held) in places.iter_mut().zip(&held) {
            place.write(tollgate_source { source: held.source, new_pids: held.new_ids });
        }
        // SAFETY: not NULL, so writable by the caller's promise.
        tollgate_status::from_written(unsafe { write_output(count, held.len()) })
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(engine, list) }
}

/// Writes the name of a principal into `name`. The text is terminated, and cut at a character if it
/// doesn't fit. The length of the whole name in bytes goes into `length`, which may be NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_principal_name(
    engine: *const tollgate_engine,
    principal: u32,
    name: *mut c_char,
    capacity: usize,
    length: *mut usize,
) -> tollgate_status {
    let read = |engine: &tollgate_engine| {
        let Some(held) = engine.0.name(PrincipalId::from_raw(principal)) else {
            return tollgate_status::Stale;
        };
        // SAFETY: NULL or writable, by the caller's promise. NULL leaves that output out.
        unsafe {
            write_c_str(name, capacity, &held);
            let _ = write_output(length, held.len());
        }
        tollgate_status::Ok
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(engine, read) }
}
