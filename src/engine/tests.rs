//! Tests the progress guarantees: a thread that stalls at any step of a call holds up no other
//! call.
//!
//! A *step* is a call of `sync::step`, where a test can stop the thread and run others. Swaps are
//! slow, so further tests count the steps and swaps that calls take.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use crate::sync::{AtomicU64, BUILT_PAGES, Ordering::Relaxed, STEP, SWAPS};
use crate::{Config, Decision, Engine, Key, KeyLimiter, LayeredBloomFilter, Quota};
use std::sync::{Arc, mpsc};
use std::{thread, time::Duration};

const HOUR: u64 = 3_600_000;

fn quota(per_hour: f64) -> Option<Quota> {
    Some(Quota::per_hour(per_hour, 1.0).unwrap())
}

/// Returns an engine in which alice's layers are nearly full, bob's table is full, and carol
/// has no keys. Under a key limit, their keys are in tables instead.
fn engine(key_limit: Option<u64>) -> Engine {
    let config = Config::builder().seed(7).default_quota(quota(400.0)).max_principals(8);
    let config = config.default_key_limit(key_limit);
    let engine = Engine::new(config.build().unwrap());
    for (name, keys) in [("alice", 399), ("bob", 64), ("carol", 0)] {
        let id = &engine.place(name, 0).unwrap();
        (0..keys).for_each(|key| assert_eq!(engine.track(id, key, 0), Decision::Admitted));
    }
    engine
}

/// Tracks the key 1,000 for alice, bob and carol. Returns 1 for each for whom it was admitted.
fn track_all(engine: &Engine, now: u64) -> [u8; 3] {
    let track = |name| engine.track_from(&engine.intern(name, now), 5, 1000, now);
    ["alice", "bob", "carol"].map(|name| (track(name) == Decision::Admitted).into())
}

/// Like [`track_all`], but uses `track_many_from` with two more new keys after the key 1,000.
fn track_all_among_many(engine: &Engine) -> [u8; 3] {
    ["alice", "bob", "carol"].map(|name| {
        let mut decisions = [Decision::Throttled { retry_after_ms: 0 }; 3];
        engine.track_many_from(&engine.intern(name, 0), 5, &[1000, 1001, 1002], 0, &mut decisions);
        (decisions[0] == Decision::Admitted).into()
    })
}

fn call(engine: &Engine, name: &str) -> [u8; 3] {
    match name {
        "track" => return track_all(engine, 0),
        "without a source" => {
            return ["alice", "bob", "carol"]
                .map(|name| (engine.track(&engine.intern(name, 0), 1000, 0) == Decision::Admitted).into());
        }
        "renewal" => {
            let alice = &engine.intern("alice", 0);
            (0..3).for_each(|key| assert_eq!(engine.track(alice, key, HOUR / 4), Decision::Known));
        }
        "many" => return track_all_among_many(engine),
        "next period" => return track_all(engine, HOUR / 4),
        "quota" => {
            engine.set_quota("alice", quota(500.0), 0).unwrap();
            engine.clear_quota("alice", 0);
        }
        "default quota" => engine.set_default_quota(quota(500.0), 0),
        "sweep" => _ = engine.sweep(2 * HOUR),
        "intern" => assert_ne!(engine.place("dave", 0).unwrap(), engine.place("erin", 0).unwrap()),
        _ => _ = (engine.totals(0), engine.snapshot(0)),
    }
    [0; 3]
}

/// Makes each kind of call that other threads may make while one is stopped. Returns the result of
/// [`track_all`].
fn all_calls(engine: &Engine) -> [u8; 3] {
    let answers = track_all(engine, HOUR / 4);
    for name in ["alice", "bob", "carol", "dave", "erin"] {
        let id = &engine.place(name, HOUR / 4).unwrap();
        (2000..2200).for_each(|key| _ = engine.track(id, key, HOUR / 4));
        engine.set_quota(name, quota(1000.0), HOUR / 4).unwrap();
        assert_eq!(engine.stats(id, HOUR / 4).quota_per_hour, 1000.0);
    }
    engine.set_default_quota(quota(300.0), HOUR / 4);
    engine.sweep(HOUR / 4);
    let _ = (engine.totals(HOUR / 4), engine.snapshot(HOUR / 4));
    answers
}

#[test]
fn a_thread_that_is_stopped_anywhere_holds_up_nobody() {
    stop_at_each_step(None);
}

