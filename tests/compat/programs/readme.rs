use std::time::Duration;

fn main() -> Result<(), tollgate::ConfigError> {
    let seen = tollgate::LayeredBloomFilter::new(1_000_000, Duration::from_hours(1), 0.001)?;
    if seen.insert("order-17") { /* it is new within the hour */ }
    Ok(())
}
