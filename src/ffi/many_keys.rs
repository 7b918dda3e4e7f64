//! Gives a filter or a limiter many keys in one call.

use super::bloom_filter::tollgate_bloom_filter;
use super::boundary::{borrow_output_slice, borrow_slice, is_valid_length};
use super::key::tollgate_key;
use super::limiter::{
    FAULT, FAULTY_INSERTION, insertion, tollgate_insertion, tollgate_key_limiter, tollgate_verdict, verdict,
};
use super::status::{attempt, tollgate_status};
use crate::filter::many::Operation;
use crate::{AsKey, Key, Refused};
use std::mem::MaybeUninit;

/// A key that was found valid, and whose bytes live as long as the call.
#[repr(transparent)]
struct ValidKey(tollgate_key);

impl AsKey for ValidKey {
    #[inline]
    fn as_key(&self) -> Key<'_> {
        // SAFETY: `answer_all` makes these only of readable keys, and lends them for one call.
        unsafe { self.0.read() }.expect("the key is valid")
    }
}

/// The places of a caller's array that have no answer yet.
struct Places<'a, T>(&'a mut [MaybeUninit<T>]);

impl<T> Places<'_, T> {
    #[inline]
    fn write(&mut self, answers: impl ExactSizeIterator<Item = T>) {
        let next = self.0.split_off_mut(..answers.len()).expect("each key has a place");
        for (place, answer) in next.iter_mut().zip(answers) {
            place.write(answer);
        }
    }
}

/// Checks the arguments, and lets `answer` write the answers. Each key that gets none gets
/// `on_failure`, so that a caller who ignores the status reads no old answers.
///
/// # Safety
/// `object` is NULL or live. `keys` is NULL or `count` readable keys. `answers` is NULL or `count`
/// writable values, apart from the keys' bytes.
unsafe fn answer_all<O, T: Copy>(
    object: *const O,
    keys: *const tollgate_key,
    count: usize,
    answers: *mut T,
    on_failure: T,
    answer: impl FnOnce(&O, &[ValidKey], &mut Places<'_, T>) -> tollgate_status,
) -> tollgate_status {
    if !is_valid_length::<tollgate_key>(count) || overlap(keys, answers, count) {
        return tollgate_status::OutOfRange;
    }
    // SAFETY: this function's own contract.
    let Some(mut places) = unsafe { borrow_output_slice(answers, count) }.map(Places) else {
        return tollgate_status::NullPointer;
    };
    let check_and_answer = |object: &O| {
        // SAFETY: this function's own contract, and a `ValidKey` has the layout of a key.
        match unsafe { borrow_slice(keys.cast::<ValidKey>(), count) } {
            Ok(keys) if keys.iter().fold(true, |all, key| all & key.0.is_valid()) => {
                answer(object, keys, &mut places)
            }
            _ => tollgate_status::NullPointer,
        }
    };
    // SAFETY: this function's own contract.
    let status = unsafe { attempt(object, check_and_answer) };
    places.0.fill(MaybeUninit::new(on_failure));
    status
}

/// An answer would turn a key into a wild pointer.
fn overlap<T>(keys: *const tollgate_key, answers: *mut T, count: usize) -> bool {
    if keys.is_null() || answers.is_null() {
        return false;
    }
    keys.addr() < answers.wrapping_add(count).addr() && answers.addr() < keys.wrapping_add(count).addr()
}

/// After a failure no key counts as seen, so that a caller drops nothing as a duplicate.
///
/// # Safety
/// As for [`answer_all`].
unsafe fn apply(
    operation: Operation,
    filter: *const tollgate_bloom_filter,
    keys: *const tollgate_key,
    count: usize,
    answers: *mut bool,
) -> tollgate_status {
    let on_failure = matches!(operation, Operation::Insert);
    // SAFETY: this function's own contract.
    unsafe {
        answer_all(filter, keys, count, answers, on_failure, |filter, keys, places| {
            filter.0.apply(operation, keys.iter(), None, |answers| places.write(answers.iter().copied()));
            tollgate_status::Ok
        })
    }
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

/// Inserts a tenant's keys into a limiter, and writes what `convert` makes of each answer.
///
/// # Safety
/// As for [`answer_all`], and `tenant` is readable.
unsafe fn insert_all<T: Copy>(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    keys: *const tollgate_key,
    count: usize,
    answers: *mut T,
    on_failure: T,
    convert: impl Fn(Result<bool, Refused>) -> T,
) -> tollgate_status {
    // SAFETY: this function's own contract.
    unsafe {
        answer_all(limiter, keys, count, answers, on_failure, |limiter, keys, places| {
            let Some(tenant) = tenant.read() else { return tollgate_status::NullPointer };
            let take = |answers: &[_]| places.write(answers.iter().copied().map(&convert));
            limiter.0.insert_each(tenant, keys.iter(), None, take);
            tollgate_status::Ok
        })
    }
}

/// Does one tollgate_key_limiter_check for each of a tenant's `count` keys, in their order, and
/// writes as many verdicts. The keys share the work of a call, and their cache misses overlap.
/// Calls of other threads may come between two keys.
///
/// For NULL, and if the tenant or any key is invalid, it checks nothing, allows each key with
/// TOLLGATE_VERDICT_REASON_FAULT, and returns TOLLGATE_STATUS_NULL_POINTER. If the arrays overlap
/// or cannot be that long, it only returns TOLLGATE_STATUS_OUT_OF_RANGE.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_check_many(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    keys: *const tollgate_key,
    count: usize,
    verdicts: *mut tollgate_verdict,
) -> tollgate_status {
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe { insert_all(limiter, tenant, keys, count, verdicts, FAULT, |answer| verdict(answer.map(drop))) }
}

/// Does one tollgate_key_limiter_insert for each of a tenant's `count` keys, in their order, and
/// writes as many answers. It works and fails like tollgate_key_limiter_check_many.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_key_limiter_insert_many(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    keys: *const tollgate_key,
    count: usize,
    insertions: *mut tollgate_insertion,
) -> tollgate_status {
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe { insert_all(limiter, tenant, keys, count, insertions, FAULTY_INSERTION, insertion) }
}
