//! Whole engines under random schedules. Each scenario draws its calls from the seed of the
//! schedule, and checks what must hold in any order.
#![cfg(tollgate_shuttle)]

mod record;

use record::Record;
use shuttle::rand::{Rng, thread_rng};
use shuttle::thread;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tollgate::Decision::{self, Admitted, Known};
use tollgate::{ConfigBuilder, Engine, Principal};
use tollgate_loom_tests::{PERIOD, WINDOW, quota, shuffle};

const NAMES: [&str; 3] = ["alice", "bob", "carol"];

fn config(max_principals: u32) -> ConfigBuilder {
    tollgate_loom_tests::config(max_principals).seed(7).false_positive_rate(1e-6)
}

fn record(builder: ConfigBuilder) -> Arc<Record> {
    Arc::new(Record::new(Engine::new(builder.build().unwrap())))
}

type Racer = Box<dyn FnOnce(&Record) + Send>;

fn race(record: &Arc<Record>, racers: Vec<Racer>) {
    let threads: Vec<_> = racers
        .into_iter()
        .map(|racer| {
            let record = Arc::clone(record);
            thread::spawn(move || racer(&record))
        })
        .collect();
    threads.into_iter().for_each(|thread| thread.join().unwrap());
}

fn one_of(count: usize) -> usize {
    thread_rng().gen_range(0..count)
}

fn tokens(record: &Record, id: &Principal) -> f64 {
    record.engine.stats(id, record.now()).tokens
}

fn is_throttled(decision: Decision) -> bool {
    matches!(decision, Decision::Throttled { .. })
}

/// The counters must add up to the answers. If a window passed during a call, its principal may
/// have been gone when the call was counted.
fn counters_add_up(record: &Record) {
    if record.calls().iter().any(|call| call.end_ms >= call.begin_ms + WINDOW) {
        return;
    }
    let totals = record.engine.totals(record.now()).stats;
    assert_eq!(
        totals.admitted,
        record.answered(|call| call.answer == Admitted),
        "admitted {}",
        record.story()
    );
    assert_eq!(totals.known, record.answered(|call| call.answer == Known), "known {}", record.story());
    assert_eq!(
        totals.throttled + record.engine.totals(record.now()).overflow_interns,
        record.answered(|call| is_throttled(call.answer)),
        "throttled {}",
        record.story()
    );
}

/// None of the IDs that the scenarios use is a false positive, so the scenarios can check exactly.
#[test]
fn the_ids_are_told_apart() {
    shuffle(4, || {
        let other = thread::spawn(|| ());
        for pid in 0..12 {
            let engine = Engine::new(config(1).build().unwrap());
            let alice = engine.place("alice", 0).unwrap();
            (0..12)
                .filter(|&other| other != pid)
                .for_each(|other| assert_eq!(engine.track(&alice, other, 0), Admitted));
            assert!(!engine.contains(&alice, pid, 0));
        }
        other.join().unwrap();
    });
}

/// Threads race on the same IDs of two principals while layers come and go. Each ID is admitted
/// once and then never forgotten.
#[test]
fn each_id_is_admitted_once_while_layers_rotate() {
    shuffle(60_000, || {
        let record = record(config(2));
        let ids = [0, 1].map(|name| record.engine.place(NAMES[name], 0).unwrap());
        let own_ids = ids.clone();
        let tracks = move |record: &Record| {
            for _ in 0..7 {
                let name = one_of(2);
                let _ = record.track(name, &own_ids[name], one_of(5) as u64);
            }
        };
        let time: Racer = Box::new(|record| {
            for _ in 0..5 {
                let now_ms = record.pass([1, 50, 100, 149][one_of(4)]);
                if one_of(2) == 0 {
                    record.engine.sweep(now_ms);
                }
            }
        });
        race(
            &record,
            vec![Box::new(tracks.clone()), Box::new(tracks.clone()), Box::new(tracks.clone()), time],
        );
        record.check(WINDOW, PERIOD, false);
        counters_add_up(&record);
    });
}

