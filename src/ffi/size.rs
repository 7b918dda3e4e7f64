//! Calculates how much memory a filter will take.

use super::boundary::write_output;
use super::config::tollgate_config;
use super::status::{attempt, tollgate_status};
use crate::FilterSize;
use std::ffi::c_char;

/// The calculated size of one principal's filter, which takes the IDs beyond its first 64.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct tollgate_filter_size {
    /// IDs for which one layer has room.
    pub layer_pids: u64,
    /// Size of one layer in bits.
    pub layer_bits: u64,
    /// Size of one layer in bytes.
    pub layer_bytes: u64,
    /// Layers held at once, including one expired layer that is kept to count ghosts.
    pub layers: u64,
    /// Size of all these layers in bytes.
    pub bytes: u64,
    /// The share of never-seen IDs that would be called Known with all layers full.
    pub false_positive_rate: f64,
}

impl From<FilterSize> for tollgate_filter_size {
    fn from(size: FilterSize) -> Self {
        Self {
            layer_pids: size.layer_pids,
            layer_bits: size.layer_bits,
            layer_bytes: size.layer_bytes,
            layers: size.layers,
            bytes: size.bytes,
            false_positive_rate: size.false_positive_rate,
        }
    }
}

/// Calculates the size of a filter that remembers `pids` IDs at once under these settings.
///
/// The IDs are expected to come evenly over a window. The settings are checked as in
/// tollgate_engine_new.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tollgate_config_size(
    config: *const tollgate_config,
    pids: u64,
    size: *mut tollgate_filter_size,
    error: *mut c_char,
    error_capacity: usize,
) -> tollgate_status {
    let calculate = |config: &tollgate_config| match config.builder().build() {
        Ok(config) => {
            // SAFETY: NULL or writable, by the caller's promise.
            tollgate_status::from_written(unsafe { write_output(size, config.size_of_filter(pids).into()) })
        }
        // SAFETY: NULL or writable, by the caller's promise.
        Err(refused) => unsafe { tollgate_status::OutOfRange.because(refused, error, error_capacity) },
    };
    // SAFETY: NULL or live, by the caller's promise.
    unsafe { attempt(config, calculate) }
}
