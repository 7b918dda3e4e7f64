//! The limiter that a careful user would write: a DashMap with a map of keys for each tenant.
//!
//! It has an exact key limit, a quota, expiry and a time to retry. But each call takes a lock, idle
//! tenants stay, and its memory has no bound.

use crate::clock::{WINDOW, since};
use dashmap::{DashMap, mapref::one::RefMut};
use foldhash::fast::RandomState as FastHash;
use std::collections::HashMap;
use std::time::Instant;

const WINDOW_MS: u64 = WINDOW.as_millis() as u64;

#[derive(Default)]
struct Tenant {
    /// Each with the millisecond of its expiry.
    keys: HashMap<u64, u64, FastHash>,
    /// No key expires earlier. Without this, each refusal would scan all keys.
    next_expiry_ms: u64,
    /// When the token bucket is full again.
    full_ms: u64,
}

pub struct MapOfMaps {
    tenants: DashMap<String, Tenant, FastHash>,
    key_limit: usize,
    token_ms: u64,
    start: Instant,
}

impl MapOfMaps {
    /// A tenant may have so many `keys`, and as many new ones in a window.
    pub fn new(tenants: u32, keys: u32) -> Self {
        Self {
            tenants: DashMap::with_capacity_and_hasher(tenants as usize, FastHash::default()),
            key_limit: keys as usize,
            token_ms: WINDOW_MS / u64::from(keys),
            start: Instant::now(),
        }
    }

    /// The error is the time to wait.
    #[inline]
    pub fn check(&self, name: &str, key: u64) -> Result<(), u64> {
        let now_ms = since(self.start).as_millis() as u64;
        self.decide(&mut self.lock(name), key, now_ms)
    }

    /// Reads the clock and takes the lock once for all keys. So the call holds up each tenant that
    /// shares the lock.
    pub fn check_many(&self, name: &str, keys: impl Iterator<Item = u64>) -> Vec<Result<(), u64>> {
        let now_ms = since(self.start).as_millis() as u64;
        let mut tenant = self.lock(name);
        keys.map(|key| self.decide(&mut tenant, key, now_ms)).collect()
    }

    #[inline]
    fn lock(&self, name: &str) -> RefMut<'_, String, Tenant> {
        self.tenants.get_mut(name).unwrap_or_else(|| self.tenants.entry(name.to_owned()).or_default())
    }

    #[inline]
    fn decide(&self, tenant: &mut Tenant, key: u64, now_ms: u64) -> Result<(), u64> {
        let renewed_ms = now_ms + WINDOW_MS;
        if let Some(expiry_ms) = tenant.keys.get_mut(&key).filter(|expiry_ms| now_ms < **expiry_ms) {
            *expiry_ms = renewed_ms;
            return Ok(());
        }
        if tenant.next_expiry_ms <= now_ms {
            tenant.keys.retain(|_, expiry_ms| now_ms < *expiry_ms);
            tenant.next_expiry_ms = tenant.keys.values().copied().min().unwrap_or(renewed_ms);
        }
        let full_ms = tenant.full_ms.max(now_ms) + self.token_ms;
        let mut wait_ms = full_ms.saturating_sub(renewed_ms);
        if tenant.keys.len() >= self.key_limit {
            wait_ms = wait_ms.max(tenant.next_expiry_ms - now_ms);
        }
        if wait_ms > 0 {
            return Err(wait_ms);
        }
        tenant.full_ms = full_ms;
        tenant.keys.insert(key, renewed_ms);
        Ok(())
    }
}
