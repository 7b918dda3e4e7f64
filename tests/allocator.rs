//! The engine counts the memory that it really holds. A program of its own, so that no other test's
//! memory is counted.

use stats_alloc::{INSTRUMENTED_SYSTEM, StatsAlloc};
use std::alloc::System;
use std::sync::{Barrier, Mutex};
use tollgate::{Config, Decision, Engine, KeyLimiter, Limiter, Quota};

#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

/// Each test holds this lock, because all allocations are counted.
static ALONE: Mutex<()> = Mutex::new(());

fn allocated() -> u64 {
    let stats = ALLOCATOR.stats();
    (stats.bytes_allocated - stats.bytes_deallocated) as u64
}

#[test]
#[ignore = "up to a minute; make test-rust-long runs it"]
fn long_the_bytes_counted_are_those_allocated() {
    let _alone = ALONE.lock().unwrap();
    let quota = |per_hour| Some(Quota::per_hour(per_hour, 1.0).unwrap());
    fill("no quota", Limiter::TokenBucket, None);
    // High enough that nobody is throttled.
    fill("a token bucket", Limiter::TokenBucket, quota(1e9));
    fill("a window", Limiter::Windowed, quota(1e9));
    // This comes last, and is no test of its own, because it has only a kilobyte to spare. The test
    // harness allocates more than that while it starts its threads.
    names_that_come_and_go_leave_no_memory_behind();
}

#[test]
fn the_bytes_counted_for_tables_are_those_allocated() {
    let _alone = ALONE.lock().unwrap();
    let keys: Vec<u64> = (0..100).collect();
    for (layers, tenants, requests) in [(4, 500, 1), (64, 500, 1), (4, 2, 500)] {
        let config = Config::builder().seed(1).max_principals(500).layers(layers);
        let before = allocated();
        let engine = Engine::new(config.default_key_limit(Some(100 * requests)).build().unwrap());
        let mut now = 0;
        for _ in 0..6 {
            now += engine.config().layer_period_ms();
            for tenant in 0..tenants {
                let id = &engine.intern(&tenant.to_string(), now);
                for request in 0..requests {
                    let keys: Vec<_> = keys.iter().map(|key| request * 100 + key).collect();
                    engine.track_many(id, &keys, now, &mut [Decision::Known; 100]);
                }
            }
        }
        let (counted, real) = (engine.totals(now).memory_bytes, allocated() - before);
        assert!(real <= counted && counted <= 2 * real, "{real} bytes allocated, {counted} counted");
    }
}

#[test]
fn the_bytes_counted_for_small_tenants_are_those_allocated() {
    const TENANTS: u64 = 10_000;
    let _alone = ALONE.lock().unwrap();
    for (keys, most_bytes) in [(5, 750), (64, 1_500)] {
        let before = allocated();
        let limiter = KeyLimiter::builder().max_tenants(TENANTS as u32).key_limit(keys).build().unwrap();
        (0..TENANTS * keys).for_each(|key| limiter.check(format!("{:8}", key / keys), key).unwrap());
        let (counted, real) = (limiter.memory_bytes(), allocated() - before);
        assert!(
            real <= counted && counted <= most_bytes * TENANTS,
            "{real} bytes allocated, {counted} counted"
        );
    }
}

#[test]
fn a_limiter_allocates_only_the_slots_that_it_uses() {
    let _alone = ALONE.lock().unwrap();
    let before = allocated();
    let limiter = KeyLimiter::builder().key_limit(10).build().unwrap();
    (0..1_000).for_each(|key| limiter.check(key / 10, key).unwrap());
    let (counted, real) = (limiter.memory_bytes(), allocated() - before);
    assert!(real < counted / 16, "{real} bytes allocated, {counted} counted");
}

