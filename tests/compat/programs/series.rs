//! Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines.

fn main() -> std::io::Result<()> {
    let file = "series.tollgate";
    // A damaged file is an error, and stays as it is.
    let limiter = tollgate::KeyLimiter::builder().key_limit(1_000).restore_file(file)?;
    let mut passed = 0;
    let mut refused = 0;
    for line in std::io::stdin().lines() {
        let line = line?;
        let Some((tenant, series)) = line.split_once(' ') else { continue };
        match limiter.check(tenant, series) {
            Ok(()) => passed += 1,
            Err(_) => refused += 1,
        }
    }
    println!("{passed} passed, {refused} refused");
    limiter.save(file)
}
