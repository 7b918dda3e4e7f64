fn main() -> Result<(), tollgate::ConfigError> {
    let series = tollgate::KeyLimiter::builder().key_limit(1).build()?;
    assert!(series.check("acme", "cpu").is_ok());
    assert!(series.check("acme", "disk").is_err()); // with reason() and retry_after()
    assert!(series.check("acme", "cpu").is_ok());
    Ok(())
}