/// With few tokens and a rotation in the middle, as many IDs are admitted as tokens charged.
#[test]
fn tokens_are_conserved() {
    const TOKENS: u32 = 5;
    shuffle(40_000, || {
        let record = record(config(2).default_quota(quota(TOKENS)));
        let ids = [0, 1].map(|name| record.engine.place(NAMES[name], 0).unwrap());
        record.pass(PERIOD - 1);
        (0..3).for_each(|pid| assert_eq!(record.track(0, &ids[0], pid), Admitted));
        let own_ids = ids.clone();
        let tracks = move |record: &Record| {
            for call in 0..6 {
                if call == 3 && one_of(2) == 0 {
                    record.pass(1);
                }
                let name = one_of(2);
                let _ = record.track(name, &own_ids[name], one_of(8) as u64);
            }
        };
        race(&record, vec![Box::new(tracks.clone()), Box::new(tracks.clone()), Box::new(tracks)]);
        record.check(WINDOW, PERIOD, false);
        counters_add_up(&record);
        for (name, id) in ids.iter().enumerate() {
            let admitted = record.answered(|call| call.name == name && call.answer == Admitted);
            // At most three milliseconds of refill.
            let left = tokens(&record, id) - (f64::from(TOKENS) - admitted as f64);
            assert!(
                (-1e-6..0.02).contains(&left),
                "{left} from nowhere after {admitted}: {}",
                record.story()
            );
            assert_eq!(record.engine.stats(id, record.now()).admitted, admitted);
        }
    });
}

/// Three names for two slots, time that jumps, sweeps, and callers that keep their principals.
#[test]
fn slots_change_hands_and_no_call_reaches_another_name() {
    shuffle(60_000, || {
        let record = record(config(2).default_quota(quota(2)));
        let tracks = |record: &Record| {
            let ids = NAMES.map(|name| record.engine.intern(name, record.now()));
            for _ in 0..6 {
                let name = one_of(3);
                let _ = record.track(name, &ids[name], one_of(3) as u64);
            }
        };
        let time: Racer = Box::new(|record| {
            for _ in 0..4 {
                let now_ms = record.pass([0, PERIOD, WINDOW, WINDOW + PERIOD][one_of(4)]);
                record.engine.sweep(now_ms);
            }
        });
        race(
            &record,
            vec![Box::new(tracks.clone()), Box::new(tracks.clone()), Box::new(tracks.clone()), time],
        );
        record.check(WINDOW, PERIOD, false);
        counters_add_up(&record);
        // No slot is lost: once all are swept, both take names again.
        let late = record.pass(3 * WINDOW);
        record.engine.sweep(late);
        assert_eq!(record.engine.totals(late).principals, 0);
        assert_eq!(NAMES.map(|name| record.engine.place(name, late).is_some()), [true, true, false]);
    });
}

/// Quotas of names and the default change while calls go on, never below the tokens that are there.
/// No change adds or takes a token.
#[test]
fn quota_changes_make_and_lose_no_token() {
    shuffle(40_000, || {
        let record = record(config(2).default_quota(quota(6)));
        let ids = [0, 1].map(|name| record.engine.intern(NAMES[name], 0));
        // Without an active key, a principal would start each new quota with the whole burst.
        for (name, id) in ids.iter().enumerate() {
            assert_eq!(record.track(name, id, 0), Admitted);
        }
        let own_ids = ids.clone();
        let tracks = move |record: &Record| {
            for _ in 0..6 {
                let name = one_of(2);
                let _ = record.track(name, &own_ids[name], one_of(10) as u64);
            }
        };
        // Changes the quota of one name. The last one must be in force.
        let own: Racer = Box::new(|record| {
            for _ in 0..4 {
                match one_of(3) {
                    0 => record.engine.clear_quota("alice", 0),
                    _ => record.engine.set_quota("alice", quota(6 + one_of(3) as u32), 0).unwrap(),
                }
            }
            record.engine.set_quota("alice", quota(9), 0).unwrap();
        });
        let default: Racer = Box::new(|record| {
            (0..4).for_each(|_| record.engine.set_default_quota(quota(6 + one_of(3) as u32), 0));
            record.engine.set_default_quota(quota(10), 0);
        });
        race(&record, vec![Box::new(tracks.clone()), Box::new(tracks.clone()), own, default]);
        record.check(WINDOW, PERIOD, false);
        counters_add_up(&record);
        for (name, id) in ids.iter().enumerate() {
            let stats = record.engine.stats(id, 0);
            assert_eq!(stats.quota_per_hour, quota([9, 10][name]).unwrap().rate_per_hour());
            // A change of quota rounds to a tick.
            assert!(
                (stats.tokens + stats.admitted as f64 - 6.0).abs() < 1e-3,
                "{stats:?}: {}",
                record.story()
            );
        }
    });
}

