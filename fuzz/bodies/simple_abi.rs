//! Makes random calls of the filter's and the limiter's C functions. Settings, keys and the clock
//! take any value. If the settings are refused, the calls get NULL.
//!
//! Both types draw their own hash seed, so each check holds for every seed.

use super::input::Input;
use std::ffi::c_void;
use std::ptr::{null, null_mut};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tollgate::ffi::exported::tollgate_status::{Damaged, Full, NullPointer, Ok, OutOfRange};
use tollgate::ffi::exported::tollgate_verdict_reason::{Fault, KeyLimit, Memory, Quota, TooManyTenants};
use tollgate::ffi::exported::*;

/// Runs the calls that `data` stands for, on a filter and on a limiter. Returns whether both could
/// be created.
pub fn simple_abi(data: &[u8]) -> bool {
    let had_filter = use_filter(&mut Input(data));
    let had_limiter = use_limiter(&mut Input(data));
    had_filter && had_limiter
}

#[derive(Default)]
struct Clock(AtomicU64);

impl Clock {
    /// Mostly a little time passes. Sometimes the clock jumps, forwards or back.
    fn change(&self, input: &mut Input<'_>) {
        let now_ms = match input.byte() {
            0..=250 => self.0.load(Relaxed).saturating_add(50 * u64::from(input.byte())),
            _ => input.some_number(),
        };
        self.0.store(now_ms, Relaxed);
    }

    fn context(&self) -> *mut c_void {
        (&raw const *self).cast_mut().cast()
    }

    unsafe extern "C" fn read(context: *mut c_void) -> u64 {
        // SAFETY: the pointer came from `context`, and a clock outlives its filter or limiter.
        unsafe { &*context.cast::<Self>() }.0.load(Relaxed)
    }
}

/// A key or a tenant, and whether it is valid.
fn some_key(input: &mut Input<'_>) -> (tollgate_key, bool) {
    match input.byte() {
        0..=199 => (tollgate_integer(u64::from(input.byte() % 8)), true),
        200..=239 => (tollgate_integer(input.some_number()), true),
        240..=247 => {
            let bytes = input.bytes();
            (tollgate_bytes(bytes.as_ptr().cast(), bytes.len()), true)
        }
        _ => (tollgate_bytes(null(), 1), false),
    }
}

/// Restores a snapshot whole or cut short, and frees it. Returns NULL if it was cut.
///
/// # Safety
/// `snapshot` is live, and this is its last use.
unsafe fn restore_from<T>(
    snapshot: *mut tollgate_snapshot,
    input: &mut Input<'_>,
    restore: impl FnOnce(*const u8, usize, *mut *mut T) -> tollgate_status,
) -> *mut T {
    let mut length = 0;
    // SAFETY: this function's own contract.
    let bytes = unsafe { tollgate_snapshot_bytes(snapshot, &raw mut length) };
    let kept = if input.byte() < 128 { length } else { input.number() as usize % length };
    let mut restored = null_mut();
    let status = restore(bytes, kept, &raw mut restored);
    assert_eq!(status, if kept == length { Ok } else { Damaged });
    assert_eq!(status == Ok, !restored.is_null());
    // SAFETY: this function's own contract.
    unsafe { tollgate_snapshot_free(snapshot) };
    restored
}

fn use_filter(input: &mut Input<'_>) -> bool {
    let clock = Clock::default();
    let read: tollgate_clock = Some(Clock::read);
    let context = clock.context();
    let window_ms = input.some_number().saturating_mul(1000);
    let limit = 1 + (u64::from(input.byte()) << 14);
    let keys = input.some_number();
    let rate = input.double() / 512.0;
    let mut filter = null_mut();
    // SAFETY: the filter is NULL or live, and is freed before its clock. Keys refer to the input.
    unsafe {
        let made = &raw mut filter;
        let status =
            tollgate_bloom_filter_new_with(keys, window_ms, rate, limit, read, context, made, null_mut(), 0);
        assert_eq!(status, if filter.is_null() { OutOfRange } else { Ok });
        while !input.is_empty() {
            match input.byte() {
                0..=63 => clock.change(input),
                64..=79 => insert_many(filter, input),
                80..=87 if !filter.is_null() => {
                    let snapshot = tollgate_bloom_filter_snapshot_new(filter);
                    let restored = restore_from(snapshot, input, |bytes, length, made| {
                        tollgate_bloom_filter_restore(
                            keys,
                            window_ms,
                            rate,
                            limit,
                            read,
                            context,
                            bytes,
                            length,
                            made,
                            null_mut(),
                            0,
                        )
                    });
                    if !restored.is_null() {
                        tollgate_bloom_filter_free(filter);
                        filter = restored;
                    }
                }
                _ => insert(filter, input),
            }
            assert!(tollgate_bloom_filter_memory_bytes(filter) <= limit);
        }
        tollgate_bloom_filter_free(filter);
        status == Ok
    }
}