#[test]
fn a_thread_that_is_stopped_anywhere_under_a_key_limit_holds_up_nobody() {
    stop_at_each_step(Some(10_000));
}

fn stop_at_each_step(key_limit: Option<u64>) {
    for name in [
        "track",
        "without a source",
        "renewal",
        "many",
        "next period",
        "quota",
        "default quota",
        "sweep",
        "intern",
        "read",
    ] {
        let stops_at = |&stop: &u32| {
            let (engine, (answer, answers), mut steps) = (Arc::new(engine(key_limit)), mpsc::channel(), 0..);
            let mut shared = Some(Arc::clone(&engine));
            STEP.set(Some(Box::new(move || {
                let Some(engine) = shared.take_if(|_| steps.next() == Some(stop)) else { return };
                let (done, is_done) = mpsc::channel();
                thread::spawn(move || done.send(all_calls(&engine)));
                answer.send(is_done.recv_timeout(Duration::from_secs(1))).unwrap();
            })));
            let slow = call(&engine, name);
            STEP.set(None);
            let Ok(others) = answers.recv() else { return false };
            assert_eq!(others, Ok(slow.map(|admitted| 1 - admitted)), "{name}, stopped at step {stop}");
            true
        };
        assert!((0..).take_while(stops_at).count() > 3, "{name}");
    }
}

/// Copying a page of a table takes long. So another thread records a known key again during each
/// copy, which must not force a second copy.
#[test]
fn other_swaps_do_not_make_a_call_copy_its_page_again() {
    for keys in [1_000, 30_000] {
        let engine = Arc::new(Engine::new(
            Config::builder().seed(7).default_key_limit(Some(10 * keys)).build().unwrap(),
        ));
        let alice: &_ = Box::leak(Box::new(engine.intern("alice", 0)));
        (0..keys).for_each(|key| assert_eq!(engine.track(alice, key, 0), Decision::Admitted));
        let (shared, mut old_keys, mut seen) = (Arc::clone(&engine), 0..keys, BUILT_PAGES.get());
        STEP.set(Some(Box::new(move || {
            if std::mem::replace(&mut seen, BUILT_PAGES.get()) < seen {
                let (engine, key) = (Arc::clone(&shared), old_keys.next().unwrap());
                assert_eq!(
                    thread::spawn(move || engine.track(alice, key, HOUR / 4)).join().unwrap(),
                    Decision::Known
                );
            }
        })));
        for key in keys..3 * keys {
            let before = BUILT_PAGES.get();
            assert_eq!(engine.track(alice, key, HOUR / 4), Decision::Admitted);
            assert!(BUILT_PAGES.get() - before <= 2, "more than the two halves of a page");
        }
        STEP.set(None);
        let re_recorded = engine.stats(alice, HOUR).re_recorded;
        assert!(re_recorded > 2 && (0..re_recorded).all(|key| engine.contains(alice, key, HOUR)));
    }
}

/// Runs `slow`, stops it before its step number `stop`, and runs `others` in another thread
/// meanwhile. Returns `false` if `slow` ended before that step.
fn overtake(stop: u32, slow: impl FnOnce(), others: impl FnOnce() + Send + 'static) -> bool {
    let (done, is_done) = mpsc::channel();
    let mut others = Some(others);
    let mut steps = 0..;
    STEP.set(Some(Box::new(move || {
        if let Some(others) = others.take_if(|_| steps.next() == Some(stop)) {
            thread::spawn(others).join().unwrap();
            done.send(()).unwrap();
        }
    })));
    slow();
    STEP.set(None);
    is_done.recv().is_ok()
}

/// The memory is full, and all but one of a table's keys have expired.
#[test]
fn a_thread_that_is_stopped_while_it_shrinks_a_table_keeps_no_tenant_out() {
    let stops_at = |&stop: &u32| {
        let now_ms = Arc::new(AtomicU64::new(0));
        let shown = Arc::clone(&now_ms);
        let settings = KeyLimiter::builder().key_limit(1_000).max_tenants(4).max_memory_bytes(1 << 20);
        let settings = settings.clock(move || Duration::from_millis(shown.load(Relaxed)));
        let limiter = Arc::new(settings.build().unwrap());
        (0..1_000).for_each(|key| limiter.check("flood", key).unwrap());
        let budget = &limiter.engine.budget;
        let _rest = budget.reserve(budget.limit - budget.used());
        for _ in 0..4 {
            now_ms.fetch_add(HOUR / 2, Relaxed);
            limiter.check("flood", 0).unwrap();
        }
        let shared = Arc::clone(&limiter);
        overtake(stop, || _ = limiter.memory_bytes(), move || shared.check("new", 0).unwrap())
    };
    assert!((0..).take_while(stops_at).count() > 8);
}

