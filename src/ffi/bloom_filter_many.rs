//! Gives a filter many keys in one call.

use super::bloom_filter::tollgate_bloom_filter;
use super::boundary::{borrow_output_slice, borrow_slice, is_valid_length};
use super::key::tollgate_key;
use super::status::{attempt, tollgate_status};
use crate::filter::many::Operation;
use std::mem::MaybeUninit;

/// After a failure no key counts as seen, so that a caller who ignores the status drops nothing as
/// a duplicate.
///
/// # Safety
/// `filter` is NULL or live. `keys` is NULL or `count` readable keys. `answers` is NULL or `count`
/// writable values, apart from the keys' bytes.
unsafe fn apply(
    operation: Operation,
    filter: *const tollgate_bloom_filter,
    keys: *const tollgate_key,
    count: usize,
    answers: *mut bool,
) -> tollgate_status {
    if !is_valid_length::<tollgate_key>(count) || overlap(keys, answers, count) {
        return tollgate_status::OutOfRange;
    }
    // SAFETY: this function's own contract.
    let Some(places) = (unsafe { borrow_output_slice(answers, count) }) else {
        return tollgate_status::NullPointer;
    };
    places.fill(MaybeUninit::new(matches!(operation, Operation::Insert)));
    let answer_all = |filter: &tollgate_bloom_filter| {
        // SAFETY: this function's own contract.
        let Ok(keys) = (unsafe { borrow_slice(keys, count) }) else { return tollgate_status::NullPointer };
        // SAFETY: this function's own contract.
        let keys = keys.iter().map(|key| unsafe { key.read() });
        if keys.clone().any(|key| key.is_none()) {
            return tollgate_status::NullPointer;
        }
        let mut places = places.iter_mut();
        filter.0.apply(operation, keys.flatten(), None, |answers| {
            for (&answer, place) in answers.iter().zip(&mut places) {
                place.write(answer);
            }
        });
        tollgate_status::Ok
    };
    // SAFETY: this function's own contract.
    unsafe { attempt(filter, answer_all) }
}

/// An answer would turn a key into a wild pointer.
fn overlap(keys: *const tollgate_key, answers: *mut bool, count: usize) -> bool {
    if keys.is_null() || answers.is_null() {
        return false;
    }
    keys.addr() < answers.wrapping_add(count).addr() && answers.addr() < keys.wrapping_add(count).addr()
}

/// Does one tollgate_bloom_filter_insert for each of `count` keys, in their order, and writes as
/// many answers. The keys share the work of a call, and their cache misses overlap.
///
/// For NULL, and if any key is invalid, it inserts nothing, calls each key new, and returns
/// TOLLGATE_STATUS_NULL_POINTER. If the arrays overlap or cannot be that long, it only returns
/// TOLLGATE_STATUS_OUT_OF_RANGE.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_insert_many(
    filter: *const tollgate_bloom_filter,
    keys: *const tollgate_key,
    count: usize,
    are_new: *mut bool,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { apply(Operation::Insert, filter, keys, count, are_new) }
}

/// Writes the answer of tollgate_bloom_filter_contains for each of `count` keys. It fails like
/// tollgate_bloom_filter_insert_many, but writes false in place of true.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_bloom_filter_contains_many(
    filter: *const tollgate_bloom_filter,
    keys: *const tollgate_key,
    count: usize,
    are_contained: *mut bool,
) -> tollgate_status {
    // SAFETY: passed on from the caller.
    unsafe { apply(Operation::Contains, filter, keys, count, are_contained) }
}