unsafe fn insert(filter: *const tollgate_bloom_filter, input: &mut Input<'_>) {
    let (key, is_valid) = some_key(input);
    // SAFETY: as in use_filter.
    unsafe {
        let is_new = tollgate_bloom_filter_insert(filter, key);
        let is_contained = tollgate_bloom_filter_contains(filter, key);
        if filter.is_null() || !is_valid {
            assert!(is_new && !is_contained, "a fault must drop nothing as a duplicate");
        } else if tollgate_bloom_filter_lost_keys(filter) == 0 {
            assert!(is_contained && !tollgate_bloom_filter_insert(filter, key), "a false negative");
        }
    }
}

unsafe fn insert_many(filter: *const tollgate_bloom_filter, input: &mut Input<'_>) {
    let first = input.some_number();
    let mut keys: Vec<_> =
        (0..input.byte()).map(|n| tollgate_integer(first.wrapping_add(n.into()))).collect();
    let (last, is_valid) = some_key(input);
    keys.push(last);
    let mut are_new = vec![false; keys.len()];
    let mut are_contained = vec![true; keys.len()];
    let wanted = if filter.is_null() || !is_valid { NullPointer } else { Ok };
    // SAFETY: as in use_filter; the three arrays have the same length.
    unsafe {
        let inserted =
            tollgate_bloom_filter_insert_many(filter, keys.as_ptr(), keys.len(), are_new.as_mut_ptr());
        let asked = tollgate_bloom_filter_contains_many(
            filter,
            keys.as_ptr(),
            keys.len(),
            are_contained.as_mut_ptr(),
        );
        assert_eq!((inserted, asked), (wanted, wanted));
        if wanted != Ok {
            assert!(!are_new.contains(&false) && !are_contained.contains(&true));
        } else if tollgate_bloom_filter_lost_keys(filter) == 0 {
            assert!(!are_contained.contains(&false), "a false negative");
        }
    }
}

unsafe fn check_many(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    keys: &[tollgate_key],
    is_valid: bool,
) {
    let unset =
        tollgate_verdict { allowed: false, reason: tollgate_verdict_reason::Fault, retry_after_ms: 0 };
    let mut verdicts = vec![unset; keys.len()];
    // SAFETY: as in use_limiter; the two arrays have the same length.
    unsafe {
        let status = tollgate_key_limiter_check_many(
            limiter,
            tenant,
            keys.as_ptr(),
            keys.len(),
            verdicts.as_mut_ptr(),
        );
        assert_eq!(status, if limiter.is_null() || !is_valid { NullPointer } else { Ok });
        for (&key, verdict) in keys.iter().zip(verdicts) {
            assert_eq!(verdict.allowed, status != Ok || tollgate_key_limiter_is_active(limiter, tenant, key));
        }
    }
}