/// The memory limit allows five layers. A thread stops while it adds the fifth, and so keeps all
/// five in memory while other threads add three more.
#[test]
fn a_thread_that_is_stopped_anywhere_costs_a_filter_no_key() {
    const LIMIT: u64 = 1 << 20;
    let stops_at = |&stop: &u32| {
        let period = Arc::new(AtomicU64::new(0));
        let shown = Arc::clone(&period);
        let settings = LayeredBloomFilter::builder(210_000, Duration::from_secs(3), 0.001)
            .clock(move || Duration::from_secs(shown.load(Relaxed)));
        let filter = Arc::new(settings.max_memory_bytes(LIMIT).build().unwrap());
        let shared = Arc::clone(&filter);
        let insert = move |key: u64| {
            period.fetch_max(key / 100, Relaxed);
            assert!(shared.insert(key) && shared.memory_bytes() <= LIMIT);
        };
        (0..400).for_each(&insert);
        let by_others = insert.clone();
        let has_stopped = overtake(stop, || insert(400), || (401..700).for_each(by_others));
        let mut live = if has_stopped { 300..700 } else { 100..401 };
        assert!(live.all(|key| filter.contains(key)) && filter.lost_keys() == 0, "step {stop}");
        has_stopped
    };
    assert!((0..).take_while(stops_at).count() > 8);
}

/// The memory limit allows one more layer. Another thread adds that layer before the slow thread
/// reserves memory for it.
#[test]
fn nothing_is_evicted_for_a_layer_that_another_thread_has_added() {
    let is_before_the_reservation = |&stop: &u32| {
        let engine =
            Arc::new(Engine::new(Config::builder().seed(7).max_memory_bytes(64 << 20).build().unwrap()));
        let alice = &engine.intern("alice", 0);
        (0..100).for_each(|key| _ = engine.track(alice, key, 0));
        let layer_bytes = engine.copy_of(alice.id()).unwrap().keys.ring.bytes();
        let _rest = engine.budget.reserve(engine.budget.limit - engine.budget.used() - layer_bytes);
        let (shared, same) = (Arc::clone(&engine), alice.clone());
        let others = move || {
            if shared.budget.has_free(layer_bytes) {
                assert_eq!(shared.track(&same, 101, HOUR / 4), Decision::Admitted);
            }
        };
        overtake(stop, || _ = engine.track(alice, 100, HOUR / 4), others);
        assert!((0..=100).all(|key| engine.contains(alice, key, HOUR / 4)), "step {stop}");
        engine.contains(alice, 101, HOUR / 4)
    };
    assert!((0..).take_while(is_before_the_reservation).count() >= 3);
}

fn steps_of(call: impl FnOnce()) -> u64 {
    let steps = Arc::new(AtomicU64::new(0));
    let counted = Arc::clone(&steps);
    STEP.set(Some(Box::new(move || _ = counted.fetch_add(1, Relaxed))));
    call();
    STEP.set(None);
    steps.load(Relaxed)
}

/// Another thread changes the principal before each step. So a call that retried after a change
/// would never end.
#[test]
fn a_known_key_is_wait_free() {
    for keys in [1, 50, 5_000] {
        let config = Config::builder().seed(7).default_key_limit(Some(keys + 1));
        let engine = Arc::new(Engine::new(config.build().unwrap()));
        let alice = &engine.intern("alice", 0);
        (0..keys).for_each(|key| assert_eq!(engine.track(alice, key, 0), Decision::Admitted));
        for key in keys.saturating_sub(20)..keys {
            let (shared, same) = (Arc::clone(&engine), alice.clone());
            let mut steps = 0..100;
            STEP.set(Some(Box::new(move || {
                assert!(steps.next().is_some(), "a call has begun again");
                let change = || {
                    shared.forget(&same, keys, 0).unwrap()
                        || shared.track(&same, keys, 0) == Decision::Admitted
                };
                assert!(thread::scope(|scope| scope.spawn(change).join().unwrap()));
            })));
            assert_eq!(engine.track(&engine.intern("alice", 0), key, 0), Decision::Known);
            assert!(engine.contains(alice, key, 0));
            _ = engine.wait_ms(alice, 0, 0);
            STEP.set(None);
        }
    }
}

