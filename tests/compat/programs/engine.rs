use tollgate::{Config, Decision, Engine, Quota};

fn main() -> Result<(), tollgate::ConfigError> {
    let config = Config::builder().default_quota(Some(Quota::per_hour(2.0, 1.0)?));
    let engine = Engine::new(config.build()?);
    let alice = engine.intern("alice", 0);
    for now_ms in [0, 7_200_000] {
        engine.sweep(now_ms);
        for producer_id in [1, 2, 3, 1] {
            match engine.track(&alice, producer_id, now_ms) {
                Decision::Throttled { .. } => print!("refused "),
                Decision::Known | Decision::Admitted => print!("passed "),
            }
        }
        println!("{:.0}/h", engine.stats(&alice, now_ms).rate_per_hour);
    }
    Ok(())
}