fn use_limiter(input: &mut Input<'_>) -> bool {
    let clock = Clock::default();
    let window_ms = input.some_number().saturating_mul(1000);
    let limit = u64::from(input.byte()) << 14;
    let config = tollgate_key_limiter_config_new();
    let mut limiter = null_mut();
    // SAFETY: the limiter is NULL or live, and is freed before its clock. Keys refer to the input.
    unsafe {
        tollgate_key_limiter_config_set_clock(config, Some(Clock::read), clock.context());
        tollgate_key_limiter_config_set_window_ms(config, window_ms);
        tollgate_key_limiter_config_set_max_memory_bytes(config, limit);
        tollgate_key_limiter_config_set_max_tenants(config, u32::from(input.byte() % 16));
        tollgate_key_limiter_config_set_key_limit(config, input.some_number());
        tollgate_key_limiter_config_set_quota(config, input.double(), input.double(), null_mut(), 0);
        let status = tollgate_key_limiter_new(config, &raw mut limiter, null_mut(), 0);
        assert_eq!(status, if limiter.is_null() { OutOfRange } else { Ok });
        while !input.is_empty() {
            match input.byte() {
                0..=63 => clock.change(input),
                64..=95 => change_limits(limiter, input),
                96..=103 if !limiter.is_null() => {
                    let snapshot = tollgate_key_limiter_snapshot_new(limiter);
                    let restored = restore_from(snapshot, input, |bytes, length, made| {
                        tollgate_key_limiter_restore(config, bytes, length, made, null_mut(), 0)
                    });
                    if !restored.is_null() {
                        tollgate_key_limiter_free(limiter);
                        limiter = restored;
                    }
                }
                104..=111 => {
                    // Enough keys to need a table.
                    let (tenant, is_valid) = some_key(input);
                    let keys: Vec<_> = (0..input.byte()).map(|key| tollgate_integer(key.into())).collect();
                    check_many(limiter, tenant, &keys, is_valid);
                }
                byte => {
                    let (tenant, is_tenant_valid) = some_key(input);
                    let (key, is_key_valid) = some_key(input);
                    let is_active = check(limiter, tenant, key, is_tenant_valid && is_key_valid);
                    assert_eq!(tollgate_key_limiter_is_active(limiter, tenant, key), is_active);
                    if byte >= 224 {
                        assert_eq!(tollgate_key_limiter_forget(limiter, tenant, key), is_active);
                    }
                }
            }
            assert!(tollgate_key_limiter_memory_bytes(limiter) <= limit);
        }
        tollgate_key_limiter_free(limiter);
        tollgate_key_limiter_config_free(config);
        status == Ok
    }
}

/// Returns whether the key is active now.
unsafe fn check(
    limiter: *const tollgate_key_limiter,
    tenant: tollgate_key,
    key: tollgate_key,
    are_valid: bool,
) -> bool {
    // SAFETY: as in use_limiter.
    unsafe {
        let refused_before = tollgate_key_limiter_refused_for_room(limiter);
        let verdict = tollgate_key_limiter_check(limiter, tenant, key);
        assert_eq!(verdict.reason == Fault, limiter.is_null() || !are_valid, "{verdict:?}");
        assert_eq!(verdict.allowed, verdict.retry_after_ms == 0, "{verdict:?}");
        match verdict.reason {
            Quota | KeyLimit => assert_eq!(tollgate_key_limiter_remaining(limiter, tenant), 0, "{verdict:?}"),
            Memory | TooManyTenants => {
                assert_eq!(tollgate_key_limiter_refused_for_room(limiter), refused_before + 1);
            }
            _ => assert_eq!(tollgate_key_limiter_check(limiter, tenant, key), verdict, "it passes again"),
        }
        verdict.allowed && verdict.reason != Fault
    }
}

unsafe fn change_limits(limiter: *const tollgate_key_limiter, input: &mut Input<'_>) {
    let (tenant, is_valid) = some_key(input);
    let call = input.byte() % 9;
    let names_tenant = call <= 5;
    // SAFETY: as in use_limiter.
    let status = unsafe {
        match call {
            0 => tollgate_key_limiter_set_key_limit(limiter, tenant, input.some_number(), null_mut(), 0),
            1 => {
                tollgate_key_limiter_set_quota(limiter, tenant, input.double(), input.double(), null_mut(), 0)
            }
            2 => tollgate_key_limiter_set_unlimited(limiter, tenant, null_mut(), 0),
            3 => tollgate_key_limiter_clear_key_limit(limiter, tenant),
            4 => tollgate_key_limiter_clear_quota(limiter, tenant),
            5 => tollgate_key_limiter_reset(limiter, tenant),
            6 => tollgate_key_limiter_set_default_key_limit(limiter, input.some_number()),
            7 => {
                tollgate_key_limiter_set_default_quota(limiter, input.double(), input.double(), null_mut(), 0)
            }
            _ => tollgate_key_limiter_clear_default_quota(limiter),
        }
    };
    if limiter.is_null() || (names_tenant && !is_valid) {
        assert_eq!(status, NullPointer);
    } else {
        std::assert_matches!(status, Ok | OutOfRange | Full);
    }
}