/// A thread is stopped while it ends a key and adds new ones. Another thread ends the same key, and
/// then brings more keys than the limit allows.
#[test]
fn a_stopped_logout_or_login_leaves_the_limit_exact() {
    for limit in [1, 8, 200] {
        let stops_at = |&stop: &u32| {
            let settings = KeyLimiter::builder().max_tenants(2).key_limit(limit).clock(|| Duration::ZERO);
            let limiter = Arc::new(settings.build().unwrap());
            (0..limit).for_each(|key| limiter.check("acme", key).unwrap());
            let changes = Arc::new(AtomicU64::new(0));
            let (shared, counted) = (Arc::clone(&limiter), Arc::clone(&changes));
            let replace_a_key = move || {
                let ended = usize::from(shared.forget("acme", 0));
                let admitted =
                    (limit..limit + 3).filter(|key| shared.insert("acme", key) == Ok(true)).count();
                counted.fetch_add((ended + admitted) as u64, Relaxed);
            };
            let has_stopped = overtake(stop, replace_a_key.clone(), replace_a_key);
            assert_eq!((changes.load(Relaxed), limiter.usage("acme").active_keys), (2, limit), "step {stop}");
            has_stopped
        };
        assert!((0..).take_while(stops_at).count() > 5);
    }
}

/// The call is stopped for two windows. Meanwhile another thread keeps using the key, and replaces
/// the table's page that holds it.
#[test]
fn a_call_that_is_stopped_finds_a_key_that_was_always_active() {
    let forget = |engine: &Engine, principal: &_, key, now_ms| engine.forget(principal, key, now_ms).unwrap();
    for call in [Engine::contains, forget] {
        let stops_at = |&stop: &u32| {
            let config = Config::builder().seed(7).monotonic_clock(true).default_key_limit(Some(100));
            let engine = Arc::new(Engine::new(config.build().unwrap()));
            let alice = &engine.intern("alice", 0);
            assert_eq!(engine.track(alice, 0, 0), Decision::Admitted);
            let (shared, same) = (Arc::clone(&engine), alice.clone());
            let others = move || (0..160).for_each(|n| _ = shared.track(&same, n % 20, n / 20 * HOUR / 4));
            overtake(stop, || assert!(call(&engine, alice, 0, 0), "step {stop}"), others)
        };
        assert!((0..).take_while(stops_at).count() >= 2);
    }
}

fn swaps_of(calls: impl FnOnce()) -> u64 {
    let before = SWAPS.get();
    calls();
    SWAPS.get() - before
}

/// Known keys must take no swap, because a swap can fail and force a retry. Alice has several
/// layers in one period here, so most of her keys miss the fast path.
#[test]
#[cfg(target_os = "linux")]
fn a_recent_key_takes_no_swap_while_a_layer_goes_back_to_the_system() {
    use crate::ring::Layer;
    use crate::ring::shape::{BLOCK_BYTES, Shape};

    let engine = Engine::new(Config::builder().seed(7).max_memory_bytes(1 << 36).build().unwrap());
    let [alice, bob] = ["alice", "bob"].map(|name| engine.intern(name, 0));
    let keys: Vec<_> = (0..20_000).collect();
    keys.iter().for_each(|&key| _ = engine.track(&alice, key, 0));
    assert!(engine.stats(&alice, 0).layers > 1);
    let shape = Shape { capacity: 1, blocks: (6 << 20) / BLOCK_BYTES, growth: 0 };
    let memory = engine.budget.reserve(Layer::bytes_for(shape)).unwrap();
    let layer = Layer::reserved(0, shape, memory);
    assert_eq!(engine.track(&bob, 0, 0), Decision::Admitted);
    engine.change(bob.id(), |next, _| {
        next.keys.ring.add(layer.clone());
        Some(())
    });
    drop(layer);
    engine.reset(b"bob", 0);

    assert_eq!(swaps_of(|| keys.iter().for_each(|&key| _ = engine.track(&alice, key, 0))), 0);
    assert_eq!(
        swaps_of(|| engine.track_many(
            &alice,
            &keys,
            0,
            &mut vec![Decision::Throttled { retry_after_ms: 0 }; keys.len()]
        )),
        0
    );
    let new_keys = || (20_000..20_010).for_each(|key| _ = engine.track(&alice, key, 0));
    assert_eq!(swaps_of(new_keys), 1, "new keys give the layer back");
}

