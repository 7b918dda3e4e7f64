//! Uses what is new in the crate. Prints a line for each use: "+ use", or "- use" if the answer is
//! wrong.
use tollgate::{Config, Decision, Engine, Pinned, Quota};

macro_rules! used {
    ($it:expr) => {
        println!("{} {}", if $it { '+' } else { '-' }, stringify!($it).replace('\n', " "))
    };
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let config = Config::builder().seed(7).default_key_limit(Some(2)).monotonic_clock(true).build()?;
    used!(config.default_key_limit() == Some(2_u64) && config.monotonic_clock());
    let gate = Engine::new(config);
    let alice = gate.intern("alice", 1_000);
    let bob = gate.intern("bob", 1_000);
    used!(gate.key_of(b"a key") == 2832980885504960113_u64);

    let mut decisions = [Decision::Stale; 3];
    gate.track_many(alice, &[1, 2, 3], 1_000, &mut decisions);
    used!(matches!(decisions, [Decision::Admitted, Decision::Admitted, Decision::Throttled { .. }]));
    gate.set_key_limit("alice", Some(3), 1_000)?;
    used!(gate.key_limit(alice) == Some(3_u64));
    gate.track_many_from(alice, 9, &[1, 2, 3], 1_000, &mut decisions);
    used!(decisions == [Decision::Known, Decision::Known, Decision::Admitted]);
    gate.clear_key_limit("alice", 1_000);
    used!(gate.key_limit(alice) == Some(2));
    gate.set_default_key_limit(None, 1_000);
    used!(gate.key_limit(alice).is_none());

    let mut pinned: Pinned<'_> = gate.pin(alice, 1_000);
    used!(pinned.track(1) == Decision::Known && pinned.track_from(9, 4) == Decision::Admitted);
    drop(pinned);

    gate.set_quota("bob", Some(Quota::per_hour(1.0, 1.0)?), 1_000)?;
    used!(gate.wait_ms(bob, 0, 1_000) == Some(0_u64) && gate.wait_ms(bob, 5, 1_000) > Some(0));
    used!(gate.wait_ms_from(bob, 9, 0, 1_000) == Some(0_u64));
    Ok(())
}