/// There is too little memory for the layers of three principals.
#[test]
fn memory_stays_within_its_limit() {
    static EVICTED: AtomicU64 = AtomicU64::new(0);
    shuffle(20_000, || {
        let roomy = Engine::new(config(3).build().unwrap());
        let fixed = {
            let totals = roomy.totals(0);
            totals.memory_bytes - totals.stats.bytes
        };
        let alice = roomy.place("alice", 0).unwrap();
        let _ = roomy.track(&alice, 0, 0);
        // Just enough: principals and small sets may have half of it.
        let limit = 2 * 3 * (roomy.stats(&alice, 0).bytes + 8);
        let record = record(config(3).default_quota(quota(50)).max_memory_bytes(limit));
        let ids = [0, 1, 2].map(|name| record.engine.place(NAMES[name], 0).unwrap());
        let own_ids = ids.clone();
        let tracks = move |record: &Record| {
            for _ in 0..7 {
                let name = one_of(3);
                if one_of(6) == 0 {
                    record.pass(PERIOD);
                }
                let _ = record.track(name, &own_ids[name], one_of(6) as u64);
                assert!(record.engine.totals(0).memory_bytes <= limit);
            }
        };
        race(&record, vec![Box::new(tracks.clone()), Box::new(tracks.clone()), Box::new(tracks)]);
        record.check(WINDOW, PERIOD, true);
        counters_add_up(&record);
        // All memory belongs to a principal: a layer that lost a race is free again.
        let totals = record.engine.totals(record.now());
        assert_eq!(totals.memory_bytes - totals.stats.bytes, fixed);
        EVICTED.fetch_add(totals.evicted_layers, Relaxed);
    });
    let evicted = EVICTED.load(Relaxed);
    assert!(evicted > 0);
    println!("{evicted} layers evicted");
}

/// Two principals that have outgrown their small sets, within `max_memory_bytes`.
fn two_grown(max_memory_bytes: u64) -> (Arc<Engine>, [Principal; 2]) {
    // Principals may take only half of the memory. Unused slots fill the other half.
    let config = tollgate_loom_tests::config(6).max_memory_bytes(max_memory_bytes).default_quota(quota(8));
    let engine = Engine::new(config.build().unwrap());
    let ids = ["alice", "bob"].map(|name| {
        let id = engine.place(name, 0).unwrap();
        (0..3).for_each(|pid| assert_eq!(engine.track(&id, pid, 0), Admitted));
        id
    });
    (Arc::new(engine), ids)
}

