//! Calculates the memory that an engine needs so that each principal can reach its key limit.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::keys::table;
use super::principal::PrincipalValue;
use crate::config::{BYTES_PER_ENGINE, Config, MIN_MEMORY_BYTES};

/// The length of the longest name that [`Config::memory_for_keys`] allows for, in bytes.
const MAX_NAME_BYTES: u64 = 64;
/// The extra bytes for calls that enlarge the same hash table of keys at the same time. Each of
/// them briefly reserves memory, although only one keeps it.
const BYTES_FOR_GROWTH: u64 = 256 << 10;

impl Config {
    /// Returns the `max_memory_bytes` that an engine needs for `principals` principals with `keys`
    /// active keys each. It assumes a key limit of `keys`, and a `max_principals` of `principals`.
    ///
    /// The result allows for principal names of up to 64 bytes. It does not include the memory for
    /// further principals with limits of their own, or for the counters of
    /// [`Engine::track_from`](crate::Engine::track_from).
    ///
    /// # Examples
    /// ```
    /// let config = tollgate::Config::builder().build()?;
    /// assert!(config.memory_for_keys(6_000, 1_000) < 64 << 20);
    /// assert!(config.memory_for_keys(1, 20_000_000) > 64 << 20);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[must_use]
    pub fn memory_for_keys(&self, principals: u32, keys: u64) -> u64 {
        let slots = self.bytes_of_slots(principals);
        let principals = u64::from(principals);
        let names = principals
            * (PrincipalValue::bytes_for("", PrincipalValue::prepaid_keys_for(keys, self), self)
                + MAX_NAME_BYTES);
        let tables = principals.saturating_mul(table::max_bytes(keys, self.window()));
        let all = tables.saturating_add(BYTES_PER_ENGINE + slots + names + BYTES_FOR_GROWTH);
        // Names may take half of the memory.
        all.max(2 * names).max(MIN_MEMORY_BYTES)
    }
}
