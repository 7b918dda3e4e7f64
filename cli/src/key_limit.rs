//! `tollgate size --keys`: the settings that the library needs for T tenants of N active keys.

use serde::Serialize;
use tollgate::Config;

use crate::options::refused;
use crate::report::{Report, Table};
use crate::text::{bytes, count, thousands};

/// These are the fields of the JSON output.
#[derive(Serialize)]
pub struct Needs {
    key_limit: u64,
    max_principals: u32,
    max_memory_bytes: u64,
}

impl Needs {
    pub fn new(tenants: u32, keys: u64) -> Result<Self, String> {
        // Nothing is hashed here.
        let defaults = Config::builder().seed(0);
        let max_memory_bytes =
            defaults.clone().build().map_err(|e| refused(&e))?.memory_for_keys(tenants, keys);
        let fitting = defaults.max_principals(tenants).max_memory_bytes(max_memory_bytes).build();
        fitting.map_err(|e| format!("these keys do not fit into one engine: {e}"))?;
        Ok(Self { key_limit: keys, max_principals: tenants, max_memory_bytes })
    }

    pub fn report(&self) -> Report {
        let mut report = Report::new("Memory of a key limit");
        let tenants = count(self.max_principals.into(), "tenant");
        report.paragraph(format!(
            "Settings of the library for {tenants} of {}",
            count(self.key_limit, "active key")
        ));
        let memory =
            format!("{} ({})", thousands(self.max_memory_bytes), bytes(self.max_memory_bytes as f64));
        report.table(Table::facts([
            ("max_principals", thousands(self.max_principals.into())),
            ("max_memory_bytes", memory),
        ]));
        report
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_settings_are_valid_or_the_error_says_why() {
        for (tenants, keys) in [(1, 0), (20_000, 3), (1_000_000, 1_000), (1, 20_000_000)] {
            let needs = Needs::new(tenants, keys).unwrap();
            assert!(needs.max_memory_bytes > 8 * u64::from(tenants) * keys);
        }
        let error = Needs::new(1_000_000, u64::MAX).err().unwrap();
        assert!(error.starts_with("these keys do not fit into one engine: max_memory_bytes"), "{error}");
    }
}