/// Two callers each need a layer for their own principal, and there is room for one.
#[test]
fn two_calls_evict_for_their_layers() {
    shuffle(4_000, || {
        // The size of a layer depends on the limit. A few steps find the right limit.
        let (used, layer, limit) = (0..4).fold((0, 0, 1 << 16), |(_, _, limit), _| {
            let (alone, [alice, _]) = two_grown(limit);
            let used = alone.totals(0).memory_bytes;
            assert_eq!(alone.track(&alice, 9, PERIOD), Admitted);
            let layer = alone.totals(PERIOD).memory_bytes - used;
            (used, layer, used + layer + layer / 4)
        });
        let (engine, [alice, bob]) = two_grown(limit);
        let racers = [alice.clone(), bob.clone()].map(|id| {
            let engine = Arc::clone(&engine);
            thread::spawn(move || {
                let decision = engine.track(&id, 9, PERIOD);
                assert!(engine.totals(PERIOD).memory_bytes <= limit);
                decision
            })
        });
        let decisions = racers.map(|racer| racer.join().unwrap());
        assert_eq!(decisions, [Admitted, Admitted]);
        let totals = engine.totals(PERIOD);
        assert!(totals.evicted_layers > 0);
        // Every byte that is held belongs to a layer. Layers that lost a race are free again.
        assert_eq!(totals.memory_bytes, used + (totals.stats.layers - 2) * layer);
        for id in [alice, bob] {
            // Eight tokens, less three, plus two that come in a quarter of the window, less one.
            assert!((engine.stats(&id, PERIOD).tokens - 6.0).abs() < 1e-6);
            let stats = engine.stats(&id, PERIOD);
            assert_eq!(stats.admitted, 4);
            // The ID is in the newest layer, full or not, unless that was evicted too.
            assert!(engine.contains(&id, 9, PERIOD) || stats.layers == 0);
        }
    });
}

/// A snapshot is taken while calls go on. It must hold everything that was admitted before, and
/// nothing that was not.
#[test]
fn a_snapshot_among_calls_is_whole() {
    shuffle(40_000, || {
        let record = record(config(2).default_quota(quota(20)));
        let ids = [0, 1].map(|name| record.engine.place(NAMES[name], 0).unwrap());
        (0..2).for_each(|pid| assert_eq!(record.track(0, &ids[0], pid), Admitted));
        let own_ids = ids.clone();
        let tracks = move |record: &Record| {
            for _ in 0..6 {
                let name = one_of(2);
                if one_of(6) == 0 {
                    record.pass(PERIOD / 2);
                }
                let _ = record.track(name, &own_ids[name], one_of(5) as u64);
            }
        };
        let taken = Arc::new(std::sync::Mutex::new(None));
        let keep = Arc::clone(&taken);
        let snapshots: Racer = Box::new(move |record| {
            (0..one_of(4)).for_each(|_| thread::yield_now());
            let (begin, now_ms) = (record.tick(), record.now());
            let bytes = record.engine.snapshot(now_ms);
            *keep.lock().unwrap() = Some((begin, bytes, record.tick(), record.now()));
        });
        race(&record, vec![Box::new(tracks.clone()), Box::new(tracks.clone()), snapshots]);
        let (begin, bytes, end, end_ms) = taken.lock().unwrap().take().unwrap();
        let (restored, kept) =
            Engine::restore(config(2).default_quota(quota(20)).build().unwrap(), &bytes, end_ms).unwrap();
        assert_eq!((kept.principals, kept.principals_left_out, kept.layers_left_out), (2, 0, 0));
        for (name, of_name) in NAMES.iter().enumerate().take(2) {
            let id = &restored.intern(of_name, end_ms);
            for pid in 0..5 {
                let calls: Vec<_> =
                    record.calls().into_iter().filter(|c| (c.name, c.pid) == (name, pid)).collect();
                let is_in = restored.contains(id, pid, end_ms);
                let before =
                    calls.iter().any(|call| call.end < begin && call.begin_ms + WINDOW - PERIOD >= end_ms);
                let not_after = calls.iter().any(|call| call.begin < end);
                assert!(is_in || !before, "lost: {name} {pid} at {begin}..{end} in {}", record.story());
                assert!(!is_in || not_after, "made up: {name} {pid} at {begin}..{end} in {}", record.story());
            }
            let at_least = record.answered(|c| c.name == name && c.answer == Admitted && c.end < begin);
            let at_most = record.answered(|c| c.name == name && c.answer == Admitted && c.begin < end);
            let admitted = restored.stats(id, end_ms).admitted;
            assert!((at_least..=at_most).contains(&admitted), "{at_least} <= {admitted} <= {at_most}");
        }
        record.check(WINDOW, PERIOD, false);
        counters_add_up(&record);
    });
}
