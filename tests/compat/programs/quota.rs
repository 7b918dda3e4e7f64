use tollgate::{KeyLimiter, Quota, Reason};

fn main() -> Result<(), tollgate::ConfigError> {
    // Each user may write to 100 new recipients per hour, and to 20 of them at once.
    let recipients = KeyLimiter::builder().quota(Quota::per_hour(100.0, 0.2)?).build()?;
    assert!((1..=20).all(|recipient| recipients.check("alice", recipient).is_ok()));
    let refused = recipients.check("alice", 21).unwrap_err();
    assert_eq!(refused.reason(), Reason::Quota);
    assert!(refused.retry_after().as_secs() <= 36);
    assert!(recipients.check("alice", 1).is_ok()); // an active key costs nothing
    Ok(())
}