#[test]
fn a_stalled_reader_keeps_only_what_it_has_loaded() {
    let _alone = ALONE.lock().unwrap();
    for keys in [5, 1_000] {
        let engine = Engine::new(Config::builder().seed(1).default_key_limit(Some(keys)).build().unwrap());
        let alice = &engine.intern("alice", 0);
        (0..keys).for_each(|key| assert_eq!(engine.track(alice, key, 0), Decision::Admitted));
        let _stalled = engine.pin(alice, 0);
        let before = allocated();
        for key in 0..200_000 {
            assert!(engine.forget(alice, key, 0).unwrap());
            assert_eq!(engine.track(alice, keys + key, 0), Decision::Admitted);
        }
        let kept = allocated().saturating_sub(before);
        assert!(kept < 32 << 10, "{kept} bytes beside {keys} keys");
    }
}

/// A copy allocates what it copies. So bytes measure a call's work, also on a busy machine.
fn bytes_allocated_by(call: impl FnOnce()) -> usize {
    let before = ALLOCATOR.stats().bytes_allocated;
    call();
    ALLOCATOR.stats().bytes_allocated - before
}

#[test]
fn neither_a_login_nor_a_sweep_does_more_for_each_key_of_a_larger_tenant() {
    let _alone = ALONE.lock().unwrap();
    let [small, large] = [2 << 20, 16 << 20].map(|memory| {
        let config = Config::builder().seed(1).max_principals(1).max_memory_bytes(memory);
        let engine = Engine::new(config.default_key_limit(Some(memory)).build().unwrap());
        let alice = &engine.intern("alice", 0);
        let keys = (0..).take_while(|&key| engine.track(alice, key, 0) == Decision::Admitted).count() as u64;
        let period = engine.config().layer_period_ms();
        let login = |key| {
            assert!(engine.forget(alice, key, period).unwrap());
            bytes_allocated_by(|| assert_eq!(engine.track(alice, keys + key, period), Decision::Admitted))
        };
        let largest_login = (0..keys / 10).map(login).max().unwrap();
        let sweep = bytes_allocated_by(|| _ = engine.sweep(4 * period));
        assert!(engine.totals(4 * period).memory_bytes < memory / 4);
        assert!((0..keys / 10).all(|key| engine.contains(alice, keys + key, 4 * period)));
        (largest_login, sweep as f64 / keys as f64)
    });
    assert!(large.0 < 2 * small.0 && large.1 < 1.25 * small.1, "{small:?}, {large:?}");
}

/// The allocator may lock.
#[test]
fn calls_that_are_wait_free_do_not_allocate() {
    const ROUNDS: usize = 1_000;
    let _alone = ALONE.lock().unwrap();
    for (key_limit, keys) in [(None, 3), (None, 200), (Some(200), 200)] {
        let config = Config::builder().seed(1).default_quota(Quota::per_hour(300.0, 1.0).ok());
        let engine = Engine::new(config.default_key_limit(key_limit).build().unwrap());
        let alice = &engine.intern("alice", 0);
        (0..keys).for_each(|key| assert_eq!(engine.track(alice, key, 0), Decision::Admitted));
        assert_eq!(engine.track(alice, 0, 0), Decision::Known);
        let before = ALLOCATOR.stats().allocations;
        for _ in 0..ROUNDS {
            assert_eq!(engine.track(&engine.intern("alice", 0), keys - 1, 0), Decision::Known);
            assert!(engine.contains(alice, keys - 1, 0));
            assert_eq!(engine.wait_ms(alice, 0, 0) > 0, key_limit.is_some());
            assert!(engine.wait_ms(alice, 300 - keys as u32, 0) > 0);
        }
        // The threads of the other tests may be starting.
        let allocations = ALLOCATOR.stats().allocations - before;
        assert!(allocations < ROUNDS, "{allocations} allocations with {keys} keys under {key_limit:?}");
    }
}

