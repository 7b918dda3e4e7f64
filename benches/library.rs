//! Measures the single calls that docs/engine.md makes: by name, and under a key limit. Each key
//! is a call of its own, so papaya is pinned for each. common/turns.rs has the method.

mod common;

use common::turns::{Results, compare, drawn_from, key_count, take_turns};
use common::{Gate, Random, STRANGERS, roomy, sleep_in_other_threads};
use foldhash::fast::RandomState as FastHash;
use std::hint::black_box;
use tollgate::{Decision, Engine, Principal, Quota, Touch};

const KEY_LIMIT: u64 = 1_000;

/// 10,000 principals with four keys each.
struct Users {
    engine: Engine,
    names: Vec<String>,
    principals: Vec<Principal>,
    /// Each key with the number of its principal.
    keys: Vec<(u32, u64)>,
    exact: papaya::HashMap<(u32, u64), u64, FastHash>,
}

impl Users {
    fn new() -> Self {
        let engine = Gate::new(roomy().max_principals(10_001).default_key_limit(Some(KEY_LIMIT))).engine;
        let names: Vec<_> = (0..10_000).map(|user| format!("user-{user}")).collect();
        let mut random = Random(7);
        let mut keys = Vec::new();
        let principals: Vec<_> = names.iter().map(|name| engine.intern(name, 0)).collect();
        for (user, id) in (0..).zip(&principals) {
            for _ in 0..4 {
                let key = random.below(1 << 40);
                assert_eq!(engine.track(id, key, 0), Decision::Admitted);
                keys.push((user, key));
            }
        }
        assert_eq!(engine.totals(0).overflow_interns, 0);
        // In a loop of its own, so that papaya's entries lie side by side. Between the engine's
        // principals they would take far more cache lines and pages.
        let exact = papaya::HashMap::with_capacity_and_hasher(2 * keys.len(), FastHash::default());
        keys.iter().for_each(|&key| _ = exact.pin().insert(key, 0));
        Self { engine, names, principals, keys, exact }
    }
}

fn by_handle() -> Results {
    let Users { engine, principals, keys, exact, .. } = Users::new();
    let is_known = |(user, key)| engine.track(&principals[user as usize], key, 0) == Decision::Known;
    let is_in_map = |key| exact.pin().contains_key(&key);
    take_turns(
        "by_handle",
        &drawn_from(&keys),
        &mut [
            ("single", &mut |keys| keys.iter().for_each(|&key| assert!(is_known(black_box(key))))),
            ("papaya", &mut |keys| keys.iter().for_each(|&key| assert!(is_in_map(black_box(key))))),
        ],
    )
}

/// The peer has one map for the names, and one for the keys.
fn by_name() -> Results {
    let Users { engine, names, keys, exact, .. } = Users::new();
    let ids = papaya::HashMap::with_capacity_and_hasher(2 * names.len(), FastHash::default());
    names.iter().zip(0..).for_each(|(name, user)| _ = ids.pin().insert(name.clone(), user));
    let is_known =
        |(user, key)| engine.track(&engine.intern(&names[user as usize], 0), key, 0) == Decision::Known;
    let is_in_map = |(user, key)| {
        let id = *ids.pin().get(&names[user as usize]).unwrap();
        exact.pin().contains_key(&(id, key))
    };
    take_turns(
        "by_name",
        &drawn_from(&keys),
        &mut [
            ("single", &mut |keys| keys.iter().for_each(|&key| assert!(is_known(black_box(key))))),
            ("papaya", &mut |keys| keys.iter().for_each(|&key| assert!(is_in_map(black_box(key))))),
        ],
    )
}

/// A tenant at its limit: its own keys, and a flood of others.
fn at_the_limit() -> Results {
    let mut gate = Gate::new(roomy().default_key_limit(Some(KEY_LIMIT)));
    // With this room, papaya is several times as fast as in a map that has grown by itself.
    let exact = papaya::HashMap::with_capacity_and_hasher(4 * KEY_LIMIT as usize, FastHash::default());
    for key in 0..KEY_LIMIT {
        gate.now += 1;
        assert_eq!(gate.track(key), Decision::Admitted);
        exact.pin().insert(key, gate.now);
    }
    let is_in_map = |key| exact.pin().contains_key(&black_box(key));
    let is_in_engine = |key| gate.engine.contains(&gate.alice, black_box(key), gate.now);
    let is_refused = |key| matches!(gate.track(black_box(key)), Decision::Throttled { .. });
    let mut results = take_turns(
        "known_at_limit",
        &drawn_from(&(0..KEY_LIMIT).collect::<Vec<_>>()),
        &mut [
            ("single", &mut |keys| keys.iter().for_each(|&key| gate.known(black_box(key)))),
            ("papaya", &mut |keys| keys.iter().for_each(|&key| assert!(is_in_map(key)))),
        ],
    );
    results.extend(take_turns(
        "refused_at_limit",
        &(STRANGERS..).take(key_count()).collect::<Vec<_>>(),
        &mut [
            ("single", &mut |keys| keys.iter().for_each(|&key| assert!(is_refused(key)))),
            ("contains", &mut |keys| keys.iter().for_each(|&key| assert!(!is_in_engine(key)))),
            ("papaya", &mut |keys| keys.iter().for_each(|&key| assert!(!is_in_map(key)))),
        ],
    ));
    results
}