#[test]
fn a_new_key_with_a_source_takes_no_swap() {
    for (key_limit, per_hour) in [(None, 1_000.0), (Some(1_000), 1_000.0), (None, 0.0)] {
        let config = Config::builder().seed(7).default_key_limit(key_limit);
        let engine =
            Engine::new(config.default_quota(crate::Quota::per_hour(per_hour, 1.0).ok()).build().unwrap());
        let alice = &engine.intern("alice", 0);
        let admit = |key| assert_eq!(engine.track_from(alice, key % 7, key, 0), Decision::Admitted);
        (0..100).for_each(admit);
        // A table or a ring may grow once.
        assert!(swaps_of(|| (100..120).for_each(admit)) <= 1, "{key_limit:?}, {per_hour}");
    }
}

/// The memory that a40ac8a4 has reserved for them. With more, fewer principals would get counters.
#[test]
fn the_counters_of_sources_take_no_more_memory() {
    assert!(super::principal::CountedSources::BYTES <= 1_112 + size_of::<crate::memory::NameMemory>() as u64);
}

/// In each period, a tenant whose table has reached its size replaces one key and renews all
/// others. None of that may take a swap.
#[test]
fn no_new_key_renewal_or_end_takes_a_swap() {
    for (keys, layers) in [(1, 4), (5, 4), (64, 3), (1_000, 4), (100, 64)] {
        let config = Config::builder().seed(7).layers(layers).default_key_limit(Some(keys));
        let engine = Engine::new(config.default_quota(quota(1_000.0)).monotonic_clock(true).build().unwrap());
        let alice = &engine.intern("alice", 0);
        (0..keys).for_each(|key| assert_eq!(engine.track(alice, key, 0), Decision::Admitted));
        for period in 1..=12 {
            let now = period * engine.config().layer_period_ms();
            let calls = || {
                assert!(engine.forget(alice, period - 1, now).unwrap());
                (period..period + keys - 1)
                    .for_each(|key| assert_eq!(engine.track(alice, key, now), Decision::Known));
                assert_eq!(engine.track(alice, period + keys - 1, now), Decision::Admitted);
            };
            assert_eq!(swaps_of(calls), 0, "{keys} keys, period {period}");
        }
    }
}

/// Only the ninth key takes one, because the table outgrows its first bucket.
#[test]
fn the_first_64_keys_and_their_renewals_take_one_swap() {
    let engine = Engine::new(Config::builder().seed(7).default_quota(quota(1_000.0)).build().unwrap());
    let alice = &engine.intern("alice", 0);
    let track_all =
        |now_ms, expected| (0..64).for_each(|key| assert_eq!(engine.track(alice, key, now_ms), expected));
    assert_eq!(swaps_of(|| track_all(0, Decision::Admitted)), 1);
    assert_eq!(swaps_of(|| track_all(engine.config().layer_period_ms(), Decision::Known)), 0);
}

/// A table copies a page, with a swap, only when ended keys have used up the page's spare words.
#[test]
fn logins_at_the_limit_seldom_copy_a_page() {
    for keys in [1, 5, 7, 8, 14, 64, 93, 1_000, 20_000] {
        let limiter =
            KeyLimiter::builder().max_tenants(1).key_limit(keys).clock(|| Duration::ZERO).build().unwrap();
        (0..keys).for_each(|key| limiter.check("acme", key).unwrap());
        let login = |key| assert!(limiter.forget("acme", key) && limiter.check("acme", keys + key).is_ok());
        let swaps = swaps_of(|| (0..10_000).for_each(login));
        println!("{keys} keys: {swaps} swaps for 10,000 logins");
        assert!(swaps < 10_000 / 30, "{keys} keys: {swaps} swaps");
    }
}

#[test]
fn neither_a_tenant_in_an_unused_slot_nor_a_restore_takes_a_swap() {
    let settings = KeyLimiter::builder().max_tenants(200).key_limit(1_000).clock(|| Duration::ZERO);
    let limiter = settings.clone().build().unwrap();
    assert_eq!(swaps_of(|| (0..500).for_each(|key| limiter.check(key / 5, key).unwrap())), 0);
    (0..5_000).for_each(|key| limiter.check(key / 500, key).unwrap());
    let snapshot = limiter.snapshot().unwrap();
    assert_eq!(swaps_of(|| assert_eq!(settings.restore(&snapshot).unwrap().tenants(), 100)), 0);
}