fn fill(kind: &str, limiter: Limiter, quota: Option<Quota>) {
    const LIMIT: u64 = 16 << 20;
    /// A principal counts the room of its table from the start, so that it never lacks it. The
    /// first eight keys do not need that room yet.
    const ROOM_OF_A_TABLE: u64 = 816;
    /// A slot counts from the start, too, and is allocated when it is first used.
    const BYTES_OF_A_SLOT: u64 = 160;
    let before = allocated();
    let config = Config::builder().seed(1).max_memory_bytes(LIMIT).max_principals(5_000);
    let config = config.limiter(limiter).default_quota(quota);
    let engine = Engine::new(config.build().unwrap());
    let check_beside = |unused_tables: u64, what: &str, now: u64| {
        let (counted, real) = (engine.totals(now).memory_bytes, allocated() - before);
        println!("{kind}, {what}: {counted} bytes counted, {real} allocated");
        assert!(counted <= LIMIT, "{kind}, {what}: {counted} bytes counted, {LIMIT} allowed");
        assert!(real <= counted, "{kind}, {what}: {real} bytes allocated, {counted} counted");
        // The engine must not count much more than it holds. The allocator does not see mapped
        // layers, so resident.rs checks those.
        let mut may_be_mapped = 0;
        let mut unused_slots = 5_000;
        engine.for_each_principal(|principal| {
            unused_slots -= 1;
            let bytes = engine.stats(&principal, now).bytes;
            may_be_mapped += if bytes >= 128 << 10 { bytes } else { 0 };
        });
        let not_allocated = unused_tables * ROOM_OF_A_TABLE + unused_slots * BYTES_OF_A_SLOT + may_be_mapped;
        assert!(
            real + real / 10 + (1 << 19) >= counted - not_allocated,
            "{kind}, {what}: {counted} bytes counted, {real} allocated"
        );
    };
    let check = |what: &str, now: u64| check_beside(0, what, now);
    check("empty", 0);
    let principal = |n: u64| engine.intern(&format!("a principal's name, {n}"), 0);
    (0..5_000).for_each(|n| assert_eq!(engine.track(&principal(n), 0, 0), Decision::Admitted));
    check_beside(5_000, "principals", 0);
    for id in (0..5_000).map(principal) {
        (1..9).for_each(|key| assert_eq!(engine.track(&id, key, 0), Decision::Admitted));
    }
    check("small tables", 0);
    let keys: Vec<u64> = (0..256).collect();
    for id in (3..1_000).map(principal) {
        engine.track_many(&id, &keys, 0, &mut [Decision::Known; 256]);
    }
    drop(keys);
    check("many keys", 0);
    for round in 0..200u64 {
        let id = principal(round % 3);
        for pid in 0..20_000 {
            let _ = engine.track(&id, round << 32 | pid, round * 1000);
        }
        if round % 20 == 19 {
            check("layers", round * 1000);
        }
    }
    assert!(engine.totals(0).evicted_layers > 0, "the limit was never met");
    engine.sweep(10 * 3_600_000);
    check("swept", 10 * 3_600_000);
}

/// A million names in all: each round's names are swept away before the next round.
fn names_that_come_and_go_leave_no_memory_behind() {
    const THREADS: u64 = 32;
    const ROUNDS: u64 = 100;
    const NAMES: u64 = 310;
    const ROUND_MS: u64 = 2 * 3_600_000;
    let before = allocated();
    let engine = Engine::new(Config::builder().seed(1).max_principals(10_000).build().unwrap());
    let together = Barrier::new(THREADS as usize);
    std::thread::scope(|scope| {
        let start = |thread| {
            let (engine, together) = (&engine, &together);
            scope.spawn(move || {
                for round in 0..ROUNDS {
                    (0..NAMES).for_each(|n| {
                        let principal = engine.intern(&format!("{round}-{thread}-{n}"), round * ROUND_MS);
                        assert_eq!(engine.track(&principal, 0, round * ROUND_MS), Decision::Admitted);
                    });
                    if together.wait().is_leader() {
                        engine.sweep((round + 1) * ROUND_MS);
                    }
                    together.wait();
                }
            })
        };
        // A scope does not wait until its threads have freed their own memory, but `join` does.
        let threads: Vec<_> = (0..THREADS).map(start).collect();
        threads.into_iter().for_each(|thread| thread.join().unwrap());
    });
    let (counted, real) = (engine.totals(0).memory_bytes, allocated() - before);
    println!("{counted} bytes counted, {real} allocated");
    assert!(real <= counted, "{real} bytes allocated, {counted} counted");
}