/// A logout and a login, for 1,000 users with three sessions each.
fn login() -> Results {
    const USERS: u64 = 1_000;
    const SESSIONS: u64 = 3 * USERS;
    let engine = Gate::new(roomy().default_key_limit(Some(4))).engine;
    let ids: Vec<_> = (0..USERS).map(|user| engine.intern(&format!("user-{user}"), 0)).collect();
    let owner = |session: u64| &ids[(session % USERS) as usize];
    (0..SESSIONS)
        .for_each(|session| assert_eq!(engine.track(owner(session), session, 0), Decision::Admitted));
    let exact = papaya::HashMap::with_hasher(FastHash::default());
    (0..SESSIONS).for_each(|session| _ = exact.pin().insert(session, 0_u64));
    let mut ours = |oldest: &[u64]| {
        for &session in oldest {
            assert!(engine.forget(owner(session), session, 0));
            assert_eq!(engine.track(owner(session), session + SESSIONS, 0), Decision::Admitted);
        }
    };
    let mut theirs = |oldest: &[u64]| {
        for &session in oldest {
            assert!(exact.pin().remove(&session).is_some());
            assert!(exact.pin().insert(session + SESSIONS, 0).is_none());
        }
    };
    let oldest: Vec<_> = (0..key_count() as u64 / 4).collect();
    let (alone, beside) = oldest.split_at(oldest.len() * 2 / 3);
    let mut results = take_turns("login", alone, &mut [("single", &mut ours), ("papaya", &mut theirs)]);
    sleep_in_other_threads(100);
    results.extend(take_turns(
        "login_beside_sleepers",
        beside,
        &mut [("single", &mut ours), ("papaya", &mut theirs)],
    ));
    results
}

/// The agent's call: `touch`, and `track_from` for a new key. 100 users have seven sources each.
fn broker(sleepers: usize) -> Results {
    const USERS: u64 = 100;
    let engine = Gate::new(roomy().default_quota(Quota::per_hour(10_000.0, 1.0).ok())).engine;
    let ids: Vec<_> = (0..USERS).map(|user| engine.intern(&format!("user-{user}"), 0)).collect();
    let call = |key: u64| {
        let id = &ids[(key % USERS) as usize];
        match engine.touch(id, key, 0) {
            Touch::New => engine.track_from(id, key % 7, key, 0),
            Touch::Known => Decision::Known,
        }
    };
    let measure = |name, first_key: u64, is_right: fn(Decision) -> bool| {
        let keys: Vec<_> = (first_key..).take(1 << 17).collect();
        let mut handle = |keys: &[u64]| keys.iter().for_each(|&key| assert!(is_right(call(key))));
        take_turns(&format!("broker/{sleepers}"), &keys, &mut [(name, &mut handle)])
    };
    sleep_in_other_threads(sleepers);
    // A few of the new and the refused keys are false positives.
    let new = measure("new", 0, |decision| matches!(decision, Decision::Admitted | Decision::Known));
    let known = measure("known", 0, |decision| decision == Decision::Known);
    engine.set_default_quota(Quota::per_hour(1.0, 1.0).ok(), 0);
    (STRANGERS - 20 * USERS..STRANGERS).for_each(|key| _ = call(key));
    let refused = measure("refused", STRANGERS, |decision| decision != Decision::Admitted);
    [new, known, refused].concat()
}

/// The same call for new keys of a single user, on one thread and on two. A time is for one key of
/// either thread.
fn broker_threads() -> Results {
    let keys = key_count() as u64 / 16;
    let nanoseconds = |threads: usize| {
        let engine = Gate::new(roomy().default_quota(Quota::per_hour(10.0 * keys as f64, 1.0).ok())).engine;
        let id = &engine.intern("alice", 0);
        let add_keys = |thread: usize| {
            for key in thread as u64 * keys..(thread as u64 + 1) * keys {
                if engine.touch(id, key, 0) == Touch::New {
                    assert!(matches!(
                        engine.track_from(id, key % 7, key, 0),
                        Decision::Admitted | Decision::Known
                    ));
                }
            }
        };
        common::threads::measure(threads, add_keys) / (threads as u64 * keys) as f64
    };
    vec![
        ("broker/one_user/one".to_owned(), nanoseconds(1)),
        ("broker/one_user/two".to_owned(), nanoseconds(2)),
    ]
}

fn main() {
    compare(
        "library",
        &[
            ("by_handle", by_handle),
            ("by_name", by_name),
            ("at_the_limit", at_the_limit),
            ("login", login),
            ("broker/0", || broker(0)),
            ("broker/30", || broker(30)),
            ("broker/200", || broker(200)),
            ("broker/one_user", broker_threads),
        ],
    );
}
