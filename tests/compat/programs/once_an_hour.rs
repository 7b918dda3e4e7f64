fn main() -> Result<(), tollgate::ConfigError> {
    let sent = tollgate::LayeredBloomFilter::new(10_000, std::time::Duration::from_secs(3600), 0.001)?;
    let is_due = |alert| !sent.contains(alert) && sent.insert(alert);
    assert!(is_due("disk full"));
    assert!(!is_due("disk full")); // due again in 60 to 80 minutes
    Ok(())
}
