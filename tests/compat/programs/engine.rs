use std::hash::{BuildHasher, RandomState};
use tollgate::{Config, Decision, Engine, Quota};

fn main() -> Result<(), tollgate::ConfigError> {
    let config = Config::builder().default_quota(Some(Quota::per_hour(2.0, 1.0)?)).monotonic_clock(true);
    let engine = Engine::new(config.seed(RandomState::new().hash_one(0)).build()?);
    let mut alice = engine.intern("alice", 0);
    for now_ms in [0, 7_200_000] {
        engine.sweep(now_ms);
        for producer_id in [1, 2, 3, 1] {
            loop {
                match engine.track(alice, producer_id, now_ms) {
                    Decision::Stale => alice = engine.intern("alice", now_ms),
                    Decision::Throttled { .. } => break print!("refused "),
                    Decision::Known | Decision::Admitted => break print!("passed "),
                }
            }
        }
        if let Some(stats) = engine.stats(alice, now_ms) {
            println!("{:.0}/h", stats.rate_per_hour);
        }
    }
    Ok(())
}