#[test]
fn an_active_key_takes_no_swap_while_other_tenants_expire() {
    let minutes = Arc::new(AtomicU64::new(0));
    let shown = Arc::clone(&minutes);
    let settings = KeyLimiter::builder().clock(move || Duration::from_mins(shown.load(Relaxed)));
    let limiter = settings.max_tenants(500).key_limit(5).build().unwrap();
    (0..100).for_each(|tenant| limiter.check(tenant, 0).unwrap());
    for now in [50, 90] {
        minutes.store(now, Relaxed);
        assert_eq!(swaps_of(|| (0..100).for_each(|_| limiter.check(7, 0).unwrap())), 0);
    }
    assert!((100..200).all(|tenant| swaps_of(|| limiter.check(tenant, 0).unwrap()) <= 3));
    assert_eq!(limiter.engine.principal_count(), 101);
}

/// Loading a tenant's slot counts as one step, so a call that visited all 500 tenants would exceed
/// the bound of 250 steps.
#[test]
fn no_call_of_a_full_limiter_looks_at_all_tenants() {
    let settings = KeyLimiter::builder().key_limit(u64::MAX).clock(|| Duration::ZERO);
    let limiter = settings.max_tenants(500).max_memory_bytes(2 << 20).build().unwrap();
    (0..500).for_each(|tenant| limiter.check(tenant, 0).unwrap());
    for key in (0..).take_while(|_| limiter.refused_for_room() == 0) {
        assert!(steps_of(|| _ = limiter.check(0, key)) < 250);
    }
    assert!(steps_of(|| assert!(limiter.check("late", 0).is_err())) < 250);
    assert_eq!(steps_of(|| assert_eq!(limiter.tenants(), 500)), 0);
}

/// Two sweeps of all slots fall due in a period of 20 minutes. Only every tenth tenant has enough
/// keys that a sweep must load it.
#[test]
fn a_refusal_in_a_full_limiter_sweeps_only_for_the_time_since_the_last_one() {
    let limiter = KeyLimiter::builder().key_limit(100).max_tenants(6_000).build().unwrap();
    let insert = |tenant, key, now_ms| limiter.insert_at(Key::Integer(tenant), Key::Integer(key), now_ms);
    for tenant in 0..6_000 {
        let keys = if tenant % 10 == 0 { 100 } else { 1 };
        assert!((0..keys).all(|key| insert(tenant, key, 0).is_ok()));
    }
    let steps_at = |now_ms| steps_of(|| assert!(insert(6_000, 0, now_ms).is_err()));
    assert!((0..1_500).all(|second| steps_at(1_000 * second) < 250));
    assert!(steps_at(HOUR) < 6_000, "a pause costs one round, which loads no small tenant");
    assert!(steps_at(HOUR) < 250);
}

#[test]
fn a_lookup_in_a_filter_only_loads_unless_it_frees_a_layer() {
    let filter = LayeredBloomFilter::new(1_000, Duration::from_millis(HOUR), 0.001).unwrap();
    (0..1_000).for_each(|key| _ = filter.insert_at(Key::Integer(key), || 0));
    let steps_at =
        |now_ms, is_live| steps_of(|| assert_eq!(filter.contains_at(Key::Integer(999), || now_ms), is_live));
    assert_eq!([steps_at(0, true), steps_at(HOUR, true)], [1, 1]);
    // The first lookup after the expiry loads three times, closes the claims, and tries one swap.
    assert_eq!([steps_at(3 * HOUR, false), steps_at(3 * HOUR, false)], [5, 1]);
}

/// The lookup is stopped for two windows while it reads the clock. Meanwhile the key is inserted
/// again and again.
#[test]
fn a_lookup_that_is_stopped_finds_a_key_that_was_always_live() {
    for keys in [1, 1_000] {
        let filter = LayeredBloomFilter::new(1_000, Duration::from_millis(HOUR), 0.001).unwrap();
        let insert_all =
            |now_ms| (0..keys).for_each(|key| _ = filter.insert_at(Key::Integer(key), || now_ms));
        insert_all(0);
        let slow_clock = || {
            (1..=8).for_each(|quarter| insert_all(quarter * HOUR / 4));
            2 * HOUR
        };
        assert!(filter.contains_at(Key::Integer(keys - 1), slow_clock));
    }
}
