//! Uses what is new in the crate. Prints a line for each use: "+ use", or "- use" if the answer is
//! wrong.
use std::io;
use tollgate::{Config, Decision, Engine, Quota, Refusal, Restored};

macro_rules! used {
    ($it:expr) => {
        println!("{} {}", if $it { '+' } else { '-' }, stringify!($it).replace('\n', " "))
    };
}

fn is_plain<T: Copy + std::fmt::Debug + Eq + Send + Sync>(_: T) -> bool {
    true
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let config = || Config::builder().seed(7).default_key_limit(Some(1)).build();
    used!(config()?.memory_for_keys(6_000_u32, 1_000_u64) > 6_000_000_u64);
    let gate = Engine::new(config()?);
    let alice = gate.intern("alice", 1_000);
    let bob = gate.intern("bob", 1_000);
    let reasons = [Refusal::Quota, Refusal::KeyLimit, Refusal::Memory, Refusal::Overflow];
    used!(reasons.map(|reason| reason as u8) == [1, 2, 3, 4] && is_plain(Refusal::Quota));

    used!(gate.track(alice, 1, 1_000) == Decision::Admitted);
    used!(gate.refusal(alice, None, 2, 1_000) == Some(Refusal::KeyLimit));
    used!(gate.refusal(alice, Some(9_u64), 2, 1_000) == Some(Refusal::KeyLimit));
    used!(gate.refusal(alice, None, 1, 1_000).is_none());
    used!(gate.forget(alice, 1, 1_000) && !gate.forget(alice, 1, 1_000));
    used!(gate.track(alice, 2, 1_000) == Decision::Admitted);

    gate.set_key_limit("bob", Some(5), 1_000)?;
    gate.set_quota("bob", Some(Quota::per_hour(1.0, 1.0)?), 1_000)?;
    used!(gate.track(bob, 1, 1_000) == Decision::Admitted);
    used!(gate.refusal(bob, None, 2, 1_000) == Some(Refusal::Quota));
    used!(gate.refused_for_memory() == 0_u64);

    let snapshot: io::Result<Vec<u8>> = gate.try_snapshot(2_000);
    let restored: io::Result<(Engine, Restored)> = Engine::try_restore(config()?, &snapshot?, 2_000);
    let (gate, kept) = restored?;
    used!(kept.principals == 2 && gate.contains(gate.intern("alice", 2_000), 2, 2_000));
    used!(Engine::try_restore(config()?, b"no snapshot", 2_000).is_err());
    Ok(())
}
