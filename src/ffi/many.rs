//! Decides about many keys in one call.

use super::boundary::{borrow, borrow_output_slice, borrow_slice, is_valid_length};
use super::engine::{tollgate_engine, tollgate_principal};
use super::packed::KIND_FAULT;
use super::status::{attempt, tollgate_status};
use crate::{Decision, Engine, Principal};
use std::mem::MaybeUninit;

/// Keys in one call of the engine. Their decisions wait on the caller's stack, which may be small.
const CHUNK: usize = 128;

/// The two arrays of a caller. They may be the same, so only one of them is borrowed at a time.
struct Arrays {
    keys: *const u64,
    decisions: *mut u64,
    count: usize,
    /// Decisions that were written so far.
    decided: usize,
}

impl Arrays {
    /// Returns `true` if a decision would overwrite a key other than its own.
    fn overlap_partly(&self) -> bool {
        let distance = self.keys.addr().abs_diff(self.decisions.addr());
        distance != 0 && distance / size_of::<u64>() < self.count
    }

    /// Decides about all keys, chunk by chunk.
    ///
    /// # Safety
    /// `keys` is NULL or `count` readable words. `decisions` is NULL or `count` writable words.
    unsafe fn decide(&mut self, track: impl Fn(&[u64], &mut [Decision])) -> tollgate_status {
        if self.count > 0 && (self.keys.is_null() || self.decisions.is_null()) {
            return tollgate_status::NullPointer;
        }
        if !is_valid_length::<u64>(self.count) || self.overlap_partly() {
            return tollgate_status::OutOfRange;
        }
        let mut buffer = [Decision::Known; CHUNK];
        while self.decided < self.count {
            let length = CHUNK.min(self.count - self.decided);
            let answers = &mut buffer[..length];
            // SAFETY: within the array, by this function's contract. The borrow ends with `track`.
            match unsafe { borrow_slice(self.keys.wrapping_add(self.decided), length) } {
                Ok(keys) => track(keys, answers),
                Err(problem) => return problem.into(),
            }
            // SAFETY: this function's own contract.
            let places = unsafe { self.undecided() };
            for (place, answer) in places.iter_mut().zip(answers) {
                place.write(answer.pack());
            }
            self.decided += length;
        }
        tollgate_status::Ok
    }

    /// Returns the places that have no decision yet, or none if the array is not usable.
    ///
    /// # Safety
    /// `decisions` is NULL or `count` writable words, and no key is borrowed.
    unsafe fn undecided(&mut self) -> &mut [MaybeUninit<u64>] {
        // SAFETY: this function's own contract.
        let all = unsafe { borrow_output_slice(self.decisions, self.count) }.unwrap_or_default();
        all.get_mut(self.decided..).unwrap_or_default()
    }
}

/// Makes a call with many keys. Each key that could not be decided gets a Fault, so that a caller
/// who ignores the status reads no old decisions.
///
/// # Safety
/// `engine` and `principal` are NULL or live. The arrays are as [`Arrays::decide`] asks.
unsafe fn track_all(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    mut arrays: Arrays,
    track: impl Fn(&Engine, &Principal, &[u64], &mut [Decision]),
) -> tollgate_status {
    let decide = |engine: &tollgate_engine| {
        // SAFETY: this function's own contract.
        let Some(principal) = (unsafe { borrow(principal) }) else { return tollgate_status::NullPointer };
        // SAFETY: this function's own contract.
        unsafe { arrays.decide(|keys, answers| track(&engine.0, &principal.0, keys, answers)) }
    };
    // SAFETY: this function's own contract.
    let status = unsafe { attempt(engine, decide) };
    // SAFETY: this function's own contract.
    unsafe { arrays.undecided() }.fill(MaybeUninit::new(KIND_FAULT));
    status
}

/// Decides about `count` keys of one principal, and writes a packed decision for each.
///
/// The answers are those of one tollgate_track for each key, in order, but they come faster.
/// `decisions` may be the same array as `keys`. If the two overlap in any other way, or no array
/// can be that long, returns TOLLGATE_STATUS_OUT_OF_RANGE. Both may be NULL if `count` is 0.
///
/// After a failure, each key that was not decided has a packed Fault, if `decisions` is an array.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_track_many(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    keys: *const u64,
    count: usize,
    now_ms: u64,
    decisions: *mut u64,
) -> tollgate_status {
    let arrays = Arrays { keys, decisions, count, decided: 0 };
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe {
        track_all(engine, principal, arrays, |engine, principal, keys, answers| {
            engine.track_many(principal, keys, now_ms, answers);
        })
    }
}

/// Does the same as tollgate_track_many for keys that all come from one source. The answers are
/// those of tollgate_track_from.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_track_many_from(
    engine: *const tollgate_engine,
    principal: *const tollgate_principal,
    source: u64,
    keys: *const u64,
    count: usize,
    now_ms: u64,
    decisions: *mut u64,
) -> tollgate_status {
    let arrays = Arrays { keys, decisions, count, decided: 0 };
    let track = |engine: &Engine, principal: &Principal, keys: &[u64], answers: &mut [Decision]| {
        engine.track_many_from(principal, source, keys, now_ms, answers);
    };
    // SAFETY: NULL, live, readable or writable, by the caller's promise.
    unsafe { track_all(engine, principal, arrays, track) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Config;

    #[test]
    fn after_a_panic_the_decided_keys_keep_their_answers_and_the_others_get_a_fault() {
        let engine = tollgate_engine(Engine::new(Config::builder().seed(1).build().unwrap()));
        let alice = tollgate_principal(engine.0.intern("alice", 0));
        let mut words: Vec<u64> = (0..3 * CHUNK as u64).collect();
        let both = words.as_mut_ptr();
        let arrays = Arrays { keys: both, decisions: both, count: words.len(), decided: 0 };
        let track = |_: &Engine, _: &Principal, keys: &[u64], answers: &mut [Decision]| {
            assert_eq!(keys[0], 0, "expected by this test");
            answers.fill(Decision::Admitted);
        };
        // SAFETY: both objects are live, and `both` points to `count` words.
        let status = unsafe { track_all(&raw const engine, &raw const alice, arrays, track) };
        assert_eq!(status, tollgate_status::Fault);
        assert_eq!(words[..CHUNK], [Decision::Admitted.pack(); CHUNK]);
        assert_eq!(words[CHUNK..], [KIND_FAULT; 2 * CHUNK]);
    }
}
