fn main() -> Result<(), tollgate::ConfigError> {
    let window = std::time::Duration::from_hours(1);
    let seen = tollgate::LayeredBloomFilter::new(1_000_000, window, 0.001)?; // keys, false-positive rate
    assert!(seen.insert("order-17")); // new
    assert!(seen.contains("order-17"));
    assert_eq!(seen.insert_many(["a", "b", "a"]), [true, true, false]);
    Ok(())
}
